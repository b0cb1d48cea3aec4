package io.milena.replication;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.membership.Rejoin;
import io.milena.metadata.placement.IsrSufficiency;
import io.milena.metadata.placement.LogSummary;
import io.milena.metadata.placement.NodeUptimeTracker;
import io.milena.storage.segment.CompactionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A simulated node: its disk, its metadata image and, per incarnation, its replicas, its ISR
 * manager and both sides of the replica fetch protocol. The code around the cores mirrors {@link
 * io.milena.replication.actor.LocalReplicas}, the ISR actor and the fetch protocol.
 */
final class SimulatedNode {

  static final int LAG_MAX_MS = 150;
  static final long MILLI = 1_000_000;

  private static final int PAUSE_MS = 20;
  private static final int SETTLING_MS = 60;
  private static final int POLL_MS = 25;
  private static final int CLEANUP_MS = 80;
  private static final int REGISTRATION_RETRY_MS = 60;
  private static final int PROPOSAL_TIMEOUT_MS = 200;
  private static final int UNFENCED_WITHIN_MS = 300;

  /** The state of a replica that survives a crash. */
  private record Disk(ModelLog log, long highWatermark) {}

  final int id;
  final SimulatedReplication world;
  private final Map<TopicIdPartition, Disk> disk = new LinkedHashMap<>();
  private final Map<TopicIdPartition, SimulatedReplica> replicas = new LinkedHashMap<>();
  private final ArrayDeque<LongConsumer> isrMailbox = new ArrayDeque<>();
  private MetadataImage image = MetadataImage.EMPTY;
  private IsrManager isrManager = new IsrManager(new IsrEffects(), 1, 1);
  private NodeUptimeTracker uptimes = new NodeUptimeTracker();
  private Set<Integer> led = Set.of();
  private int incarnationNumber;
  private boolean up;
  private long pausedUntil;
  private long fetchesStalledUntil;
  private long clockOffsetMs;
  private long isrManagerBusyUntil;
  private Uuid incarnation = Uuid.ZERO_UUID;
  private long nodeEpoch = -1;
  private boolean registered;
  private boolean unfenced;

  /** Whether the machine crashed and the metadata quorum has not been notified yet. */
  private boolean lostTail;

  SimulatedNode(int id, SimulatedReplication world) {
    this.id = id;
    this.world = world;
  }

  int incarnationNumber() {
    return incarnationNumber;
  }

  boolean isUp() {
    return up;
  }

  boolean isServing() {
    return up && unfenced;
  }

  /**
   * Returns whether the node's image contains its current incarnation, so that it may act on the
   * image.
   */
  boolean isRegistered() {
    return registered;
  }

  boolean hasLostTail() {
    return lostTail;
  }

  long pausedUntil() {
    return pausedUntil;
  }

  long nodeEpoch() {
    return nodeEpoch;
  }

  MetadataImage image() {
    return image;
  }

  IsrManager isrManager() {
    return isrManager;
  }

  Collection<SimulatedReplica> replicas() {
    return replicas.values();
  }

  boolean hasDead() {
    return replicas.values().stream().anyMatch(SimulatedReplica::isOffline);
  }

  long nowNanos() {
    return (world.now() + clockOffsetMs) * MILLI;
  }

  /** Schedules an action in the current incarnation. A paused node runs it late. */
  void later(int delayMs, Runnable action) {
    world.at(world.now() + delayMs, this, incarnationNumber, action);
  }

  // ---- lifecycle

  void start() {
    incarnationNumber++;
    up = true;
    nodeEpoch = -1;
    registered = false;
    unfenced = false;
    pausedUntil = 0;
    isrManagerBusyUntil = 0;
    isrMailbox.clear();
    incarnation = new Uuid(id, incarnationNumber);
    led = Set.of();
    isrManager = new IsrManager(new IsrEffects(), PAUSE_MS * MILLI, LAG_MAX_MS * MILLI);
    uptimes = new NodeUptimeTracker();
    replicas.clear();
    if (image.appliedIndex() > 0) {
      onImage(image);
    }
    followMetadata();
    poll();
    review();
    keepTime();
    if (world.cleanup.compacts()) {
      cleanUp();
    }
    later(1 + world.random.nextInt(10), this::register);
  }

  /** Kills the process. Written data survives in the page cache. */
  void kill() {
    up = false;
    incarnationNumber++;
    for (SimulatedReplica replica : replicas.values()) {
      if (world.fault == ReplicationFault.PURGES_FORGOTTEN_AT_RESTART) {
        replica.log.updateCompaction(CompactionState.NONE).run();
      }
      long checkpoint = world.random.nextInt((int) replica.core.highWatermark() + 1);
      disk.put(
          replica.key,
          new Disk(
              replica.log, world.random.nextBoolean() ? replica.core.highWatermark() : checkpoint));
    }
    replicas.clear();
  }

  /** Crashes the machine, which loses unflushed data. */
  void crash() {
    kill();
    lostTail = true;
    for (Disk each : disk.values()) {
      each.log().loseTail(world.random);
    }
  }

  void pause(int millis) {
    pausedUntil = world.now() + millis;
  }

  /** Stops replicating for a while, although the node stays registered and can be elected. */
  void stallFetches(int millis) {
    fetchesStalledUntil = world.now() + millis;
  }

  void jumpClock(int millis) {
    clockOffsetMs += millis;
  }

  private void register() {
    if (nodeEpoch >= 0) {
      return;
    }
    boolean notified = lostTail && world.fault != ReplicationFault.CRASH_TAKEN_FOR_A_KILL;
    world.submit(
        this,
        world.registration(id, incarnation, notified),
        REGISTRATION_RETRY_MS,
        () -> lostTail = false,
        reply -> {
          if (nodeEpoch >= 0) {
            return;
          }
          if (reply != null && reply.error() == Errors.NONE) {
            nodeEpoch = reply.nodeEpoch();
            unfence();
          } else {
            register();
          }
        });
  }

  private void unfence() {
    if (unfenced) {
      return;
    }
    world.submit(
        this,
        new MetadataCommand.UnfenceNode(id, nodeEpoch),
        REGISTRATION_RETRY_MS,
        () -> {},
        reply -> {
          if (reply == null) {
            unfence();
          } else if (reply.error() != Errors.NONE) {
            world.restartSoon(this); // Another incarnation is registered.
          } else {
            later(
                UNFENCED_WITHIN_MS,
                () -> {
                  if (!unfenced) {
                    world.restartSoon(this); // It has been fenced again.
                  }
                });
          }
        });
  }

  // ---- the metadata

  private void followMetadata() {
    if (!world.isCut(0, id)) {
      int known = (int) image.appliedIndex();
      int end = world.metadata.end();
      if (end > known) {
        // Entries usually arrive one at a time, but a snapshot delivers many at once.
        boolean jump = world.chance(150);
        int behind = world.isHealed() || jump ? 0 : world.random.nextInt(2);
        for (int index = jump ? end : known + 1; index <= end - behind; index++) {
          image = world.metadata.upTo(image, index);
          onImage(image);
        }
      }
    }
    later(1 + world.random.nextInt(30), this::followMetadata);
  }

  private boolean isReplaced(MetadataImage next) {
    return new Rejoin(id, incarnation).next(next, false) instanceof Rejoin.RegisterAgain;
  }

  private void onImage(MetadataImage next) {
    NodeImage self = next.nodes().get(id);
    registered = self != null && self.incarnation().equals(incarnation);
    if (registered && !self.fenced() && nodeEpoch == self.nodeEpoch()) {
      unfenced = true;
    } else if (unfenced && self != null && (self.fenced() || isReplaced(next))) {
      world.restartSoon(this);
    }
    notifyIsrManager(now -> onIsrManagerImage(next, now));
    reconfigure(next);
    Set<TopicIdPartition> present = new HashSet<>();
    for (TopicImage topic : next.topicsById().values()) {
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = next.replicaSetOf(partition);
        if (set.replicas().contains(id)) {
          TopicIdPartition key = key(topic, partition);
          present.add(key);
          SimulatedReplica replica = replicas.get(key);
          if (replica == null) {
            replica = open(key, set.id(), next);
            replicas.put(key, replica);
          }
          replica.setId = set.id();
          assign(
              replica,
              set,
              registered || world.fault == ReplicationFault.LEADS_FOR_AN_EARLIER_INCARNATION);
        }
      }
    }
    replicas.keySet().retainAll(present);
    disk.keySet().removeIf(key -> !present.contains(key) && isKnownToHaveExited(next, key));
  }

  /** Returns whether the partition exists and this node is not one of its replicas. */
  private boolean isKnownToHaveExited(MetadataImage next, TopicIdPartition key) {
    TopicImage topic = next.topic(key.topicId());
    return topic != null && key.partition() < topic.partitions().size();
  }

  private void reconfigure(MetadataImage next) {
    for (SimulatedReplica replica : replicas.values()) {
      replica.reconfigure(world.config(next));
    }
  }

  private SimulatedReplica open(TopicIdPartition key, int setId, MetadataImage next) {
    Disk found = disk.get(key);
    if (found == null) {
      found = new Disk(new ModelLog(world.fault), 0);
      found.log().failWhen(() -> world.chance(5));
      disk.put(key, found);
    }
    return new SimulatedReplica(
        this, key, setId, found.log(), world.config(next), found.highWatermark());
  }

  /** Runs the log cleaner and retention, which every node does on its own schedule. */
  private void cleanUp() {
    if (registered && !world.isHealed()) {
      replicas.values().forEach(SimulatedReplica::cleanUp);
    }
    later(1 + world.random.nextInt(CLEANUP_MS), this::cleanUp);
  }

  private void assign(SimulatedReplica replica, ReplicaSetImage set, boolean mayLead) {
    if (replica.isOffline()) {
      return;
    }
    if (set.leader() == id && mayLead) {
      int minimum = world.config(image).minInSyncReplicas();
      boolean ignoresEligible =
          world.fault == ReplicationFault.MINIMUM_IGNORED
              || world.fault == ReplicationFault.ALL_REMAIN_ELIGIBLE;
      replica
          .core
          .lead(
              set.leaderEpoch(),
              set.replicas(),
              set.isr(),
              ignoresEligible ? set.minInSyncReplicas(minimum) : set.isrSizeToCommit(minimum),
              nowNanos())
          .run();
    } else if (set.leader() == id || set.leader() == ReplicaSetImage.NO_LEADER) {
      replica.core.stepDown(set.leaderEpoch());
    } else {
      replica.core.onLossAccepted(set.lossAcceptedEpoch());
      replica.core.follow(set.leaderEpoch(), set.leader()).run();
    }
    replica.changed();
  }

  static TopicIdPartition key(TopicImage topic, PartitionImage partition) {
    return new TopicIdPartition(
        topic.id(), new TopicPartition(topic.name(), partition.partition()));
  }

  // ---- the in-sync replicas

  /** Delivers a message to the ISR manager, in order and after a random delay. */
  void notifyIsrManager(LongConsumer message) {
    isrManagerBusyUntil = Math.max(isrManagerBusyUntil, world.now() + world.random.nextInt(6));
    // Pauses can reorder events, so each one takes the oldest message.
    isrMailbox.add(message);
    world.at(
        isrManagerBusyUntil, this, incarnationNumber, () -> isrMailbox.remove().accept(nowNanos()));
  }

  private void onIsrManagerImage(MetadataImage next, long nowNanos) {
    Set<Integer> now = new HashSet<>();
    for (ReplicaSetImage set : next.replicaSets().values()) {
      if (set.leader() != id) {
        continue;
      }
      now.add(set.id());
      Map<Integer, Long> live = new HashMap<>();
      for (int replica : set.replicas()) {
        NodeImage node = next.nodes().get(replica);
        if (node != null && !node.fenced()) {
          live.put(replica, node.nodeEpoch());
        }
      }
      Set<TopicIdPartition> partitions = new HashSet<>();
      for (TopicImage topic : next.topicsById().values()) {
        for (PartitionImage partition : topic.partitions()) {
          if (partition.replicaSetId() == set.id()) {
            partitions.add(key(topic, partition));
          }
        }
      }
      isrManager.onLed(
          new LeaderSetState(
              set.id(),
              set.leaderEpoch(),
              set.partitionEpoch(),
              set.replicas(),
              set.isr(),
              set.awaitsIsrProposal(world.config(next).minInSyncReplicas()),
              live,
              settling(next, set),
              partitions),
          nowNanos);
    }
    led.stream().filter(set -> !now.contains(set)).forEach(isrManager::onLost);
    led = now;
  }

  /**
   * Mirrors the ISR actor: recently started nodes get time to settle if enough others are in sync.
   */
  private Map<Integer, Long> settling(MetadataImage next, ReplicaSetImage set) {
    Map<Integer, Long> settling = new HashMap<>();
    uptimes.observe(next, node -> !node.fenced(), nowNanos());
    if (new IsrSufficiency(next).isMetBy(set.isr(), set)) {
      for (NodeImage node : next.nodes().values()) {
        settling.put(node.id(), uptimes.since(node, nowNanos()) + SETTLING_MS * MILLI);
      }
    }
    return settling;
  }

  private void review() {
    notifyIsrManager(now -> {
      isrManager.onReview(now);
      for (SimulatedReplica replica : List.copyOf(replicas.values())) {
        replica
            .leading()
            .ifPresent(leading -> leading.review(nowNanos(), nowNanos(), LAG_MAX_MS * MILLI));
      }
    });
    later(LAG_MAX_MS / 2, this::review);
  }

  private void keepTime() {
    notifyIsrManager(now -> isrManager.onTime(now));
    later(PAUSE_MS, this::keepTime);
  }

  private final class IsrEffects implements IsrManager.Effects {
    @Override
    public void join(TopicIdPartition partition, int leaderEpoch, int node, long epoch) {
      world.note(partition);
      if (world.fault == ReplicationFault.EXPANDS_IN_ONE_STEP) {
        SimulatedReplica replica = replicas.get(partition);
        if (replica != null) {
          replica.onJoined(leaderEpoch, node, epoch);
        }
        return;
      }
      SimulatedReplica replica = replicas.get(partition);
      if (replica != null && !replica.isOffline()) {
        replica.leading().ifPresent(leading -> leading.join(leaderEpoch, node, epoch));
      }
    }

    @Override
    public void withdraw(TopicIdPartition partition, int leaderEpoch, int node) {
      SimulatedReplica replica = replicas.get(partition);
      if (replica != null && !replica.isOffline() && replica.withdraw(leaderEpoch, node)) {
        replica.changed();
      }
    }

    @Override
    public void propose(IsrProposal proposal) {
      List<MetadataCommand.InSyncReplica> isr = new ArrayList<>();
      for (int i = 0; i < proposal.isr().size(); i++) {
        isr.add(
            new MetadataCommand.InSyncReplica(proposal.isr().get(i), proposal.nodeEpochs().get(i)));
      }
      world.submit(
          SimulatedNode.this,
          new MetadataCommand.ChangeInSyncReplicas(
              proposal.setId(),
              id,
              nodeEpoch,
              proposal.leaderEpoch(),
              proposal.partitionEpoch(),
              isr),
          PROPOSAL_TIMEOUT_MS,
          () -> {},
          reply ->
              notifyIsrManager(now -> {
                if (world.fault == ReplicationFault.RESPONSE_ENDS_THE_WAIT && reply != null) {
                  for (SimulatedReplica replica : replicas.values()) {
                    proposal.isr().forEach(node -> replica.withdraw(proposal.leaderEpoch(), node));
                    replica.changed();
                  }
                }
                isrManager.onResponse(proposal, now);
              }));
    }
  }

  // ---- the replica fetch protocol

  /** The log position that a follower reports. */
  private record Position(
      int from,
      TopicIdPartition key,
      long nodeEpoch,
      int leaderEpoch,
      long logStartOffset,
      long logEndOffset,
      int lastFetchedEpoch,
      long durableEndOffset) {}

  private void poll() {
    for (SimulatedReplica replica : List.copyOf(replicas.values())) {
      fetch(replica);
    }
    later(1 + world.random.nextInt(POLL_MS), this::poll);
  }

  private void fetch(SimulatedReplica replica) {
    ReplicaView view = replica.core.view();
    if (nodeEpoch < 0
        || replica.isOffline()
        || view.role() != ReplicaRole.FOLLOWER
        || world.now() < fetchesStalledUntil) {
      return;
    }
    long durable =
        world.fault == ReplicationFault.WRITTEN_COUNTS_AS_DURABLE
            ? replica.log.logEndOffset()
            : view.durableEndOffset();
    Position position =
        new Position(
            id,
            replica.key,
            nodeEpoch,
            view.leaderEpoch(),
            replica.log.logStartOffset(),
            replica.log.logEndOffset(),
            replica.log.latestLeaderEpoch(),
            durable);
    SimulatedNode leader = world.node(view.leaderId());
    world.send(id, leader, () -> leader.onPosition(position));
  }

  private void onPosition(Position position) {
    SimulatedReplica replica = replicas.get(position.key());
    NodeImage requester = image.nodes().get(position.from());
    if (replica == null || replica.isOffline() || !isServing() || requester == null) {
      return;
    }
    long requesterEpoch =
        world.fault == ReplicationFault.FOLLOWER_EPOCH_IGNORED
            ? requester.nodeEpoch()
            : position.nodeEpoch();
    ReplicaView view = replica.core.view();
    int epoch =
        world.fault == ReplicationFault.EPOCH_OF_POSITIONS_IGNORED
            ? view.leaderEpoch()
            : position.leaderEpoch();
    if (requester.nodeEpoch() != requesterEpoch
        || view.role() != ReplicaRole.LEADER
        || view.leaderEpoch() != epoch) {
      return;
    }
    Divergence divergence =
        world.fault == ReplicationFault.NEITHER_COMPARES_NOR_TRUNCATES
            ? Divergence.None.NONE
            : Divergence.of(view.log(), position.logEndOffset(), position.lastFetchedEpoch());
    if (divergence == Divergence.None.NONE) {
      boolean lies = world.fault == ReplicationFault.POSITION_IS_THE_LEADERS_END;
      if (replica.core.onFollowerPosition(
          new FollowerPosition(
              position.from(),
              requesterEpoch,
              epoch,
              position.logStartOffset(),
              position.logStartOffset(),
              lies ? replica.log.logEndOffset() : position.logEndOffset(),
              lies ? replica.log.logEndOffset() : position.durableEndOffset(),
              nowNanos()))) {
        replica.changed();
      }
    }
    respond(replica, position, divergence);
  }

  private void respond(SimulatedReplica replica, Position position, Divergence divergence) {
    LeaderResponse response =
        new LeaderResponse(
            replica.core.leaderEpoch(),
            position.logEndOffset(),
            position.lastFetchedEpoch(),
            divergence == Divergence.BelowLogStart.BELOW_LOG_START
                ? Errors.OFFSET_OUT_OF_RANGE
                : Errors.NONE,
            replica.core.highWatermark(),
            replica.log.logStartOffset(),
            replica.log.logStartOffset(),
            divergence instanceof Divergence.Diverging(DivergingEpoch at) ? at : null,
            replica.log.reportedCompaction(),
            divergence == Divergence.None.NONE
                ? world.onTheWire(
                    replica.log.records(position.logEndOffset(), 1 + world.random.nextInt(4)))
                : org.apache.kafka.common.record.internal.MemoryRecords.EMPTY);
    SimulatedNode follower = world.node(position.from());
    world.send(id, follower, () -> follower.onResponse(position.key(), response));
  }

  private void onResponse(TopicIdPartition key, LeaderResponse response) {
    SimulatedReplica replica = replicas.get(key);
    if (replica == null) {
      return;
    }
    LeaderResponse taken =
        world.fault == ReplicationFault.RESPONSE_EPOCH_IGNORED
            ? new LeaderResponse(
                replica.core.leaderEpoch(),
                response.fetchOffset(),
                response.lastFetchedEpoch(),
                response.error(),
                response.highWatermark(),
                response.logStartOffset(),
                response.logStartOffset(),
                response.diverging(),
                response.compaction(),
                response.records())
            : response;
    if (replica.onLeaderResponse(taken)) {
      fetch(replica);
    }
  }

  /** Returns a leader replica on this node, or null. */
  @Nullable SimulatedReplica leading(int index) {
    List<SimulatedReplica> leading =
        isServing()
            ? replicas.values().stream()
                .filter(replica -> replica.core.role() == ReplicaRole.LEADER)
                .toList()
            : List.of();
    return leading.isEmpty() ? null : leading.get(index % leading.size());
  }

  /** Returns the log of a partition on this node, whether or not the node is running. */
  Optional<ModelLog> log(TopicIdPartition key) {
    SimulatedReplica replica = replicas.get(key);
    return replica != null
        ? Optional.of(replica.log)
        : Optional.ofNullable(disk.get(key)).map(Disk::log);
  }

  /** Summarizes a log for an election, unless the log may still change. */
  Optional<LogSummary> summarize(TopicIdPartition key, int leaderEpoch) {
    return Optional.ofNullable(replicas.get(key))
        .filter(replica -> registered && !replica.isOffline())
        .map(replica -> replica.core.view())
        .filter(view -> view.role() == ReplicaRole.IDLE && view.leaderEpoch() >= leaderEpoch)
        .map(view ->
            LogSummary.of(
                view.log(),
                LogSummary.Position.of(view.log(), view.highWatermark()),
                LogSummary.Condition.VALID));
  }

  @Nullable SimulatedReplica replica(TopicIdPartition key) {
    return replicas.get(key);
  }

  @Override
  public String toString() {
    return "node " + id + " (life " + incarnationNumber + ")";
  }
}
