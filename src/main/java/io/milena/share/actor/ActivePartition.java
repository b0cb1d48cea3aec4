package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.common.files.OsError;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.share.AcquireLimits;
import io.milena.share.Acquisition;
import io.milena.share.SharePartitionKey;
import io.milena.share.Unblock;
import io.milena.share.partition.SharePartition;
import io.milena.share.partition.StateLimits;
import io.milena.share.partition.StateWrite;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateWriter;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.RemoteReadException;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A share-partition whose state has been loaded. It connects the state machine to the log, the
 * state store and the dead-letter topic. Confined to its actor.
 */
final class ActivePartition {

  private static final Logger LOG = LoggerFactory.getLogger(ActivePartition.class);

  /** The pause after a failed read, during which requests receive the same error. */
  private static final long READ_RETRY_MS = 5_000;

  /** Resolving the settings of a topic costs too much to do it for each request. */
  private static final long RETENTION_REFRESH_MS = 1_000;

  private final ShareEnvironment environment;
  private final SharePartitionKey key;
  private final Replica replica;
  private final ShareStateWriter writer;
  private final Executor actor;
  private final int stateEpoch;
  private final SharePartition partition;
  private final BatchDecoder decoder = new BatchDecoder();
  private final Confirmations confirmations = new Confirmations();
  private final LogScanner scanner;
  private final DeadLetterRelay deadLetters;
  private ShareGroupConfig config;

  /** The leader epoch and the log end offset of the latest view. */
  private int leaderEpoch;

  private long logEndOffset;
  private boolean isWriting;
  private boolean isFenced;
  private Errors readError = Errors.NONE;
  private long readRetryAtMs;
  private long retentionRefreshAtMs = Long.MIN_VALUE;

  /** The latest wait for tiered storage, after which the replica wakes the actor. */
  private Future<?> download = CompletableFuture.completedFuture(null);

  /**
   * @param view the view with which the state was requested
   * @param requestedAt the time of that request
   * @param actor runs a task in the actor
   */
  ActivePartition(
      ShareEnvironment environment,
      SharePartitionKey key,
      Replica replica,
      ShareStateWriter writer,
      ShareState state,
      ReplicaView view,
      Moment requestedAt,
      Executor actor) {
    this.environment = environment;
    this.key = key;
    this.replica = replica;
    this.writer = writer;
    this.actor = actor;
    this.stateEpoch = state.stateEpoch();
    this.leaderEpoch = view.leaderEpoch();
    this.logEndOffset = view.log().logEndOffset();
    this.config = environment.configs().of(key.groupId()).share();
    this.partition = new SharePartition(state, config, StateLimits.DEFAULT, requestedAt);
    this.scanner =
        new LogScanner(partition, decoder, environment, key.groupId(), replica.partition().topic());
    this.deadLetters =
        new DeadLetterRelay(partition, decoder, environment, key.groupId(), replica, actor);
  }

  /** Returns the state machine, for the calls that need no I/O. */
  SharePartition rules() {
    return partition;
  }

  /**
   * Applies the current leader epoch, settings, log start offset and time. Returns false if the
   * state must be loaded again.
   */
  boolean refresh(ReplicaView view, Moment now) {
    ShareGroupConfig current = environment.configs().of(key.groupId()).share();
    if (!current.equals(config)) {
      config = current;
      partition.configure(current);
    }
    if (isFenced || partition.needsReload() || !follow(view)) {
      return false;
    }
    if (now.monotonicMs() >= readRetryAtMs) {
      readError = Errors.NONE;
    }
    if (now.monotonicMs() >= retentionRefreshAtMs) {
      retentionRefreshAtMs = now.monotonicMs() + RETENTION_REFRESH_MS;
      partition.setRetentionMs(environment.retentionMs().applyAsLong(replica.partition().topic()));
    }
    partition.onLogStart(view.log().logStartOffset());
    partition.advance(now);
    return true;
  }

  /**
   * Continues in a new leader epoch, unless the log has been truncated. An epoch also begins when
   * replica sets split or merge, and a reload would then repeat the jobs that are in progress.
   */
  private boolean follow(ReplicaView view) {
    if (view.log().logEndOffset() < logEndOffset
        || (view.leaderEpoch() != leaderEpoch
            && (LogHistories.of(view).endOf(leaderEpoch) < logEndOffset
                || !writer.continueIn(view.leaderEpoch())))) {
      return false;
    }
    leaderEpoch = view.leaderEpoch();
    logEndOffset = view.log().logEndOffset();
    return true;
  }

  /** Reads ahead for a request of this size, and returns whether there is more to read for it. */
  boolean scan(ReplicaView view, int requested, Moment now) {
    try {
      return readError == Errors.NONE && scanner.scan(view, config, requested, now);
    } catch (IOException | RuntimeException failure) {
      onReadFailure(partition.cursor(), failure, now);
      return false;
    }
  }

  /** Returns whether a request could probably acquire a record. */
  boolean hasRecords() {
    return partition.hasReadyRecords() && partition.pauseReason().allowsDelivery();
  }

  /** Estimates the size of the records that are ready or have not been read. */
  long availableBytes(ReplicaView view) {
    long endOffset = LogScanner.endOffset(view, config);
    long cursor = Math.max(partition.cursor(), view.log().logStartOffset());
    return partition.readyBytes()
        + (cursor < endOffset ? view.log().availableBytes(cursor, endOffset) : 0);
  }

  /** Makes records count with their decompressed size from now on. */
  void measureRecords() {
    scanner.measureRecords();
  }

  /** Responds to a request, and returns whether it got nothing only because of a recheck. */
  boolean acquire(ShareCommand.Acquire request, ReplicaView view, Moment now) {
    AcquireLimits limits = request.limits();
    boolean isScanning =
        scan(view, Math.min(limits.maxRecords(), config.maxRecordsPerFetch()), now);
    boolean hadRecords = partition.hasReadyRecords();
    boolean awaitedLease = partition.awaitsLease();
    Acquisition acquisition = partition.acquire(request.owner(), limits, now);
    while (!acquisition.ranges().isEmpty()) {
      try {
        Acquisition matching = scanner.recheck(acquisition, view, config, now);
        if (!matching.ranges().isEmpty()) {
          request
              .result()
              .complete(new DeliveryReader(matching, decoder).read(view, partition::onCompacted));
          return false;
        }
        request.result().complete(Delivery.none(limits, true));
        return true;
      } catch (IOException | RuntimeException failure) {
        long firstOffset = acquisition.ranges().getFirst().firstOffset();
        onReadFailure(firstOffset, failure, now);
        long localStart = view.log().localStartOffset();
        // Local records must not wait for tiered storage.
        acquisition =
            failure instanceof RemoteReadException remote && firstOffset < localStart
                ? partition.cancel(
                    acquisition, localStart, remote.isPending() ? 0 : READ_RETRY_MS, now)
                : partition.cancel(acquisition, Long.MAX_VALUE, 0, now);
      }
    }
    if (readError == Errors.NONE && !awaitedLease && partition.awaitsLease()) {
      request.result().complete(Delivery.afterLeaseRenewal(limits));
    } else if (readError == Errors.NONE) {
      boolean haveAllExpired = hadRecords && !partition.hasReadyRecords();
      boolean isPending =
          isScanning || haveAllExpired || partition.awaitsLease() || !download.isDone();
      request.result().complete(Delivery.none(limits, isPending));
    } else {
      request.result().completeExceptionally(readError.exception());
    }
    return false;
  }

  private void onReadFailure(long offset, Exception failure, Moment now) {
    if (failure instanceof RemoteReadException remote) {
      download = remote.retry().toCompletableFuture();
      return;
    }
    if (readError != Errors.NONE) {
      return;
    }
    LOG.error(
        "Share group {} failed to read {} at offset {}: {}",
        key.groupId(),
        replica.partition(),
        offset,
        failure.toString());
    boolean isCorrupt =
        failure instanceof CorruptSegmentException || failure instanceof CorruptRecordException;
    long corruptOffset =
        failure instanceof CorruptSegmentException corrupt
            ? Math.max(offset, corrupt.offset())
            : offset;
    if (OsError.EIO.hasCaused(failure)) {
      var _ = replica.onCorruptRead(offset);
    }
    // CORRUPT_MESSAGE reaches the application, so it is used only if no other replica can take
    // over.
    readError =
        isCorrupt && !replica.onCorruptRead(corruptOffset)
            ? Errors.CORRUPT_MESSAGE
            : Errors.KAFKA_STORAGE_ERROR;
    readRetryAtMs = now.monotonicMs() + READ_RETRY_MS;
  }

  void acknowledge(ShareCommand.Acknowledge request, Moment now) {
    Optional<String> tooLate =
        partition.checkDelays(request.ownerId(), request.acknowledgements(), now);
    if (tooLate.isPresent()) {
      request.result().completeExceptionally(Errors.INVALID_REQUEST.exception(tooLate.get()));
      return;
    }
    partition
        .acknowledge(request.ownerId(), request.acknowledgements(), now)
        .ifPresentOrElse(
            rejection ->
                request.result().completeExceptionally(new InvalidRecordStateException(rejection)),
            () -> confirmations.add(request.result(), now));
  }

  /** Unblocks a key, after reading the next part of the records that earlier leaders delivered. */
  void unblock(ShareCommand.UnblockKey command, ReplicaView view, Moment now) {
    boolean isReading = partition.isRestoring() && scan(view, Integer.MAX_VALUE, now);
    long offset = partition.unblock(command.request(), now);
    if (offset == Unblock.EXPIRED) {
      command.result().complete(offset);
    } else if (offset != Unblock.NOT_FOUND) {
      CompletableFuture<Void> written = new CompletableFuture<>();
      confirmations.add(written, now);
      var _ =
          written.whenComplete((_, failure) -> {
            if (failure == null) {
              command.result().complete(offset);
            } else {
              command.result().completeExceptionally(failure);
            }
          });
    } else if (readError != Errors.NONE) {
      command.result().completeExceptionally(readError.exception());
    } else if (isReading || !download.isDone()) {
      command.retryLater();
    } else {
      command.result().complete(offset);
    }
  }

  SharePartitionStatus status(ReplicaView view) {
    return partition.status(LogScanner.endOffset(view, config), deadLetters.problem());
  }

  int stateEpoch() {
    return stateEpoch;
  }

  /** Starts the writes that the latest changes require. */
  void flush(ReplicaView view, Moment now) {
    deadLetters.advance(view, config.deadLetters(), now);
    confirmations.expire(now);
    if (isWriting) {
      return;
    }
    confirmations.onWriteStarted();
    StateWrite write = partition.nextWrite(now);
    if (write == null) {
      confirmations.onWritten(); // Renewals change nothing that is stored.
      return;
    }
    isWriting = true;
    var _ =
        writer
            .write(write.startOffset(), write.ranges(), partition.skipped())
            .whenCompleteAsync((_, failure) -> onWritten(failure), actor);
  }

  private void onWritten(@Nullable Throwable failure) {
    if (failure == null) {
      isWriting = false;
      partition.onWritten(environment.now());
      confirmations.onWritten();
    } else {
      LOG.info(
          "Share group {} reloads its state of {}: {}",
          key.groupId(),
          replica.partition(),
          Errors.maybeUnwrapException(failure).toString());
      isFenced = true;
    }
  }

  /** Checks without a write whether the stored state has been reset or deleted. */
  void checkStateEpoch() {
    var _ =
        environment
            .store()
            .summary(key)
            .thenAcceptAsync(summary -> isFenced |= summary.stateEpoch() != stateEpoch, actor);
  }

  void dropCache() {
    decoder.clear();
  }

  long memoryBytes() {
    return partition.memoryBytes() + decoder.memoryBytes();
  }

  void close() {
    confirmations.failAll(Errors.NOT_LEADER_OR_FOLLOWER);
  }
}
