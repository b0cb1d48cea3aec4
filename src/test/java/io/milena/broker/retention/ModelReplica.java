package io.milena.broker.retention;

import io.milena.common.Clock;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.replication.ExpiringLog;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.PartitionLog;
import io.milena.storage.Retention;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/** A real log in place of a replica. All of its records are committed. */
final class ModelReplica implements ExpiringLog {

  final int nodeId;
  final PartitionLog log;
  private final TopicPartition partition;
  private final Uuid topicId;
  private final LogConfig config;
  private final Supplier<ReplicaSetImage> set;
  private final Clock clock;

  ModelReplica(
      int nodeId,
      Path root,
      TopicPartition partition,
      Uuid topicId,
      LogConfig config,
      Supplier<ReplicaSetImage> set,
      Clock clock) {
    this.nodeId = nodeId;
    this.partition = partition;
    this.topicId = topicId;
    this.config = config;
    this.set = set;
    this.clock = clock;
    Path directory = root.resolve(nodeId + "/" + partition);
    log = PartitionLog.open(directory, partition, topicId, config, clock, OpenState.UNKNOWN).log();
  }

  /** Copies the records and the log start offset of the leader, with a follower's checks. */
  void follow(ModelReplica leader) throws IOException {
    long nowMs = clock.wallClockMs();
    long start = leader.startOffset();
    if (log.logEndOffset() < start) {
      log.truncateFullyAndStartAt(start).run();
    }
    while (log.logEndOffset() < leader.log.logEndOffset()) {
      var read = leader.log.view().readForFollower(log.logEndOffset(), 1 << 20, true);
      log.appendAsFollower(RegionReader.read(read.region()), nowMs).run();
    }
    if (start > startOffset() && log.isExpiredBelow(start, nowMs)) {
      log.expireBelow(start).run();
    }
  }

  /** Does what the periodic maintenance of every replica does. */
  void maintain() {
    log.enforceRetention(clock.wallClockMs(), clock.wallClockMs(), log.logEndOffset()).run();
  }

  @Override
  public TopicPartition partition() {
    return partition;
  }

  @Override
  public Uuid topicId() {
    return topicId;
  }

  @Override
  public ReplicaView view() {
    ReplicaSetImage now = set.get();
    long end = log.logEndOffset();
    ReplicaRole role = now.leader() == nodeId ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER;
    return new ReplicaView(role, now.leaderEpoch(), now.leader(), log.view(), end, end, end);
  }

  @Override
  public long startOffset() {
    return log.logStartOffset();
  }

  @Override
  public boolean hasBuiltInRetention() {
    return config.isRetentionBuiltIn();
  }

  @Override
  public long datedBefore(long timeMs, long bound) throws IOException {
    return Retention.datedBefore(log.view(), timeMs, bound);
  }

  @Override
  public long writtenBefore(long timeMs) {
    try {
      long offset = Retention.writtenBefore(log.view(), timeMs, log.logEndOffset());
      return offset > startOffset() ? offset : 0;
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  @Override
  public long uploadedBefore(long timeMs, long from, long bound) {
    return from;
  }

  @Override
  public CompletionStage<?> expire(int leaderEpoch, long offset) {
    if (set.get().leader() == nodeId && set.get().leaderEpoch() == leaderEpoch) {
      log.expireBelow(offset).run();
    }
    return CompletableFuture.completedFuture(null);
  }
}
