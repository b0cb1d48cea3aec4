package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.milena.NodeProcesses;
import io.milena.console.Chromium;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the HTTP port with common tools: curl, wget, wrk, a REST Proxy client and a browser. */
@Timeout(240)
@Tag("extended")
class HttpToolsIT {

  private static final String V2 = "Content-Type: application/vnd.kafka.json.v2+json";

  /** The size of the large segment, which is downloaded in full. */
  private static final int SEGMENT_BYTES = 200_000_000;

  private static final CountDownLatch LOADED = new CountDownLatch(1);

  @TempDir static Path data;
  private static HttpServer pages;
  private static ExecutorService serving;
  private static NodeProcess node;
  private static Admin admin;
  private static String url;

  @BeforeAll
  static void start() throws Exception {
    pages = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    serving = Executors.newVirtualThreadPerTaskExecutor();
    pages.setExecutor(serving);
    pages.createContext("/", HttpToolsIT::page);
    pages.start();
    node =
        NodeProcesses.start(
            data,
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=4",
            "milena.http=127.0.0.1:0",
            "milena.http-port.cors-origins=" + origin());
    url = "http://" + node.http();
    admin = Admin.create(Map.of("bootstrap.servers", node.bootstrap()));
  }

  @AfterAll
  static void stop() throws Exception {
    LOADED.countDown();
    admin.close();
    node.close();
    pages.stop(0);
    serving.close();
  }

  private static void create(String topic, Map<String, String> configs) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
  }

  private static long endOffset(String topic) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }

  private static String curl(String... arguments) throws Exception {
    String[] command = new String[arguments.length + 2];
    command[0] = "curl";
    command[1] = "-fsS";
    System.arraycopy(arguments, 0, command, 2, arguments.length);
    return ForeignClient.run(command);
  }

  @Test
  void curlWritesAndReads() throws Exception {
    ForeignClient.assumeInstalled("package curl", "curl", "--version");
    create("curl", Map.of());
    assertThat(
            curl("-H", V2, "-d", "{\"records\": [{\"value\": {\"n\": 1}}]}", url + "/topics/curl"))
        .contains("\"partition\":0,\"offset\":0");
    Matcher cluster =
        Pattern.compile("\"cluster_id\":\"([^\"]+)\"").matcher(curl(url + "/v3/clusters"));
    assertThat(cluster.find()).isTrue();
    // With a chunked body, records and receipts are streamed concurrently.
    String receipts =
        ForeignClient.run(
            Map.of(),
            "{\"value\": {\"data\": {\"n\": 2}}}\n{\"value\": {\"data\": {\"n\": 3}}}\n",
            "curl",
            "-fsS",
            "-T",
            "-",
            "-X",
            "POST",
            "-H",
            "Content-Type: application/json",
            url + "/v3/clusters/" + cluster.group(1) + "/topics/curl/records");
    assertThat(receipts.lines()).hasSize(2).allMatch(line -> line.contains("\"error_code\":200"));
    String stream = url + "/stream?topics=curl&from=earliest&follow=false&value=json";
    assertThat(curl("-N", stream).lines().filter(line -> !line.isEmpty()))
        .hasSize(3)
        .last()
        .asString()
        .endsWith("\"value\":{\"n\": 3}}");
    assertThat(curl("-N", "-H", "Accept: text/event-stream", stream).lines())
        .filteredOn(line -> line.matches("data: ?\\{.*"))
        .hasSize(3);
  }

  /** Returns a sealed segment of a few hundred megabytes. */
  private static Path largeSegment() throws Exception {
    create("large", Map.of("segment.bytes", Integer.toString(SEGMENT_BYTES)));
    byte[] value = new byte[950_000];
    new Random(1).nextBytes(value);
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", node.bootstrap()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (long sent = 0; sent <= SEGMENT_BYTES; sent += value.length) {
        var _ = producer.send(new ProducerRecord<>("large", value));
      }
    }
    try (var files = Files.walk(data)) {
      return files
          .filter(file -> file.endsWith("large-0/00000000000000000000.log"))
          .findFirst()
          .orElseThrow();
    }
  }

  @Test
  void curlAndWgetDownloadSegments(@TempDir Path directory) throws Exception {
    ForeignClient.assumeInstalled("package curl", "curl", "--version");
    ForeignClient.assumeInstalled("package wget", "wget", "--version");
    Path segment = largeSegment();
    String source = url + "/log/large/0/segments/" + segment.getFileName();
    Path copy = directory.resolve(segment.getFileName());
    String target = copy.toString();

    curl("-o", target, source);
    assertThat(Files.mismatch(copy, segment)).isEqualTo(-1);
    cut(copy, SEGMENT_BYTES - 30_000_000);
    curl("-C", "-", "-o", target, source);
    assertThat(Files.mismatch(copy, segment)).isEqualTo(-1);
    cut(copy, SEGMENT_BYTES - 30_000_000);
    ForeignClient.run("wget", "-q", "-c", "-P", directory.toString(), source);
    assertThat(Files.mismatch(copy, segment)).isEqualTo(-1);

    curl("-r", "1000-1999", "-o", target, source);
    assertThat(Files.size(copy)).isEqualTo(1_000);
    String tag = directory.resolve("etag").toString();
    curl("-r", "0-99", "--etag-save", tag, "-o", target, source);
    assertThat(curl("--etag-compare", tag, "-o", target, "-w", "%{http_code}", source))
        .isEqualTo("304");

    // Last-Modified is sent only once that second has passed, which it has except on a very fast
    // machine.
    Await.until(() -> curl("-I", source).contains("Last-Modified"), "a Last-Modified header");
    Files.delete(copy);
    String[] newer = {"wget", "-nv", "-N", "-P", directory.toString(), source};
    assertThat(ForeignClient.run(newer)).contains("[" + Files.size(segment) + "/");
    assertThat(ForeignClient.run(newer)).doesNotContain("[" + Files.size(segment));
    assertThat(curl("-z", target, "-o", target, "-w", "%{http_code}", source)).isEqualTo("304");
  }

  private static void cut(Path file, long length) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.setLength(length);
    }
  }

  @Test
  void wrkProducesWithoutAnError() throws Exception {
    ForeignClient.assumeInstalled("package wrk", "sh", "-c", "command -v wrk");
    create("wrk", Map.of());
    String script = ForeignClient.SCRIPTS.resolve("produce.lua").toString();
    String report =
        ForeignClient.run("wrk", "-t1", "-c16", "-d2s", "-s", script, url + "/topics/wrk");
    assertThat(report).doesNotContain("Non-2xx").doesNotContain("Socket errors");
    Matcher requests = Pattern.compile("(\\d+) requests in").matcher(report);
    assertThat(requests.find()).isTrue();
    assertThat(endOffset("wrk"))
        .isGreaterThanOrEqualTo(100 * Long.parseLong(requests.group(1)))
        .isPositive();
  }

  @Test
  void kafkaRestForNode() throws Exception {
    ForeignClient.assumeInstalled("Node.js 26", "node", "--version");
    ForeignClient.assumeInstalled(
        "kafka-rest: copy src/multi-jvm/clients/package.json to target/kafkajs,"
            + " then npm install --prefix target/kafkajs",
        "test",
        "-d",
        ForeignClientsIT.KAFKAJS.resolve("kafka-rest").toString());
    create("kafka-rest", Map.of());
    ForeignClient.run(
        Map.of("NODE_PATH", ForeignClientsIT.KAFKAJS.toString()),
        "",
        "node",
        ForeignClient.SCRIPTS.resolve("kafka_rest.js").toString(),
        url);
  }

  private static String origin() {
    return "http://127.0.0.1:" + pages.getAddress().getPort();
  }

  /** Serves the test page, a resource that is held back, and the request that releases it. */
  private static void page(HttpExchange exchange) throws IOException {
    try (exchange) {
      switch (exchange.getRequestURI().getPath()) {
        case "/browser.html" -> {
          byte[] page = Files.readAllBytes(ForeignClient.SCRIPTS.resolve("browser.html"));
          exchange.getResponseHeaders().add("Content-Type", "text/html");
          exchange.sendResponseHeaders(200, page.length);
          exchange.getResponseBody().write(page);
        }
        case "/held" -> {
          LOADED.await();
          exchange.sendResponseHeaders(404, -1);
        }
        case "/release" -> {
          LOADED.countDown();
          exchange.sendResponseHeaders(204, -1);
        }
        default -> exchange.sendResponseHeaders(404, -1);
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
  }

  @Test
  void aBrowserFollowsAndWrites(@TempDir Path profile) throws Exception {
    ForeignClient.assumeInstalled("package chromium", "chromium", "--version");
    create("browser", Map.of());
    try (KafkaProducer<byte[], byte[]> producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", node.bootstrap()),
            new ByteArraySerializer(),
            new ByteArraySerializer())) {
      for (int i = 0; i < 3; i++) {
        producer.send(new ProducerRecord<>("browser", ("{\"n\":" + i + "}").getBytes())).get();
      }
    }
    List<String> command =
        Chromium.command(profile, "--dump-dom", origin() + "/browser.html?node=" + node.http());
    assertThat(ForeignClient.run(command.toArray(String[]::new)))
        .contains("event 0 0\nevent 1 1\nevent 2 2\n")
        .contains("written 3")
        .contains("message from a browser");
  }
}
