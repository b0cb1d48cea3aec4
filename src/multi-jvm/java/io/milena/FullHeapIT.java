package io.milena;

import static io.milena.GreedyClient.PARTITIONS;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.common.budget.HeapPart;
import io.milena.network.WireClient;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Fills the retained state of three nodes and the budgets that clients can hold, and then stops one
 * node. The others must take over all of its state, and it must start again.
 */
@Tag("extended")
@Timeout(900)
class FullHeapIT {

  private static final int HEAP_MEGABYTES = 96;
  private static final String METADATA = "m".repeat(1_000);
  private static final int REQUESTS_MAX = 100_000;
  private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<NodeProcess> nodes = new ArrayList<>();
  private final List<GreedyClient> clients = new ArrayList<>();
  private final List<Closeable> connections = new ArrayList<>();

  @AfterEach
  void stop() throws IOException {
    nodes.forEach(NodeProcess::close);
    for (Closeable connection : connections) {
      connection.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Serial", "G1"})
  void noNodeExitsWhenOneOfAFullClusterStops(String collector) throws Exception {
    start(collector);
    List<Integer> groups = fillState();
    for (int i = 0; i < nodes.size(); i++) {
      fillBudgets(nodes.get(i), clients.get(i));
    }

    assertThat(nodes.getLast().terminate()).isIn(0, 143);
    clients.removeLast();
    awaitCoordinators(groups);
    assertThat(nodes.subList(0, 2)).allMatch(NodeProcess::isRunning);

    nodes.forEach(NodeProcess::kill);
    NodeProcess.startAll(nodes);
    connect();
    awaitCoordinators(groups);
    for (NodeProcess node : nodes) {
      assertThat(node.isRunning()).isTrue();
      assertThat(node.output()).doesNotContain("OutOfMemoryError", "there is no heap");
    }
  }

  private void start(String collector) throws Exception {
    for (int id = 1; id <= 3; id++) {
      NodeProcess node =
          NodeProcesses.create(
              directory.resolve("node-" + id),
              NodeProcess.Location.onLoopback(),
              directory.resolve("output-" + id),
              List.of(
                  "node.id=" + id,
                  "milena.http=127.0.0.1:0",
                  "offsets.topic.num.partitions=12",
                  "transaction.state.log.num.partitions=12",
                  "max.incremental.fetch.session.cache.slots=100000"));
      if (id > 1) {
        node.setting("milena.cluster.join=" + nodes.getFirst().bootstrap());
      }
      node.heapMegabytes(HEAP_MEGABYTES);
      node.jvm(
          NodeProcesses.thisBuild().withFlags("-XX:-UseSerialGC", "-XX:+Use" + collector + "GC"));
      nodes.add(node);
      node.start();
    }
    Map<String, Object> settings = Map.of("bootstrap.servers", nodes.getFirst().bootstrap());
    try (Admin admin = Admin.create(settings);
        var producer =
            new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      admin
          .createTopics(List.of(topic("wide", PARTITIONS), topic("large", 1), topic("idle", 300)))
          .all()
          .get();
      for (int i = 0; i < 100; i++) {
        producer.send(new ProducerRecord<>("large", "x".repeat(200_000))).get();
      }
      // Looking for the coordinators creates their topics.
      admin.listConsumerGroupOffsets("any").all().get();
      admin.fenceProducers(List.of("any")).all().get();
    }
    connect();
  }

  private static NewTopic topic(String name, int partitions) {
    return new NewTopic(name, partitions, (short) 3);
  }

  private void connect() throws IOException {
    clients.clear();
    for (NodeProcess node : nodes) {
      clients.add(new GreedyClient(node));
    }
    connections.addAll(clients);
  }

  /** Adds each kind of state until it is rejected, and returns the groups that were created. */
  private List<Integer> fillState() throws Exception {
    List<Integer> groups = new ArrayList<>();
    for (int i = 0, rejections = 0; rejections < 30; i++) {
      assertThat(i).isLessThan(REQUESTS_MAX);
      boolean isStored = isAccepted(GreedyClient.commit(i, PARTITIONS, METADATA), 8);
      rejections = isStored ? 0 : rejections + 1;
      if (isStored) {
        groups.add(i);
      }
    }
    assertThat(groups).hasSizeGreaterThan(100);
    fill(4, FullHeapIT::initProducer);
    fill(9, i -> GreedyClient.produce(i, PARTITIONS));
    fill(1, GreedyClient::configure);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.getFirst().bootstrap()))) {
      assertThatThrownBy(() -> admin.createTopics(List.of(topic("more", 5_000))).all().get())
          .hasCauseInstanceOf(PolicyViolationException.class)
          .hasMessageContaining("because of its other state");
    }
    return groups;
  }

  private static ApiMessage initProducer(int number) {
    return new InitProducerIdRequestData()
        .setTransactionalId("t".repeat(900) + number)
        .setTransactionTimeoutMs(60_000);
  }

  private void fill(int version, IntFunction<ApiMessage> requests) throws IOException {
    for (int i = 0, rejections = 0; rejections < 30; i++) {
      assertThat(i).isLessThan(REQUESTS_MAX);
      rejections = isAccepted(requests.apply(i), version) ? 0 : rejections + 1;
    }
  }

  /** Sends a request to the nodes in turn, until one accepts any part of it. */
  private boolean isAccepted(ApiMessage request, int version) throws IOException {
    for (GreedyClient client : clients) {
      if (client.send(request, version).errorCounts().containsKey(Errors.NONE)) {
        return true;
      }
    }
    return false;
  }

  private void fillBudgets(NodeProcess node, GreedyClient client) throws Exception {
    FetchRequestData session = fetch(300, 1).setSessionEpoch(0);
    for (int i = 0; ((FetchResponse) client.send(session, 12)).sessionId() != 0; i++) {
      assertThat(i).isLessThan(REQUESTS_MAX);
    }
    String upload =
        "POST /topics/large HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000\r\n"
            + "Content-Type: application/vnd.kafka.json.v2+json\r\n\r\n"
            + " ".repeat(60_000);
    for (int i = 0; i < 30; i++) {
      hold(node, "GET /stream?topics=large&from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n");
      hold(node, "GET /records?topic=large&limit=100 HTTP/1.1\r\nHost: localhost\r\n\r\n");
      hold(node, upload);
      hold(node, "GET / HTTP/1.1\r\nHost: localhost\r\nIncomplete: " + "x".repeat(8_000));
    }
    // These come from a second tenant, because a tenant that fills this budget must wait.
    int port = URI.create("kafka://" + node.bootstrap()).getPort();
    FetchRequestData waiting = fetch(1, 1_000).setMinBytes(1 << 20).setMaxWaitMs(600_000);
    for (int i = 0; i < 100; i++) {
      WireClient fetcher = new WireClient(port);
      connections.add(fetcher);
      fetcher.send(WireClient.frame(ApiKeys.FETCH, 12, 1, waiting));
    }
    for (HeapPart part :
        List.of(
            HeapPart.FETCH_SESSIONS,
            HeapPart.HTTP_BODIES,
            HeapPart.HTTP_STREAMS,
            HeapPart.REQUESTS)) {
      Await.until(
          () -> node.output().contains("bytes for " + part.description() + " is reached"),
          "a full budget for " + part.description());
    }
  }

  private static FetchRequestData fetch(int partitions, int repetitions) {
    List<FetchPartition> each =
        IntStream.range(0, partitions)
            .mapToObj(index -> new FetchPartition().setPartition(index))
            .toList();
    FetchTopic topic = new FetchTopic().setTopic("idle").setPartitions(each);
    return new FetchRequestData().setTopics(Collections.nCopies(repetitions, topic));
  }

  /** Sends the text to the HTTP port, and never reads the response. */
  private void hold(NodeProcess node, String text) throws IOException {
    URI address = URI.create("http://" + node.http());
    Socket socket = new Socket(address.getHost(), address.getPort());
    connections.add(socket);
    socket.getOutputStream().write(text.getBytes(US_ASCII));
  }

  /** A commit that replaces offsets adds no state, so it succeeds once the group is loaded. */
  private void awaitCoordinators(List<Integer> groups) {
    for (int group : groups) {
      Await.until(
          () -> isAccepted(GreedyClient.commit(group, 1, METADATA), 8),
          "a commit of group " + group,
          TIMEOUT_NANOS);
    }
  }
}
