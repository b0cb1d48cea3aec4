package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that a node retains the latest value of every key when it is repeatedly killed with
 * SIGKILL during compaction. The log is compared with a model of the acknowledged records.
 */
@Timeout(240)
@Tag("extended")
@Seeded
class KillDuringCompactionIT {

  private static final int KILLS = 3;
  private static final int KEYS = 200;
  private static final int MAX_TRIES = 20;
  private static final Duration COMPACTION_WAIT = Duration.ofSeconds(5);
  private static final int RECORDS_A_WRITE = 4_000;
  private static final TopicPartition PARTITION = new TopicPartition("table", 0);

  @TempDir Path data;

  @Test
  void newestValueOfEveryKeySurvives() throws Exception {
    long seed = Seeds.single();
    Random random = new Random(seed);
    Map<String, String> model = new HashMap<>();
    // Throttle compaction, so that one write is usually enough to catch it in progress.
    try (NodeProcess node =
        NodeProcesses.start(
            data, "log.cleaner.backoff.ms=20", "log.cleaner.io.max.bytes.per.second=4000000")) {
      createTable(node);
      for (int incarnation = 0; incarnation < KILLS; incarnation++) {
        boolean compacting = false;
        for (int tries = 0; tries < MAX_TRIES && !compacting; tries++) {
          write(node, random, incarnation + "-" + tries, model);
          compacting = pauseDuringCompaction(node, random);
        }
        assertThat(compacting)
            .as("compaction in progress, incarnation %d, seed %d", incarnation, seed)
            .isTrue();
        node.kill();
        node.start();
        InvariantViolation.assertNone(
            "life %d, seed %d".formatted(incarnation, seed), differences(model, read(node)));
      }
      assertThat(node.output()).doesNotContain("offline").doesNotContain("Failed to compact");
    }
  }

  private static void createTable(NodeProcess node) throws Exception {
    try (Admin admin =
        Admin.create(Map.<String, Object>of("bootstrap.servers", node.bootstrap()))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(PARTITION.topic(), 1, (short) 1)
                      .configs(
                          Map.of(
                              "cleanup.policy", "compact",
                              "segment.bytes", "1048576",
                              "min.cleanable.dirty.ratio", "0.01",
                              "file.delete.delay.ms", "100"))))
          .all()
          .get();
    }
  }

  private static void write(NodeProcess node, Random random, String part, Map<String, String> model)
      throws Exception {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", node.bootstrap());
    properties.put("linger.ms", "5");
    List<Future<?>> sent = new ArrayList<>();
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < RECORDS_A_WRITE; i++) {
        String key = "key-" + random.nextInt(KEYS);
        boolean delete = random.nextInt(10) == 0;
        String value = delete ? null : part + "-" + i + "x".repeat(1_000);
        sent.add(producer.send(new ProducerRecord<>(PARTITION.topic(), key, value)));
        if (delete) {
          model.remove(key);
        } else {
          model.put(key, value);
        }
      }
    }
    for (Future<?> future : sent) {
      future.get();
    }
  }

  /**
   * Pauses the node at a random point of a compaction. Returns false if no compaction was in
   * progress; the node then keeps running, and the caller must write more to trigger the next one.
   */
  private boolean pauseDuringCompaction(NodeProcess node, Random random) throws Exception {
    try {
      Await.await("a compaction")
          .pollInterval(Duration.ofMillis(1))
          .atMost(COMPACTION_WAIT)
          .until(() -> compactionFiles() > 0);
    } catch (ConditionTimeoutException _) {
      return false;
    }
    LockSupport.parkNanos(random.nextLong(Duration.ofMillis(300).toNanos()));
    node.pause();
    if (compactionFiles() > 0) {
      return true;
    }
    node.resume();
    return false;
  }

  /** Returns the number of files that a compaction is writing or swapping in. */
  private long compactionFiles() throws IOException {
    try (Stream<Path> files = Files.list(data.resolve("partitions").resolve(PARTITION + ""))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".cleaned"))
          .count();
    } catch (NoSuchFileException notYet) {
      return 0;
    }
  }

  private static List<String> differences(Map<String, String> model, Map<String, String> found) {
    Set<String> keys = new TreeSet<>(model.keySet());
    keys.addAll(found.keySet());
    return keys.stream()
        .filter(key -> !Objects.equals(model.get(key), found.get(key)))
        .map(key -> "%s is %.20s, was %.20s".formatted(key, found.get(key), model.get(key)))
        .toList();
  }

  private static Map<String, String> read(NodeProcess node) {
    Properties properties = new Properties();
    properties.put("bootstrap.servers", node.bootstrap());
    Map<String, String> newest = new HashMap<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(PARTITION));
      consumer.seekToBeginning(List.of(PARTITION));
      long end = consumer.endOffsets(List.of(PARTITION)).get(PARTITION);
      while (consumer.position(PARTITION) < end) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
          if (record.value() == null) {
            newest.remove(record.key());
          } else {
            newest.put(record.key(), record.value());
          }
        }
      }
    }
    return newest;
  }
}
