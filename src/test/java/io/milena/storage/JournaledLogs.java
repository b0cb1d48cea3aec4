package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.AppendOutcome;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.journal.JournalThreads;
import io.milena.storage.manifest.LogManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;

/**
 * The logs of one directory on an in-memory disk, with a model of what each of them must have. The
 * journal's threads and the flushes are tasks in a list, which a test runs in any order.
 */
final class JournaledLogs {

  final MemoryDisk disk = new MemoryDisk();
  final List<Log> logs;

  /** The flushes that have waited for the journal, and those that have synced a log's files. */
  int journaledFlushes;

  int directFlushes;

  private final List<Runnable> tasks = new ArrayList<>();
  private final LogConfig config;
  private LogDirectory directory;
  private int nextValue;

  private final Clock clock =
      new Clock() {
        @Override
        public long wallClockMs() {
          return 1_000_000;
        }

        @Override
        public long monotonicNanos() {
          return 0;
        }

        @Override
        public Executor delayed(long delayMs, Executor executor) {
          return task -> tasks.add(() -> executor.execute(task));
        }
      };

  JournaledLogs(int count, int segmentBytes) {
    config =
        LogConfig.of(
            Map.of(
                "segment.bytes",
                "" + segmentBytes,
                "durability",
                "fsync",
                "cleanup.policy",
                "compact",
                "min.cleanable.dirty.ratio",
                "0"));
    logs = IntStream.range(0, count).mapToObj(Log::new).toList();
    start(false);
    logs.forEach(log -> log.open(false));
    disk.flushAll();
  }

  /** Starts a process, which has not opened any log yet. */
  void start(boolean mayHaveLostUnflushed) {
    tasks.clear();
    directory = LogDirectory.open(disk.root().resolve("logs"));
    directory.startJournal(new JournalThreads(tasks::add, tasks::add, clock));
    for (Log log : logs) {
      log.log = null;
      log.mayHaveLostUnflushed |= mayHaveLostUnflushed;
    }
  }

  void shutDown() {
    logs.forEach(log -> log.log.close());
    directory.markCleanShutdown();
    directory.close();
  }

  void runTask(Random random) {
    if (!tasks.isEmpty()) {
      tasks.remove(random.nextInt(tasks.size())).run();
    }
  }

  void runNewestTask() {
    tasks.removeLast().run();
  }

  /** Runs the tasks in their order, until there are none. */
  void settle() {
    while (!tasks.isEmpty()) {
      tasks.removeFirst().run();
    }
  }

  /** A log whose records each have their own batch, key and value. */
  final class Log {
    final TopicPartition partition;

    /** The values by offset. The log must have a prefix of them that includes the acknowledged. */
    final List<String> values = new ArrayList<>();

    int acknowledged;

    /** Null while the log is not open. */
    PartitionLog log;

    private boolean mayHaveLostUnflushed;
    private boolean isFlushing;
    private int epoch;

    Log(int index) {
      partition = new TopicPartition("t", index);
    }

    RecoveryReport open(boolean isClean) {
      OpenState state =
          new OpenState(0, 0, isClean, mayHaveLostUnflushed, -1)
              .after(directory.restore(partition));
      PartitionLog.Opened opened =
          PartitionLog.open(
              directory.logPath(partition), partition, RandomLog.TOPIC_ID, config, clock, state);
      log = opened.log();
      log.useJournal(directory.journal());
      isFlushing = false;
      return opened.report();
    }

    /** Verifies the log that has just been opened, and continues with what it has. */
    void verify(RecoveryReport report) throws Exception {
      assertThat(report.firstMissingOffset()).as("%s: %s", partition, report.faults()).isEmpty();
      if (!report.corruptRanges().isEmpty()) {
        // An entry can follow a hole that no flush has covered. A replica truncates there too.
        RecoveryReport.CorruptRange hole = report.corruptRanges().getFirst();
        assertThat(hole.mayBeUnwritten()).as("%s", hole).isTrue();
        var _ = log.truncateTo(hole.firstOffset()).run();
      }
      List<String> found = read();
      assertThat(found.size())
          .as("the end of %s", partition)
          .isBetween(acknowledged, values.size());
      values.subList(found.size(), values.size()).clear();
      assertThat(found).as("%s", partition).isEqualTo(values);
      epoch++;
      log.flush(log.logEndOffset());
      // A replica syncs its manifest with the epoch that it confirms or starts.
      log.confirmEpoch(epoch).run();
      mayHaveLostUnflushed = false;
    }

    List<String> read() throws Exception {
      List<String> found = new ArrayList<>();
      for (byte[] bytes : LogFixtures.readAll(log.view(), 0, log.logEndOffset(), 1 << 20)) {
        MemoryRecords.readableRecords(ByteBuffer.wrap(bytes))
            .records()
            .forEach(record -> found.add(Utils.utf8(record.value())));
      }
      return found;
    }

    void append(int valueBytes) {
      String key = "" + nextValue++;
      values.add(key + "x".repeat(valueBytes));
      MemoryRecords records = Batches.batch().of(Batches.record(1, key, values.getLast()));
      assertThat(log.appendAsLeader(records, epoch, AppendOrigin.CLIENT, 1).run())
          .isInstanceOf(AppendOutcome.Appended.class);
      flush();
    }

    /** Flushes as a replica does: one flush at a time, until all records are acknowledged. */
    private void flush() {
      PartitionLog flushed = log;
      if (isFlushing || log.recoveryPoint() >= log.logEndOffset()) {
        return;
      }
      isFlushing = true;
      if (log.flushWithJournal(flush -> tasks.add(() -> complete(flushed, flush)))) {
        journaledFlushes++;
        return;
      }
      directFlushes++;
      PendingFlush flush = log.prepareFlush(log.logEndOffset());
      tasks.add(() -> {
        if (log == flushed) {
          flush.run();
          tasks.add(() -> complete(flushed, flush));
        }
      });
    }

    private void complete(PartitionLog flushed, PendingFlush flush) {
      if (log == flushed) {
        isFlushing = false;
        log.completeFlush(flush).run();
        acknowledged = Math.max(acknowledged, (int) log.recoveryPoint());
        flush();
      }
    }

    /** The segment may keep the records until its next sync, but the journal must not. */
    void truncateTo(int offset) throws IOException {
      boolean hasJournalId = log.manifest().state().journalId() != LogManifest.NO_JOURNAL_ID;
      acknowledged = Math.min(acknowledged, offset);
      var _ = log.truncateTo(offset).run();
      if (!hasJournalId) {
        log.manifest().sync();
      }
      LogFiles.force(LogFiles.file(log.directory(), log.activeBaseOffset(), LogFiles.LOG));
      values.subList(offset, values.size()).clear();
    }

    void restart() {
      acknowledged = 0;
      log.truncateFullyAndStartAt(0).run();
      values.clear();
    }

    /** Replaces the log with an empty one of the same partition, as two reassignments do. */
    void recreate() throws Exception {
      acknowledged = 0;
      log.renameForDeletion();
      directory.force();
      values.clear();
      log.delete();
      log = null;
      verify(open(false));
    }

    void reopen() throws Exception {
      log.abandon();
      log.discard();
      log = null;
      verify(open(false));
    }

    /** Merges the sealed segments, so that their batches have other positions. */
    void compact() throws Exception {
      CleanableLog cleanable = CleanableLog.snapshot(log, acknowledged, acknowledged, 1).run();
      if (cleanable.isDue()) {
        cleanable.compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(log));
      }
    }
  }
}
