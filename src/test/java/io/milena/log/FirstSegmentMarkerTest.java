package io.milena.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.storage.LogFixtures;
import io.milena.storage.PartitionLog;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the loss of a log's first segments is reported, and that their deletion is not. */
class FirstSegmentMarkerTest {

  @TempDir Path directory;
  private PartitionLog log;

  /** Writes sealed segments at the offsets 0, 2 and 4. */
  @BeforeEach
  void fill() {
    log = open(0).log();
    appendSegments(3);
  }

  @AfterEach
  void close() {
    log.discard();
  }

  private PartitionLog.Opened open(long checkpointedStart) {
    return PartitionLog.open(
        directory,
        new TopicPartition("t", 0),
        Optional.empty(),
        LogConfig.of(Map.of("retention.ms", "-1")),
        Clock.system(),
        new OpenState(0, checkpointedStart, false));
  }

  private void appendSegments(int count) {
    for (int i = 0; i < count; i++) {
      log.appendAsLeader(LogFixtures.batch(1, 2, 10), 0, AppendOrigin.CLIENT, 1);
      log.roll(1);
    }
  }

  /** Opens the log as after a crash, and returns the first lost offset. */
  private OptionalLong recover(long checkpointedStart) {
    log.discard();
    PartitionLog.Opened opened = open(checkpointedStart);
    log = opened.log();
    return opened.report().firstMissingOffset();
  }

  private void deleteSegment(long baseOffset) throws IOException {
    for (String name : LogFiles.names(directory)) {
      if (LogFiles.offsetOf(name) == baseOffset) {
        Files.delete(directory.resolve(name));
      }
    }
  }

  @Test
  void lossIsReportedUntilTheLogIsTruncated() throws IOException {
    deleteSegment(0);
    assertThat(recover(0)).hasValue(0);
    assertThat(recover(0)).hasValue(0);
    assertThat(log.truncateTo(0)).isZero();
    assertThat(recover(0)).isEmpty();
  }

  @Test
  void retentionIsNoLossAlthoughTheCheckpointIsOutdated() throws IOException {
    log.advanceLogStartOffset(2);
    assertThat(log.enforceRetention(1, 6)).isOne();
    assertThat(recover(0)).isEmpty();
    deleteSegment(2);
    assertThat(recover(0)).hasValue(2);
  }

  @Test
  void crashBeforeRetentionHasDeletedTheFilesIsNoLoss() throws IOException {
    FirstSegmentMarker.advance(directory, 4);
    deleteSegment(0);
    assertThat(recover(0)).isEmpty();
    assertThat(log.logStartOffset()).isEqualTo(2);
  }

  @Test
  void restartAtAnotherOffsetIsNoLoss() throws IOException {
    for (long offset : new long[] {100, 50}) {
      log.truncateFullyAndStartAt(offset);
      appendSegments(2);
      assertThat(recover(0)).isEmpty();
    }
    deleteSegment(50);
    assertThat(recover(0)).hasValue(50);
  }

  /** Release 0.1.0 deletes segments like this after a rollback. */
  @Test
  void segmentBelowTheCheckpointedStartIsNoLoss() throws IOException {
    deleteSegment(0);
    assertThat(recover(2)).isEmpty();
    assertThat(recover(0)).as("the marker has been advanced").isEmpty();
  }

  @Test
  void logOfAnEarlierReleaseIsCheckedFromItsSecondStartOn() throws IOException {
    FirstSegmentMarker.delete(directory);
    deleteSegment(0);
    assertThat(recover(0)).isEmpty();
    deleteSegment(2);
    assertThat(recover(0)).hasValue(2);
  }
}
