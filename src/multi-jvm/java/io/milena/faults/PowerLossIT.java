package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.faults.FaultCluster.Disks;
import io.milena.node.Await;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * All nodes lose power while transactions are written to a topic with {@code durability=fsync}, and
 * all other topics have {@code replicated}. Each transaction writes its number to every partition
 * and commits it as a group's offset.
 */
@Timeout(600)
@Isolated
@Tag("extended")
class PowerLossIT {

  private static final int PARTITIONS = 3;
  private static final int TRANSACTIONS_MIN = 50;
  private static final int RECORDS = 200;

  @Nested
  class OneNode {
    @RegisterExtension static final FaultExtension CLUSTER = unflushedByDefault(1);

    @Test
    void acknowledgedTransactionsAndSchemasSurvive() throws Exception {
      CLUSTER.assumePowerCuts();
      losePowerAndVerify(CLUSTER.cluster(), "orders");
    }

    @Test
    @Tag(WHOLE_LIST)
    void acknowledgedRecordsSurviveWithFlushMessagesOfOne() throws Exception {
      CLUSTER.assumePowerCuts();
      FaultCluster cluster = CLUSTER.cluster();
      TopicPartition partition = new TopicPartition("flushed", 0);
      cluster.createTopic(partition.topic(), 1, 1, Map.of("flush.messages", "1"));

      var producer =
          new KafkaProducer<>(
              cluster.access().with(Map.of()), new IntegerSerializer(), new IntegerSerializer());
      try {
        for (int number : upTo(RECORDS)) {
          producer.send(new ProducerRecord<>(partition.topic(), number)).get();
        }
        cluster.cutPower();
      } finally {
        producer.close(Duration.ZERO);
      }
      cluster.restorePower();
      cluster.startAll();
      cluster.awaitHealed(partition.topic());
      assertThat(read(cluster, partition, cluster.awaitNothingOpen(partition.topic())))
          .isEqualTo(upTo(RECORDS));
    }
  }

  @Nested
  @Tag(WHOLE_LIST)
  class ThreeNodes {
    @RegisterExtension static final FaultExtension CLUSTER = unflushedByDefault(3);

    @RepeatedTest(3)
    void acknowledgedTransactionsAndSchemasSurvive(RepetitionInfo round) throws Exception {
      CLUSTER.assumePowerCuts();
      losePowerAndVerify(CLUSTER.cluster(), "orders" + round.getCurrentRepetition());
    }
  }

  private static FaultExtension unflushedByDefault(int size) {
    return new FaultExtension(size, Disks.LOOP, true)
        .preparing(node -> node.setting("log.durability=replicated"));
  }

  private static void losePowerAndVerify(FaultCluster cluster, String topic) throws Exception {
    String defaultTopic = topic + "-default";
    cluster.createTopic(topic, PARTITIONS, 1, Map.of("durability", "fsync"));
    cluster.createTopic(defaultTopic, 1, cluster.size(), Map.of());
    TopicPartition input = new TopicPartition(defaultTopic, 0);
    AtomicInteger acknowledged = new AtomicInteger();
    KafkaProducer<Integer, Integer> producer = producer(cluster, topic);
    int schemaId;
    try {
      ConsumerGroupMetadata group;
      try (var consumer = consumer(cluster, Map.of("group.id", topic))) {
        group = consumer.groupMetadata();
      }
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(() -> {
            for (int number = 1; ; number++) {
              producer.beginTransaction();
              for (int partition = 0; partition < PARTITIONS; partition++) {
                producer.send(new ProducerRecord<>(topic, partition, null, number));
              }
              producer.send(new ProducerRecord<>(defaultTopic, number));
              producer.sendOffsetsToTransaction(
                  Map.of(input, new OffsetAndMetadata(number)), group);
              producer.commitTransaction();
              acknowledged.set(number);
            }
          });
      Await.until(
          () -> load.isDone() || acknowledged.get() >= TRANSACTIONS_MIN, "transactions commit");
      load.getNow(null);
      schemaId = registerSchema(cluster, topic + "Before");
      cluster.cutPower();
    } finally {
      producer.close(Duration.ZERO);
    }
    cluster.restorePower();
    cluster.startAll();
    cluster.awaitHealed(topic);
    producer(cluster, topic).close(); // This aborts the transaction that was open, if any.

    Map<TopicPartition, Long> ends = cluster.awaitNothingOpen(topic);
    int committed = read(cluster, new TopicPartition(topic, 0), ends).size();
    List<String> violations = new ArrayList<>();
    if (committed < acknowledged.get()) {
      violations.add(committed + " of " + acknowledged + " acknowledged transactions survived");
    }
    for (TopicPartition partition : ends.keySet()) {
      List<Integer> numbers = read(cluster, partition, ends);
      if (!numbers.equals(upTo(committed))) {
        violations.add(partition + " should have 1 to " + committed + ", but has " + numbers);
      }
    }
    List<Integer> numbers = read(cluster, input, cluster.awaitNothingOpen(defaultTopic));
    if (!numbers.containsAll(upTo(acknowledged.get()))) {
      violations.add(input + " should have 1 to " + acknowledged + ", but has " + numbers);
    }
    OffsetAndMetadata offset =
        cluster
            .admin()
            .listConsumerGroupOffsets(
                topic, new ListConsumerGroupOffsetsOptions().requireStable(true).timeoutMs(60_000))
            .partitionsToOffsetAndMetadata()
            .get(60, TimeUnit.SECONDS)
            .get(input);
    if (offset == null || offset.offset() != committed) {
      violations.add("The committed offset should be " + committed + ", but is " + offset);
    }
    if (registerSchema(cluster, topic + "After") <= schemaId) {
      violations.add("Schema ID " + schemaId + " was assigned again");
    }
    InvariantViolation.assertNone("After the power failure", violations);
  }

  private static List<Integer> upTo(int last) {
    return IntStream.rangeClosed(1, last).boxed().toList();
  }

  private static KafkaProducer<Integer, Integer> producer(FaultCluster cluster, String id) {
    var producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of("transactional.id", id, "linger.ms", "0")),
            new IntegerSerializer(),
            new IntegerSerializer());
    producer.initTransactions();
    return producer;
  }

  private static KafkaConsumer<Integer, Integer> consumer(
      FaultCluster cluster, Map<String, String> settings) {
    return new KafkaConsumer<>(
        cluster.access().with(settings), new IntegerDeserializer(), new IntegerDeserializer());
  }

  private static List<Integer> read(
      FaultCluster cluster, TopicPartition partition, Map<TopicPartition, Long> ends)
      throws Exception {
    List<Integer> numbers = new ArrayList<>();
    var settings = Map.of("isolation.level", "read_committed", "fetch.max.wait.ms", "20");
    try (var consumer = consumer(cluster, settings)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> numbers.add(record.value()));
            return consumer.position(partition) >= ends.get(partition);
          },
          "the consumer reaches the end of " + partition);
    }
    return numbers;
  }

  private static int registerSchema(FaultCluster cluster, String name) throws Exception {
    String body =
        """
        {"schema": "{\\"type\\": \\"enum\\", \\"name\\": \\"%s\\", \\"symbols\\": [\\"A\\"]}"}\
        """
            .formatted(name);
    HttpRequest request =
        cluster
            .access()
            .request(cluster.node(1).http() + "/subjects/" + name + "/versions")
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    AtomicReference<HttpResponse<String>> response = new AtomicReference<>();
    try (HttpClient http = cluster.access().httpClient()) {
      Await.until(
          () -> {
            response.set(http.send(request, HttpResponse.BodyHandlers.ofString()));
            return response.get().statusCode() < 503;
          },
          "the schema registry is available");
    }
    assertThat(response.get().statusCode()).as(response.get().body()).isEqualTo(200);
    return Integer.parseInt(response.get().body().replaceFirst("(?s).*\"id\"\\D*(\\d+).*", "$1"));
  }
}
