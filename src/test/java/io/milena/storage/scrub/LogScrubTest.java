package io.milena.storage.scrub;

import static io.milena.storage.segment.RepairOutcome.POSTPONED;
import static io.milena.storage.segment.RepairOutcome.RECOPYING;
import static io.milena.storage.segment.RepairOutcome.REPAIRED;
import static io.milena.storage.segment.RepairOutcome.UNREPAIRABLE;
import static io.milena.storage.segment.RepairOutcome.VALID;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import akka.stream.javadsl.Source;
import io.milena.storage.Batches;
import io.milena.storage.CleanableLog;
import io.milena.storage.ForgedLogs;
import io.milena.storage.LogFixtures;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.LostRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the cases of scrubbing and repair that {@link RepairSimulationTest} does not generate. */
class LogScrubTest {

  private static final MemoryRecords BATCH = LogFixtures.batch(1, 1, 100);
  private static final int BATCH_BYTES = BATCH.sizeInBytes();

  @TempDir Path root;
  private ScrubbedReplica local;
  private ScrubbedReplica peer;
  private boolean allowsRecopy;
  private Step beforeResponse = () -> {};

  private interface Step {
    void run() throws IOException;
  }

  private final RepairSources sources =
      new RepairSources() {
        @Override
        public List<Source> list() {
          return List.of(new Source(2, true, allowsRecopy));
        }

        @Override
        public VerifiedBatches read(int nodeId, long offset, boolean withBytes) throws IOException {
          beforeResponse.run();
          return peer.read(offset, withBytes);
        }
      };

  @BeforeEach
  void open() {
    local = new ScrubbedReplica(root.resolve("local"), Map.of());
    peer = new ScrubbedReplica(root.resolve("peer"), Map.of());
  }

  @AfterEach
  void close() {
    local.log.discard();
    peer.log.discard();
  }

  private void appendToBoth(MemoryRecords batch, int count) {
    for (int i = 0; i < count; i++) {
      local.append(batch, 1);
      peer.append(batch, 1);
    }
  }

  private static void flipBit(Path file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[position] ^= 1;
    ScrubbedReplica.overwrite(file, bytes);
  }

  private static void corruptBatch(ScrubbedReplica replica, int offset) throws IOException {
    flipBit(replica.files().firstKey(), (offset + 1) * BATCH_BYTES - 1);
  }

  @Test
  void restoresRangeThatIsLargerThanOneResponse() throws Exception {
    appendToBoth(LogFixtures.batch(1, 1, 300_001), 12);
    local.log.roll(1).run();
    Path file = local.files().firstKey();
    byte[] original = Files.readAllBytes(file);
    ScrubbedReplica.overwrite(file, new byte[3_000_000]);
    assertThat(local.scrub(sources)).hasSizeGreaterThan(1).containsOnly(REPAIRED);
    assertThat(file).hasBinaryContent(original);
  }

  @Test
  void batchThatIsCorruptEverywhereIsKeptAndLaterBatchesAreStillRepaired() throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 8);
    corruptBatch(local, 2);
    corruptBatch(peer, 2);
    corruptBatch(local, 6);
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE, REPAIRED);
    assertThat(local.files().firstEntry().getValue())
        .isEqualTo(peer.files().firstEntry().getValue());
    assertThat(local.failure).isNull();
  }

  @Test
  void unavailableSourcePostponesTheRepair() throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 3);
    corruptBatch(local, 1);
    beforeResponse =
        () -> {
          throw new IOException("closed the connection");
        };
    assertThat(local.scrubWith(sources).repairAt(1)).isEqualTo(POSTPONED);
    beforeResponse = () -> {};
    assertThat(local.scrubWith(sources).repairAt(0)).isEqualTo(VALID);
    assertThat(local.scrubWith(sources).repairAt(1)).isEqualTo(REPAIRED);
  }

  /** Makes another repair of an offset complete while the next repair waits for the peer. */
  private void repairConcurrently(long offset) {
    beforeResponse =
        () -> {
          beforeResponse = () -> {};
          assertThatCode(() -> local.scrubWith(sources).repairAt(offset))
              .doesNotThrowAnyException();
        };
  }

  @Test
  void concurrentRepairsOfTheSameRangeReportItOnce() throws Exception {
    appendToBoth(BATCH, 3);
    corruptBatch(local, 1);
    repairConcurrently(1);
    assertThat(local.scrub(sources)).containsExactly(REPAIRED);
    assertThat(LogFixtures.verify(local.log)).isEmpty();
  }

  @Test
  void concurrentRepairOfAnotherRangeDoesNotPreventTheRepair() throws Exception {
    appendToBoth(LogFixtures.batch(1, 1, 5_000), 6);
    Path file = local.files().firstKey();
    flipBit(file, 100);
    flipBit(file, (int) Files.size(file) - 1);
    repairConcurrently(5);
    assertThat(local.scrub(sources)).containsExactly(REPAIRED, REPAIRED);
    assertThat(LogFixtures.verify(local.log)).isEmpty();
  }

  @Test
  void truncationDuringRepairIsNotOverwritten() throws Exception {
    appendToBoth(BATCH, 3);
    corruptBatch(local, 1);
    beforeResponse =
        () -> {
          local.log.truncateTo(1).run();
          local.append(LogFixtures.batch(2, 1, 500), 2);
        };
    assertThat(local.scrubWith(sources).repairAt(1)).isEqualTo(POSTPONED);
    assertThat(LogFixtures.verify(local.log)).isEmpty();
  }

  @Test
  void corruptionInDeletedRecordsIsIgnored() throws Exception {
    appendToBoth(BATCH, 4);
    corruptBatch(local, 1);
    local.log.advanceLogStartOffset(2).run();
    assertThat(local.scrub(sources)).isEmpty();
  }

  @Test
  void batchThatNoOtherReplicaHasReceivedIsTruncated() throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 2);
    local.append(BATCH, 1);
    corruptBatch(local, 2);
    assertThat(local.scrubWith(sources).repairAt(2)).isEqualTo(RECOPYING);
    assertThat(local.failure.firstLostOffset()).isEqualTo(2);
  }

  @Test
  void missingSegmentIsRecopiedOnlyFromValidSource() throws Exception {
    allowsRecopy = true;
    for (int i = 0; i < 3; i++) {
      appendToBoth(BATCH, 2);
      local.log.roll(1).run();
    }
    Files.delete(LogFiles.file(root.resolve("local"), 2, LogFiles.LOG));
    local.recover();
    corruptBatch(peer, 0);
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
    corruptBatch(peer, 0); // This restores the bit.
    assertThat(local.scrub(sources)).containsExactly(RECOPYING);
    assertThat(local.failure.firstLostOffset()).isEqualTo(2);
  }

  /** Writes three segments of two batches, and loses the second one. */
  private LogView loseMiddleSegment() throws IOException {
    for (int i = 0; i < 3; i++) {
      appendToBoth(BATCH, 2);
      local.log.roll(1).run();
    }
    local.log.close();
    Files.delete(LogFiles.file(root.resolve("local"), 2, LogFiles.LOG));
    local.reopen(new OpenState(6, 0, true));
    return local.log.view();
  }

  private static long readAsClient(LogView view, long offset) throws IOException {
    return view.readVerified(offset, 1_000, Long.MAX_VALUE, true, new CheckBudget())
        .firstBatchBaseOffset();
  }

  private static long readAsFollower(LogView view, long offset) throws IOException {
    return view.read(offset, 1_000, Long.MAX_VALUE, true).firstBatchBaseOffset();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void readInMissingSegmentFailsAndLeadsToItsRepair(int offset) throws Exception {
    LogView view = loseMiddleSegment();
    assertThat(readAsClient(view, 1)).isEqualTo(1);
    assertThat(readAsClient(view, 4)).isEqualTo(4);
    assertThatThrownBy(() -> readAsClient(view, offset))
        .hasMessageContaining("up to 3 are missing");
    assertThatThrownBy(() -> readAsFollower(view, offset))
        .isInstanceOf(CorruptSegmentException.class);

    allowsRecopy = true;
    assertThat(local.scrubWith(sources).repairAt(offset)).isEqualTo(RECOPYING);
    assertThat(local.failure.firstLostOffset()).isEqualTo(2);
  }

  @Test
  void followerCopiesAGapOnlyIfNoReplicaHasItsRecords() throws Exception {
    var _ = loseMiddleSegment();
    var _ = local.log.holdLosses();
    LogView view = local.log.view();
    assertThat(local.scrubWith(sources).repairAt(2)).isEqualTo(UNREPAIRABLE);
    assertThat(view.gapAt(2, true)).isNull();

    peer.log.truncateTo(3).run();
    assertThat(local.scrubWith(sources).repairAt(2)).isEqualTo(UNREPAIRABLE);
    assertThat(view.gapAt(2, true).firstBatch().nextOffset()).isEqualTo(4);
    assertThatThrownBy(() -> readAsFollower(view, 2)).isInstanceOf(CorruptSegmentException.class);
    assertThatThrownBy(() -> readAsClient(view, 2)).isInstanceOf(CorruptSegmentException.class);

    beforeResponse =
        () -> {
          throw new IOException("the replica is down");
        };
    assertThat(local.scrubWith(sources).repairAt(2)).isEqualTo(POSTPONED);
    assertThat(view.gapAt(2, true)).isNotNull();
  }

  /** The topic's cleanup policy is irrelevant, because it may have been changed since. */
  @Test
  void gapThatCompactionExplainsIsSkipped() throws Exception {
    loseMiddleSegment();
    local.log.updateCompaction(CompactionState.of(4, 0, 0)).run();
    local.log.acceptLoss().run();
    assertThat(readAsClient(local.log.view(), 2)).isEqualTo(4);
    assertThat(readAsFollower(local.log.view(), 2)).isEqualTo(4);
  }

  @Test
  void logThatRestartsAtAnotherOffsetHasNoGap() throws Exception {
    loseMiddleSegment();
    local.log.truncateFullyAndStartAt(100).run();
    for (int offset = 100; offset < 103; offset++) {
      local.append(BATCH, 1);
      local.log.roll(1).run();
      assertThat(readAsClient(local.log.view(), offset)).isEqualTo(offset);
    }
  }

  /** A copy would stop at the corrupt batch, even if the local log does not have that batch. */
  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void logWithoutItsFirstSegmentIsRecopiedOnlyFromValidSource(int corruptOffset) throws Exception {
    allowsRecopy = true;
    for (int i = 0; i < 6; i++) {
      appendToBoth(BATCH, 1);
      peer.log.roll(1).run();
      if (i % 2 == 1) {
        local.log.roll(1).run();
      }
    }
    Files.delete(LogFiles.file(root.resolve("local"), 0, LogFiles.LOG));
    local.recover();
    OfflineRepair repair = OfflineRepair.ofMissingFiles(local.log, 0);
    Path corrupt = LogFiles.file(root.resolve("peer"), corruptOffset, LogFiles.LOG);

    flipBit(corrupt, BATCH_BYTES - 1);
    assertThat(repair.attempt(sources, (_, _) -> {})).isEqualTo(UNREPAIRABLE);
    assertThat(repair.truncationOffset()).isEqualTo(Long.MAX_VALUE);

    flipBit(corrupt, BATCH_BYTES - 1); // This restores the bit.
    assertThat(repair.attempt(sources, (_, _) -> {})).isEqualTo(RECOPYING);
    assertThat(repair.truncationOffset()).isZero();
  }

  @Test
  void logWithoutItsFirstSegmentIsRecopiedOnceTheSourceHasDeletedItsCorruptRecords()
      throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 2);
    local.log.roll(1).run();
    appendToBoth(BATCH, 2);
    Files.delete(LogFiles.file(root.resolve("local"), 0, LogFiles.LOG));
    local.recover();
    OfflineRepair repair = OfflineRepair.ofMissingFiles(local.log, 0);
    corruptBatch(peer, 1);
    assertThat(repair.attempt(sources, (_, _) -> {})).isEqualTo(UNREPAIRABLE);

    peer.log.onHighWatermark(4);
    peer.log.advanceLogStartOffset(2).run();
    assertThat(repair.attempt(sources, (_, _) -> {})).isEqualTo(RECOPYING);
  }

  /** Writes three sealed segments of 60 batches each, as if compacted up to an offset. */
  private void writeCompactedSegments(long compactedOffset, long timestampStepMs) {
    for (int i = 0; i < 180; i++) {
      appendToBoth(LogFixtures.batch(1 + i * timestampStepMs, 1, 100), 1);
      if (i % 60 == 59) {
        local.log.roll(1).run();
      }
    }
    local.log.updateCompaction(CompactionState.of(compactedOffset, 0, 0)).run();
    local.log.close();
  }

  private static void truncate(Path file, int sizeBytes) throws IOException {
    Files.write(file, Arrays.copyOf(Files.readAllBytes(file), sizeBytes));
  }

  private void assertRecopiedFrom(long offset) throws Exception {
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
    allowsRecopy = true;
    assertThat(local.scrub(sources)).as("the evidence has remained").containsExactly(RECOPYING);
    assertThat(local.failure.firstLostOffset()).isEqualTo(offset);
    assertThat(local.log.holdLosses()).extracting(LostRange::firstOffset).contains(offset);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20, 59})
  void compactedSegmentThatIsShorterThanInTheManifestIsRecopied(int batchesLeft) throws Exception {
    writeCompactedSegments(180, batchesLeft == 59 ? 1 : 0);
    truncate(indexFile(LogFiles.LOG), batchesLeft * BATCH_BYTES);
    local.reopen(new OpenState(180, 0, true));
    assertThatThrownBy(() -> local.log.view().read(batchesLeft, 1_000, 180, true))
        .isInstanceOf(CorruptSegmentException.class);
    assertRecopiedFrom(batchesLeft);
  }

  /** Removes the last ten batches of the first segment and rebuilds its indexes. */
  private void compactEndOfFirstSegment() throws IOException {
    truncate(indexFile(LogFiles.LOG), 50 * BATCH_BYTES);
    local.reopen(new OpenState(180, 0, true));
    local.log.acceptLoss().run();
  }

  @Test
  void gapThatEndsAfterTheCompactedOffsetIsRecopied() throws Exception {
    writeCompactedSegments(90, 1);
    Files.delete(LogFiles.file(root.resolve("local"), 60, LogFiles.LOG));
    local.reopen(new OpenState(180, 0, true));
    assertRecopiedFrom(60);
  }

  @Test
  void corruptIndexEntryDoesNotMakeCompactionGapALoss() throws Exception {
    allowsRecopy = true;
    writeCompactedSegments(60, 1);
    compactEndOfFirstSegment();
    assertThat(local.log.holdLosses()).isEmpty();
    assertThat(local.scrub(sources)).isEmpty();
    Path offsets = indexFile(LogFiles.OFFSET_INDEX);
    assertNoLossWithField(offsets, 8, 55);
    assertNoLossWithField(offsets, 4, 55 * BATCH_BYTES);
    assertNoLossWithField(indexFile(LogFiles.TIME_INDEX), 4, 55);
  }

  private void assertNoLossWithField(Path index, int bytesFromEnd, int value) throws Exception {
    byte[] original = Files.readAllBytes(index);
    byte[] corrupt = original.clone();
    ByteBuffer.wrap(corrupt).putInt(corrupt.length - bytesFromEnd, value);
    Files.write(index, corrupt);
    local.reopen(new OpenState(180, 0, true));
    assertThat(local.scrub(sources)).isSubsetOf(REPAIRED);
    Files.write(index, original);
  }

  /** The file ends at its start, between two batches, within a header or within the records. */
  @ParameterizedTest
  @ValueSource(doubles = {0, 30, 30.1, 30.9})
  void segmentThatIsTruncatedWhileOpenIsRestoredInPlace(double batchesLeft) throws Exception {
    appendToBoth(BATCH, 60);
    local.log.roll(1).run();
    Path file = local.files().firstKey();
    byte[] original = Files.readAllBytes(file);
    int sizeBytes = (int) (batchesLeft * BATCH_BYTES);
    truncate(file, sizeBytes);
    LogView view = local.log.view();
    if (sizeBytes > 0) {
      assertThat(view.read(0, original.length, 60, true).sizeInBytes()).isEqualTo(sizeBytes);
    }
    assertThatThrownBy(() -> view.read((long) batchesLeft, original.length, 60, true))
        .isInstanceOf(CorruptSegmentException.class);

    assertThat(local.scrubWith(sources).repairAt((long) batchesLeft)).isEqualTo(REPAIRED);
    assertThat(file).hasBinaryContent(original);

    truncate(file, sizeBytes);
    assertThat(local.scrub(sources)).containsExactly(REPAIRED);
    assertThat(file).hasBinaryContent(original);
  }

  private void makeFirstSegmentUnreadable() throws IOException {
    Files.delete(local.files().firstKey());
    new SegmentSnapshot(local.log).segment(0).channel().close();
  }

  @Test
  void unreadableSegmentIsReported() throws Exception {
    appendToBoth(BATCH, 4);
    local.log.roll(1).run();
    makeFirstSegmentUnreadable();
    assertThatThrownBy(() -> local.scrub(sources))
        .isInstanceOfSatisfying(
            UnreadableSegmentException.class, e -> assertThat(e.nextOffset()).hasValue(4));
  }

  /** Returns a scrub of the local log that is truncated right after the snapshot was taken. */
  private LogScrub scrubDuringTruncation() {
    appendToBoth(BATCH, 4);
    local.log.roll(1).run();
    appendToBoth(BATCH, 1);
    return new LogScrub(
        LogFixtures.owner(local.log, () -> local.log.truncateTo(4).run()),
        sources,
        (_, outcome) -> local.outcomes.add(outcome));
  }

  @Test
  void truncationOfLaterSegmentDoesNotHideReadError() throws Exception {
    LogScrub scrub = scrubDuringTruncation();
    makeFirstSegmentUnreadable();
    assertThat(scrub.verifySegment(0, _ -> true)).hasValue(0);
    assertThatThrownBy(() -> scrub.verifySegment(0, _ -> true))
        .isInstanceOf(UnreadableSegmentException.class);
  }

  @Test
  void truncationOfLaterSegmentDoesNotHideCorruption() throws Exception {
    LogScrub scrub = scrubDuringTruncation();
    corruptBatch(local, 1);
    assertThat(scrub.verifySegment(0, _ -> true)).hasValue(0);
    assertThat(scrub.verifySegment(0, _ -> true)).hasValue(4);
    assertThat(local.outcomes).containsExactly(REPAIRED);
  }

  /** Writes a sealed segment that has several entries in each index, and closes the log. */
  private void writeIndexedSegment() {
    for (int i = 0; i < 6; i++) {
      local.append(LogFixtures.batch(1_000 + 10 * i, 1, 3_000), 1);
    }
    local.log.roll(1).run();
    local.log.close();
  }

  private Path indexFile(String suffix) {
    return LogFiles.file(root.resolve("local"), 0, suffix);
  }

  private void assertRebuilt(Path index, byte[] corrupt) throws Exception {
    byte[] original = Files.readAllBytes(index);
    Files.write(index, corrupt);
    local.reopen(new OpenState(6, 0, true));
    local.log.view().offsetForTimestamp(0, 6); // This lookup uses both indexes.
    assertThat(index).as("rebuilt when it is first used").hasBinaryContent(original);
    Files.write(index, corrupt);
    assertThat(local.scrub(sources)).containsExactly(REPAIRED);
    assertThat(index).hasBinaryContent(original);
    assertThat(local.scrub(sources)).isEmpty();
  }

  @Test
  void corruptOffsetAndTimeIndexesAreRebuilt() throws Exception {
    writeIndexedSegment();
    for (Path index : List.of(indexFile(LogFiles.OFFSET_INDEX), indexFile(LogFiles.TIME_INDEX))) {
      byte[] original = Files.readAllBytes(index);
      // The first flip breaks the order of the entries, and the others leave them plausible.
      for (int position : List.of(0, 7, original.length - 1)) {
        byte[] corrupt = original.clone();
        corrupt[position] ^= 1;
        assertRebuilt(index, corrupt);
      }
    }
    Path times = indexFile(LogFiles.TIME_INDEX);
    assertRebuilt(times, Arrays.copyOf(Files.readAllBytes(times), 12));
  }

  private void appendAbortedTransaction() {
    appendToBoth(BATCH, 1);
    appendToBoth(Batches.batch().by(7, 0, 0).transactional().ofCount(1), 1);
    appendToBoth(Batches.batch().by(7, 0, 1).transactional().ofCount(1), 1);
    appendToBoth(Batches.marker(0, 7, 0, 0, ControlRecordType.ABORT), 1);
  }

  /** The transaction index was rebuilt without the batch, so it would be read as committed. */
  @Test
  void placeholderForAbortedBatchIsNotOverwritten() throws Exception {
    appendAbortedTransaction();
    flipBit(local.files().firstKey(), BATCH_BYTES + 65);
    local.recover();
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
    allowsRecopy = true;
    assertThat(local.scrub(sources)).containsExactly(RECOPYING);
  }

  /** Recovers the local log, and repairs it. Returns the offset at which it must be truncated. */
  private long repairOffline() throws InterruptedException {
    local.recover();
    OfflineRepair repair = OfflineRepair.ofRanges(local.log, local.corruptRanges);
    assertThat(repair.attempt(sources, (_, _) -> {})).isIn(REPAIRED, RECOPYING);
    // With this state, only the repair's marker file makes recovery scan the log.
    local.reopen(new OpenState(local.log.logEndOffset(), 0, false));
    return repair.truncationOffset();
  }

  private static void zero(ScrubbedReplica replica, int from, int to) throws IOException {
    Path file = replica.files().firstKey();
    byte[] bytes = Files.readAllBytes(file);
    Arrays.fill(bytes, from, to, (byte) 0);
    ScrubbedReplica.overwrite(file, bytes);
  }

  @Test
  void offlineRepairRestoresTransactionAlthoughTheSourceIsCorruptLater() throws Exception {
    allowsRecopy = true;
    appendAbortedTransaction();
    int markerEnd = (int) local.log.view().sizeBytes();
    appendToBoth(BATCH, 3);
    TreeMap<Path, ByteBuffer> original = local.files();
    zero(local, BATCH_BYTES + 10, markerEnd - 1);
    flipBit(peer.files().firstKey(), markerEnd + 2 * BATCH_BYTES - 1);

    assertThat(repairOffline()).isEqualTo(Long.MAX_VALUE);

    assertThat(local.files()).isEqualTo(original);
    assertThat(local.log.view().abortedTransactions(0, 7))
        .containsExactly(new LogView.AbortedTransaction(7, 1));
  }

  @Test
  void offlineRepairRestoresRangeThatIsLargerThanOneResponse() throws Exception {
    appendToBoth(LogFixtures.batch(1, 1, 300_001), 12);
    TreeMap<Path, ByteBuffer> original = local.files();
    zero(local, 400_000, 1_600_000);
    assertThat(repairOffline()).isEqualTo(Long.MAX_VALUE);
    assertThat(local.files()).isEqualTo(original);
  }

  @Test
  void offlineRepairKeepsTheLogIfTheSourceIsCorruptInTheSamePlace() throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 4);
    corruptBatch(local, 1);
    corruptBatch(peer, 1);
    assertThat(repairOffline()).isEqualTo(Long.MAX_VALUE);
    assertThat(local.corruptRanges).hasSize(1);
    assertThat(local.log.logEndOffset()).isEqualTo(4);
  }

  /** Recovery assumes that the lost batch has epoch 1, as the other replica's batch does. */
  @Test
  void offlineRepairRejectsABatchOfAnotherLeaderEpoch() throws Exception {
    allowsRecopy = true;
    appendToBoth(BATCH, 1);
    peer.append(LogFixtures.batch(2, 1, 100), 1);
    local.append(BATCH, 2);
    local.append(BATCH, 2);
    zero(local, BATCH_BYTES, 2 * BATCH_BYTES);

    assertThat(repairOffline()).isEqualTo(1);
    assertThat(local.corruptRanges).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void corruptTransactionIndexOfOpenLogIsNeverUsed(boolean isEmptied) throws Exception {
    appendAbortedTransaction();
    Path index = LogFiles.file(root.resolve("local"), 0, LogFiles.TRANSACTION_INDEX);
    if (isEmptied) {
      Files.write(index, new byte[0]);
    } else {
      flipBit(index, 9);
    }
    assertThatThrownBy(() -> local.log.view().abortedTransactions(0, 4))
        .isInstanceOf(CorruptSegmentException.class);
    local.log.roll(1).run();
    CleanableLog cleanable = CleanableLog.snapshot(local.log, 4, 4, 1).run();
    assertThatThrownBy(() -> cleanable.compact(1 << 12, _ -> true, 1, true, local))
        .isInstanceOf(CorruptSegmentException.class);
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
    allowsRecopy = true;
    assertThat(local.scrubWith(sources).repairAt(1)).isEqualTo(RECOPYING);
  }

  @Test
  void sealedSegmentOfAnotherPartitionIsFound() throws Exception {
    appendToBoth(BATCH, 1);
    local.log.roll(0).run();
    appendToBoth(BATCH, 1);
    local.log.flush(2);
    ScrubbedReplica other = new ScrubbedReplica(root.resolve("other"), Map.of());
    other.append(LogFixtures.batch(2, 1, 100), 1);
    other.log.discard();
    ScrubbedReplica.overwrite(
        local.files().firstKey(), Files.readAllBytes(other.files().firstKey()));
    assertThatThrownBy(() -> local.log.view().readForFollower(0, 1 << 20, true))
        .hasMessageContaining("replaced with another segment");
    assertThat(local.scrubWith(sources).repairAt(0)).isEqualTo(UNREPAIRABLE);
    assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
    allowsRecopy = true;
    assertThat(local.scrub(sources)).containsExactly(RECOPYING);
  }

  @Test
  void plausibleCorruptionOfTransactionIndexIsFoundAndRebuilt() throws Exception {
    appendAbortedTransaction();
    Path index = LogFiles.file(root.resolve("local"), 0, LogFiles.TRANSACTION_INDEX);
    int producerIdLowByte = 9;
    int firstOffsetLowByte = 17;
    int lastOffsetLowByte = 25;
    for (int position : List.of(producerIdLowByte, firstOffsetLowByte, lastOffsetLowByte)) {
      flipBit(index, position);
      assertThat(local.scrub(sources)).containsExactly(UNREPAIRABLE);
      assertThat(ForgedLogs.manifest(root.resolve("local")).damage().scanOffset()).isZero();
      local.recover();
      assertThat(local.scrub(sources)).isEmpty();
      assertThat(local.log.view().abortedTransactions(0, 4))
          .containsExactly(new LogView.AbortedTransaction(7, 1));
    }
  }
}
