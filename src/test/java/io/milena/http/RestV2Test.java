package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.ByteArrayInputStream;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Version 2 of the REST Proxy API over real sockets. */
class RestV2Test {

  private static final String V2 = "application/vnd.kafka.v2+json";
  private static final String BINARY = "application/vnd.kafka.binary.v2+json";
  private static final String JSON = "application/vnd.kafka.json.v2+json";

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;

  @BeforeAll
  static void start() {
    node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
    http = new HttpClients(node.http());
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  private static void create(String topic, int partitions) throws Exception {
    try (var admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
    }
  }

  private static JsonNode json(HttpResponse<String> response) throws Exception {
    return Responses.JSON.readTree(response.body());
  }

  private static String consumer(String group, String settings) throws Exception {
    HttpResponse<String> created = http.send("POST", "/consumers/" + group, V2, settings);
    assertThat(created.statusCode()).isEqualTo(200);
    return json(created).path("base_uri").asText().substring(node.http().length());
  }

  private static int post(String path, String body) throws Exception {
    return http.send("POST", path, V2, body).statusCode();
  }

  /** Reads until {@code count} records have arrived. */
  private static List<JsonNode> records(String consumer, String format, int count)
      throws Exception {
    List<JsonNode> all = new ArrayList<>();
    Await.until(
        () -> {
          HttpResponse<byte[]> response =
              http.bytes(http.request(consumer + "/records?timeout=500").header("Accept", format));
          assertThat(response.statusCode()).isEqualTo(200);
          Responses.JSON.readTree(response.body()).forEach(all::add);
          return all.size() >= count;
        },
        count + " records");
    assertThat(all).hasSize(count);
    return all;
  }

  @Test
  void conflictQuotesOnlyExcerptsOfTheSubscription() throws Exception {
    create("unsubscribed", 1);
    String consumer = consumer("long-names", "{}");
    assertThat(post(consumer + "/subscription", "{\"topics\":[\"" + "x".repeat(249) + "\"]}"))
        .isEqualTo(204);

    HttpResponse<String> response = http.get(consumer + "/topics/unsubscribed");

    assertThat(response.statusCode()).isEqualTo(409);
    assertThat(response.body()).contains("other topics: " + "x".repeat(100) + "...");
  }

  /** As the npm package kafka-rest 0.0.5 does it. */
  @Test
  void clientsOfVersionOne() throws Exception {
    create("first", 1);
    create("other", 1);
    String v1 = "application/vnd.kafka.v1+json";
    String records = "{\"records\":[{\"value\":\"YQ==\"},{\"key\":\"aw==\",\"value\":\"Yg==\"}]}";
    assertThat(http.send("POST", "/topics/first", v1, records).statusCode()).isEqualTo(200);
    HttpResponse<String> created =
        http.send(
            "POST", "/consumers/v%201", v1, "{\"id\":\"a b\",\"auto.offset.reset\":\"smallest\"}");
    assertThat(json(created).path("instance_id").asText()).isEqualTo("a b");
    String consumer = json(created).path("base_uri").asText().substring(node.http().length());
    List<String> read = new ArrayList<>();
    Await.until(
        () -> {
          HttpResponse<byte[]> response =
              http.bytes(
                  http.request(consumer + "/topics/first")
                      .header("Accept", "application/vnd.kafka.binary.v1+json"));
          assertThat(response.statusCode()).isEqualTo(200);
          Responses.JSON
              .readTree(response.body())
              .forEach(each -> read.add(each.path("value").asText()));
          return read.size() >= 2;
        },
        "two records");
    assertThat(read).containsExactly("YQ==", "Yg==");
    assertThat(http.get(consumer + "/topics/other").statusCode()).isEqualTo(409);
    assertThat(http.get(consumer + "/topics/missing").statusCode()).isEqualTo(404);
    assertThat(http.send("POST", consumer + "/offsets", v1, "").statusCode()).isEqualTo(200);
    try (var admin = node.admin()) {
      assertThat(
              admin
                  .listConsumerGroupOffsets("v 1")
                  .partitionsToOffsetAndMetadata()
                  .get()
                  .get(new TopicPartition("first", 0))
                  .offset())
          .isEqualTo(2);
    }
  }

  @Test
  void topicsAndProducing() throws Exception {
    create("plain", 2);
    assertThat(json(http.get("/topics")).toString()).contains("\"plain\"");
    JsonNode topic = json(http.get("/topics/plain"));
    assertThat(topic.path("partitions").size()).isEqualTo(2);
    assertThat(topic.path("configs").path("cleanup.policy").asText()).isEqualTo("delete");
    assertThat(topic.path("partitions").get(0).path("replicas").get(0).path("in_sync").asBoolean())
        .isTrue();
    HttpResponse<String> written =
        http.send(
            "POST",
            "/topics/plain",
            JSON,
            "{\"records\":[{\"value\":{\"a\":1},\"partition\":1},{\"key\":\"k\",\"value\":2},"
                + "{\"value\":3,\"partition\":7}]}");
    assertThat(written.statusCode()).isEqualTo(200);
    JsonNode offsets = json(written).path("offsets");
    assertThat(offsets.get(0).path("partition").asInt()).isEqualTo(1);
    assertThat(offsets.get(0).path("offset").isIntegralNumber()).isTrue();
    assertThat(offsets.get(0).path("error_code").isNull()).isTrue();
    assertThat(offsets.get(2).path("offset").isNull()).isTrue();
    assertThat(offsets.get(2).path("error").asText()).contains("partitions 0 to 1");
    assertThat(
            http.send(
                    "POST",
                    "/topics/plain/partitions/0",
                    BINARY,
                    "{\"records\":[{\"value\":\"YQ==\"}]}")
                .statusCode())
        .isEqualTo(200);
    assertThat(json(http.get("/topics/plain/partitions/0/offsets")).path("end_offset").asLong())
        .isGreaterThan(0);
    assertThat(json(http.get("/brokers")).path("brokers").get(0).asInt()).isEqualTo(1);
  }

  @Test
  void errorsHaveTheApisOwnCodes() throws Exception {
    create("strict", 1);
    HttpResponse<String> nowhere = http.get("/topics/nowhere");
    assertThat(nowhere.statusCode()).isEqualTo(404);
    assertThat(json(nowhere).path("error_code").asInt()).isEqualTo(40401);
    assertThat(json(http.get("/topics/strict/partitions/5")).path("error_code").asInt())
        .isEqualTo(40402);
    assertThat(http.send("POST", "/topics/strict", JSON, "{\"records\":[]}").statusCode())
        .isEqualTo(422);
    assertThat(http.send("POST", "/topics/strict", JSON, "nonsense").statusCode()).isEqualTo(400);
    assertThat(
            http.send("POST", "/topics/strict", BINARY, "{\"records\":[{\"value\":\"?\"}]}")
                .statusCode())
        .isEqualTo(422);
    assertThat(
            http.send(
                    "POST",
                    "/topics/strict",
                    "application/vnd.kafka.thrift.v2+json",
                    "{\"records\":[{\"value\":1}]}")
                .statusCode())
        .isEqualTo(415);
    assertThat(json(http.get("/consumers/g/instances/none/records")).path("error_code").asInt())
        .isEqualTo(40403);
    HttpResponse<String> unclear =
        http.send("POST", "/consumers/g", V2, "{\"auto.commit.enable\":\"maybe\"}");
    assertThat(json(unclear).path("error_code").asInt()).isEqualTo(42204);
    HttpResponse<byte[]> ofItsOwnType =
        http.bytes(http.request("/topics/nowhere").header("Accept", V2 + ", application/json"));
    assertThat(ofItsOwnType.statusCode()).isEqualTo(404);
    assertThat(ofItsOwnType.headers().firstValue("Content-Type")).contains(V2);
  }

  @Test
  void rejectsRecordsThatWouldBeAltered() throws Exception {
    create("meant", 1);
    String record = "{\"records\":[{\"value\":\"YWJj\"}]}";
    assertThat(http.send("POST", "/topics/meant", JSON, record + record).statusCode())
        .isEqualTo(400);
    HttpResponse<String> misspelt =
        http.send("POST", "/topics/meant", JSON, record.replace("value", "valeu"));
    assertThat(misspelt.statusCode()).isEqualTo(422);
    assertThat(json(misspelt).path("message").asText()).isEqualTo("Unrecognized field: valeu");
    for (String other :
        List.of(
            record.replace("records", "recrods"),
            record.replace("\"value", "\"value\":1,\"value"),
            record.replace("\"value", "\"timestamp\":\"1\",\"value"),
            record.replace("\"value", "\"timestamp\":30000000000000000000,\"value"),
            record.replace("\"value", "\"partition\":3000000000,\"value"))) {
      assertThat(http.send("POST", "/topics/meant", JSON, other).statusCode()).isEqualTo(422);
    }
    for (String type : List.of("application/json", "text/plain", V2)) {
      HttpResponse<String> rejected = http.send("POST", "/topics/meant", type, record);
      assertThat(rejected.statusCode()).isEqualTo(415);
      assertThat(rejected.body()).contains(JSON).contains(BINARY);
    }
    HttpRequest.BodyPublisher body = HttpRequest.BodyPublishers.ofString(record);
    assertThat(http.bytes(http.request("/topics/meant").POST(body)).statusCode()).isEqualTo(415);
    HttpResponse<byte[]> compressed =
        http.bytes(
            http.request("/topics/meant")
                .header("Content-Type", JSON)
                .header("Content-Encoding", "gzip")
                .POST(body));
    assertThat(compressed.statusCode()).isEqualTo(415);
    assertThat(new String(compressed.body(), StandardCharsets.UTF_8)).contains("Content-Encoding");
    assertThat(json(http.get("/topics/meant/partitions/0/offsets")).path("end_offset").asInt())
        .isZero();
    String tolerated = record.replace("]}", "],\"value_schema\":null}");
    assertThat(http.send("POST", "/topics/meant", JSON + ";charset=utf-8", tolerated).statusCode())
        .isEqualTo(200);
  }

  @Test
  void jsonIsWrittenAndReadAsItCame() throws Exception {
    create("verbatim", 1);
    List<String> values =
        List.of(
            "1e400",
            "123456789.123456789123",
            "-0.10",
            "true",
            "false",
            "\"\u00e4\\u00e4\"",
            "{\"a\": [1.0,  2]}",
            "[ ]",
            "12345678901234567890123");
    StringBuilder records = new StringBuilder();
    for (String value : values) {
      records
          .append(records.isEmpty() ? "" : " ,")
          .append("{\"value\": ")
          .append(value)
          .append(" }");
    }
    String body = "{\"records\":[" + records + "]}";
    assertThat(http.send("POST", "/topics/verbatim", JSON, body).statusCode()).isEqualTo(200);
    List<String> read = new ArrayList<>();
    try (var consumer = node.consumer(Map.of())) {
      consumer.assign(List.of(new TopicPartition("verbatim", 0)));
      consumer.seekToBeginning(consumer.assignment());
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
            return read.size() >= values.size();
          },
          "all values");
    }
    assertThat(read).isEqualTo(values);
    String consumer = consumer("verbatim", "{\"format\":\"json\"}");
    String partitions = "{\"partitions\":[{\"topic\":\"verbatim\",\"partition\":0}]}";
    post(consumer + "/assignments", partitions);
    post(consumer + "/positions/beginning", partitions);
    assertThat(http.get(consumer + "/records").body()).contains("\"value\":" + values.get(1));
  }

  @Test
  void aBodyMayHaveSixteenMebibytes() throws Exception {
    create("large", 1);
    String record = "{\"value\":\"" + "x".repeat(500_000) + "\"}";
    String body = "{\"records\":[" + record + ("," + record).repeat(29) + "]}";
    assertThat(http.send("POST", "/topics/large", JSON, body).statusCode()).isEqualTo(200);
    byte[] tooLarge = new byte[17 * 1024 * 1024];
    for (HttpRequest.BodyPublisher publisher :
        List.of(
            HttpRequest.BodyPublishers.ofByteArray(tooLarge),
            HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(tooLarge)))) {
      HttpResponse<byte[]> rejected =
          http.bytes(http.request("/topics/large").header("Content-Type", JSON).POST(publisher));
      assertThat(rejected.statusCode()).isEqualTo(413);
      assertThat(new String(rejected.body(), StandardCharsets.UTF_8)).contains("16777216");
    }
  }

  /** Each record takes some hundred times the memory that it took in the body. */
  @Test
  void rejectsBodiesWithTooManyRecordsAndKeepsServing() throws Exception {
    create("tiny", 1);
    List<CompletableFuture<HttpResponse<String>>> responses = new ArrayList<>();
    for (int records : List.of(5_000_000, 5_000_000, 800_000, 800_000, 800_000, 800_000)) {
      String body = "{\"records\":[{}" + ",{}".repeat(records - 1) + "]}";
      responses.add(
          http.client()
              .sendAsync(
                  http.request("/topics/tiny")
                      .header("Content-Type", JSON)
                      .POST(HttpRequest.BodyPublishers.ofString(body))
                      .build(),
                  HttpResponse.BodyHandlers.ofString()));
    }
    for (CompletableFuture<HttpResponse<String>> response : responses) {
      assertThat(response.get().statusCode()).isIn(413, 503);
      assertThat(response.get().body()).containsAnyOf("in several requests", "send it again");
    }
    assertThat(
            http.send("POST", "/topics/tiny", JSON, "{\"records\":[{\"value\":1}]}").statusCode())
        .isEqualTo(200);
  }

  @Test
  void reportsInvalidJsonClearly() throws Exception {
    create("words", 1);
    Map<String, String> reasons =
        Map.of(
            "{\"records\":[{\"value\":NaN}]}",
            "unexpected NaN at column ",
            "{\"records\":\n[{\"value\" 1}]}",
            "unexpected 1 at line 2, column ",
            "{\"records\":[{\"value\":1}",
            "it ends before it is complete at column ",
            "{\"records\":[{\"value\":" + "[".repeat(2_000),
            "it is nested too deeply",
            "{\"records\":[{\"value\":01}]}",
            "syntax error at column ");
    for (Map.Entry<String, String> each : reasons.entrySet()) {
      HttpResponse<String> rejected = http.send("POST", "/topics/words", JSON, each.getKey());
      assertThat(rejected.statusCode()).isEqualTo(400);
      assertThat(json(rejected).path("message").asText())
          .startsWith("the body is not JSON: " + each.getValue())
          .doesNotContain("Feature", "Source", "Jackson");
    }
  }

  @Test
  void subscribedConsumerCommitsAndSuccessorResumes() throws Exception {
    create("subscribed", 3);
    StringBuilder records = new StringBuilder();
    for (int i = 0; i < 50; i++) {
      records
          .append(i == 0 ? "" : ",")
          .append("{\"key\":\"k")
          .append(i)
          .append("\",\"value\":")
          .append(i)
          .append('}');
    }
    String body = "{\"records\":[" + records + "]}";
    http.send("POST", "/topics/subscribed", JSON, body);
    String settings =
        "{\"name\":\"one\",\"format\":\"json\",\"auto.offset.reset\":\"earliest\",\"auto.commit.enable\":\"false\"}";
    String first = consumer("team", settings);
    assertThat(http.send("POST", "/consumers/team", V2, settings).statusCode()).isEqualTo(409);
    assertThat(post(first + "/subscription", "{\"topics\":[\"subscribed\"]}")).isEqualTo(204);
    assertThat(json(http.get(first + "/subscription")).path("topics").get(0).asText())
        .isEqualTo("subscribed");
    List<JsonNode> read = records(first, JSON, 50);
    assertThat(read).extracting(each -> each.path("value").asInt()).doesNotHaveDuplicates();
    assertThat(post(first + "/assignments", "{\"partitions\":[]}")).isEqualTo(409);
    assertThat(http.bytes(http.request(first + "/records").header("Accept", BINARY)).statusCode())
        .isEqualTo(406);
    assertThat(http.send("POST", first + "/offsets", V2, "").statusCode()).isEqualTo(200);
    assertThat(http.send("DELETE", first, V2, "").statusCode()).isEqualTo(204);
    http.send("POST", "/topics/subscribed", JSON, "{\"records\":[{\"value\":\"more\"}]}");
    String second = consumer("team", settings.replace("one", "two"));
    post(second + "/subscription", "{\"topics\":[\"subscribed\"]}");
    assertThat(records(second, JSON, 1).getFirst().path("value").asText()).isEqualTo("more");
    assertThat(http.send("DELETE", second, V2, "").statusCode()).isEqualTo(204);
  }

  @Test
  void consumerWaitsForAnOffsetThatAnOpenTransactionCommits() throws Exception {
    create("pending", 1);
    create("stable", 1);
    for (String topic : List.of("pending", "stable")) {
      http.send(
          "POST",
          "/topics/" + topic,
          BINARY,
          "{\"records\":[{\"value\":\"YQ==\"},{\"value\":\"Yg==\"}]}");
    }
    String consumer = consumer("pending-group", "{\"auto.offset.reset\":\"earliest\"}");
    try (var producer = node.producer(Map.of("transactional.id", "pending"));
        var member = node.consumer(Map.of("group.id", "pending-group"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("pending", 0), new OffsetAndMetadata(1)),
          member.groupMetadata());
      String both =
          """
          {"partitions": [{"topic": "pending", "partition": 0}, {"topic": "stable", "partition": 0}]}
          """;
      assertThat(post(consumer + "/assignments", both)).isEqualTo(204);
      assertThat(records(consumer, BINARY, 2))
          .extracting(record -> record.path("topic").asText())
          .containsExactly("stable", "stable");
      var poll = http.request(consumer + "/records?timeout=200").header("Accept", BINARY);
      assertThat(http.bytes(poll).body()).asString().isEqualTo("[]");
      producer.commitTransaction();
    }
    assertThat(records(consumer, BINARY, 1).getFirst().path("offset").asLong()).isEqualTo(1);
  }

  @Test
  void manuallyAssignedConsumerSeeksAndReportsOffsets() throws Exception {
    create("assigned", 1);
    http.send(
        "POST",
        "/topics/assigned",
        BINARY,
        "{\"records\":[{\"value\":\"YQ==\"},{\"value\":\"Yg==\"},{\"value\":\"Yw==\"}]}");
    String consumer = consumer("solo", "{\"auto.offset.reset\":\"earliest\"}");
    String partition = "{\"topic\":\"assigned\",\"partition\":0}";
    String tooLarge = partition.replace("0", "4294967296");
    assertThat(post(consumer + "/assignments", "{\"partitions\":[" + tooLarge + "]}"))
        .isEqualTo(400);
    assertThat(post(consumer + "/assignments", "{\"partitions\":[" + partition + "]}"))
        .isEqualTo(204);
    assertThat(records(consumer, BINARY, 3).getLast().path("value").asText()).isEqualTo("Yw==");
    assertThat(
            post(
                consumer + "/positions",
                "{\"offsets\":[{\"topic\":\"assigned\",\"partition\":0,\"offset\":1}]}"))
        .isEqualTo(204);
    assertThat(records(consumer, BINARY, 2).getFirst().path("offset").asLong()).isEqualTo(1);
    assertThat(post(consumer + "/positions/beginning", "{\"partitions\":[" + partition + "]}"))
        .isEqualTo(204);
    assertThat(records(consumer, BINARY, 3)).hasSize(3);
    assertThat(
            http.send(
                    "POST",
                    consumer + "/offsets",
                    V2,
                    "{\"offsets\":[{\"topic\":\"assigned\",\"partition\":0,\"offset\":1}]}")
                .statusCode())
        .isEqualTo(200);
    HttpResponse<byte[]> committed =
        http.bytes(
            http.request(consumer + "/offsets")
                .header("Content-Type", V2)
                .method(
                    "GET",
                    HttpRequest.BodyPublishers.ofString("{\"partitions\":[" + partition + "]}")));
    assertThat(new String(committed.body(), StandardCharsets.UTF_8)).contains("\"offset\":2");
  }

  @Test
  void consumerPassesDeletedRecordsOnlyIfItAcceptsTheLoss() throws Exception {
    create("trimmed", 1);
    String two = "{\"records\":[{\"value\":1},{\"value\":2}]}";
    http.send("POST", "/topics/trimmed", JSON, two);
    String consumer = consumer("late", "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
    post(consumer + "/assignments", "{\"partitions\":[{\"topic\":\"trimmed\",\"partition\":0}]}");
    assertThat(records(consumer, JSON, 2)).hasSize(2);
    http.send("POST", "/topics/trimmed", JSON, two);
    try (var admin = node.admin()) {
      admin
          .deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(3)))
          .all()
          .get();
    }

    for (int poll = 0; poll < 2; poll++) {
      HttpResponse<String> refused = http.get(consumer + "/records");
      assertThat(refused.statusCode()).isEqualTo(410);
      assertThat(refused.body()).contains("offsets 2 to 2 of trimmed-0", "gaps=skip");
    }
    assertThat(json(http.get(consumer + "/records?gaps=skip")).findValuesAsText("offset"))
        .containsExactly("3");
    post(
        consumer + "/positions",
        "{\"offsets\":[{\"topic\":\"trimmed\",\"partition\":0,\"offset\":0}]}");
    assertThat(json(http.get(consumer + "/records")).findValuesAsText("offset"))
        .containsExactly("3");
  }

  @Test
  void acceptsWhatRestProxyAccepts() throws Exception {
    create("taken", 1);
    http.send("POST", "/topics/taken", JSON, "{\"records\":[{\"value\":1},{\"value\":2}]}");
    String settings = "{\"format\":\"json\",\"consumer.request.timeout.ms\":%s}";
    http.send("DELETE", consumer("takers", settings.formatted("-1")), V2, "");
    String consumer = consumer("takers", settings.formatted("100000"));
    String partitions = "{\"partitions\":[{\"topic\":\"taken\",\"partition\":0}]}";
    post(consumer + "/assignments", partitions);
    for (String limits :
        List.of("timeout=-1", "max_bytes=-1", "timeout=3600000", "max_bytes=99999999999")) {
      post(consumer + "/positions/beginning", partitions);
      HttpResponse<String> read = http.get(consumer + "/records?" + limits);
      assertThat(json(read).findValuesAsText("value")).as(limits).containsExactly("1", "2");
    }
    assertThat(http.get(consumer + "/records?timeout=long").statusCode()).isEqualTo(400);
  }

  @Test
  void aRequestWaitsForTheMinimumBytesOrItsTimeout() throws Exception {
    create("batched", 1);
    String produce = "{\"records\":[{\"value\":\"%s\"}]}";
    http.send("POST", "/topics/batched", JSON, produce.formatted("small"));
    String consumer =
        consumer(
            "batchers",
            "{\"format\":\"json\",\"autoOffsetReset\":\"earliest\",\"responseMinBytes\":1000,\"requestWaitMs\":300}");
    String partitions = "{\"partitions\":[{\"topic\":\"batched\",\"partition\":0}]}";
    post(consumer + "/assignments", partitions);
    post(consumer + "/positions/beginning", partitions);

    long startNanos = System.nanoTime();
    assertThat(json(http.get(consumer + "/records")).findValuesAsText("value"))
        .containsExactly("small");
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .isGreaterThanOrEqualTo(Duration.ofMillis(300));

    http.send("POST", "/topics/batched", JSON, produce.formatted("first"));
    FutureTask<HttpResponse<String>> waiting =
        new FutureTask<>(() -> http.get(consumer + "/records?timeout=60000"));
    Thread.startVirtualThread(waiting);
    http.send("POST", "/topics/batched", JSON, produce.formatted("second"));
    String large = "x".repeat(1000);
    http.send("POST", "/topics/batched", JSON, produce.formatted(large));
    assertThat(json(waiting.get(30, TimeUnit.SECONDS)).findValuesAsText("value"))
        .containsExactly("first", "second", large);
  }

  @Test
  void invalidConsumerSettingsAreRejected() throws Exception {
    for (String setting :
        List.of(
            "\"fetch.min.bytes\":\"abc\"",
            "\"fetch.min.bytes\":-2",
            "\"responseMinBytes\":1.5",
            "\"requestWaitMs\":-2",
            "\"auto.commit.enable\":true,\"autoCommitEnable\":false",
            "\"isolation.level\":\"read_uncommitted\"")) {
      assertThat(http.send("POST", "/consumers/invalid", V2, "{" + setting + "}").statusCode())
          .as(setting)
          .isEqualTo(422);
    }
  }

  @Test
  void misspelledRequestCreatesNoConsumer() throws Exception {
    HttpResponse<String> misspelt =
        http.send("POST", "/consumers/spelt", V2, "{\"auto.ofset.reset\":\"earliest\"}");
    assertThat(misspelt.statusCode()).isEqualTo(422);
    assertThat(json(misspelt).path("message").asText())
        .startsWith("Unrecognized field: auto.ofset.reset; there are auto.commit.enable, ");
    assertThat(
            json(http.send(
                    "POST",
                    "/consumers/spelt",
                    V2,
                    "{\"consumer.request.timeout.ms\":\"a second\"}"))
                .path("error_code")
                .asInt())
        .isEqualTo(42204);
  }

  @Test
  void aConsumerSeeksToATime() throws Exception {
    create("timed", 1);
    http.send(
        "POST",
        "/topics/timed",
        JSON,
        "{\"records\":[{\"value\":1,\"timestamp\":1000},{\"value\":2,\"timestamp\":2000}]}");
    String consumer =
        consumer("timers", "{\"format\":\"json\",\"consumer.request.timeout.ms\":\"10000\"}");
    post(consumer + "/assignments", "{\"partitions\":[{\"topic\":\"timed\",\"partition\":0}]}");
    String to = "{\"timestamps\":[{\"topic\":\"timed\",\"partition\":0,\"timestamp\":\"%s\"}]}";
    assertThat(post(consumer + "/positions", to.formatted("1970-01-01T00:00:01.500Z")))
        .isEqualTo(204);
    assertThat(json(http.get(consumer + "/records")).findValuesAsText("value"))
        .containsExactly("2");
    assertThat(post(consumer + "/positions", to.formatted("tomorrow"))).isEqualTo(422);
  }

  @Test
  void reportsNonJsonRecordAndAllowsSkippingIt() throws Exception {
    create("mixed", 1);
    http.send("POST", "/topics/mixed", JSON, "{\"records\":[{\"value\":1}]}");
    String text = Base64.getEncoder().encodeToString("42 users".getBytes(StandardCharsets.UTF_8));
    http.send("POST", "/topics/mixed", BINARY, "{\"records\":[{\"value\":\"" + text + "\"}]}");
    http.send("POST", "/topics/mixed", JSON, "{\"records\":[{\"value\":3}]}");
    String consumer =
        consumer("careful", "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
    post(consumer + "/assignments", "{\"partitions\":[{\"topic\":\"mixed\",\"partition\":0}]}");
    // A client that skips the record does not lose the records before it.
    assertThat(records(consumer, JSON, 1).getFirst().path("value").asInt()).isEqualTo(1);
    HttpResponse<String> rejected = http.get(consumer + "/records");
    assertThat(rejected.statusCode()).isEqualTo(500);
    assertThat(json(rejected).path("error_code").asInt()).isEqualTo(50002);
    String message = json(rejected).path("message").asText();
    assertThat(message).contains("offset 1 of mixed-0", "/positions");
    String wayOn = message.substring(message.indexOf("POST ") + 5, message.indexOf(" to this"));
    assertThat(post(consumer + "/positions", wayOn)).isEqualTo(204);
    assertThat(records(consumer, JSON, 1).getFirst().path("value").asInt()).isEqualTo(3);
  }

  @Test
  void readsRecreatedTopicFromFirstRecord() throws Exception {
    create("recreated", 1);
    String latest = "{\"format\":\"json\",\"auto.offset.reset\":\"latest\"}";
    String assigned = consumer("recreated-assigned", latest);
    post(assigned + "/assignments", "{\"partitions\":[{\"topic\":\"recreated\",\"partition\":0}]}");
    String subscribed = consumer("recreated-subscribed", latest);
    post(subscribed + "/subscription", "{\"topics\":[\"recreated\"]}");
    assertThat(http.get(subscribed + "/records").body()).isEqualTo("[]");
    String two = "{\"records\":[{\"value\":1},{\"value\":2}]}";
    http.send("POST", "/topics/recreated", JSON, two);
    for (String consumer : List.of(assigned, subscribed)) {
      assertThat(records(consumer, JSON, 2)).hasSize(2);
    }
    try (var admin = node.admin()) {
      admin.deleteTopics(List.of("recreated")).all().get();
    }
    Await.until(
        () -> json(http.get(subscribed + "/assignments")).path("partitions").isEmpty(),
        "the group knows that the topic was deleted");
    create("recreated", 1);
    http.send("POST", "/topics/recreated", JSON, "{\"records\":[{\"value\":3}]}");
    for (String consumer : List.of(assigned, subscribed)) {
      assertThat(records(consumer, JSON, 1).getFirst().path("value").asInt()).isEqualTo(3);
    }
  }

  @Test
  void evictedConsumerResumesAtGroupOffsets() throws Exception {
    create("expelling", 1);
    http.send("POST", "/topics/expelling", JSON, "{\"records\":[{\"value\":1},{\"value\":2}]}");
    String consumer =
        consumer(
            "expelled",
            "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\",\"auto.commit.enable\":false}");
    post(consumer + "/subscription", "{\"topics\":[\"expelling\"]}");
    assertThat(records(consumer, JSON, 2)).hasSize(2);
    String offsets = "{\"offsets\":[{\"topic\":\"expelling\",\"partition\":0,\"offset\":0}]}";
    assertThat(post(consumer + "/offsets", offsets)).isEqualTo(200);
    try (var admin = node.admin()) {
      admin
          .removeMembersFromConsumerGroup("expelled", new RemoveMembersFromConsumerGroupOptions())
          .all()
          .get();
    }
    assertThat(records(consumer, JSON, 1).getFirst().path("value").asInt()).isEqualTo(2);
  }

  @Test
  void twoRequestsForRecordsAtOnceAreBothServed() throws Exception {
    create("twice", 1);
    String consumer = consumer("twins", "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
    post(consumer + "/assignments", "{\"partitions\":[{\"topic\":\"twice\",\"partition\":0}]}");
    HttpRequest request = http.request(consumer + "/records?timeout=1000").build();
    var first = http.client().sendAsync(request, HttpResponse.BodyHandlers.ofString());
    var second = http.client().sendAsync(request, HttpResponse.BodyHandlers.ofString());
    http.send("POST", "/topics/twice", JSON, "{\"records\":[{\"value\":1}]}");
    assertThat(List.of(first.get(), second.get()))
        .allMatch(response -> response.statusCode() == 200)
        .extracting(HttpResponse::body)
        .filteredOn(body -> !body.equals("[]"))
        .hasSize(1);
  }

  @Test
  void disconnectedClientConsumesNoRecords() throws Exception {
    create("left", 1);
    String consumer =
        consumer("leavers", "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
    post(consumer + "/assignments", "{\"partitions\":[{\"topic\":\"left\",\"partition\":0}]}");
    String request =
        "GET " + consumer + "/records?timeout=60000 HTTP/1.1\r\nHost: localhost\r\n\r\n";
    long respondedAt = answeredForRecords();
    try (Socket one = http.raw()) {
      HttpClients.write(one, request);
    }
    Await.until(() -> answeredForRecords() == respondedAt + 1, "it has been given up");
    try (Socket ahead = http.raw()) {
      // This reaches the pipelining limit, so the node stops reading from the connection.
      HttpClients.write(ahead, request.repeat(4));
    }
    Await.until(() -> answeredForRecords() > respondedAt + 1, "that one, too");
    http.send("POST", "/topics/left", JSON, "{\"records\":[{\"value\":1}]}");
    assertThat(records(consumer, JSON, 1).getFirst().path("value").asInt()).isEqualTo(1);
  }

  private static long answeredForRecords() throws Exception {
    return http.get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("milena_http_requests_seconds_count"))
        .filter(line -> line.contains("/instances/{instance}/records"))
        .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  @Test
  void theFirstRequestForRecordsWaitsUntilTheGroupIsJoined(@TempDir Path directory)
      throws Exception {
    // Longer than a request waits for records.
    Map<String, String> settings =
        Map.of("milena.http", "127.0.0.1:0", "group.initial.rebalance.delay.ms", "1500");
    try (TestNode slow = TestNode.start(directory, settings);
        HttpClients client = new HttpClients(slow.http())) {
      try (var admin = slow.admin()) {
        admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
      }
      client.send("POST", "/topics/orders", JSON, "{\"records\":[{\"value\":1}]}");
      String consumer = "/consumers/billing/instances/one";
      client.send(
          "POST",
          "/consumers/billing",
          V2,
          "{\"name\":\"one\",\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
      client.send("POST", consumer + "/subscription", V2, "{\"topics\":[\"orders\"]}");
      assertThat(client.get(consumer + "/records?timeout=100").body()).isEqualTo("[]");
      assertThat(json(client.get(consumer + "/records"))).hasSize(1);
    }
  }

  @Test
  void instanceRetainsOnlyBoundedInput() throws Exception {
    assertThat(post("/consumers/bounded", "{\"name\":\"" + "n".repeat(1025) + "\"}"))
        .isEqualTo(400);
    create("a".repeat(200), 1);
    String consumer = consumer("bounded", "{}");
    assertThat(post(consumer + "/subscription", "{\"topic_pattern\":\"(a{99}){99}\"}"))
        .isEqualTo(422);
    assertThat(post(consumer + "/subscription", "{\"topic_pattern\":\"(.*a){20}b\"}"))
        .isEqualTo(204);
    assertThat(json(http.get(consumer + "/subscription")).path("topics")).isEmpty();
    assertThat(http.send("DELETE", consumer, V2, "").statusCode()).isEqualTo(204);
  }

  @Test
  @Tag("extended")
  void assignmentsOfAllInstancesShareAMemoryBudget() throws Exception {
    create("charged", 1);
    // Each instance is charged about 5 MB.
    String partition = "{\"topic\":\"charged\",\"partition\":0}";
    String body = "{\"partitions\":[" + (partition + ",").repeat(20_000) + partition + "]}";
    List<String> consumers = new ArrayList<>();
    int status = 204;
    while (status == 204 && consumers.size() < 50) {
      consumers.add(consumer("charged", "{}"));
      status = post(consumers.getLast() + "/assignments", body);
    }
    assertThat(status).isEqualTo(503);
    http.send("DELETE", consumers.removeFirst(), V2, "");
    assertThat(post(consumers.getLast() + "/assignments", body)).isEqualTo(204);
    for (String consumer : consumers) {
      http.send("DELETE", consumer, V2, "");
    }
  }

  @Test
  void patternMatchesTopicsCreatedLater() throws Exception {
    create("later-1", 1);
    String consumer =
        consumer("patterns", "{\"format\":\"json\",\"auto.offset.reset\":\"earliest\"}");
    assertThat(post(consumer + "/subscription", "{\"topic_pattern\":\"later-.*\"}")).isEqualTo(204);
    Await.until(
        () -> json(http.get(consumer + "/assignments")).path("partitions").size() == 1,
        "the first topic");
    create("later-2", 1);
    http.send("POST", "/topics/later-2", JSON, "{\"records\":[{\"value\":\"new\"}]}");
    assertThat(records(consumer, JSON, 1).getFirst().path("topic").asText()).isEqualTo("later-2");
    assertThat(json(http.get(consumer + "/subscription")).path("topics").size()).isEqualTo(2);
  }
}
