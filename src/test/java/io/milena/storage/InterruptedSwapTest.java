package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.check.LogCheck;
import io.milena.storage.recovery.LogListing;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Stops a compaction of three segments before each of its system calls. */
class InterruptedSwapTest {

  private static final List<Long> ORIGINAL = List.of(0L, 1L, 2L);
  private static final List<Long> COMPACTED = List.of(1L, 2L);

  private enum Fault {
    KILL,
    POWER_FAILURE,
    KILL_AND_CORRUPT_OUTPUT
  }

  @ParameterizedTest
  @EnumSource
  void recoveryKeepsEitherTheOriginalsOrAValidResult(Fault fault) throws Exception {
    int interruptedSwaps = 0;
    boolean isCompleted = false;
    for (int steps = 0; !isCompleted; steps++) {
      MemoryDisk disk = new MemoryDisk();
      PartitionLog log = open(disk, OpenState.UNKNOWN).log();
      isCompleted = compact(log, disk, steps);
      if (fault == Fault.POWER_FAILURE) {
        disk.losePower(new Random(steps));
      } else {
        disk.killProcess();
      }
      boolean isSwapping = ForgedLogs.manifest(log.directory()).swap() != null;
      boolean isCorrupt = isSwapping && fault == Fault.KILL_AND_CORRUPT_OUTPUT;
      if (isCorrupt) {
        corruptOutput(log.directory());
      }
      assertThat(LogCheck.check(log.directory()).isValid()).as("step %d", steps).isTrue();

      for (int restart = 0; restart < 2; restart++) {
        PartitionLog.Opened opened =
            open(
                disk,
                new OpenState(3, log.manifestNumber(), false, fault == Fault.POWER_FAILURE, -1));

        assertThat(opened.report().firstMissingOffset()).as("step %d", steps).isEmpty();
        assertThat(LogFixtures.verify(opened.log())).isEmpty();
        assertThat(offsets(opened.log()))
            .as("step %d", steps)
            .isIn(
                isSwapping
                    ? List.of(isCorrupt ? ORIGINAL : COMPACTED)
                    : List.of(ORIGINAL, COMPACTED));
        assertThat(LogFiles.names(log.directory())).noneMatch(LogListing::isLeftover);
        opened.log().discard();
      }
      interruptedSwaps += isSwapping ? 1 : 0;
    }
    assertThat(interruptedSwaps).isGreaterThan(10);
  }

  /** Returns false if the process was killed. */
  private static boolean compact(PartitionLog log, MemoryDisk disk, int steps) throws Exception {
    for (String key : List.of("a", "b", "a")) {
      log.appendAsLeader(Batches.batch().of(Batches.record(1, key, "v")), 0, AppendOrigin.CLIENT, 1)
          .run();
      log.roll(1).run();
    }
    log.flush(3);
    disk.crashAfter(steps);
    try {
      return CleanableLog.snapshot(log, 3, 3, 1)
          .run()
          .compact(1 << 12, _ -> true, 1, true, LogFixtures.owner(log))
          .completed();
    } catch (MemoryDisk.ProcessKilled _) {
      return false;
    }
  }

  private static void corruptOutput(Path directory) throws IOException {
    Path cleaned = LogFiles.file(directory, 0, LogFiles.LOG + LogFiles.CLEANED);
    Path output = Files.exists(cleaned) ? cleaned : LogFiles.file(directory, 0, LogFiles.LOG);
    byte[] bytes = Files.readAllBytes(output);
    bytes[bytes.length - 1] ^= 1;
    Files.write(output, bytes);
  }

  private static List<Long> offsets(PartitionLog log) throws Exception {
    return LogFixtures.readAll(log.view(), 0, 3, 1_000).stream()
        .map(batch -> ByteBuffer.wrap(batch).getLong())
        .toList();
  }

  private static PartitionLog.Opened open(MemoryDisk disk, OpenState state) {
    return PartitionLog.open(
        disk.root().resolve("t-0"),
        RandomLog.PARTITION,
        RandomLog.TOPIC_ID,
        LogConfig.of(Map.of("cleanup.policy", "compact")),
        new ManualClock(),
        state);
  }
}
