package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.BatchHeader;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that recovery restores every complete batch, nothing else, and the producer state. */
class PartitionLogRecoveryTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final LogConfig CONFIG =
      LogConfig.of(Map.of("segment.bytes", "3000", "index.interval.bytes", "200"));
  private static final long NOW_MS = Clock.system().wallClockMs();

  /** The tests recover thousands of logs, and each recovery flushes several files. */
  private final Path root = new MemoryDisk().root();

  private Path original;
  private PartitionLog log;
  private final List<byte[]> batches = new ArrayList<>();

  @BeforeEach
  void fill() {
    original = root.resolve("original");
    log = open(original, 0, false).log();
    Random random = new Random(42);
    for (int i = 0; i < 40; i++) {
      MemoryRecords records = LogFixtures.random(random, NOW_MS + i);
      log.appendAsLeader(records, i / 10, AppendOrigin.CLIENT, NOW_MS).run();
      batches.add(LogFixtures.bytes(records));
    }
    assertThat(segmentFiles(original)).hasSizeGreaterThan(2);
  }

  @Test
  void keepsEveryWholeBatchWhereverTheTailIsTorn() throws Exception {
    Path last = segmentFiles(original).getLast();
    int size = (int) Files.size(last);
    long before = bytesBefore(last);
    for (int truncateAt = 0; truncateAt <= size; truncateAt += truncateAt < size - 300 ? 13 : 1) {
      Path copy = copy(original, "torn");
      truncate(copy.resolve(last.getFileName()), truncateAt);
      PartitionLog.Opened opened = open(copy, 0, false);
      assertThat(opened.report().truncatedBytes())
          .as("cut at %d", truncateAt)
          .isEqualTo(before + truncateAt - opened.log().view().sizeBytes());
      assertHolds(opened.log(), before + truncateAt, "cut at " + truncateAt);
      LogFiles.deleteRecursively(copy);
    }
  }

  @Test
  void segmentThatIsRolledAfterAFlushKeepsNoOutdatedTimeIndex() throws Exception {
    long dayMs = 86_400_000;
    long laterMs = NOW_MS + 6 * dayMs; // Only the first record exceeds the retention of 7 days.
    Path directory = root.resolve("rolled");
    PartitionLog first = open(directory, 0, false).log();
    first
        .appendAsLeader(
            LogFixtures.batch(NOW_MS - 2 * dayMs, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS)
        .run();
    first.close();
    PartitionLog second = open(directory, 1, true).log();
    second.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS).run();
    second.flush(2);
    second.roll(NOW_MS).run();

    PartitionLog crashedAtRoll = open(copy(directory, "at-roll"), 2, false).log();
    assertThat(crashedAtRoll.enforceRetention(laterMs, laterMs, 2).run())
        .as("deleted segments")
        .isZero();

    second.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS).run();
    second.flush(3);
    assertThat(LogFiles.file(directory, 0, LogFiles.TIME_INDEX)).exists();
    PartitionLog crashedLater = open(copy(directory, "later"), 3, false).log();
    assertThat(crashedLater.enforceRetention(laterMs, laterMs, 3).run())
        .as("deleted segments")
        .isZero();
  }

  /** Otherwise the followers of this log would truncate their copies of the lost records. */
  @Test
  void lostRangeKeepsTheLeaderEpochsThatItSpans() throws Exception {
    Path directory = root.resolve("epochs");
    PartitionLog written = open(directory, 0, false).log();
    for (int epoch : new int[] {1, 1, 2, 2, 3, 4}) {
      written
          .appendAsLeader(LogFixtures.batch(NOW_MS, 1, 100), epoch, AppendOrigin.CLIENT, NOW_MS)
          .run();
    }
    written.close();
    Path file = segmentFiles(directory).getFirst();
    truncate(file, (int) Files.size(file) / 4);

    for (int start = 0; start < 2; start++) {
      PartitionLog recovered = open(directory, 6, false).log();
      assertThat(LongStream.range(0, recovered.logEndOffset()).mapToInt(recovered.view()::epochAt))
          .containsExactly(1, 1, 2, 2, 3, 4);
      recovered.close();
    }
  }

  @Test
  void segmentThatOverlapsItsPredecessorIsQuarantined() throws Exception {
    Path copy = copy(original, "t-0");
    Path overlapping = LogFiles.file(copy, 1, LogFiles.LOG);
    Files.copy(segmentFiles(original).getLast(), overlapping);

    open(copy, 0, false).log().close();

    assertThat(overlapping).doesNotExist();
    List<Path> quarantined =
        files(root).stream().filter(file -> file.toString().endsWith("-stray")).toList();
    assertThat(quarantined).hasSize(1);
    assertThat(quarantined.getFirst().resolve(overlapping.getFileName()))
        .hasSameBinaryContentAs(segmentFiles(original).getLast());
  }

  /** This holds for any bit position and recovery point, with or without a clean shutdown. */
  @Test
  @Seeded
  void flippedBitLosesAtMostItsBatch() throws Exception {
    long seed = Seeds.single();
    Random random = new Random(seed);
    long end = log.logEndOffset();
    log.flush(end);
    List<Path> files = segmentFiles(original);
    for (int i = 0; i < 150; i++) {
      Path corrupt = files.get(random.nextInt(files.size()));
      int position = random.nextInt((int) Files.size(corrupt));
      int start = batchStart(corrupt, position);
      boolean isLast =
          corrupt.equals(files.getLast())
              && start + batches.getLast().length == Files.size(corrupt);
      String context = "seed %d, run %d: byte %d of %s".formatted(seed, i, position, corrupt);
      Path copy = copy(original, "garbled");
      Path file = copy.resolve(corrupt.getFileName());
      byte[] bytes = Files.readAllBytes(file);
      bytes[position] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, bytes);
      boolean unflushed = !isLast && random.nextBoolean();

      PartitionLog.Opened opened = open(copy, unflushed ? 0 : end, false);
      if (!unflushed && !corrupt.equals(files.getLast())) {
        opened.log().close(); // Recovery scans only data that may be unflushed.
        opened = open(copy, 0, false);
      }
      assertThat(opened.log().logEndOffset()).as(context).isEqualTo(end);
      int lost = (int) (bytesBefore(corrupt) + start);
      assertThat(Files.readAllBytes(file)).as(context).isEqualTo(bytes);
      assertHoldsAllBut(opened.log(), lost, context);
      assertThat(opened.report().corruptRanges()).as(context).hasSize(1);
      assertThat(opened.report().corruptRanges().getFirst())
          .as(context)
          .returns((long) start, RecoveryReport.CorruptRange::position)
          .returns(file, RecoveryReport.CorruptRange::file);
      assertThat(open(copy, 0, false).log().logEndOffset())
          .as("%s, once more", context)
          .isEqualTo(end + 10);
      LogFiles.deleteRecursively(copy);
    }
  }

  /**
   * Asserts that the log holds every batch except the one at byte {@code lostAt} of the whole log,
   * which a reader must see as corrupt.
   */
  private void assertHoldsAllBut(PartitionLog actual, int lostAt, String context) throws Exception {
    int at = 0;
    for (byte[] batch : batches) {
      BatchHeader header = BatchHeader.read(ByteBuffer.wrap(batch), 0);
      for (long offset : List.of(header.baseOffset(), header.lastOffset())) {
        if (at == lostAt) {
          assertThatThrownBy(() -> actual.view().read(offset, 1, Long.MAX_VALUE, true))
              .as(context)
              .isInstanceOfSatisfying(
                  CorruptSegmentException.class,
                  corrupt ->
                      assertThat(corrupt)
                          .hasMessageContaining(
                              "offsets %d to %d", header.baseOffset(), header.lastOffset()));
        } else {
          assertThat(LogFixtures.readAll(actual.view(), offset, header.nextOffset(), 700))
              .as("%s, offset %d", context, offset)
              .containsExactly(batch);
        }
      }
      at += batch.length;
    }
    assertThat(actual.view().latestLeaderEpoch()).as(context).isEqualTo(3);
    assertThat(
            actual
                .appendAsLeader(LogFixtures.batch(NOW_MS, 10, 10), 5, AppendOrigin.CLIENT, NOW_MS)
                .run())
        .as(context)
        .isInstanceOf(AppendOutcome.Appended.class);
    actual.flush(actual.logEndOffset());
  }

  /**
   * After a clean shutdown only the last batch headers are read. An error there triggers a scan.
   */
  @Test
  void skipsCorruptionFoundAfterCleanShutdown() throws Exception {
    long end = log.logEndOffset();
    log.close();
    Path last = segmentFiles(original).getLast();
    int start = (int) Files.size(last) - batches.getLast().length;
    for (int field : new int[] {BatchLayout.LENGTH, BatchLayout.LAST_OFFSET_DELTA}) {
      for (boolean indexed : new boolean[] {true, false}) {
        Path copy = copy(original, "closed");
        byte[] bytes = Files.readAllBytes(last);
        bytes[start + field] ^= (byte) 0x80;
        Files.write(copy.resolve(last.getFileName()), bytes);
        if (!indexed) {
          Files.delete(copy.resolve(last.getFileName().toString().replace(".log", ".index")));
        }
        PartitionLog.Opened opened = open(copy, end, true);
        assertThat(opened.log().logEndOffset()).isEqualTo(end);

        assertThat(opened.report().corruptRanges()).hasSize(1);
        assertHoldsAllBut(opened.log(), (int) bytesBefore(last) + start, "closed");
        LogFiles.deleteRecursively(copy);
      }
    }
  }

  /** Simulates a lost disk sector: several batches are lost, and no header shows where they end. */
  @Test
  void findsBatchesAfterLostSectorDespiteBatchesEmbeddedInRecords() throws Exception {
    Path directory = root.resolve("nested");
    PartitionLog nested = open(directory, 0, false).log();
    MemoryRecords foreign = LogFixtures.batch(NOW_MS, 2, 10);
    foreign.buffer().putLong(BatchLayout.BASE_OFFSET, 5);
    SimpleRecord holder = new SimpleRecord(NOW_MS, LogFixtures.bytes(foreign));
    for (int i = 0; i < 4; i++) {
      nested
          .appendAsLeader(
              MemoryRecords.withRecords(Compression.NONE, holder), 0, AppendOrigin.CLIENT, NOW_MS)
          .run();
    }
    List<byte[]> written = LogFixtures.readAll(nested.view(), 0, 4, 10_000);
    Path file = segmentFiles(directory).getFirst();
    byte[] bytes = Files.readAllBytes(file);
    int second = written.getFirst().length;

    bytes[second + BatchLayout.LENGTH] ^= 1;
    Files.write(file, bytes);
    assertThat(open(directory, 0, false).report().corruptRanges())
        .as("the batch's checksum determines where it ends")
        .singleElement()
        .returns(second, RecoveryReport.CorruptRange::sizeBytes);

    java.util.Arrays.fill(bytes, second + 20, 2 * second + 30, (byte) 0);
    Files.write(file, bytes);
    PartitionLog.Opened opened = open(directory, 0, false);
    assertThat(opened.log().logEndOffset()).isEqualTo(4);
    assertThat(opened.report().corruptRanges())
        .singleElement()
        .returns(1L, RecoveryReport.CorruptRange::firstOffset)
        .returns(3L, RecoveryReport.CorruptRange::nextOffset);
    assertThat(LogFixtures.readAll(opened.log().view(), 3, 4, 10_000))
        .singleElement()
        .isEqualTo(written.getLast());
  }

  @Test
  void corruptBatchIsNotTakenForADuplicate() throws Exception {
    for (int sequence = 0; sequence < 6; sequence += 2) {
      log.appendAsLeader(idempotent(sequence), 9, AppendOrigin.CLIENT, NOW_MS).run();
    }
    long end = log.logEndOffset();
    Path copy = copy(original, "producers");
    Path last = segmentFiles(copy).getLast();
    byte[] bytes = Files.readAllBytes(last);
    bytes[bytes.length - 1] ^= 1;
    Files.write(last, bytes);
    PartitionLog again = open(copy, end, false).log();
    assertThat(again.appendAsLeader(idempotent(4), 9, AppendOrigin.CLIENT, NOW_MS).run())
        .as("resent because its response was lost")
        .isEqualTo(new AppendOutcome.Appended(end, end + 1, -1));
    assertThat(again.appendAsLeader(idempotent(6), 9, AppendOrigin.CLIENT, NOW_MS).run())
        .isEqualTo(new AppendOutcome.Appended(end + 2, end + 3, -1));
  }

  @Test
  void rebuiltIndexesFindEverything() throws Exception {
    Path copy = copy(original, "no-indexes");
    for (Path file : files(copy)) {
      if (file.toString().endsWith("index")) {
        Files.delete(file);
      }
    }
    assertHolds(open(copy, 0, false).log(), Long.MAX_VALUE, "after a crash");
    log.close();
    Path closed = copy(original, "closed");
    for (Path file : files(closed)) {
      if (file.toString().endsWith("index")) {
        Files.delete(file);
      }
    }
    PartitionLog.Opened opened = open(closed, 0, true);
    assertThat(opened.report().rebuiltIndexes()).isEqualTo(segmentFiles(closed).size());
    assertHolds(opened.log(), Long.MAX_VALUE, "after a clean stop");
  }

  @Test
  void cleanStopScansNothing() throws Exception {
    log.close();
    PartitionLog.Opened opened = open(original, 0, true);
    assertThat(opened.report().untouched()).isTrue();
    assertHolds(opened.log(), Long.MAX_VALUE, "reopened");
  }

  @Test
  void scansOnlyFromTheRecoveryPointOn() throws Exception {
    log.flush(log.logEndOffset());
    PartitionLog.Opened opened = open(copy(original, "flushed"), log.recoveryPoint(), false);
    assertThat(opened.report().scannedSegments()).isEqualTo(1);
    assertThat(opened.report().rebuiltIndexes()).isZero();
    assertHolds(opened.log(), Long.MAX_VALUE, "flushed");
  }

  /** This holds regardless of the state of the other logs in its directory. */
  @Test
  void cleanlyClosedLogIsNotScannedAfterCrash() throws Exception {
    long end = log.logEndOffset();
    log.close();
    PartitionLog.Opened opened = open(original, end, false);
    assertThat(opened.report().untouched()).isTrue();
    assertHolds(opened.log(), Long.MAX_VALUE, "reopened");
  }

  @Test
  void doesNotRescanDataVerifiedByPreviousStart() throws Exception {
    PartitionLog checked = open(original, 0, false).log();
    long end = checked.logEndOffset();
    checked.flush(end);
    int scanned = 0;
    for (int crash = 0; crash < 3; crash++) {
      MemoryRecords more = LogFixtures.batch(NOW_MS + 100 + crash, 2, 50);
      checked.appendAsLeader(more, 5, AppendOrigin.CLIENT, NOW_MS).run();
      batches.add(LogFixtures.bytes(more));
      scanned += more.sizeInBytes();
      PartitionLog.Opened opened = open(original, end, false);
      assertThat(opened.report().scannedBytes()).isEqualTo(scanned);
      checked = opened.log();
    }
    assertThat(checked.view().latestLeaderEpoch()).isEqualTo(5);
    assertHolds(checked, Long.MAX_VALUE, "after three crashes");
  }

  /** The log was truncated after it was verified, so the recorded result is no longer valid. */
  @Test
  void ignoresVerifiedEndAfterTruncation() throws Exception {
    PartitionLog checked = open(original, 0, false).log();
    long end = checked.logEndOffset();
    checked.flush(end);
    long truncateAt = checked.truncateTo(end - 8).run();
    batches.clear();
    batches.addAll(LogFixtures.readAll(checked.view(), 0, truncateAt, 700));
    Random random = new Random(3);
    while (checked.logEndOffset() < end + 5) {
      MemoryRecords records = LogFixtures.random(random, NOW_MS);
      checked.appendAsLeader(records, 5, AppendOrigin.CLIENT, NOW_MS).run();
      batches.add(LogFixtures.bytes(records));
    }
    assertHolds(open(original, end, false).log(), Long.MAX_VALUE, "the checkpoint is of before");
  }

  @Test
  void restoresProducerStateAndLeaderEpochs() throws Exception {
    MemoryRecords first = idempotent(0);
    AppendOutcome.Appended appended =
        (AppendOutcome.Appended) log.appendAsLeader(first, 9, AppendOrigin.CLIENT, NOW_MS).run();
    log.roll(NOW_MS).run();
    PartitionLog again = open(copy(original, "producers"), 0, false).log();
    assertThat(again.view().latestLeaderEpoch()).isEqualTo(9);
    assertThat(again.view().endOffsetForEpoch(1)).isEqualTo(log.view().endOffsetForEpoch(1));
    assertThat(again.appendAsLeader(idempotent(0), 9, AppendOrigin.CLIENT, NOW_MS).run())
        .isEqualTo(new AppendOutcome.Duplicate(appended.baseOffset(), appended.lastOffset(), -1));
    assertThat(again.appendAsLeader(idempotent(5), 9, AppendOrigin.CLIENT, NOW_MS).run())
        .isInstanceOfSatisfying(
            AppendOutcome.Rejected.class,
            rejected ->
                assertThat(rejected.error()).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER));
  }

  private static MemoryRecords idempotent(int sequence) {
    return MemoryRecords.withIdempotentRecords(
        Compression.NONE,
        4711,
        (short) 0,
        sequence,
        new SimpleRecord(NOW_MS, "a".getBytes(), "b".getBytes()),
        new SimpleRecord(NOW_MS, "c".getBytes(), "d".getBytes()));
  }

  /**
   * Asserts that the log holds the batches that lie entirely within the first {@code bytes} bytes,
   * accepts appends and passes verification.
   */
  private void assertHolds(PartitionLog actual, long bytes, String context) throws Exception {
    List<byte[]> expected = new ArrayList<>();
    long end = 0;
    for (byte[] batch : batches) {
      end += batch.length;
      if (end > bytes) {
        break;
      }
      expected.add(batch);
    }
    LogView view = actual.view();
    assertThat(LogFixtures.readAll(view, 0, view.logEndOffset(), 700))
        .as(context)
        .usingElementComparator(java.util.Arrays::compare)
        .containsExactlyElementsOf(expected);
    assertThat(
            actual
                .appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 5, AppendOrigin.CLIENT, NOW_MS)
                .run())
        .as(context)
        .isInstanceOf(AppendOutcome.Appended.class);
    assertThat(LogFixtures.verify(actual)).as(context).isEmpty();
    actual.delete();
  }

  /** A client that got no response before the first crash may get none before the second either. */
  @Test
  void detectsDuplicateBatchesAfterSeveralCrashes() {
    Path directory = root.resolve("producer");
    PartitionLog producing = open(directory, 0, false).log();
    List<byte[]> sent = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      MemoryRecords batch = Batches.batch().by(9, 1, i).ofCount(1);
      sent.add(LogFixtures.bytes(batch));
      assertThat(producing.appendAsLeader(batch, 0, AppendOrigin.CLIENT, NOW_MS).run())
          .isInstanceOf(AppendOutcome.Appended.class);
    }
    for (int crash = 0; crash < 3; crash++) {
      producing = open(directory, 0, false).log();
      for (int i = 0; i < 5; i++) {
        MemoryRecords again = MemoryRecords.readableRecords(ByteBuffer.wrap(sent.get(i).clone()));
        AppendOutcome outcome =
            producing.appendAsLeader(again, 0, AppendOrigin.CLIENT, NOW_MS).run();
        assertThat(outcome).isInstanceOf(AppendOutcome.Duplicate.class);
        assertThat(((AppendOutcome.Duplicate) outcome).baseOffset()).isEqualTo(i);
      }
    }
  }

  private static PartitionLog.Opened open(Path directory, long recoveryPoint, boolean clean) {
    return PartitionLog.open(
        directory,
        PARTITION,
        Uuid.ONE_UUID,
        CONFIG,
        Clock.system(),
        new OpenState(recoveryPoint, 0, clean));
  }

  private long bytesBefore(Path segment) throws IOException {
    long bytes = 0;
    for (Path file : segmentFiles(original)) {
      if (file.equals(segment)) {
        break;
      }
      bytes += Files.size(file);
    }
    return bytes;
  }

  private static int batchStart(Path file, int position) throws IOException {
    var bytes = java.nio.ByteBuffer.wrap(Files.readAllBytes(file));
    int start = 0;
    while (start + BatchHeader.read(bytes, start).sizeBytes() <= position) {
      start += BatchHeader.read(bytes, start).sizeBytes();
    }
    return start;
  }

  private static List<Path> segmentFiles(Path directory) {
    return files(directory).stream().filter(file -> file.toString().endsWith(".log")).toList();
  }

  private static List<Path> files(Path directory) {
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  private Path copy(Path from, String name) throws IOException {
    Path to = Files.createDirectories(root.resolve(name));
    for (Path file : files(from)) {
      Files.copy(file, to.resolve(file.getFileName()));
    }
    return to;
  }

  private static void truncate(Path file, int size) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    Files.write(file, java.util.Arrays.copyOf(bytes, size));
  }
}
