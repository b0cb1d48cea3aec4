package io.milena.replication.actor.proposals;

import akka.actor.typed.ActorRef;
import akka.actor.typed.Behavior;
import akka.actor.typed.javadsl.AbstractOnMessageBehavior;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.actor.typed.javadsl.TimerScheduler;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.placement.IsrSufficiency;
import io.milena.metadata.placement.NodeUptimeTracker;
import io.milena.replication.IsrListener;
import io.milena.replication.IsrManager;
import io.milena.replication.IsrProposal;
import io.milena.replication.LeaderSetState;
import io.milena.replication.ReplicaRole;
import io.milena.replication.actor.liveness.DiskMonitor;
import io.milena.replication.actor.liveness.LinkMonitor;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.liveness.Checks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor that manages the ISR of every replica set that this node leads, using the logic in
 * {@link IsrManager}. It also runs the monitors of the disks and links. It must receive each
 * metadata image before the replicas act on it, so that it knows the sets to which their reports
 * refer.
 */
public final class IsrActor extends AbstractOnMessageBehavior<IsrActor.Command> {

  private static final Logger LOG = LoggerFactory.getLogger(IsrActor.class);

  /** The delay before a proposal is repeated. The image with its result normally arrives sooner. */
  private static final Duration PAUSE = Duration.ofMillis(500);

  /**
   * How long a node must be in service before it joins an ISR that already has enough members. A
   * freshly started JVM is still interpreting its code, which would increase produce latency.
   */
  private static final Duration SETTLING = Duration.ofSeconds(3);

  /** A message to the actor. */
  public sealed interface Command {}

  /** A new metadata image. */
  public record Image(MetadataDelta delta, MetadataImage image) implements Command {}

  /** See {@link IsrListener#onCaughtUp}. */
  record CaughtUp(Reporter reporter, int leaderEpoch, int nodeId, long nodeEpoch)
      implements Command {}

  /** See {@link IsrListener#onJoined}. */
  record Joined(Reporter reporter, int leaderEpoch, int nodeId, long nodeEpoch)
      implements Command {}

  /** See {@link IsrListener#onLagging}. */
  record Lagging(Reporter reporter, int leaderEpoch, int nodeId) implements Command {}

  /**
   * The result of a proposal.
   *
   * @param reply the metadata quorum's response, or null if the outcome is unknown
   */
  record ProposalCompleted(
      IsrProposal proposal, MetadataReply.@Nullable Done reply, @Nullable Throwable failure)
      implements Command {}

  /** A timer message that triggers the check for lagging followers. */
  record Review() implements Command {}

  /** A timer message that triggers the check of the disks and links. */
  record Check() implements Command {}

  /** A timer message that triggers {@link IsrManager#onTime}. */
  record Wake() implements Command {}

  private final int nodeId;
  private final Map<TopicPartition, ReplicaHandle> replicas;
  private final IsrProposalContext proposals;
  private final LinkMonitor links;
  private final DiskMonitor disks;
  private final Clock clock;
  private final TimerScheduler<Command> timers;
  private static final Duration WAKE_DELAY_MAX = Duration.ofDays(1);

  private final IsrManager isrManager;
  private final NodeUptimeTracker uptimes = new NodeUptimeTracker();
  private Set<Integer> led = Set.of();

  /** Whether the timer of {@link Check} runs at its full rate. */
  private boolean isCheckingOften;

  /**
   * Returns the behavior of the actor.
   *
   * @param replicas a live, thread-safe view of this node's replicas
   */
  public static Behavior<Command> create(
      int nodeId,
      Map<TopicPartition, ReplicaHandle> replicas,
      IsrProposalContext proposals,
      LinkMonitor links,
      DiskMonitor disks,
      Clock clock) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers ->
            new IsrActor(context, timers, nodeId, replicas, proposals, links, disks, clock)));
  }

  /** Returns the listener that forwards one replica's reports about its followers to the actor. */
  public static IsrListener listener(ReplicaHandle replica, ActorRef<Command> actor) {
    return new Reporter(replica, actor);
  }

  private IsrActor(
      ActorContext<Command> context,
      TimerScheduler<Command> timers,
      int nodeId,
      Map<TopicPartition, ReplicaHandle> replicas,
      IsrProposalContext proposals,
      LinkMonitor links,
      DiskMonitor disks,
      Clock clock) {
    super(context);
    this.links = links;
    this.disks = disks;
    this.nodeId = nodeId;
    this.replicas = replicas;
    this.proposals = proposals;
    this.clock = clock;
    this.timers = timers;
    this.isrManager = new IsrManager(new Effects(), PAUSE.toNanos(), proposals.lagMax().toNanos());
    // As in Kafka, a replica is removed after 1 to 1.5 times the maximum lag. Duration.dividedBy is
    // avoided because it initializes BigDecimal, which slows down startup.
    timers.startTimerWithFixedDelay(
        new Review(), Duration.ofNanos(proposals.lagMax().toNanos() / 2));
    scheduleChecks(false);
  }

  /** A node without links and without pending writes has little to check, and saves its CPU. */
  private void scheduleChecks(boolean often) {
    isCheckingOften = often;
    long timeoutNanos = Durations.toNanos(proposals.links().sessionTimeout().toMillis());
    timers.startTimerWithFixedDelay(
        new Check(), Duration.ofNanos(often ? timeoutNanos / Checks.TIMEOUT : timeoutNanos));
  }

  @Override
  public Behavior<Command> onMessage(Command command) {
    long now = clock.monotonicNanos();
    switch (command) {
      case Image image -> onImage(image, now);
      case CaughtUp(Reporter reporter, int epoch, int node, long nodeEpoch) ->
          isrManager.onCaughtUp(
              reporter.handle.replicaSetId(), reporter.partition(), epoch, node, nodeEpoch, now);
      case Joined(Reporter reporter, int epoch, int node, long nodeEpoch) ->
          isrManager.onJoined(
              reporter.handle.replicaSetId(), reporter.partition(), epoch, node, nodeEpoch, now);
      case Lagging(Reporter reporter, int epoch, int node) ->
          isrManager.onLagging(reporter.handle.replicaSetId(), epoch, node, now);
      case ProposalCompleted completed -> onProposalCompleted(completed, now);
      case Review _ -> onReview(now);
      case Check _ -> onCheck(now);
      case Wake _ -> isrManager.onTime(now);
    }
    scheduleWake();
    return this;
  }

  private void onCheck(long nowNanos) {
    links.check();
    isrManager.exclude(links.excludedReplicas(), nowNanos);
    boolean often = disks.check(proposals.metadata().image()) || links.hasLinks();
    if (often != isCheckingOften) {
      scheduleChecks(often);
    }
  }

  private void onImage(Image command, long nowNanos) {
    MetadataDelta delta = command.delta();
    if (delta.replicaSets().isEmpty() && delta.topics().isEmpty() && delta.nodes().isEmpty()) {
      return;
    }
    MetadataImage image = command.image();
    links.onImage(image);
    if (links.hasLinks() && !isCheckingOften) {
      scheduleChecks(true);
    }
    List<ReplicaSetImage> sets =
        image.replicaSets().values().stream()
            .filter(set -> set.leader() == nodeId && set.replicas().size() > 1)
            .toList();
    Map<Integer, Set<TopicIdPartition>> partitions = partitionsOfIncomplete(delta, image, sets);
    uptimes.observe(image, node -> !node.fenced(), nowNanos);
    Map<Integer, Long> settling = partitions.isEmpty() ? Map.of() : settling(image, nowNanos);
    IsrSufficiency sufficient = settling.isEmpty() ? null : new IsrSufficiency(image);
    Map<Integer, Integer> minIsr =
        sets.stream().anyMatch(set -> set.awaitsIsrProposal(1))
            ? ReplicaSetConfigs.minIsrBySet(image, Map.of())
            : Map.of();
    Set<Integer> now = new HashSet<>();
    for (ReplicaSetImage set : sets) {
      now.add(set.id());
      isrManager.onLed(
          new LeaderSetState(
              set.id(),
              set.leaderEpoch(),
              set.partitionEpoch(),
              set.replicas(),
              set.isr(),
              set.awaitsIsrProposal(minIsr.getOrDefault(set.id(), 1)),
              liveEpochs(image, set),
              sufficient != null && sufficient.isMetBy(set.isr(), set) ? settling : Map.of(),
              partitions.getOrDefault(set.id(), Set.of())),
          nowNanos);
    }
    for (int setId : led) {
      if (!now.contains(setId)) {
        isrManager.onLost(setId);
      }
    }
    led = now;
    isrManager.exclude(links.excludedReplicas(), nowNanos);
    if (delta.nodes().stream().anyMatch(image::canLead)) {
      // A follower keeps fetching while it is fenced, so it may have reported its catch-up too
      // early.
      onReview(nowNanos);
    }
  }

  private static Map<Integer, Set<TopicIdPartition>> partitionsOfIncomplete(
      MetadataDelta delta, MetadataImage image, List<ReplicaSetImage> sets) {
    Map<Integer, Set<TopicIdPartition>> partitions = new HashMap<>();
    for (ReplicaSetImage set : sets) {
      if (!set.isr().containsAll(set.replicas()) && mayMatter(delta, image, set)) {
        partitions.put(set.id(), new HashSet<>());
      }
    }
    if (!partitions.isEmpty()) {
      for (TopicImage topic : image.topicsById().values()) {
        for (PartitionImage partition : topic.partitions()) {
          Set<TopicIdPartition> ofSet = partitions.get(partition.replicaSetId());
          if (ofSet != null) {
            ofSet.add(new TopicIdPartition(topic.id(), partition.partition(), topic.name()));
          }
        }
      }
    }
    return partitions;
  }

  /**
   * Returns whether a replica of the set may be catching up, or has just stopped doing so.
   * Otherwise its node is down, possibly for a long time, and scanning all partitions for every
   * topic change in the meantime would be wasteful.
   */
  private static boolean mayMatter(MetadataDelta delta, MetadataImage image, ReplicaSetImage set) {
    return !delta.nodes().isEmpty()
        || delta.replicaSets().contains(set.id())
        || !set.isr().containsAll(liveEpochs(image, set).keySet());
  }

  /** Returns, for each recently started node, the time before which it may not join an ISR. */
  private Map<Integer, Long> settling(MetadataImage image, long nowNanos) {
    Map<Integer, Long> settling = new HashMap<>();
    for (NodeImage node : image.nodes().values()) {
      long until = uptimes.since(node, nowNanos) + SETTLING.toNanos();
      if (!node.fenced() && until - nowNanos > 0) {
        settling.put(node.id(), until);
      }
    }
    return settling;
  }

  private static Map<Integer, Long> liveEpochs(MetadataImage image, ReplicaSetImage set) {
    Map<Integer, Long> epochs = new HashMap<>();
    for (int replica : set.replicas()) {
      NodeImage node = image.nodes().get(replica);
      if (node != null
          && !node.fenced()
          && (!node.controlledShutdown() || set.isr().contains(replica))) {
        epochs.put(replica, node.nodeEpoch());
      }
    }
    return epochs;
  }

  private void onReview(long nowNanos) {
    if (led.isEmpty()) {
      return;
    }
    isrManager.onReview(nowNanos);
    ReplicaCommand.Review review =
        new ReplicaCommand.Review(nowNanos, proposals.lagMax().toNanos());
    for (ReplicaHandle handle : replicas.values()) {
      if (led.contains(handle.replicaSetId()) && handle.view().role() == ReplicaRole.LEADER) {
        handle.tell(review);
      }
    }
  }

  private void onProposalCompleted(ProposalCompleted completed, long nowNanos) {
    IsrProposal proposal = completed.proposal();
    MetadataReply.Done reply = completed.reply();
    if (reply == null) {
      LOG.debug(
          "Replica set {}: the outcome of the ISR change to {} is unknown, retrying: {}",
          proposal.setId(),
          proposal.isr(),
          String.valueOf(completed.failure()));
    } else if (reply.error() == Errors.NONE) {
      LOG.info("ISR changed to {} for replica set {}", proposal.isr(), proposal.setId());
    } else {
      LOG.debug(
          "Replica set {}: the metadata quorum rejected the ISR change to {}: {}",
          proposal.setId(),
          proposal.isr(),
          reply.message());
    }
    isrManager.onResponse(proposal, nowNanos);
  }

  private void scheduleWake() {
    long delay = isrManager.nanosToNext(clock.monotonicNanos());
    if (delay < WAKE_DELAY_MAX.toNanos()) {
      timers.startSingleTimer(
          Wake.class, new Wake(), Duration.ofNanos(Math.max(0, delay)).plusMillis(1));
    } else {
      timers.cancel(Wake.class);
    }
  }

  private final class Effects implements IsrManager.Effects {
    @Override
    public void join(TopicIdPartition partition, int leaderEpoch, int node, long nodeEpoch) {
      tell(partition, new ReplicaCommand.Join(leaderEpoch, node, nodeEpoch));
    }

    @Override
    public void withdraw(TopicIdPartition partition, int leaderEpoch, int node) {
      tell(partition, new ReplicaCommand.Withdraw(leaderEpoch, node));
    }

    /** Drops the command if the replica no longer exists, which an upcoming image will show. */
    private void tell(TopicIdPartition partition, ReplicaCommand command) {
      ReplicaHandle handle = replicas.get(partition.topicPartition());
      if (handle != null && handle.topicId().equals(partition.topicId())) {
        handle.tell(command);
      }
    }

    @Override
    public void propose(IsrProposal proposal) {
      List<MetadataCommand.InSyncReplica> isr = new ArrayList<>();
      for (int i = 0; i < proposal.isr().size(); i++) {
        isr.add(
            new MetadataCommand.InSyncReplica(proposal.isr().get(i), proposal.nodeEpochs().get(i)));
      }
      getContext()
          .pipeToSelf(
              proposals
                  .metadata()
                  .submit(
                      new MetadataCommand.ChangeInSyncReplicas(
                          proposal.setId(),
                          nodeId,
                          proposals.nodeEpoch().getAsLong(),
                          proposal.leaderEpoch(),
                          proposal.partitionEpoch(),
                          isr)),
              (reply, failure) -> new ProposalCompleted(proposal, reply, failure));
    }
  }

  /** Forwards one replica's reports about its followers to the actor. */
  static final class Reporter implements IsrListener {
    private final ReplicaHandle handle;
    private final ActorRef<Command> isrActor;

    Reporter(ReplicaHandle handle, ActorRef<Command> isrActor) {
      this.handle = handle;
      this.isrActor = isrActor;
    }

    TopicIdPartition partition() {
      return new TopicIdPartition(handle.topicId(), handle.partition());
    }

    @Override
    public void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch) {
      isrActor.tell(new CaughtUp(this, leaderEpoch, nodeId, nodeEpoch));
    }

    @Override
    public void onJoined(int leaderEpoch, int nodeId, long nodeEpoch) {
      isrActor.tell(new Joined(this, leaderEpoch, nodeId, nodeEpoch));
    }

    @Override
    public void onLagging(int leaderEpoch, int nodeId) {
      isrActor.tell(new Lagging(this, leaderEpoch, nodeId));
    }
  }
}
