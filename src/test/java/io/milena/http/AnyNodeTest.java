package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that each of three nodes serves data held by the others, even while one node stops. */
@Timeout(240)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class AnyNodeTest {

  private static final String JSON = "application/vnd.kafka.json.v2+json";

  @TempDir static Path directory;
  private static final Map<Integer, TestNode> nodes = new TreeMap<>();
  private static final Map<Integer, HttpClients> clients = new HashMap<>();

  @BeforeAll
  static void start() throws Exception {
    start(1, Map.of());
    start(2, Map.of("milena.cluster.join", nodes.get(1).bootstrap()));
    start(3, Map.of("milena.cluster.join", nodes.get(1).bootstrap()));
    try (Admin admin = nodes.get(1).admin()) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == 3, "three nodes are there");
      // A partition on each node alone, and one on the first two.
      TestNode.createTopics(
          admin,
          nodes.values(),
          List.of(
              new NewTopic("single", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3))),
              new NewTopic("double", Map.of(0, List.of(1, 2))),
              new NewTopic("whole", Map.of(0, List.of(1), 1, List.of(2), 2, List.of(3)))));
    }
    for (HttpClients each : clients.values()) {
      Await.until(
          () -> each.get("/topics").body().contains("\"double\",\"single\",\"whole\""),
          "every node knows the topics");
    }
  }

  private static void start(int number, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(more);
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("offsets.topic.replication.factor", "3");
    // One node coordinates all transactions: those of the others are coordinated elsewhere.
    settings.put("transaction.state.log.num.partitions", "1");
    TestNode node = TestNode.start(directory.resolve("node-" + number), settings);
    nodes.put(number, node);
    clients.put(number, new HttpClients(node.http()));
  }

  @AfterAll
  static void stop() {
    clients.values().forEach(HttpClients::close);
    TestNode.closeAll(nodes.values());
  }

  private static JsonNode json(HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isIn(200, 201);
    return Responses.JSON.readTree(response.body());
  }

  private static long produce(int node, String topic, int partition, String value)
      throws Exception {
    String body = "{\"records\":[{\"value\":\"%s\"}]}".formatted(value);
    JsonNode response =
        json(
            clients
                .get(node)
                .send("POST", "/topics/%s/partitions/%d".formatted(topic, partition), JSON, body));
    JsonNode offset = response.path("offsets").path(0).path("offset");
    assertThat(offset.isIntegralNumber()).as(response.toString()).isTrue();
    return offset.asLong();
  }

  @Test
  @Order(1)
  void everyNodeProducesToAndConsumesFromEveryPartition() throws Exception {
    List<String> sent = new ArrayList<>();
    for (int node = 1; node <= 3; node++) {
      for (int partition = 0; partition < 3; partition++) {
        sent.add("%d to %d".formatted(node, partition));
        assertThat(produce(node, "single", partition, sent.getLast())).isEqualTo(node - 1);
      }
    }
    for (HttpClients each : clients.values()) {
      List<String> received = new ArrayList<>();
      String stream = "/stream?topics=single&from=earliest&follow=false&value=json";
      for (String line : each.get(stream).body().lines().toList()) {
        received.add(Responses.JSON.readTree(line).path("value").asText());
      }
      assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
      assertThat(each.get(stream.replace("earliest", "1")).body().lines()).hasSize(6);
      // Partition 1 ends before the position, so it is not the log that the reader had read.
      assertThat(each.get(stream + "&position=single:0=3,1=9,2=2").body().lines()).hasSize(4);
      assertThat(each.get("/topics/single/partitions/1/offsets").body())
          .isEqualTo("{\"beginning_offset\":0,\"end_offset\":3}");
    }
  }

  @Test
  @Order(2)
  void segmentsAreReadWhereTheyAre() throws Exception {
    try (HttpClient follower =
        HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build()) {
      String path = "/log/single/1/batches?from=1&to=2";
      byte[] direct = clients.get(2).bytes(clients.get(2).request(path)).body();
      assertThat(direct).isNotEmpty();
      HttpResponse<String> redirect = clients.get(1).get(path);
      assertThat(redirect.statusCode()).isEqualTo(307);
      assertThat(redirect.headers().firstValue("Location")).contains(nodes.get(2).http() + path);
      HttpResponse<byte[]> followed =
          follower.send(
              clients.get(3).request(path).build(), HttpResponse.BodyHandlers.ofByteArray());
      assertThat(followed.body()).isEqualTo(direct);
    }
    assertThat(clients.get(1).get("/log/single/7/segments").statusCode()).isEqualTo(404);
  }

  @Test
  @Order(3)
  void groupsAreServedWhereverTheyAreCoordinated() throws Exception {
    String v2 = "application/vnd.kafka.v2+json";
    for (int node = 1; node <= 3; node++) {
      HttpClients client = clients.get(node);
      String group = "group-" + node;
      JsonNode instance =
          json(
              client.send(
                  "POST",
                  "/consumers/" + group,
                  v2,
                  "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}"));
      String path = URI.create(instance.path("base_uri").asText()).getPath();
      assertThat(
              client
                  .send("POST", path + "/subscription", v2, "{\"topics\":[\"single\"]}")
                  .statusCode())
          .isEqualTo(204);
      Set<String> received = new java.util.HashSet<>();
      Await.until(
          () -> {
            json(client.get(path + "/records?timeout=1000"))
                .forEach(each -> received.add(each.path("value").asText()));
            return received.size() == 9;
          },
          "all records of the three partitions");
      assertThat(client.send("POST", path + "/offsets", v2, "").statusCode()).isEqualTo(200);
      assertThat(client.send("DELETE", path, v2, "").statusCode()).isEqualTo(204);
    }
    String groups =
        "/v3/clusters/"
            + json(clients.get(1).get("/v3/clusters")).findPath("cluster_id").asText()
            + "/consumer-groups";
    for (HttpClients each : clients.values()) {
      Set<String> listed =
          json(each.get(groups)).findValues("consumer_group_id").stream()
              .map(JsonNode::asText)
              .collect(Collectors.toSet());
      assertThat(listed).contains("group-1", "group-2", "group-3");
      assertThat(json(each.get(groups + "/group-2/lag-summary")).path("total_lag").asInt())
          .isZero();
    }
  }

  @Test
  @Order(4)
  void reportsGroupLagOnceRegardlessOfLeader() throws Exception {
    List<String> expected = new ArrayList<>();
    try (Admin admin = nodes.get(1).admin()) {
      for (int i = 0; i < 6; i++) {
        Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
        for (int partition = 0; partition < 3; partition++) {
          committed.put(new TopicPartition("single", partition), new OffsetAndMetadata(partition));
          expected.add("late-%d %d %d.0".formatted(i, partition, 3 - partition));
        }
        admin.alterConsumerGroupOffsets("late-" + i, committed).all().get(60, TimeUnit.SECONDS);
      }
    }
    List<String> reported = new ArrayList<>();
    Await.until(
        () -> {
          reported.clear();
          reported.addAll(lags("milena_group_lag_records"));
          return reported.size() >= expected.size();
        },
        "the lag of every partition is reported");
    assertThat(reported).containsExactlyInAnyOrderElementsOf(expected);
    assertThat(lags("milena_group_lag_seconds"))
        .hasSize(expected.size())
        .noneMatch(lag -> lag.endsWith(" 0.0"));
  }

  @Test
  @Order(5)
  void aTransactionAtAnyNodeIsWrittenToAll() throws Exception {
    String record = "{\"topic\":\"whole\",\"partition\":%d,\"value\":\"%d\"}";
    for (int node = 1; node <= 3; node++) {
      int value = node;
      List<String> records =
          IntStream.range(0, 3).mapToObj(i -> record.formatted(i, value)).toList();
      String body = "{\"records\":%s,\"group\":\"whole-%d\",\"position\":\"single:2=%d\"}";
      json(
          clients
              .get(node)
              .send(
                  "POST",
                  "/transactions",
                  "application/json",
                  body.formatted(records, node, node)));
    }
    String stream = "/stream?topics=whole&from=earliest&follow=false&isolation=read_committed";
    for (HttpClients each : clients.values()) {
      Await.until(() -> each.get(stream).body().lines().count() == 9, "all is committed");
    }
    try (Admin admin = nodes.get(1).admin()) {
      for (int node = 1; node <= 3; node++) {
        assertThat(
                admin
                    .listConsumerGroupOffsets("whole-" + node)
                    .partitionsToOffsetAndMetadata()
                    .get(60, TimeUnit.SECONDS))
            .isEqualTo(
                Map.of(
                    new TopicPartition("single", 2),
                    new OffsetAndMetadata(node, Optional.empty(), "")));
      }
    }
  }

  /**
   * Returns the group, partition and value of each lag metric of the late groups, from all nodes.
   */
  private static List<String> lags(String metric) throws Exception {
    Pattern sample =
        Pattern.compile(metric + "\\{group=\"(late-.)\",partition=\"(.)\",topic=\"single\"} (.*)");
    List<String> lags = new ArrayList<>();
    for (int node : nodes.keySet()) {
      Matcher matcher = sample.matcher(clients.get(node).get("/metrics").body());
      while (matcher.find()) {
        lags.add("%s %s %s".formatted(matcher.group(1), matcher.group(2), matcher.group(3)));
      }
    }
    return lags;
  }

  /** Returns a list that receives a stream's values as they arrive. */
  private static List<String> follow(int node, String type) throws Exception {
    return follow(node, type, "double&from=earliest");
  }

  private static List<String> follow(int node, String type, String topics) throws Exception {
    List<String> values = new CopyOnWriteArrayList<>();
    HttpClients client = clients.get(node);
    String path = "/stream?value=json&topics=" + topics;
    if (type.equals("websocket")) {
      client
          .client()
          .newWebSocketBuilder()
          .buildAsync(
              URI.create(nodes.get(node).http().replace("http:", "ws:") + path),
              new WebSocket.Listener() {
                private final StringBuilder text = new StringBuilder();

                @Override
                public @Nullable CompletionStage<?> onText(
                    WebSocket webSocket, CharSequence part, boolean last) {
                  text.append(part);
                  if (last) {
                    add(values, text.toString());
                    text.setLength(0);
                  }
                  webSocket.request(1);
                  return null;
                }
              })
          .get(60, TimeUnit.SECONDS);
      return values;
    }
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(nodes.get(node).http() + path));
    BufferedReader reader =
        new BufferedReader(
            new InputStreamReader(
                client.open(request.header("Accept", type)).body(), StandardCharsets.UTF_8));
    Thread.ofVirtual()
        .start(() -> {
          try (reader) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
              if (line.startsWith("data:") || line.startsWith("{")) {
                add(values, line.substring(line.indexOf('{')));
              }
            }
          } catch (IOException ended) {
            // The values received so far are still valid.
          }
        });
    return values;
  }

  private static void add(List<String> values, String json) {
    try {
      values.add(Responses.JSON.readTree(json).path("value").asText());
    } catch (IOException wrong) {
      throw new AssertionError(json, wrong);
    }
  }

  @Test
  @Order(6)
  void streamsContinueWithoutGapOrDuplicateWhenLeaderStops() throws Exception {
    // Node 3 has no replica; node 2 has the other one.
    List<List<String>> streams =
        List.of(
            follow(3, "text/event-stream"),
            follow(3, "application/x-ndjson"),
            follow(3, "websocket"),
            follow(2, "text/event-stream"));
    for (int i = 0; i < 50; i++) {
      assertThat(produce(3, "double", 0, "value-" + i)).isEqualTo(i);
    }
    for (List<String> each : streams) {
      Await.until(() -> each.size() >= 50, "the first records");
    }
    Thread stopping = Thread.ofVirtual().start(() -> nodes.remove(1).close());
    for (int i = 50; i < 150; i++) {
      // No record is rejected or written twice.
      assertThat(produce(i % 2 == 0 ? 3 : 2, "double", 0, "value-" + i)).isEqualTo(i);
    }
    stopping.join();
    for (int i = 150; i < 200; i++) {
      assertThat(produce(2, "double", 0, "value-" + i)).isEqualTo(i);
    }
    List<String> all = IntStream.range(0, 200).mapToObj(i -> "value-" + i).toList();
    for (int i = 0; i < streams.size(); i++) {
      List<String> received = streams.get(i);
      Await.until(() -> received.size() >= 200, "the last record of stream " + i);
      assertThat(received).as("stream %d", i).isEqualTo(all);
    }
  }

  @Test
  @Order(7)
  void aPartitionWithoutALeaderHoldsUpNoOther() throws Exception {
    HttpClients third = clients.get(3);
    Await.until(
        () -> third.get("/topics/single/partitions/0").body().contains("\"leader\":-1"),
        "the node of partition 0 has gone");
    JsonNode page = json(third.get("/records?topic=single&position=single:0=2,1=2,2=2&limit=3"));
    assertThat(page.get("unavailable_partitions")).hasToString("[0]");
    assertThat(page.get("records")).hasSize(3);
    assertThat(page.get("next").asText()).as("it keeps its place").contains(":0=2,");
    String v2 = "application/vnd.kafka.v2+json";
    String consumer = "/consumers/patient/instances/one";
    third.send("POST", "/consumers/patient", v2, "{\"name\":\"one\",\"format\":\"json\"}");
    String partition = "{\"topic\":\"single\",\"partition\":%d%s}";
    List<String> all = IntStream.range(0, 3).mapToObj(i -> partition.formatted(i, "")).toList();
    assertThat(
            third
                .send("POST", consumer + "/assignments", v2, "{\"partitions\":" + all + "}")
                .statusCode())
        .isEqualTo(204);
    String first = partition.formatted(0, ",\"offset\":0");
    third.send("POST", consumer + "/positions", v2, "{\"offsets\":[" + first + "]}");
    Set<String> polled = new java.util.HashSet<>();
    List<String> streamed = follow(3, "application/x-ndjson", "single&position=single:0=0,1=0,2=0");
    for (int i = 0; i < 3; i++) {
      List<String> sent = List.of("remote " + i, "local " + i);
      var _ = produce(3, "single", 1, sent.getFirst());
      var _ = produce(3, "single", 2, sent.getLast());
      Await.until(
          () -> {
            json(third.get(consumer + "/records?timeout=1000"))
                .forEach(each -> polled.add(each.path("value").asText()));
            return polled.containsAll(sent);
          },
          "the consumer has " + sent);
      Await.until(() -> streamed.containsAll(sent), "the stream has " + sent);
    }
    // The other nodes report the lag of groups that the lost node coordinated.
    Await.until(
        () ->
            lags("milena_group_lag_records").stream()
                    .filter(lag -> lag.matches("late-. [12] .*"))
                    .count()
                == 12,
        "the lags in partitions that have a leader");
  }
}
