package io.milena.storage.scrub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.Batches;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.segment.CheckBudget;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.LogView;
import io.milena.storage.segment.SegmentFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads of an active segment that becomes corrupt after this process has written it. */
class ActiveSegmentCorruptionTest {

  private static final int BATCH_BYTES = Batches.batch().ofCount(2).sizeInBytes();

  private final Path directory = new MemoryDisk().root().resolve("t-0");
  private final Path file = LogFiles.file(directory, 0, LogFiles.LOG);
  private final ScrubbedReplica replica = new ScrubbedReplica(directory, Map.of());

  @BeforeEach
  void append() throws IOException {
    for (int i = 0; i < 8; i++) {
      replica.append(Batches.batch().ofCount(2), 1);
    }
  }

  @AfterEach
  void discard() {
    replica.log.discard();
  }

  private void flipInSecondBatch(int position, int bit) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[BATCH_BYTES + position] ^= (byte) bit;
    ScrubbedReplica.overwrite(file, bytes);
  }

  @Test
  void followerThatCatchesUpReceivesNoWrongLeaderEpoch() throws IOException {
    LogView log = replica.log.view();
    assertThat(log.readForFollower(0, 1 << 20, true).region().sizeInBytes())
        .isEqualTo(8 * BATCH_BYTES);

    flipInSecondBatch(BatchLayout.MAGIC - 1, 8);

    assertThat(log.readForFollower(0, 1 << 20, true).region().sizeInBytes()).isEqualTo(BATCH_BYTES);
    assertThatThrownBy(() -> log.readForFollower(2, 1 << 20, true))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void noReadStartsWithAWrongBaseOffset() throws IOException {
    LogView log = replica.log.view();
    assertThat(log.read(2, 1, 16, true).sizeInBytes()).isEqualTo(BATCH_BYTES);

    flipInSecondBatch(BatchLayout.LENGTH - 1, 4);

    assertThat(log.readForFollower(0, 1 << 20, true).region().sizeInBytes()).isEqualTo(BATCH_BYTES);
    assertThatThrownBy(() -> log.readVerified(2, 1 << 20, 16, true, new CheckBudget()))
        .isInstanceOfSatisfying(
            CorruptSegmentException.class, corrupt -> assertThat(corrupt.offset()).isEqualTo(2));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void clientReceivesNoCorruptBatch(boolean wasReadEarlier) throws IOException {
    if (wasReadEarlier) {
      var _ = replica.log.view().readVerified(0, 1 << 20, 16, true, new CheckBudget());
      replica.log.expireVerifiedRanges();
    }
    flipInSecondBatch(BATCH_BYTES - 1, 1);

    LogView log = replica.log.view();
    assertThat(log.readVerified(0, 1 << 20, 16, true, new CheckBudget()).sizeInBytes())
        .isEqualTo(BATCH_BYTES);
    assertThatThrownBy(() -> log.readVerified(2, 1 << 20, 16, true, new CheckBudget()))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void returningReaderReceivesNoCorruptBatch() throws IOException {
    LogView log = replica.log.view();
    var _ = log.readVerified(0, 1 << 20, 8, true, new CheckBudget());
    assertThat(log.readAgain(2, 16).sizeInBytes()).isEqualTo(3 * BATCH_BYTES);

    replica.log.expireVerifiedRanges();
    flipInSecondBatch(BATCH_BYTES - 1, 1);

    assertThat(log.readAgain(0, 16).sizeInBytes()).isEqualTo(BATCH_BYTES);
    assertThatThrownBy(() -> log.readAgain(3, 16)).isInstanceOf(CorruptSegmentException.class);
    assertThat(log.readAgain(4, 16).firstBatchBaseOffset()).isEqualTo(4);
  }

  @Test
  void downloadContainsNoCorruptBatch() throws IOException {
    flipInSecondBatch(BATCH_BYTES - 1, 1);

    SegmentFile download = replica.log.view().segmentFiles(16).getFirst();
    assertThatThrownBy(download::bytes).isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void readEndsWithATruncatedFile() throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(3L * BATCH_BYTES);
    }
    LogView log = replica.log.view();

    assertThat(log.readVerified(0, 1 << 20, 16, true, new CheckBudget()).sizeInBytes())
        .isEqualTo(3 * BATCH_BYTES);
    assertThatThrownBy(() -> log.readVerified(6, 1 << 20, 16, true, new CheckBudget()))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void onlyBatchesOfTheLastFiveSecondsAreTrusted() throws IOException {
    assertThat(readAtSecond(0, 14)).isEqualTo(BATCH_BYTES);
    replica.append(Batches.batch().ofCount(2), 1);
    // These are the last bytes of the batches before and after that read.
    flipInSecondBatch(7 * BATCH_BYTES - 1, 1);
    flipInSecondBatch(8 * BATCH_BYTES - 1, 1);

    assertThatThrownBy(() -> readAtSecond(1, 14)).isInstanceOf(CorruptSegmentException.class);
    assertThat(readAtSecond(4, 16)).isEqualTo(BATCH_BYTES);
    assertThatThrownBy(() -> readAtSecond(5, 16)).isInstanceOf(CorruptSegmentException.class);
  }

  private int readAtSecond(int second, long offset) throws IOException {
    CheckBudget budget = new CheckBudget(second * 1_000_000_000L);
    return replica
        .log
        .view()
        .readVerified(offset, 1 << 20, Long.MAX_VALUE, true, budget)
        .sizeInBytes();
  }

  @Test
  void batchThatDoesNotFitIsNeitherVerifiedNorSent() throws IOException {
    LogView log = replica.log.view();
    assertThat(log.readVerified(0, 3 * BATCH_BYTES - 1, 16, true, new CheckBudget()).sizeInBytes())
        .isEqualTo(2 * BATCH_BYTES);
    assertThat(log.readAgain(0, 16).sizeInBytes()).isEqualTo(2 * BATCH_BYTES);
  }
}
