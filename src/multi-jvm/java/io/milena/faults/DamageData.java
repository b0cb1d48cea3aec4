package io.milena.faults;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** Writes the data of {@link DamageMatrixIT}, and remembers what clients must find afterwards. */
final class DamageData {

  static final int PARTITIONS = 16;
  static final String PLAIN = "plain";
  static final String COMPACTED = "compacted";
  static final String TRANSACTIONAL = "transactional";
  static final String SCHEMAS = "_schemas";

  /** The topic that is created while node 2 is down. */
  static final String LATE = "late";

  /** Names of groups and transactional IDs, indexed by the partition of their coordinator. */
  static final List<String> COORDINATED =
      IntStream.range(0, PARTITIONS).mapToObj(DamageData::nameIn).toList();

  private static final Map<String, String> SMALL_SEGMENTS =
      Map.of("internal.segment.bytes", "900", "index.interval.bytes", "100");

  /** A committed record. A null value is a tombstone. */
  record Written(String key, @Nullable String value, long timestamp) {}

  private final FaultCluster cluster;
  private final Map<Integer, String> httpAddresses = new HashMap<>();
  private final Map<String, Integer> partitionCounts = new TreeMap<>();
  private final Map<TopicPartition, NavigableMap<Long, Written>> written = new HashMap<>();
  private Map<String, String> answers = Map.of();
  private int step;

  /** Starts in the future, so that a lookup by time never finds a transaction marker. */
  private long timestamp = System.currentTimeMillis() + Duration.ofMinutes(30).toMillis();

  DamageData(FaultCluster cluster) {
    this.cluster = cluster;
  }

  private static String nameIn(int partition) {
    return Stream.iterate(0, i -> i + 1)
        .map(i -> "client-" + i)
        .filter(name -> Utils.abs(name.hashCode()) % PARTITIONS == partition)
        .findFirst()
        .orElseThrow();
  }

  void createTopics() throws Exception {
    for (int id : cluster.ids()) {
      httpAddresses.put(id, cluster.node(id).http());
    }
    for (String topic : List.of(PLAIN, COMPACTED, TRANSACTIONAL)) {
      cluster.createTopic(topic, PARTITIONS);
      partitionCounts.put(topic, PARTITIONS);
    }
    cluster.configure(
        ConfigResource.Type.TOPIC,
        COMPACTED,
        Map.of("cleanup.policy", "compact", "min.cleanable.dirty.ratio", "0.01"));
    writeInternalTopics();
    partitionCounts.put(Topic.GROUP_METADATA_TOPIC_NAME, PARTITIONS);
    partitionCounts.put(Topic.TRANSACTION_STATE_TOPIC_NAME, PARTITIONS);
    partitionCounts.put(SCHEMAS, 1);
    for (String topic : topics()) {
      cluster.configure(ConfigResource.Type.TOPIC, topic, SMALL_SEGMENTS);
    }
  }

  /** Creates a topic and changes a configuration. */
  void changeMetadata() throws Exception {
    var topic =
        new NewTopic(
            LATE,
            Map.of(
                0, List.of(DamageFixture.DAMAGED, DamageFixture.LAGGING, DamageFixture.COMPLETE)));
    cluster.create(topic);
    partitionCounts.put(LATE, 1);
    cluster.configure(ConfigResource.Type.TOPIC, PLAIN, Map.of("retention.ms", "987654321"));
  }

  /** Appends a number of batches to every partition. Every second transaction is aborted. */
  void write(int batches) throws Exception {
    try (var producer = producer(Map.of());
        var transactions = producer(Map.of("transactional.id", "writer"))) {
      transactions.initTransactions();
      for (int i = 0; i < batches; i++) {
        step++;
        send(producer, List.of(PLAIN, COMPACTED, LATE), true);
        transactions.beginTransaction();
        boolean isCommitted = step % 2 == 0;
        send(transactions, List.of(TRANSACTIONAL), isCommitted);
        if (isCommitted) {
          transactions.commitTransaction();
        } else {
          transactions.abortTransaction();
        }
        writeInternalTopics();
      }
    }
    cluster.awaitNothingOpen(TRANSACTIONAL);
  }

  KafkaProducer<String, String> producer(Map<String, String> settings) {
    Map<String, Object> all = cluster.access().with(settings);
    all.put("linger.ms", 10_000); // Each flush writes one batch per partition.
    return new KafkaProducer<>(all, new StringSerializer(), new StringSerializer());
  }

  private void send(
      KafkaProducer<String, String> producer, List<String> topics, boolean isCommitted)
      throws Exception {
    Map<Future<RecordMetadata>, Written> sent = new HashMap<>();
    for (TopicPartition partition : partitions()) {
      if (!topics.contains(partition.topic())) {
        continue;
      }
      // The sizes differ, so that the partitions roll their segments at different offsets.
      String value = partition + " in step " + step + ".".repeat(2 * partition.partition());
      for (Written record :
          List.of(
              new Written("deleted-" + (step - 3), null, timestamp++),
              new Written("deleted-" + step, "old", timestamp++),
              new Written("overwritten", "step " + step, timestamp++),
              new Written("unique-" + step, value, timestamp++))) {
        var toSend =
            new ProducerRecord<>(
                partition.topic(),
                partition.partition(),
                record.timestamp(),
                record.key(),
                record.value());
        sent.put(producer.send(toSend), record);
      }
    }
    producer.flush();
    for (var each : sent.entrySet()) {
      RecordMetadata at = each.getKey().get();
      if (isCommitted) {
        written
            .computeIfAbsent(new TopicPartition(at.topic(), at.partition()), _ -> new TreeMap<>())
            .put(at.offset(), each.getValue());
      }
    }
  }

  /** Commits offsets, raises producer epochs and registers a schema. */
  private void writeInternalTopics() throws Exception {
    var offsets = Map.of(new TopicPartition(PLAIN, step % PARTITIONS), new OffsetAndMetadata(step));
    cluster.await(
        () -> {
          List<KafkaFuture<Void>> results = new ArrayList<>();
          for (String name : COORDINATED) {
            results.add(cluster.admin().alterConsumerGroupOffsets(name, offsets).all());
            results.add(cluster.admin().fenceProducers(List.of(name)).all());
          }
          for (KafkaFuture<Void> result : results) {
            result.get();
          }
          return true;
        },
        "writes to the coordinators");
    String schema = "{\"schema\":\"{'type':'enum','name':'E%d','symbols':['A']}\"}".formatted(step);
    HttpRequest request =
        request(DamageFixture.DAMAGED, "/subjects/subject-" + step + "/versions")
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(schema.replace("'", "\\\"")))
            .build();
    try (HttpClient http = cluster.access().httpClient()) {
      cluster.await(
          () -> http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200,
          "the registration of a schema");
    }
  }

  HttpRequest.Builder request(int node, String path) {
    return cluster.access().request(httpAddresses.get(node) + path);
  }

  /** Stores the responses of the undamaged cluster as the expected ones. */
  void recordAnswers() throws Exception {
    try (var probe = new DamageProbe(cluster.access(), this, List.of(DamageFixture.DAMAGED))) {
      cluster.await(probe::advance, "responses of the undamaged cluster");
      assertThat(probe.wrongAnswers()).isEmpty();
      answers = probe.answers();
    }
  }

  /** Returns the expected response to each request of a {@link DamageProbe}. */
  Map<String, String> answers() {
    return answers;
  }

  List<String> topics() {
    return List.copyOf(partitionCounts.keySet());
  }

  /** Returns the partitions of all topics, including the internal ones. */
  List<TopicPartition> partitions() {
    List<TopicPartition> partitions = new ArrayList<>();
    partitionCounts.forEach((topic, count) ->
        IntStream.range(0, count).forEach(i -> partitions.add(new TopicPartition(topic, i))));
    return partitions;
  }

  /** Returns the committed records of the clients' topics by partition and offset. */
  Map<TopicPartition, NavigableMap<Long, Written>> written() {
    return written;
  }

  /** Returns the committed records of a partition that compaction cannot have removed. */
  NavigableMap<Long, Written> required(TopicPartition partition) {
    NavigableMap<Long, Written> records = new TreeMap<>(written.get(partition));
    if (isCompacted(partition)) {
      Map<String, Long> latest =
          records.keySet().stream()
              .collect(toMap(at -> records.get(at).key(), at -> at, Math::max));
      records.keySet().retainAll(latest.values());
    }
    return records;
  }

  static boolean isCompacted(TopicPartition partition) {
    return partition.topic().equals(COMPACTED) || partition.topic().startsWith("_");
  }
}
