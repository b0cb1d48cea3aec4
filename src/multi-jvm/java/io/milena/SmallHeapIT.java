package io.milena;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a node whose heap is too small for all requested partitions. */
@Timeout(300)
class SmallHeapIT {

  @TempDir Path directory;

  static NodeProcess node(Path directory, String heap) throws Exception {
    Path flags = Files.writeString(directory.resolve("heap"), "-Xms" + heap + " -Xmx" + heap);
    NodeProcess.Location location =
        new NodeProcess.Location(
            "127.0.0.1",
            FreePorts.next(),
            List.of("bash", "-c", "exec \"${@/#-Xmx*/@" + flags + "}\"", "bash"));
    return NodeProcesses.create(
        directory.resolve("data"), location, directory.resolve("output"), List.of());
  }

  @Test
  @Tag("extended")
  void rejectsPartitionsBeyondHeapCapacityAndKeepsServing() throws Exception {
    try (NodeProcess node = node(directory, "32m")) {
      node.start();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
        create(admin, "first", 300);
        create(admin, "second", 300);
        assertThatThrownBy(() -> create(admin, "third", 1_000))
            .hasCauseInstanceOf(PolicyViolationException.class)
            .hasMessageContainingAll("Node 1 has no capacity for 1000 more", "MILENA_HEAP=64m");
        assertThatThrownBy(() ->
                admin
                    .createPartitions(Map.of("first", NewPartitions.increaseTo(2_000)))
                    .all()
                    .get())
            .hasCauseInstanceOf(PolicyViolationException.class);
        create(admin, "small", 1);
      }
      assertThat(sendAndRead(node, "before")).containsExactly("before");
      node.kill();
      node.start();
      assertThat(sendAndRead(node, "after")).containsExactly("after");
      assertThat(node.output()).doesNotContain("ERROR");
    }
  }

  /** Clients can create any number of groups, and each is retained for days. */
  @Test
  @Tag("extended")
  void rejectsGroupsBeyondHeapCapacityAndServesExistingOnes() throws Exception {
    try (NodeProcess node = node(directory, "40m")) {
      node.start();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()))) {
        create(admin, "small", 1);
        assertThat(sendAndRead(node, "before")).containsExactly("before");
        int groups = 0;
        while (commits(admin, "x".repeat(1_000) + groups)) {
          groups++;
        }
        assertThat(groups).isGreaterThan(50);
        Await.until(
            () -> node.output().contains("the node's heap is nearly full"),
            "the node logs a warning");
        assertThat(sendAndRead(node, "after")).containsExactly("after");
        node.kill();
        node.start();
        assertThat(sendAndRead(node, "again")).containsExactly("again");
      }
    }
  }

  private static boolean commits(Admin admin, String group) throws InterruptedException {
    try {
      admin
          .alterConsumerGroupOffsets(
              group,
              Map.of(new TopicPartition("small", 0), new OffsetAndMetadata(1)),
              new AlterConsumerGroupOffsetsOptions().timeoutMs(5_000))
          .all()
          .get();
      return true;
    } catch (ExecutionException e) {
      return false;
    }
  }

  @Test
  void reportsAtStartupThatHeapIsTooSmallForAnyPartition() throws Exception {
    try (NodeProcess node = node(directory, "20m")) {
      assertThatThrownBy(node::start).hasMessageContaining("too small for a node");
    }
  }

  private static void create(Admin admin, String topic, int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
  }

  /**
   * Produces a value and reads with a consumer group, whose offsets need partitions of their own.
   */
  static List<String> sendAndRead(NodeProcess node, String value) throws Exception {
    try (KafkaProducer<String, String> producer =
            new KafkaProducer<>(
                Map.<String, Object>of("bootstrap.servers", node.bootstrap()),
                new StringSerializer(),
                new StringSerializer());
        KafkaConsumer<String, String> consumer =
            new KafkaConsumer<>(
                Map.<String, Object>of(
                    "bootstrap.servers",
                    node.bootstrap(),
                    "group.id",
                    "readers",
                    "auto.offset.reset",
                    "earliest"),
                new StringDeserializer(),
                new StringDeserializer())) {
      producer.send(new ProducerRecord<>("small", value)).get();
      consumer.subscribe(List.of("small"));
      var records = consumer.poll(Duration.ofSeconds(1));
      while (records.isEmpty()) {
        records = consumer.poll(Duration.ofSeconds(1));
      }
      consumer.commitSync();
      return records.records(new TopicPartition("small", 0)).stream()
          .map(ConsumerRecord::value)
          .toList();
    }
  }
}
