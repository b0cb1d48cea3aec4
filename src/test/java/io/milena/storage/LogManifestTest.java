package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.RegionReader;
import io.milena.storage.segment.TransactionIndex;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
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
  private static final OpenState KILLED = new OpenState(0, 0, false, false, -1);

  private final MemoryDisk disk = new MemoryDisk();
  private final Path directory = disk.root().resolve("t-0");
  private PartitionLog log;

  /** Writes one batch to each of the segments 0, 2, 4 and 6, in the epochs 0 to 3. */
  @BeforeEach
  void fill() {
    open(OpenState.UNKNOWN);
    for (int epoch = 0; epoch < 4; epoch++) {
      log.roll(1).run();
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
            RandomLog.TOPIC_ID,
            LogConfig.of(Map.of("retention.ms", "-1", "cleanup.policy", "compact")),
            new ManualClock(),
            state);
    log = opened.log();
    return opened.report();
  }

  private void append(int epoch) {
    log.appendAsLeader(LogFixtures.batch(1, 2, 10), epoch, AppendOrigin.CLIENT, 1).run();
  }

  private Path segment(long baseOffset) {
    return LogFiles.file(directory, baseOffset, LogFiles.LOG);
  }

  private Path manifest() {
    return directory.resolve(ManifestFile.NAME);
  }

  private List<Path> quarantinedSegments() {
    return disk.list().stream().filter(path -> path.toString().matches(".*-stray/.*log")).toList();
  }

  private static void assertCorruptAt(RecoveryReport report, long firstOffset, long nextOffset) {
    assertThat(report.corruptRanges())
        .singleElement()
        .returns(firstOffset, RecoveryReport.CorruptRange::firstOffset)
        .returns(nextOffset, RecoveryReport.CorruptRange::nextOffset);
  }

  private static void flip(Path file, int position, int bits) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= (byte) bits;
    Files.write(file, bytes);
  }

  @Test
  void lateFlushOfAnAbandonedLogLeavesTheFilesOfItsSuccessorAlone() throws IOException {
    PendingFlush flush = log.prepareFlush(log.logEndOffset());
    log.abandon();
    Files.writeString(manifest(), "new");

    flush.run();

    assertThat(Files.readString(manifest())).isEqualTo("new");
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 2, 6})
  void missingSegmentIsReportedUntilTheLogIsTruncated(long baseOffset) throws IOException {
    log.updateCompaction(CompactionState.of(6, 0, 0)).run();
    log.close();
    Files.delete(segment(baseOffset));

    assertThat(open(CLOSED).firstMissingOffset()).hasValue(baseOffset);
    log.truncateTo(baseOffset + 2).run();
    log.close();
    assertThat(open(KILLED).firstMissingOffset()).hasValue(baseOffset);
    log.truncateTo(baseOffset).run();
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

    assertThat(open(OpenState.UNKNOWN).firstMissingOffset()).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wrongBaseOffsetIsReportedAndNotRewritten(boolean isClosed) throws IOException {
    if (isClosed) {
      log.close();
    }
    flip(segment(6), 6, 4);
    byte[] corrupt = Files.readAllBytes(segment(6));

    assertCorruptAt(open(isClosed ? CLOSED : KILLED), 6, 8);
    assertThat(Files.readAllBytes(segment(6))).isEqualTo(corrupt);
  }

  @Test
  void wrongEpochOfAnUnflushedBatchIsReportedAndNotAdopted() throws IOException {
    flip(segment(6), BatchLayout.MAGIC - 1, 4);

    assertCorruptAt(open(KILLED), 6, 8);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"4, false", "4, true", "2, false", "2, true"})
  void outdatedManifestDoesNotOverrideTheEpochOfAnIntactBatch(int epoch, boolean isClosed)
      throws IOException {
    log.close();
    Path manifest = directory.resolve(ManifestFile.NAME);
    byte[] outdated = Files.readAllBytes(manifest);
    open(CLOSED);
    log.truncateTo(6).run();
    append(epoch);
    append(5);
    if (isClosed) {
      log.close();
    }
    Files.write(manifest, outdated);

    OpenState checkpointed = new OpenState(0, log.manifestNumber(), isClosed, false, -1);
    for (int restart = 0; restart < 2; restart++) {
      assertThat(open(checkpointed).firstMissingOffset()).hasValue(0);
      assertThat(List.of(6, 8)).map(log.view()::epochAt).containsExactly(epoch, 5);
    }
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

  @Test
  void truncationOfRecentRecordsSyncsNothing() {
    log.close();
    open(CLOSED);

    append(4);
    log.flush(10);
    disk.failNextFlush();
    log.truncateTo(8).run();
    append(5);
    assertThatThrownBy(() -> log.flush(10)).hasMessageContaining("syncing " + manifest());
  }

  @Test
  void retentionAndTruncationWorkOnAFullDisk() {
    log.flush(8);
    disk.fillWhen(() -> true);
    log.advanceLogStartOffset(2).run();
    assertThat(log.enforceRetention(1, 1, 8).run()).isOne();
    assertThat(log.truncateTo(4).run()).isEqualTo(4);
    assertThat(open(KILLED).firstMissingOffset()).isEmpty();
    assertThat(log.logEndOffset()).isEqualTo(4);
  }

  @Test
  void compactionRejectsABaseOffsetThatChangedWhileTheLogWasOpen() throws IOException {
    log.updateCompaction(CompactionState.of(6, 0, 0)).run();
    flip(segment(2), Long.BYTES - 1, 1);

    assertThatThrownBy(() ->
            CleanableLog.snapshot(log, 8, 8, 1)
                .run()
                .compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(log)))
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
            RandomLog.TOPIC_ID,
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
                .run()
                .compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(log)))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void followerAcceptsOnlyAGapThatItsLeaderExplains() throws IOException {
    log.close();
    Files.delete(segment(2));
    open(CLOSED);
    log.acceptLoss().run();
    var _ = log.holdLosses();
    assertThat(log.view().gapAt(2, true)).as("another replica may have the records").isNull();
    new SegmentSnapshot(log).segment(0).markPermanentGap();
    MemoryRecords gap = log.view().gapAt(2, true);
    MemoryRecords records = RegionReader.read(log.view().read(4, 1_000, 8, true));
    log.truncateFullyAndStartAt(2).run();

    assertThat(log.appendAsFollower(records, 1).run())
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.CORRUPT_MESSAGE));
    assertThat(log.appendAsFollower(gap, 1).run()).isInstanceOf(AppendOutcome.Appended.class);
    assertThat(log.appendAsFollower(records, 1).run()).isInstanceOf(AppendOutcome.Appended.class);
  }

  @Test
  void acceptedCorruptionAtTheEndOfTheLogIsNotReportedAgain() throws IOException {
    log.close();
    flip(segment(6), BatchLayout.HEADER_BYTES + 5, 1);
    assertThat(open(CLOSED).corruptRanges()).hasSize(1);
    log.close();
    assertThat(open(CLOSED).corruptRanges()).hasSize(1);
    log.acceptLoss().run();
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
    log.roll(1).run();
    log.updateCompaction(CompactionState.of(compactedOffset, 0, 0)).run();
    log.close();
    Files.write(segment(6), firstBatch);

    RecoveryReport report = open(KILLED);
    assertThat(report.firstMissingOffset()).hasValue(firstLost);
    assertThat(report.summary()).contains(segment(6).getFileName() + " does not have the batches");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noFlippedEpochIsAdoptedAfterAPowerFailure(boolean isAlone) throws IOException {
    MemoryDisk intact = disk.copy();
    for (long offset = 0; offset < 8; offset += 2) {
      for (int bit = 0; bit < Integer.SIZE; bit++) {
        disk.restore(disk.root(), intact);
        flip(segment(offset), BatchLayout.LEADER_EPOCH + bit / 8, 1 << (bit % 8));

        RecoveryReport report = open(new OpenState(0, 0, false, true, isAlone ? 3 : -1));

        if (offset < 6) {
          assertCorruptAt(report, offset, offset + 2);
          assertThat(log.view().epochAt(offset)).isEqualTo(offset / 2);
        } else {
          assertThat(log.logEndOffset()).isEqualTo(6);
          assertThat(log.view().latestLeaderEpoch()).isEqualTo(2);
          assertThat(quarantinedSegments()).hasSize(1);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"4, false, 10, 0", "4, true, 10, 0", "-1, false, 10, 1", "-1, true, 8, 0"})
  void onlyASoleReplicaAcceptsAnUnrecordedEpoch(
      int maxEpoch, boolean hasLostPower, long endOffset, int ranges) throws IOException {
    byte[] outdated = Files.readAllBytes(manifest());
    append(4);
    Files.write(manifest(), outdated);

    for (OpenState state : List.of(new OpenState(0, 0, false, hasLostPower, maxEpoch), KILLED)) {
      RecoveryReport report = open(state);
      assertThat(report.firstMissingOffset()).isEmpty();
      assertThat(report.corruptRanges()).hasSize(ranges);
      assertThat(log.logEndOffset()).isEqualTo(endOffset);
      assertThat(log.view().latestLeaderEpoch()).isEqualTo(Math.max(3, maxEpoch));
      assertThat(quarantinedSegments()).hasSize(endOffset == 8 ? 1 : 0);
    }
  }

  @Test
  void unrecordedBatchesStayUntilThereIsSpaceToQuarantineThem() throws IOException {
    byte[] outdated = Files.readAllBytes(manifest());
    append(4);
    Files.write(manifest(), outdated);
    OpenState crashed = new OpenState(0, 0, false, true, -1);
    disk.fillWhen(() -> true);
    assertThatThrownBy(() -> open(crashed)).hasMessageContaining("no space is left");
    assertThat(disk.list()).allMatch(path -> path.startsWith(directory));

    disk.fillWhen(() -> false);
    open(crashed);

    assertThat(log.logEndOffset()).isEqualTo(8);
    assertThat(quarantinedSegments()).hasSize(1);
  }

  /** The checkpoint lags, so the batch may have been flushed and acknowledged. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFlippedBitInTheLastBatchIsNotTakenForATornWrite(boolean hasLostPower) throws IOException {
    flip(segment(6), BatchLayout.HEADER_BYTES + 1, 1);

    RecoveryReport report = open(new OpenState(0, 0, false, hasLostPower, 3));

    if (hasLostPower) {
      assertThat(log.logEndOffset()).isEqualTo(6);
      assertThat(quarantinedSegments()).hasSize(1);
    } else {
      assertCorruptAt(report, 6, 8);
    }
  }

  @Test
  void soleReplicaRejectsAnUnrecordedEpochThatTheNextBatchContradicts() throws IOException {
    append(3);
    flip(segment(6), BatchLayout.MAGIC - 1, 4);

    assertCorruptAt(open(new OpenState(0, 0, false, true, 9)), 6, 8);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"deleted", "corrupt", "older than a compaction"})
  void lostManifestIsReportedAndRebuiltFromTheBatches(String fault) throws Exception {
    log.flush(8);
    byte[] outdated = Files.readAllBytes(manifest());
    CleanableLog.snapshot(log, 8, 8, 1)
        .run()
        .compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(log));
    List<byte[]> batches = LogFixtures.readAll(log.view(), 0, 8, 1_000);
    assertThat(batches).as("compaction has left a gap").hasSize(3);
    log.close();
    OpenState closed = new OpenState(8, log.manifestNumber(), true);
    switch (fault) {
      case "deleted" -> Files.delete(manifest());
      case "corrupt" -> flip(manifest(), 100, 1);
      default -> Files.write(manifest(), outdated);
    }

    assertThat(open(closed).firstMissingOffset()).hasValue(0);
    log.acceptLoss().run();
    log.close();

    assertThat(open(closed).untouched()).isTrue();
    assertThat(LogFixtures.readAll(log.view(), 0, 8, 1_000)).containsExactlyElementsOf(batches);
    assertThat(List.of(4, 6)).map(log.view()::epochAt).containsExactly(2, 3);
  }

  @Test
  void recordsThatNeitherAManifestNorTheCheckpointIdentifiesAreQuarantined() throws IOException {
    Files.delete(manifest());

    open(OpenState.UNKNOWN);

    assertThat(log.logEndOffset()).isZero();
    assertThat(quarantinedSegments()).hasSize(4);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void manifestThatIsDamagedWhileTheLogIsOpenIsWrittenAgain(boolean isDeleted) throws IOException {
    if (isDeleted) {
      Files.delete(manifest());
    } else {
      flip(manifest(), 40, 1);
    }
    log.close();

    assertThat(open(new OpenState(8, log.manifestNumber(), true)).untouched()).isTrue();
  }

  @Test
  void maintenanceRemovesObsoleteEntries() throws IOException {
    for (int epoch = 4; epoch < 200; epoch++) {
      log.truncateTo(6).run();
      append(epoch);
    }
    long grown = Files.size(manifest());

    log.enforceRetention(1, 1, 8).run();

    assertThat(Files.size(manifest())).isLessThan(grown / 5);
    assertThat(open(KILLED).faults()).isEmpty();
    assertThat(List.of(4, 6)).map(log.view()::epochAt).containsExactly(2, 199);
  }

  @Test
  void deletionsThatExceedTheReserveAreStoredOnceTheDiskHasSpace() throws IOException {
    log.appendAsLeader(LogFixtures.batch(1, 300, 1), 3, AppendOrigin.CLIENT, 1).run();
    disk.fillWhen(() -> true);
    LongStream.rangeClosed(1, 300).forEach(offset -> log.advanceLogStartOffset(offset).run());
    assertThat(ForgedLogs.manifest(directory).startOffset()).isBetween(30L, 299L);
    assertThatThrownBy(() -> append(4)).isInstanceOf(LogFailedException.class);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(3);

    disk.fillWhen(() -> false);
    append(3);

    assertThat(open(KILLED).faults()).isEmpty();
    assertThat(log.logStartOffset()).isEqualTo(300);
  }

  @Test
  void segmentThatIsRestoredAfterTheLogHasSkippedItsOffsetsIsQuarantined() throws IOException {
    byte[] backup = Files.readAllBytes(segment(2));
    log.truncateFullyAndStartAt(8).run();
    log.close();
    Files.write(segment(2), backup);

    assertThat(open(CLOSED).faults()).singleElement().asString().contains("quarantined");
    assertThat(Files.readAllBytes(quarantinedSegments().getFirst())).isEqualTo(backup);
  }

  @Test
  void transactionIndexThatOutlivesAllRecordsIsEmptied() throws IOException {
    log.truncateFullyAndStartAt(0).run();
    Path file = LogFiles.file(directory, 0, LogFiles.TRANSACTION_INDEX);
    try (TransactionIndex index = TransactionIndex.create(file)) {
      index.append(new TransactionIndex.Entry(1, 2, 4, 5));
    }

    open(OpenState.UNKNOWN);

    assertThat(CompactionLog.abortedIn(file)).isEmpty();
  }

  @Test
  void recoveryMakesADeletionDurableBeforeItRemovesTheSegments() throws IOException {
    log.flush(8);
    disk.flushAll();
    log.advanceLogStartOffset(4).run();
    long deletion = ManifestFile.read(directory).number();

    open(new OpenState(8, log.manifestNumber(), false, false, -1));

    assertThat(disk.list()).doesNotContain(segment(2));
    assertThat(log.manifestNumber()).isGreaterThanOrEqualTo(deletion);
  }

  @Test
  void deletionThatMustBeDurableFailsIfTheReserveIsExhausted() throws IOException {
    log.updateConfig(LogConfig.of(Map.of("durability", "fsync")));
    log.appendAsLeader(LogFixtures.batch(1, 300, 1), 3, AppendOrigin.CLIENT, 1).run();
    LongStream.rangeClosed(1, 100).forEach(offset -> log.advanceLogStartOffset(offset).run());
    disk.fillWhen(() -> true);

    assertThatThrownBy(() ->
            LongStream.rangeClosed(101, 300)
                .forEach(offset -> log.advanceLogStartOffset(offset).run()))
        .isInstanceOf(LogFailedException.class);

    assertThat(ForgedLogs.manifest(directory).startOffset())
        .isEqualTo(log.logStartOffset())
        .isGreaterThanOrEqualTo(130);
  }

  @Test
  void checkpointOfAMovedLogIsAlsoValidForItsOriginal() throws IOException {
    try (LogDirectory other = LogDirectory.open(disk.root().resolve("other"))) {
      LogMove move = new LogMove(log, RandomLog.TOPIC_ID, other, new ManualClock());
      move.copy(_ -> true);
      assertThat(move.finish(log, 8)).isPresent();

      assertThat(open(new OpenState(8, log.manifestNumber(), false, false, -1)).faults()).isEmpty();
    }
  }

  @Test
  void retentionCountsTheTimestampOfARepairedRange() throws IOException {
    log.appendAsLeader(LogFixtures.batch(5_000, 1, 10), 3, AppendOrigin.CLIENT, 1).run();
    byte[] valid = Files.readAllBytes(segment(6));
    log.roll(1).run();
    log.close();
    flip(segment(6), valid.length - 1, 1);
    int position = (int) open(KILLED).corruptRanges().getFirst().position();
    log.updateConfig(LogConfig.of(Map.of("retention.ms", "1000")));

    new SegmentSnapshot(log)
        .segment(3)
        .overwrite(position, ByteBuffer.wrap(valid).position(position));
    log.enforceRetention(5_500, 5_500, 9).run();

    assertThat(log.logStartOffset()).isEqualTo(6);
  }

  @Test
  void followerRejectsADecreasingEpoch() {
    MemoryRecords older = Batches.batch().at(8).ofCount(1);
    older.buffer().putInt(BatchLayout.LEADER_EPOCH, 2);

    assertThat(log.appendAsFollower(older, 1).run()).isInstanceOf(AppendOutcome.Rejected.class);
  }

  @Test
  void fileThatIsRestoredAfterItsCorruptionWasAcceptedIsReadAgain() throws Exception {
    byte[] valid = Files.readAllBytes(segment(2));
    flip(segment(2), BatchLayout.LENGTH, 1);
    assertCorruptAt(open(KILLED), 2, 4);
    log.acceptLoss().run();
    log.close();
    Files.write(segment(2), valid);

    assertThat(open(CLOSED).faults()).isEmpty();
    assertThat(LogFixtures.readAll(log.view(), 0, 8, 1_000)).hasSize(4);
  }

  @Test
  void segmentIsIdentifiedAgainAfterItsCorruptionWasTruncated() throws IOException {
    append(3);
    log.close();
    flip(segment(6), (int) Files.size(segment(6)) - 1, 1);
    assertCorruptAt(open(CLOSED), 8, 10);
    log.truncateTo(8).run();
    log.close();
    ByteBuffer foreign =
        LogFixtures.batch(2, 2, 10).buffer().putLong(0, 6).putInt(BatchLayout.LEADER_EPOCH, 3);
    Files.write(segment(6), Utils.toArray(foreign));

    assertThat(open(CLOSED).firstMissingOffset()).hasValue(6);
  }

  @Test
  void powerFailureDoesNotRestoreASegmentThatATruncationHasRemoved() {
    for (int seed = 0; seed < 20; seed++) {
      log.roll(1).run();
      append(3);
      disk.flushAll();
      assertThat(disk.list()).contains(segment(8));
      log.truncateTo(6).run();
      append(3);
      disk.losePower(new Random(seed));

      assertThat(disk.list()).doesNotContain(segment(8));
      open(OpenState.UNKNOWN);
      log.truncateTo(6).run();
      append(3);
    }
  }

  @Test
  void powerFailureAfterACleanShutdownDoesNotUndoATruncation() throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      log.flush(8);
      log.truncateTo(6).run();
      log.close();
      disk.losePower(new Random(seed));

      assertThat(Files.size(segment(6))).isZero();
      open(new OpenState(6, 0, true));
      append(3);
    }
  }

  @Test
  void cleanShutdownFlushesTheTruncationOfAKilledProcess() throws IOException {
    for (int seed = 0; seed < 20; seed++) {
      log.flush(8);
      log.truncateTo(6).run();
      open(new OpenState(6, 0, false, false, -1));
      log.close();
      disk.losePower(new Random(seed));

      assertThat(Files.size(segment(6))).isZero();
      open(new OpenState(6, 0, true));
      append(3);
    }
  }

  @Test
  void powerFailureAfterACleanShutdownDoesNotRestoreATornWrite() throws IOException {
    log.truncateTo(6).run();
    for (int seed = 0; seed < 20; seed++) {
      Files.write(segment(6), new byte[] {1, 2, 3});
      disk.flushAll();
      open(new OpenState(6, 0, false));
      log.close();
      disk.losePower(new Random(seed));

      assertThat(Files.size(segment(6))).isZero();
    }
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

    assertCorruptAt(open(KILLED), 8, 12);
    assertThat(log.logEndOffset()).isEqualTo(14);
    assertThat(Files.readAllBytes(segment(6))).isEqualTo(remaining);
  }

  @Test
  void baseOffsetThatOverlapsTheNextBatchIsNotACompactionGap() throws IOException {
    append(3);
    log.roll(1).run();
    log.updateCompaction(CompactionState.of(10, 0, 0)).run();
    log.close();
    flip(segment(6), 7, 1);

    assertCorruptAt(open(KILLED), 6, 10);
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
    assertThat(report.firstMissingOffset()).hasValue(3);
    assertThat(report.faults()).contains(segment(3).getFileName() + " is not part of the log");
  }
}
