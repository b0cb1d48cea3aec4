package io.milena.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.producer.ProducerStates;
import io.milena.storage.segment.BatchVerifier;
import io.milena.storage.segment.LeaderEpochHistory;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The file has five batches of two records, in epoch 3. The second batch is the corrupt one. */
class CorruptBatchTest {
  private static final int SIZE = Batches.batch().ofCount(2).sizeInBytes();
  private static final long FIRST_OFFSET = 2;

  private final ByteBuffer file = ByteBuffer.allocate(5 * SIZE);

  CorruptBatchTest() {
    for (int i = 0; i < 5; i++) {
      file.put(i * SIZE, Batches.copyOf(Batches.batch().at(2 * i).by(7, 0, 0).ofCount(2)));
      file.putInt(i * SIZE + BatchLayout.LEADER_EPOCH, 3);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "2, 4, 0, false, 2",
    "2, -1, 0, false, 2",
    "66, 4, 0, false, 2",
    "66, 5, 0, true,",
    "66, -1, 0, true, 2",
    "66, -1, 0, false,",
    "3, 5, 9, false, 3",
    "3, 4, 9, false, 2",
    "4, 5, 9, false,"
  })
  void baseOffsetIsRestoredOnlyIfItIsCertain(
      long stored, long nextOffset, long compactedOffset, boolean mayEndLog, Long restored) {
    file.putLong(SIZE + BatchLayout.BASE_OFFSET, stored);
    CorruptBatch batch = corruptBatch();
    var expected = new BatchVerifier.Expected(LeaderEpochHistory.EMPTY, compactedOffset, 100);

    assertThat(batch.restore(nextOffset, expected, mayEndLog) ? header(batch).baseOffset() : null)
        .isEqualTo(restored);
  }

  @ParameterizedTest
  @CsvSource({
    "2, 1, 2, false, 4",
    "2, 0, 1, false, 3",
    "3, 1, 2, false, 2",
    "2, 9, 2, false, 2",
    "2, -2, -1, true, 2",
    "2, 9, 2, true, 12",
    "3, 0, 1, true, 3"
  })
  void lastOffsetNeedsAMatchingCountOrChecksum(
      long baseOffset, int lastDelta, int count, boolean hasChecksum, long nextOffset) {
    file.putLong(SIZE + BatchLayout.BASE_OFFSET, baseOffset);
    file.putInt(SIZE + BatchLayout.LAST_OFFSET_DELTA, lastDelta);
    file.putInt(SIZE + BatchLayout.HEADER_BYTES - Integer.BYTES, count);
    corruptRecordsOf(1);
    if (hasChecksum) {
      file.putInt(SIZE + BatchLayout.CRC, BatchLayout.computedCrc(file, SIZE, SIZE));
    }

    assertThat(corruptBatch().claimedNextOffset()).isEqualTo(nextOffset);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 1", "2, 2", "3, 3", "4, 1"})
  void placeholderRetainsOnlyAnEpochBetweenItsNeighbors(int stored, int expected) {
    file.putInt(SIZE + BatchLayout.LEADER_EPOCH, stored);

    assertThat(header(placeholder(4)).leaderEpoch()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"50, 50", "51, -1"})
  void placeholderCannotPostponeRetention(long storedMs, long expectedMs) {
    file.putLong(SIZE + BatchLayout.MAX_TIMESTAMP, storedMs);

    assertThat(header(placeholder(4)).maxTimestamp()).isEqualTo(expectedMs);
  }

  @ParameterizedTest
  @CsvSource({"4, 7", "5, -1"})
  void placeholderIsInvalidAndHasAProducerOnlyIfItIsOneBatch(long nextOffset, long producerId) {
    CorruptBatch batch = placeholder(nextOffset);

    assertThat(batch.hasValidChecksum()).isFalse();
    assertThat(header(batch).nextOffset()).isEqualTo(nextOffset);
    assertThat(BatchLayout.producerId(batch.producerBytes(), 0)).isEqualTo(producerId);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 50, 1_000})
  void checksumRevealsTheLengthEvenIfTheNextBatchIsCorrupt(int length) {
    file.putInt(SIZE + BatchLayout.LENGTH, length);
    corruptRecordsOf(2);

    assertThat(corruptBatch().sizeBytes()).isEqualTo(SIZE);
  }

  @Test
  void lengthIsTrustedIfAValidBatchFollows() {
    corruptRecordsOf(1);
    corruptRecordsOf(3);

    assertThat(corruptBatch().sizeBytes()).isEqualTo(SIZE);
  }

  @ParameterizedTest
  @CsvSource({"2, 2", "3, 3", "4, 1"})
  void erasedBatchEndsAtTheLastRunOfValidBatchesOrElseAtTheLongest(
      int alsoCorrupt, int lostBatches) {
    file.put(SIZE, new byte[SIZE]);
    corruptRecordsOf(alsoCorrupt);

    assertThat(corruptBatch().sizeBytes()).isEqualTo(lostBatches * SIZE);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, BatchLayout.HEADER_BYTES - 1, BatchLayout.HEADER_BYTES})
  void incompleteBatchGetsAWholeHeader(int remainingBytes) {
    file.limit(SIZE + remainingBytes);
    CorruptBatch batch = corruptBatch();

    assertThat(header(batch).sizeBytes()).isEqualTo(BatchLayout.HEADER_BYTES);
    assertThat(batch.hasValidChecksum()).isFalse();
    assertThat(batch.next()).isNull();
  }

  private void corruptRecordsOf(int batch) {
    file.put((batch + 1) * SIZE - 1, (byte) 99);
  }

  private CorruptBatch corruptBatch() {
    return new CorruptBatch(file, SIZE, FIRST_OFFSET);
  }

  /** Returns the placeholder after a batch that has epoch 1 and timestamp 50. */
  private CorruptBatch placeholder(long nextOffset) {
    CorruptBatch batch = corruptBatch();
    batch.span(nextOffset, 1, 50, new ProducerStates(0));
    return batch;
  }

  private static BatchHeader header(CorruptBatch batch) {
    return BatchHeader.read(batch.producerBytes(), 0);
  }
}
