package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.SmallDisk;
import io.milena.common.Clock;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirectoryTest {

  private static final TopicPartition ORDERS = new TopicPartition("my-orders", 12);

  @TempDir Path path;
  private LogDirectory directory;

  @BeforeEach
  void open() {
    directory = LogDirectory.open(path);
  }

  @AfterEach
  void close() {
    directory.close();
  }

  @Test
  void checkpointsUseKafkasTextFormat() throws Exception {
    var committed = new LogDirectory.HighWatermarks(Map.of(ORDERS, 4711L), Map.of(ORDERS, 3));
    directory.writeHighWatermarks(committed);
    assertThat(Files.readAllLines(path.resolve("replication-offset-checkpoint")))
        .hasSize(5)
        .startsWith("0", "3", "my-orders 12 4711", "#epoch:my-orders 12 3")
        .last(STRING)
        .matches("#crc32c 0 \\d+");
    assertThat(directory.highWatermarks()).isEqualTo(committed);
    assertThat(directory.recoveryPoints()).isEmpty();
  }

  @Test
  void ignoresCheckpointWithOneWrongDigit() throws Exception {
    directory.writeLogStartOffsets(Map.of(ORDERS, 142L));
    Path file = path.resolve("log-start-offset-checkpoint");
    Files.writeString(file, Files.readString(file).replace(" 142\n", " 942\n"));
    assertThat(directory.logStartOffsets()).isEmpty();
  }

  @Test
  void readsCheckpointWithoutChecksum() throws Exception {
    Files.writeString(path.resolve("log-start-offset-checkpoint"), "0\n1\nmy-orders 12 142\n");
    assertThat(directory.logStartOffsets()).isEqualTo(Map.of(ORDERS, 142L));
  }

  @Test
  void ignoresTruncatedCheckpoint() throws Exception {
    Files.writeString(path.resolve("recovery-point-offset-checkpoint"), "0\n2\na 0 1\n");
    assertThat(directory.recoveryPoints()).isEmpty();
  }

  @Test
  void findsItsLogsAndTheirTopicIds() {
    Uuid id = Uuid.randomUuid();
    PartitionLog log = openLog(id);
    assertThat(directory.partitions()).isEqualTo(Map.of(ORDERS, Optional.of(id)));
    assertThatThrownBy(() -> openLog(Uuid.randomUuid()))
        .isInstanceOfSatisfying(
            LogFailedException.class,
            e -> assertThat(e.kind()).isEqualTo(LogFailedException.Kind.CORRUPT));
    log.renameForDeletion();
    assertThat(directory.partitions()).isEmpty();
    assertThat(directory.deleteLeftovers()).isEqualTo(1);
    assertThat(path).isDirectoryNotContaining(file -> file.toString().endsWith("-delete"));
  }

  @Test
  void opensOnAFullDisk() throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(path.resolve("disk"), "1m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    try (SmallDisk disk = mounted.get();
        LogDirectory logs = LogDirectory.open(disk.root())) {
      logs.markCleanShutdown();
      disk.fill();
      logs.markInUse();
      assertThat(logs.wasShutDownCleanly()).isFalse();
      assertThat(logs.mayHaveLostRecords()).as("as far as it can know").isTrue();
    }
  }

  @Test
  void cleanStopIsMarked() {
    assertThat(directory.wasShutDownCleanly()).isFalse();
    directory.markCleanShutdown();
    assertThat(directory.wasShutDownCleanly()).isTrue();
    directory.markInUse();
    assertThat(directory.wasShutDownCleanly()).isFalse();
  }

  @Test
  void recordsItsOwner() {
    assertThat(directory.meta()).isEmpty();
    var meta = new LogDirectory.Meta("cluster", 3, Uuid.randomUuid());
    directory.writeMeta(meta);
    assertThat(directory.meta()).contains(meta);
  }

  @Test
  void cannotBeOpenedTwiceConcurrently() {
    assertThatThrownBy(() -> LogDirectory.open(path))
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("locked");
  }

  private PartitionLog openLog(Uuid id) {
    return PartitionLog.open(
            directory.logPath(ORDERS),
            ORDERS,
            Optional.of(id),
            LogConfig.DEFAULTS,
            Clock.system(),
            OpenState.UNKNOWN)
        .log();
  }
}
