package io.milena.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import io.milena.storage.batch.BatchLayout;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The file has five batches of two records, in epoch 3. The second batch is the corrupt one. */
class BatchBoundarySearchTest {
  private static final int SIZE = Batches.batch().ofCount(2).sizeInBytes();
  private static final long FIRST_OFFSET = 2;

  private final ByteBuffer file = ByteBuffer.allocate(5 * SIZE);

  BatchBoundarySearchTest() {
    for (int i = 0; i < 5; i++) {
      file.put(i * SIZE, Batches.copyOf(Batches.batch().at(2 * i).by(7, 0, 0).ofCount(2)));
      file.putInt(i * SIZE + BatchLayout.LEADER_EPOCH, 3);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1, 2, false, 2",
    "0, 1, false, 1",
    "9, 2, false, 1",
    "-2, -1, true, 1",
    "9, 2, true, 10"
  })
  void lastOffsetNeedsAMatchingCountOrChecksum(
      int lastDelta, int count, boolean hasChecksum, long offsets) {

    file.putInt(SIZE + BatchLayout.LAST_OFFSET_DELTA, lastDelta);
    file.putInt(SIZE + BatchLayout.HEADER_BYTES - Integer.BYTES, count);
    corruptRecordsOf(1);
    if (hasChecksum) {
      file.putInt(SIZE + BatchLayout.CRC, BatchLayout.computedCrc(file, SIZE, SIZE));
    }

    assertThat(search().offsetCount(2 * SIZE)).isEqualTo(offsets);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 50, 1_000})
  void checksumRevealsTheLengthEvenIfTheNextBatchIsCorrupt(int length) {
    file.putInt(SIZE + BatchLayout.LENGTH, length);
    corruptRecordsOf(2);

    assertThat(search().end() - SIZE).isEqualTo(SIZE);
  }

  @Test
  void lengthIsTrustedIfAValidBatchFollows() {
    corruptRecordsOf(1);
    corruptRecordsOf(3);

    assertThat(search().end() - SIZE).isEqualTo(SIZE);
  }

  @ParameterizedTest
  @CsvSource({"2, 2", "3, 3", "4, 1"})
  void erasedBatchEndsAtTheLastRunOfValidBatchesOrElseAtTheLongest(
      int alsoCorrupt, int lostBatches) {
    file.put(SIZE, new byte[SIZE]);
    corruptRecordsOf(alsoCorrupt);

    assertThat(search().end() - SIZE).isEqualTo(lostBatches * SIZE);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, BatchLayout.HEADER_BYTES - 1, BatchLayout.HEADER_BYTES})
  void incompleteBatchEndsWithTheFile(int remainingBytes) {
    file.limit(SIZE + remainingBytes);

    assertThat(search().end()).isEqualTo(file.limit());
    assertThat(search().hasValidChecksum(file.limit())).isFalse();
  }

  private void corruptRecordsOf(int batch) {
    file.put((batch + 1) * SIZE - 1, (byte) 99);
  }

  private BatchBoundarySearch search() {
    return new BatchBoundarySearch(file, SIZE, FIRST_OFFSET);
  }
}
