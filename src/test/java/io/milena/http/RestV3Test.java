package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Version 3 of the REST Proxy API over real sockets, beside a stock Kafka client. */
class RestV3Test {

  private static final String JSON = "application/json";

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static String cluster;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
    http = new HttpClients(node.http());
    JsonNode clusters = json(http.get("/v3/clusters"));
    cluster = "/v3/clusters/" + clusters.path("data").get(0).path("cluster_id").asText();
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  private static JsonNode json(HttpResponse<String> response) throws Exception {
    return Responses.JSON.readTree(response.body());
  }

  private static HttpResponse<String> create(String topic, int partitions) throws Exception {
    return http.send(
        "POST",
        cluster + "/topics",
        JSON,
        "{\"topic_name\":\"%s\",\"partitions_count\":%d,\"configs\":[{\"name\":\"retention.ms\",\"value\":\"3600000\"}]}"
            .formatted(topic, partitions));
  }

  private static List<ConsumerRecord<String, String>> read(String topic, int count) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer = node.consumer(Map.of())) {
      List<TopicPartition> partitions =
          consumer.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList();
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(200)).forEach(records::add);
            return records.size() >= count;
          },
          count + " records");
    }
    return records;
  }

  @Test
  void balancingShowsModesAndRejectsImpossibleChanges() throws Exception {
    create("balanced", 1);
    String mode = "/cluster/nodes/" + node.node().nodeId() + "/mode";
    assertThat(http.send("PUT", mode, JSON, "{\"mode\":\"maintenance\"}").statusCode())
        .isEqualTo(202);
    assertThat(json(http.get("/cluster/balance")).at("/nodes/0/mode").asText())
        .isEqualTo("maintenance");
    assertThat(http.send("PUT", mode, JSON, "{\"mode\":\"active\"}").statusCode()).isEqualTo(202);

    assertThat(http.send("PUT", mode, JSON, "{\"mode\":\"decommissioning\"}").body())
        .contains("add a node first");
    assertThat(http.send("PUT", mode, JSON, "{\"mode\":\"off\"}").statusCode()).isEqualTo(400);
    assertThat(
            http.send("PUT", "/cluster/nodes/99/mode", JSON, "{\"mode\":\"active\"}").statusCode())
        .isEqualTo(404);
    assertThat(
            http.send(
                    "PUT",
                    "/cluster/topics/balanced/replication-factor",
                    JSON,
                    "{\"replication_factor\":2}")
                .body())
        .contains("Only 1 node(s) can hold a replica");
  }

  @Test
  void createsDescribesExpandsAndDeletesTopics() throws Exception {
    HttpResponse<String> created = create("life", 2);
    assertThat(created.statusCode()).isEqualTo(201);
    assertThat(json(created).path("kind").asText()).isEqualTo("KafkaTopic");
    JsonNode topic = json(http.get(cluster + "/topics/life"));
    assertThat(topic.path("partitions_count").asInt()).isEqualTo(2);
    assertThat(topic.path("replication_factor").asInt()).isEqualTo(1);
    assertThat(
            http.get(
                    topic
                        .path("partitions")
                        .path("related")
                        .asText()
                        .substring(node.http().length()))
                .body())
        .contains("KafkaPartitionList")
        .contains("\"partition_id\":1");
    assertThat(
            json(http.get(cluster + "/topics/life/partitions/0/replicas"))
                .path("data")
                .get(0)
                .path("is_leader")
                .asBoolean())
        .isTrue();
    assertThat(
            json(http.send("PATCH", cluster + "/topics/life", JSON, "{\"partitions_count\":3}"))
                .path("partitions_count")
                .asInt())
        .isEqualTo(3);
    HttpResponse<String> again = create("life", 2);
    assertThat(again.statusCode()).isEqualTo(400);
    assertThat(json(again).path("error_code").asInt()).isEqualTo(40002);
    assertThat(http.send("DELETE", cluster + "/topics/life", JSON, "").statusCode()).isEqualTo(204);
    HttpResponse<String> gone = http.get(cluster + "/topics/life");
    assertThat(gone.statusCode()).isEqualTo(404);
    assertThat(json(gone).path("error_code").asInt()).isEqualTo(40403);
    assertThat(http.get("/v3/clusters/other/topics").statusCode()).isEqualTo(404);
    assertThat(create("bad name!", 1).statusCode()).isEqualTo(400);
    assertThat(http.send("POST", cluster + "/topics", JSON, "{not json").statusCode())
        .isEqualTo(400);
  }

  @Test
  void configurationsAreShownAndChanged() throws Exception {
    create("configured", 1);
    String configs = cluster + "/topics/configured/configs";
    JsonNode retention = json(http.get(configs + "/retention.ms"));
    assertThat(retention.path("value").asText()).isEqualTo("3600000");
    assertThat(retention.path("is_default").asBoolean()).isFalse();
    assertThat(
            http.send("PUT", configs + "/retention.ms", JSON, "{\"value\":\"7200000\"}")
                .statusCode())
        .isEqualTo(204);
    assertThat(json(http.get(configs + "/retention.ms")).path("value").asText())
        .isEqualTo("7200000");
    assertThat(
            http.send(
                    "POST",
                    configs + ":alter",
                    JSON,
                    "{\"data\":[{\"name\":\"cleanup.policy\",\"value\":\"compact\"},"
                        + "{\"name\":\"retention.ms\",\"operation\":\"DELETE\"}]}")
                .statusCode())
        .isEqualTo(204);
    assertThat(json(http.get(configs + "/cleanup.policy")).path("value").asText())
        .isEqualTo("compact");
    assertThat(json(http.get(configs + "/retention.ms")).path("is_default").asBoolean()).isTrue();
    assertThat(
            http.send("PUT", configs + "/retention.ms", JSON, "{\"value\":\"soon\"}").statusCode())
        .isEqualTo(400);
    assertThat(http.get(configs + "/no.such").statusCode()).isEqualTo(404);
    assertThat(http.get(cluster + "/brokers/1/configs").body()).contains("KafkaBrokerConfigList");
    assertThat(http.get(cluster + "/broker-configs").statusCode()).isEqualTo(200);
    assertThat(http.get(cluster + "/brokers").body()).contains("\"broker_id\":1");
  }

  @Test
  void aDryRunChangesNoConfiguration() throws Exception {
    create("dry", 1);
    for (String configs : List.of("/topics/dry/configs", "/brokers/1/configs", "/broker-configs")) {
      String name = configs.startsWith("/topics") ? "retention.ms" : "log.retention.ms";
      String one = cluster + configs + "/" + name;
      JsonNode before = json(http.get(one)).path("value");
      String change = "{\"data\":[{\"name\":\"%s\",\"value\":\"%s\"}],\"validate_only\":%s}";
      HttpResponse<String> dry =
          http.send("POST", cluster + configs + ":alter", JSON, change.formatted(name, 4711, true));
      assertThat(dry.statusCode()).isEqualTo(204);
      assertThat(json(http.get(one)).path("value")).as(configs).isEqualTo(before);
      HttpResponse<String> wrong =
          http.send("POST", cluster + configs + ":alter", JSON, change.formatted(name, "x", true));
      assertThat(wrong.statusCode()).isEqualTo(400);
      http.send("POST", cluster + configs + ":alter", JSON, change.formatted(name, 4712, false));
      assertThat(json(http.get(one)).path("value").asText()).isEqualTo("4712");
      http.send("DELETE", one, JSON, "");
    }
  }

  @Test
  void rejectsAndNamesMisspelledOrMistypedFields() throws Exception {
    create("spelt", 1);
    String topics = cluster + "/topics";
    String reset = cluster + "/consumer-groups/spellers/offsets:reset";
    String alter = topics + "/spelt/configs:alter";
    List<List<String>> wrong =
        List.of(
            List.of("POST", topics, "{'topic_name':'x','partition_count':3}", "partition_count;"),
            List.of("POST", topics, "{'topic_name':'x','partitions_count':'many'}", "integer"),
            List.of("POST", topics, "{'topic_name':'x','partitions_count':4294967297}", "integer"),
            List.of(
                "POST", topics, "{'topic_name':'x','configs':[{'nam':'a'}]}", "configs[0].nam;"),
            List.of("PATCH", topics + "/spelt", "{'partitions':3}", "partitions;"),
            List.of("PUT", topics + "/spelt/configs/retention.ms", "{'valeu':'1'}", "valeu;"),
            List.of("POST", alter, "{'data':[],'validate-only':true}", "validate-only;"),
            List.of("POST", reset, "{'to':'latest','topcs':['spelt']}", "topcs; there are dry_run"),
            List.of("POST", reset, "{'to':'latest','dryrun':true}", "dryrun;"),
            List.of("POST", reset, "{'to':'latest','topics':'spelt'}", "topics is \"spelt\""),
            List.of("POST", reset, "{'to':'latest','dry_run':'yes'}", "boolean"),
            List.of(
                "PUT", topics + "/spelt/partitions/0/reassignment", "{'replica':[1]}", "replica;"));
    for (List<String> each : wrong) {
      HttpResponse<String> rejected =
          http.send(each.getFirst(), each.get(1), JSON, each.get(2).replace('\'', '"'));
      assertThat(rejected.statusCode()).as(each.toString()).isIn(400, 422);
      assertThat(json(rejected).path("message").asText()).contains(each.get(3));
    }
    // The REST Proxy accepts these too.
    HttpRequest.BodyPublisher lenient =
        HttpRequest.BodyPublishers.ofString(
            "{\"topic_name\":\"lenient\",\"partitions_count\":\"2\",\"replication_factor\":null,"
                + "\"configs\":[{\"name\":\"retention.ms\",\"value\":3600000}]}");
    assertThat(
            http.bytes(http.request(topics).header("Content-Type", JSON).POST(lenient))
                .statusCode())
        .isEqualTo(201);
    assertThat(json(http.get(topics + "/lenient")).path("partitions_count").asInt()).isEqualTo(2);
  }

  @Test
  void linksUseAddressFromReverseProxy() throws Exception {
    String path = "/v3/clusters";
    List<List<String>> messages =
        List.of(
            List.of("https://events.example:8443", "X-Forwarded-Proto", "https"),
            List.of("https://events.example:8443", "Forwarded", "for=1.2.3.4;proto=https"));
    for (List<String> each : messages) {
      HttpResponse<byte[]> response =
          http.bytes(
              http.request(path)
                  .header("X-Forwarded-Host", "events.example:8443, inner")
                  .header(each.get(1), each.get(2)));
      assertThat(Responses.JSON.readTree(response.body()).path("metadata").path("self").asText())
          .isEqualTo(each.getFirst() + path);
    }
    HttpResponse<byte[]> nonsense =
        http.bytes(
            http.request(path)
                .header("Forwarded", "proto=javascript;host=\"a/b\"")
                .header("X-Forwarded-Proto", "https"));
    assertThat(Responses.JSON.readTree(nonsense.body()).path("metadata").path("self").asText())
        .isEqualTo(node.http() + path);
  }

  @Test
  void aStreamOfRecordsIsWrittenAndEachHasItsReceipt() throws Exception {
    create("written", 3);
    StringBuilder body = new StringBuilder();
    for (int i = 0; i < 300; i++) {
      body.append(
          "{\"key\":{\"type\":\"STRING\",\"data\":\"k%d\"},\"value\":{\"type\":\"JSON\",\"data\":{\"n\":%d}}}\n"
              .formatted(i % 7, i));
    }
    HttpResponse<String> response =
        http.send("POST", cluster + "/topics/written/records", JSON, body.toString());
    assertThat(response.statusCode()).isEqualTo(200);
    List<JsonNode> receipts = new ArrayList<>();
    for (String line : response.body().lines().toList()) {
      receipts.add(Responses.JSON.readTree(line));
    }
    assertThat(receipts).hasSize(300);
    assertThat(receipts).allMatch(each -> each.path("error_code").asInt() == 200);
    List<ConsumerRecord<String, String>> records = read("written", 300);
    assertThat(records).hasSize(300);
    for (int i = 0; i < 300; i++) {
      int partition = receipts.get(i).path("partition_id").asInt();
      long offset = receipts.get(i).path("offset").asLong();
      ConsumerRecord<String, String> record =
          records.stream()
              .filter(each -> each.partition() == partition && each.offset() == offset)
              .findFirst()
              .orElseThrow();
      assertThat(record.value()).isEqualTo("{\"n\":" + i + "}");
      assertThat(record.key()).isEqualTo("k" + i % 7);
    }
  }

  @Test
  void aReceiptComesWhileTheBodyIsStillBeingSent() throws Exception {
    create("open", 1);
    try (Socket socket = http.raw()) {
      HttpClients.write(
          socket,
          "POST "
              + cluster
              + "/topics/open/records HTTP/1.1\r\n"
              + "Host: localhost\r\n"
              + "Content-Type: application/json\r\n"
              + "Transfer-Encoding: chunked\r\n\r\n");
      BufferedReader in =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
      OutputStream out = socket.getOutputStream();
      for (int i = 0; i < 3; i++) {
        String record = "{\"value\":{\"type\":\"STRING\",\"data\":\"v" + i + "\"}}";
        out.write(
            (Integer.toHexString(record.length()) + "\r\n" + record + "\r\n")
                .getBytes(StandardCharsets.ISO_8859_1));
        out.flush();
        String line = in.readLine();
        while (!line.contains("\"offset\":" + i)) {
          line = in.readLine();
        }
      }
    }
  }

  @Test
  void rejectsInvalidRecordsAndWritesOthers() throws Exception {
    create("rejected", 1);
    String records = cluster + "/topics/rejected/records";
    HttpResponse<String> response =
        http.send(
            "POST",
            records,
            JSON,
            "{\"value\":{\"type\":\"BINARY\",\"data\":\"%%%\"}}"
                + "{\"partition_id\":9,\"value\":{\"type\":\"STRING\",\"data\":\"a\"}}"
                + "{\"value\":{\"type\":\"AVRO\",\"data\":1}}"
                + "{\"headers\":[{\"name\":\"h\",\"value\":\"YQ==\"}],\"timestamp\":\"2026-01-01T00:00:00Z\","
                + "\"value\":{\"type\":\"BINARY\",\"data\":\"Yg==\"}}");
    List<Integer> codes = new ArrayList<>();
    for (String line : response.body().lines().toList()) {
      codes.add(Responses.JSON.readTree(line).path("error_code").asInt());
    }
    assertThat(codes).containsExactly(400, 40403, 40401, 200);
    ConsumerRecord<String, String> record = read("rejected", 1).getFirst();
    assertThat(record.value()).isEqualTo("b");
    assertThat(record.timestamp()).isEqualTo(1767225600000L);
    assertThat(new String(record.headers().lastHeader("h").value(), StandardCharsets.UTF_8))
        .isEqualTo("a");
    assertThat(http.send("POST", records, JSON, "this is no JSON").body()).contains("400");
    String truncated = "{\"value\":{\"data\":1}}{\"value\":";
    assertThat(postRecords(records, truncated).lines())
        .satisfiesExactly(
            written -> assertThat(written).contains("\"offset\":1"),
            rejected -> assertThat(rejected).contains("is incomplete").doesNotContain("buffer"));
  }

  @Test
  void rejectsRecordsThatWouldBeAltered() throws Exception {
    create("meant", 1);
    String records = cluster + "/topics/meant/records";
    List<String> wrong =
        List.of(
            "{\"valeu\":{\"data\":1}}",
            "{\"value\":{\"dta\":1}}",
            "{\"value\":{\"type\":\"STRING\"}}",
            "{\"value\":\"text\"}",
            "{\"value\":{\"type\":\"STRING\",\"data\":1}}",
            "{\"value\":{\"type\":\"BINARY\",\"data\":[1]}}",
            "{\"headers\":{\"h\":\"1\"},\"value\":{\"data\":1}}",
            "{\"headers\":[{\"key\":\"h\",\"value\":\"eA==\"}],\"value\":{\"data\":1}}",
            "{\"value\":{\"data\":1},\"value\":{\"data\":2}}",
            "{\"value\":{\"data\":1,\"data\":2}}",
            "{\"headers\":[{\"name\":\"h\",\"name\":\"i\"}],\"value\":{\"data\":1}}");
    String response = postRecords(records, String.join(" ", wrong));
    assertThat(response.lines()).hasSize(wrong.size()).allMatch(each -> each.contains("400"));
    assertThat(response)
        .contains("Unrecognized field: valeu", "duplicate field value", "duplicate field data")
        .contains("data=1 is not a string")
        .contains("data=[1] is not a base64 string");
    String entry = "{\"entries\":[{\"id\":\"a\",\"value\":{\"data\":1e400}}]}";
    for (String body : List.of(entry + entry, entry.replace("entries", "entires"), entry + "x")) {
      assertThat(http.send("POST", records + ":batch", JSON, body).statusCode()).isEqualTo(400);
    }
    assertThat(postRecords(records + ":batch", entry.replace("value", "valeu")))
        .contains("\"failures\":[{\"id\":\"a\",\"error_code\":400");
    String topic = "{\"topic_name\":\"twice\"}";
    assertThat(http.send("POST", cluster + "/topics", JSON, topic + topic).statusCode())
        .isEqualTo(400);
    for (String path : List.of(records, records + ":batch", cluster + "/topics")) {
      for (String type : List.of("text/plain", "application/x-www-form-urlencoded")) {
        assertThat(http.send("POST", path, type, entry).statusCode()).isEqualTo(415);
      }
    }
    assertThat(http.send("POST", records + ":batch", JSON, entry).statusCode()).isEqualTo(207);
    assertThat(postRecords(records, "{\"value\":{\"data\":-1.50}}")).contains("\"offset\":1");
    assertThat(read("meant", 2))
        .extracting(ConsumerRecord::value)
        .containsExactly("1e400", "-1.50");
  }

  /** Posts records without a content type, so the body need not match the OpenAPI document. */
  private static String postRecords(String path, String body) throws Exception {
    HttpResponse<byte[]> response =
        http.bytes(http.request(path).POST(HttpRequest.BodyPublishers.ofString(body)));
    assertThat(response.statusCode()).isIn(200, 207);
    return new String(response.body(), StandardCharsets.UTF_8);
  }

  @Test
  void groupsAndTheirLag() throws Exception {
    create("lagging", 2);
    http.send(
        "POST",
        cluster + "/topics/lagging/records",
        JSON,
        "{\"partition_id\":1,\"value\":{\"type\":\"STRING\",\"data\":\"v\"}}".repeat(10));
    try (var consumer = node.consumer(Map.of("group.id", "readers"))) {
      consumer.commitSync(Map.of(new TopicPartition("lagging", 1), new OffsetAndMetadata(4)));
    }
    String group = cluster + "/consumer-groups/readers";
    assertThat(http.get(cluster + "/consumer-groups").body()).contains("\"readers\"");
    assertThat(json(http.get(group)).path("state").asText()).isEqualTo("EMPTY");
    JsonNode lag = json(http.get(group + "/lags/lagging/partitions/1"));
    assertThat(lag.path("current_offset").asLong()).isEqualTo(4);
    assertThat(lag.path("log_end_offset").asLong()).isEqualTo(10);
    assertThat(lag.path("lag").asLong()).isEqualTo(6);
    assertThat(json(http.get(group + "/lag-summary")).path("total_lag").asLong()).isEqualTo(6);
    assertThat(json(http.get(group + "/consumers")).path("data").size()).isZero();
    assertThat(http.get(cluster + "/consumer-groups/unknown").statusCode()).isEqualTo(404);
  }

  @Test
  void deletesAGroupOnlyWithoutMembers() throws Exception {
    create("rewound", 1);
    String group = cluster + "/consumer-groups/rewinders";
    try (var consumer = node.consumer(Map.of("group.id", "rewinders"))) {
      consumer.subscribe(List.of("rewound"));
      Await.until(
          () -> {
            consumer.poll(java.time.Duration.ofMillis(100));
            return consumer.assignment().size() == 1;
          },
          "the assignment");
      consumer.commitSync(Map.of(new TopicPartition("rewound", 0), new OffsetAndMetadata(0)));
      assertThat(http.send("DELETE", group, JSON, "").statusCode()).isEqualTo(409);
    }
    assertThat(http.send("POST", group + "/offsets:reset", JSON, "{}").statusCode()).isEqualTo(400);
    assertThat(http.send("DELETE", group, JSON, "").statusCode()).isEqualTo(204);
    assertThat(http.get(group).statusCode()).isEqualTo(404);
    assertThat(http.send("DELETE", group, JSON, "").statusCode()).isEqualTo(404);
  }

  @Test
  void listsReassignmentsAndRejectsInvalidOnes() throws Exception {
    create("placed", 1);
    String all = cluster + "/topics/-/partitions/-/reassignment";
    String one = cluster + "/topics/placed/partitions/0/reassignment";
    assertThat(json(http.get(all)).path("data")).isEmpty();
    assertThat(json(http.get(one.replace("/0/", "/-/"))).path("data")).isEmpty();
    assertThat(http.get(one).statusCode()).isEqualTo(404);
    assertThat(http.send("PUT", one, JSON, "{\"replicas\":[1]}").statusCode()).isEqualTo(204);
    assertThat(http.send("PUT", one, JSON, "{\"replicas\":[1,77]}").statusCode()).isEqualTo(400);
    assertThat(http.send("PUT", one, JSON, "{}").statusCode()).isEqualTo(400);
    assertThat(http.send("DELETE", one, JSON, "").statusCode()).isEqualTo(404);
  }

  /**
   * A client can discover everything by following links. Each response is validated against the
   * OpenAPI document.
   */
  @Test
  void everyLinkLeadsToWhatIsDocumented() throws Exception {
    create("linked", 2);
    http.send("POST", cluster + "/topics/linked/records", JSON, "{\"value\":{\"data\":1}}");
    try (var consumer = node.consumer(Map.of("group.id", "followers of ä?"))) {
      consumer.subscribe(List.of("linked"));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100));
            return consumer.assignment().size() == 2;
          },
          "two partitions");
      consumer.assignment().forEach(consumer::position); // else there may be nothing to commit yet
      consumer.commitSync();
      Deque<String> open = new ArrayDeque<>(List.of(node.http() + "/v3/clusters"));
      Set<String> seen = new TreeSet<>(open);
      while (!open.isEmpty()) {
        String link = open.remove();
        HttpResponse<String> response = http.get(link.substring(node.http().length()));
        assertThat(response.statusCode())
            .as(link)
            .isEqualTo(link.endsWith("/acls") ? 400 : link.endsWith("0/reassignment") ? 404 : 200);
        for (String field : List.of("related", "self")) {
          for (JsonNode found : json(response).findValues(field)) {
            if (isOfThisTest(found.asText()) && seen.add(found.asText())) {
              open.add(found.asText());
            }
          }
        }
      }
      assertThat(seen)
          .anyMatch(link -> link.endsWith("/assignments/linked/partitions/1"))
          .anyMatch(link -> link.endsWith("/lags/linked/partitions/0"))
          .anyMatch(link -> link.endsWith("/brokers/1/partition-replicas"))
          .anyMatch(link -> link.endsWith("/replicas/1"));
    }
  }

  /**
   * Returns whether to follow a link. Other tests' resources may disappear, and one setting and the
   * first partition suffice.
   */
  private static boolean isOfThisTest(String link) {
    return (!link.contains("/topics/") || link.contains("/topics/linked") || link.contains("/-/"))
        && (!link.contains("/consumer-groups/") || link.contains("/followers%20of"))
        && (!link.matches(".*configs/.*") || link.endsWith("/retention.ms"))
        && !link.endsWith("/partitions/1/reassignment");
  }

  @Test
  void aBatchHasAnOutcomeForEachOfItsIds() throws Exception {
    create("batched", 1);
    String batch = cluster + "/topics/batched/records:batch";
    HttpResponse<String> response =
        http.send(
            "POST",
            batch,
            JSON,
            "{\"entries\":[{\"id\":\"a\",\"value\":{\"type\":\"STRING\",\"data\":\"one\"}},"
                + "{\"id\":\"b\",\"partition_id\":7,\"value\":{\"type\":\"STRING\",\"data\":\"two\"}},"
                + "{\"id\":\"c\",\"value\":{\"type\":\"BINARY\",\"data\":\"%%\"}}]}");
    assertThat(response.statusCode()).isEqualTo(207);
    assertThat(json(response).path("successes").findValuesAsText("id")).containsExactly("a");
    assertThat(json(response).path("failures").findValuesAsText("id")).containsExactly("b", "c");
    assertThat(json(response).path("failures").findValuesAsText("error_code"))
        .containsExactly("40403", "400");
    assertThat(read("batched", 1).getFirst().value()).isEqualTo("one");
    for (String wrong :
        List.of("{}", "{\"entries\":[{\"id\":\"a\"},{\"id\":\"a\"}]}", "{\"entries\":[{}]}")) {
      HttpResponse<String> rejected = http.send("POST", batch, JSON, wrong);
      assertThat(rejected.statusCode()).isEqualTo(422);
      assertThat(json(rejected).path("error_code").asInt()).isEqualTo(42208);
    }
  }

  @Test
  void aTopicIsMadeWhereItsPartitionsAreToBe() throws Exception {
    String body = "{\"topic_name\":\"assigned\",\"replicas_assignments\":{\"0\":[1],\"1\":[%d]}%s}";
    HttpResponse<String> checked =
        http.send("POST", cluster + "/topics", JSON, body.formatted(1, ",\"validate_only\":true"));
    assertThat(checked.statusCode()).isEqualTo(200);
    assertThat(json(checked).path("partitions_count").asInt()).isEqualTo(2);
    assertThat(http.get(cluster + "/topics/assigned").statusCode()).isEqualTo(404);
    assertThat(http.send("POST", cluster + "/topics", JSON, body.formatted(77, "")).statusCode())
        .isEqualTo(400);
    assertThat(http.send("POST", cluster + "/topics", JSON, body.formatted(1, "")).statusCode())
        .isEqualTo(201);
    assertThat(json(http.get(cluster + "/topics/assigned")).path("partitions_count").asInt())
        .isEqualTo(2);
  }

  @Test
  void theStateOfTheClusterIsShown() throws Exception {
    create("shown", 1);
    JsonNode state = json(http.get("/cluster"));
    assertThat(state.path("metadata").path("leader").asInt()).isEqualTo(1);
    assertThat(state.path("nodes").get(0).path("leads").asInt()).isPositive();
    assertThat(state.path("nodes").get(0).path("unresponsive").asBoolean(true)).isFalse();
    assertThat(state.path("partitions_without_leader").asInt()).isZero();
    assertThat(state.path("issues")).isEmpty();
  }
}
