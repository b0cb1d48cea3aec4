package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.ByteArrayInputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests client quotas on the HTTP port. The quota window is so long that usage does not expire
 * during a test.
 */
@Timeout(120)
class HttpQuotasTest {

  private static final String V2 = "application/vnd.kafka.json.v2+json";
  private static final String LARGE = "x".repeat(500_000);

  @TempDir static Path directory;
  private static TestNode node;
  private static HttpClients http;
  private static Admin admin;
  private static String topics;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory,
            Map.of(
                "milena.http",
                "127.0.0.1:0",
                "share.coordinator.state.topic.num.partitions",
                "1",
                "quota.window.num",
                "100",
                "group.initial.rebalance.delay.ms",
                "0"));
    http = new HttpClients(node.http());
    admin = node.admin();
    topics = "/v3/clusters/" + admin.describeCluster().clusterId().get() + "/topics";
    assertThat(produce("large", LARGE).statusCode()).isEqualTo(200);
  }

  @AfterAll
  static void stop() {
    admin.close();
    http.close();
    node.close();
  }

  private static HttpResponse<String> produce(String topic, String value) throws Exception {
    return http.send(
        "POST", "/topics/" + topic, V2, "{\"records\":[{\"value\":\"" + value + "\"}]}");
  }

  private static void limit(String quota, @Nullable Double value) throws Exception {
    Map<String, String> whose =
        quota.startsWith("connection") ? Map.of("ip", "127.0.0.2") : Map.of("user", "ANONYMOUS");
    admin
        .alterClientQuotas(
            List.of(
                new ClientQuotaAlteration(
                    new ClientQuotaEntity(whose),
                    List.of(new ClientQuotaAlteration.Op(quota, value)))))
        .all()
        .get();
  }

  private static String waits(String quota) throws Exception {
    try (HttpClients other = new HttpClients(node.http())) {
      return other
          .get("/metrics")
          .body()
          .lines()
          .filter(line -> line.startsWith("milena_throttled_total") && line.contains(quota))
          .findFirst()
          .orElseThrow();
    }
  }

  /**
   * Asserts that a quota delays a request, and returns its response after removing the quota. The
   * request is first sent without a quota, which shows how long it takes on this machine.
   */
  private static String heldBy(String quota, HttpRequest request) throws Exception {
    long start = System.nanoTime();
    assertThat(http.client().send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
        .isEqualTo(200);
    long unthrottledNanos = System.nanoTime() - start;
    limit(quota, 1000.0);
    String before = waits(quota);
    CompletableFuture<HttpResponse<String>> response =
        http.client().sendAsync(request, HttpResponse.BodyHandlers.ofString());
    Await.until(() -> !waits(quota).equals(before), "the request is throttled");
    // At 1,000 bytes per second the request takes minutes, so a slow machine cannot fail this.
    long heldNanos = Math.max(2 * unthrottledNanos, TimeUnit.MILLISECONDS.toNanos(500));
    assertThatThrownBy(() -> response.get(heldNanos, TimeUnit.NANOSECONDS))
        .isInstanceOf(TimeoutException.class);
    limit(quota, null);
    return response.get().body();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"/stream?topics=large&from=earliest&follow=false", "/log/large/0/batches"})
  void throttledRecordsAreDeliveredInFull(String path) throws Exception {
    assertThat(heldBy("consumer_byte_rate", http.request(path).build()).contains(LARGE)).isTrue();
  }

  @Test
  void throttlesReadingOfRecordStream() throws Exception {
    byte[] records =
        ("{\"value\":{\"type\":\"STRING\",\"data\":\"" + LARGE + "\"}}")
            .repeat(30)
            .getBytes(StandardCharsets.UTF_8);
    HttpRequest request =
        http.request(topics + "/streamed/records")
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(records)))
            .build();

    assertThat(heldBy("producer_byte_rate", request)).contains("\"offset\":59");
  }

  @Test
  void rejectsClientOverQuotaAndWritesNothing() throws Exception {
    limit("producer_byte_rate", 1000.0);
    assertThat(produce("sent", LARGE).statusCode()).isEqualTo(200);

    HttpResponse<String> rejected = produce("sent", "rejected");

    assertThat(rejected.statusCode()).isEqualTo(429);
    assertThat(rejected.body()).contains("producer_byte_rate");
    assertThat(rejected.headers().firstValueAsLong("Retry-After").orElse(0)).isGreaterThan(100);
    limit("producer_byte_rate", null);
    assertThat(produce("sent", "next").body()).contains("\"offset\":1");
  }

  @Test
  void rejectedStreamDoesNotPassOnItsThrottle() throws Exception {
    limit("consumer_byte_rate", 1000.0);
    HttpResponse<String> rejected = http.get("/log/missing/0/batches");
    limit("consumer_byte_rate", null);

    assertThat(rejected.statusCode()).isEqualTo(404);
    assertThat(rejected.headers().firstValue("Connection")).contains("close");
  }

  @Test
  void servesFirstPageImmediatelyAndRejectsNext() throws Exception {
    limit("consumer_byte_rate", 1000.0);

    assertThat(http.get("/records?topic=large").statusCode()).isEqualTo(200);
    assertThat(http.get("/records?topic=large").statusCode()).isEqualTo(429);
    assertThat(http.get("/topics").statusCode()).isEqualTo(200);
    limit("consumer_byte_rate", null);
  }

  @Test
  void workerOverQuotaTakesNoJobButCanAcknowledge() throws Exception {
    assertThat(produce("jobs", LARGE).statusCode()).isEqualTo(200);
    TestWorker worker = new TestWorker(http, "jobs", null);
    worker.configure(
        admin, "share.auto.offset.reset", "earliest", "share.record.lock.duration.ms", "600000");
    limit("consumer_byte_rate", 1000.0);

    var jobs = worker.take(1);

    assertThat(worker.post(worker.takePath("timeout=0"), "").statusCode()).isEqualTo(429);
    assertThat(worker.post("/requests?topic=jobs&reply_topic=large", "{}").statusCode())
        .isEqualTo(429);
    worker.accept(jobs);
    limit("consumer_byte_rate", null);
  }

  @Test
  void redeliversThrottledRecordsAfterReaderDisconnects() throws Exception {
    String path = "/stream?topics=large&from=earliest&group=held&follow=false";
    limit("consumer_byte_rate", 1000.0);
    String before = waits("consumer_byte_rate");
    try (Socket reader = http.raw()) {
      HttpClients.write(reader, "GET " + path + "&limit=1 HTTP/1.1\r\nHost: localhost\r\n\r\n");
      Await.until(() -> !waits("consumer_byte_rate").equals(before), "it waits");
    }
    Await.until(
        () ->
            admin
                .describeConsumerGroups(List.of("held"))
                .all()
                .get()
                .get("held")
                .members()
                .isEmpty(),
        "it has left");
    limit("consumer_byte_rate", null);

    assertThat(http.get(path).body().contains(LARGE)).isTrue();
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void servesHealthToAddressOverConnectionQuota() throws Exception {
    limit("connection_creation_rate", 1.0);
    Await.until(
        () -> getOnNewConnection("/topics").contains("connection_creation_rate"),
        "the connection is rejected");

    assertThat(getOnNewConnection("/health")).startsWith("HTTP/1.1 200");
    limit("connection_creation_rate", null);
  }

  private static String getOnNewConnection(String path) throws Exception {
    try (Socket socket =
        new Socket(
            "127.0.0.1",
            URI.create(node.http()).getPort(),
            InetAddress.ofLiteral("127.0.0.2"),
            0)) {
      HttpClients.write(
          socket, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
      return HttpClients.readAll(socket);
    }
  }

  @Test
  void theRecordsOfATransactionCount() throws Exception {
    limit("producer_byte_rate", 1000.0);
    String body = "{\"records\": [{\"topic\": \"atomic\", \"value\": \"" + LARGE + "\"}]}";

    assertThat(http.send("POST", "/transactions", "application/json", body).statusCode())
        .isEqualTo(200);
    assertThat(produce("atomic", "x").statusCode()).isEqualTo(429);
    limit("producer_byte_rate", null);
  }

  @Test
  void topicsAreNotCreatedBeyondTheQuota() throws Exception {
    limit("controller_mutation_rate", 0.01);
    String topic = "{\"topic_name\": \"%s\", \"partitions_count\": 3}";

    assertThat(http.send("POST", topics, "application/json", topic.formatted("first")).statusCode())
        .isEqualTo(201);
    assertThat(
            http.send("POST", topics, "application/json", topic.formatted("second")).statusCode())
        .isEqualTo(429);
    assertThat(produce("third", "x").statusCode()).isEqualTo(429);
    limit("controller_mutation_rate", null);
  }
}
