package io.milena.storage.recovery;

import static io.milena.storage.recovery.OpenState.ANY_EPOCH;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.storage.Batches;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.LeaderEpochHistory;
import io.milena.storage.segment.SegmentSummary;
import java.util.Arrays;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each batch has one record, so a list of epochs also gives the offsets. */
class EpochScanTest {
  @ParameterizedTest
  @CsvSource({
    "0 0 1 1, 0 0 1 1,",
    "0 1 2 9, 0 1 2 9,",
    "0 7 0 0, 0 0 0 0, 1",
    "7 0 7 7, 7 7 7 7, 1",
    "0 8 3 3, 0 0 3 3, 1",
    "1 10 2 2, 1 1 2 2, 1",
    "3 3 1 4, 3 3 3 4, 2",
    "9 1 1 1, 1 1 1 1, 0",
    "0 -8 0 0, 0 0 0 0, 1",
    "0 0 0 -8, 0 0 0 0, 3",
    "1 12 2 2, 1 12 2 2,",
    "5 5 4 4, 5 5 4 4,",
    "-1 -1 0 0, -1 -1 0 0,"
  })
  void neighborsCorrectOnlyAnEpochThatLooksCorrupt(String stored, String expected, Long suspect) {
    EpochScan scan = new EpochScan(null, null, null, 0, ANY_EPOCH);
    add(scan, stored, false);

    assertResult(scan, expected, suspect);
    assertThat(scan.wrongEpochs()).isEqualTo(suspect == null ? 0 : 1);
  }

  @ParameterizedTest
  @CsvSource({
    "1 1 4, 1, 1 1 4,",
    "1 1 5, 1, 1 1 1, 2",
    "1 1 10, 1 1 2, 1 1 2, 2",
    "8, -1, 0, 0",
    "1 12 2, 1, 1 12 2,",
    "1 5 5, 1, 1 5 5,",
    "1 1 5, 1 1 5, 1 1 5,"
  })
  void epochAboveThePartitionsNeedsConfirmation(
      String stored, String checkpoint, String expected, Long suspect) {
    EpochScan scan = new EpochScan(null, null, history(checkpoint), 0, 4);
    add(scan, stored, false);
    scan.onEnd(0);

    assertResult(scan, expected, suspect);
  }

  @Test
  void checkpointConfirmsAnEpochThatLooksCorrupt() {
    EpochScan scan = new EpochScan(null, null, history("0 8"), 0, ANY_EPOCH);
    add(scan, "0 8 3", false);

    assertResult(scan, "0 8 3", null);
  }

  @ParameterizedTest
  @CsvSource({
    "0 0 2 3, 0 0 2 3,,0",
    "0 1 2 2, 0 0 2 2, 1, 1",
    "0 0 0 2, 0 0 2 2, 2, 1",
    "0 1 3 3, 0 1 3 3, 1, 2"
  })
  void batchThatContradictsTheManifestIsSuspect(
      String stored, String expected, Long suspect, int wrong) {
    EpochScan scan = new EpochScan(manifest("0 0 2"), null, null, 0, ANY_EPOCH);
    add(scan, stored, false);

    assertResult(scan, expected, suspect);
    assertThat(scan.wrongEpochs()).isEqualTo(wrong);
  }

  @ParameterizedTest
  @CsvSource({
    "1 2 2, 1 2 2,",
    "0 2 2, 1 2 2, 0",
    "1 2 3, 1 2 2, 2",
    "3 3 3, 3 3 3,",
    "1 1 1, 1 1 1, 1"
  })
  void recentEpochsAreOutdatedOnlyIfSeveralBatchesAreNewer(
      String stored, String expected, Long suspect) {
    EpochScan scan = new EpochScan(null, manifest("1 2 2"), null, 0, ANY_EPOCH);
    add(scan, stored, false);

    assertResult(scan, expected, suspect);
  }

  @Test
  void reportedCorruptionIsCorrectedWithoutASecondReport() {
    EpochScan scan = new EpochScan(manifest("0 0 2"), null, null, 0, ANY_EPOCH);
    add(scan, "5 5 5", true);

    assertResult(scan, "0 0 2", null);
  }

  @Test
  void placeholderRetainsEveryEpochThatItSpans() {
    EpochScan scan = new EpochScan(manifest("0 1 2 3"), null, null, 0, ANY_EPOCH);
    scan.onBatch(batch(0, 3, 0), true);

    assertThat(scan.history()).isEqualTo(history("0 1 2"));
  }

  @Test
  void likelyEpochIsTheRecordedOneOrElseThePreviousOne() {
    EpochScan scan = new EpochScan(manifest("0 2"), null, null, 0, ANY_EPOCH);
    assertThat(scan.likelyEpochAt(0)).isZero();
    assertThat(scan.likelyEpochAt(2)).isEqualTo(-1);

    add(scan, "0 2 3", false);
    assertThat(scan.likelyEpochAt(3)).isEqualTo(3);
  }

  private static void assertResult(EpochScan scan, String epochs, Long suspect) {
    assertThat(IntStream.range(0, parse(epochs).length).map(scan.history()::batchEpochAt).toArray())
        .isEqualTo(parse(epochs));
    assertThat(scan.firstSuspect())
        .isEqualTo(suspect == null ? OptionalLong.empty() : OptionalLong.of(suspect));
  }

  private static void add(EpochScan scan, String epochs, boolean isReported) {
    int offset = 0;
    for (int epoch : parse(epochs)) {
      scan.onBatch(batch(offset++, 1, epoch), isReported);
    }
  }

  private static BatchHeader batch(long offset, int records, int epoch) {
    return BatchHeader.read(
        Batches.batch()
            .at(offset)
            .ofCount(records)
            .buffer()
            .putInt(BatchLayout.LEADER_EPOCH, epoch),
        0);
  }

  private static LogManifest manifest(String epochs) {
    return LogManifest.ofEpochs(
        Uuid.ZERO_UUID, 0, history(epochs), SegmentSummary.empty(parse(epochs).length));
  }

  private static LeaderEpochHistory history(String epochs) {
    LeaderEpochHistory history = LeaderEpochHistory.EMPTY;
    int offset = 0;
    for (int epoch : parse(epochs)) {
      history = history.withBatch(epoch, offset++);
    }
    return history;
  }

  private static int[] parse(String epochs) {
    return Arrays.stream(epochs.split(" ")).mapToInt(Integer::parseInt).toArray();
  }
}
