package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Moves traffic from three Kafka brokers to three nodes and back, and kills leaders on both sides.
 */
@Tag("link")
@Isolated
@Timeout(1200)
class MigrationFaultsIT {

  private static final int PARTITIONS = 3;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final AtomicInteger rounds = new AtomicInteger();

  @Test
  void everyRecordOffsetAndGroupPositionMatches(@TempDir Path directory) throws Throwable {
    try (KafkaCluster kafka = new KafkaCluster(directory.resolve("kafka"), "broker", 3);
        NodeCluster milena = new NodeCluster(directory.resolve("migration"));
        LinkedCluster source = new LinkedCluster(kafka.bootstrap());
        LinkedCluster mirror = new LinkedCluster(milena.bootstrap())) {
      kafka.startWithRaft("PLAINTEXT", Map.of());
      milena.start();
      Await.until(
          () -> source.admin.describeCluster().nodes().get().size() == 3,
          "three brokers",
          TIMEOUT.toNanos());
      source.create("plain", PARTITIONS, Map.of());
      source.create("transactional", PARTITIONS, Map.of());
      source.create(
          "compacted",
          PARTITIONS,
          Map.of(
              "cleanup.policy",
              "compact",
              "segment.ms",
              "1000",
              "min.cleanable.dirty.ratio",
              "0.01"));

      underLoad(
          source,
          () -> {
            Await.until(
                () -> rounds.get() * PARTITIONS > source.records("compacted").size() + 10,
                "Kafka has compacted",
                TIMEOUT.toNanos());
            mirror.link(0, "create old --topics .* --from " + kafka.bootstrap());
            killLeaders(kafka, source, milena, mirror);
          });
      mirror.link(0, "promote old --producers-stopped --topics plain");
      mirror.link(0, "promote old --producers-stopped");
      assertEqual(source, mirror);

      mirror.link(0, "reverse old");
      underLoad(mirror, () -> killLeaders(kafka, source, milena, mirror));
      mirror.link(0, "reverse old --finish");
      assertEqual(source, mirror);
      underLoad(source, () -> {});
    }
  }

  private void killLeaders(
      KafkaCluster kafka, LinkedCluster source, NodeCluster milena, LinkedCluster mirror)
      throws Exception {
    awaitRounds();
    milena.nodes.get(partitions(mirror).getFirst().leader().id()).kill();
    awaitRounds();
    int broker = partitions(source).getFirst().leader().id();
    kafka.kill(broker);
    milena.start();
    Await.await("Kafka fences the broker")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> partitions(source).getFirst().isr().size() < 3);
    kafka.start(broker);
    for (LinkedCluster side : List.of(source, mirror)) {
      Await.await("full ISRs")
          .atMost(TIMEOUT)
          .pollInterval(Duration.ofMillis(500))
          .until(() -> partitions(side).stream().allMatch(each -> each.isr().size() == 3));
    }
  }

  private static List<TopicPartitionInfo> partitions(LinkedCluster side) throws Exception {
    return side.admin
        .describeTopics(List.of("transactional"))
        .allTopicNames()
        .get()
        .get("transactional")
        .partitions();
  }

  private void awaitRounds() {
    int target = rounds.get() + 15;
    Await.until(() -> rounds.get() >= target, "more traffic", TIMEOUT.toNanos());
  }

  private void underLoad(LinkedCluster side, Executable action) throws Throwable {
    AtomicBoolean isDone = new AtomicBoolean();
    FutureTask<Void> load =
        new FutureTask<>(() -> {
          try (var plain = side.producer(Map.of("linger.ms", "150"));
              var transactional = side.transactional("shop")) {
            while (!isDone.get()) {
              writeRound(plain, transactional, rounds.get());
              rounds.incrementAndGet();
            }
          }
          return null;
        });
    Thread.ofPlatform().daemon().start(load);
    try {
      action.execute();
      awaitRounds();
    } finally {
      isDone.set(true);
      load.get();
    }
    side.commit("billing", "plain", rounds.get() - 3);
  }

  /** Every third transaction is aborted. */
  private static void writeRound(
      KafkaProducer<String, String> plain, KafkaProducer<String, String> transactional, int round)
      throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    transactional.beginTransaction();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      sent.add(plain.send(new ProducerRecord<>("plain", partition, null, "" + round)));
      sent.add(
          plain.send(
              new ProducerRecord<>(
                  "compacted",
                  partition,
                  "" + (round % 4 == 0 ? round : round % 5),
                  round % 7 == 0 ? null : "" + round)));
      sent.add(
          transactional.send(new ProducerRecord<>("transactional", partition, null, "" + round)));
    }
    for (Future<RecordMetadata> each : sent) {
      each.get();
    }
    if (round % 3 == 2) {
      transactional.abortTransaction();
    } else {
      transactional.commitTransaction();
    }
  }

  private void assertEqual(LinkedCluster source, LinkedCluster mirror) throws Exception {
    int count = rounds.get();
    assertThat(mirror.read("plain")).hasSize(count * PARTITIONS).isEqualTo(source.read("plain"));
    assertThat(mirror.read("transactional"))
        .hasSize((count - count / 3) * PARTITIONS)
        .isEqualTo(source.read("transactional"));
    assertThat(table(mirror)).isNotEmpty().isEqualTo(table(source));
    assertThat(mirror.offsets("billing")).isNotEmpty().isEqualTo(source.offsets("billing"));
    mirror.link(0, "verify old");
  }

  private static Map<String, String> table(LinkedCluster side) throws Exception {
    Map<String, String> table = new TreeMap<>();
    side.records("compacted")
        .forEach(record ->
            table.put(record.partition() + "/" + record.key(), LinkedCluster.describe(record)));
    return table;
  }
}
