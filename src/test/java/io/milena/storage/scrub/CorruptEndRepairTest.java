package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.storage.LogFixtures;
import io.milena.storage.SegmentSnapshot;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport.CorruptRange;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.SegmentSummary.DamagedRange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Repairs a log whose last flushed batch is corrupt, and whose unflushed batches a crash has torn.
 * Recovery cannot count the offsets of such a range. A repair must neither leave bytes without an
 * offset, which no truncation would remove, nor make the log claim an offset that it lacks.
 */
@Seeded
class CorruptEndRepairTest {

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void repairedLogEqualsItsSource(boolean isOffline) throws IOException {
    for (long seed : Seeds.range(20)) {
      Path directory = root.resolve("seed-" + seed);
      Scenario scenario = new Scenario(new Random(seed), directory, isOffline);
      try {
        scenario.run();
      } catch (AssertionError | Exception failure) {
        throw new AssertionError("replay with -Dmilena.seed=" + seed, failure);
      } finally {
        scenario.local.log.discard();
        scenario.source.log.discard();
        LogFiles.deleteRecursively(directory);
      }
    }
  }

  private static final class Scenario implements RepairSources {
    private final Random random;
    private final boolean isOffline;
    private final ScrubbedReplica local;
    private final ScrubbedReplica source;
    private final List<MemoryRecords> batches = new ArrayList<>();
    private final List<Long> baseOffsets = new ArrayList<>();
    private boolean allowsRecopy;

    Scenario(Random random, Path directory, boolean isOffline) {
      this.random = random;
      this.isOffline = isOffline;
      this.local = new ScrubbedReplica(directory.resolve("local"), Map.of());
      this.source = new ScrubbedReplica(directory.resolve("source"), Map.of());
      this.allowsRecopy = random.nextBoolean();
    }

    void run() throws Exception {
      replicate(1 + random.nextInt(4));
      long recoveryPoint = local.log.logEndOffset();
      int flushedBytes = (int) local.log.view().sizeBytes();
      replicate(1);
      int firstUnflushedEnd = (int) local.log.view().sizeBytes();
      replicate(random.nextInt(3));
      crash(flushedBytes, firstUnflushedEnd);
      local.reopen(new OpenState(recoveryPoint, 0, false, true, 1));
      assertThat(local.corruptRanges).hasSize(1);

      repair();
      replicate(2);
      allowsRecopy = true;
      repair();

      local.recover();
      assertThat(local.corruptRanges).isEmpty();
      assertThat(local.files().values()).containsExactlyElementsOf(source.files().values());
    }

    /** Corrupts the last flushed batch, and truncates or zeroes the unflushed ones. */
    private void crash(int flushedBytes, int firstUnflushedEnd) throws IOException {
      Path file = local.files().firstKey();
      byte[] bytes = Files.readAllBytes(file);
      bytes[flushedBytes - 1] ^= 1;
      if (random.nextBoolean()) {
        bytes = Arrays.copyOf(bytes, random.nextInt(flushedBytes + 1, firstUnflushedEnd));
      } else {
        Arrays.fill(bytes, flushedBytes, bytes.length, (byte) 0);
      }
      Files.write(file, bytes);
    }

    /** Repairs the ranges that recovery has found, and catches up as a follower does. */
    private void repair() throws Exception {
      if (local.corruptRanges.isEmpty()) {
        return;
      }
      long endOffset = local.log.logEndOffset();
      long truncationOffset = Long.MAX_VALUE;
      if (isOffline) {
        OfflineRepair repair = OfflineRepair.ofRanges(local.log, local.corruptRanges);
        repair.attempt(this, (_, _) -> {});
        truncationOffset = repair.truncationOffset();
      } else {
        replicate(1);
        endOffset = local.log.logEndOffset();
        for (CorruptRange range : local.corruptRanges) {
          local.scrubWith(this).repairAt(range.firstOffset());
        }
        if (local.failure != null) {
          truncationOffset = local.failure.firstLostOffset();
        }
      }
      if (isOffline || local.failure != null) {
        local.recover();
        local.log.truncateTo(truncationOffset).run();
      }
      assertThat(local.log.logEndOffset()).isLessThanOrEqualTo(endOffset);
      for (DamagedRange range : new SegmentSnapshot(local.log).segment(0).damage()) {
        assertThat(range.nextOffset())
            .as("the end of %s", range)
            .isGreaterThan(range.firstOffset());
      }
      replicate(0);
    }

    /** Appends batches to the source, and copies all that the local log lacks. */
    private void replicate(int count) {
      for (int i = 0; i < count; i++) {
        batches.add(LogFixtures.batch(1, 1 + random.nextInt(3), 1 + random.nextInt(200)));
        baseOffsets.add(source.log.logEndOffset());
        source.append(batches.getLast(), 1);
      }
      for (int i = 0; i < batches.size(); i++) {
        if (baseOffsets.get(i) == local.log.logEndOffset()) {
          local.append(batches.get(i), 1);
        }
      }
      assertThat(local.log.logEndOffset()).isEqualTo(source.log.logEndOffset());
    }

    @Override
    public List<Source> list() {
      return List.of(new Source(2, true, allowsRecopy));
    }

    @Override
    public VerifiedBatches read(int nodeId, long offset, boolean withBytes) throws IOException {
      return source.read(offset, withBytes);
    }
  }
}
