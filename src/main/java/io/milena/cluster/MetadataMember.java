package io.milena.cluster;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.AskPattern;
import io.milena.cluster.runtime.AkkaHost;
import io.milena.common.Clock;
import io.milena.metadata.actor.LeaderContact;
import io.milena.metadata.actor.MetadataClient;
import io.milena.metadata.actor.MetadataGroup;
import io.milena.metadata.actor.MetadataGroupSettings;
import io.milena.metadata.actor.MetadataPublisher;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.raft.HardState;
import io.milena.raft.RaftStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** This node's member of the metadata group, as the node's other parts use it. */
public final class MetadataMember {

  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(1);
  private static final int STATUS_HOPS_MAX = 2;
  private static final Duration TRANSFER_CHECK_INTERVAL = Duration.ofMillis(20);
  private static final int TRANSFER_CHECKS_MAX = 75;

  /** Raft gives a transfer up after an election timeout. */
  private static final int TRANSFER_REPEAT_CHECKS = 25;

  private final ActorSystem<?> system;
  private final ActorRef<MetadataGroup.Command> group;
  private final MetadataService service;
  private final LeaderContact contact;
  private final RemotePeers peers;

  private MetadataMember(
      ActorSystem<?> system,
      ActorRef<MetadataGroup.Command> group,
      MetadataService service,
      LeaderContact contact,
      RemotePeers peers) {
    this.system = system;
    this.group = group;
    this.service = service;
    this.contact = contact;
    this.peers = peers;
  }

  /**
   * Starts it.
   *
   * @param known where the other nodes were when this one was last running, or as those to join say
   * @param commandTimeout how long a command may take
   */
  public static MetadataMember start(
      ActorSystem<?> system,
      MetadataGroupSettings settings,
      List<ClusterInfo.Member> known,
      Duration commandTimeout) {
    MetadataPublisher publisher = new MetadataPublisher();
    LeaderContact contact = new LeaderContact(Clock.system());
    int nodeId = settings.raft().nodeId();
    RemotePeers peers = new RemotePeers(system, nodeId, publisher::image, known);
    ActorRef<MetadataGroup.Command> group =
        system.systemActorOf(
            MetadataGroup.create(settings, publisher, contact, peers), name(nodeId), Props.empty());
    return new MetadataMember(
        system,
        group,
        new MetadataClient(system, group, publisher, commandTimeout),
        contact,
        peers);
  }

  private static String name(int nodeId) {
    return "metadata-" + nodeId;
  }

  /** Where the other nodes find a node's actor: nothing else at that address answers to it. */
  static String path(ActorSystem<?> system, int nodeId, ClusterAddress address) {
    return "akka://%s@%s:%d/system/%s"
        .formatted(system.name(), AkkaHost.of(address.host()), address.port(), name(nodeId));
  }

  /** The image, and the way to change it. */
  public MetadataService service() {
    return service;
  }

  /** Where another node is, as far as this one knows. */
  public Optional<ClusterAddress> address(int nodeId) {
    return Optional.ofNullable(peers.address(nodeId));
  }

  /** Another node is there now, until it is registered anew. */
  public void found(int nodeId, ClusterAddress address) {
    peers.found(nodeId, address);
  }

  /** Whether this node had no contact with the metadata leader for longer than this. */
  public boolean isCutOffFor(Duration time) {
    return contact.isLostFor(time);
  }

  /** After how much more time without contact it {@link #isCutOffFor}; negative where it is. */
  public Duration timeUntilCutOffFor(Duration time) {
    return contact.timeUntilLostFor(time);
  }

  /** A node's process, which was registered with this epoch, has ended. */
  public void gone(int goneNodeId, long nodeEpoch) {
    group.tell(new MetadataGroup.PeerGone(goneNodeId, nodeEpoch));
  }

  /** How the group looks from here. */
  public CompletionStage<RaftStatus> status() {
    return AskPattern.ask(group, MetadataGroup.GetStatus::new, STATUS_TIMEOUT, system.scheduler());
  }

  /** How the group looks from its leader, or from here where none is known. */
  public CompletionStage<MetadataGroup.LeaderStatus> leaderStatus() {
    return AskPattern.<MetadataGroup.Command, MetadataGroup.LeaderStatus>ask(
        group,
        replyTo -> new MetadataGroup.GetLeaderStatus(replyTo, STATUS_HOPS_MAX),
        STATUS_TIMEOUT,
        system.scheduler());
  }

  /**
   * Gives the metadata leadership to another voter, if this node has it and there is one.
   *
   * @return completes once another node leads, or that has been tried for a while
   */
  public CompletionStage<Void> resign() {
    return status().thenCompose(status -> resign(status, TRANSFER_CHECKS_MAX));
  }

  private CompletionStage<Void> resign(RaftStatus status, int checksLeft) {
    boolean isLeader = status.role() == RaftStatus.RoleName.LEADER;
    boolean isDone = !isLeader && status.leaderId() != HardState.NOBODY;
    if (isDone || checksLeft == 0 || status.membership().voters().size() < 2) {
      return CompletableFuture.completedStage(null);
    }
    if (isLeader && checksLeft % TRANSFER_REPEAT_CHECKS == 0) {
      group.tell(new MetadataGroup.TransferLeadership(HardState.NOBODY));
    }
    CompletableFuture<Void> later = new CompletableFuture<>();
    system
        .scheduler()
        .scheduleOnce(
            TRANSFER_CHECK_INTERVAL, () -> later.complete(null), system.executionContext());
    return later.thenCompose(_ -> status()).thenCompose(next -> resign(next, checksLeft - 1));
  }
}
