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
import io.milena.storage.OldFiles;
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
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * A message to a {@link ReplicaActor}. Messages never leave the node, so buffers are passed by
 * reference. Each sealed group has one class that executes it:
 *
 * <pre>
 * Operation
 * ├─ Appending            LeaderAppends
 * ├─ ToLeader             LeaderCommands
 * ├─ LeaderResponded      FollowerCommands
 * ├─ Flushing             ServedLog
 * ├─ Maintenance          LogMaintenance
 * └─ Role, Reconfigure    ServingReplica
 * Recovery and the rest   SupervisedReplica
 * </pre>
 */
public sealed interface ReplicaCommand {

  /** Reports to the sender of this command that the log is offline, and that it is not executed. */
  default void reject(TopicPartition partition) {}

  private static ApiException offline(TopicPartition partition) {
    return Errors.KAFKA_STORAGE_ERROR.exception(
        "the log of " + partition + " is offline: see the node's log for the cause");
  }

  /** A command that needs an open log. */
  sealed interface Operation extends ReplicaCommand {

    /** Returns whether it carries records or their acknowledgement, and so is very frequent. */
    default boolean isOnDataPath() {
      return false;
    }
  }

  /** An operation whose sender waits for a reply, and can retry it after a rejection. */
  sealed interface Ask<R> extends Operation {
    CompletableFuture<R> reply();

    @Override
    default void reject(TopicPartition partition) {
      reply().completeExceptionally(offline(partition));
    }
  }

  // ---- appending

  /** A command about the appends of producers and coordinators, which may wait for a role. */
  sealed interface Appending extends Operation {}

  /** See {@link io.milena.replication.Replica#append}. */
  record Append(
      MemoryRecords records,
      int expectedLeaderEpoch,
      AppendOrigin origin,
      short acks,
      int timeoutMs,
      Runnable onWritten,
      CompletableFuture<AppendOutcome> reply)
      implements Appending, Ask<AppendOutcome> {
    @Override
    public boolean isOnDataPath() {
      return true;
    }

    @Override
    public void reject(TopicPartition partition) {
      reply.complete(
          new AppendOutcome.Rejected(
              Errors.KAFKA_STORAGE_ERROR, String.valueOf(offline(partition).getMessage())));
    }
  }

  /** See {@link ReplicaCore#beginDrain}. */
  record BeginDrain(Drain drain) implements Appending {
    @Override
    public void reject(TopicPartition partition) {
      drain.result().complete(false);
    }
  }

  /** Times out the pending appends whose deadline has passed, and resumes the paused ones. */
  record ExpireWaiting() implements Appending {}

  // ---- leading

  /** A command that only a leader executes. */
  sealed interface ToLeader extends Operation {

    /** Reports to the sender of this command that the replica does not lead. */
    default void rejectAsNonLeader(TopicPartition partition) {}
  }

  /** See {@link io.milena.replication.Replica#onFollowerPosition}. */
  record FollowerFetched(FollowerPosition position) implements ToLeader {
    @Override
    public boolean isOnDataPath() {
      return true;
    }
  }

  /** See {@link io.milena.replication.Replica#appendMirrored}. */
  record AppendMirrored(MirrorAppend append, CompletableFuture<Void> reply)
      implements ToLeader, Ask<Void> {
    @Override
    public void rejectAsNonLeader(TopicPartition partition) {
      reply.completeExceptionally(
          Errors.NOT_LEADER_OR_FOLLOWER.exception(partition + " has changed during the fetch"));
    }
  }

  /** See {@link io.milena.replication.Replica#deleteRecords}. */
  record DeleteRecords(long offset, CompletableFuture<Long> reply) implements ToLeader, Ask<Long> {
    @Override
    public void rejectAsNonLeader(TopicPartition partition) {
      reply.completeExceptionally(
          Errors.NOT_LEADER_OR_FOLLOWER.exception("this node does not lead " + partition));
    }
  }

  /** See {@link io.milena.replication.Replica#waitsFor}. */
  record GetWaitsFor(CompletableFuture<List<Integer>> reply)
      implements ToLeader, Ask<List<Integer>> {
    @Override
    public void reject(TopicPartition partition) {
      reply.complete(List.of());
    }

    @Override
    public void rejectAsNonLeader(TopicPartition partition) {
      reject(partition);
    }
  }

  /** See {@link io.milena.replication.LeaderProgress#join}. */
  record Join(int leaderEpoch, int nodeId, long nodeEpoch) implements ToLeader {}

  /** See {@link io.milena.replication.LeaderProgress#withdraw}. */
  record Withdraw(int leaderEpoch, int nodeId) implements ToLeader {}

  /**
   * See {@link io.milena.replication.LeaderProgress#review}.
   *
   * @param sentNanos the monotonic time at which the command was sent
   */
  record Review(long sentNanos, long lagMaxNanos) implements ToLeader {}

  /** The node is isolated from the cluster; see {@link ReplicaCore#rejectPendingAppends}. */
  record Isolated() implements ToLeader {}

  /** See {@link io.milena.replication.Leading#recordAgreedExpiry}. */
  record RecordAgreedExpiry() implements ToLeader {}

  // ---- following

  /** See {@link io.milena.replication.Replica#onLeaderResponse}. */
  record LeaderResponded(LeaderResponse response, CompletableFuture<Void> reply)
      implements Ask<Void> {
    @Override
    public boolean isOnDataPath() {
      return true;
    }
  }

  // ---- metadata changes

  /** The position of a replica in its set, according to the latest metadata image. */
  sealed interface Role extends Operation {}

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

  /** The partition has no leader in this epoch, or this node is not one of its replicas. */
  record StepDown(int leaderEpoch) implements Role {}

  /** The metadata lists the replica as offline. Every other role means that it does not. */
  record ListedOffline(ReplicaSetImage set) implements Role {}

  /** The topic's configuration changed. */
  record Reconfigure(ReplicaConfig config) implements Operation {}

  // ---- flushing

  /** A message about the flushes of the log. */
  sealed interface Flushing extends Operation {}

  /** A flush that the actor started has completed. */
  record Flushed(PendingFlush flush) implements Flushing {
    @Override
    public boolean isOnDataPath() {
      return true;
    }
  }

  /**
   * A flush failed. Unless the cause is a resource shortage, the state on disk is unknown and the
   * replica goes offline.
   */
  record FlushFailed(Throwable failure) implements Flushing {}

  /** A flush is due according to {@code flush.ms}. */
  record FlushDue() implements Flushing {}

  /** Retries a flush that failed because the disk was full. */
  record RetryFlush() implements Flushing {}

  // ---- maintenance

  /** A command that is executed in every role. */
  sealed interface Maintenance extends Operation {}

  /**
   * Triggers periodic maintenance, such as retention and producer expiration.
   *
   * @param done completes normally when it has ended, even if it has failed or was skipped
   */
  record Maintain(CompletableFuture<Void> done) implements Maintenance {
    @Override
    public void reject(TopicPartition partition) {
      done.complete(null);
    }
  }

  /**
   * Deletes the local records below an offset for the built-in retention, and then maintains the
   * log, if this replica leads in the epoch.
   *
   * @param done as for {@link Maintain}
   */
  record Expire(int leaderEpoch, long offset, CompletableFuture<Void> done) implements Maintenance {
    @Override
    public void reject(TopicPartition partition) {
      done.complete(null);
    }
  }

  /** Deletes the files of removed segments whose {@code file.delete.delay.ms} has elapsed. */
  record RemoveFiles() implements Maintenance {}

  /** Notifies the listeners of the replica, although its view has not changed. */
  record WakeReaders() implements Maintenance {}

  /** Deletes the local records below the log start offset of a tiered partition. */
  record FollowTierStart() implements Maintenance {}

  /** Deletes the local copy of the committed records below an offset, which the bucket has. */
  record DeleteTiered(long offset) implements Maintenance {}

  /** Takes the replica offline, because its log directory has failed. */
  record DirectoryFailed(LogDirectory directory) implements Maintenance {}

  /** See {@link io.milena.replication.Replica#producers}. */
  record GetProducers(CompletableFuture<List<ActiveProducer>> reply)
      implements Maintenance, Ask<List<ActiveProducer>> {}

  /** See {@link io.milena.replication.Replica#expectTransaction}. */
  record ExpectTransaction(long producerId, short epoch, CompletableFuture<Long> reply)
      implements Maintenance, Ask<Long> {}

  /** A command for which a background thread waits; see {@link ReplicaHandle#ask}. */
  sealed interface Request<R> extends Maintenance, Ask<R> {}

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
  record FinishMove(LogMove move, Runnable onMoved, CompletableFuture<Optional<OldFiles>> reply)
      implements Request<Optional<OldFiles>> {}

  // ---- the lifecycle

  /** A message of the thread that opens the log. The actor receives it before all queued ones. */
  sealed interface Recovery extends ReplicaCommand {}

  /** Restarts the persistent actor by replaying the manifest in the directory of its log. */
  record Replay(Path directory, CompletableFuture<ReplayedManifest> reply) implements Recovery {
    @Override
    public void reject(TopicPartition partition) {
      reply.completeExceptionally(offline(partition));
    }
  }

  /** Persists the events of the scan and of the repairs that follow a {@link Replay}. */
  record PersistRecovery(ManifestFile file, ManifestWrite write, CompletableFuture<Void> done)
      implements Recovery {
    @Override
    public void reject(TopicPartition partition) {
      done.completeExceptionally(offline(partition));
    }
  }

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

  /** Continues the operation whose events the journal has stored or rejected. */
  record Resume() implements ReplicaCommand {}

  /** The delay after a failure has ended. */
  record Retry() implements ReplicaCommand {}

  /** Flushes and closes the log, and stops the actor. */
  record Close(CompletableFuture<Void> done) implements ReplicaCommand {
    @Override
    public void reject(TopicPartition partition) {
      // The log was not flushed, so the next startup must recover it.
      done.completeExceptionally(offline(partition));
    }
  }

  /**
   * Stops the actor because the replica was deleted.
   *
   * @param released completes with the log whose directory must be removed, or with empty if no
   *     actor had it open
   */
  record Delete(CompletableFuture<Optional<PartitionLog>> released) implements ReplicaCommand {
    @Override
    public void reject(TopicPartition partition) {
      released.complete(Optional.empty());
    }
  }

  /** Stops a closed actor after it has rejected the commands that were in flight. */
  record Stop() implements ReplicaCommand {}
}
