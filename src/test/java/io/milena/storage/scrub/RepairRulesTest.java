package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.scrub.RepairRules.Origin;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The corrupt range has the offsets 0 to 3, in two batches of epoch 0. */
class RepairRulesTest {
  private static final int SIZE = batches().limit() / 2;

  private final ByteBuffer stored = batches().put(SIZE - 1, (byte) 99);
  private final ByteBuffer offered = batches();

  private static ByteBuffer batches() {
    ByteBuffer bytes = ByteBuffer.allocate(1_000);
    for (long offset : List.of(0L, 2L)) {
      bytes.put(Batches.batch().at(offset).ofCount(2).buffer().putInt(BatchLayout.LEADER_EPOCH, 0));
    }
    return bytes.flip();
  }

  @ParameterizedTest
  @CsvSource({
    "true, 0, 0, 2, 2",
    "true, 0, 1, 0, 0",
    "true, 0, -1, 1, 0",
    "false, 0, 0, 1, 0",
    "true, 1, 0, 1, 0"
  })
  void checksumMustMatchUnlessOffsetAndEpochIdentifyTheBatch(
      boolean isOffsetCertain,
      long compactedOffset,
      int epoch,
      int withChecksum,
      int withoutChecksum) {
    Corruption range = range(4, isOffsetCertain);
    VerifiedBatches offer = offer(compactedOffset);
    assertThat(RepairRules.replaceableBytes(range, stored, offer, _ -> epoch, Origin.READ))
        .isEqualTo(withChecksum * SIZE);

    stored.putInt(BatchLayout.CRC, 0);
    assertThat(RepairRules.replaceableBytes(range, stored, offer, _ -> epoch, Origin.READ))
        .isEqualTo(withoutChecksum * SIZE);
  }

  @ParameterizedTest
  @ValueSource(
      ints = {
        BatchLayout.BASE_OFFSET,
        BatchLayout.LENGTH,
        BatchLayout.LEADER_EPOCH,
        BatchLayout.MAGIC,
        BatchLayout.HEADER_BYTES
      })
  void repairStopsAtABatchThatWasCorruptedInTransit(int field) {
    offered.put(SIZE + field, (byte) 99);

    assertThat(RepairRules.replaceableBytes(range(4, true), stored, offer(0), _ -> 0, Origin.READ))
        .isEqualTo(SIZE);
  }

  @Test
  void repairStopsAtABatchThatExceedsTheRange() {
    assertThat(RepairRules.replaceableBytes(range(3, true), stored, offer(0), _ -> 0, Origin.READ))
        .isEqualTo(SIZE);
  }

  @ParameterizedTest
  @CsvSource({"0, true, 1", "0, false, 0", "1, true, 0"})
  void firstBatchMayExceedAnUncompactedRangeIfItsChecksumMatches(
      long compactedOffset, boolean hasChecksum, int replaced) {
    if (!hasChecksum) {
      stored.putInt(BatchLayout.CRC, 0);
    }
    Corruption range = range(1, true);
    VerifiedBatches offer = offer(compactedOffset);

    assertThat(RepairRules.replaceableBytes(range, stored, offer, _ -> 0, Origin.READ))
        .isEqualTo(replaced * SIZE);
  }

  @ParameterizedTest
  @CsvSource({"READ, 2", "RECOVERY_OFFLINE, 2", "RECOVERY_IN_SERVICE, 1"})
  void transactionalBatchIsNotRestoredIfTheProducerStateLacksIt(Origin origin, int replaced) {
    offered
        .put(SIZE, Batches.copyOf(Batches.batch().at(2).by(7, 0, 0).transactional().ofCount(2)))
        .putInt(SIZE + BatchLayout.LEADER_EPOCH, 0);

    assertThat(RepairRules.replaceableBytes(range(4, true), stored, offer(0), _ -> 0, origin))
        .isEqualTo(replaced * SIZE);
  }

  @ParameterizedTest
  @CsvSource({"READ, 2", "RECOVERY_OFFLINE, 1", "RECOVERY_IN_SERVICE, 1"})
  void lastOffsetOfARecoveredRangeIsNotRestoredIfBytesWouldRemain(Origin origin, int replaced) {
    Corruption range = new Corruption(0, 2 * SIZE + 1, 0, 4, true, false, "test");

    assertThat(RepairRules.replaceableBytes(range, stored, offer(0), _ -> 0, origin))
        .isEqualTo(replaced * SIZE);
  }

  private static Corruption range(long nextOffset, boolean isOffsetCertain) {
    return new Corruption(0, 2 * SIZE, 0, nextOffset, isOffsetCertain, false, "test");
  }

  private VerifiedBatches offer(long compactedOffset) {
    return new VerifiedBatches(compactedOffset, 4, 4, false, offered);
  }
}
