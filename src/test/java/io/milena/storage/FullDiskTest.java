package io.milena.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.SmallDisk;
import io.milena.network.ManualClock;
import io.milena.storage.batch.AppendOrigin;
import io.milena.storage.batch.LogConfig;
import io.milena.storage.producer.ActiveProducer;
import io.milena.storage.recovery.OpenState;
import io.milena.storage.segment.LogFailedException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests logs on a real file system of 8 MiB. The tests are skipped if mounting is not allowed.
 *
 * <p>They run alone, because a process that another test starts briefly inherits all open files. A
 * segment that is deleted in that time still occupies its space.
 */
@EnabledOnOs(OS.LINUX)
@Isolated
class FullDiskTest {

  private static final long RESERVE_BYTES = (8 << 20) / 20;

  private final List<PartitionLog> logs = new ArrayList<>();
  private final ManualClock clock = new ManualClock();
  private SmallDisk disk;
  private LogDirectory directory;

  @BeforeEach
  void mount(@TempDir Path root) throws Exception {
    Optional<SmallDisk> mounted = SmallDisk.mount(root.resolve("disk"), "8m");
    assumeTrue(mounted.isPresent(), "mounting a file system is not allowed here");
    disk = mounted.get();
    directory = LogDirectory.open(disk.root());
  }

  @AfterEach
  void unmount() throws Exception {
    if (disk != null) {
      logs.forEach(PartitionLog::discard);
      directory.close();
      disk.close();
    }
  }

  private PartitionLog open(Path parent, int number, Map<String, String> config) {
    TopicPartition partition = new TopicPartition("t", number);
    PartitionLog log =
        PartitionLog.open(
                parent.resolve(partition.toString()),
                partition,
                Uuid.ONE_UUID,
                LogConfig.of(config),
                clock,
                OpenState.UNKNOWN)
            .log();
    logs.add(log);
    return log;
  }

  private PartitionLog open(int number, Map<String, String> config) {
    PartitionLog log = open(disk.root(), number, config);
    log.keepFree(directory.reserve());
    return log;
  }

  private static void append(PartitionLog log, int valueBytes) {
    log.appendAsLeader(LogFixtures.batch(1, 1, valueBytes), 0, AppendOrigin.CLIENT, 1).run();
  }

  private static void appendUntilRejected(List<PartitionLog> all, int valueBytes) {
    assertThatThrownBy(
            () -> {
              while (true) {
                all.forEach(log -> append(log, valueBytes));
              }
            })
        .isInstanceOfSatisfying(
            LogFailedException.class,
            failure -> assertThat(failure.kind()).isEqualTo(LogFailedException.Kind.SHORTAGE))
        .hasMessageContaining("reserved for maintenance");
  }

  @ParameterizedTest
  @CsvSource({"1, 100000", "200, 1000"})
  void appendsStopAtTheReserve(int partitions, int valueBytes) {
    for (int number = 0; number < partitions; number++) {
      open(number, Map.of());
    }
    assertThat(directory.reserve().isFull()).isFalse();

    appendUntilRejected(logs, valueBytes);

    assertThat(directory.freeBytes())
        .isBetween(RESERVE_BYTES - 4096, RESERVE_BYTES + valueBytes + 8192);
    assertThat(directory.reserve().isFull()).isTrue();
  }

  @Test
  void appendsResumeWhenAnotherProcessFreesTheDisk() throws Exception {
    PartitionLog log = open(0, Map.of());
    append(log, 10);
    disk.fill();
    assertThatThrownBy(() -> append(log, 10_000)).hasMessageContaining("no space is left");
    assertThatThrownBy(() -> append(log, 10)).hasMessageContaining("reserved for maintenance");

    disk.free();

    assertThat(directory.reserve().isFull()).isFalse();
    append(log, 10_000);
    assertThat(log.logEndOffset()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void deletionFreesTheActiveSegment(boolean isRequested, boolean isReserveTaken) throws Exception {
    Map<String, String> config = Map.of("retention.ms", isRequested ? "-1" : "1000");
    PartitionLog log = open(0, config);
    log.appendAsLeader(
            Batches.batch().by(7, 0, 0).of(Batches.record(1, "k", "v")), 0, AppendOrigin.CLIENT, 1)
        .run();
    appendUntilRejected(logs, 100_000);
    long end = log.logEndOffset();
    if (isReserveTaken) {
      disk.fill();
    }

    if (isRequested) {
      log.advanceLogStartOffset(end).run();
    }
    assertThat(log.enforceRetention(5_000, 5_000, end).run()).isOne();
    log.deleteExpiredFiles(5_000);

    assertThat(directory.freeBytes()).isGreaterThan(7 << 20);
    log.discard();
    PartitionLog reopened = open(0, config);
    assertThat(reopened.logStartOffset()).isEqualTo(end);
    assertThat(reopened.activeProducers()).map(ActiveProducer::producerId).containsExactly(7L);
    append(reopened, 100_000);
  }

  /** The outputs of all segments together are larger than the reserve. */
  @Test
  void compactionFreesAFullDisk() throws Exception {
    PartitionLog log = open(0, Map.of("cleanup.policy", "compact", "segment.bytes", "1048576"));
    assertThatThrownBy(
            () -> {
              for (int i = 0; ; i++) {
                byte[] key = Integer.toString(i / 5).getBytes(StandardCharsets.UTF_8);
                var record = new SimpleRecord(1, key, new byte[50_000]);
                log.appendAsLeader(
                        MemoryRecords.withRecords(Compression.NONE, record),
                        0,
                        AppendOrigin.CLIENT,
                        1)
                    .run();
              }
            })
        .hasMessageContaining("reserved for maintenance");
    long end = log.logEndOffset();
    clock.advanceMs(1); // The time 0 would disable the delay of the deletions.
    LogCommand.Owner owner = LogFixtures.owner(log, () -> log.deleteExpiredFiles(1));

    var result =
        CleanableLog.snapshot(log, end, end, 1).run().compact(1 << 16, _ -> true, 1, true, owner);

    assertThat(result.completed()).isTrue();
    log.deleteExpiredFiles(Long.MAX_VALUE);
    assertThat(directory.freeBytes()).isGreaterThan(4 << 20);
  }

  @Test
  void recordsThatCannotBeQuarantinedStayInTheLog() throws Exception {
    PartitionLog log = open(0, Map.of());
    append(log, 10);
    long end = log.logEndOffset();
    disk.fill();

    assertThatThrownBy(() -> log.quarantineAndTruncate(0).run())
        .isInstanceOf(LogFailedException.class);

    assertThat(log.logEndOffset()).isEqualTo(end);
    assertThat(directory.quarantined()).isEmpty();
  }

  @Test
  void movedLogLeavesTheReserveOfItsNewDisk(@TempDir Path other) throws Exception {
    PartitionLog log = open(other, 0, Map.of());
    append(log, 10);
    LogMove move = new LogMove(log, Uuid.ONE_UUID, directory, clock);
    move.copy(_ -> true);
    move.finish(log, 1).orElseThrow().delete();

    appendUntilRejected(List.of(log), 100_000);
  }
}
