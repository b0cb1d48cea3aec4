package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.segment.LogFailedException;
import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Ends a process between any two system calls while its logs share a journal. Every log must then
 * have its acknowledged records, and none that it has truncated or deleted.
 */
class JournalSimulationTest {

  private static final int PROCESSES = 6;
  private static final int STEPS_MAX = 1_500;

  @Test
  @Seeded
  void acknowledgedRecordsSurviveAndRemovedOnesNeverReturn() {
    long journaled = 0;
    long direct = 0;
    for (long seed : Seeds.range(60)) {
      Random random = new Random(seed * 7_919);
      JournaledLogs logs =
          new JournaledLogs(1 + random.nextInt(5), random.nextBoolean() ? 3_000 : 1 << 20);
      assertThatCode(() -> run(logs, random))
          .as("Replay with -Dmilena.seed=%d", seed)
          .doesNotThrowAnyException();
      journaled += logs.journaledFlushes;
      direct += logs.directFlushes;
    }
    if (!Seeds.isReplay()) {
      assertThat(journaled).isGreaterThan(direct);
    }
  }

  private static void run(JournaledLogs logs, Random random) throws Exception {
    for (int process = 0; process < PROCESSES; process++) {
      boolean isLast = process == PROCESSES - 1;
      if (!isLast) {
        logs.disk.crashAfter(random.nextInt(random.nextInt(4) == 0 ? 40 : 2_000));
      }
      int failedFlushes = logs.disk.failedFlushes();
      try {
        for (JournaledLogs.Log log : logs.logs) {
          // The journal must keep, or replay, the entries of a log that stays offline.
          if (log.log == null && (isLast || random.nextInt(10) > 0)) {
            log.verify(log.open(false));
          }
        }
        for (int steps = isLast ? 0 : random.nextInt(STEPS_MAX); steps > 0; steps--) {
          step(logs, random);
        }
      } catch (MemoryDisk.ProcessKilled killed) {
        assertThat(logs.disk.hasCrashed()).isTrue();
      } catch (LogFailedException | IOException failure) {
        assertThat(logs.disk.failedFlushes()).as("%s", failure).isGreaterThan(failedFlushes);
      }
      logs.disk.failNextFlush(_ -> false);
      boolean losesPower = random.nextInt(3) > 0;
      if (losesPower) {
        logs.disk.losePower(random);
      } else {
        logs.disk.killProcess();
      }
      logs.start(losesPower);
    }
  }

  private static void step(JournaledLogs logs, Random random) throws Exception {
    JournaledLogs.Log log = logs.logs.get(random.nextInt(logs.logs.size()));
    int choice = random.nextInt(1_000);
    if (choice < 750 || log.log == null) {
      logs.runTask(random);
    } else if (choice < 754) {
      log.truncateTo(
          log.values.size()
              - random.nextInt(
                  1
                      + Math.min(
                          5,
                          log.values.size()
                              - (int) log.log.view().compaction().compactedOffset())));
    } else if (choice == 754) {
      log.restart();
    } else if (choice == 755) {
      log.recreate();
    } else if (choice == 756) {
      log.reopen();
    } else if (choice < 760) {
      log.compact();
    } else if (choice == 760) {
      String part = random.nextBoolean() ? "/journal/" : ".log";
      logs.disk.failNextFlush(path -> path.contains(part));
    } else {
      log.append(choice > 990 ? 600 : random.nextInt(30));
    }
  }
}
