package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests power failures that lose the unflushed batches of a sealed segment. */
class UnflushedSegmentTest {

  private static final OpenState CRASHED = new OpenState(0, 0, false);

  @TempDir Path directory;
  private PartitionLog log;

  /** Writes a segment with two batches of two records each, and rolls it. */
  @BeforeEach
  void fill() {
    open(CRASHED);
    appendBatch();
    appendBatch();
    log.roll(1).run();
  }

  @AfterEach
  void close() {
    log.discard();
  }

  /** Opens the log, and returns the first missing offset. */
  private OptionalLong open(OpenState state) {
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory,
            new TopicPartition("t", 0),
            Uuid.ONE_UUID,
            LogConfig.of(Map.of()),
            Clock.system(),
            state);
    log = opened.log();
    return opened.report().firstMissingOffset();
  }

  private void appendBatch() {
    log.appendAsLeader(LogFixtures.batch(1, 2, 10), 0, AppendOrigin.CLIENT, 1).run();
  }

  private void crashKeeping(int batches) throws IOException {
    log.discard();
    try (FileChannel first =
        FileChannel.open(LogFiles.file(directory, 0, LogFiles.LOG), StandardOpenOption.WRITE)) {
      first.truncate(first.size() / 2 * batches);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void logWithAnEmptyLastSegmentEndsAfterItsLastRecord(int batches) throws IOException {
    crashKeeping(batches);
    assertThat(open(CRASHED)).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(2 * batches);
    appendBatch();
    assertThat(log.logEndOffset()).isEqualTo(2 * batches + 2);
  }

  @Test
  void gapBeforeLaterRecordsIsReportedUntilTheLogIsTruncated() throws IOException {
    appendBatch();
    crashKeeping(1);
    assertThat(open(CRASHED)).hasValue(2);
    assertThat(log.logEndOffset()).isEqualTo(6);

    log.discard();
    assertThat(open(new OpenState(0, 0, true))).hasValue(2);

    assertThat(log.truncateTo(2).run()).isEqualTo(2);
    log.discard();
    assertThat(open(CRASHED)).isEmpty();
  }

  @Test
  void gapBelowTheLogStartOffsetIsNoLoss() throws IOException {
    appendBatch();
    log.advanceLogStartOffset(4).run();
    crashKeeping(1);

    assertThat(open(CRASHED)).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(6);
  }

  /** The power fails at each step of the compaction in turn. */
  @Test
  void compactionNeverLosesAFlushedValueTogetherWithItsSuccessor() throws Exception {
    boolean isCompacted = false;
    for (int steps = 0; !isCompacted; steps++) {
      MemoryDisk disk = new MemoryDisk();
      PartitionLog compacted = openCompacted(disk);
      appendSegment(compacted, "old");
      compacted.flush(1);
      disk.flushAll();
      appendSegment(compacted, "new");
      CleanableLog cleanable = CleanableLog.snapshot(compacted, 2, 2, 1).run();
      disk.crashAfter(steps);
      try {
        cleanable.compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(compacted));
        isCompacted = true;
        assertThat(compacted.view().compaction().compactedOffset()).isEqualTo(2);
      } catch (MemoryDisk.ProcessKilled _) {
        // The log is recovered below.
      }
      disk.losePower(new Random(steps));

      LogView view = openCompacted(disk).view();
      assertThat(view.compaction().isPartial(view.logEndOffset())).as("step %d", steps).isFalse();
      assertThat(view.sizeBytes()).as("step %d", steps).isPositive();
    }
  }

  @Test
  void failedFlushBeforeCompactionIsThrownOnTheOwnerOfTheLog() {
    MemoryDisk disk = new MemoryDisk();
    PartitionLog compacted = openCompacted(disk);
    appendSegment(compacted, "old");
    appendSegment(compacted, "new");
    CleanableLog cleanable = CleanableLog.snapshot(compacted, 2, 2, 1).run();
    List<Throwable> seenByOwner = new ArrayList<>();
    LogCommand.Owner owner =
        new LogCommand.Owner() {
          @Override
          public <R> R execute(LogCommand<R> command) {
            seenByOwner.add(catchThrowable(() -> command.run(compacted)));
            return null;
          }
        };
    disk.failNextFlush();

    assertThatThrownBy(() -> cleanable.compact(1 << 12, _ -> true, 1, true, owner))
        .hasMessageContaining("Input/output error");

    assertThat(seenByOwner).singleElement().isInstanceOf(LogFailedException.class);
    assertThat(compacted.view().compaction().compactedOffset()).isZero();
  }

  @Test
  void aLogIsNotClosedCleanlyAfterAFailedFlush() {
    MemoryDisk disk = new MemoryDisk();
    PartitionLog failing =
        PartitionLog.open(
                disk.root().resolve("t-0"),
                new TopicPartition("t", 0),
                Uuid.ONE_UUID,
                LogConfig.DEFAULTS,
                Clock.system(),
                OpenState.UNKNOWN)
            .log();
    failing.appendAsLeader(LogFixtures.batch(1, 2, 10), 0, AppendOrigin.CLIENT, 1).run();
    disk.failNextFlush(path -> path.endsWith(".log"));
    assertThatThrownBy(failing.prepareFlush(2)::run).hasMessageContaining("Input/output error");

    assertThatThrownBy(failing::close).hasMessageContaining("Input/output error");
    assertThat(failing.recoveryPoint()).isZero();
  }

  /** With durability=fsync, a follower joins the ISR only when its recovery point has advanced. */
  @Test
  void flushAdvancesTheRecoveryPointOverSegmentsThatRetentionHasDeleted() {
    PartitionLog emptied = openCompacted(new MemoryDisk());
    appendSegment(emptied, "expired");
    emptied.advanceLogStartOffset(1).run();
    assertThat(emptied.enforceLocalRetention(1, 1, 1).run()).isOne();

    emptied.flush(1);

    assertThat(emptied.recoveryPoint()).isOne();
  }

  private static PartitionLog openCompacted(MemoryDisk disk) {
    return PartitionLog.open(
            disk.root().resolve("t-0"),
            new TopicPartition("t", 0),
            Uuid.ONE_UUID,
            LogConfig.of(Map.of("cleanup.policy", "compact", "segment.bytes", "100")),
            Clock.system(),
            CRASHED)
        .log();
  }

  private static void appendSegment(PartitionLog to, String value) {
    to.appendAsLeader(
            Batches.batch().of(Batches.record(1, "key", value)), 0, AppendOrigin.CLIENT, 1)
        .run();
    to.roll(1).run();
  }
}
