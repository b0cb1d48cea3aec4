package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.SmallDisk;
import io.milena.common.Clock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition;
import io.milena.storage.compaction.CompactedSegmentWriter;
import io.milena.storage.compaction.CompactionSource;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentFile;
import io.milena.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PartitionLogTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final long NOW_MS = Clock.system().wallClockMs();

  @TempDir Path root;
  private PartitionLog log;

  @BeforeEach
  void open() {
    log = open("leader", Map.of("segment.bytes", "1000", "index.interval.bytes", "100"));
  }

  private PartitionLog open(String name, Map<String, String> config) {
    return PartitionLog.open(
            root.resolve(name),
            PARTITION,
            Uuid.ONE_UUID,
            LogConfig.of(config),
            Clock.system(),
            OpenState.UNKNOWN)
        .log();
  }

  private AppendOutcome append(int epoch) {
    return log.appendAsLeader(LogFixtures.batch(NOW_MS, 3, 50), epoch, AppendOrigin.CLIENT, NOW_MS)
        .run();
  }

  private boolean appendsWithoutEvents(int epoch) {
    long endOffset = log.logEndOffset();
    AppendOutcome outcome =
        log.appender()
            .tryAppendAsLeader(
                LogFixtures.batch(NOW_MS, 3, 50), epoch, AppendOrigin.CLIENT, NOW_MS);
    assertThat(log.view().logEndOffset()).isEqualTo(outcome == null ? endOffset : endOffset + 3);
    return outcome != null;
  }

  @Test
  void onlyTheFirstBatchOfAnEpochOrOfASegmentNeedsEvents() {
    assertThat(appendsWithoutEvents(0)).isFalse();
    append(0);
    assertThat(appendsWithoutEvents(0)).isTrue();
    assertThat(appendsWithoutEvents(1)).isFalse();
    append(1);
    long manifestNumber = log.manifest().number();
    while (appendsWithoutEvents(1)) {
      assertThat(log.manifest().number()).isEqualTo(manifestNumber);
    }
    assertThat(log.segmentCount()).isEqualTo(1);
    append(1);
    assertThat(log.segmentCount()).isEqualTo(2);
    assertThat(appendsWithoutEvents(1)).isTrue();
  }

  @Test
  void followerAppendsWithoutEventsOnlyWhatContinuesItsEpoch() {
    SimpleRecord record = Batches.record(NOW_MS, "k", "v");
    LogAppender appender = log.appender();
    assertThat(appender.tryAppendAsFollower(copied(0, 0, record), NOW_MS)).isFalse();
    log.appendAsFollower(copied(0, 0, record), NOW_MS).run();

    assertThat(appender.tryAppendAsFollower(copied(1, 0, record), NOW_MS)).isTrue();
    assertThat(appender.tryAppendAsFollower(copied(2, 1, record), NOW_MS))
        .as("a new epoch")
        .isFalse();
    assertThat(appender.tryAppendAsFollower(copied(3, 0, record), NOW_MS)).as("a gap").isFalse();
    assertThat(log.view().logEndOffset()).isEqualTo(2);
  }

  private static MemoryRecords copied(long offset, int epoch, SimpleRecord record) {
    MemoryRecords batch = Batches.batch().at(offset).of(record);
    batch.buffer().putInt(BatchLayout.LEADER_EPOCH, epoch);
    return batch;
  }

  @Test
  void batchThatRequiresASyncHoldsBackAcknowledgementsUntilItIsFlushed() {
    append(0);
    assertThat(log.firstOffsetAwaitingSync()).isEqualTo(3);
    log.appendAsLeader(batchThatRequiresSync(), 0, AppendOrigin.COORDINATOR, NOW_MS).run();
    append(0);
    assertThat(log.firstOffsetAwaitingSync()).isEqualTo(3);

    log.abandon();
    open();
    assertThat(log.firstOffsetAwaitingSync()).as("after a crash of the process").isZero();
    log.flush(log.logEndOffset());
    append(0);
    assertThat(log.firstOffsetAwaitingSync()).isEqualTo(10);
  }

  @Test
  void followerFlushesABatchThatRequiresASyncButAClientCannotRequireOne() {
    log.appendAsFollower(batchThatRequiresSync(), NOW_MS).run();
    assertThat(log.firstOffsetAwaitingSync()).isZero();
    log.flush(1);

    log.appendAsLeader(batchThatRequiresSync(), 0, AppendOrigin.CLIENT, NOW_MS).run();
    assertThat(log.firstOffsetAwaitingSync()).isEqualTo(2);
  }

  private static MemoryRecords batchThatRequiresSync() {
    return BatchLayout.requireSync(LogFixtures.batch(NOW_MS, 1, 50));
  }

  @Test
  void producersExpireAfterReconfigurableTimeout() {
    MemoryRecords batch = Batches.batch().by(7, 0, 0).of(Batches.record(NOW_MS, "k", "v"));
    byte[] sent = Batches.copyOf(batch);
    log.appendAsLeader(batch, 0, AppendOrigin.CLIENT, NOW_MS).run();
    log.removeExpiredProducers(NOW_MS + 5_000);
    assertThat(resend(sent)).isInstanceOf(AppendOutcome.Duplicate.class);
    log.updateConfig(LogConfig.of(Map.of("producer.id.expiration.ms", "4000")));
    log.removeExpiredProducers(NOW_MS + 5_000);
    assertThat(resend(sent)).isInstanceOf(AppendOutcome.Appended.class);
  }

  @Test
  void clientsAreNotSentACorruptBatchOfASealedSegment() throws Exception {
    for (int i = 0; i < 12; i++) {
      append(0);
    }
    List<SegmentFile> segments = log.view().segmentFiles(log.logEndOffset());
    assertThat(segments).hasSizeGreaterThan(2);
    assertThat(readValid(0)).as("before").isEqualTo(segments.getFirst().bytes().sizeInBytes());
    int batchBytes = LogFixtures.batch(NOW_MS, 3, 50).sizeInBytes();
    flipBit(log.directory().resolve("00000000000000000000.log"), 2 * batchBytes - 1);

    // The batch was valid when first read, so now only a read that starts at it fails.
    assertThatThrownBy(() -> readValid(3)).isInstanceOf(CorruptSegmentException.class);
    log.close();
    log = open("leader", Map.of("segment.bytes", "1000"));
    assertThat(readValid(0)).isEqualTo(batchBytes);
    assertThatThrownBy(() -> readValid(3))
        .isInstanceOf(CorruptSegmentException.class)
        .hasMessageContaining("offsets 3 to 5");
    assertThat(readValid(6)).isPositive();
  }

  private int readValid(long offset) throws IOException {
    return log.view()
        .readVerified(offset, 1_000_000, log.logEndOffset(), true, new CheckBudget())
        .sizeInBytes();
  }

  private static void flipBit(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    Files.write(file, bytes);
  }

  private AppendOutcome resend(byte[] sent) {
    return log.appendAsLeader(
            MemoryRecords.readableRecords(ByteBuffer.wrap(sent.clone())),
            0,
            AppendOrigin.CLIENT,
            NOW_MS)
        .run();
  }

  /** The new batches are smaller or larger than the truncated ones, and end at the same offset. */
  @ParameterizedTest
  @CsvSource({"40", "60"})
  void readOfAViewFromBeforeATruncationDoesNotAffectLaterViews(int valueBytes) throws Exception {
    log = open("follower", Map.of());
    append(0);
    append(0);
    LogView outdated = log.view();
    log.truncateTo(3).run();
    log.appendAsLeader(LogFixtures.batch(NOW_MS, 3, valueBytes), 1, AppendOrigin.CLIENT, NOW_MS)
        .run();
    int committedBytes = (int) log.view().sizeBytes();
    append(1);

    var _ = outdated.read(0, 1 << 20, Long.MAX_VALUE, true);

    assertThat(log.view().read(0, 1 << 20, 6, true).sizeInBytes()).isEqualTo(committedBytes);
    assertThat(log.view().read(6, 1 << 20, 9, true).firstBatchBaseOffset()).isEqualTo(6);
  }

  /** A follower whose disk is full must still be able to truncate to match the next leader. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void aLogIsTruncatedWhileItsDiskIsFull() throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(root.resolve("disk"), "1m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    try (SmallDisk disk = mounted.get()) {
      log = open("disk/follower", Map.of());
      append(0);
      append(1);
      disk.fill();
      assertThat(log.truncateTo(3).run()).isEqualTo(3);
      assertThat(log.view().logEndOffset()).isEqualTo(3);
      disk.free();
      append(2);
      log.close();
      assertThat(LogCheck.check(log.directory()).has(LogCondition.Kind.SIDE_FILE)).isFalse();
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void firstBatchOfProducerKeepsItsOrderWhileDiskIsFull() throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(root.resolve("disk"), "1m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    try (SmallDisk disk = mounted.get()) {
      log = open("disk/leader", Map.of());
      byte[] first = Batches.copyOf(sent(0));
      disk.fill();
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 100; i++) { // Some may fit in the rest of a block.
                  append(0);
                }
              })
          .isInstanceOf(LogFailedException.class);
      assertThatThrownBy(() -> resend(first)).isInstanceOf(LogFailedException.class);
      disk.free();
      assertThat(log.appendAsLeader(sent(1), 0, AppendOrigin.CLIENT, NOW_MS).run())
          .isInstanceOfSatisfying(
              AppendOutcome.Rejected.class,
              rejection ->
                  assertThat(rejection.error()).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER));
      assertThat(resend(first)).isInstanceOf(AppendOutcome.Appended.class);
      assertThat(log.appendAsLeader(sent(1), 0, AppendOrigin.CLIENT, NOW_MS).run())
          .isInstanceOf(AppendOutcome.Appended.class);
      log.close();
    }
  }

  private static MemoryRecords sent(int sequence) {
    return Batches.batch().by(7, 0, sequence).of(Batches.record(NOW_MS, "k", "v"));
  }

  @Test
  void followerHoldsTheSameBytes() throws Exception {
    PartitionLog follower = open("follower", Map.of("segment.bytes", "1000"));
    for (int i = 0; i < 20; i++) {
      append(i / 5);
    }
    while (follower.logEndOffset() < log.logEndOffset()) {
      // Cut off at an arbitrary byte, like a fetch response.
      FileRegion region = log.view().read(follower.logEndOffset(), 700, Long.MAX_VALUE, true);
      MemoryRecords records =
          MemoryRecords.readableRecords(ByteBuffer.wrap(LogFixtures.bytes(region)));
      assertThat(follower.appendAsFollower(records, NOW_MS).run())
          .isInstanceOf(AppendOutcome.Appended.class);
    }
    assertThat(follower.view().sizeBytes()).isEqualTo(log.view().sizeBytes());
    assertThat(follower.view().latestLeaderEpoch()).isEqualTo(3);
    assertThat(follower.view().endOffsetForEpoch(1)).isEqualTo(log.view().endOffsetForEpoch(1));
  }

  @Test
  void followerRejectsDuplicateAndCorruptBatches() throws Exception {
    append(0);
    byte[] bytes = LogFixtures.bytes(log.view().read(0, 10_000, Long.MAX_VALUE, true));
    PartitionLog follower = open("follower", Map.of());
    follower.appendAsFollower(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)), NOW_MS).run();
    assertThat(
            follower
                .appendAsFollower(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)), 0)
                .run())
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.OFFSET_OUT_OF_RANGE));
    bytes[70] ^= 1;
    assertThat(
            follower
                .appendAsFollower(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)), 0)
                .run())
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected -> assertThat(rejected.error()).isEqualTo(Errors.CORRUPT_MESSAGE));
    assertThat(follower.logEndOffset()).isEqualTo(3);
  }

  @Test
  void olderViewStaysReadableUntilFilesExpire() throws Exception {
    for (int i = 0; i < 20; i++) {
      append(0);
    }
    LogView old = log.view();
    log.advanceLogStartOffset(50).run();
    assertThat(log.enforceRetention(NOW_MS, NOW_MS, 60).run()).isPositive();
    assertThat(LogFixtures.readAll(old, 0, 60, 300)).hasSize(20);
    assertThatThrownBy(() -> log.view().read(0, 300, 60, true))
        .isInstanceOf(OffsetOutOfRangeException.class);
    log.deleteExpiredFiles(NOW_MS + 60_001);
    assertThatThrownBy(() -> old.read(0, 300, 60, true)).isInstanceOf(IOException.class);
    assertThat(root.resolve("leader")).isDirectoryNotContaining("glob:**.deleted");
  }

  @Test
  void retentionBySizeKeepsWhatTheHighWatermarkHasNotPassed() {
    log.updateConfig(LogConfig.of(Map.of("segment.bytes", "1000", "retention.bytes", "1")));
    for (int i = 0; i < 20; i++) {
      append(0);
    }
    log.enforceRetention(NOW_MS, NOW_MS, 30).run();
    assertThat(log.logStartOffset()).isBetween(20L, 30L);
    log.enforceRetention(NOW_MS, NOW_MS, 60).run();
    assertThat(log.logStartOffset()).isEqualTo(48);
    assertThat(log.logEndOffset()).isEqualTo(60);
  }

  @Test
  void retentionByTimeRollsTheActiveSegmentAndEmptiesTheLog() {
    append(0);
    log.enforceRetention(NOW_MS + 8 * 86_400_000L, NOW_MS + 8 * 86_400_000L, 3).run();
    assertThat(log.logStartOffset()).isEqualTo(3);
    assertThat(log.view().sizeBytes()).isZero();
    assertThat(append(0)).isEqualTo(new AppendOutcome.Appended(3, 5, -1));
  }

  @Test
  void rollsWhenTheSegmentIsTooOld() {
    log.updateConfig(LogConfig.of(Map.of("segment.ms", "1000")));
    append(0);
    log.appendAsLeader(
            LogFixtures.batch(NOW_MS + 1010, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS + 1010)
        .run();
    assertThat(root.resolve("leader")).isDirectoryContaining("glob:**00003.log");
  }

  @Test
  void failedAppendLeavesLogUnchangedAndCanBeRetried() throws Exception {
    append(0);
    for (int i = 0; log.view().sizeBytes() < 900 && i < 10; i++) {
      append(0);
    }
    long end = log.logEndOffset();
    // A directory in the place of the next segment: rolling fails.
    Path blocker = root.resolve("leader").resolve(LogFiles.prefix(end) + ".log");
    Files.createDirectory(blocker);
    assertThatThrownBy(
            () -> {
              while (true) {
                append(0);
              }
            })
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining(root.resolve("leader").toString());
    assertThat(log.logEndOffset()).isEqualTo(end);
    Files.delete(blocker);
    assertThat(append(0)).isEqualTo(new AppendOutcome.Appended(end, end + 2, -1));
    assertThat(LogFixtures.verify(log)).isEmpty();
  }

  @Test
  void findsAbortedTransactionsBeforeAndAfterReopening() throws Exception {
    SimpleRecord record = Batches.record(NOW_MS, "k", "v");
    for (int i = 0; i < 8; i++) {
      append(0);
    }
    long first = log.logEndOffset();
    log.appendAsLeader(
            Batches.batch().by(9, 0, 0).transactional().of(record),
            0,
            AppendOrigin.COORDINATOR,
            NOW_MS)
        .run();
    assertThat(log.firstUnstableOffset()).hasValue(first);
    log.appendAsLeader(
            Batches.marker(0, 9, 0, 0, ControlRecordType.ABORT),
            0,
            AppendOrigin.COORDINATOR,
            NOW_MS)
        .run();
    var aborted = List.of(new LogView.AbortedTransaction(9, first));
    assertThat(log.view().abortedTransactions(0, log.logEndOffset())).isEqualTo(aborted);
    log.onHighWatermark(log.logEndOffset());
    assertThat(log.firstUnstableOffset()).isEmpty();
    PartitionLog again =
        open("leader", Map.of("segment.bytes", "1000", "index.interval.bytes", "100"));
    assertThat(again.view().abortedTransactions(0, again.logEndOffset())).isEqualTo(aborted);
    again.truncateTo(first).run();
    assertThat(again.view().abortedTransactions(0, again.logEndOffset())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"7, 20", "34, 20", "0, 20", "0, 0"})
  void rebuildsCorruptOrEmptyTransactionIndexOfFlushedSegment(int indexBytes, int laterBatches)
      throws Exception {
    appendAbortedTransaction();
    for (int i = 0; i < laterBatches; i++) {
      append(0);
    }
    long end = log.logEndOffset();
    Path directory = log.directory();
    log.close();
    Path index = LogFiles.file(directory, 0, LogFiles.TRANSACTION_INDEX);
    Files.write(index, new byte[indexBytes]);

    PartitionLog again = openAfterCleanShutdown(directory, end).log();
    assertThat(again.view().abortedTransactions(0, end))
        .containsExactly(new LogView.AbortedTransaction(9, 0));
    assertThat(again.logEndOffset()).isEqualTo(end);
  }

  @Test
  void transactionIndexThatTruncationHasEmptiedCausesNoRescan() throws Exception {
    append(0);
    long end = log.logEndOffset();
    appendAbortedTransaction();
    assertThat(log.truncateTo(end).run()).isEqualTo(end);
    Path directory = log.directory();
    log.close();

    PartitionLog.Opened again = openAfterCleanShutdown(directory, end);
    again.log().discard();

    assertThat(again.report().untouched()).isTrue();
  }

  private void appendAbortedTransaction() {
    log.appendAsLeader(
            Batches.batch().by(9, 0, 0).transactional().of(Batches.record(NOW_MS, "k", "v")),
            0,
            AppendOrigin.COORDINATOR,
            NOW_MS)
        .run();
    log.appendAsLeader(
            Batches.marker(0, 9, 0, 0, ControlRecordType.ABORT),
            0,
            AppendOrigin.COORDINATOR,
            NOW_MS)
        .run();
  }

  private static PartitionLog.Opened openAfterCleanShutdown(Path directory, long endOffset) {
    return PartitionLog.open(
        directory,
        PARTITION,
        Uuid.ONE_UUID,
        LogConfig.of(Map.of()),
        Clock.system(),
        new OpenState(endOffset, 0, true));
  }

  @Test
  void compactedSegmentReplacesOriginals() throws Exception {
    for (int i = 0; i < 20; i++) {
      append(0);
    }
    List<CompactionSource> sources = log.compactionSources();
    List<Long> replaced = sources.stream().limit(2).map(CompactionSource::baseOffset).toList();
    long end = sources.get(2).baseOffset();
    LogView old = log.view();
    try (var writer = new CompactedSegmentWriter(root.resolve("leader"), 0, 100)) {
      writer.append(ByteBuffer.wrap(LogFixtures.readAll(old, 3, 6, 1000).getFirst()));
      writer.finish(NOW_MS);
    }
    log.updateCompaction(CompactionState.of(end, 0, 0)).run();
    SegmentSummary summary = SegmentSummary.ofCleaned(log.directory(), replaced.getFirst());
    assertThat(log.replaceSegments(replaced, end + 1, summary).run()).isFalse();
    assertThat(log.replaceSegments(replaced, end, summary).run()).isTrue();
    assertThat(LogFixtures.readAll(log.view(), 0, 60, 300)).hasSize(1 + (60 - (int) end) / 3);
    assertThat(LogFixtures.readAll(old, 0, 60, 300)).hasSize(20);
    PartitionLog again = open("leader", Map.of("segment.bytes", "1000"));
    assertThat(LogFixtures.readAll(again.view(), 0, 60, 300)).hasSize(1 + (60 - (int) end) / 3);
  }

  @Test
  void flushesInBackgroundWhileRolling() {
    append(0);
    PendingFlush flush = log.prepareFlush(log.logEndOffset());
    while (log.compactionSources().size() < 2) {
      append(0);
    }
    flush.run();
    log.completeFlush(flush).run();
    assertThat(log.recoveryPoint()).as("the rolled segment's indexes are not on disk").isZero();
    log.flush(log.logEndOffset());
    assertThat(log.recoveryPoint()).isEqualTo(log.logEndOffset());
  }

  @Test
  void flushOfASealedSegmentSyncsTheProducerSnapshotAtItsEnd() throws Exception {
    append(0);
    log.roll(NOW_MS).run();
    Path events = root.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      log.flush(log.logEndOffset());
      recording.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .map(event -> event.getString("path"))
        .contains(LogFiles.file(log.directory(), 3, LogFiles.PRODUCER_SNAPSHOT).toString());
  }

  @Test
  void flushCoversAppendsUntilItRuns() throws Exception {
    appendAt(NOW_MS);
    PendingFlush flush = log.prepareFlush(log.logEndOffset());
    appendAt(NOW_MS);
    flush.run();
    appendAt(NOW_MS);
    log.completeFlush(flush).run();
    assertThat(log.recoveryPoint()).isEqualTo(6);

    flush = log.prepareFlush(log.logEndOffset());
    log.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 1), 1, AppendOrigin.CLIENT, NOW_MS).run();
    flush.run();
    log.completeFlush(flush).run();
    assertThat(log.recoveryPoint()).isEqualTo(10);
    assertThat(log.manifestNumber())
        .as("the new epoch is durable")
        .isEqualTo(ManifestFile.read(log.directory()).number());
  }

  private AppendOutcome appendAt(long nowMs) {
    return log.appendAsLeader(LogFixtures.batch(NOW_MS, 3, 50), 0, AppendOrigin.CLIENT, nowMs)
        .run();
  }

  private Path segmentFile(long baseOffset) {
    return LogFiles.file(root.resolve("leader"), baseOffset, LogFiles.LOG);
  }

  @Test
  void detectsRemovedFileOnAppendAfterOneSecondAndOnEveryFlush() throws Exception {
    appendAt(NOW_MS);
    Files.delete(segmentFile(0));
    assertThat(appendAt(NOW_MS + LogAppender.CHECK_INTERVAL_MS - 1))
        .as("one check per second")
        .isInstanceOf(AppendOutcome.Appended.class);
    assertThatThrownBy(() -> appendAt(NOW_MS + LogAppender.CHECK_INTERVAL_MS))
        .isInstanceOf(LogFailedException.class)
        .hasMessageContainingAll(root.resolve("leader").toString(), "0.log", "removed");
    assertThat(log.logEndOffset()).isEqualTo(6);
    assertThatThrownBy(() -> log.flush(6)).hasMessageContaining("removed");
    assertThat(log.recoveryPoint()).isZero();
  }

  @Test
  void detectsReplacedActiveFile() throws Exception {
    appendAt(NOW_MS);
    log.checkFiles();
    Path copy = root.resolve("copy");
    Files.copy(segmentFile(0), copy);
    Files.move(copy, segmentFile(0), StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(log::checkFiles)
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("replaced");
  }

  @Test
  void detectsRemovedSealedSegmentOrDirectory() throws Exception {
    for (int i = 0; i < 20; i++) {
      appendAt(NOW_MS);
    }
    log.checkFiles();
    long sealed = log.compactionSources().get(1).baseOffset();
    Path movedAside = root.resolve("aside");
    Files.move(segmentFile(sealed), movedAside);
    assertThatThrownBy(log::checkFiles).hasMessageContaining(sealed + ".log");
    Files.move(movedAside, segmentFile(sealed));
    log.checkFiles();
    Files.move(root.resolve("leader"), root.resolve("elsewhere"));
    assertThatThrownBy(log::checkFiles).hasMessageContaining("removed");
  }

  @Test
  void filesDeletedByTheLogAreNotReportedMissing() throws Exception {
    for (int i = 0; i < 20; i++) {
      appendAt(NOW_MS);
    }
    PendingFlush flush = log.prepareFlush(60);
    log.advanceLogStartOffset(50).run();
    assertThat(log.enforceRetention(NOW_MS, NOW_MS, 60).run()).isPositive();
    flush.run();
    log.deleteExpiredFiles(NOW_MS + 60_001);
    flush.run();
    log.checkFiles();
    log.truncateTo(52).run();
    log.truncateFullyAndStartAt(7).run();
    log.checkFiles();
    assertThat(appendAt(NOW_MS + 10_000)).isInstanceOf(AppendOutcome.Appended.class);
  }
}
