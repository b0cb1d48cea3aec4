package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.AtomicFileWriter;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.RegionReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the specific promises of the manifest. {@link DamagedLogTest} tests the general one. */
class LogManifestTest {

  private static final OpenState CLOSED = new OpenState(8, 0, true);
  private static final OpenState KILLED = new OpenState(0, 0, false, false);

  private final MemoryDisk disk = new MemoryDisk();
  private final Path directory = disk.root().resolve("t-0");
  private PartitionLog log;

  /** Writes one batch to each of the segments 0, 2, 4 and 6, in the epochs 0 to 3. */
  @BeforeEach
  void fill() {
    open(OpenState.UNKNOWN);
    for (int epoch = 0; epoch < 4; epoch++) {
      log.roll(1);
      append(epoch);
    }
  }

  @AfterEach
  void close() {
    log.discard();
  }

  private RecoveryReport open(OpenState state) {
    if (log != null) {
      log.discard();
    }
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory,
            RandomLog.PARTITION,
            Optional.of(RandomLog.TOPIC_ID),
            LogConfig.of(Map.of("retention.ms", "-1", "cleanup.policy", "compact")),
            new ManualClock(),
            state);
    log = opened.log();
    return opened.report();
  }

  private void append(int epoch) {
    log.appendAsLeader(LogFixtures.batch(1, 2, 10), epoch, AppendOrigin.CLIENT, 1);
  }

  private Path segment(long baseOffset) {
    return LogFiles.file(directory, baseOffset, LogFiles.LOG);
  }

  private static void flip(Path file, int position, int bits) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= (byte) bits;
    Files.write(file, bytes);
  }

  @Test
  void compactedLogWithAManifestOfVersionZeroHasLostNothing() throws IOException {
    log.updateCompaction(CompactionState.of(6, 0, 0));
    log.close();
    Path file = directory.resolve(LogManifest.NAME);
    byte[] current = Files.readAllBytes(file);
    int summaryBytes = 68;
    int end = current.length - Integer.BYTES;
    int start = end - 4 * summaryBytes;
    ByteBuffer old = ByteBuffer.allocate(current.length - 4 * Long.BYTES);
    old.put(current, 0, start).putShort(0, (short) 0);
    for (int at = start; at < end; at += summaryBytes) {
      old.put(current, at, 28).put(current, at + 36, 32); // This omits the first batch's CRC.
    }
    CRC32C crc = new CRC32C();
    crc.update(old.array(), 0, old.position());
    Files.write(file, old.putInt((int) crc.getValue()).array());

    assertThat(open(CLOSED).untouched()).isTrue();
  }

  @Test
  void lateFlushOfAnAbandonedLogLeavesTheFilesOfItsSuccessorAlone() throws IOException {
    PartitionLog.PendingFlush flush = log.prepareFlush(log.logEndOffset());
    log.abandon();
    List<Path> updates = new ArrayList<>();
    for (int number = 0; number < 50; number++) {
      updates.add(Files.writeString(directory.resolve("manifest-" + number + ".tmp"), "new"));
    }

    flush.run();

    for (Path update : updates) {
      assertThat(Files.readString(update)).isEqualTo("new");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2, 6})
  void missingSegmentIsReportedUntilTheLogIsTruncated(long baseOffset) throws IOException {
    log.updateCompaction(CompactionState.of(6, 0, 0));
    log.close();
    Files.delete(segment(baseOffset));

    assertThat(open(CLOSED).firstMissingOffset()).hasValue(baseOffset);
    log.truncateTo(baseOffset + 2);
    log.close();
    assertThat(open(KILLED).firstMissingOffset()).hasValue(baseOffset);
    log.truncateTo(baseOffset);
    assertThat(open(KILLED).firstMissingOffset()).isEmpty();
  }

  @Test
  void missingFirstSegmentIsReportedBeforeTheFirstFlush() throws IOException {
    Files.delete(segment(0));
    assertThat(open(KILLED).firstMissingOffset()).hasValue(0);
  }

  @Test
  void missingFirstSegmentIsReportedAfterAPowerFailure() throws IOException {
    Files.delete(segment(0));
    Files.delete(directory.resolve(LogManifest.RECENT_EPOCHS));
    assertThat(open(new OpenState(0, 0, false, true)).firstMissingOffset()).hasValue(0);
  }

  @ParameterizedTest
  @CsvSource({"3 7, 0", "7 6, 1"})
  void wrongLeaderEpochCheckpointIsRewrittenAndCausesAScanOnlyIfItHasANewerEpoch(
      String lastEntry, int scannedSegments) throws IOException {
    log.close();
    Path file = directory.resolve(LogLoader.EPOCHS_FILE);
    String valid = Files.readString(file);
    Files.writeString(file, valid.replace("3 6", lastEntry));

    RecoveryReport report = open(CLOSED);
    assertThat(report.scannedSegments()).isEqualTo(scannedSegments);
    assertThat(report.faults()).isEmpty();
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);
    assertThat(Files.readString(file)).isEqualTo(valid);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void baseOffsetOfTheLastBatchIsRestored(boolean isClosed) throws IOException {
    if (isClosed) {
      log.close();
    }
    byte[] valid = Files.readAllBytes(segment(6));
    flip(segment(6), 6, 4);

    assertThat(open(isClosed ? CLOSED : KILLED).firstMissingOffset()).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(8);
    assertThat(Files.readAllBytes(segment(6))).isEqualTo(valid);
  }

  @Test
  void wrongEpochOfAnUnflushedBatchIsReportedAndNotAdopted() throws IOException {
    flip(segment(6), BatchLayout.MAGIC - 1, 4);
    assertThat(open(KILLED).firstMissingOffset()).hasValue(6);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"4, false", "4, true", "2, false", "2, true"})
  void outdatedManifestDoesNotOverrideTheEpochOfAnIntactBatch(int epoch, boolean isClosed)
      throws IOException {
    log.close();
    Path manifest = directory.resolve(LogManifest.NAME);
    byte[] outdated = Files.readAllBytes(manifest);
    open(CLOSED);
    log.truncateTo(6);
    append(epoch);
    append(5);
    if (isClosed) {
      log.close();
    }
    Files.write(manifest, outdated);

    for (int restart = 0; restart < 2; restart++) {
      assertThat(open(isClosed ? CLOSED : KILLED).firstMissingOffset()).hasValue(6);
      assertThat(List.of(6, 8)).map(log.view()::epochAt).containsExactly(epoch, 5);
    }
  }

  @Test
  void compactionStateIsRestored() throws IOException {
    CompactionState state = CompactionState.of(6, 2, 1);
    log.updateCompaction(state);
    log.close();
    Files.writeString(directory.resolve(CompactionStateFile.NAME), "rubbish");

    assertThat(open(CLOSED).firstMissingOffset()).isEmpty();
    assertThat(CompactionStateFile.read(directory)).isEqualTo(state);
  }

  @Test
  void logTrustsACorruptionThatLeavesNoEvidence() throws IOException {
    log.close();
    ForgedLogs.changeEpoch(directory, 3, 7);
    ForgedLogs.moveLastBatch(directory, 1_024);

    assertThat(open(CLOSED).firstMissingOffset()).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(1_032);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(7);
    assertThat(log.view().read(6, 1_000, 1_032, true).firstBatchBaseOffset()).isEqualTo(1_030);
  }

  /** Release 0.2.0 deletes all temporary files when it opens a log. */
  @Test
  void logOfThePreviousReleaseIsScannedOnce() throws IOException {
    log.close();
    for (String name : LogFiles.names(directory)) {
      if (name.endsWith(AtomicFileWriter.TEMPORARY_SUFFIX)) {
        Files.delete(directory.resolve(name));
      }
    }
    Files.delete(segment(0)); // Its retention is no loss.

    RecoveryReport first = open(CLOSED);
    assertThat(first.firstMissingOffset()).isEmpty();
    assertThat(first.scannedSegments()).isEqualTo(3);
    assertThat(open(new OpenState(8, 2, false)).untouched()).isTrue();
  }

  @Test
  void truncationOfRecentRecordsLeavesTheManifestUnchanged() throws IOException {
    log.close();
    open(CLOSED);
    byte[] before = Files.readAllBytes(directory.resolve(LogManifest.NAME));
    append(4);
    log.flush(10);
    log.truncateTo(8);
    append(5);
    assertThat(Files.readAllBytes(directory.resolve(LogManifest.NAME))).isEqualTo(before);
  }

  @Test
  void retentionAndTruncationWorkOnAFullDisk() {
    log.flush(8);
    disk.fillWhen(() -> true);
    log.advanceLogStartOffset(2);
    assertThat(log.enforceRetention(1, 8)).isOne();
    assertThat(log.truncateTo(4)).isEqualTo(4);
    assertThat(open(KILLED).firstMissingOffset()).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void compactionRejectsABaseOffsetThatChangedWhileTheLogWasOpen() throws IOException {
    log.updateCompaction(CompactionState.of(6, 0, 0));
    flip(segment(2), Long.BYTES - 1, 1);

    assertThatThrownBy(() ->
            CleanableLog.snapshot(log, 8, 8, 1)
                .compact(1 << 12, _ -> true, 1, change -> change.accept(log)))
        .isInstanceOf(CorruptSegmentException.class)
        .hasMessageContaining("batch headers");
    assertThat(new SegmentSnapshot(log).reader(1).hasOriginalHeaders()).isFalse();
  }

  @Test
  void shorterSegmentWithTheSameOffsetsIsLostFromItsStart() throws IOException {
    log.close();
    ByteBuffer foreign = LogFixtures.batch(1, 2, 5).buffer().putInt(BatchLayout.MAGIC - 4, 0);
    Files.write(segment(0), Utils.toArray(foreign));

    assertThat(open(CLOSED).firstMissingOffset()).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void directoryOfAnotherPartitionIsQuarantined(boolean isClosed) throws IOException {
    if (isClosed) {
      log.close();
    }
    log.discard();
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory,
            new TopicPartition("t", 1),
            Optional.empty(),
            log.config(),
            new ManualClock(),
            isClosed ? CLOSED : KILLED);
    log = opened.log();

    assertThat(opened.report().firstMissingOffset()).hasValue(0);
    assertThat(log.logEndOffset()).isZero();
    assertThat(LogFiles.names(disk.root()))
        .anyMatch(name -> name.endsWith(LogFiles.STRAY_DIRECTORY));
  }

  @Test
  void compactionAndDownloadsRejectAWrongLeaderEpoch() throws IOException {
    log.close();
    flip(segment(2), BatchLayout.MAGIC - 1, 4);
    open(CLOSED);

    assertThatThrownBy(() -> log.view().segmentFile(2, 8).orElseThrow().bytes())
        .isInstanceOf(CorruptSegmentException.class);
    assertThatThrownBy(() ->
            CleanableLog.snapshot(log, 8, 8, 1)
                .compact(1 << 12, _ -> true, 1, change -> change.accept(log)))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void followerAcceptsOnlyAGapThatItsLeaderExplains() throws IOException {
    log.close();
    Files.delete(segment(2));
    open(CLOSED);
    log.acceptLoss();
    new SegmentSnapshot(log).segment(0).markPermanentGap();
    FileRegion region = log.view().read(2, 1_000, 8, true);
    MemoryRecords records = RegionReader.read(region);
    CompactionState ofLeader = log.view().compactionFor(2, region);
    log.truncateFullyAndStartAt(2);

    assertThat(log.appendAsFollower(records, 1))
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.CORRUPT_MESSAGE));
    log.updateCompaction(ofLeader);
    assertThat(log.appendAsFollower(records, 1)).isInstanceOf(AppendOutcome.Appended.class);
  }

  @Test
  void gapWithinASegmentIsSkippedIfItsLossIsAcceptedAfterARestart() throws IOException {
    log.close();
    Files.write(segment(0), Files.readAllBytes(segment(4)), StandardOpenOption.APPEND);
    Files.delete(segment(2));
    Files.delete(segment(4));
    assertThat(open(CLOSED).firstMissingOffset()).isPresent();
    log.close();
    open(CLOSED);
    log.acceptLoss();

    FileRegion region = log.view().readVerified(2, 1_000, 8, true, new CheckBudget());
    assertThat(RegionReader.read(region).firstBatch().baseOffset()).isEqualTo(4);
    log.close();
    assertThat(open(CLOSED).untouched()).isTrue();
  }

  @Test
  void logCheckIgnoresAManifestThatPredatesACompaction() throws IOException {
    log.close();
    Files.write(segment(0), Files.readAllBytes(segment(4)), StandardOpenOption.APPEND);
    Files.delete(segment(2));
    Files.delete(segment(4));
    CompactionStateFile.write(directory, CompactionState.of(6, 0, 0));

    LogCondition checked = LogCheck.check(directory);
    assertThat(checked.has(LogCondition.Kind.LOST)).isTrue();
    assertThat(checked.has(LogCondition.Kind.CORRUPT)).isFalse();
    assertThat(checked.endOffset()).isEqualTo(8);
  }

  @Test
  void acceptedCorruptionAtTheEndOfTheLogIsNotReportedAgain() throws IOException {
    log.close();
    flip(segment(6), BatchLayout.HEADER_BYTES + 5, 1);
    assertThat(open(CLOSED).corruptRanges()).hasSize(1);
    log.close();
    assertThat(open(CLOSED).corruptRanges()).hasSize(1);
    log.acceptLoss();
    log.close();

    assertThat(open(CLOSED).untouched()).isTrue();
    assertThatThrownBy(() -> log.view().readVerified(6, 1_000, 8, true, new CheckBudget()))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @ParameterizedTest
  @CsvSource({"0, 8", "6, 8", "12, 6"})
  void segmentThatEndsEarlyIsLostFromItsEndUnlessItWasCompacted(
      long compactedOffset, long firstLost) throws IOException {
    byte[] firstBatch = Files.readAllBytes(segment(6));
    append(3);
    append(3);
    log.roll(1);
    log.updateCompaction(CompactionState.of(compactedOffset, 0, 0));
    log.close();
    Files.write(segment(6), firstBatch);

    RecoveryReport report = open(KILLED);
    assertThat(report.firstMissingOffset()).hasValue(firstLost);
    assertThat(report.summary()).contains(segment(6).getFileName() + " does not have the batches");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void corruptEpochOfTheLastBatchIsNotInheritedAfterAPowerFailure(int epochByte)
      throws IOException {
    flip(segment(6), BatchLayout.LEADER_EPOCH + epochByte, 4);

    assertThat(open(new OpenState(0, 0, false, true, 3)).firstMissingOffset()).hasValue(6);
    assertThatThrownBy(() -> log.view().readVerified(6, 1, 8, true, new CheckBudget()))
        .isInstanceOf(CorruptSegmentException.class);
    append(3);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);

    assertThat(open(OpenState.UNKNOWN).firstMissingOffset()).hasValue(6);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);
  }

  @Test
  void recentEpochsConfirmALastBatchThatIsNewerThanRestoredMetadata() {
    append(4);

    assertThat(open(new OpenState(0, 0, false, true, 0)).firstMissingOffset()).isEmpty();
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(4);
  }

  @Test
  void batchesAfterAMissingOneRetainTheirOffsets() throws IOException {
    int size = (int) Files.size(segment(6));
    for (int i = 0; i < 3; i++) {
      append(3);
    }
    byte[] all = Files.readAllBytes(segment(6));
    byte[] remaining =
        ByteBuffer.allocate(3 * size).put(all, 0, size).put(all, 2 * size, 2 * size).array();
    Files.write(segment(6), remaining);

    assertThat(open(KILLED).firstMissingOffset()).hasValue(8);
    assertThat(log.logEndOffset()).isEqualTo(14);
    assertThat(Files.readAllBytes(segment(6))).isEqualTo(remaining);
  }

  @Test
  void baseOffsetThatOverlapsTheNextBatchIsNotACompactionGap() throws IOException {
    append(3);
    log.roll(1);
    log.updateCompaction(CompactionState.of(10, 0, 0));
    log.close();
    byte[] valid = Files.readAllBytes(segment(6));
    flip(segment(6), 7, 1);
    Files.delete(directory.resolve(LogManifest.NAME));

    open(KILLED);
    assertThat(Files.readAllBytes(segment(6))).isEqualTo(valid);
  }

  @Test
  void tornWriteDeletesTheLaterSegmentsThatHaveNoValidBatch() throws IOException {
    Files.write(segment(4), new byte[30]);
    Files.write(segment(6), new byte[20]);

    RecoveryReport report = open(OpenState.UNKNOWN);
    assertThat(report.deletedSegments()).isEqualTo(1);
    assertThat(report.truncatedBytes()).isEqualTo(50);
    assertThat(Files.exists(segment(6))).isFalse();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void incompleteBatchThatTheManifestListsIsNotATornWrite() throws IOException {
    log.close();
    Files.write(segment(6), Arrays.copyOf(Files.readAllBytes(segment(6)), 70));

    assertThat(open(OpenState.UNKNOWN).corruptRanges())
        .extracting(RecoveryReport.CorruptRange::firstOffset)
        .containsExactly(6L);
    assertThat(log.logEndOffset()).isEqualTo(8);
  }

  @Test
  void segmentBetweenTheListedOnesIsReported() throws IOException {
    log.close();
    Files.copy(segment(2), segment(3));

    RecoveryReport report = open(CLOSED);
    assertThat(report.firstMissingOffset()).hasValue(2);
    assertThat(report.faults()).contains(segment(3).getFileName() + " is not part of the log");
  }
}
