package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.javadsl.AskPattern;
import akka.japi.function.Function;
import io.milena.cluster.runtime.AkkaHost;
import io.milena.common.Clock;
import io.milena.metadata.actor.LeaderContact;
import io.milena.metadata.actor.MetadataClient;
import io.milena.metadata.actor.MetadataPublisher;
import io.milena.metadata.actor.MetadataQuorum;
import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.membership.MembershipEvents;
import io.milena.metadata.raft.HardState;
import io.milena.metadata.raft.RaftStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;

/** The handle through which a node's components use its metadata quorum member. */
public final class MetadataMember {

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration REPLAY_TIMEOUT = Duration.ofSeconds(10);
  private static final int STATUS_HOPS_MAX = 2;
  private static final Duration TRANSFER_CHECK_INTERVAL = Duration.ofMillis(20);
  private static final int TRANSFER_CHECKS_MAX = 75;

  /**
   * The number of checks after which a transfer is retried, because Raft abandons it after an
   * election timeout.
   */
  private static final int TRANSFER_REPEAT_CHECKS = 25;

  private final ActorSystem<?> system;
  private final ActorRef<MetadataQuorum.Command> group;
  private final MetadataService service;
  private final LeaderContact contact;
  private final RemotePeers peers;
  private final MetadataPublisher publisher;
  private final MembershipEvents events;

  private MetadataMember(
      ActorSystem<?> system,
      ActorRef<MetadataQuorum.Command> group,
      MetadataService service,
      LeaderContact contact,
      RemotePeers peers,
      MetadataPublisher publisher,
      MembershipEvents events) {
    this.system = system;
    this.group = group;
    this.service = service;
    this.contact = contact;
    this.peers = peers;
    this.publisher = publisher;
    this.events = events;
  }

  /**
   * Starts the member. It reaches other nodes after the first call of {@link #connect}.
   *
   * @param known the addresses of the other nodes, from this node's previous run or from the nodes
   *     that it is joining
   * @param commandTimeout the maximum time to wait for a command's outcome
   */
  public static MetadataMember start(
      ActorSystem<?> system,
      MetadataQuorumSettings settings,
      List<ClusterInfo.Member> known,
      Duration commandTimeout) {
    MetadataPublisher publisher = new MetadataPublisher();
    LeaderContact contact = new LeaderContact(Clock.system());
    int nodeId = settings.raft().nodeId();
    RemotePeers peers = new RemotePeers(nodeId, publisher::image, known);
    ActorRef<MetadataQuorum.Command> group =
        system.systemActorOf(
            MetadataQuorum.create(settings, publisher, contact, peers),
            "metadata",
            DispatcherSelector.fromConfig("milena.metadata-dispatcher"));
    return new MetadataMember(
        system,
        group,
        new MetadataClient(system, group, publisher, commandTimeout),
        contact,
        peers,
        publisher,
        settings.events());
  }

  /**
   * Exchanges messages with other nodes through an actor system with remoting, in place of any
   * previous one.
   *
   * @return the metadata service for the actors of that system, whose subscriptions end with it
   */
  public MetadataService connect(ActorSystem<?> remoting) {
    peers.connect(remoting, group);
    return new MetadataService() {
      @Override
      public MetadataImage image() {
        return service.image();
      }

      @Override
      public <R extends MetadataReply> CompletionStage<R> submit(MetadataCommand<R> command) {
        return service.submit(command);
      }

      @Override
      public <R extends MetadataReply> CompletionStage<R> submit(
          String tenant, MetadataCommand<R> command) {
        return service.submit(tenant, command);
      }

      @Override
      public void subscribe(MetadataListener listener) {
        service.subscribe(listener);
        var _ = remoting.getWhenTerminated().thenRun(() -> publisher.unsubscribe(listener));
      }
    };
  }

  /** Returns the counts of fencings and elections. */
  public MembershipEvents events() {
    return events;
  }

  static String name(int nodeId) {
    return "metadata-" + nodeId;
  }

  /**
   * Returns the remote path of a node's member. The path includes the node ID, so a different node
   * at the same address does not match it.
   */
  static String path(ActorSystem<?> system, int nodeId, ClusterAddress address) {
    return "akka://%s@%s:%d/system/%s"
        .formatted(system.name(), AkkaHost.of(address.host()), address.port(), name(nodeId));
  }

  /** Returns the service for reading and changing the metadata. */
  public MetadataService service() {
    return service;
  }

  /** Returns the last known address of another node. */
  public Optional<ClusterAddress> address(int nodeId) {
    return Optional.ofNullable(peers.address(nodeId));
  }

  /** Records a new address for another node, which applies until that node registers again. */
  public void updateAddress(int nodeId, ClusterAddress address) {
    peers.updateAddress(nodeId, address);
  }

  /**
   * Returns whether this node has had no contact with the quorum leader for longer than the given
   * time.
   */
  public boolean isDisconnectedFor(Duration time) {
    return contact.isLostFor(time);
  }

  /** See {@link LeaderContact#absentVoterWait}. */
  public Duration absentVoterWait() {
    return contact.absentVoterWait();
  }

  /**
   * Returns the time left until {@link #isDisconnectedFor} becomes true, or a negative duration if
   * it already is.
   */
  public Duration timeUntilDisconnectedFor(Duration time) {
    return contact.timeUntilLostFor(time);
  }

  /** Reports that the process registered with this node epoch has exited. */
  public void reportExit(int exitedNodeId, long nodeEpoch) {
    group.tell(new MetadataQuorum.PeerExited(exitedNodeId, nodeEpoch));
  }

  /** Reports that the process registered with this node epoch has refused the first connection. */
  public void reportRefusal(int refusingNodeId, long nodeEpoch) {
    group.tell(new MetadataQuorum.PeerRefused(refusingNodeId, nodeEpoch));
  }

  /** Returns this member's view of the quorum. */
  public CompletionStage<RaftStatus> status() {
    return AskPattern.ask(group, MetadataQuorum.GetStatus::new, STATUS_TIMEOUT, system.scheduler());
  }

  /** Returns this member's metadata if it has diverged from the leader's, and otherwise empty. */
  public CompletionStage<Optional<MetadataImage>> divergedImage() {
    return AskPattern.ask(
        group, MetadataQuorum.GetDivergedImage::new, REPLAY_TIMEOUT, system.scheduler());
  }

  /** Returns the leader's view of the quorum, or this member's if no leader is known. */
  public CompletionStage<MetadataQuorum.LeaderStatus> leaderStatus() {
    // The leader can respond only to a request that originates in the system with remoting.
    return ask(
        peers.relay().orElse(group),
        replyTo -> new MetadataQuorum.GetLeaderStatus(replyTo, STATUS_HOPS_MAX),
        system);
  }

  /** Returns whether another node's member responds over the cluster ports within a second. */
  public CompletionStage<Boolean> probe(int nodeId) {
    return peers
        .relayOf(nodeId)
        .map(relay ->
            MetadataMember.<MetadataQuorum.Command, MetadataQuorum.LeaderStatus>ask(
                    relay, replyTo -> new MetadataQuorum.GetLeaderStatus(replyTo, 0), system)
                .handle((_, failure) -> failure == null))
        .orElseGet(() -> CompletableFuture.completedStage(false));
  }

  /**
   * Sends a request to an actor whose system may terminate. Akka schedules the timeout in that
   * system, so it then throws an exception or never completes the request.
   */
  static <T, R> CompletionStage<R> ask(
      ActorRef<T> target, Function<ActorRef<R>, T> request, ActorSystem<?> system) {
    try {
      return Clock.system()
          .orTimeout(
              AskPattern.ask(target, request, STATUS_TIMEOUT, system.scheduler())
                  .toCompletableFuture()
                  .copy(),
              STATUS_TIMEOUT);
    } catch (IllegalStateException terminated) {
      return CompletableFuture.failedStage(new TimeoutException("the node is reconnecting"));
    }
  }

  /**
   * Transfers the quorum leadership to another voter, if this node is the leader and another voter
   * exists.
   *
   * @return a stage that completes when another node is the leader, or the attempt has timed out
   */
  public CompletionStage<Void> resign() {
    return status().thenCompose(status -> resign(status, TRANSFER_CHECKS_MAX));
  }

  private CompletionStage<Void> resign(RaftStatus status, int checksLeft) {
    boolean isLeader = status.role() == RaftStatus.RoleName.LEADER;
    boolean isDone = !isLeader && status.leaderId() != HardState.NO_NODE;
    if (isDone || checksLeft == 0 || status.membership().voters().size() < 2) {
      return CompletableFuture.completedStage(null);
    }
    if (isLeader && checksLeft % TRANSFER_REPEAT_CHECKS == 0) {
      group.tell(new MetadataQuorum.TransferLeadership(HardState.NO_NODE));
    }
    CompletableFuture<Void> later = new CompletableFuture<>();
    system
        .scheduler()
        .scheduleOnce(
            TRANSFER_CHECK_INTERVAL, () -> later.complete(null), system.executionContext());
    return later.thenCompose(_ -> status()).thenCompose(next -> resign(next, checksLeft - 1));
  }
}
