package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Streams over real sockets. */
class StreamsTest {

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() {
    node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
    http = new HttpClients(node.http());
    producer = node.producer(Map.of());
  }

  @AfterAll
  static void stop() {
    producer.close();
    http.close();
    node.close();
  }

  private static void create(String topic, int partitions) throws Exception {
    try (var admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1))).all().get();
    }
  }

  private static void send(String topic, int from, int to) throws Exception {
    for (int i = from; i < to; i++) {
      var _ = producer.send(new ProducerRecord<>(topic, "key-" + i, "value-" + i));
    }
    producer.flush();
  }

  /** Opens an unbounded stream and returns a reader of its lines. */
  private static BufferedReader open(HttpRequest.Builder request) throws Exception {
    HttpResponse<java.io.InputStream> response = http.open(request);
    assertThat(response.statusCode()).isEqualTo(200);
    return new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
  }

  private static List<JsonNode> lines(String body) throws Exception {
    List<JsonNode> records = new ArrayList<>();
    for (String line : body.lines().toList()) {
      if (!line.isEmpty()) {
        records.add(Responses.JSON.readTree(line));
      }
    }
    return records;
  }

  private static Set<String> values(List<JsonNode> records) {
    return records.stream().map(each -> each.path("value").asText()).collect(Collectors.toSet());
  }

  private static Set<String> expected(int from, int to) {
    Set<String> values = new HashSet<>();
    for (int i = from; i < to; i++) {
      values.add("value-" + i);
    }
    return values;
  }

  @Test
  void everyRecordOfEveryPartitionOnceAndInOrder() throws Exception {
    create("all", 3);
    send("all", 0, 500);
    HttpResponse<String> response = http.get("/stream?topics=all&from=earliest&follow=false");
    assertThat(response.headers().firstValue("Content-Type")).contains("application/x-ndjson");
    List<JsonNode> records = lines(response.body());
    assertThat(records).hasSize(500);
    assertThat(values(records)).isEqualTo(expected(0, 500));
    long[] next = new long[3];
    for (JsonNode record : records) {
      assertThat(record.path("offset").asLong())
          .isEqualTo(next[record.path("partition").asInt()]++);
    }
  }

  @Test
  void waitingStreamReceivesNewRecords() throws Exception {
    create("live", 2);
    send("live", 0, 10);
    try (BufferedReader reader = open(http.request("/stream?topics=live&from=end"))) {
      send("live", 10, 30);
      Set<String> received = new HashSet<>();
      while (received.size() < 20) {
        String line = reader.readLine();
        if (!line.isEmpty()) {
          received.add(Responses.JSON.readTree(line).path("value").asText());
        }
      }
      assertThat(received).isEqualTo(expected(10, 30));
    }
  }

  @Test
  void reconnectingReaderResumesAtItsPosition() throws Exception {
    create("resume", 3);
    send("resume", 0, 200);
    List<String> received = new ArrayList<>();
    String lastId = "";
    while (received.size() < 200) {
      HttpRequest.Builder request =
          http.request("/stream?topics=resume&from=earliest&limit=37&follow=false")
              .header("Accept", "text/event-stream");
      if (!lastId.isEmpty()) {
        request.header("Last-Event-ID", lastId);
      }
      int before = received.size();
      try (BufferedReader reader = open(request)) {
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
          if (line.startsWith("id:")) {
            lastId = line.substring(3);
          } else if (line.startsWith("data:")) {
            received.add(Responses.JSON.readTree(line.substring(5)).path("value").asText());
          }
        }
      }
      assertThat(received.size()).isGreaterThan(before);
    }
    assertThat(received).hasSize(200).containsExactlyInAnyOrderElementsOf(expected(0, 200));
    assertThat(lastId).matches("resume@....:0=\\d+,1=\\d+,2=\\d+");
  }

  /** A block of an event stream that has an id and no data sets the last event id, and no more. */
  @Test
  void aBrowserWhoseConnectionBreaksBeforeTheFirstEventMissesNothing() throws Exception {
    create("quiet", 2);
    send("quiet", 0, 5);
    String id;
    try (BufferedReader reader =
        open(http.request("/stream?topics=quiet").header("Accept", "text/event-stream"))) {
      id = reader.readLine();
      assertThat(id).matches("id:quiet@....:0=\\d+,1=\\d+");
      assertThat(reader.readLine()).isEmpty();
    }
    send("quiet", 5, 9);
    HttpRequest.Builder again =
        http.request("/stream?topics=quiet&follow=false").header("Last-Event-ID", id.substring(3));
    assertThat(values(lines(new String(http.bytes(again).body(), StandardCharsets.UTF_8))))
        .isEqualTo(expected(5, 9));
  }

  /** The position includes partitions without records, starting with the first line. */
  @Test
  void lineAndMessageReadersResumeFromLastPosition() throws Exception {
    create("lined", 3);
    for (int i = 0; i < 10; i++) {
      producer.send(new ProducerRecord<>("lined", 2, "k", "before")).get();
    }
    String stream = "/stream?topics=lined&positions=true";
    List<String> received = new ArrayList<>();
    String position;
    try (BufferedReader reader = open(http.request(stream))) {
      JsonNode first = Responses.JSON.readTree(reader.readLine());
      assertThat(first.size()).isEqualTo(1);
      position = first.path("position").asText();
      assertThat(position).matches("lined@....:0=0,1=0,2=10");
    }
    for (int i = 0; i < 12; i++) {
      producer.send(new ProducerRecord<>("lined", i % 2, "k", "value-" + i)).get();
    }
    // Cut off in the middle of what was sent, once as lines and once as messages.
    try (BufferedReader reader = open(http.request(stream + "&lastEventId=" + position))) {
      assertThat(Responses.JSON.readTree(reader.readLine()).path("position").asText())
          .isEqualTo(position);
      for (int i = 0; i < 5; i++) {
        position = take(received, reader.readLine());
      }
    }
    BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    WebSocket socket = socket(stream + "&position=" + position, messages);
    assertThat(messages.poll(60, TimeUnit.SECONDS))
        .isEqualTo("{\"position\":\"" + position + "\"}");
    for (int i = 0; i < 4; i++) {
      position = take(received, String.valueOf(messages.poll(60, TimeUnit.SECONDS)));
    }
    socket.abort();
    for (String line :
        http.get(stream + "&follow=false&position=" + position).body().lines().skip(1).toList()) {
      position = take(received, line);
    }
    assertThat(received).hasSize(12).containsExactlyInAnyOrderElementsOf(expected(0, 12));
    assertThat(position).matches("lined@....:0=6,1=6,2=10");
    // A client that does not request positions gets only records.
    assertThat(http.get("/stream?topics=lined&from=earliest&follow=false").body().lines())
        .hasSize(22)
        .noneMatch(line -> line.contains("\"position\""));
  }

  /** Adds a record's value to the list and returns the position after it. */
  private static String take(List<String> values, String json) throws Exception {
    JsonNode record = Responses.JSON.readTree(json);
    values.add(record.path("value").asText());
    return record.path("position").asText();
  }

  @Test
  void readsRecreatedTopicFromBeginning() throws Exception {
    create("recreated", 1);
    send("recreated", 0, 8);
    String stream = "/stream?topics=recreated&follow=false";
    String events = http.get(stream + "&from=earliest&as=sse").body();
    String lastId = events.substring(events.lastIndexOf("id:") + 3, events.lastIndexOf("\ndata:"));
    assertThat(lastId).matches("recreated@....:0=8");
    assertThat(http.get(stream + "&position=" + lastId).body()).isEmpty();
    try (var admin = node.admin()) {
      admin.deleteTopics(List.of("recreated")).all().get();
    }
    create("recreated", 1);
    send("recreated", 0, 4);
    // Without the topic ID, only a position beyond the end reveals the recreation.
    assertThat(values(lines(http.get(stream + "&position=recreated:0=8").body())))
        .isEqualTo(expected(0, 4));
    assertThat(values(lines(http.get(stream + "&position=recreated:0=3").body())))
        .isEqualTo(expected(3, 4));
    send("recreated", 4, 15);
    assertThat(values(lines(http.get(stream + "&position=" + lastId).body())))
        .isEqualTo(expected(0, 15));
  }

  /**
   * Applies whether the stream started at the latest records, at an offset or at a saved position.
   */
  @ParameterizedTest
  @CsvSource({"tail,from=latest", "offset,from=2", "place,position=reborn.place.a:0=3"})
  void openStreamReadsRecreatedTopicFromBeginning(String name, String begin) throws Exception {
    String topic = "reborn." + name + ".a";
    create(topic, 1);
    send(topic, 0, 3);
    String stream = "/stream?as=sse&topics=" + topic + ",reborn." + name + ".*&" + begin;
    try (BufferedReader reader = open(http.request(stream))) {
      if (name.equals("offset")) {
        assertThat(event(reader)).contains("value-2");
      }
      try (var admin = node.admin()) {
        admin.deleteTopics(List.of(topic)).all().get();
      }
      // A record from another topic shows that the stream has noticed the deletion.
      create("reborn." + name + ".b", 1);
      send("reborn." + name + ".b", 9, 10);
      assertThat(event(reader)).contains("value-9").doesNotContain(topic + "@");
      create(topic, 1);
      send(topic, 10, 15);
      for (int i = 10; i < 15; i++) {
        assertThat(event(reader))
            .contains("value-" + i)
            .containsPattern(topic + "@....:0=" + (i - 9) + ";");
      }
    }
  }

  /** Returns the next event that has data, including its ID. */
  private static String event(BufferedReader reader) throws Exception {
    String id = "";
    for (String line = reader.readLine(); line != null; line = reader.readLine()) {
      if (line.startsWith("data:")) {
        return id + line;
      }
      id = line.startsWith("id:") ? line : id;
    }
    throw new AssertionError("the stream has ended");
  }

  @Test
  void patternMatchesTopicsCreatedLater() throws Exception {
    create("orders.eu", 1);
    send("orders.eu", 0, 1);
    try (BufferedReader reader = open(http.request("/stream?topics=orders.*&from=earliest"))) {
      assertThat(reader.readLine()).contains("orders.eu");
      create("orders.us", 1);
      create("other", 1);
      send("other", 0, 1);
      send("orders.us", 1, 2);
      assertThat(reader.readLine()).contains("\"orders.us\"").contains("value-1");
    }
  }

  @Test
  void filtersByKeyAndHeader() throws Exception {
    create("filtered", 2);
    send("filtered", 0, 20);
    ProducerRecord<String, String> marked = new ProducerRecord<>("filtered", "key-3", "marked");
    marked.headers().add("kind", "b".getBytes(StandardCharsets.UTF_8));
    producer.send(marked).get();
    String all = "/stream?topics=filtered&from=earliest&follow=false";
    assertThat(values(lines(http.get(all + "&key=key-3&key=key-5").body())))
        .isEqualTo(Set.of("value-3", "value-5", "marked"));
    assertThat(values(lines(http.get(all + "&header=kind=b").body()))).isEqualTo(Set.of("marked"));
    assertThat(values(lines(http.get(all + "&header=kind=c").body()))).isEmpty();
    assertThat(http.get(all + "&header=kind").body()).contains("\"headers\":[{\"key\":\"kind\"");
  }

  @Test
  void fromAnOffsetAndFromATime() throws Exception {
    create("from", 1);
    for (int i = 0; i < 10; i++) {
      producer.send(new ProducerRecord<>("from", 0, 1_000_000L * i, "k", "value-" + i)).get();
    }
    String stream = "/stream?topics=from&follow=false&from=";
    assertThat(values(lines(http.get(stream + "7").body()))).isEqualTo(expected(7, 10));
    assertThat(values(lines(http.get(stream + "1970-01-01T01:06:40Z").body())))
        .isEqualTo(expected(4, 10));
    assertThat(values(lines(http.get(stream + "timestamp:4000000").body())))
        .isEqualTo(expected(4, 10));
    assertThat(values(lines(http.get(stream + "timestamp:1970-01-01T01:06:40Z").body())))
        .isEqualTo(expected(4, 10));
    assertThat(http.get(stream + "10").body()).isEmpty();
    // A timestamp passed as an offset by mistake.
    HttpResponse<String> rejected = http.get(stream + "4000000");
    assertThat(rejected.statusCode()).isEqualTo(400);
    assertThat(rejected.body()).contains("timestamp:4000000").contains("1970-01-01T01:06:40Z");
    assertThat(http.get(stream + "20270108").body()).contains("the date with dashes");
    assertThat(http.get(stream + "yesterday").statusCode()).isEqualTo(400);
    assertThat(http.get("/stream?topics=nowhere").statusCode()).isEqualTo(404);
    assertThat(http.get("/stream").statusCode()).isEqualTo(400);
    assertThat(http.get("/stream?topics=from&position=nonsense").statusCode()).isEqualTo(400);
  }

  @Test
  void bytesThatAreNoTextAndJsonValues() throws Exception {
    create("bytes", 1);
    try (var bytes = node.bytesProducer(Map.of())) {
      bytes.send(new ProducerRecord<>("bytes", null, new byte[] {(byte) 0xff, 1})).get();
      bytes.send(new ProducerRecord<>("bytes", "{\"a\":1}".getBytes(StandardCharsets.UTF_8))).get();
      bytes.send(new ProducerRecord<>("bytes", new byte[] {1}, null)).get();
      for (String text : List.of("42 users online", "{\"a\":1}{\"a\":2}", " [1, 2]\n")) {
        bytes.send(new ProducerRecord<>("bytes", text.getBytes(StandardCharsets.UTF_8))).get();
      }
    }
    List<JsonNode> records =
        lines(http.get("/stream?topics=bytes&from=earliest&follow=false&value=json").body());
    assertThat(records.get(0).path("valueBase64").asText()).isEqualTo("/wE=");
    assertThat(records.get(0).path("key").isNull()).isTrue();
    assertThat(records.get(1).path("value").path("a").asInt()).isEqualTo(1);
    assertThat(records.get(2).path("value").isNull()).isTrue();
    // A value that only starts like JSON is text.
    assertThat(records.get(3).path("value").textValue()).isEqualTo("42 users online");
    assertThat(records.get(4).path("value").textValue()).isEqualTo("{\"a\":1}{\"a\":2}");
    assertThat(records.get(5).path("value").toString()).isEqualTo("[1,2]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "text/event-stream | text/event-stream",
        "text/event-stream, */* | text/event-stream",
        "text/event-stream;q=0.1, application/x-ndjson | application/x-ndjson",
        "application/x-ndjson;q=0.5, text/event-stream;q=0.9 | text/event-stream",
        "*/* | application/x-ndjson",
      })
  void theClientsPreferenceDecides(String accept, String expected) throws Exception {
    HttpResponse<byte[]> response =
        http.bytes(http.request("/stream?topics=*&follow=false").header("Accept", accept));
    assertThat(response.headers().firstValue("Content-Type")).contains(expected);
  }

  private static WebSocket socket(String path, BlockingQueue<String> messages) throws Exception {
    return http.client()
        .newWebSocketBuilder()
        .buildAsync(
            URI.create(node.http().replace("http:", "ws:") + path),
            new WebSocket.Listener() {
              private final StringBuilder text = new StringBuilder();

              @Override
              public CompletionStage<?> onText(
                  WebSocket webSocket, CharSequence part, boolean last) {
                text.append(part);
                if (last) {
                  messages.add(text.toString());
                  text.setLength(0);
                }
                webSocket.request(1);
                return null;
              }

              @Override
              public CompletionStage<?> onClose(WebSocket webSocket, int code, String reason) {
                messages.add(code + " " + reason);
                return null;
              }
            })
        .get(60, TimeUnit.SECONDS);
  }

  @Test
  void webSocketMessages() throws Exception {
    create("socket", 1);
    send("socket", 0, 3);
    BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    WebSocket socket = socket("/stream?topics=socket&from=earliest", messages);
    for (int i = 0; i < 3; i++) {
      assertThat(messages.poll(60, TimeUnit.SECONDS)).contains("\"value-" + i + "\"");
    }
    send("socket", 3, 4);
    assertThat(messages.poll(60, TimeUnit.SECONDS)).contains("\"value-3\"");
    socket.sendClose(WebSocket.NORMAL_CLOSURE, "").get(60, TimeUnit.SECONDS);
  }

  @Test
  void streamReportsTopicDeletionBeforeEnding() throws Exception {
    create("gone", 1);
    send("gone", 0, 1);
    String stream = "/stream?topics=gone&from=earliest";
    BlockingQueue<String> messages = new LinkedBlockingQueue<>();
    var _ = socket(stream, messages);
    try (BufferedReader lines = open(http.request(stream));
        BufferedReader events = open(http.request(stream + "&as=sse"))) {
      assertThat(lines.readLine()).contains("value-0");
      assertThat(event(events)).contains("value-0");
      assertThat(messages.poll(60, TimeUnit.SECONDS)).contains("value-0");
      try (var admin = node.admin()) {
        admin.deleteTopics(List.of("gone")).all().get();
      }
      String reason = "the topics of this stream were deleted: gone";
      String error = "{\"error_code\":40403,\"message\":\"" + reason + "\"}";
      assertThat(lines.lines().filter(line -> !line.isEmpty())).containsExactly(error);
      assertThat(events.lines().filter(line -> line.length() > 1))
          .containsExactly("event:error", "data:" + error);
      assertThat(messages.poll(60, TimeUnit.SECONDS)).isEqualTo("4404 " + reason);
    }
  }

  /**
   * A stream ends with the closing handshake, whatever the client sends meanwhile (RFC 6455,
   * 7.1.1).
   */
  @Test
  void aWebSocketWithALimitClosesAtOnce() throws Exception {
    create("brief", 1);
    send("brief", 0, 1);
    // If the server missed the client's Close frame, every attempt would take at least the 3 s for
    // which Akka HTTP waits. A busy machine delays only some attempts.
    Await.until(
        () -> timeBriefWebSocket().compareTo(Duration.ofSeconds(3)) < 0,
        "a WebSocket closes before its close timeout");
  }

  private static Duration timeBriefWebSocket() throws Exception {
    long start = System.nanoTime();
    try (Socket client = http.raw()) {
      HttpClients.write(
          client,
          "GET /stream?topics=brief&from=earliest&limit=1 HTTP/1.1\r\nHost: localhost\r\n"
              + "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
              + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n");
      InputStream in = client.getInputStream();
      StringBuilder received = new StringBuilder();
      while (received.indexOf("\u0088") < 0) {
        received.append((char) in.read());
      }
      assertThat(received).contains("value-0");
      String text = "\u0081\u0081\0\0\0\0x";
      String close = "\u0088\u0080\0\0\0\0";
      HttpClients.write(client, text + close);
      HttpClients.readAll(client);
    }
    return Duration.ofNanos(System.nanoTime() - start);
  }

  @Test
  @Tag("extended")
  void stalledReaderBlocksNoOtherAndEndsOnDisconnect() throws Exception {
    create("slow", 1);
    String value = "x".repeat(10_000);
    for (int i = 0; i < 3_000; i++) {
      var _ = producer.send(new ProducerRecord<>("slow", "k", value));
    }
    producer.flush();
    try (Socket slow = http.raw()) {
      slow.setReceiveBufferSize(4_096);
      HttpClients.write(
          slow, "GET /stream?topics=slow&from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n");
      Await.until(() -> streams() >= 1, "the stream is open");
      // This client reads nothing, but others still get all records.
      assertThat(lines(http.get("/stream?topics=slow&from=earliest&follow=false").body()))
          .hasSize(3_000);
    }
    Await.until(() -> streams() == 0, "streams of readers that have gone are closed");
  }

  private static double streams() throws Exception {
    return http.get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith("milena_http_streams "))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
        .sum();
  }
}
