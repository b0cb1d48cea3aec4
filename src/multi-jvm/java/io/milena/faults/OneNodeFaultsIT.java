package io.milena.faults;

import static io.milena.faults.FaultCase.IMPATIENT;
import static io.milena.faults.FaultCase.PACE;
import static io.milena.faults.FaultCase.SEGMENTS;
import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords;
import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.SeenRecords;
import io.milena.SmallDisk;
import io.milena.faults.FaultCluster.Disks;
import io.milena.faults.ReplicaFiles.CorruptedRange;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests faults of a single-node cluster while an idempotent producer writes and a consumer reads.
 */
@Timeout(900)
@Isolated
class OneNodeFaultsIT {

  private static final int NODE = 1;
  private static final int RESTARTS = 3;
  private static final int KILLS = 12;
  private static final Duration LIFETIME_MAX = Duration.ofSeconds(5);

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(1, Disks.SMALL);

  @Test
  @Tag("extended")
  void pausedBriefly() throws Exception {
    paused(1);
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest
  @ValueSource(ints = {5, 20})
  void paused(int seconds) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    String name = "one node: SIGSTOP for %d s".formatted(seconds);
    try (FaultCase faults = FaultCase.begin(name, cluster, NODE, PACE, IMPATIENT)) {
      cluster.pause(NODE, Duration.ofSeconds(seconds));
      faults.finish(Duration.ofSeconds(seconds));
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void stoppedAndStartedAgain() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin("one node: stopped and started", cluster, NODE)) {
      for (int i = 0; i < RESTARTS; i++) {
        assertThat(cluster.node(NODE).terminate()).isIn(0, 143);
        cluster.start(NODE);
        faults.awaitProgress();
      }
      faults.finish(FaultCase.STARTS);
    }
  }

  /** Includes kills during startup, while the node opens and recovers its logs. */
  @Tag(WHOLE_LIST)
  @Test
  @Seeded
  void killedAtAnyMoment() throws Exception {
    long seed = Seeds.single();
    Random random = new Random(seed);
    FaultCluster cluster = CLUSTER.cluster();
    String name = "one node: kill -9, %d times, also at start".formatted(KILLS);
    try (FaultCase faults = FaultCase.begin(name, cluster, NODE, SEGMENTS, Map.of())) {
      NodeProcess node = cluster.node(NODE);
      for (int i = 0; i < KILLS; i++) {
        if (i % 2 == 0) {
          faults.awaitProgress();
        } else {
          TimeUnit.NANOSECONDS.sleep(random.nextLong(LIFETIME_MAX.toNanos()));
        }
        node.kill();
        node.launch();
      }
      node.awaitReady();
      faults.finish(FaultCase.STARTS);
    } catch (Throwable failure) {
      failure.addSuppressed(new AssertionError("seed " + seed));
      throw failure;
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void cutOffFromItsClients() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    CLUSTER.assumeCuts();
    try (FaultCase faults =
        FaultCase.begin(
            "one node: cut off from its clients for 3 s", cluster, NODE, PACE, IMPATIENT)) {
      cluster.network().cutBothWays(ClusterNetwork.CLIENTS, NODE);
      TimeUnit.SECONDS.sleep(3);
      cluster.network().heal();
      faults.finish(Duration.ofSeconds(3));
    }
  }

  @Test
  @Tag("ci")
  void killedWhileItsDiskIsFull() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    SmallDisk disk = CLUSTER.assumeSmallDisk(NODE);
    try (FaultCase faults =
        FaultCase.begin("one node: disk full, kill -9, space again, started", cluster, NODE)) {
      AcknowledgedRecords load = faults.load();
      disk.fill();
      // The free space in the files' allocated pages is used up first.
      Await.until(() -> load.retries() > 0, "the producer receives errors and retries");
      cluster.node(NODE).kill();
      disk.free();
      cluster.start(NODE);
      faults.finish(FaultCase.STARTS);
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void diskFullForAWhile() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    SmallDisk disk = CLUSTER.assumeSmallDisk(NODE);
    try (FaultCase faults = FaultCase.begin("one node: disk full for 3 s", cluster, NODE)) {
      AcknowledgedRecords load = faults.load();
      disk.fill();
      Await.until(() -> load.retries() > 0, "the producer receives errors and retries");
      TimeUnit.SECONDS.sleep(3);
      disk.free();
      faults.finish(Duration.ofSeconds(3));
    }
  }

  /**
   * A flipped bit loses only its batch, and consumers get an error for it. There is no other
   * replica to repair from.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("extended")
  void aBitFlips(boolean inActiveSegment) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    String name =
        inActiveSegment
            ? "one node: kill -9 and a bit flipped in the active segment"
            : "one node: a bit flipped in a sealed segment";
    LoadRate pace = inActiveSegment ? PACE : SEGMENTS;
    try (FaultCase faults = FaultCase.begin(name, cluster, NODE, pace, Map.of())) {
      AcknowledgedRecords load = faults.load();
      TopicPartition corrupt = faults.partition(0);
      ReplicaFiles files = cluster.replica(NODE, corrupt);
      Path segment;
      if (inActiveSegment) {
        // The journal would restore the batch, so the middle of the segment must not be in it.
        cluster.configure(
            ConfigResource.Type.TOPIC, corrupt.topic(), Map.of("durability", "replicated"));
        faults.awaitProgress();
        Path active = files.segments().getLast();
        long journaledBytes = Files.size(active);
        Await.until(() -> Files.size(active) > 2 * journaledBytes, "half of the segment is new");
        cluster.node(NODE).kill();
        segment = files.segments().getLast();
      } else {
        Await.until(() -> files.sealedSegments().size() > 1, "a segment is sealed");
        assertThat(cluster.node(NODE).terminate()).isIn(0, 143);
        segment = files.sealedSegments().getFirst();
      }
      CorruptedRange corruption = ReplicaFiles.corrupt(segment);
      cluster.start(NODE);
      faults.awaitProgress();
      load.close();

      Map<Long, Long> expected = load.acknowledgedIn(0);
      expected
          .keySet()
          .removeIf(
              offset -> offset >= corruption.baseOffset() && offset < corruption.nextOffset());
      SeenRecords seen = readAround(cluster, corrupt, corruption);
      List<String> violations = seen.violations(expected, "acknowledged");
      String gap =
          "reader: offset %d after %d"
              .formatted(corruption.nextOffset(), corruption.baseOffset() - 1);
      assertThat(violations).contains(gap);
      violations.remove(gap);
      InvariantViolation.assertNone(name, violations);
      for (int partition = 1; partition < FaultCase.PARTITIONS; partition++) {
        InvariantViolation.assertNone(name, load.violationsIn(partition));
      }
      FaultReport.add(name, load.longestGap(), load);
    }
  }

  /** Reads a partition and skips the corrupt batch, whose fetch is rejected. */
  private static SeenRecords readAround(
      FaultCluster cluster, TopicPartition partition, CorruptedRange corruption) throws Exception {
    SeenRecords seen = new SeenRecords("reader");
    long end = cluster.highWatermark(partition);
    boolean[] rejected = {false};
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            cluster.access().with(Map.of()), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      Await.until(
          () -> {
            try {
              for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
                seen.see(record.offset(), AcknowledgedRecords.numberOf(record.value()));
              }
            } catch (KafkaException invalid) {
              assertThat(consumer.position(partition)).isEqualTo(corruption.baseOffset());
              consumer.seek(partition, corruption.nextOffset());
              rejected[0] = true;
            }
            return consumer.position(partition) >= end;
          },
          "the rest of the partition is read");
    }
    assertThat(rejected[0]).as("the corrupt batch is rejected").isTrue();
    return seen;
  }
}
