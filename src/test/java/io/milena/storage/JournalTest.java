package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogRepair;
import io.milena.storage.journal.Journal;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.manifest.ManifestFile;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what the journal of a log directory costs, and what its corruption costs. */
class JournalTest {

  private static final int BLOCK_BYTES = 4_096;

  /** Makes a power failure lose every write that has not been synced. */
  private static final RandomGenerator KEEPS_NOTHING = () -> 0;

  private final JournaledLogs logs = new JournaledLogs(4, 1 << 20);
  private final JournaledLogs.Log first = logs.logs.getFirst();
  private final Path journal = logs.disk.root().resolve("logs").resolve(Journal.NAME);

  @BeforeEach
  void joinTheJournal() {
    for (int round = 0; round < 5; round++) {
      appendToAll();
    }
    logs.disk.flushAll();
    logs.directFlushes = 0;
  }

  private void appendToAll() {
    logs.logs.forEach(log -> log.append(3));
    logs.settle();
  }

  private String appendTo(JournaledLogs.Log log) {
    log.append(20);
    logs.settle();
    return log.values.getLast();
  }

  private List<String> recordSyncs() {
    List<String> synced = new ArrayList<>();
    logs.disk.failNextFlush(path -> !synced.add(path));
    return synced;
  }

  private void losePower() {
    logs.disk.losePower(KEEPS_NOTHING);
    logs.start(true);
  }

  private void verifyAll() throws Exception {
    for (JournaledLogs.Log log : logs.logs) {
      log.verify(log.open(false));
    }
  }

  @Test
  void oneSyncAcknowledgesAllLogs() throws Exception {
    List<String> synced = recordSyncs();
    appendToAll();

    assertThat(synced).singleElement().asString().contains("/journal/");
    assertThat(logs.logs).allMatch(log -> log.acknowledged == log.values.size());
    losePower();
    verifyAll();
  }

  @Test
  void aLargeBatchIsWrittenOnlyOnce() {
    List<String> synced = recordSyncs();
    first.append(600);
    logs.settle();

    assertThat(synced).singleElement().asString().endsWith(".log");
    assertThat(first.acknowledged).isEqualTo(first.values.size());
  }

  @Test
  void filesAreReusedAfterTheirSegmentsAreSyncedInTheBackground() throws Exception {
    List<String> synced = recordSyncs();
    for (int round = 0; round < 500; round++) {
      appendToAll();
    }

    assertThat(logs.directFlushes).isZero();
    assertThat(synced).filteredOn(path -> path.endsWith(".log")).hasSizeBetween(4, 50);
    assertThat(journalFiles()).hasSizeBetween(16, 20);
    losePower();
    verifyAll();
  }

  @Test
  void aSegmentWithManyUnsyncedBytesIsSyncedBeforeTheJournalFills() {
    List<String> synced = recordSyncs();
    for (int i = 0; i < 12; i++) {
      first.append(300);
      logs.settle();
    }

    assertThat(logs.directFlushes).isZero();
    assertThat(synced)
        .filteredOn(path -> path.endsWith(".log"))
        .singleElement()
        .asString()
        .contains("t-0");
  }

  @Test
  void logsSyncTheirOwnSegmentsAfterTheJournalHasFailed() throws Exception {
    logs.disk.failNextFlush(path -> path.contains("/journal/"));
    appendToAll();
    appendToAll();

    assertThat(logs.directFlushes).isEqualTo(8);
    assertThat(logs.logs).allMatch(log -> log.acknowledged == log.values.size());
    losePower();
    verifyAll();
  }

  @Test
  void aFileThatTheStateMayListIsNotWrittenAgain() throws Exception {
    logs.disk.failNextFlush(path -> path.endsWith("/state"));
    List<String> synced = new ArrayList<>();
    logs.disk.beforeEachChange(() -> {
      if (logs.disk.failedFlushes() > 0) {
        logs.disk.failNextFlush(path -> !synced.add(path));
      }
    });
    for (int round = 0; round < 4; round++) {
      appendToAll();
    }

    assertThat(synced).contains(journal + "/state");
    assertThat(synced.subList(0, synced.indexOf(journal + "/state")))
        .noneMatch(path -> path.endsWith(".1"));
    losePower();
    verifyAll();
  }

  @Test
  void aFailedBackgroundSyncFailsOnlyItsLogWhoseRecordsTheJournalKeeps() throws Exception {
    appendTo(first);
    logs.disk.failNextFlush(path -> path.contains("t-0") && path.endsWith(".log"));
    JournaledLogs.Log other = logs.logs.getLast();
    for (int i = 0; i < 300; i++) {
      appendTo(other);
    }

    assertThat(other.acknowledged).isEqualTo(other.values.size());
    assertThatThrownBy(first.log::checkFiles).isInstanceOf(LogFailedException.class);
    assertThatThrownBy(first.log::close).isInstanceOf(LogFailedException.class);
    losePower();
    verifyAll();
  }

  @Test
  void anEntryThatARecoveryHasSkippedDoesNotOverwriteLaterRecords() throws Exception {
    first.append(600);
    first.append(20);
    logs.runNewestTask(); // The journal has the second batch, and nothing has the first.
    losePower();
    first.verify(first.open(false));
    first.append(900);
    logs.settle();
    losePower();

    assertThat(journalFiles()).isNotEmpty();
    verifyAll();
  }

  @Test
  void aLogIsSyncedBeforeItIsOpenedAgain() throws Exception {
    appendTo(first);
    first.log.abandon();
    first.log.discard();
    first.open(false);
    first.log.manifest().sync();
    losePower();

    verifyAll();
  }

  @Test
  void aGapIsFlushedWithoutTheJournal() {
    appendTo(first);
    first.log.skipTo(first.log.logEndOffset() + 5).run();

    assertThat(first.log.flushWithJournal(_ -> {})).isFalse();
  }

  @Test
  void aCleanShutdownLeavesNoJournal() throws Exception {
    appendToAll();
    logs.shutDown();
    losePower();

    assertThat(journalFiles()).isEmpty();
    assertThat(ManifestFile.read(journal.resolveSibling("t-0")).manifest().journalId())
        .isEqualTo(LogManifest.NO_JOURNAL_ID);
    verifyAll();
  }

  @Test
  void aReplayRestoresABatchThatIsCorruptInItsSegment() throws Exception {
    appendTo(first);
    logs.disk.killProcess();
    Path segment = LogFiles.file(journal.resolveSibling("t-0"), 0, LogFiles.LOG);
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length - 2] ^= 1;
    Files.write(segment, bytes);
    logs.start(false);

    verifyAll();
  }

  @Test
  void aCorruptBatchIsReportedForItsLogOnly() throws Exception {
    String lost = appendTo(first);
    appendTo(logs.logs.getLast());
    losePower();
    corrupt(lost, false);

    assertOnlyTheFirstLogReportsALoss();
  }

  @Test
  void aCorruptGroupIsReportedForItsLogOnly() throws Exception {
    String lost = appendTo(first);
    appendTo(logs.logs.getLast());
    losePower();
    corrupt(lost, true);

    assertOnlyTheFirstLogReportsALoss();
  }

  private void assertOnlyTheFirstLogReportsALoss() throws Exception {
    assertThat(first.open(false).firstMissingOffset()).hasValue(first.acknowledged - 1);
    for (JournaledLogs.Log log : logs.logs.subList(1, 4)) {
      log.verify(log.open(false));
    }
    for (int i = 0; i < 4; i++) {
      appendTo(logs.logs.getLast()); // The next journal replaces the corrupt one.
    }
    losePower();
    assertThat(first.open(false).firstMissingOffset()).hasValue(first.acknowledged - 1);
  }

  @Test
  void corruptionIsNotForgottenWhileItsLogIsOffline() throws Exception {
    String lost = appendTo(first);
    JournaledLogs.Log other = logs.logs.getLast();
    appendTo(other);
    losePower();
    corrupt(lost, true);
    other.verify(other.open(false));
    for (int i = 0; i < 4; i++) {
      appendTo(other);
    }
    losePower();

    assertThat(first.open(false).firstMissingOffset()).hasValue(first.acknowledged - 1);
    other.verify(other.open(false));
  }

  @Test
  void aCorruptGroupCostsNothingIfTheSegmentHasItsBatches() throws Exception {
    String copied = appendTo(first);
    appendTo(first);
    logs.disk.flushAll();
    losePower();
    corrupt(copied, true);

    verifyAll();
  }

  @Test
  void unknownEntriesMakeEveryLogWithoutALaterEntrySuspect() throws Exception {
    List<String> lost = List.of(appendTo(first), appendTo(first));
    JournaledLogs.Log later = logs.logs.getLast();
    appendTo(later);
    losePower();
    for (String value : lost) {
      corrupt(value, true);
    }

    later.verify(later.open(false));
    for (JournaledLogs.Log log : logs.logs.subList(0, 3)) {
      assertThat(log.open(false).firstMissingOffset()).isPresent();
    }
  }

  @Test
  void aMissingFileIsALossOnlyAfterAMachineCrash() throws Exception {
    appendTo(first);
    logs.disk.killProcess();
    Files.delete(journalFiles().getFirst());
    logs.start(false);
    first.verify(first.open(false));

    losePower();
    first.verify(first.open(false));
    RecoveryReport unopened = logs.logs.getLast().open(false);
    assertThat(unopened.faults())
        .containsExactly("the journal is corrupt or missing, and may have had later records");
  }

  @Test
  void aDeletedJournalIsALoss() throws Exception {
    appendTo(first);
    losePower();
    LogFiles.deleteRecursively(journal);

    assertThat(first.open(false).firstMissingOffset()).hasValue(first.acknowledged - 1);
  }

  @Test
  void theOfflineToolsKnowThatTheJournalHasRecords() throws Exception {
    appendTo(first);
    losePower();
    Path log = journal.resolveSibling("t-0");

    assertThat(LogCheck.check(log).isValid()).isTrue();
    assertThat(LogCheck.check(log).findings())
        .anyMatch(each -> each.description().contains("journal"));
    assertThat(LogCheck.awaitsReplay(log)).isTrue();
    assertThat(LogCheck.check(log).endOffset()).isEqualTo(first.acknowledged - 1);
    LogRepair.replayJournals(List.of(log));
    assertThat(LogCheck.check(log).endOffset()).isEqualTo(first.acknowledged);
  }

  @Test
  void theOfflineCheckNamesAMissingJournal() throws Exception {
    appendToAll();
    logs.disk.losePower(KEEPS_NOTHING);
    Files.move(journal, journal.resolveSibling("moved"));

    assertThat(LogCheck.check(journal.resolveSibling("t-0")).findings())
        .anyMatch(each -> each.description().contains("put it back before the next startup"));
  }

  private List<Path> journalFiles() {
    return logs.disk.list().stream()
        .filter(path -> journal.equals(path.getParent()) && !path.endsWith("state"))
        .toList();
  }

  /** Overwrites one byte of a value in the journal, or the whole block that has it. */
  private void corrupt(String value, boolean isWholeBlock) throws IOException {
    int found = 0;
    for (Path file : journalFiles()) {
      byte[] bytes = Files.readAllBytes(file);
      int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(value);
      if (at >= 0) {
        found++;
        int block = at / BLOCK_BYTES * BLOCK_BYTES;
        Arrays.fill(
            bytes,
            isWholeBlock ? block : at,
            isWholeBlock ? block + BLOCK_BYTES : at + 1,
            (byte) 0);
        Files.write(file, bytes);
      }
    }
    assertThat(found).isOne();
    logs.disk.flushAll();
  }
}
