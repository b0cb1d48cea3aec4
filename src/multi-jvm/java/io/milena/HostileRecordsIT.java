package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.http.Responses;
import io.milena.node.Await;
import io.milena.share.TestShareGroup;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends highly compressible and deeply nested records through every reader of a node with a small
 * heap. The node exits if it runs out of memory.
 */
@Tag("extended")
@Timeout(300)
class HostileRecordsIT {

  private static final String TOO_LARGE = "is too large for this node";
  private static final String V2 = "application/vnd.kafka.v2+json";
  private static final int HUGE_BYTES = 60_000_000;
  private static final int STALLED_CLIENTS = 64;

  @TempDir static Path directory;
  private static NodeProcess node;
  private static Admin admin;
  private static HttpClient http;
  private static String origin;

  @BeforeAll
  static void start() throws Exception {
    node =
        NodeProcesses.create(
            directory.resolve("data"),
            NodeProcess.Location.onLoopback(),
            directory.resolve("output"),
            List.of());
    node.heapMegabytes(96);
    List.of(
            "milena.http=127.0.0.1:0",
            "log.cleaner.backoff.ms=100",
            "share.coordinator.state.topic.num.partitions=1",
            "errors.deadletterqueue.auto.create.topics.enable=true")
        .forEach(node::setting);
    node.start();
    origin = "http://" + node.http();
    admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()));
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    create("many", Map.of());
    produce(Collections.nCopies(200, job("many", repeat("x", 900_000))));
    create("huge", Map.of());
    produce(List.of(job("huge", repeat("\1", HUGE_BYTES)), job("huge", repeat("small", 1))));
  }

  @AfterEach
  void nodeIsHealthy() throws Exception {
    assertThat(
            node.output()
                .lines()
                .filter(line -> line.matches(".*(OutOfMemory|StackOverflow|ERROR).*")))
        .isEmpty();
    assertThat(node.isRunning()).isTrue();
  }

  @AfterAll
  static void stop() {
    http.shutdownNow();
    admin.close(Duration.ZERO);
    node.close();
  }

  @Test
  void takeCountsDecompressedBytes() throws Exception {
    declare("sizes", Map.of());
    for (int offset = 0; offset < 3; offset++) {
      assertThat(json(call("POST /jobs:take?group=sizes&topic=many&limit=500", "")).path("jobs"))
          .map(job -> job.path("offset").asInt())
          .containsExactly(offset);
    }
  }

  @Test
  void oversizedJobBecomesADeadLetterWithItsContent() throws Exception {
    declare(
        "letters",
        Map.of(
            "share.delivery.count.limit",
            "2",
            "errors.deadletterqueue.topic.name",
            "dlq.huge",
            "errors.deadletterqueue.copy.record.enable",
            "true"));
    List<String> responses = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      responses.add(call("POST /jobs:take?group=letters&topic=huge", ""));
    }

    assertThat(responses).filteredOn(each -> each.contains(TOO_LARGE)).hasSize(2);
    assertThat(responses).filteredOn(each -> each.contains("small")).hasSize(1);
    Await.until(() -> call("GET /records?topic=dlq.huge", "").contains(TOO_LARGE), "the letter");
    assertThat(Arrays.equals(firstOf("dlq.huge").value(), repeat("\1", HUGE_BYTES))).isTrue();
    assertThat(
            call(
                "POST /records:resend",
                "{'topic':'dlq.huge','to':'origin','records':[{'partition':0,'offset':0}]}"))
        .contains(TOO_LARGE);
  }

  @Test
  void storedBatchThatFillsTheResponseMemoryIsReportedAsOversized() throws Exception {
    byte[] noise = new byte[9_000_000];
    new Random(1).nextBytes(noise);
    create("noise", Map.of("max.message.bytes", "10000000"));
    produce(List.of(job("noise", noise)));
    declare("noise", Map.of());

    assertThat(call("GET /records?topic=noise", "")).contains(TOO_LARGE);
    assertThat(call("GET /stream?topics=noise&from=earliest&follow=false", "")).contains(TOO_LARGE);
    assertThat(call("POST /jobs:take?group=noise&topic=noise", "")).contains(TOO_LARGE);
  }

  @Test
  void kafkaWorkerReceivesAnOversizedJob() throws Exception {
    declare("kafka", Map.of("share.order", "key", "share.delay.enable", "true"));
    try (var worker =
        new KafkaShareConsumer<>(
            Map.of("bootstrap.servers", node.bootstrap(), "group.id", "kafka"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      worker.subscribe(List.of("huge"));
      assertThat(worker.poll(Duration.ofMinutes(1)).iterator().next().serializedValueSize())
          .isEqualTo(HUGE_BYTES);
    }
  }

  @Test
  void readersNameTheOversizedRecord() throws Exception {
    for (String format : List.of("sse", "ndjson", "csv")) {
      assertThat(call("GET /stream?topics=huge&from=earliest&follow=false&as=" + format, ""))
          .contains("huge-0", "offset 0", TOO_LARGE)
          .doesNotContain("small");
    }
    assertThat(call("GET /stream?topics=huge&from=1&follow=false", "")).contains("small");
    assertThat(call("GET /stream?topics=huge&from=earliest&follow=false&truncate=9", ""))
        .contains(TOO_LARGE, "small");
    assertThat(call("GET /records?topic=huge&text=small", "")).contains(TOO_LARGE, "small");
    assertThat(call(restConsumer("huge", "binary", 0), "")).contains(TOO_LARGE);
    assertThat(closeCode("/stream?topics=huge&from=earliest")).isEqualTo(4422);
  }

  @Test
  void storageStreamsTheRecordsOfABatch() throws Exception {
    for (String topic : List.of("many", "huge")) {
      for (OffsetSpec spec : List.of(OffsetSpec.forTimestamp(1), OffsetSpec.maxTimestamp())) {
        TopicPartition partition = new TopicPartition(topic, 0);
        assertThat(
                admin
                    .listOffsets(Map.of(partition, spec))
                    .partitionResult(partition)
                    .get()
                    .offset())
            .isNotNegative();
      }
    }

    create(
        "compacted",
        Map.of(
            "cleanup.policy",
            "compact",
            "compression.type",
            "lz4",
            "segment.ms",
            "1",
            "min.cleanable.dirty.ratio",
            "0"));
    produce(List.of(job("compacted", repeat("old", 1)), job("compacted", repeat("x", HUGE_BYTES))));
    Await.until(
        () -> {
          produce(List.of(new ProducerRecord<>("compacted", repeat("roll", 1), new byte[1])));
          return json(call("GET /records?topic=compacted&direction=forward&limit=1", ""))
                  .at("/records/0/offset")
                  .asInt()
              == 1;
        },
        "compaction");
    assertThat(firstOf("compacted").serializedValueSize()).isEqualTo(HUGE_BYTES);
  }

  @Test
  void concurrentReadersSurviveRecordsThatExpand() throws Exception {
    List<byte[]> values = expandingValues();
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    values.forEach(value -> records.add(job("mixed", value)));
    records.add(new ProducerRecord<>("mixed", repeat("a.", 700_000), new byte[1]));
    for (int count : new int[] {10_000, 99_000}) {
      records.add(
          new ProducerRecord<>(
              "mixed",
              0,
              new byte[1],
              new byte[1],
              Collections.<Header>nCopies(count, new RecordHeader("", new byte[0]))));
    }
    create("mixed", Map.of());
    produce(records);

    List<String> requests = new ArrayList<>();
    List<String> formats = List.of("binary", "json", "avro");
    for (int offset = 0; offset < records.size(); offset++) {
      for (String options :
          List.of("as=csv&decode=true", "value=json&decode=true", "valueDeserializer=hex")) {
        requests.add(
            "GET /stream?topics=mixed&follow=false&limit=1&from=%d&%s".formatted(offset, options));
      }
      for (String format : formats) {
        requests.add(restConsumer("mixed", format, offset));
      }
      declare(
          "mixed-" + offset,
          Map.of("share.filter", offset % 2 == 0 ? "" : "key = #.b or field.a = 1"));
      requests.add(
          "POST /jobs:take?topic=mixed&decode=true&limit=500&timeout=0&group=mixed-" + offset);
      requests.add("GET /records?topic=mixed&decode=true&direction=forward&limit=1&from=" + offset);
    }
    requests.add(
        "GET /stream?topics=mixed&follow=false&from=earliest&decode=true&truncate=9&text=none");
    requests.add(
        "GET /stream?topics=mixed&follow=false&from=earliest&decode=true&truncate=9&field=a%3D1");

    var responses =
        requests.stream()
            .map(each -> http.sendAsync(request(each, ""), HttpResponse.BodyHandlers.discarding()))
            .toList();
    for (int i = 0; i < requests.size(); i++) {
      // REST Proxy reports a record in another format with 500.
      assertThat(responses.get(i).get().statusCode())
          .as(requests.get(i))
          .isIn(200, 422, 503, requests.get(i).contains("/consumers") ? 500 : 200);
    }
  }

  @Test
  void validationRejectsRecordsThatExpand() throws Exception {
    create("validated", Map.of("milena.value.payload.validation", "true"));
    List<byte[]> values = new ArrayList<>(expandingValues());
    values.add(repeat("\0", 15_000_000));
    int rejected = 0;
    for (byte[] value : values) {
      try {
        produce(List.of(job("validated", value)));
      } catch (ExecutionException failure) {
        assertThat(failure).hasCauseInstanceOf(InvalidRecordException.class);
        rejected++;
      }
    }
    assertThat(values.size() - rejected)
        .as("only the long Avro and JSON strings are valid")
        .isEqualTo(2);
  }

  @Test
  void clientsThatDoNotReadHoldLimitedMemoryUntilTheyDisconnect() throws Exception {
    create("escaped", Map.of());
    produce(Collections.nCopies(20, job("escaped", repeat("\1", 450_000))));
    create("plain", Map.of());
    produce(List.of(job("plain", repeat("small", 1))));
    List<Socket> stalled = new ArrayList<>();
    try {
      for (int i = 0; i < STALLED_CLIENTS; i++) {
        stalled.add(new Socket("127.0.0.1", URI.create(origin).getPort()));
        stalled
            .getLast()
            .getOutputStream()
            .write(
                Utils.utf8(
                    "GET /stream?topics=escaped&from=earliest HTTP/1.1\r\n"
                        + "Host: 127.0.0.1\r\n\r\n"));
      }
      Await.until(
          () ->
              http.sendAsync(
                      request("GET /stream?topics=escaped&from=19&follow=false", ""),
                      HttpResponse.BodyHandlers.discarding())
                  .thenApply(_ -> false)
                  .completeOnTimeout(true, 3, TimeUnit.SECONDS)
                  .get(),
          "a stream that waits for memory");
      assertThat(json(call("GET /records?topic=escaped&limit=1", "")).path("records")).hasSize(1);
      assertThat(call("GET /stream?topics=plain&from=0&follow=false", "")).contains("small");
    } finally {
      for (Socket each : stalled) {
        each.close();
      }
    }

    assertThat(
            call("GET /stream?topics=escaped&from=18&follow=false", "")
                .lines()
                .filter(line -> !line.isEmpty())
                .count())
        .isEqualTo(2);
    Await.until(
        () ->
            call("GET /metrics", "")
                .lines()
                .anyMatch(line -> line.matches("milena_http_streams\\S* 0(\\.0)?")),
        "the end of all streams");
  }

  /** Returns values that fit into the node's memory, but grow when they are decoded or escaped. */
  private static List<byte[]> expandingValues() throws Exception {
    int nulls = register("AVRO", "{'type':'array','items':'null'}");
    int list =
        register(
            "AVRO", "{'type':'record','name':'L','fields':[{'name':'next','type':['null','L']}]}");
    int text = register("AVRO", "'string'");
    int any = register("JSON", "{}");
    int message =
        register(
            "PROTOBUF",
            "syntax = 'proto3'; message M { repeated M children = 1; string text = 2; }");
    // The prefixes are varints: 2^20 in Avro's encoding, and in Protobuf's after its index and tag.
    return List.of(
        repeat("\1", 1_400_000),
        repeat("\"", 1_400_000),
        repeat("[", 1_400_000),
        repeat("{\"a\":", 250_000),
        framed(nulls, "", HexFormat.of().parseHex("feffff7f".repeat(9_000))),
        framed(list, "", repeat("\2", 1_000_000)),
        framed(text, "80808001", repeat("\1", 1 << 20)),
        framed(any, "", repeat("[", 1_000_000)),
        framed(any, "", Utils.utf8("[" + "{},".repeat(450_000) + "0]")),
        framed(any, "", Utils.utf8("\"€" + "x".repeat(1_400_000) + "\"")),
        framed(message, "00", repeat("\n\0", 700_000)),
        framed(message, "00", repeat("\33", 1_000_000)),
        framed(message, "0012808040", repeat("\1", 1 << 20)));
  }

  private static int register(String type, String schema) throws Exception {
    call("PUT /config", "{'compatibility':'NONE'}");
    String response =
        call(
            "POST /subjects/validated-value/versions",
            "{'schemaType':'%s','schema':'%s'}".formatted(type, schema.replace("'", "\\'")));
    assertThat(response).contains("\"id\"");
    return json(response).path("id").asInt();
  }

  private static byte[] framed(int schemaId, String prefixHex, byte[] payload) {
    byte[] prefix = HexFormat.of().parseHex("00%08x%s".formatted(schemaId, prefixHex));
    return ByteBuffer.allocate(prefix.length + payload.length).put(prefix).put(payload).array();
  }

  /** Creates a consumer of the REST Proxy, and returns the request for its records. */
  private static String restConsumer(String topic, String format, int offset) throws Exception {
    String name = topic + format + offset;
    String path = "/consumers/rest/instances/" + name;
    call(
        "POST /consumers/rest",
        "{'name':'%s','format':'%s','auto.commit.enable':'false'}".formatted(name, format));
    assertThat(
            call(
                "POST " + path + "/assignments",
                "{'partitions':[{'topic':'%s','partition':0}]}".formatted(topic)))
        .isEmpty();
    assertThat(
            call(
                "POST " + path + "/positions",
                "{'offsets':[{'topic':'%s','partition':0,'offset':%d}]}".formatted(topic, offset)))
        .isEmpty();
    return "GET " + path + "/records?timeout=30000&max_bytes=16000000";
  }

  private static int closeCode(String path) throws Exception {
    CompletableFuture<Integer> code = new CompletableFuture<>();
    http.newWebSocketBuilder()
        .buildAsync(
            URI.create("ws://" + node.http() + path),
            new WebSocket.Listener() {
              @Override
              public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
                code.complete(status);
                return code;
              }
            })
        .get();
    return code.get();
  }

  /** Builds a request from a method with a path, and from JSON with single quotes. */
  private static HttpRequest request(String line, String body) {
    String[] parts = line.split(" ", 2);
    return HttpRequest.newBuilder(URI.create(origin + parts[1]))
        .header("Content-Type", line.contains("/consumers") ? V2 : "application/json")
        .method(parts[0], HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
        .build();
  }

  private static String call(String line, String body) throws Exception {
    return http.send(request(line, body), HttpResponse.BodyHandlers.ofString()).body();
  }

  private static JsonNode json(String text) throws IOException {
    return Responses.JSON.readTree(text);
  }

  private static byte[] repeat(String text, int count) {
    return Utils.utf8(text.repeat(count));
  }

  private static ProducerRecord<byte[], byte[]> job(String topic, byte[] value) {
    return new ProducerRecord<>(topic, new byte[] {'k'}, value);
  }

  private static void create(String topic, Map<String, String> settings) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings))).all().get();
  }

  private static void declare(String group, Map<String, String> settings) throws Exception {
    Map<String, String> all = new HashMap<>(settings);
    all.put("share.record.lock.duration.ms", "600000");
    TestShareGroup.configure(admin, ConfigResource.Type.GROUP, group, all);
  }

  /** Produces records in batches of up to 64 MiB, which take a few KiB each in the log. */
  private static void produce(List<ProducerRecord<byte[], byte[]>> records) throws Exception {
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers",
            node.bootstrap(),
            "compression.type",
            "zstd",
            "linger.ms",
            60_000,
            "batch.size",
            records.size() > 1 ? 64 << 20 : 0,
            "max.request.size",
            64 << 20,
            "buffer.memory",
            64 << 20);
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      var results = records.stream().map(producer::send).toList();
      producer.flush();
      for (var result : results) {
        result.get();
      }
    }
  }

  private static ConsumerRecord<byte[], byte[]> firstOf(String topic) {
    try (var consumer =
        new KafkaConsumer<>(
            Map.of("bootstrap.servers", node.bootstrap(), "auto.offset.reset", "earliest"),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      return consumer.poll(Duration.ofMinutes(1)).iterator().next();
    }
  }
}
