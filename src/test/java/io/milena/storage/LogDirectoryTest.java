package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.SmallDisk;
import io.milena.common.Clock;
import io.milena.common.files.memory.MemoryDisk;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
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
  void damagedCheckpointNeverReturnsAWrongValue() throws Exception {
    var logs =
        Map.of(new Checkpoint.Key(new Uuid(1, 2), 12), new Checkpoint.Entry(4700, 9, 4711, 3));
    directory.writeCheckpoint(logs);
    directory.markInUse();
    Checkpoint written = Checkpoint.read(path);
    assertThat(written.logs()).isEqualTo(logs);
    assertThat(written.isCorrupt()).isFalse();
    Path file = path.resolve(Checkpoint.NAME);
    byte[] valid = Files.readAllBytes(file);

    for (int at = 0; at < valid.length; at++) {
      byte[] flipped = valid.clone();
      flipped[at] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(valid, at))) {
        Files.write(file, damaged);
        Checkpoint read = Checkpoint.read(path);
        assertThat(read.isCorrupt()).as("byte %d", at).isTrue();
        assertThat(read.logs()).isIn(logs, Map.of());
        assertThat(read.lastRun()).isIn(written.lastRun(), Checkpoint.Run.UNKNOWN);
      }
    }
  }

  @Test
  void findsItsLogsAndTheirTopicIds() {
    Uuid id = Uuid.randomUuid();
    PartitionLog log = openLog(id);
    assertThat(directory.partitions()).isEqualTo(Map.of(ORDERS, Optional.of(id)));
    log.renameForDeletion();
    assertThat(directory.partitions()).isEmpty();
    assertThat(directory.deleteLeftovers()).isEqualTo(1);
    assertThat(path).isDirectoryNotContaining(file -> file.toString().endsWith("-delete"));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void opensOnAFullDisk() throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(path.resolve("disk"), "1m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    try (SmallDisk disk = mounted.get();
        LogDirectory logs = LogDirectory.open(disk.root())) {
      logs.markCleanShutdown();
      disk.fill();
      logs.markInUse();
      assertThat(logs.readCheckpoint().lastRun().isClean()).isFalse();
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
  void cannotBeOpenedTwiceConcurrently() {
    assertThatThrownBy(() -> LogDirectory.open(path))
        .isInstanceOf(LogFailedException.class)
        .hasMessageContaining("locked");
  }

  private PartitionLog openLog(Uuid id) {
    return PartitionLog.open(
            directory.logPath(ORDERS),
            ORDERS,
            id,
            LogConfig.DEFAULTS,
            Clock.system(),
            OpenState.UNKNOWN)
        .log();
  }

  /** Otherwise the two flushes of a checkpoint would make a slow disk look stalled. */
  @Test
  void probeDoesNotWaitForACheckpoint() {
    MemoryDisk disk = new MemoryDisk();
    try (LogDirectory directory = LogDirectory.open(disk.root().resolve("logs"))) {
      var probes = new ArrayList<CompletableFuture<Void>>();
      disk.beforeEachChange(() -> {
        disk.beforeEachChange(() -> {});
        probes.add(CompletableFuture.runAsync(directory::probe, task -> new Thread(task).start()));
        assertThat(probes.getFirst()).succeedsWithin(Duration.ofSeconds(20));
      });

      directory.writeCheckpoint(Map.of());

      assertThat(probes).hasSize(1);
    }
  }
}
