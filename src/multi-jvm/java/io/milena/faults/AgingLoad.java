package io.milena.faults;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import io.milena.node.Await;
import java.io.DataInputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The events of one simulated day of {@link AgingIT}, and the records that they leave behind. */
final class AgingLoad implements AutoCloseable {

  /** The shortest duration of a day. State expires after a minute, which is thus about a week. */
  static final Duration DAY = Duration.ofSeconds(8);

  /** Shortens every retention time and maintenance interval of a node. */
  static final List<String> NODE_SETTINGS =
      List.of(
          "offsets.retention.minutes=1",
          "offsets.retention.check.interval.ms=4000",
          "producer.id.expiration.ms=60000",
          "transactional.id.expiration.ms=60000",
          "transaction.remove.expired.transaction.cleanup.interval.ms=4000",
          "log.retention.check.interval.ms=4000",
          "log.segment.delete.delay.ms=1000",
          "log.cleaner.backoff.ms=4000",
          "log.cleaner.delete.retention.ms=8000",
          "offsets.topic.segment.bytes=1048576",
          "transaction.state.log.segment.bytes=1048576",
          "milena.journal.segment-bytes=1048576",
          "group.initial.rebalance.delay.ms=0");

  // The topics that last for the whole test.
  private static final String INDEXED = "indexed";
  private static final String ROLLING = "rolling";
  private static final String COMPACTED = "compacted";
  private static final String TRANSACTIONS = "transactions";
  private static final String VISITED = "visited";

  private static final List<String> MOVING =
      List.of(
          INDEXED,
          ROLLING,
          COMPACTED,
          TRANSACTIONS,
          VISITED,
          Topic.GROUP_METADATA_TOPIC_NAME,
          Topic.TRANSACTION_STATE_TOPIC_NAME);

  private static final int INDEXED_PARTITIONS = 32;
  private static final int PARTITIONS = 4;

  // The events of one day.

  /** After 365 days, this exceeds the 262,144 index entries of a full segment of 1 GiB. */
  private static final int BATCHES_PER_PARTITION = 720;

  private static final int ROLLS_PER_PARTITION = 24;
  private static final int KEYS = 200;
  private static final int ABORTS = 50;
  private static final int TOPICS = 9;
  private static final int PRODUCERS = 20;
  private static final int GROUPS = 50;
  private static final int CONNECTIONS_PER_NODE = 200;
  private static final int CONFIG_CHANGES = 128;
  private static final int LEADER_MOVES = 2;

  private static final int TIMEOUT_SECONDS = 240;

  private interface Activity {
    void run(int day) throws Exception;
  }

  private final FaultCluster cluster;
  private final ExecutorService threads = Executors.newCachedThreadPool();

  /** Sends each record in a batch of its own. */
  private final KafkaProducer<String, String> producer;

  private int days;

  AgingLoad(FaultCluster cluster) throws Exception {
    this.cluster = cluster;
    create(INDEXED, INDEXED_PARTITIONS, Map.of("index.interval.bytes", "1"));
    create(ROLLING, PARTITIONS, Map.of("internal.segment.bytes", "1500", "retention.ms", "60000"));
    create(
        COMPACTED,
        PARTITIONS,
        Map.of("cleanup.policy", "compact", "segment.ms", Long.toString(DAY.toMillis())));
    create(TRANSACTIONS, PARTITIONS, Map.of());
    create(VISITED, PARTITIONS, Map.of());
    producer = newProducer(Map.of("batch.size", "0"));
  }

  private void create(String topic, int partitions, Map<String, String> configs) throws Exception {
    cluster.create(new NewTopic(topic, partitions, (short) 3).configs(configs));
    cluster.awaitHealed(topic);
  }

  private KafkaProducer<String, String> newProducer(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("delivery.timeout.ms", Integer.toString(TIMEOUT_SECONDS * 1000));
    return new KafkaProducer<>(
        cluster.access().with(all), new StringSerializer(), new StringSerializer());
  }

  /** Returns what has happened so far, by kind of event. */
  List<String> counts() {
    return List.of(
        "%,d index entries in the active segment of each of %d partitions"
            .formatted(days * BATCHES_PER_PARTITION, INDEXED_PARTITIONS),
        "%,d segments rolled on each node".formatted(days * ROLLS_PER_PARTITION * PARTITIONS),
        "%,d keys of a compacted topic created and deleted".formatted(days * KEYS),
        "%,d transactions aborted, each in %d partitions".formatted(days * ABORTS, PARTITIONS),
        "%,d topics created and deleted".formatted(days * (TOPICS + 1)),
        "%,d producers".formatted(days * (PRODUCERS + 2)),
        "%,d groups".formatted(days * (GROUPS + 1)),
        "%,d further connections to each node".formatted(days * CONNECTIONS_PER_NODE),
        "%,d changes of a topic's settings".formatted(days * CONFIG_CHANGES),
        "%,d moves of the leaders of a topic".formatted(days * LEADER_MOVES));
  }

  /** Runs the activities of the next day concurrently, and then moves some leaders. */
  void runDay() throws Exception {
    int day = days;
    List<Callable<Boolean>> tasks = new ArrayList<>();
    for (Activity activity :
        List.<Activity>of(
            this::growIndexes,
            this::rollSegments,
            this::replaceKeys,
            this::abortTransactions,
            this::replaceTopics,
            this::abandonProducers,
            this::abandonGroups,
            this::openConnections,
            this::changeSettings,
            number -> TopicCycle.run(cluster, number))) {
      tasks.add(() -> {
        activity.run(day);
        return true;
      });
    }
    for (Future<Boolean> task : threads.invokeAll(tasks)) {
      task.get();
    }
    for (int move = day * LEADER_MOVES; move < (day + 1) * LEADER_MOVES; move++) {
      List<Integer> replicas = new ArrayList<>(cluster.ids());
      Collections.rotate(replicas, move);
      cluster.assignAndElect(MOVING.get(move % MOVING.size()), replicas);
    }
    days++;
  }

  /** The value of each record is its offset. */
  private void growIndexes(int day) throws Exception {
    List<ProducerRecord<String, String>> records = new ArrayList<>();
    for (int i = 0; i < BATCHES_PER_PARTITION; i++) {
      String value = Integer.toString(day * BATCHES_PER_PARTITION + i);
      records.addAll(inEachPartition(INDEXED, INDEXED_PARTITIONS, value));
    }
    send(producer, records);
  }

  /** Each record needs a segment of its own, and begins with its offset. */
  private void rollSegments(int day) throws Exception {
    for (int i = 0; i < ROLLS_PER_PARTITION; i++) {
      send(producer, inEachPartition(ROLLING, PARTITIONS, padded(day * ROLLS_PER_PARTITION + i)));
    }
  }

  private static String padded(long offset) {
    return offset + " ".repeat(1_000);
  }

  private void replaceKeys(int day) throws Exception {
    List<ProducerRecord<String, String>> records = new ArrayList<>();
    keysOf(day - 1)
        .keySet()
        .forEach(key -> records.add(new ProducerRecord<>(COMPACTED, key, null)));
    keysOf(day).forEach((key, value) -> records.add(new ProducerRecord<>(COMPACTED, key, value)));
    send(producer, records);
  }

  private static Map<String, String> keysOf(int day) {
    Map<String, String> values = new HashMap<>();
    IntStream.range(0, KEYS).forEach(key -> values.put(day + "/" + key, "day " + day));
    return values;
  }

  /** Nothing deletes these records, so the aborted transactions accumulate. */
  private void abortTransactions(int day) throws Exception {
    try (var transactional =
        newProducer(Map.of("transactional.id", "day-" + day, "linger.ms", "0"))) {
      transactional.initTransactions();
      for (int i = 0; i < ABORTS; i++) {
        transactional.beginTransaction();
        send(transactional, inEachPartition(TRANSACTIONS, PARTITIONS, "aborted"));
        transactional.abortTransaction();
      }
      transactional.beginTransaction();
      send(transactional, inEachPartition(TRANSACTIONS, PARTITIONS, Integer.toString(day)));
      transactional.commitTransaction();
    }
  }

  private void replaceTopics(int day) throws Exception {
    for (int i = 0; i < TOPICS; i++) {
      cluster.create(new NewTopic(day + "-topic-" + i, 1, (short) 3));
      String old = (day - 1) + "-topic-" + i;
      TopicCycle.awaitDeleted(cluster, () -> cluster.admin().deleteTopics(List.of(old)).all());
    }
  }

  private void abandonProducers(int day) throws Exception {
    for (int i = 0; i < PRODUCERS; i++) {
      try (var visitor = newProducer(Map.of("client.id", day + "-producer-" + i))) {
        send(visitor, inEachPartition(VISITED, PARTITIONS, "visit"));
      }
    }
  }

  private void abandonGroups(int day) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    partitionsOf(INDEXED, INDEXED_PARTITIONS)
        .forEach(partition -> offsets.put(partition, new OffsetAndMetadata(day)));
    for (int i = 0; i < GROUPS; i++) {
      String group = day + "-group-" + i;
      cluster.await(
          () -> cluster.admin().alterConsumerGroupOffsets(group, offsets).all().get() == null,
          "the offsets of " + group);
    }
  }

  /** Each connection reports a client software that the node has not seen before. */
  private void openConnections(int day) throws Exception {
    for (Node node : cluster.admin().describeCluster().nodes().get()) {
      for (int i = 0; i < CONNECTIONS_PER_NODE; i++) {
        ApiVersionsRequestData request =
            new ApiVersionsRequestData()
                .setClientSoftwareName("aging")
                .setClientSoftwareVersion(day + "." + i);
        try (Socket socket = new Socket()) {
          socket.connect(new InetSocketAddress(node.host(), node.port()));
          socket.setSoTimeout(TIMEOUT_SECONDS * 1000);
          socket.getOutputStream().write(WireClient.frame(ApiKeys.API_VERSIONS, 3, i, request));
          DataInputStream response = new DataInputStream(socket.getInputStream());
          response.skipNBytes(response.readInt());
        }
      }
    }
  }

  /** These changes make the metadata quorum take a snapshot and shorten its journal every week. */
  private void changeSettings(int day) throws Exception {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, VISITED);
    for (int i = 0; i < CONFIG_CHANGES; i++) {
      int unknownNode = 100_000 + day * CONFIG_CHANGES + i;
      List<String> replicas =
          IntStream.range(0, 350).mapToObj(partition -> partition + ":" + unknownNode).toList();
      AlterConfigOp change =
          new AlterConfigOp(
              new ConfigEntry("leader.replication.throttled.replicas", String.join(",", replicas)),
              AlterConfigOp.OpType.SET);
      cluster.await(
          () ->
              cluster.admin().incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get()
                  == null,
          "a change of the settings of " + VISITED);
    }
  }

  private static List<ProducerRecord<String, String>> inEachPartition(
      String topic, int partitions, String value) {
    return IntStream.range(0, partitions)
        .mapToObj(partition -> new ProducerRecord<String, String>(topic, partition, null, value))
        .toList();
  }

  private static List<TopicPartition> partitionsOf(String topic, int partitions) {
    return IntStream.range(0, partitions).mapToObj(id -> new TopicPartition(topic, id)).toList();
  }

  /** Returns when all records have been acknowledged. */
  private static void send(
      KafkaProducer<String, String> sender, List<ProducerRecord<String, String>> records)
      throws Exception {
    for (Future<RecordMetadata> sent : records.stream().map(sender::send).toList()) {
      sent.get(TIMEOUT_SECONDS, SECONDS);
    }
  }

  /** Waits until every replica of the lasting topics is in sync. */
  void awaitHealed() throws Exception {
    for (String topic : MOVING) {
      cluster.awaitHealed(topic);
    }
  }

  /**
   * Checks that every acknowledged record is present unless it was due for deletion, and that
   * retention and compaction have deleted records.
   */
  void verify() throws Exception {
    assertThat(
            read(
                INDEXED,
                INDEXED_PARTITIONS,
                record -> assertThat(record.value()).isEqualTo(Long.toString(record.offset()))))
        .as("records of %s", INDEXED)
        .isEqualTo((long) days * BATCHES_PER_PARTITION * INDEXED_PARTITIONS);

    assertThat(
            read(
                ROLLING,
                PARTITIONS,
                record -> assertThat(record.value()).isEqualTo(padded(record.offset()))))
        .as("records of %s after retention", ROLLING)
        .isLessThan((long) days * ROLLS_PER_PARTITION * PARTITIONS);
    for (TopicPartition partition : partitionsOf(ROLLING, PARTITIONS)) {
      assertThat(cluster.highWatermark(partition)).isEqualTo((long) days * ROLLS_PER_PARTITION);
    }

    Map<String, String> values = new HashMap<>();
    assertThat(
            read(
                COMPACTED,
                PARTITIONS,
                record -> values.compute(record.key(), (_, _) -> record.value())))
        .as("records of %s after compaction", COMPACTED)
        .isLessThan(2L * days * KEYS);
    assertThat(values).isEqualTo(keysOf(days - 1));

    Map<Integer, List<String>> committed = new HashMap<>();
    var _ =
        read(
            TRANSACTIONS,
            PARTITIONS,
            record ->
                committed
                    .computeIfAbsent(record.partition(), _ -> new ArrayList<>())
                    .add(record.value()));
    assertThat(committed.values())
        .hasSize(PARTITIONS)
        .containsOnly(IntStream.range(0, days).mapToObj(Integer::toString).toList());

    assertThat(read(VISITED, PARTITIONS, _ -> {}))
        .as("records of %s", VISITED)
        .isEqualTo((long) days * PRODUCERS * PARTITIONS);
  }

  /** Passes all committed records of a topic to a check, and returns their number. */
  private long read(String topic, int count, Consumer<ConsumerRecord<String, String>> check) {
    List<TopicPartition> partitions = partitionsOf(topic, count);
    Map<String, String> settings =
        Map.of(
            "isolation.level", "read_committed",
            "auto.offset.reset", "earliest",
            "max.poll.records", "100000");
    long[] records = {0};
    try (var consumer =
        new KafkaConsumer<>(
            cluster.access().with(settings), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(partitions);
      Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
      // The consumer's poll does the waiting.
      Await.await("the end of " + topic)
          .pollInterval(Duration.ZERO)
          .atMost(Duration.ofMinutes(20))
          .until(() -> {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
              check.accept(record);
              records[0]++;
            }
            return partitions.stream().allMatch(each -> consumer.position(each) >= ends.get(each));
          });
    }
    return records[0];
  }

  @Override
  public void close() {
    threads.shutdownNow();
    producer.close(Duration.ZERO);
  }
}
