package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests paging through records and resending them. Partition 0 is on the queried node, and
 * partition 1 is not.
 */
@Timeout(240)
class BrowsingTest {

  @TempDir static Path directory;
  private static TestNode node;
  private static TestNode other;
  private static HttpClients http;
  private static Admin admin;
  private static KafkaProducer<byte[], byte[]> producer;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("1"),
            Map.of("milena.http", "127.0.0.1:0", "transaction.state.log.num.partitions", "1"));
    other =
        TestNode.start(
            directory.resolve("2"),
            Map.of(
                "milena.cluster.join",
                node.bootstrap(),
                "transaction.state.log.num.partitions",
                "1"));
    http = new HttpClients(node.http());
    admin = node.admin();
    Await.until(() -> admin.describeCluster().nodes().get().size() == 2, "both are there");
    TestNode.createTopics(
        admin,
        List.of(node, other),
        Stream.of(
                "mixed",
                "timed",
                "long",
                "dead",
                "origin",
                "encoded",
                "wide",
                "typed",
                "outcomes",
                "unordered")
            .map(name ->
                new NewTopic(name, Map.of(0, List.of(1), 1, List.of(2)))
                    .configs(Map.of("retention.ms", "-1")))
            .toList());
    producer = node.bytesProducer(Map.of("linger.ms", "0"));
  }

  @AfterAll
  static void stop() {
    producer.close();
    admin.close();
    http.close();
    other.close();
    node.close();
  }

  private static JsonNode json(HttpResponse<String> response) throws Exception {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return Responses.JSON.readTree(response.body());
  }

  private static JsonNode page(String query) throws Exception {
    return json(http.get("/records?topic=" + query));
  }

  /** The records of all pages. */
  private static List<JsonNode> all(String query) throws Exception {
    List<JsonNode> records = new ArrayList<>();
    JsonNode page = page(query);
    page.get("records").forEach(records::add);
    while (!page.get("next").isNull()) {
      long remaining = page.get("remaining").asLong();
      page =
          Responses.JSON.readTree(
              http.bytes(
                      http.request("/records?topic=" + query)
                          .header("Last-Event-ID", page.get("next").asText()))
                  .body());
      assertThat(page.get("searched").asLong())
          .isPositive()
          .isEqualTo(remaining - page.get("remaining").asLong());
      page.get("records").forEach(records::add);
    }
    return records;
  }

  private static List<String> values(String query) throws Exception {
    return all(query).stream().map(record -> record.get("value").asText()).toList();
  }

  private static void send(
      String topic, int partition, long timestampMs, byte[] value, Header... headers)
      throws Exception {
    producer
        .send(
            new ProducerRecord<>(
                topic, partition, timestampMs, Utils.utf8("k"), value, List.of(headers)))
        .get();
  }

  @Test
  void aPositionThatFitsNoHeaderIsTakenInABody() throws Exception {
    send("wide", 0, 1, Utils.utf8("before"));
    send("wide", 0, 2, Utils.utf8("behind"));
    String body = "{\"position\": \"wide:0=1%s\"}".formatted(",9999=123456789012".repeat(10_000));
    JsonNode page = json(http.send("POST", "/records:search?topic=wide", "application/json", body));
    assertThat(page.findValuesAsText("value")).containsExactly("before");
  }

  private record Sent(int partition, String key, boolean isCommitted) {}

  @Test
  @Seeded
  void pagesHaveEachRecordOnceWhateverTheLogIsMadeOf() throws Exception {
    Random random = new Random(Seeds.single());
    List<Sent> sent = new ArrayList<>();
    try (var transactional =
        node.producer(Map.of("transactional.id", "t", "compression.type", "lz4"))) {
      transactional.initTransactions();
      for (int round = 0; round < 6; round++) {
        transactional.beginTransaction();
        for (int i = 0; i < 60; i++) {
          Sent one = new Sent(random.nextInt(2), "k" + sent.size(), round % 3 != 1);
          sent.add(one);
          transactional.send(
              new ProducerRecord<>(
                  "mixed",
                  one.partition(),
                  random.nextLong(1000),
                  one.key(),
                  "x".repeat(i % 20 == 0 ? 400_000 : 10)));
        }
        transactional.flush();
        if (sent.getLast().isCommitted()) {
          transactional.commitTransaction();
        } else {
          transactional.abortTransaction();
        }
      }
    }
    Await.until(
        () -> offsets("mixed&isolation=read_committed") == sent.size() + 12,
        "all markers are written");
    for (int way = 0; way < 8; way++) {
      boolean isBackward = (way & 1) == 0;
      boolean committedOnly = (way & 2) == 0;
      String text = (way & 4) == 0 ? "" : "7";
      String query =
          "mixed&limit=23&truncate=9&direction=%s&isolation=read_%scommitted&text=%s"
              .formatted(isBackward ? "backward" : "forward", committedOnly ? "" : "un", text);
      List<JsonNode> found = isBackward ? all(query).reversed() : all(query);
      assertThat(
              found.stream()
                  .sorted(Comparator.comparing(each -> each.get("partition").asInt()))
                  .map(each -> each.get("key").asText())
                  .toList())
          .as(query)
          .isEqualTo(
              sent.stream()
                  .filter(
                      each -> (each.isCommitted() || !committedOnly) && each.key().contains(text))
                  .sorted(Comparator.comparing(Sent::partition))
                  .map(Sent::key)
                  .toList());
    }
  }

  private static long offsets(String query) throws Exception {
    JsonNode page = page(query + "&limit=1");
    return page.get("searched").asLong() + page.get("remaining").asLong();
  }

  @Test
  void aSearchByTimeSelectsOnlyThoseTimes() throws Exception {
    for (int minute : List.of(0, 10, 60, 5, 20, 70)) {
      send("unordered", 0, minute, Utils.utf8("" + minute));
    }
    String forward = "unordered&direction=forward&limit=1&from=timestamp:";
    assertThat(values(forward + 30)).containsExactly("60", "70");
    assertThat(values(forward + "5&until=timestamp:60")).containsExactly("10", "5", "20");
    assertThat(values("unordered&until=timestamp:10")).containsExactly("5", "0");
    assertThat(page(forward + 30).path("since_ms").asLong()).isEqualTo(30);
    String stream = "/stream?topics=unordered&follow=false&from=earliest&since=timestamp:20";
    assertThat(http.get(stream + "&until=timestamp:70").body().lines()).hasSize(2);
    assertThat(http.get(stream + "&until=timestamp:20").body()).contains("until must be later");
    assertThat(http.get(stream + "&until=70").body()).contains("until must be a time");
    assertThat(http.get(stream + "&until=01/02/2027").body()).contains("until must be a time");
    String range = "/stream?topics=unordered&follow=false&until=timestamp:70";
    assertThat(http.get(range).body().lines()).hasSize(5);
    assertThat(http.get(range + "&since=timestamp:20").body().lines()).hasSize(2);
    assertThat(http.get(range + "&from=timestamp:20").body().lines()).hasSize(2);
  }

  @Test
  void readersOfStreamsAndPagesAreClientsOfTheTopic() throws Exception {
    TestNode.createTopics(
        admin,
        List.of(node, other),
        List.of(new NewTopic("watched", Map.of(0, List.of(other.node().nodeId())))));
    send("watched", 0, 0, Utils.utf8("one"));
    assertThat(http.get("/stream?topics=watched&from=earliest&follow=false").body())
        .contains("one");
    long streamed = bytesReadOverHttp("watched");
    assertThat(streamed).isPositive();
    assertThat(values("watched")).containsExactly("one");
    assertThat(bytesReadOverHttp("watched")).isEqualTo(2 * streamed);
  }

  private static long bytesReadOverHttp(String topic) throws Exception {
    String report =
        Commands.run(0, "topics", "describe", topic, "--output", "json", "-b", node.bootstrap());
    return new ObjectMapper()
        .readTree(report)
        .findPath("clients")
        .valueStream()
        .filter(row -> row.get("clientId").asText().equals("milena-http"))
        .filter(row -> !row.get("writes").asBoolean())
        .mapToLong(row -> row.get("bytes").asLong())
        .sum();
  }

  @Test
  void pagesStartAtRequestedPositionAndStreamResumesAtTheirEnd() throws Exception {
    assertThat(values("timed")).isEmpty();
    for (int i = 0; i < 6; i++) {
      send("timed", i % 2, 1000 + i, Utils.utf8("" + i));
    }
    assertThat(values("timed&limit=4")).containsExactly("5", "4", "3", "2", "1", "0");
    assertThat(values("timed&from=timestamp:1002")).containsExactly("2", "1", "0");
    assertThat(values("timed&from=1&partition=1")).containsExactly("3", "1");
    assertThat(values("timed&from=1&partition=1&direction=forward")).containsExactly("3", "5");
    String end = page("timed").get("end").asText();
    send("timed", 0, 1006, Utils.utf8("6"));
    send("timed", 1, 1007, Utils.utf8("7"));
    String stream = "/stream?topics=timed&follow=false&position=" + end;
    assertThat(http.get(stream).body().lines()).hasSize(2);
    assertThat(http.get(stream + "&partition=1").body().lines())
        .singleElement()
        .asString()
        .contains("1007");
    admin
        .deleteRecords(Map.of(new TopicPartition("timed", 1), RecordsToDelete.beforeOffset(2)))
        .all()
        .get();
    assertThat(values("timed&position=" + end)).containsExactly("5", "4", "2", "0");
    assertThat(http.get("/records?topic=timed&partition=2").statusCode()).isEqualTo(404);
    assertThat(http.get("/records?topic=timed&direction=up").statusCode()).isEqualTo(400);
    assertThat(http.get(stream + "&partition=0&group=g").statusCode()).isEqualTo(400);
  }

  @Test
  void truncatesTextAtCharacterBoundaryAndPreservesBytes() throws Exception {
    send("long", 0, 1, Utils.utf8("😀😀 end"));
    send("long", 0, 2, new byte[] {'a', 'a', 'a', 'a', 'a', 'a', -1});
    List<JsonNode> records = all("long&truncate=6");
    assertThat(records.get(0).toString())
        .endsWith("\"key\":\"k\",\"valueBase64\":\"YWFhYWFh\",\"valueSize\":7}");
    assertThat(records.get(1).toString()).endsWith("\"value\":\"😀\",\"valueSize\":12}");
    assertThat(json(http.get("/stream?topics=long&from=earliest&follow=false&truncate=6&text=END")))
        .isEqualTo(records.get(1));
  }

  @Test
  void showsAndFiltersSchemaEncodedRecordsAsJson() throws Exception {
    String schema = "{'type': 'record', 'name': 'A', 'fields': [{'name': 'n', 'type': 'long'}]}";
    json(
        http.send(
            "POST",
            "/subjects/encoded-value/versions",
            "application/json",
            Responses.object().put("schema", schema.replace('\'', '"')).toString()));
    send("encoded", 1, 1, new byte[] {0, 0, 0, 0, 1, 2});
    send("encoded", 1, 2, new byte[] {0, 0, 0, 0, 1, 4});
    send("encoded", 1, 3, Utils.utf8("plain"));
    assertThat(values("encoded&decode=true")).containsExactly("plain", "{\"n\":2}", "{\"n\":1}");
    assertThat(all("encoded&field=n=2")).isEmpty();
    JsonNode streamed =
        json(http.get("/stream?topics=encoded&from=earliest&follow=false&decode=true&field=n=2"));
    assertThat(streamed.get("valueSchema")).hasToString("{\"id\":1,\"type\":\"AVRO\"}");
    assertThat(all("encoded&decode=true&field=n=2")).containsExactly(streamed);
  }

  private static Header header(String name, String value) {
    return new RecordHeader(name, Utils.utf8(value));
  }

  private static JsonNode resend(String more) throws Exception {
    String records =
        IntStream.range(0, 4)
            .mapToObj("{\"partition\": 1, \"offset\": %d}"::formatted)
            .collect(Collectors.joining(","));
    return json(http.send(
            "POST",
            "/records:resend",
            "application/json",
            "{\"topic\": \"dead\", \"records\": [%s], %s}".formatted(records, more)))
        .get("records");
  }

  @Test
  void resendsDeadLettersWithoutTheirHeadersAndExplainsRejections() throws Exception {
    send(
        "dead",
        1,
        1,
        new byte[] {-1, 0},
        header("own", "1"),
        header("__connect.errors.topic", "origin"),
        header("__connect.errors.partition", "0"),
        header("__connect.errors.exception.message", "bad"));
    send("dead", 1, 2, null);
    send("dead", 1, 3, new byte[0], header("__connect.errors.topic", "gone"));
    assertThat(resend("\"to\": \"origin\"").at("/0/error").asText())
        .contains("does not state the offset");
    String toOrigin = "\"to\": \"origin\", \"send_outdated\": true";
    JsonNode preview = resend(toOrigin + ", \"dry_run\": true");
    assertThat(preview.get(0).toString())
        .endsWith(
            "\"cause\":\"bad\",\"result\":\"sent\",\"to\":{\"topic\":\"origin\",\"partition\":0}}");
    assertThat(preview.at("/1/error").asText()).contains("do not specify its source");
    assertThat(preview.at("/2/error").asText()).contains("source topic gone does not exist");
    assertThat(preview.at("/3/error").asText()).isEqualTo("dead-1 has no record at offset 3");
    assertThat(all("origin")).isEmpty();

    assertThat(resend(toOrigin).at("/0/to/offset").asInt(-1)).isZero();
    assertThat(resend(toOrigin).at("/0/result").asText()).isEqualTo("already_sent");
    assertThat(all("origin&partition=0"))
        .singleElement()
        .asString()
        .endsWith(
            "\"key\":\"k\",\"valueBase64\":\"/wA=\",\"headers\":[{\"key\":\"own\",\"value\":\"1\"}]}");

    resend("\"to\": \"same\"");
    List<JsonNode> twice = all("dead");
    twice.forEach(record -> ((ObjectNode) record).remove(List.of("offset", "timestamp")));
    assertThat(twice.subList(0, 3)).isEqualTo(twice.subList(3, 6));
  }

  private static JsonNode produce(String topic, String record) throws Exception {
    String cluster = json(http.get("/session")).path("cluster_id").asText();
    String records = "/v3/clusters/%s/topics/%s/records".formatted(cluster, topic);
    return json(http.send("POST", records, "application/json", record));
  }

  @Test
  void logicalTypesAndBinaryNumbersAreWrittenShownSearchedAndExported() throws Exception {
    String schema =
        """
        {"type":"record","name":"Order","fields":[{"name":"total","type":
          ["null",{"type":"bytes","logicalType":"decimal","precision":10,"scale":2}]}]}\
        """;
    String record =
        """
        {"partition_id": 1, "key": {"serializer": "long", "data": "42"},
         "value": {"type": "AVRO", "serializer": "schema", "schema": %s, "data": {"total": 12.5}}}\
        """;
    assertThat(
            produce("typed", record.formatted(Responses.JSON.writeValueAsString(schema)))
                .path("error_code")
                .asInt())
        .isEqualTo(200);

    JsonNode stored = all("typed&keyDeserializer=hex&valueDeserializer=hex").getFirst();
    assertThat(stored.path("key").asText()).isEqualTo("000000000000002a");
    assertThat(stored.path("value").asText()).endsWith("020404e2");
    assertThat(all("typed&decode=true&key=42&field=total%3E12.49"))
        .singleElement()
        .asString()
        .contains("\"key\":\"42\",\"keyFormat\":\"long\",\"value\":\"{\\\"total\\\":12.50}\"");
    assertThat(all("typed&key=42")).hasSize(1);
    assertThat(all("typed&keyDeserializer=int").getFirst().path("keyError").asText())
        .contains("needs 4 bytes");
    assertThat(http.get("/records?topic=typed&keyDeserializer=lung").statusCode()).isEqualTo(400);
    assertThat(
            http.get("/stream?topics=typed&from=earliest&follow=false&decode=true&as=csv").body())
        .matches(
            "topic,partition,.*\r\n"
                + "typed,1,0,\\S+Z,42,\"\\{\"\"total\"\":12.50}\",,long,schema,\r\n");
  }

  @Test
  void abortedAndPendingRecordsAreMarked() throws Exception {
    try (var transactional = node.producer(Map.of("transactional.id", "outcomes"))) {
      transactional.initTransactions();
      for (String outcome : List.of("aborted", "committed", "pending")) {
        transactional.beginTransaction();
        for (int partition : List.of(0, 1)) {
          transactional.send(new ProducerRecord<>("outcomes", partition, null, outcome)).get();
          send("outcomes", partition, 1, Utils.utf8("plain"));
        }
        if (outcome.equals("aborted")) {
          transactional.abortTransaction();
        } else if (outcome.equals("committed")) {
          transactional.commitTransaction();
        }
      }
      assertThat(all("outcomes&isolation=read_uncommitted"))
          .hasSize(12)
          .allSatisfy(record ->
              assertThat(record.path("transaction").asText())
                  .isEqualTo(record.path("value").asText().replaceAll("plain|committed", "")));
      String stream =
          "/stream?topics=outcomes&from=earliest&follow=false&isolation=read_uncommitted";
      List<String> lines = http.get(stream).body().lines().filter(l -> !l.isEmpty()).toList();
      assertThat(lines).hasSize(12);
      for (String line : lines) {
        JsonNode record = Responses.JSON.readTree(line);
        assertThat(record.path("transaction").asText())
            .isEqualTo(record.path("value").asText().replaceAll("plain|committed", ""));
      }
      assertThat(http.get(stream + "&as=csv").body())
          .contains(",transaction\r\n", ",aborted,,null,string,aborted\r\n");
      transactional.abortTransaction();
    }
  }
}
