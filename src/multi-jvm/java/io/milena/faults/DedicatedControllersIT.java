package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.ClientAccess;
import io.milena.ContainerScripts;
import io.milena.NodeProcesses;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Runs Kafka's usual Compose layout, with controllers 1 to 3 and brokers 4 to 6, through failures
 * and restarts.
 */
@Tag(FaultExtension.WHOLE_LIST)
@Isolated
@Timeout(600)
class DedicatedControllersIT {

  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 6;

  @TempDir Path directory;
  private final SortedMap<Integer, NodeProcess> nodes = new TreeMap<>();
  private final Collection<NodeProcess> controllers = nodes.headMap(4).values();
  private final Collection<NodeProcess> brokers = nodes.tailMap(4).values();
  private final List<String> acknowledged = new ArrayList<>();
  private int sent;

  @BeforeEach
  void configure() throws Exception {
    int first = FreePorts.consecutive(6);
    for (int id = 1; id <= 6; id++) {
      int port = first + id - 1;
      Map<String, String> variables = new HashMap<>();
      variables.put("KAFKA_NODE_ID", Integer.toString(id));
      variables.put("CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw");
      variables.put(
          "KAFKA_CONTROLLER_QUORUM_VOTERS",
          "1@localhost:%d,2@localhost:%d,3@localhost:%d".formatted(first, first + 1, first + 2));
      variables.put("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER");
      variables.put("KAFKA_INTER_BROKER_LISTENER_NAME", "PLAINTEXT");
      variables.put("KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0");
      variables.putAll(
          id <= 3
              ? Map.of(
                  "KAFKA_PROCESS_ROLES",
                  "controller",
                  "KAFKA_LISTENERS",
                  "CONTROLLER://:" + port,
                  "MILENA_HTTP",
                  id == 1 ? "127.0.0.1:0" : "off")
              : brokerVariables(port));
      Path root = Files.createDirectory(directory.resolve("node-" + id));
      ContainerScripts.configure(0, root, variables);
      List<String> settings =
          Utils.loadProps(root.resolve("kafka.properties").toString()).entrySet().stream()
              .map(String::valueOf)
              .toList();
      nodes.put(
          id,
          NodeProcesses.create(
              root.resolve("var/lib/kafka/data"),
              new NodeProcess.Location("localhost", port, List.of()),
              root.resolve("output.txt"),
              settings));
    }
  }

  private static Map<String, String> brokerVariables(int port) throws IOException {
    String listeners =
        "PLAINTEXT://localhost:%d,PLAINTEXT_HOST://localhost:%d".formatted(FreePorts.next(), port);
    return Map.of(
        "KAFKA_PROCESS_ROLES",
        "broker",
        "KAFKA_LISTENERS",
        listeners.replace("localhost", ""),
        "KAFKA_ADVERTISED_LISTENERS",
        listeners,
        "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
        "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT",
        "KAFKA_NUM_PARTITIONS",
        Integer.toString(PARTITIONS),
        "KAFKA_DEFAULT_REPLICATION_FACTOR",
        "3",
        "KAFKA_MIN_INSYNC_REPLICAS",
        "2");
  }

  @AfterEach
  void stop() {
    nodes.values().forEach(NodeProcess::close);
  }

  @Test
  void keepsRecordsThroughFailoverAndRestartsInAnyOrder() throws Exception {
    startBrokersFirst();
    awaitControllersAsVoters();
    produce();
    assertControllersAreHidden();
    assertControllersAreOperable();

    int leader = quorum().leaderId();
    nodes.get(leader).kill();
    nodes.get(4).kill();
    produce();
    replaceController(leader);

    nodes.values().forEach(NodeProcess::kill);
    startBrokersFirst();
    produce();

    nodes.values().forEach(NodeProcess::signalTermination);
    for (NodeProcess node : nodes.values()) {
      node.terminate();
    }
    NodeProcess.startAll(controllers);
    NodeProcess.startAll(brokers);
    produce();
    assertThat(consume()).containsExactlyInAnyOrderElementsOf(acknowledged);
    assertControllersAreHidden();

    nodes.get(1).kill();
    nodes.get(2).kill();
    Await.await("the quorum has no leader")
        .untilAsserted(() ->
            assertThat(Commands.run(4, "cluster", "--bootstrap", bootstrap()))
                .contains("No response from nodes 1, 2"));
  }

  @Test
  void brokersServeWithoutAQuorum() throws Exception {
    startBrokersFirst();
    awaitControllersAsVoters();
    produceInTransaction();
    assertThat(consume()).containsExactlyInAnyOrderElementsOf(acknowledged);
    awaitAllReplicasInSync();

    nodes.get(1).kill();
    nodes.get(2).kill();
    for (String stage :
        List.of("has not followed the metadata quorum", "out of contact for so long")) {
      for (NodeProcess broker : brokers) {
        Await.await(stage)
            .atMost(Duration.ofMinutes(2))
            .until(() -> broker.outputSinceLaunch().contains(stage));
      }
      acknowledged.clear(); // The group has committed its offsets.
      produce();
      produceInTransaction();
      assertThat(consume()).containsExactlyInAnyOrderElementsOf(acknowledged);
    }
    assertLastBrokerServesCommittedRecords();

    NodeProcess.startAll(nodes.values());
    acknowledged.clear();
    produce();
    assertThat(consume()).containsExactlyInAnyOrderElementsOf(acknowledged);
  }

  private void awaitAllReplicasInSync() {
    try (Admin admin = access().admin()) {
      List<String> topics = List.of(TOPIC, "__consumer_offsets", "__transaction_state");
      Await.await("all replicas are in sync")
          .untilAsserted(() ->
              assertThat(admin.describeTopics(topics).allTopicNames().get().values())
                  .flatMap(TopicDescription::partitions)
                  .allMatch(each ->
                      each.isr().size() == 3 && each.replicas().getFirst().equals(each.leader())));
    }
  }

  private void assertLastBrokerServesCommittedRecords() {
    nodes.get(4).kill();
    nodes.get(6).kill();
    try (var consumer =
        new KafkaConsumer<>(
            access().with(Map.of("auto.offset.reset", "earliest")),
            new StringDeserializer(),
            new StringDeserializer())) {
      List<TopicPartition> led =
          consumer.partitionsFor(TOPIC).stream()
              .filter(each -> each.leader().id() == 5)
              .map(each -> new TopicPartition(TOPIC, each.partition()))
              .toList();
      Await.await("the broker no longer claims to know the end of its logs")
          .untilAsserted(
              () -> assertThatThrownBy(() -> consumer.endOffsets(led, Duration.ofSeconds(3))));
      consumer.assign(led);
      Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "records are consumed");
    }
  }

  private void startBrokersFirst() throws Exception {
    for (NodeProcess broker : brokers) {
      broker.launch();
    }
    for (NodeProcess broker : brokers) {
      Await.until(
          () -> broker.outputSinceLaunch().contains("waiting for"),
          "the broker waits for the controllers");
    }
    NodeProcess.startAll(controllers);
    for (NodeProcess broker : brokers) {
      broker.awaitReady();
    }
  }

  private void replaceController(int id) throws Exception {
    Await.await("the controller is fenced")
        .untilAsserted(() ->
            assertThat(Commands.run(0, "cluster", "--bootstrap", bootstrap()))
                .containsPattern(nodes.get(id).bootstrap() + " .* fenced"));
    Commands.run(0, "unregister", Integer.toString(id), "--bootstrap", bootstrap());
    Utils.delete(nodes.get(id).data().toFile());
    NodeProcess.startAll(nodes.values());
    awaitControllersAsVoters();
  }

  private void assertControllersAreHidden() throws Exception {
    try (Admin admin = access().admin()) {
      Await.await("clients see exactly the brokers")
          .untilAsserted(() ->
              assertThat(admin.describeCluster().nodes().get())
                  .map(Node::id)
                  .containsOnly(4, 5, 6));
      Set<String> names =
          admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
      assertThat(admin.describeTopics(names).allTopicNames().get().values())
          .flatMap(TopicDescription::partitions)
          .isNotEmpty()
          .allSatisfy(
              partition -> assertThat(partition.replicas()).map(Node::id).containsOnly(4, 5, 6));
    }
  }

  private void assertControllersAreOperable() throws Exception {
    Await.await("the metadata leader lists the controllers")
        .untilAsserted(() ->
            assertThat(Commands.run(0, "cluster", "--bootstrap", bootstrap()))
                .contains("controller-only nodes: 1, 2, 3"));
    NodeProcess controller = nodes.get(1);
    Files.writeString(controller.data().resolve("milena.pid"), Long.toString(controller.pid()));
    assertThat(Commands.run(0, "status", "--data", controller.data().toString()))
        .containsPattern("role +controller");
    try (HttpClient http = HttpClient.newHttpClient()) {
      for (var expected :
          Map.of("/health/ready", 200, "/health/safe-to-stop", 200, "/metrics", 200, "/topics", 404)
              .entrySet()) {
        HttpRequest request =
            HttpRequest.newBuilder(URI.create("http://" + controller.http() + expected.getKey()))
                .build();
        Await.until(
            () ->
                http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode()
                    == expected.getValue(),
            expected.toString());
      }
    }
  }

  private void awaitControllersAsVoters() {
    Await.await("the controllers vote")
        .untilAsserted(() ->
            assertThat(quorum().voters())
                .map(QuorumInfo.ReplicaState::replicaId)
                .containsOnly(1, 2, 3));
  }

  private QuorumInfo quorum() throws Exception {
    try (Admin admin = access().admin()) {
      return admin.describeMetadataQuorum().quorumInfo().get();
    }
  }

  private void produce() throws Exception {
    try (var producer = producer(Map.of())) {
      sendToEachPartition(producer);
    }
  }

  private void produceInTransaction() throws Exception {
    try (var producer = producer(Map.of("transactional.id", "writer"))) {
      producer.initTransactions();
      producer.beginTransaction();
      sendToEachPartition(producer);
      producer.commitTransaction();
    }
  }

  private KafkaProducer<String, String> producer(Map<String, String> settings) {
    return new KafkaProducer<>(
        access().with(settings), new StringSerializer(), new StringSerializer());
  }

  private void sendToEachPartition(KafkaProducer<String, String> producer) throws Exception {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      String value = "record " + sent++;
      producer.send(new ProducerRecord<>(TOPIC, partition, null, value)).get();
      acknowledged.add(value);
    }
  }

  private List<String> consume() {
    List<String> values = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            access()
                .with(
                    Map.of(
                        "group.id",
                        "readers",
                        "auto.offset.reset",
                        "earliest",
                        "isolation.level",
                        "read_committed")),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.size() >= acknowledged.size();
          },
          "all records are consumed");
    }
    return values;
  }

  private ClientAccess access() {
    return ClientAccess.open(bootstrap());
  }

  private String bootstrap() {
    return nodes.get(5).bootstrap();
  }
}
