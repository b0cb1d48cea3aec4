package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.files.memory.MemoryDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.BatchLayout;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.check.LogCheck;
import io.milena.storage.producer.ProducerSnapshots;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.recovery.RecoveryReport;
import io.milena.storage.segment.CorruptSegmentException;
import io.milena.storage.segment.LogFiles;
import io.milena.storage.segment.Segment;
import io.milena.storage.segment.SegmentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the first startup with a log of release 0.2.0, which has no manifest. */
class UpgradedLogTest {

  private static final LogConfig CONFIG =
      LogConfig.of(Map.of("retention.ms", "-1", "index.interval.bytes", "0"));

  private final MemoryDisk disk = new MemoryDisk();
  private final Path directory = disk.root().resolve("t-0");
  private PartitionLog log;

  @BeforeEach
  void create() {
    open(OpenState.UNKNOWN);
  }

  @AfterEach
  void discard() {
    log.discard();
  }

  private RecoveryReport open(OpenState state) {
    PartitionLog.Opened opened =
        PartitionLog.open(
            directory,
            RandomLog.PARTITION,
            Optional.of(RandomLog.TOPIC_ID),
            CONFIG,
            new ManualClock(),
            state);
    log = opened.log();
    return opened.report();
  }

  private OpenState close() {
    log.close();
    return new OpenState(log.logEndOffset(), 0, true);
  }

  private OpenState closeWithoutManifest() throws IOException {
    OpenState state = close();
    Files.delete(directory.resolve(LogManifest.NAME));
    return state;
  }

  private void append(MemoryRecords records) {
    log.appendAsLeader(records, 0, AppendOrigin.CLIENT, 1);
  }

  @Test
  void scanReleasesTheIndexesOfEachSealedSegment() throws IOException {
    for (int i = 0; i < 3; i++) {
      log.roll(1);
      append(Batches.batch().ofCount(1));
      append(Batches.batch().ofCount(1));
    }
    LogLoader loader = new LogLoader(directory, CONFIG, closeWithoutManifest(), 1);
    loader.load();

    assertThat(loader.segments.values())
        .extracting(segment -> segment.heapOffsetIndex().count())
        .containsExactly(0, 0, 1);
    for (Segment segment : loader.segments.values()) {
      assertThat(segment.offsetIndex().count()).isOne();
      segment.closeQuietly();
    }
  }

  @Test
  void scanExpiresProducersWithoutAnOpenTransaction() throws Exception {
    log.appendAsFollower(Batches.batch().at(0).by(1, 0, 0).ofCount(1), 1);
    log.appendAsFollower(Batches.batch().at(1).by(2, 0, 0).transactional().ofCount(1), 1);
    log.appendAsFollower(Batches.marker(2, 2, 0, 0, ControlRecordType.COMMIT), 1);
    log.appendAsFollower(Batches.batch().at(3).by(3, 0, 0).transactional().ofCount(1), 1);
    log.roll(1);
    long nowMs = CONFIG.producerExpirationMs();
    LogLoader loader = new LogLoader(directory, CONFIG, closeWithoutManifest(), nowMs);
    loader.load();

    assertThat(loader.producers.active()).extracting(each -> each.producerId()).containsExactly(3L);
    assertThat(loader.producers.firstUnstableOffset()).hasValue(3);
    Path snapshot = LogFiles.file(directory, 4, LogFiles.PRODUCER_SNAPSHOT);
    assertThat(ProducerSnapshots.decode(Files.readAllBytes(snapshot))).hasSize(1);
    for (Segment segment : loader.segments.values()) {
      segment.closeQuietly();
    }
  }

  /** Appends one batch with one record for each epoch, as a follower of release 0.2.0 does. */
  private void appendEpochs(String epochs) {
    for (String epoch : epochs.split(" ", -1)) {
      MemoryRecords batch = Batches.batch().at(log.logEndOffset()).ofCount(1);
      batch.buffer().putInt(BatchLayout.LEADER_EPOCH, Integer.parseInt(epoch));
      log.appendAsFollower(batch, 1);
    }
  }

  private void flipEpoch(int batch, int bits) throws IOException {
    Path file = LogFiles.file(directory, 0, LogFiles.LOG);
    byte[] bytes = Files.readAllBytes(file);
    bytes[batch * Batches.batch().ofCount(1).sizeInBytes() + BatchLayout.MAGIC - 1] ^= (byte) bits;
    Files.write(file, bytes);
  }

  private void assertHealthy(RecoveryReport report) throws Exception {
    assertThat(report.firstMissingOffset()).isEmpty();
    assertThat(log.verify()).isEmpty();
    long end = log.logEndOffset();
    assertThat(LogFixtures.readAll(log.view(), 0, end, 1_000)).hasSize((int) end);
  }

  @ParameterizedTest
  @ValueSource(strings = {"5 5 0 0", "5 5 4", "5 5 0 1 2 5 6", "0 0 1 0 0", "1 0 0", "3 3 0 0 4"})
  void decreasingLeaderEpochIsNoLoss(String epochs) throws Exception {
    appendEpochs(epochs);
    int latest = log.view().latestLeaderEpoch();
    OpenState closed = closeWithoutManifest();
    assertThat(LogCheck.check(directory).isValid()).isTrue();
    assertHealthy(open(closed));
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(latest);
    assertHealthy(open(close()));

    append(Batches.batch().ofCount(1));
    appendEpochs("0");
    log.discard();
    assertHealthy(open(new OpenState(0, 0, false, false)));
  }

  @ParameterizedTest
  @CsvSource({"1, 2", "1, 4", "5, 1", "5, 8", "0, 8"})
  void scanFindsASingleWrongLeaderEpoch(int batch, int bits) throws IOException {
    appendEpochs("5 5 5 1 1 1 1");
    OpenState closed = closeWithoutManifest();
    flipEpoch(batch, bits);

    assertThat(open(closed).firstMissingOffset()).hasValue(batch);
    assertThat(log.view().latestLeaderEpoch()).isEqualTo(5);
  }

  @Test
  void manifestProtectsAnOlderLeaderEpoch() throws IOException {
    appendEpochs("5 5 1 1 1 1");
    open(closeWithoutManifest());
    OpenState closed = close();
    flipEpoch(2, 4);
    open(closed);

    assertThatThrownBy(() -> log.view().read(2, 1_000, 6, true))
        .isInstanceOf(CorruptSegmentException.class);
  }

  @Test
  void downloadVerifiesOnlyTheRequestedBytes() throws IOException {
    appendEpochs("1 1 1 1 1");
    log.roll(1);
    OpenState closed = close();
    flipEpoch(2, 4);
    open(closed);
    int batchBytes = Batches.batch().ofCount(1).sizeInBytes();

    assertThat(log.view().segmentFiles(5)).hasSize(1);
    SegmentFile.Content content = log.view().batches(0, 5).getFirst().content();
    assertThat(content.verified(1, 2 * batchBytes - 1).isEmpty()).isFalse();
    assertThat(content.verified(3 * batchBytes + 1, batchBytes).isEmpty()).isFalse();
    for (int offset : List.of(2 * batchBytes - 1, 3 * batchBytes - 1)) {
      assertThatThrownBy(() -> content.verified(offset, 2))
          .isInstanceOf(CorruptSegmentException.class);
    }
  }
}
