package io.milena.replication;

import io.milena.metadata.image.Mirror;
import io.milena.storage.ReplicatedLog;
import io.milena.storage.batch.LogConfig;
import org.apache.kafka.common.TopicPartition;

/** The state that a replica has in every role. {@link ReplicaCore} shares it with the role. */
final class ReplicaState {

  final TopicPartition partition;
  final ReplicatedLog log;
  ReplicaConfig config;

  /** The epoch of the current role, or -1 before the first. */
  int leaderEpoch = -1;

  /** See {@link ReplicaCore#onLossAccepted}. */
  int lossAcceptedEpoch = -1;

  /** See {@link ReplicaCore#onUnconfirmedElection}. */
  int unconfirmedEpoch = -1;

  private long highWatermark;

  ReplicaState(
      TopicPartition partition, ReplicatedLog log, ReplicaConfig config, long highWatermark) {
    this.partition = partition;
    this.log = log;
    this.config = config;
    this.highWatermark = highWatermark;
    // A recovered log needs the high watermark to know which transactions are replicated.
    clampHighWatermark();
  }

  long highWatermark() {
    return highWatermark;
  }

  void setHighWatermark(long offset) {
    highWatermark = offset;
    log.onHighWatermark(offset);
  }

  void clampHighWatermark() {
    setHighWatermark(Math.clamp(highWatermark, log.logStartOffset(), log.logEndOffset()));
  }

  /** See {@link ReplicaCore#durableEndOffset}. */
  long durableEndOffset() {
    return isFsync() ? log.recoveryPoint() : log.firstOffsetAwaitingSync();
  }

  boolean isFsync() {
    return config.log().durability() == LogConfig.Durability.FSYNC;
  }

  /**
   * Returns whether the log ends in uncommitted records of an earlier epoch, and has no trace of
   * the current one. If they were committed like that, an election could prefer an old copy of a
   * log that has other records of an epoch in between (Figure 8 of the Raft paper). A replica
   * therefore records the current epoch before it counts for such records, as a ZooKeeper server
   * does.
   */
  boolean awaitsConfirmation() {
    return highWatermark < log.logEndOffset() && needsConfirmation(log.view().latestLeaderEpoch());
  }

  /** The logs of a mirror have the epochs of their source, and do not diverge. */
  boolean needsConfirmation(int recordEpoch) {
    return recordEpoch < leaderEpoch
        && log.view().confirmedEpoch() != leaderEpoch
        && !isCopyOfSource();
  }

  boolean isCopyOfSource() {
    Mirror mirror = config.mirror();
    return mirror != null && mirror.state().followsSource();
  }

  /** An open transaction whose first records were deleted blocks readers from the log start on. */
  long lastStableOffset() {
    long firstUnstable = log.firstUnstableOffset().orElse(Long.MAX_VALUE);
    return Math.min(highWatermark, Math.max(firstUnstable, log.logStartOffset()));
  }

  boolean isPartialCopy() {
    return log.view().compaction().isPartial(log.logEndOffset());
  }
}
