package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotEnoughReplicasAfterAppendException;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.internals.Topic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Grows a cluster with the default replication settings from one broker to three, under load. */
@Tag("extended")
@Timeout(300)
class GrowingClusterTest {

  private static final String TOPIC = "orders";
  private static final List<TopicPartition> PARTITIONS =
      IntStream.range(0, 4).mapToObj(index -> new TopicPartition(TOPIC, index)).toList();
  private static final List<String> TOPICS =
      List.of(
          TOPIC,
          Topic.GROUP_METADATA_TOPIC_NAME,
          Topic.TRANSACTION_STATE_TOPIC_NAME,
          SchemaValidation.TOPIC);

  @TempDir Path directory;

  private final Map<Integer, TestNode> nodes = new ConcurrentHashMap<>();
  private final Map<Integer, String> addresses = new HashMap<>();
  private final ExecutorService clients = Executors.newCachedThreadPool();
  private final List<Future<?>> loads = new ArrayList<>();
  private final AtomicBoolean isRunning = new AtomicBoolean(true);
  private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicInteger writes = new AtomicInteger();
  private final AtomicInteger transactions = new AtomicInteger();
  private final AtomicInteger commits = new AtomicInteger();

  @AfterEach
  void stop() {
    isRunning.set(false);
    clients.shutdownNow();
    TestNode.closeAll(List.copyOf(nodes.values()));
  }

  @Test
  void noWriteIsRejectedOrLostAndAllTopicsEndWithThreeReplicas() throws Exception {
    TestNode first = start(1);
    try (Admin admin = first.admin()) {
      var topic = new NewTopic(TOPIC, Optional.of(PARTITIONS.size()), Optional.empty());
      TestNode.createTopics(admin, nodes.values(), List.of(topic));
    }
    registerSchema(first);
    loads.add(clients.submit(() -> write(first)));
    loads.add(clients.submit(() -> transact(first)));
    loads.add(clients.submit(() -> commitOffsets(first)));
    awaitProgress();

    var _ = start(2);
    awaitInSync(2);
    nodes.remove(2).close();
    awaitProgress();
    assertThat(Commands.run(0, "cluster", "--bootstrap", first.bootstrap()))
        .contains("under replicated: " + Topic.TRANSACTION_STATE_TOPIC_NAME)
        .doesNotContain("rejected");
    var _ = start(2);
    awaitInSync(2);

    // The first node is the only voter, so the second one works without a metadata quorum.
    nodes.remove(1).close();
    awaitProgress();
    var _ = start(1);
    awaitInSync(2);

    TestNode third = start(3);
    awaitInSync(3);
    MetadataImage image = third.image();
    assertThat(image.topicsByName()).containsKeys(TOPICS.toArray(String[]::new));
    assertThat(sets(image)).allMatch(set -> minIsr(image, set) == 2);
    isRunning.set(false);
    for (Future<?> load : loads) {
      load.get();
    }
    try (KafkaConsumer<String, String> consumer =
        third.consumer(Map.of("group.id", "readers", "isolation.level", "read_committed"))) {
      TopicPartition partition = PARTITIONS.getFirst();
      assertThat(consumer.committed(Set.of(partition)).get(partition).offset())
          .isEqualTo(commits.get());
      readAcknowledged(consumer);
    }
  }

  private TestNode start(int id) throws IOException {
    addresses.putIfAbsent(id, "127.0.0.1:" + FreePorts.next());
    Map<String, String> settings = new HashMap<>();
    settings.put("listeners", "PLAINTEXT://" + addresses.get(id));
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("default.replication.factor", TestNode.UNSET);
    settings.put("min.insync.replicas", TestNode.UNSET);
    settings.put("auto.replica.rebalance.enable", TestNode.UNSET);
    if (id > 1) {
      settings.put("milena.cluster.join", addresses.get(1));
    }
    nodes.put(id, TestNode.start(directory.resolve("node" + id), settings));
    return nodes.get(id);
  }

  private static void registerSchema(TestNode node) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(node.http() + "/subjects/names/versions"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString("{\"schema\":\"\\\"string\\\"\"}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(request, HttpResponse.BodyHandlers.ofString()).body())
          .contains("\"id\":1");
    }
  }

  private void awaitInSync(int replicas) {
    awaitWhileWritable(
        () ->
            nodes.values().stream()
                .flatMap(node -> sets(node.image()).stream())
                .allMatch(set -> set.isr().size() == replicas && !set.isReassigning()),
        replicas + " replicas are in sync");
    awaitProgress();
  }

  private void awaitProgress() {
    for (AtomicInteger count : List.of(writes, transactions, commits)) {
      int before = count.get();
      awaitWhileWritable(() -> count.get() > before + 20, "the load advances");
    }
  }

  /** Coordinators hide NOT_ENOUGH_REPLICAS behind retriable errors, so this checks its cause. */
  private void awaitWhileWritable(Callable<Boolean> condition, String description) {
    Await.until(
        () -> {
          for (Future<?> load : loads) {
            if (load.isDone()) {
              load.get();
            }
          }
          for (TestNode node : nodes.values()) {
            MetadataImage image = node.image();
            assertThat(sets(image))
                .filteredOn(set -> set.leader() != ReplicaSetImage.NO_LEADER)
                .noneMatch(set -> set.isr().size() < minIsr(image, set));
          }
          return condition.call();
        },
        description);
  }

  private static List<ReplicaSetImage> sets(MetadataImage image) {
    return TOPICS.stream()
        .filter(name -> image.topic(name) != null)
        .flatMap(name -> image.topic(name).partitions().stream())
        .map(image::replicaSetOf)
        .toList();
  }

  private static int minIsr(MetadataImage image, ReplicaSetImage set) {
    return set.minInSyncReplicas(ReplicaSetConfigs.minIsr(image, set));
  }

  /** Writes without retries, which would hide a rejection. */
  private Void write(TestNode node) throws Exception {
    try (KafkaProducer<String, String> producer =
        node.producer(Map.of("acks", "all", "retries", "0", "enable.idempotence", "false"))) {
      for (int number = 0; isRunning.get(); number++) {
        ProducerRecord<String, String> record = record("plain", number);
        try {
          producer.send(record).get();
          acknowledged.add(record.value());
          writes.incrementAndGet();
        } catch (ExecutionException failure) { // A leader change also fails a request.
          assertThat(failure.getCause())
              .isNotInstanceOfAny(
                  NotEnoughReplicasException.class, NotEnoughReplicasAfterAppendException.class);
        }
      }
    }
    return null;
  }

  private Void transact(TestNode node) throws Exception {
    try (KafkaProducer<String, String> producer =
        node.producer(Map.of("transactional.id", "billing"))) {
      producer.initTransactions();
      while (isRunning.get()) {
        ProducerRecord<String, String> record = record("transaction", transactions.get());
        producer.beginTransaction();
        // Otherwise, Kafka's client can send the commit before the transaction's only batch.
        producer.send(record).get();
        producer.commitTransaction();
        acknowledged.add(record.value());
        transactions.incrementAndGet();
      }
    }
    return null;
  }

  private void commitOffsets(TestNode node) {
    try (KafkaConsumer<String, String> consumer = node.consumer(Map.of("group.id", "readers"))) {
      while (isRunning.get()) {
        consumer.commitSync(
            Map.of(PARTITIONS.getFirst(), new OffsetAndMetadata(commits.get() + 1)));
        commits.incrementAndGet();
      }
    }
  }

  private static ProducerRecord<String, String> record(String kind, int number) {
    return new ProducerRecord<>(TOPIC, number % PARTITIONS.size(), null, kind + number);
  }

  private void readAcknowledged(KafkaConsumer<String, String> consumer) {
    Set<String> values = new HashSet<>();
    consumer.assign(PARTITIONS);
    consumer.seekToBeginning(PARTITIONS);
    Await.until(
        () -> {
          consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
          return values.containsAll(acknowledged);
        },
        "every acknowledged record is read");
  }
}
