package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.Batches;
import io.milena.storage.LogFixtures;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.CompactionState;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.RepairOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the repair of batch headers in a partition that has only one replica. */
class RestoredHeaderTest {

  private static final int BATCH_BYTES = Batches.batch().ofCount(2).sizeInBytes();
  private static final OpenState CLOSED = new OpenState(8, 0, true);

  private static final RepairSources NO_SOURCES =
      new RepairSources() {
        @Override
        public List<Source> list() {
          return List.of();
        }

        @Override
        public VerifiedBatches read(int nodeId, long offset, boolean withBytes) {
          throw new AssertionError("there is no node " + nodeId);
        }
      };

  private final Path directory = new MemoryDisk().root().resolve("t-0");
  private final Path file = LogFiles.file(directory, 0, LogFiles.LOG);
  private final ScrubbedReplica replica = new ScrubbedReplica(directory, Map.of());

  @AfterEach
  void discard() {
    replica.log.discard();
  }

  /** Writes a sealed segment with four batches, and returns its content. */
  private byte[] fill(boolean isCompacted) throws IOException {
    for (int epoch = 0; epoch < 4; epoch++) {
      replica.append(Batches.batch().ofCount(2), epoch);
    }
    replica.log.roll(1);
    if (isCompacted) {
      replica.log.updateCompaction(CompactionState.of(8, 0, 0));
    }
    replica.log.close();
    return Files.readAllBytes(file);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void baseOffsetAndLeaderEpochAreRestored(boolean isCompacted) throws Exception {
    byte[] valid = fill(isCompacted);
    for (int batch = 0; batch < 4; batch++) {
      for (int field : List.of(0, BatchLayout.LENGTH - 1, BatchLayout.MAGIC - 1)) {
        for (int bit : List.of(1, 2, 128)) {
          byte[] bytes = valid.clone();
          bytes[batch * BATCH_BYTES + field] ^= (byte) bit;
          ScrubbedReplica.overwrite(file, bytes);
          replica.reopen(CLOSED);

          assertThat(replica.scrubWith(NO_SOURCES).repairAt(2L * batch))
              .as("bit %d of byte %d of batch %d", bit, field, batch)
              .isEqualTo(RepairOutcome.REPAIRED);
          assertThat(Files.readAllBytes(file)).isEqualTo(valid);
          assertThat(LogFixtures.readAll(replica.log.view(), 0, 8, 1_000)).hasSize(4);
        }
      }
    }
  }

  @Test
  void otherRecordsDoNotReceiveTheRecordedEpoch() throws Exception {
    byte[] bytes = fill(false);
    byte[] outdated = Batches.copyOf(Batches.batch().at(2).by(7, 0, 0).ofCount(2));
    System.arraycopy(outdated, 0, bytes, BATCH_BYTES, BATCH_BYTES);
    ScrubbedReplica.overwrite(file, bytes);
    replica.reopen(CLOSED);

    assertThat(replica.scrubWith(NO_SOURCES).repairAt(2)).isEqualTo(RepairOutcome.UNREPAIRABLE);
    assertThat(Files.readAllBytes(file)).isEqualTo(bytes);
  }
}
