package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.Clock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.LogManifest;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import io.milena.storage.segment.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which topic a log directory belongs to, including after a crash before its topic id was
 * flushed.
 */
class LogIdentityTest {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final Uuid ID = Uuid.randomUuid();
  private static final long NOW_MS = 1_000_000;

  @TempDir Path root;

  @Test
  void newDirectoryBelongsOnlyToItsTopic() throws Exception {
    open(ID, OpenState.UNKNOWN).close();
    assertThat(PartitionMetadataFile.read(directory())).contains(ID);
    assertThatThrownBy(() -> open(Uuid.randomUuid(), OpenState.UNKNOWN))
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining(ID.toString());
  }

  @Test
  void restoresTornTopicIdOfEmptyLog() throws Exception {
    open(ID, OpenState.UNKNOWN).close();
    tear();
    Uuid other = Uuid.randomUuid();
    open(other, OpenState.UNKNOWN).close();
    assertThat(PartitionMetadataFile.read(directory())).contains(other);
    assertThat(directories()).containsExactly(PARTITION.toString());
  }

  @Test
  void quarantinesUnflushedRecordsOfUnknownTopic() throws Exception {
    PartitionLog log = open(ID, OpenState.UNKNOWN);
    log.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS);
    byte[] records = Files.readAllBytes(logFile(directory()));
    tear();
    PartitionLog anew = open(Uuid.randomUuid(), OpenState.UNKNOWN);
    assertThat(anew.logEndOffset()).isZero();
    List<String> movedAside =
        directories().stream().filter(name -> name.endsWith(LogFiles.STRAY_DIRECTORY)).toList();
    assertThat(movedAside).hasSize(1);
    assertThat(Files.readAllBytes(logFile(root.resolve(movedAside.getFirst())))).isEqualTo(records);
  }

  @Test
  void recordsWithoutPartitionMetadataAreNotAdoptedByANewTopic() throws Exception {
    PartitionLog log = open(ID, OpenState.UNKNOWN);
    log.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS);
    log.close();
    Files.delete(directory().resolve(PartitionMetadataFile.NAME));
    Files.delete(directory().resolve(LogManifest.NAME));
    try (LogDirectory logs = LogDirectory.open(root)) {
      assertThat(logs.hasLostTopicId(PARTITION)).isTrue();
      assertThat(open(Uuid.randomUuid(), OpenState.UNKNOWN).logEndOffset()).isZero();
      assertThat(logFile(logs.quarantined().getFirst())).isNotEmptyFile();
    }
  }

  @Test
  void restoresTheTopicIdFromTheManifestAndTheReverse() throws Exception {
    PartitionLog log = open(ID, OpenState.UNKNOWN);
    log.appendAsLeader(LogFixtures.batch(NOW_MS, 1, 10), 0, AppendOrigin.CLIENT, NOW_MS);
    log.close();
    OpenState flushed = new OpenState(1, 0, true);

    tear();
    assertThat(PartitionMetadataFile.read(directory())).contains(ID);
    PartitionMetadataFile.write(directory(), Uuid.randomUuid());
    assertThat(PartitionMetadataFile.isTorn(directory())).as("neither ID is preferred").isTrue();
    open(ID, flushed).close();
    assertThat(PartitionMetadataFile.readFile(directory())).contains(ID);

    Files.delete(directory().resolve(LogManifest.NAME));
    log = open(ID, flushed);
    log.close();
    assertThat(log.logEndOffset()).isOne();
    assertThat(PartitionMetadataFile.readManifest(directory())).contains(ID);
  }

  @Test
  void corruptFileDoesNotHideOtherLogs() throws Exception {
    open(ID, OpenState.UNKNOWN).close();
    Path other = Files.createDirectory(root.resolve("payments-3"));
    Files.write(
        other.resolve(PartitionMetadataFile.NAME), new byte[] {(byte) 0xff, (byte) 0xfe, 1});
    LogDirectory logs = LogDirectory.open(root);
    assertThat(logs.partitions())
        .isEqualTo(
            Map.of(
                PARTITION, Optional.of(ID), new TopicPartition("payments", 3), Optional.empty()));
    logs.close();
  }

  private PartitionLog open(Uuid topicId, OpenState state) {
    return PartitionLog.open(
            directory(),
            PARTITION,
            Optional.of(topicId),
            LogConfig.of(Map.of()),
            Clock.system(),
            state)
        .log();
  }

  private Path directory() {
    return root.resolve(PARTITION.toString());
  }

  private static Path logFile(Path directory) {
    return LogFiles.file(directory, 0, LogFiles.LOG);
  }

  private void tear() throws IOException {
    Files.write(directory().resolve(PartitionMetadataFile.NAME), new byte[40]);
    Files.deleteIfExists(directory().resolve(LogManifest.RECENT_EPOCHS));
  }

  private List<String> directories() throws IOException {
    try (Stream<Path> files = Files.list(root)) {
      return files.filter(Files::isDirectory).map(file -> file.getFileName().toString()).toList();
    }
  }
}
