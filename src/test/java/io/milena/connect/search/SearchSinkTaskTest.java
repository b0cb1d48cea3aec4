package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTaskContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Uses the responses that a real search engine returns only during failures. ConnectChainIT tests
 * against a real engine.
 */
class SearchSinkTaskTest {

  private static final String PLACEHOLDER = "__debezium_unavailable_value";

  private final Queue<String> responses = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Long> deadLetters = new ArrayList<>();
  private final SearchSinkTask task = new SearchSinkTask(() -> this.nowMs);
  private Metrics metrics = new Metrics();
  private long nowMs;
  private HttpServer engine;

  @BeforeEach
  void start() throws IOException {
    engine =
        HttpServer.create(
            new InetSocketAddress("127.0.0.1", 0),
            0,
            "/",
            exchange -> {
              requests.add(
                  exchange.getRequestMethod().equals("GET")
                      ? exchange.getRequestURI().toString()
                      : new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(responses.remove().getBytes(UTF_8));
              exchange.close();
            });
    engine.start();
    ErrantRecordReporter reporter =
        (record, _) -> {
          deadLetters.add(record.kafkaOffset());
          return CompletableFuture.completedFuture(null);
        };
    task.initialize(
        (SinkTaskContext)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {SinkTaskContext.class},
                (_, method, _) ->
                    method.getName().equals("pluginMetrics")
                        ? new PluginMetricsImpl(metrics, Map.of())
                        : reporter));
    configure("key.ignore", "false");
  }

  private void configure(String setting, String value) {
    task.stop();
    metrics.close();
    metrics = new Metrics();
    task.start(
        Map.of(
            "connection.url", "http://127.0.0.1:" + engine.getAddress().getPort(), setting, value));
  }

  @AfterEach
  void stop() {
    task.stop();
    metrics.close();
    engine.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "db.shop.t.Value, , unsigned_long",
    "db.shop.t.Envelope, , unsigned_long",
    "db.shop.t.Value, 19, double",
    "db.shop.t.Value, 18, ",
    "com.example.Balance, , "
  })
  void onlyIntegersThatExceedALongGetAMapping(String schemaName, String precision, String mapping) {
    configure("logical.types", "readable");
    SchemaBuilder number = Decimal.builder(0);
    if (precision != null) {
      number.parameter("connect.decimal.precision", precision);
    }
    Schema schema = SchemaBuilder.struct().name(schemaName).field("n", number.build()).build();
    enqueueResponse(200);
    enqueueResponse(200);

    task.put(
        List.of(
            new SinkRecord(
                "T", 0, null, "k", schema, new Struct(schema).put("n", BigDecimal.ONE), 0)));

    assertThat(requests).hasSize(mapping == null ? 1 : 2);
    if (mapping != null) {
      assertThat(requests.getFirst())
          .contains("\"path_match\":\"n\",\"mapping\":{\"type\":\"%s\"}".formatted(mapping));
    }
  }

  @Test
  void keysAreIdsOffsetsAreVersionsAndTombstonesDelete() {
    enqueueResponse(200, 201, 200);
    task.put(
        List.of(
            record(5, Map.of("id", 7), Map.of("a", "b\nc")),
            record(6, null, Map.of()),
            record(7, "7", null)));
    assertThat(requests)
        .containsExactly(
            """
            {"index":{"_index":"t","_id":"7","version":5,"version_type":"external_gte"}}
            {"a":"b\\nc"}
            {"index":{"_index":"t","_id":"T+0+6","version":6,"version_type":"external_gte"}}
            {}
            {"delete":{"_index":"t","_id":"7","version":7,"version_type":"external_gte"}}
            """);
    assertThat(deadLetters).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 409, 429, 503})
  void retriesTransientFailuresWithoutDuplicateDeadLetters(int status) {
    List<SinkRecord> batch =
        List.of(
            record(0, "", Map.of()),
            record(1, "a", "no fields"),
            record(2, "b", Map.of()),
            record(3, "c", Map.of()));
    enqueueResponse(400, status);
    assertThatThrownBy(() -> task.put(batch)).isInstanceOf(RetriableException.class);
    enqueueResponse(400, 201);
    task.put(batch);
    assertThat(deadLetters).containsExactly(0L, 1L, 2L);
  }

  @Test
  void responseWithMissingDocumentsAcknowledgesNone() {
    enqueueResponse();
    assertThatThrownBy(() -> task.put(List.of(record(0, "a", Map.of()))))
        .isInstanceOf(RetriableException.class);
  }

  @Test
  void anAliasWithoutAnIndexMakesNoDeadLetters() {
    responses.add(
        "{\"items\": [{\"index\": {\"status\": 400, \"error\": {\"reason\": \"no write index is"
            + " defined for alias [t]\"}}}]}");
    assertThatThrownBy(() -> task.put(List.of(record(0, "a", Map.of()))))
        .isInstanceOf(RetriableException.class);
  }

  @Test
  void updatesAndDeletesOverrideAHigherVersionInTheIndex() {
    respond(conflict(100), conflict(100), conflict(900));
    enqueueResponse(200, 200);
    task.put(
        List.of(
            record(1, "a", Map.of("n", 1)), record(2, "a", Map.of("n", 2)), record(3, "b", null)));
    assertThat(requests.getLast())
        .isEqualTo(
            """
            {"index":{"_index":"t","_id":"a","version":100,"version_type":"external_gte"}}
            {"n":2}
            {"delete":{"_index":"t","_id":"b","version":900,"version_type":"external_gte"}}
            """);
    assertThat(deadLetters).isEmpty();
  }

  @Test
  void aRedeliveredRecordDoesNotOverrideALaterOneOfItsBatch() {
    respond(conflict(2), "{\"status\": 200}");
    task.put(List.of(record(1, "a", Map.of("n", 1)), record(2, "a", Map.of("n", 2))));
    assertThat(requests).hasSize(1);
  }

  @Test
  void aConflictThatPersistsIsNotAcknowledged() {
    IntStream.range(100, 105).forEach(version -> respond(conflict(version)));
    assertThatThrownBy(() -> task.put(List.of(record(1, "a", Map.of()))))
        .isInstanceOf(RetriableException.class)
        .hasMessageContaining("document 'a' of index t");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anInterruptedTaskWaitsForARebalanceBeforeItOverridesVersions(boolean wasFrozen) {
    List<SinkRecord> batch = List.of(record(1, "a", Map.of()));
    if (wasFrozen) {
      nowMs += 30_000;
    } else {
      enqueueResponse(503);
      assertThatThrownBy(() -> task.put(batch)).isInstanceOf(RetriableException.class);
    }
    for (int retry = 0; retry < 2; retry++, nowMs += 5_000) {
      respond(conflict(7));
      assertThatThrownBy(() -> task.put(batch)).isInstanceOf(RetriableException.class);
    }
    assertThat(requests).noneMatch(request -> request.contains("\"version\":7"));
    respond(conflict(7));
    enqueueResponse(200);
    task.put(batch);
    assertThat(requests.getLast()).contains("\"version\":7");
  }

  @ParameterizedTest
  @MethodSource("placeholders")
  void aValueThatTheDatabaseDidNotLogIsTakenFromTheStoredDocument(Object placeholder) {
    enqueueResponse(201);
    responses.add("{\"_source\": {\"after\": {\"body\": [1.10]}}}");
    enqueueResponse(200);
    task.put(
        List.of(
            record(1, "a/ b", Map.of()),
            record(2, "a/ b", Map.of("after", Map.of("body", placeholder)))));
    assertThat(requests.get(1)).isEqualTo("/t/_doc/a%2F%20b");
    assertThat(requests.get(2)).endsWith("{\"after\":{\"body\":[1.10]}}\n");
  }

  static Stream<Object> placeholders() {
    return Stream.of(
        PLACEHOLDER,
        PLACEHOLDER.getBytes(UTF_8),
        List.of(PLACEHOLDER),
        Map.of(PLACEHOLDER, PLACEHOLDER),
        PLACEHOLDER.chars().boxed().toList());
  }

  @Test
  void aPlaceholderWithoutAStoredValueIsReportedButTextThatMentionsItIsWritten() {
    responses.add("{}");
    enqueueResponse(201);
    task.put(
        List.of(
            record(1, "a", Map.of("body", PLACEHOLDER)),
            record(2, "b", Map.of("body", "see " + PLACEHOLDER))));
    assertThat(deadLetters).containsExactly(1L);
    assertThat(requests.getLast()).contains("see ").doesNotContain("\"_id\":\"a\"");
  }

  @ParameterizedTest
  @CsvSource({
    "key.ignore, false, , 1",
    "key.ignore, true, a, 1",
    "behavior.on.null.values, FAIL, a, 1",
    "behavior.on.null.values, ignore, a, 0"
  })
  void aTombstoneThatDeletesNothingIsReportedUnlessItIsFilteredOut(
      String setting, String value, String key, int reported) {
    configure(setting, value);
    task.put(List.of(record(1, key, null)));
    assertThat(requests).isEmpty();
    assertThat(deadLetters).hasSize(reported);
  }

  @Test
  void anIgnoredTombstoneIsCountedOnceAlthoughItsBatchIsRetried() {
    configure("behavior.on.null.values", "ignore");
    List<SinkRecord> batch = List.of(record(1, "a", null), record(2, "b", Map.of()));
    enqueueResponse(429);
    assertThatThrownBy(() -> task.put(batch)).isInstanceOf(RetriableException.class);
    enqueueResponse(201);
    task.put(batch);
    assertThat(
            metrics
                .metric(metrics.metricName(SearchSinkTask.IGNORED_TOMBSTONES, "plugins"))
                .metricValue())
        .isEqualTo(1L);
  }

  @Test
  void aBinaryKeyThatLostBytesAsTextIsReported() {
    // The Avro keys 64 and 65 of schema 1, which StringConverter reads as the same text.
    String first = new String(new byte[] {0, 0, 0, 0, 1, (byte) 0x80, 1}, UTF_8);
    String second = new String(new byte[] {0, 0, 0, 0, 1, (byte) 0x82, 1}, UTF_8);
    task.put(List.of(record(1, first, Map.of()), record(2, second, Map.of())));
    assertThat(requests).isEmpty();
    assertThat(deadLetters).containsExactly(1L, 2L);
  }

  @Test
  void anUpsertMergesFields() {
    configure("write.method", "upsert");
    enqueueResponse(200, 200);
    task.put(List.of(record(1, "a", Map.of("n", 1)), record(2, "a", null)));
    assertThat(requests)
        .containsExactly(
            """
            {"update":{"_index":"t","_id":"a","retry_on_conflict":3}}
            {"doc":{"n":1},"doc_as_upsert":true}
            {"delete":{"_index":"t","_id":"a"}}
            """);
  }

  private static String conflict(long version) {
    return "{\"status\": 409, \"error\": {\"reason\": \"[a]: version conflict, current version [%d] is higher than the one provided [1]\"}}"
        .formatted(version);
  }

  private void enqueueResponse(int... statuses) {
    respond(IntStream.of(statuses).mapToObj("{\"status\": %d}"::formatted).toArray(String[]::new));
  }

  private void respond(String... items) {
    responses.add(
        Stream.of(items)
            .map("{\"index\": %s}"::formatted)
            .collect(Collectors.joining(",", "{\"items\": [", "]}")));
  }

  private static SinkRecord record(long offset, Object key, Object value) {
    return new SinkRecord("T", 0, null, key, null, value, offset);
  }
}
