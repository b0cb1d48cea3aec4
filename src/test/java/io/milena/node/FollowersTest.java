package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how followers respond to clients, with three nodes in separate racks. */
@Timeout(120)
class FollowersTest {

  private static final int FIRST_PRODUCE_WITH_HINTS = 10;
  private static final int FIRST_FETCH_WITH_HINTS = 16;
  private static final int FIRST_LEADER_EPOCH = 0;

  @TempDir static Path directory;
  private static final Map<Integer, TestNode> NODES = new TreeMap<>();

  @BeforeAll
  static void startNodes() {
    for (int number = 1; number <= 3; number++) {
      Map<String, String> settings = new TreeMap<>();
      settings.put("broker.rack", "rack-" + number);
      settings.put(
          "replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
      if (number > 1) {
        settings.put("milena.cluster.join", NODES.get(1).bootstrap());
      }
      NODES.put(number, TestNode.start(directory.resolve("node-" + number), settings));
    }
  }

  @AfterAll
  static void stopNodes() {
    TestNode.closeAll(NODES.values());
  }

  private static void createTopic(Admin admin, String name, Integer... replicas) throws Exception {
    TestNode.createTopics(
        admin, NODES.values(), List.of(new NewTopic(name, Map.of(0, List.of(replicas)))));
    awaitLeader(admin, name, replicas[0]);
  }

  private static void awaitLeader(Admin admin, String topic, int node) throws Exception {
    Await.until(
        () -> {
          Node leader = describe(admin, topic).partitions().getFirst().leader();
          return leader != null && leader.id() == node;
        },
        "node " + node + " leads " + topic);
  }

  private static TopicDescription describe(Admin admin, String topic) throws Exception {
    return admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get(30, TimeUnit.SECONDS)
        .get(topic);
  }

  /** Tests fetching from the closest replica (KIP-392). */
  @Test
  void aConsumerReadsEverythingFromTheFollowerInItsRack() throws Exception {
    List<String> sent = IntStream.range(0, 1_000).mapToObj(i -> i + "x".repeat(1_000)).toList();
    try (Admin admin = NODES.get(1).admin();
        KafkaProducer<String, String> producer = NODES.get(1).producer(Map.of("acks", "all"))) {
      createTopic(admin, "read", 1, 2, 3);
      sent.forEach(value -> producer.send(new ProducerRecord<>("read", value)));
    }
    List<String> read = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        NODES.get(1).consumer(Map.of("client.rack", "rack-3"))) {
      consumer.assign(List.of(new TopicPartition("read", 0)));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return read.size() >= sent.size();
          },
          "all records");
      assertThat(read).isEqualTo(sent);
      Map<String, Double> bytes = bytesByNode(consumer);
      assertThat(bytes.remove("node-3")).isGreaterThan(1_000_000);
      assertThat(bytes.values()).as("of other nodes").allMatch(each -> each < 10_000);
    }
  }

  private static Map<String, Double> bytesByNode(KafkaConsumer<?, ?> consumer) {
    Map<String, Double> bytes = new TreeMap<>();
    consumer
        .metrics()
        .forEach((name, metric) -> {
          String node = name.tags().get("node-id");
          if (node != null && name.name().equals("incoming-byte-total")) {
            bytes.put(node, (Double) metric.metricValue());
          }
        });
    return bytes;
  }

  /** With KIP-951, the client does not need to refresh its metadata first. */
  @Test
  void formerLeaderReturnsNewLeaderHint() throws Exception {
    TopicPartition partition = new TopicPartition("moved", 0);
    Uuid topicId;
    try (Admin admin = NODES.get(1).admin()) {
      createTopic(admin, partition.topic(), 1, 2);
      topicId = describe(admin, partition.topic()).topicId();
      admin
          .alterPartitionReassignments(
              Map.of(partition, Optional.of(new NewPartitionReassignment(List.of(2, 1)))))
          .all()
          .get(30, TimeUnit.SECONDS);
      admin
          .electLeaders(ElectionType.PREFERRED, Set.of(partition))
          .partitions()
          .get(30, TimeUnit.SECONDS);
      awaitLeader(admin, partition.topic(), 2);
    }
    URI address = URI.create("kafka://" + NODES.get(2).bootstrap());
    Node leader = new Node(2, address.getHost(), address.getPort(), "rack-2");

    // Another node may have reported the new leader, and node 1 may learn of it slightly later.
    Await.until(
        () -> {
          var response = fetchFromNode1(topicId).responses().getFirst().partitions().getFirst();
          return response.errorCode() == Errors.FENCED_LEADER_EPOCH.code()
              && response.currentLeader().leaderId() == leader.id();
        },
        "node 1 sends consumers to node 2");
    FetchResponseData fetched = fetchFromNode1(topicId);
    int epoch =
        fetched.responses().getFirst().partitions().getFirst().currentLeader().leaderEpoch();
    assertThat(epoch).isGreaterThan(FIRST_LEADER_EPOCH);
    assertThat(fetched.nodeEndpoints())
        .extracting(each -> new Node(each.nodeId(), each.host(), each.port(), each.rack()))
        .containsExactly(leader);

    ProduceResponseData produced = produceToNode1(partition.topic());
    var rejected = produced.responses().iterator().next().partitionResponses().getFirst();
    assertThat(Errors.forCode(rejected.errorCode())).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(rejected.currentLeader().leaderId()).isEqualTo(leader.id());
    assertThat(rejected.currentLeader().leaderEpoch()).isEqualTo(epoch);
    assertThat(produced.nodeEndpoints())
        .extracting(each -> new Node(each.nodeId(), each.host(), each.port(), each.rack()))
        .containsExactly(leader);
  }

  /** Fetches from node 1 with the partition's initial leader epoch. */
  private static FetchResponseData fetchFromNode1(Uuid topicId) throws IOException {
    FetchPartition partition =
        new FetchPartition()
            .setPartition(0)
            .setCurrentLeaderEpoch(FIRST_LEADER_EPOCH)
            .setPartitionMaxBytes(1 << 20);
    FetchTopic topic = new FetchTopic().setTopicId(topicId).setPartitions(List.of(partition));
    return queryNode1(
        ApiKeys.FETCH,
        FIRST_FETCH_WITH_HINTS,
        new FetchRequestData().setTopics(List.of(topic)),
        new FetchResponseData());
  }

  private static ProduceResponseData produceToNode1(String topic) throws IOException {
    MemoryRecords records =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[10]));
    TopicProduceDataCollection topics = new TopicProduceDataCollection();
    topics.add(
        new TopicProduceData()
            .setName(topic)
            .setPartitionData(List.of(new PartitionProduceData().setIndex(0).setRecords(records))));
    return queryNode1(
        ApiKeys.PRODUCE,
        FIRST_PRODUCE_WITH_HINTS,
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs(5_000).setTopicData(topics),
        new ProduceResponseData());
  }

  private static <T extends ApiMessage> T queryNode1(
      ApiKeys api, int version, ApiMessage request, T response) throws IOException {
    int port = URI.create("kafka://" + NODES.get(1).bootstrap()).getPort();
    try (WireClient client = new WireClient(port)) {
      client.send(WireClient.frame(api, version, 1, request));
      return client.receive(api, version, 1, response);
    }
  }
}
