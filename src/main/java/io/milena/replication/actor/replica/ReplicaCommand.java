package io.milena.replication.actor.replica;

import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.tier.TierPointer;
import io.milena.metadata.placement.LogSummary;
import io.milena.replication.Drain;
import io.milena.replication.FollowerPosition;
import io.milena.replication.LeaderResponse;
import io.milena.replication.MirrorAppend;
import io.milena.replication.ReplicaConfig;
import io.milena.replication.ReplicaCore;
import io.milena.storage.CleanableLog;
import io.milena.storage.LogCommand;
import io.milena.storage.LogDirectory;
import io.milena.storage.LogMove;
import io.milena.storage.PartitionLog;
import io.milena.storage.PendingFlush;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.manifest.ManifestWrite;
import io.milena.storage.manifest.ReplayedManifest;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.recovery.RecoveryReport;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A message to a {@link ReplicaActor}. Messages never leave the node, so buffers are passed by
 * reference.
 */
public sealed interface ReplicaCommand {

  /** See {@link io.milena.replication.Replica#append}. */
  record Append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      Runnable onWritten,
      CompletableFuture<AppendOutcome> reply)
      implements ReplicaCommand {

    Append withAcksAll() {
      return new Append(
          records, expectedLeaderEpoch, origin, (short) -1, timeoutMs, onWritten, reply);
    }
  }

  /** See {@link io.milena.replication.Replica#appendMirrored}. */
  record AppendMirrored(MirrorAppend append, CompletableFuture<Void> done)
      implements ReplicaCommand {}

  /** See {@link io.milena.replication.Replica#deleteRecords}. */
  record DeleteRecords(long offset, CompletableFuture<Long> reply) implements ReplicaCommand {}

  /**
   * The metadata quorum made this node the leader, or changed the assignment or ISR while it leads.
   *
   * @param replicas the assigned node IDs
   * @param inSyncReplicas the node IDs of the ISR, including this node
   * @param minInSyncReplicas the minimum ISR size from the same metadata image
   */
  record Lead(
      int leaderEpoch,
      List<Integer> replicas,
      List<Integer> inSyncReplicas,
      int minInSyncReplicas,
      TierPointer tier)
      implements Role {
    /** Creates the command for a partition that has nothing in the bucket. */
    public Lead(
        int leaderEpoch,
        List<Integer> replicas,
        List<Integer> inSyncReplicas,
        int minInSyncReplicas) {
      this(leaderEpoch, replicas, inSyncReplicas, minInSyncReplicas, TierPointer.NONE);
    }
  }

  /**
   * The metadata quorum made another node the leader.
   *
   * @param leaderId the ID of that node
   * @param lossAcceptedEpoch see {@link io.milena.replication.ReplicaCore#onLossAccepted}
   * @param unconfirmedEpoch see {@link io.milena.replication.ReplicaCore#onUnconfirmedElection}
   */
  record Follow(int leaderEpoch, int leaderId, int lossAcceptedEpoch, int unconfirmedEpoch)
      implements Role {}

  /** See {@link io.milena.replication.Replica#onFollowerPosition}. */
  record FollowerFetched(FollowerPosition position) implements ReplicaCommand {}

  /** See {@link io.milena.replication.Replica#onLeaderResponse}. */
  record LeaderResponded(LeaderResponse response, CompletableFuture<Void> done)
      implements ReplicaCommand {}

  /** See {@link io.milena.replication.Replica#waitsFor}. */
  record GetWaitsFor(CompletableFuture<List<Integer>> reply) implements ReplicaCommand {}

  /** See {@link io.milena.replication.Replica#producers}. */
  record GetProducers(CompletableFuture<List<ActiveProducer>> reply) implements ReplicaCommand {}

  /** See {@link io.milena.replication.Replica#expectTransaction}. */
  record ExpectTransaction(long producerId, short epoch, CompletableFuture<Long> reply)
      implements ReplicaCommand {}

  /** See {@link io.milena.replication.LeaderProgress#join}. */
  record Join(int leaderEpoch, int nodeId, long nodeEpoch) implements ReplicaCommand {}

  /** See {@link io.milena.replication.LeaderProgress#withdraw}. */
  record Withdraw(int leaderEpoch, int nodeId) implements ReplicaCommand {}

  /**
   * See {@link io.milena.replication.LeaderProgress#review}.
   *
   * @param sentNanos the monotonic time at which the command was sent
   */
  record Review(long sentNanos, long lagMaxNanos) implements ReplicaCommand {}

  /** The partition has no leader in this epoch, or this node is not one of its replicas. */
  record StepDown(int leaderEpoch) implements Role {}

  /** The metadata lists the replica as offline. Every other role means that it does not. */
  record ListedOffline(ReplicaSetImage set) implements Role {}

  /** The position of a replica in its set, according to the latest metadata image. */
  sealed interface Role extends ReplicaCommand {}

  /** A message of the thread that opens the log. The actor receives it before all queued ones. */
  sealed interface Recovery extends ReplicaCommand {}

  /** Restarts the persistent actor by replaying the manifest in the directory of its log. */
  record Replay(Path directory, CompletableFuture<ReplayedManifest> reply) implements Recovery {}

  /** Persists the events of the scan and of the repairs that follow a {@link Replay}. */
  record PersistRecovery(ManifestFile file, ManifestWrite write, CompletableFuture<Void> done)
      implements Recovery {}

  /** Continues the operation whose events the journal has stored or rejected. */
  record Resume() implements ReplicaCommand {}

  /** The result of an attempt to open the log. */
  sealed interface OpenResult extends Recovery {}

  /**
   * The log is open, and the actor becomes its only writer.
   *
   * @param corruptRanges the corruption that recovery has found, and that is still in the log
   */
  record Opened(
      PartitionLog log, long highWatermark, List<RecoveryReport.CorruptRange> corruptRanges)
      implements OpenResult {}

  /**
   * The log could not be opened, or has lost records.
   *
   * @param remainder what is known to be left of it
   */
  record OpenFailed(Throwable cause, LogSummary remainder) implements OpenResult {}

  /** The log can be opened once disk space or the bucket is available. */
  record OpenPostponed(Throwable cause) implements OpenResult {}

  /** The log is in no usable directory, or its repair has lost its source. */
  record NotOpened(Damage damage) implements OpenResult {}

  /** The replica was removed from this node before its log was opened. */
  record Unassigned() implements OpenResult {}

  /** The delay after a failure has ended. */
  record Retry() implements ReplicaCommand {}

  /** See {@link ReplicaCore#beginDrain}. */
  record BeginDrain(Drain drain) implements ReplicaCommand {}

  /** The node is isolated from the cluster; see {@link ReplicaCore#rejectPendingAppends}. */
  record Isolated() implements ReplicaCommand {}

  /** The topic's configuration changed. */
  record Reconfigure(ReplicaConfig config) implements ReplicaCommand {}

  /**
   * Triggers periodic maintenance, such as retention and producer expiration.
   *
   * @param done completes normally when it has ended, even if it has failed or was skipped
   */
  record Maintain(CompletableFuture<Void> done) implements ReplicaCommand {}

  /** See {@link ReplicaCore#recordAgreedExpiry}. */
  record RecordAgreedExpiry() implements ReplicaCommand {}

  /** A flush that the actor started has completed. */
  record Flushed(PendingFlush flush) implements ReplicaCommand {}

  /**
   * A flush failed. Unless the cause is a resource shortage, the state on disk is unknown and the
   * replica goes offline.
   */
  record FlushFailed(Throwable failure) implements ReplicaCommand {}

  /** A flush is due according to {@code flush.ms}. */
  record FlushDue() implements ReplicaCommand {}

  /** Retries a flush that failed because the disk was full. */
  record RetryFlush() implements ReplicaCommand {}

  /** Deletes the files of removed segments whose {@code file.delete.delay.ms} has elapsed. */
  record RemoveFiles() implements ReplicaCommand {}

  /** Stops a closed actor after it has rejected the commands that were in flight. */
  record Stop() implements ReplicaCommand {}

  /** Times out the pending appends whose deadline has passed, and resumes the paused ones. */
  record ExpireWaiting() implements ReplicaCommand {}

  /** Notifies the listeners of the replica, although its view has not changed. */
  record WakeReaders() implements ReplicaCommand {}

  /** Deletes the local records below the log start offset of a tiered partition. */
  record FollowTierStart() implements ReplicaCommand {}

  /** Deletes the local copy of the committed records below an offset, which the bucket has. */
  record DeleteTiered(long offset) implements ReplicaCommand {}

  /** Takes the replica offline, because its log directory has failed. */
  record DirectoryFailed(LogDirectory directory) implements ReplicaCommand {}

  /** A command for which a background thread waits; see {@link ReplicaHandle#ask}. */
  sealed interface Request<R> extends ReplicaCommand {
    CompletableFuture<R> reply();
  }

  /** Executes a command of compaction or of a repair. */
  record Execute<R>(LogCommand<R> command, CompletableFuture<R> reply) implements Request<R> {}

  /** See {@link CleanableLog#snapshot}. */
  record PlanCompaction(long nowMs, CompletableFuture<CleanableLog> reply)
      implements Request<CleanableLog> {}

  /** Prepares a move of the log to another directory, and suspends its compaction. */
  record BeginMove(LogDirectory target, CompletableFuture<LogMove> reply)
      implements Request<LogMove> {}

  /**
   * See {@link LogMove#finish}. If this fails, the log stays in service where it is.
   *
   * @param onMoved is notified before the log is written in its new directory
   */
  record FinishMove(
      LogMove move, Runnable onMoved, CompletableFuture<Optional<PartitionLog.OldFiles>> reply)
      implements Request<Optional<PartitionLog.OldFiles>> {}

  /** Flushes and closes the log, and stops the actor. */
  record Close(CompletableFuture<Void> done) implements ReplicaCommand {}

  /**
   * Stops the actor because the replica was deleted.
   *
   * @param released completes with the log whose directory must be removed, or with empty if no
   *     actor had it open
   */
  record Delete(CompletableFuture<Optional<PartitionLog>> released) implements ReplicaCommand {}
}
