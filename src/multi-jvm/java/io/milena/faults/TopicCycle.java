package io.milena.faults;

import io.milena.ClientAccess;
import io.milena.node.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Creates a topic with a producer and a group, uses them, and deletes them again. */
final class TopicCycle {

  private static final int PARTITIONS = 6;
  private static final int RECORDS = 300;
  private static final Duration POLL = Duration.ofMillis(100);

  private TopicCycle() {}

  /** Writes a new topic in a transaction, reads it with a new group, and deletes both. */
  static void run(FaultCluster cluster, int cycle) throws Exception {
    String name = "cycle-" + cycle;
    ClientAccess access = cluster.access();
    cluster.create(
        new NewTopic(name, PARTITIONS, (short) 3)
            .configs(
                Map.of(
                    "cleanup.policy",
                    cycle % 2 == 0 ? "delete" : "compact",
                    "file.delete.delay.ms",
                    "1000")));
    // The transactional ID is reused, because a coordinator must remember each one for a week.
    try (var producer =
        new KafkaProducer<>(
            access.with(
                Map.of(
                    "client.id",
                    name,
                    "transactional.id",
                    "endurance",
                    "compression.type",
                    "zstd")),
            new StringSerializer(),
            new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(name, "key-" + i, "x".repeat(1_000)));
      }
      producer.commitTransaction();
    }
    if (cycle % 3 == 0) {
      readWithShareGroup(cluster, name);
    } else {
      readWithConsumerGroup(access, name, cycle % 3 == 1 ? "classic" : "consumer");
    }
    awaitDeleted(cluster, () -> cluster.admin().deleteConsumerGroups(List.of(name)).all());
    awaitDeleted(cluster, () -> cluster.admin().deleteTopics(List.of(name)).all());
  }

  private static void readWithShareGroup(FaultCluster cluster, String name) throws Exception {
    cluster.configureGroup(name, Map.of("share.auto.offset.reset", "earliest"));
    try (var worker =
        new KafkaShareConsumer<>(
            cluster.access().with(Map.of("group.id", name)),
            new StringDeserializer(),
            new StringDeserializer())) {
      worker.subscribe(List.of(name));
      awaitRecords(() -> worker.poll(POLL).count());
    }
  }

  private static void readWithConsumerGroup(ClientAccess access, String name, String protocol) {
    try (var consumer =
        new KafkaConsumer<>(
            access.with(
                Map.of(
                    "group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest")),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(name));
      awaitRecords(() -> consumer.poll(POLL).count());
    }
  }

  private static void awaitRecords(IntSupplier poll) {
    AtomicInteger count = new AtomicInteger();
    Await.until(
        () -> count.addAndGet(poll.getAsInt()) >= RECORDS, "the group has read all records");
  }

  /**
   * Repeats a deletion until it succeeds, or finds that an attempt that timed out has succeeded.
   */
  static void awaitDeleted(FaultCluster cluster, Supplier<KafkaFuture<Void>> deletion)
      throws Exception {
    cluster.await(
        () -> {
          try {
            deletion.get().get();
            return true;
          } catch (ExecutionException failure) {
            return failure.getCause() instanceof GroupIdNotFoundException
                || failure.getCause() instanceof UnknownTopicOrPartitionException;
          }
        },
        "a deletion");
  }
}
