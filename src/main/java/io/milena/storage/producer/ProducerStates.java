package io.milena.storage.producer;

import static io.milena.storage.producer.ProducerStateEntry.NO_EPOCH;
import static io.milena.storage.producer.ProducerStateEntry.NO_OFFSET;
import static io.milena.storage.producer.ProducerStateEntry.NO_SEQUENCE;

import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.MarkerReader;
import io.milena.storage.segment.CompletedTransaction;
import io.milena.storage.segment.TransactionIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * The producer state of a partition, which deduplicates retried batches (KIP-98) and tracks the
 * first open transaction. This class accesses neither files nor a clock, and is not thread-safe.
 *
 * <p>A leader calls {@link #check} before it appends a batch. Every batch that is appended or
 * replayed must be passed to {@link #update} in offset order, which accepts anything that is in the
 * log. {@link ProducerSnapshots} persists the state.
 *
 * <p>As in Kafka, only expiration ({@code producer.id.expiration.ms}) removes producers, so {@link
 * #removeExpired} must be called periodically. {@link AppendOrigin#memory} limits their growth.
 */
public final class ProducerStates {

  /** The heap of a producer with one batch. */
  private static final int PRODUCER_BYTES = 104;

  /** Clients retry a rejected batch well within this time. */
  private static final long RETRY_WITHIN_MS = 60_000;

  /** Beyond this number, the unreplicated transactions are tracked less precisely. */
  static final int UNREPLICATED_MAX = 2_048;

  /** The number of producers below which {@link #removeExpiredIfGrown} does nothing. */
  static final int GROWN_PRODUCERS_MIN = 4_096;

  private static final long NOT_POSTPONED = -1;
  private static final long JUST_POSTPONED = Long.MAX_VALUE;

  /** Every client retries a batch after this error, without looking for another leader. */
  private static final AppendOutcome NO_MEMORY =
      new AppendOutcome.Rejected(
          Errors.NOT_ENOUGH_REPLICAS,
          "the node has no memory for more producers of this user: reuse producers instead of"
              + " creating new ones, reduce producer.id.expiration.ms, or increase the node's"
              + " heap");

  private final ProducerTable producers = new ProducerTable();

  // Both maps are shared empty instances until the first transaction; most partitions have none.

  /** Open transactions by first offset; the value is the producer id. */
  private NavigableMap<Long, Long> open = Collections.emptyNavigableMap();

  /** Completed transactions whose marker is not below the high watermark, by first offset. */
  private NavigableMap<Long, CompletedTransaction> unreplicated = Collections.emptyNavigableMap();

  private final Verifications verifications = new Verifications();
  private long endOffset;

  /** The heap that the producers with several batches use beyond {@link #PRODUCER_BYTES}. */
  private long grownBytes;

  /**
   * The time until which a first batch that found no memory may be retried, {@link #NOT_POSTPONED},
   * or {@link #JUST_POSTPONED} until {@link #removeExpired} supplies the time.
   */
  private long postponedUntilMs = NOT_POSTPONED;

  /** Whether a producer that has written a marker has expired, so that the marker left no trace. */
  private boolean hasForgottenMarkers;

  /** The number of producers after the last expiration. */
  private int unexpiredCount;

  /** Creates an empty state for a log that starts at the given offset. */
  public ProducerStates(long startOffset) {
    this.endOffset = startOffset;
  }

  /**
   * Checks whether a leader may append a batch, without applying it.
   *
   * @param buffer a buffer with a valid batch in format v2
   * @param position the position of the batch in the buffer
   * @return null if the batch may be appended; {@link AppendOutcome.Duplicate} if it is already in
   *     the log; {@link AppendOutcome.Unverified} if it would start a transaction; otherwise {@link
   *     AppendOutcome.Rejected} with OUT_OF_ORDER_SEQUENCE_NUMBER, INVALID_PRODUCER_EPOCH,
   *     INVALID_TXN_STATE, TRANSACTION_COORDINATOR_FENCED or, for lack of memory,
   *     NOT_ENOUGH_REPLICAS. As in current Kafka, UNKNOWN_PRODUCER_ID is never returned: an unknown
   *     producer may start at any sequence number (KIP-360), unless its epoch is bumped with each
   *     transaction.
   */
  public @Nullable AppendOutcome check(ByteBuffer buffer, int position, AppendOrigin origin) {
    long producerId = BatchLayout.producerId(buffer, position);
    if (producerId < 0) {
      return null;
    }
    ProducerStateEntry entry = producers.get(producerId);
    int attributes = BatchLayout.attributes(buffer, position);
    AppendOutcome rejection =
        entry == null
            ? checkUnknown(buffer, position, origin)
            : check(entry, buffer, position, attributes, origin);
    if (rejection == null && !hasMemory(entry, buffer, position, origin)) {
      return NO_MEMORY;
    }
    boolean begins =
        (origin.isClient() || origin.verification() != 0)
            && (attributes & BatchLayout.TRANSACTIONAL_FLAG) != 0
            && (entry == null
                || !entry.hasOpenTransaction()
                || entry.epoch != BatchLayout.producerEpoch(buffer, position));
    return begins ? checkFirst(rejection, buffer, position, origin) : rejection;
  }

  private boolean hasMemory(
      @Nullable ProducerStateEntry entry, ByteBuffer buffer, int position, AppendOrigin origin) {
    AppendOrigin.ProducerMemory memory = origin.memory();
    if (memory == null) {
      return true;
    }
    if (entry != null) {
      int bytes = entry.growthBytes();
      return bytes == 0 || memory.tryAdd(bytes, producers.size());
    }
    // An unknown producer may start at any sequence number, so its later batches must not overtake
    // a rejected first one. There is no memory to record whose batch that was, so only first
    // batches
    // add a producer for a while.
    boolean isFirst = BatchLayout.baseSequence(buffer, position) == 0;
    if (postponedUntilMs != NOT_POSTPONED && !isFirst) {
      return false;
    }
    boolean isAdded = memory.tryAdd(PRODUCER_BYTES, producers.size());
    if (isFirst && !isAdded) {
      postponedUntilMs = JUST_POSTPONED;
    }
    return isAdded;
  }

  /**
   * With an epoch per transaction, earlier batches cannot have expired, so the sequence must be 0.
   */
  private static @Nullable AppendOutcome checkUnknown(
      ByteBuffer buffer, int position, AppendOrigin origin) {
    int sequence = BatchLayout.baseSequence(buffer, position);
    return origin.isClient() && origin.hasEpochPerTransaction() && sequence != 0
        ? new AppendOutcome.Rejected(
            Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
            "the first batch of producer "
                + BatchLayout.producerId(buffer, position)
                + " has sequence "
                + sequence
                + ", but a transaction must start at sequence 0")
        : null;
  }

  /**
   * Checks whether a batch may start a transaction. Clients send more batches without waiting for
   * the response to the first. While the first is being verified with the coordinator, the later
   * ones must be verified too, and appended after it.
   */
  private @Nullable AppendOutcome checkFirst(
      @Nullable AppendOutcome rejection, ByteBuffer buffer, int position, AppendOrigin origin) {
    long producerId = BatchLayout.producerId(buffer, position);
    short epoch = BatchLayout.producerEpoch(buffer, position);
    int sequence = BatchLayout.baseSequence(buffer, position);
    if (verifications.isCurrent(producerId, origin)) {
      return rejection == null && verifications.hasEarlierPendingBatch(producerId, epoch, sequence)
          ? new AppendOutcome.Rejected(
              Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
              "sequence "
                  + sequence
                  + " of producer "
                  + producerId
                  + " arrived before an earlier batch that has not been appended yet")
          : rejection;
    }
    boolean mayFollow =
        rejection instanceof AppendOutcome.Rejected rejected
            && rejected.error() == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
            && verifications.hasEarlierPendingBatch(producerId, epoch, sequence);
    return rejection == null || mayFollow
        ? new AppendOutcome.Unverified(verifications.begin(producerId, epoch, sequence))
        : rejection;
  }

  /**
   * Registers that a coordinator will write as part of a producer's current transaction.
   *
   * @return the verification ID that allows the write to start the transaction in this partition,
   *     as long as the transaction is still the current one
   */
  public long expectTransaction(long producerId, short epoch) {
    return verifications.begin(producerId, epoch, 0);
  }

  private static @Nullable AppendOutcome check(
      ProducerStateEntry entry,
      ByteBuffer buffer,
      int position,
      int attributes,
      AppendOrigin origin) {
    short epoch = BatchLayout.producerEpoch(buffer, position);
    if ((attributes & BatchLayout.CONTROL_FLAG) != 0) {
      return checkMarker(
          entry,
          epoch,
          MarkerReader.coordinatorEpoch(buffer, position),
          origin.hasEpochPerTransaction());
    }
    int baseSequence = BatchLayout.baseSequence(buffer, position);
    if (origin.isClient() && epoch == entry.epoch) {
      int lastSequence =
          ProducerStateEntry.incrementSequence(
              baseSequence, BatchLayout.lastOffsetDelta(buffer, position));
      int duplicate = entry.indexOf(baseSequence, lastSequence);
      if (duplicate >= 0) {
        return new AppendOutcome.Duplicate(
            entry.baseOffsetOf(duplicate),
            entry.lastOffsetOf(duplicate),
            (attributes & BatchLayout.LOG_APPEND_TIME_FLAG) != 0
                ? entry.timestampMsOf(duplicate)
                : RecordBatch.NO_TIMESTAMP);
      }
      if (entry.isEvictedDuplicate(baseSequence, lastSequence)) {
        return new AppendOutcome.Duplicate(
            AppendOutcome.UNKNOWN_OFFSET, entry.baseOffsetOf(0) - 1, RecordBatch.NO_TIMESTAMP);
      }
    }
    if (epoch < entry.epoch) {
      return staleEpoch(entry, epoch);
    }
    if (origin.isClient()) {
      AppendOutcome outOfOrder = checkSequence(entry, epoch, baseSequence);
      if (outOfOrder != null) {
        return outOfOrder;
      }
    }
    if (entry.hasOpenTransaction() && (attributes & BatchLayout.TRANSACTIONAL_FLAG) == 0) {
      return new AppendOutcome.Rejected(
          Errors.INVALID_TXN_STATE,
          "producer "
              + entry.producerId
              + " sent a batch outside of a transaction while its transaction from offset "
              + entry.openTransactionFirstOffset
              + " is open");
    }
    return null;
  }

  private static @Nullable AppendOutcome checkSequence(
      ProducerStateEntry entry, short epoch, int baseSequence) {
    if (entry.epoch == NO_EPOCH) {
      return null;
    }
    if (epoch != entry.epoch) {
      return baseSequence == 0
          ? null
          : new AppendOutcome.Rejected(
              Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
              "producer "
                  + entry.producerId
                  + " started epoch "
                  + epoch
                  + " with sequence "
                  + baseSequence
                  + ", but a new epoch must start at sequence 0 (the previous epoch was "
                  + entry.epoch
                  + ")");
    }
    int last = entry.lastSequence();
    // After a marker with a newer epoch, the log has no batch of that epoch, so expect 0.
    int expected = last == NO_SEQUENCE ? 0 : ProducerStateEntry.incrementSequence(last, 1);
    if (baseSequence == expected) {
      return null;
    }
    return new AppendOutcome.Rejected(
        Errors.OUT_OF_ORDER_SEQUENCE_NUMBER,
        "out of order sequence for producer "
            + entry.producerId
            + " in epoch "
            + epoch
            + ": received "
            + baseSequence
            + ", expected "
            + expected);
  }

  private static @Nullable AppendOutcome checkMarker(
      ProducerStateEntry entry, short epoch, int coordinatorEpoch, boolean hasEpochPerTransaction) {
    if (epoch < entry.epoch
        || (hasEpochPerTransaction && epoch == entry.epoch && entry.hasOpenTransaction())) {
      return staleEpoch(entry, epoch);
    }
    if (coordinatorEpoch < entry.coordinatorEpoch) {
      return new AppendOutcome.Rejected(
          Errors.TRANSACTION_COORDINATOR_FENCED,
          "transaction marker for producer "
              + entry.producerId
              + " has coordinator epoch "
              + coordinatorEpoch
              + ", which is older than the current coordinator epoch "
              + entry.coordinatorEpoch);
    }
    return null;
  }

  private static AppendOutcome staleEpoch(ProducerStateEntry entry, short epoch) {
    return new AppendOutcome.Rejected(
        Errors.INVALID_PRODUCER_EPOCH,
        "epoch "
            + epoch
            + " of producer "
            + entry.producerId
            + " is older than "
            + entry.epoch
            + ", the last one seen");
  }

  /**
   * Registers a batch that could not be appended and will be retried. If it is the producer's first
   * batch, later ones must not overtake it. An unknown producer may start at any sequence number,
   * after which the retried batch would always be out of order.
   */
  public void expectRetry(ByteBuffer buffer, int position, long nowMs) {
    long producerId = BatchLayout.producerId(buffer, position);
    if (producerId >= 0
        && BatchLayout.baseSequence(buffer, position) == 0
        && producers.get(producerId) == null) {
      entry(producerId, BatchLayout.producerEpoch(buffer, position)).lastTimestampMs = nowMs;
    }
  }

  /**
   * Applies a batch that is in the log, and advances {@link #endOffset()} past it.
   *
   * @param buffer a buffer with the batch, whose offsets are assigned
   * @return the transaction that the batch completes, or null. The caller must add an aborted
   *     transaction to the {@link TransactionIndex} with {@link #lastStableOffset}, and then call
   *     {@link #complete}.
   */
  public @Nullable CompletedTransaction update(ByteBuffer buffer, int position) {
    long baseOffset = BatchLayout.baseOffset(buffer, position);
    long lastOffset = BatchLayout.lastOffset(buffer, position);
    long producerId = BatchLayout.producerId(buffer, position);
    CompletedTransaction completed = null;
    if (producerId >= 0) {
      short epoch = BatchLayout.producerEpoch(buffer, position);
      int attributes = BatchLayout.attributes(buffer, position);
      long timestampMs = BatchLayout.maxTimestamp(buffer, position);
      if ((attributes & BatchLayout.CONTROL_FLAG) == 0) {
        int baseSequence = BatchLayout.baseSequence(buffer, position);
        int offsetDelta = BatchLayout.lastOffsetDelta(buffer, position);
        updateData(
            producerId,
            epoch,
            baseSequence == NO_SEQUENCE
                ? NO_SEQUENCE
                : ProducerStateEntry.incrementSequence(baseSequence, offsetDelta),
            baseOffset,
            lastOffset,
            timestampMs,
            (attributes & BatchLayout.TRANSACTIONAL_FLAG) != 0);
      } else if (BatchLayout.recordCount(buffer, position) > 0) {
        ControlRecordType type = MarkerReader.type(buffer, position);
        if (type == ControlRecordType.ABORT || type == ControlRecordType.COMMIT) {
          completed =
              updateMarker(
                  producerId,
                  epoch,
                  MarkerReader.coordinatorEpoch(buffer, position),
                  baseOffset,
                  timestampMs,
                  type == ControlRecordType.ABORT);
        }
      }
    }
    endOffset = lastOffset + 1;
    return completed;
  }

  /** Like {@link #update(ByteBuffer, int)}, for a batch that was read from a file. */
  public @Nullable CompletedTransaction update(RecordBatch batch) {
    CompletedTransaction completed = null;
    if (batch.hasProducerId()) {
      if (!batch.isControlBatch()) {
        updateData(
            batch.producerId(),
            batch.producerEpoch(),
            batch.lastSequence(),
            batch.baseOffset(),
            batch.lastOffset(),
            batch.maxTimestamp(),
            batch.isTransactional());
      } else {
        Iterator<Record> records = batch.iterator();
        // Compaction may have emptied a marker's batch to keep its producer's epoch.
        if (records.hasNext()) {
          Record marker = records.next();
          ControlRecordType type = ControlRecordType.parse(marker.key());
          if (type == ControlRecordType.ABORT || type == ControlRecordType.COMMIT) {
            completed =
                updateMarker(
                    batch.producerId(),
                    batch.producerEpoch(),
                    EndTransactionMarker.deserialize(marker).coordinatorEpoch(),
                    batch.baseOffset(),
                    marker.timestamp(),
                    type == ControlRecordType.ABORT);
          }
        }
      }
    }
    endOffset = batch.nextOffset();
    return completed;
  }

  private void updateData(
      long producerId,
      short epoch,
      int lastSequence,
      long baseOffset,
      long lastOffset,
      long timestampMs,
      boolean transactional) {
    verifications.end(producerId);
    ProducerStateEntry entry = entry(producerId, epoch);
    entry.enterEpoch(epoch);
    grownBytes += entry.growthBytes();
    entry.addBatch(lastSequence, lastOffset, (int) (lastOffset - baseOffset), timestampMs);
    if (transactional && !entry.hasOpenTransaction()) {
      entry.openTransactionFirstOffset = baseOffset;
      opened(baseOffset, producerId);
    }
  }

  private @Nullable CompletedTransaction updateMarker(
      long producerId,
      short epoch,
      int coordinatorEpoch,
      long offset,
      long timestampMs,
      boolean abort) {
    ProducerStateEntry entry = entry(producerId, epoch);
    CompletedTransaction completed =
        entry.hasOpenTransaction()
            ? new CompletedTransaction(producerId, entry.openTransactionFirstOffset, offset, abort)
            : null;
    verifications.end(producerId);
    entry.enterEpoch(epoch);
    entry.coordinatorEpoch = coordinatorEpoch;
    entry.lastTimestampMs = timestampMs;
    entry.openTransactionFirstOffset = NO_OFFSET;
    return completed;
  }

  private ProducerStateEntry entry(long producerId, short epoch) {
    ProducerStateEntry entry = producers.get(producerId);
    if (entry == null) {
      entry = new ProducerStateEntry(producerId, epoch);
      producers.put(entry);
    }
    return entry;
  }

  /**
   * Returns the last stable offset after a transaction completes, for the {@link TransactionIndex}.
   * This is the first offset of the next open transaction, or else the offset after the marker.
   */
  public long lastStableOffset(CompletedTransaction completed) {
    for (Map.Entry<Long, Long> transaction : open.entrySet()) {
      if (transaction.getValue() != completed.producerId()) {
        return transaction.getKey();
      }
    }
    return completed.lastOffset() + 1;
  }

  private void opened(long firstOffset, long producerId) {
    if (open.isEmpty()) {
      open = new TreeMap<>();
    }
    open.put(firstOffset, producerId);
  }

  /** Marks a transaction that {@link #update} returned as completed but not yet replicated. */
  public void complete(CompletedTransaction completed) {
    if (open.isEmpty() || open.remove(completed.firstOffset()) == null) {
      throw new IllegalArgumentException(completed + " was not open");
    }
    if (unreplicated.isEmpty()) {
      unreplicated = new TreeMap<>();
    }
    unreplicated.put(completed.firstOffset(), completed);
    if (unreplicated.size() > UNREPLICATED_MAX) {
      mergeUnreplicated();
    }
  }

  /**
   * Halves the unreplicated transactions, because a replay or a copy completes those of a whole log
   * before it learns the high watermark. Each pair becomes one entry that spans both, which can
   * only delay the last stable offset until the high watermark has passed both.
   */
  private void mergeUnreplicated() {
    List<CompletedTransaction> all = new ArrayList<>(unreplicated.values());
    for (int i = 1; i < all.size(); i += 2) {
      CompletedTransaction first = all.get(i - 1);
      CompletedTransaction second = all.get(i);
      unreplicated.remove(second.firstOffset());
      unreplicated.put(
          first.firstOffset(),
          new CompletedTransaction(
              first.producerId(),
              first.firstOffset(),
              Math.max(first.lastOffset(), second.lastOffset()),
              first.aborted()));
    }
  }

  /** Marks the completed transactions whose marker is below the high watermark as stable. */
  public void onHighWatermark(long highWatermark) {
    removeUnreplicatedBelow(highWatermark);
  }

  /** Discards the completed transactions that end below a new log start offset. */
  public void onLogStartOffset(long logStartOffset) {
    removeUnreplicatedBelow(logStartOffset);
    endOffset = Math.max(endOffset, logStartOffset);
  }

  /** Advances {@link #endOffset()} over a range of damaged batches, whose producers are unknown. */
  public void skipTo(long offset) {
    endOffset = Math.max(endOffset, offset);
  }

  private void removeUnreplicatedBelow(long offset) {
    if (!unreplicated.isEmpty()) {
      unreplicated.values().removeIf(transaction -> transaction.lastOffset() < offset);
    }
  }

  /**
   * Returns the first offset of the earliest transaction that is open, or completed but not yet
   * replicated. The last stable offset is the minimum of this offset and the high watermark.
   */
  public OptionalLong firstUnstableOffset() {
    if (open.isEmpty()) {
      return unreplicated.isEmpty()
          ? OptionalLong.empty()
          : OptionalLong.of(unreplicated.firstKey());
    }
    return OptionalLong.of(
        unreplicated.isEmpty()
            ? open.firstKey()
            : Math.min(open.firstKey(), unreplicated.firstKey()));
  }

  /** Returns the first offset of the earliest open transaction. Compaction stops before it. */
  public OptionalLong firstUndecidedOffset() {
    return open.isEmpty() ? OptionalLong.empty() : OptionalLong.of(open.firstKey());
  }

  /** Returns the exclusive end of the part of the log that this state reflects. */
  public long endOffset() {
    return endOffset;
  }

  /** Returns the estimated heap of this state. */
  public long heapBytes() {
    return (long) producers.size() * PRODUCER_BYTES + grownBytes;
  }

  int size() {
    return producers.size();
  }

  /**
   * The last batch of a producer.
   *
   * @param epoch the producer's epoch
   * @param lastOffset the last offset of its last data batch, or -1 if there is none in this epoch
   */
  public record LastBatch(short epoch, long lastOffset) {}

  /** Returns a copy of the last batch of every producer, which compaction retains even if empty. */
  public Map<Long, LastBatch> lastBatches() {
    Map<Long, LastBatch> copy = new java.util.HashMap<>();
    producers.forEach(
        entry -> copy.put(entry.producerId, new LastBatch(entry.epoch, entry.lastDataOffset())));
    return copy;
  }

  /** Returns all known producers, ordered by ID. */
  public List<ActiveProducer> active() {
    List<ActiveProducer> active = new ArrayList<>(producers.size());
    producers.forEach(entry ->
        active.add(
            new ActiveProducer(
                entry.producerId,
                entry.epoch,
                entry.lastSequence(),
                entry.lastTimestampMs,
                entry.coordinatorEpoch,
                entry.openTransactionFirstOffset)));
    active.sort(Comparator.comparingLong(ActiveProducer::producerId));
    return active;
  }

  /**
   * Removes the producers that have no open transaction and have been idle for too long.
   *
   * @param expirationMs the value of {@code producer.id.expiration.ms}
   */
  public void removeExpired(long nowMs, long expirationMs) {
    if (postponedUntilMs == JUST_POSTPONED) {
      postponedUntilMs = nowMs + RETRY_WITHIN_MS;
    } else if (nowMs >= postponedUntilMs) {
      postponedUntilMs = NOT_POSTPONED;
    }
    producers.removeIf(entry -> {
      boolean isExpired = isExpired(entry, nowMs, expirationMs);
      hasForgottenMarkers |=
          isExpired && entry.coordinatorEpoch != MarkerReader.NO_COORDINATOR_EPOCH;
      return isExpired;
    });
    grownBytes = 0;
    producers.forEach(entry -> grownBytes += entry.grownBytes());
    unexpiredCount = producers.size();
    verifications.removeExpired(nowMs);
  }

  /**
   * Removes expired producers if their number has grown by a quarter since the last expiration. A
   * replay or a copy must call this, because it passes through days of a log within seconds. It
   * then holds about as many producers as the replica did when it wrote those batches.
   *
   * @param timestampMs the timestamp of the latest batch
   * @param nowMs the wall-clock time. The earlier of both is used, because either may be wrong.
   */
  public void removeExpiredIfGrown(long timestampMs, long nowMs, long expirationMs) {
    if (producers.size() >= Math.max(GROWN_PRODUCERS_MIN, unexpiredCount + unexpiredCount / 4)) {
      removeExpired(Math.min(timestampMs, nowMs), expirationMs);
    }
  }

  private static boolean isExpired(ProducerStateEntry entry, long nowMs, long expirationMs) {
    return !entry.hasOpenTransaction() && nowMs - entry.lastTimestampMs >= expirationMs;
  }

  /**
   * Rolls the state back to an offset to which the log is truncated.
   *
   * @return false if the cached batches are not sufficient, in which case the state must be rebuilt
   */
  public boolean truncateTo(long newEndOffset) {
    boolean[] isKnown = {open.isEmpty() && unreplicated.isEmpty() && !hasForgottenMarkers};
    producers.forEach(entry ->
        isKnown[0] =
            isKnown[0]
                && entry.coordinatorEpoch == MarkerReader.NO_COORDINATOR_EPOCH
                && entry.truncateTo(newEndOffset));
    endOffset = newEndOffset;
    return isKnown[0];
  }

  /** Clears the state for a log that starts at the given offset. */
  public void reset(long startOffset) {
    producers.clear();
    grownBytes = 0;
    unexpiredCount = 0;
    hasForgottenMarkers = false;
    open = Collections.emptyNavigableMap();
    unreplicated = Collections.emptyNavigableMap();
    endOffset = startOffset;
  }

  /**
   * Replaces the state with that of a snapshot, omitting expired producers.
   *
   * @param snapshotOffset the exclusive end of the part of the log that the snapshot reflects
   */
  void load(
      Iterable<ProducerSnapshotEntry> snapshot,
      long snapshotOffset,
      long nowMs,
      long expirationMs) {
    reset(snapshotOffset);
    for (ProducerSnapshotEntry saved : snapshot) {
      saved.restore(entry(saved.producerId(), saved.epoch()));
    }
    removeExpired(nowMs, expirationMs);
    producers.forEach(entry -> {
      if (entry.hasOpenTransaction()) {
        opened(entry.openTransactionFirstOffset, entry.producerId);
      }
    });
  }

  /**
   * Returns the snapshot entries, ordered by producer ID and then by batch. They are created during
   * each iteration, because together they would take more heap than the state.
   */
  Iterable<ProducerSnapshotEntry> snapshot() {
    List<ProducerStateEntry> sorted = new ArrayList<>(producers.size());
    producers.forEach(sorted::add);
    sorted.sort(Comparator.comparingLong(entry -> entry.producerId));
    return () ->
        sorted.stream().<ProducerSnapshotEntry>mapMulti(ProducerSnapshotEntry::add).iterator();
  }

  /** Verifies internal consistency. Tests call this after each step. */
  void checkInvariants() {
    int[] openCount = {0};
    producers.forEach(entry -> {
      if (entry.hasOpenTransaction()) {
        openCount[0]++;
        Long owner = open.get(entry.openTransactionFirstOffset);
        if (owner == null || owner != entry.producerId) {
          throw new IllegalStateException(
              "producer " + entry.producerId + " has a transaction that is not listed");
        }
      }
      if (entry.batchCount() > ProducerStateEntry.BATCHES_MAX) {
        throw new IllegalStateException("too many batches");
      }
    });
    if (openCount[0] != open.size()) {
      throw new IllegalStateException("open: " + open + ", by producers: " + openCount[0]);
    }
  }
}
