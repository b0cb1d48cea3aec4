package io.milena.replication;

import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.segment.CompactionState;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicIdPartition;

/**
 * Drives one replica's core for one incarnation of its node, as {@code ReplicaActor} does, but in
 * virtual time. The log outlives this object.
 */
final class SimulatedReplica implements IsrListener {

  private static final int ACKNOWLEDGE_WITHIN_MS = 300;

  final TopicIdPartition key;
  final ModelLog log;
  final ReplicaCore core;
  int setId;
  private final SimulatedNode node;
  private ReplicaConfig config;
  private long shownTo;
  private boolean flushing;
  private long flushTarget;
  private boolean offline;

  SimulatedReplica(
      SimulatedNode node,
      TopicIdPartition key,
      int setId,
      ModelLog log,
      ReplicaConfig config,
      long highWatermark) {
    this.node = node;
    this.key = key;
    this.setId = setId;
    this.log = log;
    this.config = config;
    this.core = new ReplicaCore(node.id, key.topicPartition(), log, config, highWatermark, this);
  }

  boolean isOffline() {
    return offline;
  }

  Optional<Leading> leading() {
    return core.roleState() instanceof Leading leading ? Optional.of(leading) : Optional.empty();
  }

  /** See {@link Leading#withdraw}. */
  boolean withdraw(int leaderEpoch, int nodeId) {
    return core.roleState() instanceof Leading leading && leading.withdraw(leaderEpoch, nodeId);
  }

  void reconfigure(ReplicaConfig newConfig) {
    if (!newConfig.equals(config)) {
      config = newConfig;
      core.reconfigure(newConfig);
      changed();
    }
  }

  /** Simulates a disk failure. The replica is offline until its node restarts. */
  void fail() {
    offline = true;
    core.end(org.apache.kafka.common.protocol.Errors.KAFKA_STORAGE_ERROR, "the disk failed");
  }

  /** Publishes the replica's new state, and then notifies the waiters. */
  void changed() {
    if (offline) {
      return;
    }
    if (node.isRegistered()) {
      shownTo = node.world.checker.onView(key, node.toString(), log, core.view(), shownTo);
    }
    core.acknowledge();
    flush();
    node.world.onCommitted(key);
  }

  private void flush() {
    if (!core.awaitsFlush() || flushing) {
      return;
    }
    flushing = true;
    flushTarget = log.logEndOffset();
    node.later(
        1 + node.world.random.nextInt(12),
        () -> {
          flushing = false;
          if (!offline) {
            log.flush(flushTarget);
            core.onLogEnd();
            changed();
          }
        });
  }

  /** Applies retention and compacts the log, each now and then. */
  void cleanUp() {
    if (offline) {
      return;
    }
    SimulatedReplication world = node.world;
    if (world.cleanup.deletes() && world.chance(15) && !log.batches().isEmpty()) {
      long offset = log.batches().get(world.random.nextInt(log.batches().size())).lastOffset() + 1;
      if (offset <= core.highWatermark()
          || world.fault == ReplicationFault.RETENTION_PASSES_HIGH_WATERMARK) {
        world.checker.onDeleted(key, Math.min(offset, core.highWatermark()));
        log.advanceLogStartOffset(offset).run();
        world.onCleaned(this, false);
      }
    }
    CompactionState before = log.compaction();
    // The limit is dropped at times, as it is when a follower stalls: safety must not need it.
    long purgeLimit =
        world.chance(500)
            ? Long.MAX_VALUE
            : core.purgeLimit(node.nowNanos(), SimulatedNode.LAG_MAX_MS * SimulatedNode.MILLI);
    ModelCleaner.compact(
        log, core.highWatermark(), purgeLimit, node.nowNanos() / SimulatedNode.MILLI);
    if (!log.compaction().equals(before)) {
      world.onCleaned(this, log.compaction().purgeCount() != before.purgeCount());
    }
  }

  /** Appends a client's batch as the leader. */
  void append(byte[]... values) {
    if (offline || core.checkAppend(-1, (short) -1) != null) {
      return;
    }
    if (node.world.chance(8)) {
      return; // The disk was full, so nothing was appended.
    }
    long base =
        node.world.cleanup.compacts()
            ? log.appendAsLeader(
                KeyedWorkload.nextBatch(
                    node.world.random, log.logEndOffset(), core.leaderEpoch(), values))
            : log.appendAsLeader(core.leaderEpoch(), values);
    ModelLog.Batch batch = log.batches().getLast();
    core.onLogEnd();
    changed();
    long end = batch.lastOffset() + 1;
    CompletableFuture<AppendOutcome> reply = new CompletableFuture<>();
    AppendOutcome outcome = new AppendOutcome.Appended(base, end - 1, -1);
    if (core.isDurable(end, (short) -1)
        || node.world.fault == ReplicationFault.ACKNOWLEDGES_ALONE) {
      reply.complete(outcome);
    } else {
      core.acknowledgeWhenDurable(
          end, (short) -1, ACKNOWLEDGE_WITHIN_MS, outcome, reply, node.nowNanos());
    }
    node.later(ACKNOWLEDGE_WITHIN_MS + 1, () -> core.expire(node.nowNanos()));
    var _ =
        reply.thenAccept(response -> {
          if (response instanceof AppendOutcome.Appended) {
            node.world.acknowledged(key, node, batch);
          }
        });
  }

  /** Deletes the oldest records as the leader, as if a client had requested it. */
  void deleteRecords() {
    long start = log.logStartOffset();
    long durable = core.highWatermark() - start;
    if (!offline && durable > 0) {
      long offset = start + 1 + node.world.random.nextLong(durable);
      node.world.checker.onDeleted(key, offset);
      leading()
          .ifPresent(leading -> leading.deleteRecords(offset, new CompletableFuture<>()).run());
      changed();
      leading().ifPresent(Leading::completeDeletions);
    }
  }

  /**
   * Handles a leader's response as a follower. Returns true if more data may be available
   * immediately.
   */
  boolean onLeaderResponse(LeaderResponse response) {
    if (offline) {
      return false;
    }
    long end = log.logEndOffset();
    boolean wasPartial = log.compaction().isPartial(end);
    boolean onlyAppends =
        core.roleState() instanceof Following following && following.onlyAppends(response);
    List<Object> before = stateThatNoAppendChanges();
    try {
      FollowerAppendResult followed = core.onLeaderResponse(response, 0).run();
      // The actor would have appended these records without calling the core.
      if (onlyAppends && (log.logEndOffset() < end || !stateThatNoAppendChanges().equals(before))) {
        throw new AssertionError(node + " has done more than append for " + response + ": " + this);
      }
      if (followed instanceof FollowerAppendResult.Disputed) {
        throw new AssertionError(node + " has committed records that its leader lacks: " + this);
      }
      if (followed instanceof FollowerAppendResult.Rebuilding
          || (wasPartial && followed instanceof FollowerAppendResult.Truncated)) {
        shownTo = 0;
        node.world.onRebuilt(this);
      }
      if (log.logEndOffset() < end) {
        flushTarget = Math.min(flushTarget, log.logEndOffset());
        node.world.onTruncated(this);
      }
      changed();
      return followed instanceof FollowerAppendResult.Applied
          || followed instanceof FollowerAppendResult.Rebuilding
          || followed instanceof FollowerAppendResult.Truncated;
    } catch (UncheckedIOException full) {
      changed();
      return false;
    }
  }

  private List<Object> stateThatNoAppendChanges() {
    return List.of(
        log.logStartOffset(),
        log.deletedOffset(),
        log.confirmedEpoch(),
        log.compaction(),
        core.view().rejectedStartOffset());
  }

  @Override
  public void onCaughtUp(int leaderEpoch, int nodeId, long nodeEpoch) {
    node.notifyIsrManager(
        now -> node.isrManager().onCaughtUp(setId, key, leaderEpoch, nodeId, nodeEpoch, now));
  }

  @Override
  public void onJoined(int leaderEpoch, int nodeId, long nodeEpoch) {
    node.notifyIsrManager(
        now -> node.isrManager().onJoined(setId, key, leaderEpoch, nodeId, nodeEpoch, now));
  }

  @Override
  public void onLagging(int leaderEpoch, int nodeId) {
    node.notifyIsrManager(now -> node.isrManager().onLagging(setId, leaderEpoch, nodeId, now));
  }

  @Override
  public String toString() {
    return key.topicPartition()
        + " "
        + core.role()
        + " epoch "
        + core.leaderEpoch()
        + " high watermark "
        + core.highWatermark()
        + " kept "
        + core.durableEndOffset()
        + " "
        + log.compaction()
        + " of "
        + log.batches().stream().map(ReplicationChecker::name).toList();
  }
}
