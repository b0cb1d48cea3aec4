package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeds;
import io.milena.common.files.memory.DiskDamage;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition;
import io.milena.storage.check.LogRepair;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.ManifestCheck;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.FileRegion;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.RegionReader;
import io.milena.storage.segment.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stops a log at a random point, damages one of its files, and opens it again. The log must return
 * the right data, fail, or report a loss. Without damage, it must neither fail nor report a loss.
 */
class DamagedLogTest {

  private static final int RESTARTS = 4;
  private static final int DAMAGES_PER_RESTART = 6;

  private enum Stop {
    CLOSE,
    KILL,
    POWER_FAILURE
  }

  @Test
  void logIsRightOrFailsOrReportsALoss() {
    for (long seed : Seeds.range(60)) {
      List<String> history = new ArrayList<>();
      try {
        run(new Random(seed), history);
      } catch (Exception | AssertionError failure) {
        throw new AssertionError("seed " + seed + " after " + history + ": " + failure, failure);
      }
    }
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "253954379704611, a segment is replaced after its corrupt end was truncated",
    "192485979756319, the recorded epochs start within a batch that follows a gap",
    "429, the manifest is replaced with a copy from before the first compaction",
    "69, the manifest is replaced with a copy that ends before the compacted offset",
    "2345, the manifest predates a compaction that depends on the active segment",
    "2285, a compacted segment is corrupted before its interrupted swap is completed",
    "5002000, the manifest predates a truncation, and the segment has the same size again",
    "93, log check reads a log whose compaction was interrupted",
    "9000666, a crash interrupts a compaction that empties an unflushed segment",
    "3076, an outdated segment has only offsets whose deletion was not checkpointed",
    "1002817, a power failure follows a truncation that removed a segment"
  })
  void seedThatOnceFailed(long seed, String description) throws Exception {
    run(new Random(seed), new ArrayList<>(List.of(description)));
  }

  @Test
  void powerFailureDoesNotRestoreTheSegmentsOfALogThatRestartedAtZero() throws Exception {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      RandomLog subject = new RandomLog(random);
      subject.log.appendAsFollower(Batches.batch().ofCount(1), 0);
      subject.log.roll(0);
      subject.log.appendAsFollower(Batches.batch().at(1).ofCount(1), 0);
      subject.disk.flushAll();
      Path second = LogFiles.file(subject.log.directory(), 1, LogFiles.LOG);
      assertThat(subject.disk.list()).contains(second);

      subject.log.truncateFullyAndStartAt(0);
      subject.disk.losePower(random);

      assertThat(subject.disk.list()).doesNotContain(second);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void everyRecoveryRetainsTheLeaderEpochsOfAMissingSegment(int laterBatches) throws Exception {
    RandomLog subject = new RandomLog(new Random(1));
    PartitionLog log = subject.log;
    for (int offset = 0; offset < 3 + laterBatches; offset++) {
      MemoryRecords batch = Batches.batch().at(offset).ofCount(1);
      batch.batches().iterator().next().setPartitionLeaderEpoch(offset);
      log.appendAsFollower(batch, 0);
      if (offset % 2 == 0) {
        log.roll(0);
      }
    }
    log.close();
    Files.delete(LogFiles.file(log.directory(), 1, LogFiles.LOG));

    for (int restart = 0; restart < 2; restart++) {
      PartitionLog.Opened opened = subject.open(subject.disk, OpenState.UNKNOWN);
      assertThat(opened.report().firstMissingOffset()).hasValue(1);
      assertThat(opened.log().logEndOffset()).isEqualTo(3 + laterBatches);
      assertThat(List.of(0, 1, 2))
          .map(offset -> opened.log().view().epochAt(offset))
          .containsExactly(0, 1, 2);
      opened.log().discard();
    }
  }

  private static void run(Random random, List<String> history) throws Exception {
    RandomLog subject = new RandomLog(random);
    subject.disk.flushAll();
    for (int restart = 0; restart < RESTARTS; restart++) {
      Stop stop = Stop.values()[random.nextInt(Stop.values().length)];
      history.add(stop.toString());
      List<MutableRecordBatch> written = runAndStop(subject, stop, random);
      MemoryDisk stopped = subject.disk.copy();
      LogManifest manifest = LogManifest.read(subject.log.directory().resolve(LogManifest.NAME));
      LogCondition checked = LogCheck.check(subject.log.directory());
      PartitionLog.Opened opened = subject.open(subject.disk);
      if (hasLoss(opened.report())) {
        // A power failure can keep records that follow lost ones, but only among unflushed records.
        long lost = Math.max(firstLostOffset(opened.report()), opened.log().logStartOffset());
        assertThat(stop).as("%s", opened.report()).isEqualTo(Stop.POWER_FAILURE);
        assertThat(lost)
            .as("%s", opened.report())
            .isGreaterThanOrEqualTo(subject.state.recoveryPoint());
        // Only a truncation of the whole log clears a loss that begins before its start.
        if (firstLostOffset(opened.report()) < lost) {
          opened.log().truncateFullyAndStartAt(lost);
        } else {
          opened.log().truncateTo(lost);
        }
        subject.resume(opened.log());
        continue;
      }
      LogView intact = opened.log().view();
      List<MutableRecordBatch> batches = batches(intact);
      assertThat(intact.logEndOffset()).isGreaterThanOrEqualTo(subject.state.recoveryPoint());
      if (written != null && stop != Stop.POWER_FAILURE) {
        assertThat(batches).endsWith(written.toArray(MutableRecordBatch[]::new));
      }
      assertDescribes(intact, batches, false);
      if (checked.has(LogCondition.Kind.CORRUPT) && !batches.isEmpty()) {
        // A power failure can undo a truncation, whose records then overlap the next segment.
        long durableEnd =
            stop == Stop.POWER_FAILURE ? subject.state.recoveryPoint() : Long.MAX_VALUE;
        assertThat(checked.endOffset())
            .as("the offset at which log repair truncates after %s", checked.findings())
            .isGreaterThanOrEqualTo(Math.min(durableEnd, batches.getLast().nextOffset()));
      }
      for (int i = 0; i < DAMAGES_PER_RESTART; i++) {
        MemoryDisk damaged = stopped.copy();
        DiskDamage damage = DiskDamage.inflict(damaged, subject.backups, random);
        // Only other replicas can show that a whole directory is missing or outdated.
        if (damage != null
            && damage.path().getNameCount() > 1
            && (written != null || !hidesInterruption(damage, manifest))) {
          history.add(damage.toString());
          assertSurvives(subject, damaged, damage, opened.log(), batches);
          history.removeLast();
        }
      }
      assertDetectsForeignSegment(subject, stopped.copy(), batches, random);
      assertSurvivesWhileOpen(subject, stopped.copy(), batches, random, history);
      subject.resume(opened.log());
    }
    subject.log.discard();
  }

  /**
   * Returns whether an interrupted operation cannot be rolled back exactly. That needs a manifest
   * which still lists segments, as it does not during a full truncation, and the originals of a
   * compaction.
   */
  private static boolean hidesInterruption(DiskDamage damage, LogManifest manifest) {
    Path file = damage.path();
    return manifest == null
        || manifest.segments().isEmpty()
        || file.endsWith(LogManifest.NAME)
        || (Files.notExists(file)
            && Files.exists(file.resolveSibling(file.getFileName() + LogFiles.SWAP)));
  }

  /** Corrupts or deletes a file other than a segment while the log is open. */
  private static void assertSurvivesWhileOpen(
      RandomLog subject,
      MemoryDisk disk,
      List<MutableRecordBatch> batches,
      Random random,
      List<String> history)
      throws Exception {
    PartitionLog log = subject.open(disk).log();
    DiskDamage damage = DiskDamage.inflict(disk, subject.backups, random);
    if (damage != null
        && damage.path().getNameCount() > 1
        && !damage.path().toString().contains(LogFiles.LOG)) {
      history.add(damage + " while the log was open");
      assertDescribes(log.view(), batches, true);
      history.removeLast();
    }
    log.discard();
  }

  /**
   * Overwrites a segment with valid batches that have the same offsets, sizes and leader epochs, as
   * those of another partition can. The new file may have fewer batches.
   */
  private static void assertDetectsForeignSegment(
      RandomLog subject, MemoryDisk disk, List<MutableRecordBatch> batches, Random random)
      throws Exception {
    PartitionLog log = subject.open(disk).log();
    List<SegmentFile> files = log.view().segmentFiles(log.logEndOffset());
    if (files.isEmpty()) {
      log.discard();
      return;
    }
    SegmentFile victim = files.get(random.nextInt(files.size()));
    boolean staysOpen = victim.sealed() && random.nextBoolean();
    if (!staysOpen) {
      log.close();
    }
    Path file = LogFiles.file(log.directory(), victim.baseOffset(), LogFiles.LOG);
    byte[] bytes = Files.readAllBytes(file);
    int sizeBytes = 0;
    for (MutableRecordBatch batch :
        MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)).batches()) {
      batch.setMaxTimestamp(batch.timestampType(), batch.maxTimestamp() + 1);
      sizeBytes += batch.sizeInBytes();
      if (random.nextInt(8) == 0) {
        break;
      }
    }
    Files.write(file, Arrays.copyOf(bytes, sizeBytes));

    if (!staysOpen) {
      PartitionLog.Opened opened =
          subject.open(disk, new OpenState(log.logEndOffset(), log.logStartOffset(), true));
      log = opened.log();
      if (hasLoss(opened.report())) {
        assertThat(firstLostOffset(opened.report()))
            .as("the start of the loss after %s was replaced", file)
            .isLessThanOrEqualTo(Math.max(victim.baseOffset(), log.logStartOffset()));
        log.discard();
        return;
      }
    }
    assertDescribes(log.view(), batches, true);
    log.discard();
  }

  /** Returns the batches of the log, or null if the stop has interrupted an operation. */
  private static List<MutableRecordBatch> runAndStop(RandomLog subject, Stop stop, Random random)
      throws Exception {
    List<MutableRecordBatch> written = null;
    if (stop != Stop.CLOSE && random.nextBoolean()) {
      subject.disk.crashAfter(random.nextInt(300));
    }
    try {
      for (int steps = random.nextInt(80); steps > 0; steps--) {
        subject.step();
      }
      written = batches(subject.log.view());
      if (stop == Stop.CLOSE) {
        subject.log.close();
        subject.state =
            new OpenState(subject.log.logEndOffset(), subject.log.logStartOffset(), true);
      }
    } catch (MemoryDisk.ProcessKilled killed) {
      written = null;
    }
    if (stop == Stop.POWER_FAILURE) {
      subject.disk.losePower(random);
    } else {
      subject.disk.killProcess();
    }
    OpenState state = subject.state;
    subject.state =
        new OpenState(
            state.recoveryPoint(),
            state.logStartOffset(),
            state.cleanShutdown(),
            stop == Stop.POWER_FAILURE);
    return written;
  }

  private static void assertSurvives(
      RandomLog subject,
      MemoryDisk disk,
      DiskDamage damage,
      PartitionLog intact,
      List<MutableRecordBatch> batches)
      throws Exception {
    boolean isSegment = damage.path().toString().contains(LogFiles.LOG);
    if (damage.path().endsWith(PartitionMetadataFile.NAME)
        && (subject.state.mayHaveLostUnflushed() || batches.isEmpty())
        && PartitionMetadataFile.readManifest(damage.path().getParent()).isEmpty()) {
      return; // The log was never flushed, so there is no other copy of its topic ID.
    }
    boolean isAfterManifest = isSegment && isAfterManifest(damage);
    LogCondition checked = LogCheck.check(damage.path().getParent());
    if (damage.path().toString().endsWith(LogFiles.SWAP)
        && checked.has(LogCondition.Kind.CORRUPT)) {
      assertRepairRemovesCorruption(disk.copy().root().resolve(RandomLog.PARTITION.toString()));
    }
    PartitionLog.Opened opened = subject.open(disk);
    PartitionLog log = opened.log();
    if (hasLoss(opened.report())) {
      assertThat(damage.path().toString())
          .as("a file that can be rebuilt caused %s", opened.report())
          .doesNotEndWith("index")
          .doesNotEndWith(".snapshot")
          .doesNotEndWith("checkpoint");
      List<MutableRecordBatch> retained =
          isSegment ? List.of() : confirmedBatches(log.view(), subject.state, damage, batches);
      assertRetainsEpochs(opened, retained);
      PartitionLog accepted = assertLossRemainsUntilAccepted(subject, disk, log);
      assertReadable(accepted.view(), retained);
      accepted.discard();
      return;
    }
    LogView view = log.view();
    if (isSegment && view.logEndOffset() < subject.state.recoveryPoint()) {
      log.discard(); // The caller finds this loss by comparing the log with its checkpoints.
      return;
    }
    if (damage.kind() == DiskDamage.Kind.ROLL_BACK
        && damage.path().endsWith(LogManifest.NAME)
        && log.verify().isPresent()) {
      // The old manifest lists other batches of the same size, so the segment counts as corrupt.
      assertThat(checked.isValid()).as("log check found nothing").isFalse();
      log.discard();
      return;
    }
    if (subject.state.mayHaveLostUnflushed() && isAfterManifest) {
      log.discard(); // After a power failure, only the batches' own checksums protect this part.
      return;
    }
    if (isSegment
        && damage.kind() == DiskDamage.Kind.ROLL_BACK
        && isAfterManifest
        && view.logEndOffset() > view.logStartOffset()
        && (view.latestLeaderEpoch() > intact.view().epochAt(view.logEndOffset() - 1)
            || view.logEndOffset() <= subject.log.logStartOffset())) {
      // The copy has batches of a newer epoch, which a power failure had removed, or only deleted
      // offsets, whose epochs no file records. That is a valid earlier state of the log, and a
      // replica reconciles it with its leader by their epochs.
      log.discard();
      return;
    }
    if (isSegment && view.logEndOffset() > intact.logEndOffset()) {
      // A copy from before a truncation has the same effect as a crash before that truncation.
      assertThat(damage.kind()).isEqualTo(DiskDamage.Kind.ROLL_BACK);
      assertThat(batches(view).stream().limit(batches.size())).containsExactlyElementsOf(batches);
      log.discard();
      return;
    }
    // After a crash, nothing describes the unflushed end of the log, so it may be shorter.
    boolean mayBeShorter = isSegment && !subject.state.cleanShutdown();
    long end = mayBeShorter ? view.logEndOffset() : intact.logEndOffset();
    assertThat(view.logEndOffset()).isEqualTo(end).isLessThanOrEqualTo(intact.logEndOffset());
    if ((!batches.isEmpty() || damage.path().endsWith(LogManifest.NAME))
        && view.logStartOffset() != intact.logStartOffset()) {
      // The manifest can be the only record of a DeleteRecords request.
      assertThat(damage.path()).hasFileName(LogManifest.NAME);
      long start = Math.max(view.logStartOffset(), intact.logStartOffset());
      assertThat(download(view.batches(start, end)))
          .isEqualTo(download(intact.view().batches(start, end)));
    } else {
      List<MutableRecordBatch> expected =
          batches.stream().filter(batch -> batch.lastOffset() < end).toList();
      boolean hasFailed = assertDescribes(view, expected, isSegment);
      assertThat(hasFailed && checked.isValid()).as("log check found nothing").isFalse();
    }
    if (end == intact.logEndOffset()) {
      assertThat(Math.max(view.compaction().compactedOffset(), view.logStartOffset()))
          .isEqualTo(Math.max(intact.view().compaction().compactedOffset(), view.logStartOffset()));
      assertThat(openTransactions(log, batches)).isEqualTo(openTransactions(intact, batches));
    }
    assertThat(PartitionMetadataFile.readFile(log.directory())).contains(RandomLog.TOPIC_ID);
    log.discard();
  }

  /**
   * Checks a log whose segments are intact. It can lead despite a reported loss, unless that loss
   * is in its compacted part, and its followers then truncate according to its epochs.
   */
  private static void assertRetainsEpochs(
      PartitionLog.Opened opened, List<MutableRecordBatch> batches) {
    LogView view = opened.log().view();
    if (opened.report().firstMissingOffset().orElse(Long.MAX_VALUE)
        < view.compaction().compactedOffset()) {
      return;
    }
    for (RecordBatch batch : batches) {
      assertThat(view.epochAt(batch.lastOffset()))
          .as("epoch of the intact batch at %d", batch.lastOffset())
          .isEqualTo(batch.partitionLeaderEpoch());
    }
  }

  /**
   * Returns the batches whose leader epoch a second file confirms. Any other batch that contradicts
   * the corrupt file looks like a batch with a flipped bit.
   */
  private static List<MutableRecordBatch> confirmedBatches(
      LogView view, OpenState state, DiskDamage damage, List<MutableRecordBatch> batches) {
    long end = state.mayHaveLostUnflushed() ? state.recoveryPoint() : Long.MAX_VALUE;
    boolean omitsLast = damage.path().endsWith(LogManifest.RECENT_EPOCHS) && !batches.isEmpty();
    return batches.stream()
        .limit(omitsLast ? batches.size() - 1 : batches.size())
        .filter(batch -> batch.lastOffset() >= view.logStartOffset() && batch.lastOffset() < end)
        .toList();
  }

  private static void assertRepairRemovesCorruption(Path directory) throws IOException {
    List<ByteBuffer> originals = segmentContents(directory);
    LogRepair.repair(LogCheck.check(directory), true);
    assertThat(segmentContents(directory.getParent())).containsAll(originals);
    assertThat(LogCheck.check(directory).findings())
        .noneMatch(finding -> finding.kind() == LogCondition.Kind.CORRUPT)
        .noneMatch(finding -> finding.file().endsWith(LogFiles.LOG + LogFiles.SWAP));
  }

  private static List<ByteBuffer> segmentContents(Path root) throws IOException {
    List<ByteBuffer> contents = new ArrayList<>();
    try (Stream<Path> files = Files.walk(root)) {
      for (Path file : files.filter(path -> path.toString().endsWith(LogFiles.LOG)).toList()) {
        contents.add(ByteBuffer.wrap(Files.readAllBytes(file)));
      }
    }
    return contents;
  }

  private static void assertReadable(LogView view, List<MutableRecordBatch> batches)
      throws IOException {
    for (MutableRecordBatch batch : batches) {
      FileRegion region =
          view.readVerified(batch.lastOffset(), 1, view.logEndOffset(), true, new CheckBudget());
      assertThat(decode(region)).containsExactly(batch);
    }
  }

  private static boolean isAfterManifest(DiskDamage damage) throws IOException {
    ManifestCheck listed =
        new ManifestCheck(LogManifest.read(damage.path().resolveSibling(LogManifest.NAME)));
    long baseOffset = LogFiles.offsetOf(damage.path().getFileName().toString());
    return listed.mayHaveGrown(baseOffset);
  }

  /** Returns the producers of the given batches that have an open transaction. */
  private static List<Long> openTransactions(PartitionLog log, List<MutableRecordBatch> batches) {
    return log.activeProducers().stream()
        .filter(producer -> producer.openTransactionFirstOffset() >= 0)
        .map(producer -> producer.producerId())
        .filter(id -> batches.stream().anyMatch(batch -> batch.producerId() == id))
        .toList();
  }

  /** Returns the log, opened again after its loss has been accepted. */
  private static PartitionLog assertLossRemainsUntilAccepted(
      RandomLog subject, MemoryDisk disk, PartitionLog log) {
    log.close();
    OpenState closed = new OpenState(log.logEndOffset(), log.logStartOffset(), true);
    PartitionLog.Opened again = subject.open(disk, closed);
    assertThat(hasLoss(again.report())).as("the loss is reported again").isTrue();
    again.log().acceptLoss();
    again.log().close();
    PartitionLog.Opened accepted = subject.open(disk, closed);
    assertThat(accepted.report().firstMissingOffset()).as("%s", accepted.report()).isEmpty();
    return accepted.log();
  }

  private static boolean hasLoss(RecoveryReport report) {
    return firstLostOffset(report) != Long.MAX_VALUE;
  }

  private static long firstLostOffset(RecoveryReport report) {
    return report.corruptRanges().stream()
        .map(RecoveryReport.CorruptRange::firstOffset)
        .reduce(report.firstMissingOffset().orElse(Long.MAX_VALUE), Math::min);
  }

  /**
   * Compares every kind of lookup with a naive search of the expected batches.
   *
   * @return whether a lookup has failed
   */
  private static boolean assertDescribes(
      LogView view, List<MutableRecordBatch> batches, boolean mayFail) throws Exception {
    Lookups lookups = new Lookups(mayFail);
    long end = view.logEndOffset();
    // Backwards, so that no lookup relies on the verification of the preceding batches.
    for (int i = batches.size() - 1; i >= 0; i--) {
      MutableRecordBatch batch = batches.get(i);
      List<MutableRecordBatch> rest = batches.subList(i, batches.size());
      long offset = Math.max(batch.baseOffset(), view.logStartOffset());
      for (Record record : batch) {
        lookups.expect(
            firstAtOrAfter(batches, view.logStartOffset(), record.timestamp()),
            () -> view.offsetForTimestamp(record.timestamp(), end).map(found -> found.offset()));
      }
      lookups.expectStart(
          rest, () -> decode(view.readVerified(offset, 400, end, true, new CheckBudget())));
      lookups.expectStart(rest, () -> validBatches(view.read(offset, 400, end, true)));
      lookups.expect(rest.subList(0, 1), () -> download(view.batches(offset, offset + 1)));
      assertThat(view.epochAt(offset))
          .as("epoch at %d", offset)
          .isEqualTo(batch.partitionLeaderEpoch());
    }
    lookups.expect(batches, () -> download(view.batches(view.logStartOffset(), end)));
    if (!batches.isEmpty()) {
      assertThat(view.latestLeaderEpoch()).isEqualTo(batches.getLast().partitionLeaderEpoch());
    }
    lookups.expect(
        true,
        () -> {
          assertAbortedTransactions(view, batches);
          return true;
        });
    return lookups.hasFailed;
  }

  private static void assertAbortedTransactions(LogView view, List<MutableRecordBatch> batches)
      throws IOException {
    Map<Long, Boolean> isAborted = new HashMap<>();
    for (MutableRecordBatch batch : batches.reversed()) {
      if (batch.isControlBatch()) {
        for (Record marker : batch) {
          isAborted.put(
              batch.producerId(), ControlRecordType.parse(marker.key()) == ControlRecordType.ABORT);
        }
      } else if (batch.isTransactional() && batch.iterator().hasNext()) {
        assertThat(
                view.abortedTransactions(batch.baseOffset(), batch.nextOffset()).stream()
                    .anyMatch(aborted -> aborted.producerId() == batch.producerId()))
            .as("the batch at offset %d is aborted", batch.baseOffset())
            .isEqualTo(isAborted.getOrDefault(batch.producerId(), false));
      }
    }
  }

  private static final class Lookups {

    private final boolean mayFail;
    boolean hasFailed;

    Lookups(boolean mayFail) {
      this.mayFail = mayFail;
    }

    <T> void expect(T expected, Callable<T> lookup) throws Exception {
      attempt(lookup).ifPresent(found -> assertThat(found).isEqualTo(expected));
    }

    <T> void expectStart(List<T> expected, Callable<List<T>> lookup) throws Exception {
      attempt(lookup)
          .ifPresent(found ->
              assertThat(found)
                  .isEqualTo(expected.subList(0, Math.clamp(found.size(), 1, expected.size()))));
    }

    private <T> Optional<T> attempt(Callable<T> lookup) throws Exception {
      try {
        return Optional.of(lookup.call());
      } catch (CorruptSegmentException | WrongChecksum e) {
        if (!mayFail) {
          throw e;
        }
        hasFailed = true;
        return Optional.empty();
      }
    }
  }

  private static final class WrongChecksum extends Exception {}

  private static Optional<Long> firstAtOrAfter(
      List<MutableRecordBatch> batches, long startOffset, long timestampMs) {
    for (RecordBatch batch : batches) {
      for (Record record : batch) {
        if (record.offset() >= startOffset && record.timestamp() >= timestampMs) {
          return Optional.of(record.offset());
        }
      }
    }
    return Optional.empty();
  }

  private static List<MutableRecordBatch> batches(LogView view) throws IOException {
    return download(view.batches(view.logStartOffset(), view.logEndOffset()));
  }

  private static List<MutableRecordBatch> download(List<SegmentFile> parts) throws IOException {
    List<MutableRecordBatch> batches = new ArrayList<>();
    for (SegmentFile part : parts) {
      batches.addAll(decode(part.bytes()));
    }
    return batches;
  }

  /** Reads as a follower or a coordinator does, which verifies the checksums itself. */
  private static List<MutableRecordBatch> validBatches(FileRegion region) throws Exception {
    List<MutableRecordBatch> batches = decode(region);
    if (batches.size() == 1 && !batches.getFirst().isValid()) {
      throw new WrongChecksum();
    }
    return batches;
  }

  private static List<MutableRecordBatch> decode(FileRegion region) throws IOException {
    List<MutableRecordBatch> batches = new ArrayList<>();
    RegionReader.read(region).batches().forEach(batches::add);
    return batches;
  }
}
