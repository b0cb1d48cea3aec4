package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.milena.LogCapture;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends malformed and oversized requests to a node. A number in the name of a case is the pull
 * request of Apache Pekko HTTP that concerns the input; SECURITY.md specifies how far they have
 * been reviewed.
 */
@Isolated("asserts that no stack trace is logged")
class MalformedRequestsTest {

  private static final String GET = "GET /health/live HTTP/1.1\r\nHost: localhost\r\n";
  private static final String POST = "POST /topics/t HTTP/1.1\r\nHost: localhost\r\n";
  private static final String JSON = "Content-Type: application/vnd.kafka.json.v2+json";
  private static final String CHUNKED = POST + JSON + "\r\nTransfer-Encoding: chunked\r\n\r\n";
  private static final String RECORDS = "{\"records\":[{\"value\":1}]}";
  private static final String CHUNK = "19\r\n" + RECORDS + "\r\n";
  private static final String END = "0\r\n\r\n";
  private static final String PRODUCE = POST + JSON + "\r\nContent-Length: 25\r\n\r\n" + RECORDS;
  private static final String UPGRADE =
      "GET /produce?topic=t HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\n"
          + "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
          + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

  /** The request that follows each case. It is served only if the connection stays open. */
  private static final String LAST = GET + "Connection: close\r\n\r\n";

  private static final Pattern STATUS = Pattern.compile("HTTP/1\\.1 (\\d{3}) \\w");
  private static final Pattern OFFSET = Pattern.compile("\"offset\":(\\d+)");

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static LogCapture log;

  @BeforeAll
  static void start() throws Exception {
    // The timeout exceeds that of the clients, so that it cannot be mistaken for an eviction.
    Map<String, String> settings =
        Map.of("milena.http", "127.0.0.1:0", "milena.http-port.request-header-timeout", "70s");
    node = TestNode.start(data, settings);
    http = new HttpClients(node.http());
    try (Admin admin = node.admin()) {
      TestNode.createTopics(admin, List.of(node), List.of(new NewTopic("t", 1, (short) 1)));
    }
    log = LogCapture.ofAll();
  }

  @AfterAll
  static void stop() {
    log.close();
    http.close();
    node.close();
    assertThat(log.stackTraces()).isEmpty();
  }

  private static Arguments get(String name, String headers, Integer... statuses) {
    return raw(name, GET + headers + "\r\n\r\n", statuses);
  }

  private static Arguments raw(String name, String request, Integer... statuses) {
    return argumentSet(name, request, List.of(statuses));
  }

  private static String distinctNames(int request) {
    return IntStream.range(0, 60)
        .mapToObj(each -> "%x-%s: 1\r\n".formatted((request * 60 + each) * 7919, "n".repeat(50)))
        .collect(Collectors.joining("", GET, "\r\n"));
  }

  static Stream<Arguments> requests() {
    return Stream.of(
        get("#1049: a length that wraps to 0", "Content-Length: 18446744073709551616", 400),
        get("#1049: a length that wraps to 1", "Content-Length: 18446744073709551617", 400),
        get("#1221: an empty length", "Content-Length:", 400),
        get("#1221: a space in a length", "Content-Length: 0 0", 400),
        get("#1221: spaces around a length", "Content-Length: \t0 ", 200, 200),
        get("#1267: a quoted encoding", "Transfer-Encoding: \"chunked\"", 400),
        get(
            "#1267: junk after an encoding",
            "Transfer-Encoding: chunked;\r\nContent-Length: 0",
            400),
        raw("#1257: a space in a chunk size", CHUNKED + "1 9\r\n" + RECORDS + "\r\n" + END, 400),
        raw("#1257: a blank chunk size", CHUNKED + CHUNK + " \r\n\r\n", 400),
        raw("#1257: a padded chunk size", CHUNKED + CHUNK + "0 \r\n\r\n", 200, 200),
        raw("#528: a chunk size that wraps", CHUNKED + "10000000000000019\r\n" + RECORDS, 400),
        raw("#528: a chunk above the limit", CHUNKED + "80000000\r\n" + RECORDS, 400),
        raw(
            "a chunk of 2 MiB",
            CHUNKED + "200000\r\n" + " ".repeat(2 << 20) + "\r\n" + CHUNK + END,
            200,
            200),
        // Chunks are not retained, and an upload of records may have any number of them.
        raw("#1195: many chunks", CHUNKED + "1\r\n \r\n".repeat(100_001) + CHUNK + END, 200, 200),
        get("#575: an error without a message", "Content-Type: a/b; charset=\"\"", 200, 200),
        get("#584: an unknown Accept-Charset", "Accept-Charset: unknown", 200, 200),
        raw(
            "#584: an unknown charset",
            POST + JSON + "; charset=unknown\r\nContent-Length: 25\r\n\r\n" + RECORDS,
            200,
            200),
        raw("#684: a length in a trailer", CHUNKED + CHUNK + "0\r\nContent-Length: 5\r\n\r\n", 400),
        raw("a trailer", CHUNKED + CHUNK + "0;a=b\r\nChecksum: 1\r\n\r\n", 200, 200),
        raw("a bare LF after a chunk", CHUNKED + "19\r\n" + RECORDS + "\n" + END, 400),
        raw("a bare LF in an extension", CHUNKED + "19;a\n" + RECORDS + "\r\n" + END, 400),
        raw("bare LFs in a head", "GET /health/live HTTP/1.1\nHost: localhost\n\n", 200, 200),
        get("a folded line", "A: b\r\n Content-Length: 5", 400),
        get("a UTF-8 lead byte that hides a line", "A: \u00e0\r\nContent-Length: 5", 400),
        get("UTF-8", "A: \u00c3\u00bc", 200, 200),
        raw("a tab in the request line", "GET /health/live\tHTTP/1.1\r\nHost: a\r\n\r\n", 400),
        raw("#1088: NUL in the target", "GET /\0 HTTP/1.1\r\nHost: localhost\r\n\r\n", 400),
        raw("invalid percent-encoding", "GET /?a=%_D HTTP/1.1\r\nHost: localhost\r\n\r\n", 400),
        raw("a port that overflows", "GET / HTTP/1.1\r\nHost: a:99999999999\r\n\r\n", 400),
        raw("a deep path", "GET " + "/a".repeat(1_000) + " HTTP/1.0\r\n\r\n", 404),
        get("nested comments", "User-Agent: " + "(".repeat(8_000), 200, 200),
        get("a large head", ("Accept: " + "a/b,".repeat(2_000) + "\r\n").repeat(5) + "A: b", 431),
        get(
            "large cookies",
            ("Cookie: " + "a".repeat(8_000) + "\r\n").repeat(4) + "A: b",
            200,
            200),
        get("many parameters", "Content-Type: a/b" + ";a=b".repeat(1_000), 431),
        get("#1255: repeated Connection headers", "Connection: a\r\n".repeat(100) + "A: b", 431),
        get("#2293: repeated lengths", "Content-Length: 0\r\n".repeat(100) + "A: b", 431),
        get("#2291: a long length", "Content-Length: " + "0".repeat(10_000), 400),
        raw("#2292: a long chunk size", CHUNKED + "0".repeat(10_000) + CHUNK + END, 400),
        raw("#2298: a bare LF in a trailer", CHUNKED + CHUNK + "0\r\nA: b\n\r\n", 400),
        raw("#1532: chunks in HTTP/1.0", CHUNKED.replace("1.1", "1.0") + CHUNK + END, 400),
        get("#2658: a Kelvin sign", "Transfer-Encoding: chun\u00e2\u0084\u00aaed", 400),
        get("#2302: DEL in a value", "A: \177", 400),
        get("#2477: an empty name", ": b", 400),
        get("#2453: an invalid second Host", "Host: a b", 400),
        raw("#2478: an empty target", "GET  HTTP/1.1\r\nHost: localhost\r\n\r\n", 400),
        // These two targets have an empty path, so they are served as "/".
        raw("#2479: an asterisk", "GET * HTTP/1.0\r\n\r\n", 200),
        raw("#2657: an authority as the target", "GET 127.0.0.1:80 HTTP/1.0\r\n\r\n", 200),
        raw("#2654: many slashes", "GET /a" + "/".repeat(2_000) + " HTTP/1.0\r\n\r\n", 404),
        raw("#1444: a long query", "GET /?" + "a&".repeat(10_000) + " HTTP/1.0\r\n\r\n", 414),
        raw(
            "#2303: many pipelined requests",
            (GET + "\r\n").repeat(300),
            Collections.nCopies(301, 200).toArray(Integer[]::new)),
        raw("#2554: a malformed key", UPGRADE.replace("A".repeat(22) + "==", "a!b"), 426, 200),
        raw("#2625: an upgrade that closes", UPGRADE.replace(": Upgrade", ": close, Upgrade"), 400),
        raw(
            "#2540: an upgrade in HTTP/1.0",
            UPGRADE.replace("1.1", "1.0").replace(": Upgrade", ": keep-alive, Upgrade"),
            400),
        raw(
            "HTTP/1.0 with keep-alive",
            "GET /health/live HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n",
            200,
            200),
        raw(
            "more header names than Akka HTTP caches",
            IntStream.range(0, 6)
                .mapToObj(MalformedRequestsTest::distinctNames)
                .collect(Collectors.joining()),
            200,
            200,
            200,
            200,
            200,
            200,
            200),
        raw(
            "valid requests first",
            (GET + "\r\n").repeat(2) + GET + "A : b\r\n\r\n",
            200,
            200,
            400),
        raw(
            "an upgrade that is not accepted",
            UPGRADE.replace("/produce?topic=t", "/health/live") + GET + "Content-Length:\r\n\r\n",
            200,
            400));
  }

  @ParameterizedTest
  @MethodSource("requests")
  void respondsAndClosesAfterInvalidRequest(String request, List<Integer> statuses)
      throws Exception {
    assertThat(STATUS.matcher(exchange(request + LAST)).results())
        .map(status -> Integer.valueOf(status.group(1)))
        .isEqualTo(statuses);
  }

  @Test
  void errorNamesTheProblem() throws Exception {
    assertThat(exchange(GET + "Content-Length: x\r\n\r\n"))
        .contains("Connection: close", "{\"error_code\":400,\"message\":\"Content-Length must be");
    assertThat(exchange(CHUNKED + CHUNK + "x\r\n")).contains("the size of a chunk must be");
  }

  static Stream<Arguments> lastRequests() {
    return Stream.of(
        raw("#2592: Connection: close", LAST, 200),
        get("#1805: close in a second header", "Connection: a\r\nConnection: b, Close", 200),
        raw("HTTP/1.0 without keep-alive", "GET /health/live HTTP/1.0\r\n\r\n", 200),
        raw("#2612: an error that closes", CHUNKED + "1\r\n{\r\n" + END, 400),
        raw(
            "#2612: a response that ends with the connection",
            "GET /stream?topic=t&follow=false HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
            200));
  }

  /** A client may repeat a request that got no response, which would duplicate its records. */
  @ParameterizedTest
  @MethodSource("lastRequests")
  void requestAfterTheLastIsNotExecuted(String last, List<Integer> statuses) throws Exception {
    long before = produce();
    String responses = exchange(last + PRODUCE);
    assertThat(STATUS.matcher(responses).results())
        .map(status -> Integer.valueOf(status.group(1)))
        .isEqualTo(statuses);
    assertThat(responses).contains("Connection: close");
    assertThat(produce()).isEqualTo(before + 1);
  }

  static Stream<Arguments> truncatedInputs() {
    return Stream.of(
        argumentSet("a body", PRODUCE.replace("Length: 25", "Length: 26")),
        argumentSet("a body without its last chunk", CHUNKED + CHUNK),
        argumentSet("#2461: a frame", UPGRADE + "\u0081\u008c\0\0\0\0{\"value\":1"),
        argumentSet("#2461: a message", UPGRADE + "\1\u008a\0\0\0\0{\"value\":1"));
  }

  @ParameterizedTest
  @MethodSource("truncatedInputs")
  void truncatedInputIsNotWritten(String input) throws Exception {
    long before = produce();
    try (Socket socket = http.raw()) {
      HttpClients.write(socket, input);
      socket.shutdownOutput();
      assertThat(HttpClients.readAll(socket)).doesNotContain("\"offset\"");
    }
    assertThat(produce()).isEqualTo(before + 1);
  }

  @Test
  void bodyThatIsCutOffByResetIsNotWritten() throws Exception {
    long before = produce();
    try (Socket socket = http.raw()) {
      HttpClients.write(
          socket, PRODUCE.replace("Length: 25", "Length: 26\r\nExpect: 100-continue"));
      assertThat(socket.getInputStream().readNBytes(12)).asString().isEqualTo("HTTP/1.1 100");
      socket.setSoLinger(true, 0);
    }
    assertThat(produce()).isEqualTo(before + 1);
  }

  /** Writes a record and returns its offset. */
  private static long produce() throws IOException {
    String response = exchange(PRODUCE + LAST);
    return Long.parseLong(OFFSET.matcher(response).results().findFirst().orElseThrow().group(1));
  }

  static Stream<Arguments> frames() {
    String mask = "\0\0\0\0";
    return Stream.of(
        argumentSet("a negative length", "\u0082" + "\u00ff".repeat(9) + mask),
        argumentSet("a long ping", "\u0089\u00fe\u00ff\u00ff" + mask + "a"),
        argumentSet("no mask", "\u0081\1a"),
        argumentSet("#1114: compression that was not negotiated", "\u00c1\u0081" + mask + "a"),
        argumentSet("a continuation of nothing", "\u0080\u0081" + mask + "a"),
        argumentSet("a request", LAST));
  }

  /** The frame is sent before the response to the upgrade, and must not be parsed as a request. */
  @ParameterizedTest
  @MethodSource("frames")
  void invalidFrameClosesWebSocketWithProtocolError(String frame) throws Exception {
    try (Socket socket = http.raw()) {
      HttpClients.write(socket, UPGRADE + frame);
      StringBuilder response = new StringBuilder();
      while (response.indexOf("\r\n\r\n") < 0 && response.length() < 1_000) {
        response.append((char) socket.getInputStream().read());
      }
      assertThat(response).startsWith("HTTP/1.1 101 ");
      byte[] close = socket.getInputStream().readNBytes(4);
      assertThat(close[0]).isEqualTo((byte) 0x88);
      assertThat((close[2] & 0xff) << 8 | (close[3] & 0xff)).isEqualTo(1002);
    }
  }

  /** Together, the heads and their connections exceed the budget of 64 MiB. */
  @Test
  void incompleteHeadsAreEvictedWhileOthersAreServed() throws Exception {
    String incomplete = GET + ("Cookie: " + "a".repeat(8_000) + "\r\n").repeat(4);
    List<Socket> flood = new ArrayList<>();
    try (Socket user = http.raw()) {
      HttpClients.write(user, "GET /topics HTTP/1.1\r\nHost: localhost\r\n\r\n");
      assertThat(user.getInputStream().read()).isEqualTo('H');
      for (int i = 0; i < 1_600; i++) {
        flood.add(http.raw());
        HttpClients.write(flood.getLast(), incomplete);
      }
      assertThat(flood.getFirst().getInputStream().read()).as("the oldest one").isEqualTo(-1);
      // The log's rate limit may suppress the line about any particular connection.
      Await.until(() -> log.contains("incomplete requests is full"), "an eviction is logged");

      assertThat(http.get("/health/ready").statusCode()).isEqualTo(200);
      HttpClients.write(user, LAST);
      assertThat(HttpClients.readAll(user)).endsWith("live\n");
      HttpClients.write(flood.getLast(), "Connection: close\r\n\r\n");
      assertThat(HttpClients.readAll(flood.getLast())).endsWith("live\n");
    } finally {
      for (Socket socket : flood) {
        socket.close();
      }
    }
  }

  private static String exchange(String request) throws IOException {
    try (Socket socket = http.raw()) {
      HttpClients.write(socket, request);
      return HttpClients.readAll(socket);
    }
  }
}
