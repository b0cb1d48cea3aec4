package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.testing.process.FreePorts;
import java.io.RandomAccessFile;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the HTTP port itself: health checks, metrics and the handling of misbehaving clients. */
class HttpPortTest {

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;

  @BeforeAll
  static void start() {
    node =
        TestNode.start(
            data,
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "milena.http-port.request-header-timeout",
                "1s",
                "milena.http-port.cors-origins.0",
                "https://console.example"));
    http = new HttpClients(node.http());
  }

  @AfterAll
  static void stop() {
    http.close();
    node.close();
  }

  @Test
  void reportsLivenessAndReadiness() throws Exception {
    assertThat(http.get("/health/live").statusCode()).isEqualTo(200);
    HttpResponse<String> ready = http.get("/health/ready");
    assertThat(ready.statusCode()).isEqualTo(200);
    assertThat(ready.body()).isEqualTo("ready\n");
    HttpResponse<String> stop = http.get("/health/safe-to-stop?wait=60");
    assertThat(stop.statusCode()).isEqualTo(200);
    assertThat(stop.body())
        .startsWith("safe to stop\n")
        .contains("unavoidable: the metadata quorum would have 0 of its 1 voters");
  }

  @Test
  void recoveringNodeReportsProgress(@TempDir Path directory) throws Exception {
    Path recovering = directory.resolve("data");
    Map<String, String> settings = Map.of("milena.http", "127.0.0.1:" + FreePorts.next());
    try (TestNode before = TestNode.start(recovering, settings);
        var producer = before.producer(Map.of())) {
      producer.send(new ProducerRecord<>("first", "a")).get();
      producer.send(new ProducerRecord<>("second", "a")).get();
    }
    Path manifest;
    try (var files = Files.walk(recovering)) {
      manifest = files.filter(file -> file.endsWith("second-0/manifest")).findFirst().orElseThrow();
    }
    // Replace the file with a named pipe, which blocks reads until something writes to it.
    Path whole = Files.move(manifest, directory.resolve("whole"));
    assertThat(new ProcessBuilder("mkfifo", manifest.toString()).start().waitFor()).isZero();
    CompletableFuture<TestNode> starting =
        CompletableFuture.supplyAsync(() -> TestNode.start(recovering, settings));
    try (HttpClients client = new HttpClients("http://" + settings.get("milena.http"))) {
      try {
        Await.until(() -> recoversOneOfTwo(client), "one of two logs is open");
        assertThat(client.get("/health/live").statusCode()).isEqualTo(200);
        assertThat(client.get("/topics").statusCode()).isEqualTo(503);
      } finally {
        byte[] content = Files.readAllBytes(whole);
        try (RandomAccessFile pipe = new RandomAccessFile(manifest.toFile(), "rw")) {
          Files.move(whole, manifest, StandardCopyOption.REPLACE_EXISTING);
          pipe.write(content);
        }
      }
      starting.join();
      assertThat(client.get("/health/ready").body()).isEqualTo("ready\n");
    } finally {
      starting.thenAccept(TestNode::close).join();
    }
  }

  private static boolean recoversOneOfTwo(HttpClients client) throws Exception {
    try {
      HttpResponse<String> response = client.get("/health/ready");
      assertThat(response.statusCode()).isEqualTo(503);
      return response.body().equals("starting: 1 of 2 partition logs are open\n");
    } catch (ConnectException notYet) {
      return false;
    }
  }

  @Test
  void metricsCoverRequestsPartitionsAndProcess() throws Exception {
    try (var producer = node.producer(Map.of())) {
      producer.send(new ProducerRecord<>("measured", "a", "b")).get();
    }
    String metrics = http.get("/metrics").body();
    assertThat(metrics)
        .contains("milena_ready 1.0")
        .contains("milena_partition_log_end_offset{partition=\"0\",topic=\"measured\"} 1.0")
        .contains("milena_partition_high_watermark{partition=\"0\",topic=\"measured\"} 1.0")
        .contains("milena_partition_in_sync_replicas{partition=\"0\",topic=\"measured\"} 1.0")
        .contains("milena_replicas{role=\"leader\"}")
        .contains("milena_under_replicated_partitions 0.0")
        .contains("milena_under_min_isr_partitions 0.0")
        .contains("milena_topic_records_in_total{topic=\"measured\"} 1.0")
        .containsPattern("milena_log_dir_free_bytes\\{path=\"[^\"]+\"} [1-9]")
        // Other tests share the node, so the number of requests depends on their order.
        .containsPattern("milena_kafka_requests_total\\{api=\"Produce\"} [1-9]")
        .containsPattern("milena_kafka_request_seconds_count\\{api=\"Produce\"} [1-9]")
        .contains("milena_metadata_leader 1.0")
        .contains("milena_metadata_voter{node=\"1\"} 1.0")
        .contains("jvm_memory_used_bytes", "jvm_gc_live_data_size_bytes")
        .containsPattern("jvm_gc_max_data_size_bytes [1-9]")
        .contains("process_files_open_files")
        .contains("# HELP milena_partition_log_bytes ");
    assertThat(http.get("/metrics").body())
        .contains(
            "milena_http_requests_seconds_count{method=\"GET\",resource=\"/metrics\",status=\"200\"}",
            "milena_http_requests_seconds_bucket{method=\"GET\",resource=\"/metrics\",status=\"200\",le=\"0.05\"}");
  }

  @Test
  void reportsUnknownPathsAndUnsupportedMethods() throws Exception {
    HttpResponse<String> nothing = http.get("/nothing/here");
    assertThat(nothing.statusCode()).isEqualTo(404);
    assertThat(Responses.JSON.readTree(nothing.body()).path("error_code").asInt()).isEqualTo(404);
    HttpResponse<String> wrong = http.send("DELETE", "/metrics", "text/plain", "");
    assertThat(wrong.statusCode()).isEqualTo(405);
    assertThat(wrong.body()).contains("GET");
    assertThat(wrong.headers().firstValue("Allow")).contains("GET, HEAD, OPTIONS");
  }

  /** HAProxy's default health check and other HTTP/1.0 clients send no Host header. */
  @Test
  void loadBalancersMayOmitHostHeader() throws Exception {
    for (String request : List.of("OPTIONS /", "GET /health/ready")) {
      try (Socket socket = http.raw()) {
        HttpClients.write(socket, request + " HTTP/1.0\r\n\r\n");
        assertThat(HttpClients.readAll(socket)).matches("(?s)HTTP/1.[01] 20[04] .*");
      }
    }
  }

  @Test
  void malformedRequestGetsJsonError() throws Exception {
    for (String request :
        List.of(
            "GET /health/live HTTP/1.1\r\n",
            "GET /health/live?" + "x".repeat(5_000) + " HTTP/1.1\r\nHost: localhost\r\n",
            "BREW /coffee HTTP/1.1\r\nHost: localhost\r\n",
            "GET /a|b HTTP/1.1\r\nHost: localhost\r\n")) {
      try (Socket socket = http.raw()) {
        HttpClients.write(socket, request + "\r\n");
        String[] response = HttpClients.readAll(socket).split("\r\n\r\n", 2);
        assertThat(response[0]).contains("Content-Type: application/json");
        assertThat(Responses.JSON.readTree(response[1]).path("message").asText()).isNotEmpty();
      }
    }
  }

  @Test
  void respondsToPipelinedRequestsInOrder() throws Exception {
    try (Socket socket = http.raw()) {
      HttpClients.write(
          socket,
          "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n".repeat(9)
              + "GET /health/ready HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
      String responses = HttpClients.readAll(socket);
      assertThat(responses.split("HTTP/1.1 200 OK", -1)).hasSize(11);
      assertThat(responses).endsWith("ready\n");
    }
  }

  /** Akka HTTP's parser recurses from one pipelined request to the next. */
  @Test
  void acceptsThousandsOfPipelinedRequests() throws Exception {
    int count = 5_000;
    try (Socket socket = http.raw();
        ExecutorService writer = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> written =
          writer.submit(() -> {
            HttpClients.write(socket, "GET /health/live HTTP/1.1\r\nHost:1\r\n\r\n".repeat(count));
            socket.shutdownOutput();
            return null;
          });
      String responses = HttpClients.readAll(socket);
      written.get();
      assertThat(responses.split("HTTP/1.1 200 OK", -1)).hasSize(count + 1);
    }
  }

  @Test
  void respondsAfterClientHalfCloses() throws Exception {
    try (Socket socket = http.raw()) {
      HttpClients.write(socket, "GET /health/live HTTP/1.1\r\nHost: localhost\r\n\r\n");
      socket.shutdownOutput();
      assertThat(HttpClients.readAll(socket)).contains("200 OK").endsWith("live\n");
    }
  }

  @Test
  void incompleteHeadersCloseTheConnection() throws Exception {
    try (Socket slow = http.raw()) {
      HttpClients.write(slow, "GET /health/live HTTP/1.1\r\nHost: localhost\r\nX-Slow: ");
      assertThat(HttpClients.readAll(slow)).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/stream?topics=orders&form=earliest, form, follow",
    "/log/segs/0/batches?form=100, form, 'from, to'",
    "/log/segs/0/segments?from=100, from, none",
    "/produce?topic=orders&acks=0, acks, topic"
  })
  void rejectsUnknownParameter(String path, String parameter, String known) throws Exception {
    HttpResponse<String> response = http.get(path);
    assertThat(response.statusCode()).isEqualTo(400);
    assertThat(response.body()).contains("'" + parameter + "'").contains(known);
  }

  private static WebSocket produceTo(String topic, BlockingQueue<String> responses)
      throws Exception {
    return http.client()
        .newWebSocketBuilder()
        .buildAsync(
            URI.create(node.http().replace("http:", "ws:") + "/produce?topic=" + topic),
            new WebSocket.Listener() {
              @Override
              public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                responses.add(text.toString());
                from.request(1);
                return null;
              }

              @Override
              public CompletionStage<?> onClose(WebSocket from, int code, String reason) {
                responses.add(code + " " + reason);
                return null;
              }
            })
        .get(60, TimeUnit.SECONDS);
  }

  /** The header timeout no longer applies once a WebSocket is open. */
  @Test
  void webSocketOutlivesHeaderTimeout() throws Exception {
    try (var producer = node.producer(Map.of())) {
      producer.send(new ProducerRecord<>("long-lived", "a")).get();
    }
    BlockingQueue<String> responses = new LinkedBlockingQueue<>();
    WebSocket socket = produceTo("long-lived", responses);
    socket.sendText("{\"value\":\"first\"}", true).get(60, TimeUnit.SECONDS);
    assertThat(responses.poll(60, TimeUnit.SECONDS)).contains("\"offset\":1");
    // A request that starts now hits the header timeout, so the WebSocket would have hit it too.
    incompleteHeadersCloseTheConnection();
    socket.sendText("{\"value\":\"second\"}", true).get(60, TimeUnit.SECONDS);
    assertThat(responses.poll(60, TimeUnit.SECONDS)).contains("\"offset\":2");
    socket.abort();
  }

  @Test
  void aMessageMayBeBinaryAndOneThatIsTooLargeClosesTheSocketWithTheLimit() throws Exception {
    try (var producer = node.producer(Map.of())) {
      producer.send(new ProducerRecord<>("sized", "a")).get();
    }
    BlockingQueue<String> responses = new LinkedBlockingQueue<>();
    WebSocket socket = produceTo("sized", responses);
    ByteBuffer binary = ByteBuffer.wrap("{\"value\":\"ü\"}".getBytes(StandardCharsets.UTF_8));
    socket.sendBinary(binary, true).get(60, TimeUnit.SECONDS);
    assertThat(responses.poll(60, TimeUnit.SECONDS)).contains("\"offset\":1");
    assertThat(http.get("/stream?topics=sized&from=1&follow=false").body())
        .contains("\"value\":\"ü\"");
    // The send may never complete, because the socket is closed first.
    var _ = socket.sendText("{\"value\":\"" + "a".repeat(4 << 20) + "\"}", true);
    assertThat(responses.poll(60, TimeUnit.SECONDS))
        .isEqualTo("1009 a message must not exceed 4 MiB");
  }

  @Test
  void writesMessageUnalteredOrRejectsIt() throws Exception {
    try (var admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("messages", 1, (short) 1))).all().get();
    }
    BlockingQueue<String> responses = new LinkedBlockingQueue<>();
    WebSocket socket = produceTo("messages", responses);
    List<String> good =
        List.of(
            "{\"value\":1e400,\"headers\":{\"h\":\"1\",\"n\":null}}",
            "{\"value\":\"b\",\"headers\":[{\"key\":\"h\",\"value\":\"1\"},{\"key\":\"n\",\"value\":null}]}",
            "{\"valueBase64\":\"Yw==\",\"headers\":[{\"key\":\"h\",\"valueBase64\":\"MQ==\"},{\"key\":\"n\"}]}");
    List<String> bad =
        List.of(
            "{\"id\":7,\"valeu\":1}",
            "{\"valeu\":[{}],\"id\":7}",
            "{\"id\":7,\"value\":1} {\"id\":8,\"value\":2}",
            "{\"id\":7,\"headers\":[{\"name\":\"h\",\"value\":\"eA==\"}]}",
            "{\"id\":7,\"headers\":[\"h\"]}",
            "{\"id\":7,\"headers\":\"h\"}",
            "{\"id\":7,\"partition\":\"0\"}",
            "{\"partition\":3000000000,\"id\":7}",
            "{\"timestamp\":30000000000000000000,\"id\":7}",
            "{\"id\":7,\"valueBase64\":\"%\"}");
    for (String message : bad) {
      socket.sendText(message, true).get(60, TimeUnit.SECONDS);
      assertThat(responses.poll(60, TimeUnit.SECONDS))
          .as(message)
          .startsWith("{\"id\":7,\"error_code\":400,");
    }
    for (String message : good) {
      socket.sendText(message, true).get(60, TimeUnit.SECONDS);
      assertThat(responses.poll(60, TimeUnit.SECONDS)).as(message).contains("\"offset\":");
    }
    socket.abort();
    assertThat(http.get("/stream?topics=messages&from=earliest&follow=false").body().lines())
        .hasSize(3)
        .allMatch(line ->
            line.endsWith(
                "\"headers\":[{\"key\":\"h\",\"value\":\"1\"},{\"key\":\"n\",\"value\":null}]}"))
        .first()
        .asString()
        .contains("\"value\":\"1e400\"");
  }

  @Test
  void rejectsNonHttpInputAndTooManyHeaders() throws Exception {
    try (Socket garbage = http.raw()) {
      HttpClients.write(garbage, "\u0001\u0002\u0003 this is not HTTP\r\n\r\n");
      assertThat(HttpClients.readAll(garbage)).startsWith("HTTP/1.1 ").doesNotContain("200 OK");
    }
    try (Socket flood = http.raw()) {
      StringBuilder request = new StringBuilder("GET /health/live HTTP/1.1\r\nHost: localhost\r\n");
      for (int i = 0; i < 1_000; i++) {
        request.append("X-Header-").append(i).append(": 1\r\n");
      }
      HttpClients.write(flood, request.append("\r\n").toString());
      assertThat(HttpClients.readAll(flood)).startsWith("HTTP/1.1 4");
    }
    assertThat(http.get("/health/live").statusCode()).isEqualTo(200);
  }

  @Test
  void allowsOnlyConfiguredOrigins() throws Exception {
    HttpResponse<byte[]> named = from("https://console.example", "GET", "/health/live");
    assertThat(named.headers().firstValue("Access-Control-Allow-Origin"))
        .contains("https://console.example");
    HttpResponse<byte[]> other = from("https://other.example", "GET", "/health/live");
    assertThat(other.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
    assertThat(other.headers().firstValue("Vary")).contains("Origin");
    assertThat(http.get("/health/live").headers().firstValue("Vary")).contains("Origin");
  }

  /** A browser sends the cross-origin request and only hides the response from the page. */
  @Test
  void pagesOfOtherOriginsChangeNothing() throws Exception {
    String own = node.http();
    for (String origin : List.of("https://console.example", own, own.replace("http:", "https:"))) {
      assertThat(from(origin, "POST", "/consumers/pages").statusCode()).as(origin).isEqualTo(200);
    }
    for (String origin : List.of("https://other.example", "null", own + "0")) {
      HttpResponse<byte[]> rejected = from(origin, "POST", "/consumers/pages");
      assertThat(rejected.statusCode()).as(origin).isEqualTo(403);
      assertThat(new String(rejected.body(), StandardCharsets.UTF_8))
          .contains("milena.http-port.cors-origins");
      try (Socket socket = http.raw()) {
        HttpClients.write(
            socket,
            "GET /stream?topics=a HTTP/1.1\r\n"
                + "Host: localhost\r\n"
                + "Connection: Upgrade\r\n"
                + "Upgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\n"
                + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
                + "Origin: "
                + origin
                + "\r\n\r\n");
        byte[] status = socket.getInputStream().readNBytes(12);
        assertThat(new String(status, StandardCharsets.US_ASCII)).endsWith("403");
      }
    }
  }

  /** The page would not see the response, but the group would lose the records. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        // An <img>; one of a page that is named; an <iframe>; a link.
        "Sec-Fetch-Site: cross-site, Sec-Fetch-Mode: no-cors, Sec-Fetch-Dest: image | 403",
        "Sec-Fetch-Site: same-site, Sec-Fetch-Dest: image, Referer: https://other.example/ | 403",
        "Sec-Fetch-Site: cross-site, Referer: https://console.example/a, Sec-Fetch-Dest: image |"
            + " 404",
        "Sec-Fetch-Site: cross-site, Sec-Fetch-Mode: navigate, Sec-Fetch-Dest: iframe | 403",
        "Sec-Fetch-Site: cross-site, Sec-Fetch-Mode: navigate, Sec-Fetch-Dest: document | 403",
        // An EventSource: of the port's own page, of a page that is named, of another.
        "Sec-Fetch-Site: same-origin, Sec-Fetch-Mode: cors, Sec-Fetch-Dest: empty | 404",
        "Sec-Fetch-Site: cross-site, Origin: https://console.example, Sec-Fetch-Dest: empty | 404",
        "Sec-Fetch-Site: cross-site, Origin: https://other.example, Sec-Fetch-Dest: empty | 403",
        // Without HTTPS: an <img>, one that hides its page, one of a page that is named, and
        // PowerShell.
        "User-Agent: Mozilla/5.0, Accept-Language: en, Referer: http://other.example/ | 403",
        "User-Agent: Mozilla/5.0, Accept-Language: en | 403",
        "User-Agent: Mozilla/5.0, Accept-Language: en, Referer: https://console.example/ | 404",
        "User-Agent: Mozilla/5.0 PowerShell/7.5 | 404",
        "Accept: */* | 404"
      })
  void aPageOfAnotherOriginDoesNotReadForAGroup(String headers, int status) throws Exception {
    // An allowed request gets the error that the topic or consumer does not exist.
    for (String path :
        List.of("/stream?topics=none&group=g", "/consumers/g/instances/none/records")) {
      HttpRequest.Builder request = http.request(path);
      for (String header : headers.split(", ")) {
        request.header(header.split(": ")[0], header.split(": ")[1]);
      }
      assertThat(http.bytes(request).statusCode()).as(path).isEqualTo(status);
    }
    HttpRequest.Builder alone = http.request("/stream?topics=none&group=g&share=false");
    alone.header("Sec-Fetch-Site", "cross-site");
    assertThat(http.bytes(alone).statusCode()).isEqualTo(404);
  }

  private static HttpResponse<byte[]> from(String origin, String method, String path)
      throws Exception {
    return http.bytes(
        http.request(path)
            .header("Origin", origin)
            .method(method, HttpRequest.BodyPublishers.noBody()));
  }
}
