package io.milena.replication;

import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.Prevalidation;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.segment.ReadWatch;
import io.milena.storage.segment.RepairOutcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

/**
 * A partition replica on this node. Reads use its published view, and changes are requests to its
 * actor. Implementations are thread-safe.
 */
public interface Replica extends ReadWatch {

  /** Returns the partition. */
  TopicPartition partition();

  /** Returns the topic ID. */
  Uuid topicId();

  /** Returns the latest view of the local log, at the cost of one volatile read. */
  ReplicaView view();

  /** Returns the latest view for serving clients, which includes the records in tiered storage. */
  default ReplicaView clientView() {
    return view();
  }

  /** Notifies the listeners, because a read from tiered storage should be repeated. */
  default void wakeReaders() {}

  /** Deletes the local records below the log start offset that the bucket now has. */
  default void followTierStart() {}

  /** Returns the estimated load of serving the partition's clients as its leader. */
  ServedLoad served();

  /**
   * Returns a stage that completes when the log has been opened and recovered, or has failed to
   * open (see {@link ReplicaRole#OFFLINE}). Until then, the view is IDLE with an empty log, and a
   * bounded number of appends is queued.
   */
  CompletionStage<Void> opened();

  /**
   * Validates a client's batch on the calling thread, which saves the replica's actor that work.
   * This method never blocks, and does not modify the batch.
   *
   * @return the evidence for {@link AppendOrigin#withPrevalidation}, or null if {@link #append}
   *     must validate the batch, as it must for every invalid one
   */
  default @Nullable Prevalidation prevalidate(MemoryRecords records) {
    return null;
  }

  /**
   * Appends records as the leader.
   *
   * @param records complete batches. The replica uses the buffer, and writes offsets, epoch and
   *     timestamps into it, until the stage completes.
   * @param expectedLeaderEpoch the leader epoch that the caller expects, or -1 for any
   * @param acks 0 or 1 to complete once the records are written (and flushed, in fsync mode), or -1
   *     to wait for every in-sync replica
   * @param timeoutMs for acks=-1, the time after which the append fails with REQUEST_TIMED_OUT; the
   *     records remain in the log
   * @return the outcome. The stage never completes exceptionally: failures are {@link
   *     AppendOutcome.Rejected} with a Kafka error such as NOT_LEADER_OR_FOLLOWER,
   *     FENCED_LEADER_EPOCH, NOT_ENOUGH_REPLICAS or KAFKA_STORAGE_ERROR.
   */
  CompletionStage<AppendOutcome> append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs);

  /**
   * Appends records as the leader, and lets the caller release the buffer while acknowledgements
   * are pending.
   *
   * @param onWritten runs at most once, if the buffer is no longer needed before the stage
   *     completes because the records were written or will be rejected. It may run on any thread
   *     and must be fast.
   */
  default CompletionStage<AppendOutcome> append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      Runnable onWritten) {
    return append(records, expectedLeaderEpoch, origin, acks, timeoutMs);
  }

  /**
   * Advances the log start offset (DeleteRecords).
   *
   * @param offset the new log start offset, at most the high watermark, or -1 for the high
   *     watermark
   * @return the new log start offset; the stage fails with Kafka's exceptions, such as those for
   *     OFFSET_OUT_OF_RANGE and POLICY_VIOLATION
   */
  CompletionStage<Long> deleteRecords(long offset);

  /**
   * Appends batches from the source of a cluster link as the leader of a mirror.
   *
   * @return a stage that completes once they are written locally, after which their buffer may be
   *     reused. It fails with Kafka's exceptions, such as that for NOT_LEADER_OR_FOLLOWER if the
   *     leader epoch, the log end offset or the state of the mirror has changed.
   */
  default CompletionStage<Void> appendMirrored(MirrorAppend append) {
    return CompletableFuture.failedStage(Errors.NOT_LEADER_OR_FOLLOWER.exception());
  }

  /**
   * Applies a follower's position, which may advance the high watermark and acknowledge appends.
   * The position is ignored if this replica is not the leader in that epoch, or has newer
   * information about that node. This method never blocks.
   */
  void onFollowerPosition(FollowerPosition position);

  /**
   * Applies a fetch response from the leader. This appends its records, truncates the log if it has
   * diverged, or restarts the log if the leader's starts after this one's end. It also updates the
   * high watermark and the log start offset.
   *
   * @param response the response; its record buffer may be reused after the stage completes
   * @return a stage that completes once {@link #view()} reflects the response and provides the next
   *     fetch position, or once the response was dropped because the epoch or position no longer
   *     matches. It fails with {@link org.apache.kafka.common.errors.KafkaStorageException} if the
   *     replica is offline or its disk is full, and with {@link
   *     org.apache.kafka.common.errors.CorruptRecordException} if a batch is corrupt, in which case
   *     the preceding batches have been appended. After a failure, the caller should back off and
   *     fetch again.
   */
  CompletionStage<Void> onLeaderResponse(LeaderResponse response);

  /**
   * Verifies the batch at an offset, and repairs it from another replica if it is corrupt. This is
   * for followers and coordinators, which cannot continue without the batch. If necessary, this
   * replica leaves the ISR even if that then has fewer than {@code min.insync.replicas} members.
   * This method never blocks.
   *
   * @return a stage that never completes exceptionally. Its result is {@code UNREPAIRABLE} only if
   *     every other replica has responded (see {@link RepairOutcome#awaiting}).
   */
  default CompletionStage<RepairOutcome> repair(long offset) {
    return CompletableFuture.completedStage(RepairOutcome.UNREPAIRABLE);
  }

  /**
   * Reports that a client's read has found a corrupt batch or an I/O error, and starts a {@link
   * #repair}. The replica leaves the ISR only if enough others are in sync, because an old corrupt
   * batch must not block producers.
   *
   * @return whether the client should retry; false if the batch could not be repaired
   */
  default boolean onCorruptRead(long offset) {
    return false;
  }

  /**
   * Returns the first tiered offset in the local log whose object is missing or corrupt, or {@code
   * Long.MAX_VALUE}.
   */
  default long firstOffsetLostInBucket() {
    return Long.MAX_VALUE;
  }

  /** Returns whether corruption has been found in the log and has not been repaired. */
  default boolean hasUnrepairedCorruption() {
    return hasUnrepairedCorruption(Long.MIN_VALUE);
  }

  /** Like {@link #hasUnrepairedCorruption()}, for corruption that begins at or after an offset. */
  default boolean hasUnrepairedCorruption(long fromOffset) {
    return false;
  }

  /**
   * Returns the number of offsets by which this follower is behind the high watermark in its
   * leader's last response, or 0 if it is not a follower.
   */
  default long followerLag() {
    return 0;
  }

  /**
   * Returns the path of the log directory if its disk is stalled, that of the log if only its own
   * files hang, or else null.
   */
  default @Nullable String stalledDirectory() {
    return null;
  }

  /**
   * Returns whether the disk is stalled and the metadata does not make this replica the leader. Its
   * view may still show it as the leader, and a request to it would wait for the disk in vain.
   */
  default boolean isStuck() {
    return false;
  }

  /**
   * Returns whether this replica must not fetch while it is outside the ISR, because its disk is
   * unreliable and enough other replicas are in sync.
   */
  default boolean isSuspended() {
    return false;
  }

  /** Returns whether the most recent append failed because the disk was full, and it still is. */
  default boolean isDiskFull() {
    return false;
  }

  /**
   * Returns whether the disk is known to be full, even if this replica has not tried to append. The
   * replica must not rejoin the ISR, which it would have to leave with the next record.
   */
  default boolean lacksSpace() {
    return false;
  }

  /**
   * Returns the IDs of the nodes that hold back the high watermark, including this node if its own
   * flush is pending. The list is empty if the high watermark is not held back or is held back for
   * another reason, or if this replica is not the leader. This is for diagnostics and not for the
   * data path.
   */
  default CompletionStage<List<Integer>> waitsFor() {
    return CompletableFuture.completedStage(List.of());
  }

  /**
   * Returns the producers that have state in the log, for diagnostics.
   *
   * @return a stage that fails with {@link org.apache.kafka.common.errors.KafkaStorageException} if
   *     the log is offline
   */
  default CompletionStage<List<ActiveProducer>> producers() {
    return CompletableFuture.completedStage(List.of());
  }

  /**
   * Registers an upcoming write as part of a client's transaction. This must be called before
   * verifying the transaction with its coordinator. If the transaction ends in the meantime, the
   * write is then rejected instead of starting a new transaction.
   *
   * @return the verification ID for {@link AppendOrigin#within}; the stage fails like that of
   *     {@link #producers}
   */
  default CompletionStage<Long> expectTransaction(long producerId, short epoch) {
    return CompletableFuture.completedStage(0L);
  }

  /**
   * Adds a listener that runs on the actor's thread after each new view is published. It must be
   * fast and must not block.
   */
  void addListener(Runnable listener);

  /** Removes a listener if it is registered. */
  void removeListener(Runnable listener);
}
