package io.milena.broker.transaction;

import io.milena.broker.coordinator.CoordinatorEvent;
import io.milena.broker.coordinator.CoordinatorRecord;
import io.milena.broker.coordinator.CoordinatorRequest;
import io.milena.broker.coordinator.CoordinatorStateMachine;
import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.transaction.TransactionRules.Verdict;
import java.util.ArrayDeque;
import java.util.Optional;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one transactional ID and its producer's current transaction, if any.
 *
 * <p>The outcome of a transaction is final once the decision is replicated, and markers are written
 * only after that. Kafka rejects a request with CONCURRENT_TRANSACTIONS while the previous
 * transaction is still completing. Here such a request waits briefly instead, because the client's
 * backoff would take longer than the completion.
 *
 * <p>A transaction is <em>durable</em> if it includes a topic with {@code durability=fsync}. Its
 * state, its markers and the offsets that it commits are then flushed by all in-sync replicas, so
 * it survives a power failure of the whole cluster. Other transactions cause no flushes.
 */
public final class Transaction implements CoordinatorStateMachine {

  /**
   * The maximum number of requests that wait for the previous transaction to complete. Further ones
   * are rejected with CONCURRENT_TRANSACTIONS.
   */
  static final int WAITING_MAX = 100;

  /** The maximum time that a request waits before it is rejected with CONCURRENT_TRANSACTIONS. */
  static final long WAIT_MS_MAX = 500;

  /** The delay before retrying a failed write that the coordinator itself initiated. */
  static final long RETRY_MS = 100;

  /** The heap of a partition in a transaction, with a typical topic name. */
  private static final long PARTITION_BYTES = 160;

  /** The heap of a transactional ID that has no open transaction. */
  private static final long EMPTY_BYTES = 512;

  private static final long NEVER = Long.MAX_VALUE;

  private record PendingRequest(long requestId, TransactionRequest<?> request, long untilMs) {}

  /**
   * A write in flight.
   *
   * @param next the state being written, or null to delete the transactional ID
   * @param request the request that is waiting for the write, or null if there is none
   * @param response the response to send if the write succeeds, or null if no request is waiting
   */
  private record Write(
      long appendId,
      @Nullable TransactionMetadata next,
      long requestId,
      @Nullable TransactionRequest<?> request,
      @Nullable Message response) {}

  private final String transactionalId;
  private final TransactionConfig config;
  private final FsyncTopics fsyncTopics;
  private final ArrayDeque<PendingRequest> waiting = new ArrayDeque<>(0);

  /** The state in the log, or null if the transactional ID is unknown. */
  private @Nullable TransactionMetadata stored;

  private @Nullable Write write;
  private long nextAppendId;

  /**
   * Whether the stored state could still be lost, because it was appended but not replicated in
   * time.
   */
  private boolean isUncertain;

  /** The markers that are being written or have been written, or null if there are none. */
  private @Nullable Markers markers;

  private boolean markersWritten;

  /**
   * Whether the previous transaction included an fsync topic. The next one is then durable from its
   * start, because a producer can commit offsets before its first batch has added such a topic.
   */
  private boolean previousIncludedFsyncTopic;

  /** The deadlines are monotonic times, or {@link #NEVER} if not set. */
  private long retryAtMs = NEVER;

  private long abortAtMs = NEVER;

  public Transaction(String transactionalId, TransactionConfig config, FsyncTopics fsyncTopics) {
    this.transactionalId = transactionalId;
    this.config = config;
    this.fsyncTopics = fsyncTopics;
  }

  @Override
  public String key() {
    return transactionalId;
  }

  @Override
  public boolean exists() {
    return stored != null || write != null || !waiting.isEmpty();
  }

  @Override
  public boolean needsActorOnResume() {
    TransactionMetadata it = stored;
    return it != null && !it.state().isIdle();
  }

  @Override
  public boolean isDormant() {
    return !needsActorOnResume() && write == null && !isUncertain && waiting.isEmpty();
  }

  @Override
  public long wakeAtMs() {
    long nextStepMs = write != null ? NEVER : retryAtMs != NEVER ? retryAtMs : abortAtMs;
    return waiting.isEmpty() ? nextStepMs : Math.min(nextStepMs, waiting.getFirst().untilMs());
  }

  @Override
  public boolean isShort(CoordinatorRequest<?> request) {
    return partitionCount() + addedPartitionCount(request) <= SHORT_STEP_ITEMS_MAX;
  }

  @Override
  public boolean isAppendCompletionShort() {
    return partitionCount() <= SHORT_STEP_ITEMS_MAX;
  }

  @Override
  public boolean isTaskCompletionShort() {
    return isAppendCompletionShort();
  }

  /** Counts the partitions that the next step may process, including those of waiting requests. */
  private long partitionCount() {
    TransactionMetadata next = write == null ? null : write.next();
    long count =
        Math.max(
            stored == null ? 0 : stored.partitions().size(),
            next == null ? 0 : next.partitions().size());
    for (PendingRequest pending : waiting) {
      count += addedPartitionCount(pending.request());
    }
    return count;
  }

  private static int addedPartitionCount(CoordinatorRequest<?> request) {
    return request instanceof TransactionRequest.AddPartitions add ? add.partitions().size() : 0;
  }

  @Override
  public int appendsInFlight() {
    return write == null ? 0 : 1;
  }

  @Override
  public long retainedBytes() {
    return EMPTY_BYTES + (stored == null ? 0 : stored.partitions().size() * PARTITION_BYTES);
  }

  @Override
  public long growthBytes(CoordinatorRequest<?> request) {
    return request instanceof TransactionRequest.AddPartitions add && !add.verifyOnly()
        ? add.partitions().size() * PARTITION_BYTES
        : 0;
  }

  @Override
  public @Nullable Object listedState() {
    return stored;
  }

  /** Returns the state as a {@link TransactionRecord.Stored}. */
  @Override
  public Optional<?> listingEntry() {
    return Optional.ofNullable(stored)
        .map(metadata -> new TransactionRecord.Stored(transactionalId, metadata));
  }

  // ---- records

  @Override
  public void replay(CoordinatorRecord record) {
    switch ((TransactionRecord) record) {
      case TransactionRecord.Stored it -> stored = it.metadata();
      case TransactionRecord.Tombstone _ -> stored = null;
      case TransactionRecord.Unknown _ -> {}
    }
    markers = null;
    markersWritten = false;
  }

  @Override
  public Effects resume(Moment now) {
    Effects out = new Effects();
    onStored(now);
    advance(now, out);
    return out;
  }

  @Override
  public Effects appended(long appendId, Errors error, Moment now) {
    Effects out = new Effects();
    Write done = write;
    if (done == null || done.appendId() != appendId) {
      throw new IllegalStateException("append " + appendId + " is not in flight");
    }
    write = null;
    if (WriteErrors.isInLog(error)) {
      TransactionMetadata next = done.next();
      replay(
          next == null
              ? new TransactionRecord.Tombstone(transactionalId)
              : new TransactionRecord.Stored(transactionalId, next));
      isUncertain = error != Errors.NONE;
      onStored(now);
    }
    TransactionRequest<?> request = done.request();
    if (request != null) {
      Message response = done.response();
      out.reply(
          done.requestId(),
          error == Errors.NONE && response != null
              ? response
              : request.errorResponse(WriteErrors.toClient(error)));
    }
    retryAtMs = error == Errors.NONE ? NEVER : now.monotonicMs() + RETRY_MS;
    advance(now, out);
    return out;
  }

  private void onStored(Moment now) {
    TransactionMetadata it = stored;
    abortAtMs =
        it != null && it.state() == TransactionState.ONGOING
            ? now.monotonicMs()
                + Math.clamp(
                    it.startTimestampMs() + it.timeoutMs() - now.wallClockMs(), 0, it.timeoutMs())
            : NEVER;
  }

  private void write(@Nullable TransactionMetadata next, Effects out) {
    write(next, Effects.NO_REQUEST, null, null, out);
  }

  private void write(
      @Nullable TransactionMetadata next,
      long requestId,
      @Nullable TransactionRequest<?> request,
      @Nullable Message response,
      Effects out) {
    write = new Write(nextAppendId++, next, requestId, request, response);
    if (next == null) {
      out.append(write.appendId(), new TransactionRecord.Tombstone(transactionalId), false);
    } else {
      // If a power failure undid a new epoch, a second producer could be given the same one.
      boolean startsEpoch = next.state() == TransactionState.EMPTY && !fsyncTopics.isEmpty();
      out.append(
          write.appendId(),
          new TransactionRecord.Stored(transactionalId, next),
          startsEpoch || isDurable(next));
    }
  }

  /**
   * Returns whether a state belongs to a durable transaction in progress. A completed state has no
   * partitions and needs no flush: if it is lost, the markers are written again.
   */
  private boolean isDurable(TransactionMetadata it) {
    return !it.partitions().isEmpty() && (previousIncludedFsyncTopic || includesFsyncTopic(it));
  }

  private boolean includesFsyncTopic(TransactionMetadata it) {
    return it.partitions().stream().anyMatch(each -> fsyncTopics.contains(each.topic()));
  }

  /**
   * Returns whether a commit must not be acknowledged until its markers are written. This is the
   * case if a durable transaction also has partitions that are flushed only with the marker.
   */
  private boolean commitAwaitsMarkers(@Nullable TransactionMetadata it) {
    return it != null
        && it.state() == TransactionState.PREPARE_COMMIT
        && includesFsyncTopic(it)
        && !it.partitions().stream().allMatch(each -> fsyncTopics.contains(each.topic()));
  }

  // ---- timers and tasks

  @Override
  public Effects onTimer(Moment now) {
    Effects out = new Effects();
    advance(now, out);
    return out;
  }

  @Override
  public Effects onTaskCompleted(CoordinatorTask task, @Nullable Object result, Moment now) {
    Effects out = new Effects();
    if (task.equals(markers)) {
      markersWritten = true;
      advance(now, out);
    }
    return out;
  }

  /**
   * Takes the next step of a transaction that is completing, and then handles the waiting requests.
   */
  private void advance(Moment now, Effects out) {
    TransactionMetadata it = stored;
    if (now.monotonicMs() >= retryAtMs) {
      retryAtMs = NEVER;
    }
    if (write == null && it != null && retryAtMs == NEVER) {
      if (isUncertain) {
        write(it, out); // Once this write is replicated, so are the earlier ones.
      } else if (it.state().isPrepared()) {
        writeMarkers(it, now, out);
      } else if (now.monotonicMs() >= abortAtMs) {
        write(TransactionRules.fenced(it, now.wallClockMs()), out);
      }
    }
    serveWaiting(now, out);
  }

  private void writeMarkers(TransactionMetadata it, Moment now, Effects out) {
    if (markersWritten || it.partitions().isEmpty()) {
      previousIncludedFsyncTopic = includesFsyncTopic(it);
      write(it.completed(now.wallClockMs()), out);
    } else if (markers == null) {
      markers =
          new Markers(
              it.producerId(),
              it.producerEpoch(),
              it.version(),
              it.state() == TransactionState.PREPARE_COMMIT,
              it.partitions(),
              isDurable(it));
      out.startTask(markers);
    }
  }

  private void serveWaiting(Moment now, Effects out) {
    while (!waiting.isEmpty()) {
      PendingRequest first = waiting.getFirst();
      if (serve(first.requestId(), first.request(), now, out)) {
        waiting.removeFirst();
      } else if (now.monotonicMs() >= first.untilMs()) {
        waiting.removeFirst();
        out.reply(first.requestId(), first.request().errorResponse(Errors.CONCURRENT_TRANSACTIONS));
      } else {
        return;
      }
    }
  }

  @Override
  public Effects expire(Moment now) {
    Effects out = new Effects();
    if (hasSomethingToExpire(now)) {
      write(null, out);
    }
    return out;
  }

  @Override
  public boolean hasSomethingToExpire(Moment now) {
    TransactionMetadata it = stored;
    return it != null
        && isDormant()
        && now.expiryTimeMs() - it.updateTimestampMs() >= config.idExpirationMs();
  }

  @Override
  public Effects onEvent(CoordinatorEvent event, Moment now) {
    return new Effects();
  }

  @Override
  public boolean isAffectedBy(CoordinatorEvent event) {
    return false; // The marker writer detects deleted partitions itself.
  }

  @Override
  public Effects stop() {
    return new Effects();
  }

  // ---- requests

  @Override
  public Effects handle(long requestId, CoordinatorRequest<?> request, Moment now) {
    Effects out = new Effects();
    TransactionRequest<?> requested = (TransactionRequest<?>) request;
    if (!waiting.isEmpty() || !serve(requestId, requested, now, out)) {
      if (waiting.size() < WAITING_MAX) {
        waiting.add(new PendingRequest(requestId, requested, now.monotonicMs() + WAIT_MS_MAX));
      } else {
        out.reply(requestId, requested.errorResponse(Errors.CONCURRENT_TRANSACTIONS));
      }
    }
    return out;
  }

  /**
   * Handles a request, or returns false if it must wait for a write or for a transaction to
   * complete.
   */
  private boolean serve(long requestId, TransactionRequest<?> request, Moment now, Effects out) {
    if (request instanceof TransactionRequest.Describe describe) {
      out.reply(requestId, TransactionRules.describe(stored, describe));
      return true;
    }
    if (write != null || isUncertain) {
      return false;
    }
    if (request instanceof TransactionRequest.End && commitAwaitsMarkers(stored)) {
      return false;
    }
    switch (decide(request, now.wallClockMs())) {
      case Verdict.Respond(Message response) -> out.reply(requestId, tagged(response, stored));
      case Verdict.Store(TransactionMetadata next, Message response) -> {
        if (commitAwaitsMarkers(next)) {
          write(next, out);
          return false; // Once the transaction is complete, the request is handled like a retry.
        }
        write(next, requestId, request, tagged(response, next), out);
      }
      case Verdict.EndFirst(TransactionMetadata next) -> {
        write(next, out);
        return false;
      }
      case Verdict.Wait _ -> {
        return false;
      }
    }
    return true;
  }

  /** Tags a response to AddPartitionsToTxn, so that the group coordinator flushes the offsets. */
  private Message tagged(Message response, @Nullable TransactionMetadata it) {
    return response instanceof AddPartitionsToTxnResult && it != null && isDurable(it)
        ? DurabilityTag.set(response)
        : response;
  }

  private Verdict decide(TransactionRequest<?> request, long nowMs) {
    return switch (request) {
      case TransactionRequest.InitProducer it ->
          TransactionRules.initProducer(stored, it, config.timeoutMaxMs(), nowMs);
      case TransactionRequest.AddPartitions it -> TransactionRules.addPartitions(stored, it, nowMs);
      case TransactionRequest.End it -> TransactionRules.end(stored, it, nowMs);
      case TransactionRequest.Describe _ ->
          throw new IllegalStateException("a describe request changes no state");
    };
  }
}
