package io.milena.storage.producer;

import static io.milena.storage.producer.ProducerStateEntry.BATCHES_MAX;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.storage.Batches;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.segment.CompletedTransaction;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProducerStatesTest {

  private static final long PID = 42;

  private final ProducerStates states = new ProducerStates(0);
  private long nextOffset;

  private static @Nullable AppendOutcome check(
      ProducerStates states, AppendOrigin origin, MemoryRecords records) {
    return states.check(records.buffer(), 0, origin);
  }

  private @Nullable AppendOutcome check(MemoryRecords records) {
    return check(states, AppendOrigin.CLIENT, records);
  }

  private @Nullable CompletedTransaction append(MemoryRecords records) {
    ByteBuffer buffer = records.buffer();
    buffer.putLong(0, nextOffset);
    CompletedTransaction completed = states.update(buffer, 0);
    nextOffset = states.endOffset();
    if (completed != null) {
      states.complete(completed);
    }
    states.checkInvariants();
    return completed;
  }

  private static MemoryRecords data(int epoch, int sequence, int count) {
    return Batches.batch().by(PID, epoch, sequence).ofCount(count);
  }

  private static MemoryRecords transactional(long producerId, int sequence, int count) {
    return Batches.batch().by(producerId, 0, sequence).transactional().ofCount(count);
  }

  private static Errors error(@Nullable AppendOutcome outcome) {
    assertThat(outcome).isInstanceOf(AppendOutcome.Rejected.class);
    return ((AppendOutcome.Rejected) java.util.Objects.requireNonNull(outcome)).error();
  }

  @Test
  void unknownProducerMayStartWithAnySequence() {
    // KIP-360
    assertThat(check(data(0, 77, 1))).isNull();
    append(data(0, 77, 1));
    assertThat(check(data(0, 78, 5))).isNull();
  }

  @Test
  void batchThatAddsNoStateNeedsNoMemory() {
    AppendOrigin stopped = AppendOrigin.CLIENT.withMemory((_, _) -> false);
    assertThat(error(check(states, stopped, data(0, 0, 1)))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(states.size()).isZero();
    append(data(0, 0, 1));
    assertThat(check(states, stopped, data(0, 0, 1))).isInstanceOf(AppendOutcome.Duplicate.class);
    assertThat(error(check(states, stopped, data(0, 1, 1)))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    append(data(0, 1, 1));
    assertThat(check(states, stopped, data(0, 2, 1))).isNull();
  }

  @Test
  void laterBatchDoesNotOvertakeFirstOneThatFoundNoMemory() {
    AppendOrigin stopped = AppendOrigin.CLIENT.withMemory((_, _) -> false);
    AppendOrigin resumed = AppendOrigin.CLIENT.withMemory((_, _) -> true);
    assertThat(error(check(states, stopped, data(0, 0, 1)))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    MemoryRecords ofOtherProducer = Batches.batch().by(PID + 1, 0, 0).ofCount(1);
    assertThat(error(check(states, stopped, ofOtherProducer)))
        .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    states.removeExpired(0, Long.MAX_VALUE);
    assertThat(error(check(states, resumed, data(0, 1, 1)))).isEqualTo(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(check(states, resumed, data(0, 0, 1))).isNull();

    // A producer whose state has expired may start at any sequence number again.
    states.removeExpired(60_000, Long.MAX_VALUE);
    assertThat(check(states, resumed, data(0, 1, 1))).isNull();
  }

  @Test
  void batchWithoutProducerIdIsNotChecked() {
    append(Batches.batch().ofCount(3));
    assertThat(states.size()).isZero();
    assertThat(states.endOffset()).isEqualTo(3);
  }

  @Test
  void gapsAndRepetitionsAreOutOfOrder() {
    append(data(0, 0, 10));
    assertThat(error(check(data(0, 11, 1)))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(error(check(data(0, 5, 1)))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(error(check(data(0, 0, 9)))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(check(data(0, 10, 1))).isNull();
    assertThat(check(states, AppendOrigin.COORDINATOR, data(0, 11, 1))).isNull();
  }

  @Test
  void lastFiveBatchesAreRecognisedAsDuplicates() {
    for (int i = 0; i < 7; i++) {
      append(data(0, i * 2, 2));
    }
    for (int i = 2; i < 7; i++) {
      assertThat(check(data(0, i * 2, 2)))
          .isEqualTo(new AppendOutcome.Duplicate(i * 2L, i * 2L + 1, -1));
    }
  }

  /**
   * After a leader change, a client sent more than five batches to the new leader before the old
   * leader had responded to older ones. It then retried the older batches until they timed out.
   */
  @Test
  void treatsOlderBatchesAsAlreadyWritten() {
    for (int i = 0; i < 8; i++) {
      append(data(0, 10 + i * 2, 2));
    }
    AppendOutcome known = new AppendOutcome.Duplicate(AppendOutcome.UNKNOWN_OFFSET, 3, -1);
    assertThat(check(data(0, 10, 2))).isEqualTo(known);
    assertThat(check(data(0, 12, 2))).isEqualTo(known);
    assertThat(error(check(data(0, 9, 2))))
        .as("what came before the first that was seen")
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    append(data(0, 30, 2));
    assertThat(error(check(data(0, 10, 2))))
        .as("once there is a gap in the log")
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  }

  @Test
  void sequencesWrapAroundToZero() {
    append(data(0, Integer.MAX_VALUE - 1, 4));
    assertThat(check(data(0, Integer.MAX_VALUE - 1, 4)))
        .isEqualTo(new AppendOutcome.Duplicate(0, 3, -1));
    assertThat(check(data(0, 2, 1))).isNull();
    assertThat(error(check(data(0, 0, 1)))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);

    append(data(1, 0, 1));
    append(data(2, Integer.MAX_VALUE, 1));
    assertThat(check(data(2, 0, 1))).isNull();
  }

  @Test
  void epochsOnlyGrowAndBeginWithSequenceZero() {
    append(data(3, 0, 1));
    assertThat(error(check(data(2, 1, 1)))).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(error(check(data(4, 1, 1)))).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(check(data(4, 0, 1))).isNull();
    append(data(4, 0, 1));
    assertThat(error(check(data(3, 0, 1)))).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
  }

  @Test
  void markersCompleteTransactionsAndFenceOldCoordinators() {
    append(transactional(PID, 0, 3));
    assertThat(states.firstUnstableOffset()).hasValue(0);
    append(transactional(PID, 3, 1));
    append(transactional(7, 0, 1));
    assertThat(error(check(data(0, 4, 1)))).isEqualTo(Errors.INVALID_TXN_STATE);

    CompletedTransaction aborted = append(Batches.marker(0, PID, 0, 5, ControlRecordType.ABORT));

    assertThat(aborted).isEqualTo(new CompletedTransaction(PID, 0, 5, true));
    assertThat(states.firstUndecidedOffset()).hasValue(4);
    assertThat(states.firstUnstableOffset()).as("until the marker is replicated").hasValue(0);
    states.onHighWatermark(5);
    assertThat(states.firstUnstableOffset()).hasValue(0);
    states.onHighWatermark(6);
    assertThat(states.firstUnstableOffset()).hasValue(4);
    assertThat(
            error(
                check(
                    states,
                    AppendOrigin.COORDINATOR,
                    Batches.marker(0, PID, 0, 4, ControlRecordType.COMMIT))))
        .isEqualTo(Errors.TRANSACTION_COORDINATOR_FENCED);
    CompletedTransaction committed = append(Batches.marker(0, 7, 0, 5, ControlRecordType.COMMIT));
    assertThat(committed).isEqualTo(new CompletedTransaction(7, 4, 6, false));
    states.onHighWatermark(7);
    assertThat(states.firstUnstableOffset()).isEmpty();
  }

  @Test
  void markerWithANewEpochFencesTheOldOne() {
    append(transactional(PID, 0, 3));
    append(Batches.marker(0, PID, 1, 0, ControlRecordType.ABORT));
    assertThat(error(check(transactional(PID, 3, 1)))).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
    assertThat(error(check(Batches.batch().by(PID, 1, 3).transactional().ofCount(1))))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(check(Batches.batch().by(PID, 1, 0).transactional().ofCount(1)))
        .isInstanceOf(AppendOutcome.Unverified.class);
  }

  /** KIP-890. */
  @Test
  void transactionBeginsAfterCoordinatorVerification() {
    MemoryRecords first = transactional(PID, 0, 1);
    long query = query(check(first));
    assertThat(query(check(first))).as("the same question").isEqualTo(query);
    assertThat(check(states, verified(query + 1), first))
        .isInstanceOf(AppendOutcome.Unverified.class);
    assertThat(check(states, verified(query), first)).isNull();
    append(first);
    assertThat(check(transactional(PID, 1, 1))).as("the transaction is open").isNull();
  }

  /** Clients send up to five batches without waiting for the response to the first. */
  @Test
  void batchesAfterPendingVerificationAlsoRequireVerification() {
    append(transactional(PID, 0, 3));
    append(Batches.marker(0, PID, 1, 0, ControlRecordType.COMMIT));
    MemoryRecords first = Batches.batch().by(PID, 1, 0).transactional().ofCount(2);
    MemoryRecords second = Batches.batch().by(PID, 1, 2).transactional().ofCount(2);
    long query = query(check(first));
    assertThat(query(check(second))).isEqualTo(query);
    append(first);
    assertThat(check(states, verified(query), second)).isNull();
  }

  /** An unknown producer may start at any sequence, so an overtaken first batch would be lost. */
  @Test
  void writesFirstBatchOfUnknownProducerFirst() {
    MemoryRecords first = transactional(PID, 0, 2);
    MemoryRecords second = transactional(PID, 2, 2);
    long query = query(check(first));
    assertThat(query(check(second))).isEqualTo(query);
    assertThat(error(check(states, verified(query), second)))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(check(states, verified(query), first)).isNull();
  }

  /** With KIP-890, the sequence restarts with each transaction. */
  @Test
  void aProducerWithAnEpochPerTransactionBeginsWithItsFirstBatch() {
    MemoryRecords second = transactional(PID, 1, 1);
    AppendOrigin requested = AppendOrigin.verified(query(check(second)), true);
    assertThat(error(check(states, requested, second)))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    MemoryRecords first = transactional(PID, 0, 1);
    assertThat(check(states, requested, first)).isNull();
    append(first);
    assertThat(check(second)).isNull();
  }

  @Test
  void replacingProducerDoesNotClearFirstBatchRequirement() {
    MemoryRecords second = Batches.batch().by(PID, 1, 2).transactional().ofCount(2);
    query(check(Batches.batch().by(PID, 1, 0).transactional().ofCount(2)));
    query(check(transactional(PID, 5, 1)));
    long query = query(check(second));
    assertThat(error(check(states, verified(query), second)))
        .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
  }

  /** The verification of one transaction must not admit a late batch into the next. */
  @Test
  void verificationIsValidUntilNextMarker() {
    long query = query(check(transactional(PID, 0, 1)));
    append(Batches.marker(0, PID, 0, 0, ControlRecordType.ABORT));
    assertThat(query(check(states, verified(query), transactional(PID, 0, 1)))).isNotEqualTo(query);
  }

  /** Older clients have one epoch for all their transactions, and offsets have no sequence. */
  @Test
  void coordinatorDoesNotReopenTransactionThatEndedSinceVerification() {
    MemoryRecords offsets = transactional(PID, 0, 1);
    AppendOrigin requested = AppendOrigin.within(states.expectTransaction(PID, (short) 0));
    assertThat(check(states, requested, offsets)).isNull();
    append(Batches.marker(0, PID, 0, 0, ControlRecordType.COMMIT));
    assertThat(check(states, requested, offsets)).isInstanceOf(AppendOutcome.Unverified.class);
  }

  /** KIP-1228: markers have the epoch of the producer's next transaction. */
  @Test
  void lateMarkerDoesNotAffectNextTransaction() {
    append(transactional(PID, 0, 1));
    MemoryRecords marker = Batches.marker(0, PID, 1, 0, ControlRecordType.COMMIT);
    assertThat(check(states, AppendOrigin.COORDINATOR_OF_EPOCHS, marker)).isNull();
    append(marker);
    assertThat(check(states, AppendOrigin.COORDINATOR_OF_EPOCHS, marker)).as("again").isNull();
    append(Batches.batch().by(PID, 1, 0).transactional().ofCount(1));
    assertThat(error(check(states, AppendOrigin.COORDINATOR_OF_EPOCHS, marker)))
        .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
  }

  /** Truncating the marker reopens the transaction, which only a replay of the log can find. */
  @Test
  void truncationIsUnknownAfterTheProducerOfAMarkerHasExpired() {
    append(transactional(PID, 0, 1));
    append(Batches.marker(0, PID, 0, 5, ControlRecordType.ABORT));
    states.onHighWatermark(2);
    states.removeExpired(Long.MAX_VALUE, 1);
    assertThat(states.truncateTo(1)).isFalse();
  }

  @Test
  void verificationOfAProducerThatNeverWritesExpires() {
    MemoryRecords first = transactional(PID, 0, 1);
    long query = query(check(first));
    states.removeExpired(0, Long.MAX_VALUE);
    states.removeExpired(Verifications.EXPIRATION_MS - 1, Long.MAX_VALUE);
    assertThat(check(states, verified(query), first)).isNull();
    states.removeExpired(Verifications.EXPIRATION_MS, Long.MAX_VALUE);
    assertThat(check(states, verified(query), first)).isInstanceOf(AppendOutcome.Unverified.class);
  }

  @Test
  void lastStableOffsetIsNeverTooHighAfterManyUnreplicatedTransactions() {
    for (int i = 0; i < 3 * ProducerStates.UNREPLICATED_MAX; i++) {
      append(transactional(PID, i, 1));
      append(Batches.marker(0, PID, 0, 0, ControlRecordType.COMMIT));
    }
    long previous = 0;
    for (long marker = 1; marker < nextOffset; marker += 34) {
      states.onHighWatermark(marker);
      long firstUnstable = states.firstUnstableOffset().orElseThrow();
      assertThat(firstUnstable).isBetween(Math.max(previous, marker - 128), marker - 1);
      previous = firstUnstable;
    }
    states.onHighWatermark(nextOffset);
    assertThat(states.firstUnstableOffset()).isEqualTo(OptionalLong.empty());
  }

  @Test
  void replayExpiresProducersByTheEarlierOfTheClockAndTheLog() {
    for (int id = 0; id < ProducerStates.GROWN_PRODUCERS_MIN; id++) {
      states.update(Batches.batch().by(id, 0, 0).ofCount(1).buffer(), 0);
    }
    states.removeExpiredIfGrown(Long.MAX_VALUE, 99, 100);
    assertThat(states.size()).isEqualTo(ProducerStates.GROWN_PRODUCERS_MIN);
    for (int id = 0; id < 2 * ProducerStates.GROWN_PRODUCERS_MIN; id++) {
      states.update(Batches.batch().by(id, 0, 0).ofCount(1).buffer(), 0);
    }
    states.removeExpiredIfGrown(100, Long.MAX_VALUE, 100);
    assertThat(states.size()).isZero();
  }

  private static AppendOrigin verified(long query) {
    return AppendOrigin.verified(query, false);
  }

  private static long query(@Nullable AppendOutcome outcome) {
    assertThat(outcome).isInstanceOf(AppendOutcome.Unverified.class);
    return ((AppendOutcome.Unverified) java.util.Objects.requireNonNull(outcome)).verification();
  }

  @Test
  void lastStableOffsetOfAnAbortIsTheNextOpenTransaction() {
    append(transactional(1, 0, 1));
    append(transactional(2, 0, 1));
    MemoryRecords marker = Batches.marker(2, 1, 0, 0, ControlRecordType.ABORT);
    CompletedTransaction first = states.update(marker.buffer(), 0);
    assertThat(first).isNotNull();
    assertThat(states.lastStableOffset(first)).isEqualTo(1);
    states.complete(first);
    MemoryRecords second = Batches.marker(3, 2, 0, 0, ControlRecordType.ABORT);
    CompletedTransaction last = states.update(second.buffer(), 0);
    assertThat(last).isNotNull();
    assertThat(states.lastStableOffset(last)).isEqualTo(4);
  }

  @Test
  void idleProducersExpireUnlessTheyHaveAnOpenTransaction() {
    append(data(0, 0, 1));
    append(transactional(7, 0, 1));
    states.removeExpired(999, 1_000);
    assertThat(states.size()).isEqualTo(2);
    states.removeExpired(1_000, 1_000);
    assertThat(states.snapshot()).extracting(ProducerSnapshotEntry::producerId).containsExactly(7L);
    states.checkInvariants();
  }

  @Test
  void stateSurvivesASnapshotWithItsLastBatch() throws Exception {
    append(data(2, 0, 3));
    append(data(2, 3, 2));
    append(transactional(7, 0, 1));
    List<ProducerSnapshotEntry> decoded =
        ProducerSnapshots.decode(ProducerSnapshots.encode(states.snapshot()).array());
    assertThat(decoded).containsExactlyElementsOf(states.snapshot());
    ProducerStates loaded = new ProducerStates(0);
    loaded.load(decoded, states.endOffset(), 0, 1_000);
    loaded.checkInvariants();
    assertThat(check(loaded, AppendOrigin.CLIENT, data(2, 3, 2)))
        .isEqualTo(new AppendOutcome.Duplicate(3, 4, -1));
    assertThat(check(loaded, AppendOrigin.CLIENT, data(2, 5, 2))).isNull();
    assertThat(loaded.firstUnstableOffset()).hasValue(5);
    assertThat(loaded.endOffset()).isEqualTo(6);
  }

  /** Otherwise, an older batch that a client retries after a restart would be written twice. */
  @Test
  void allTrackedBatchesSurviveSnapshots() {
    for (int i = 0; i < 8; i++) {
      append(data(0, 10 + i * 2, 2));
    }
    ProducerStates loaded = states;
    for (int restart = 0; restart < 3; restart++) {
      Iterable<ProducerSnapshotEntry> snapshot = loaded.snapshot();
      loaded = new ProducerStates(0);
      loaded.load(snapshot, states.endOffset(), 0, 1_000);
      assertThat(loaded.snapshot()).containsExactlyElementsOf(snapshot);
      assertThat(loaded.heapBytes()).isEqualTo(states.heapBytes());
      for (int sequence = 0; sequence < 30; sequence++) {
        assertThat(check(loaded, AppendOrigin.CLIENT, data(0, sequence, 2)))
            .as("sequence %d after restart %d", sequence, restart)
            .isEqualTo(check(data(0, sequence, 2)));
      }
    }
  }

  /**
   * Truncation must either restore the earlier state exactly or discard it and require a replay.
   */
  @Test
  @Seeded
  void truncationRestoresEarlierState() {
    int known = 0;
    for (long seed : Seeds.range(300)) {
      Random random = new Random(seed);
      ProducerStates real = new ProducerStates(0);
      List<MemoryRecords> log = new ArrayList<>();
      int[] next = new int[3];
      long offset = 0;
      for (int i = 0; i < 40; i++) {
        int producer = random.nextInt(3);
        int count = 1 + random.nextInt(3);
        log.add(Batches.batch().at(offset).by(producer, 0, next[producer]).ofCount(count));
        next[producer] += count;
        offset += count;
        real.update(log.getLast().buffer(), 0);
      }
      int retained = 25 + random.nextInt(16);
      ProducerStates expected = new ProducerStates(0);
      log.subList(0, retained).forEach(batch -> expected.update(batch.buffer(), 0));
      if (real.truncateTo(expected.endOffset())) {
        known++;
        assertThat(real.endOffset()).isEqualTo(expected.endOffset());
        for (MemoryRecords batch : log) {
          AppendOutcome outcome = check(real, AppendOrigin.CLIENT, batch);
          AppendOutcome truth = check(expected, AppendOrigin.CLIENT, batch);
          if (outcome instanceof AppendOutcome.Duplicate(long base, long last, _) && base < 0) {
            // The batch's offset is no longer tracked, but it is still detected as a duplicate.
            assertThat(truth).isInstanceOf(AppendOutcome.Duplicate.class);
            assertThat(last).isGreaterThanOrEqualTo(((AppendOutcome.Duplicate) truth).lastOffset());
          } else {
            assertThat(outcome).as("seed %d", seed).isEqualTo(truth);
          }
        }
      }
    }
    assertThat(known).isGreaterThan(150);
  }

  /** A naive reference model that stores every batch that a producer sent. */
  private static final class Model {
    record Sent(int sequence, int count, long offset) {}

    static final class Producer {
      int epoch;
      final List<Sent> sent = new ArrayList<>();
    }

    final Map<Long, Producer> producers = new HashMap<>();

    String verdict(long id, int epoch, int sequence, int count) {
      Producer producer = producers.get(id);
      if (producer == null) {
        return "append";
      }
      if (epoch < producer.epoch) {
        return "INVALID_PRODUCER_EPOCH";
      }
      if (epoch > producer.epoch) {
        return sequence == 0 ? "append" : "OUT_OF_ORDER_SEQUENCE_NUMBER";
      }
      int size = producer.sent.size();
      for (Sent sent : producer.sent.subList(Math.max(0, size - BATCHES_MAX), size)) {
        if (sent.sequence == sequence && sent.count == count) {
          return "duplicate at " + sent.offset;
        }
      }
      List<Sent> older = producer.sent.subList(0, Math.max(0, size - BATCHES_MAX));
      if (older.stream().anyMatch(sent -> sent.sequence == sequence && sent.count == count)) {
        return "duplicate at -1";
      }
      Sent last = producer.sent.getLast();
      long expected = ((long) last.sequence + last.count) % (1L << 31);
      return sequence == expected ? "append" : "OUT_OF_ORDER_SEQUENCE_NUMBER";
    }

    void append(long id, int epoch, int sequence, int count, long offset) {
      Producer producer = producers.computeIfAbsent(id, _ -> new Producer());
      if (producer.epoch != epoch) {
        producer.epoch = epoch;
        producer.sent.clear();
      }
      producer.sent.add(new Sent(sequence, count, offset));
    }
  }

  @Test
  @Seeded
  void agreesWithANaiveModelOverRandomProducers() {
    for (long seed : Seeds.range(30)) {
      Random random = new Random(seed);
      ProducerStates real = new ProducerStates(0);
      Model model = new Model();
      long offset = 0;
      int appended = 0;
      for (int step = 0; step < 1_500; step++) {
        long id = 1_000L * random.nextInt(40);
        Model.Producer known = model.producers.get(id);
        int epoch =
            known == null
                ? 0
                : Math.max(0, known.epoch + random.nextInt(12) / 10 - random.nextInt(12) / 11);
        int count = 1 + random.nextInt(3);
        int sequence;
        if (known == null) {
          sequence = random.nextBoolean() ? 0 : Integer.MAX_VALUE - random.nextInt(5);
        } else if (epoch != known.epoch) {
          sequence = random.nextInt(5) == 0 ? 1 : 0;
        } else {
          Model.Sent base = known.sent.get(Math.max(0, known.sent.size() - 1 - random.nextInt(7)));
          boolean again = random.nextInt(3) == 0;
          count = again ? base.count : count;
          sequence =
              again
                  ? base.sequence
                  : ProducerStateEntry.incrementSequence(
                      known.sent.getLast().sequence,
                      known.sent.getLast().count + random.nextInt(11) / 10);
        }
        MemoryRecords batch = Batches.batch().at(offset).by(id, epoch, sequence).ofCount(count);
        AppendOutcome outcome = check(real, AppendOrigin.CLIENT, batch);
        String verdict =
            switch (outcome) {
              case null -> "append";
              case AppendOutcome.Duplicate duplicate -> "duplicate at " + duplicate.baseOffset();
              case AppendOutcome.Rejected rejected -> rejected.error().name();
              case AppendOutcome.Appended _, AppendOutcome.Unverified _ -> "impossible";
            };
        assertThat(verdict)
            .as("seed %d, step %d", seed, step)
            .isEqualTo(model.verdict(id, epoch, sequence, count));
        if (outcome == null) {
          real.update(batch.buffer(), 0);
          model.append(id, epoch, sequence, count, offset);
          offset += count;
          appended++;
        }
        real.checkInvariants();
      }
      assertThat(appended).isGreaterThan(300);
      assertThat(real.size()).isEqualTo(model.producers.size());
    }
  }
}
