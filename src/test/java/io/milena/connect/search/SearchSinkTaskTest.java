package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.connect.data.Decimal;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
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
  private static final TopicPartition PARTITION = new TopicPartition("T", 0);

  private final Queue<String> responses = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Long> deadLetters = new ArrayList<>();
  private final List<Map<TopicPartition, OffsetAndMetadata>> commits = new ArrayList<>();
  private final Map<String, ObjectNode> mappings = new ConcurrentHashMap<>();
  private final SearchSinkTask task = new SearchSinkTask(() -> this.nowMs, _ -> consumer());
  private boolean isFenced;
  private volatile int bodyBytesMax = Integer.MAX_VALUE;
  private Metrics metrics = new Metrics();
  private long nowMs;
  private HttpServer engine;

  @BeforeEach
  void start() throws IOException {
    engine = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", this::handle);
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

  private void handle(HttpExchange exchange) throws IOException {
    byte[] body = exchange.getRequestBody().readAllBytes();
    String[] path = exchange.getRequestURI().getPath().split("/", -1);
    boolean isGet = exchange.getRequestMethod().equals("GET");
    int status = 200;
    String response = "{}";
    if (body.length > bodyBytesMax) {
      status = 413;
    } else if (exchange.getRequestMethod().equals("PUT")) {
      JsonNode parts = SearchEngine.JSON.readTree(body);
      mappings
          .computeIfAbsent(path[1], _ -> SearchEngine.JSON.createObjectNode())
          .setAll((ObjectNode) (path.length == 2 ? parts.get("mappings") : parts));
    } else if (isGet && path.length > 2 && path[2].equals("_mapping")) {
      status = mappings.containsKey(path[1]) ? 200 : 404;
      response = "{\"%s\": {\"mappings\": %s}}".formatted(path[1], mappings.get(path[1]));
    } else {
      requests.add(isGet ? exchange.getRequestURI().toString() : new String(body, UTF_8));
      response = responses.remove();
    }
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(response.getBytes(UTF_8));
    exchange.close();
  }

  private MockConsumer<byte[], byte[]> consumer() {
    MockConsumer<byte[], byte[]> consumer =
        new MockConsumer<>("earliest") {
          @Override
          public synchronized void commitSync(
              Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
            if (isFenced) {
              throw new CommitFailedException();
            }
            commits.add(offsets);
          }
        };
    consumer.assign(List.of(PARTITION));
    consumer.seek(PARTITION, 1);
    return consumer;
  }

  private void configure(String... namesAndValues) {
    task.stop();
    metrics.close();
    metrics = new Metrics();
    task.start(settings(namesAndValues));
    task.open(List.of(PARTITION));
  }

  private Map<String, String> settings(String... namesAndValues) {
    Map<String, String> settings = new HashMap<>();
    settings.put("connection.url", "http://127.0.0.1:" + engine.getAddress().getPort());
    for (int i = 0; i < namesAndValues.length; i += 2) {
      settings.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return settings;
  }

  @AfterEach
  void stop() {
    task.stop();
    metrics.close();
    engine.stop(0);
  }

  @ParameterizedTest
  @CsvSource({
    "db.shop.t.Value, , 0, unsigned_long, ",
    "db.shop.t.Envelope, , 0, unsigned_long, ",
    "db.shop.t.Value, 19, 0, double, keyword",
    "db.shop.t.Value, 18, 0, , ",
    "db.shop.t.Value, 16, 2, double, keyword",
    "db.shop.t.Value, 15, 2, , ",
    "com.example.Balance, , 0, double, keyword"
  })
  void numbersThatExceedALongOrADoubleGetTheirOwnMapping(
      String schemaName, String precision, int scale, String type, String exactType) {
    configure("logical.types", "readable");

    putDecimal(schemaName, "n", precision, scale);

    JsonNode mapping = mappings.get("t").findPath("milena:n").path("mapping");
    assertThat(mapping.path("type").textValue()).isEqualTo(type);
    assertThat(mapping.at("/fields/exact/type").textValue()).isEqualTo(exactType);
  }

  @Test
  void aLaterColumnGetsItsMappingBehindTheTemplatesOfTheUser() throws IOException {
    mappings.put(
        "t",
        (ObjectNode)
            SearchEngine.JSON.readTree(
                "{\"_meta\": {\"team\": \"a\"}, \"dynamic_templates\": [{\"mine\": {}}]}"));
    configure("logical.types", "readable");

    putDecimal("t.Value", "first", "30", 2);
    putDecimal("t.Value", "second", "30", 2);

    assertThat(mappings.get("t").path("dynamic_templates"))
        .extracting(template -> template.fieldNames().next())
        .containsExactly(
            "mine", "milena:first", "milena:second", "milena-fractions", "milena-integers");
    assertThat(mappings.get("t").path("_meta"))
        .hasToString("{\"team\":\"a\",\"milena_topic\":\"T\"}");
  }

  private void putDecimal(String schemaName, String field, String precision, int scale) {
    SchemaBuilder number = Decimal.builder(scale);
    if (precision != null) {
      number.parameter("connect.decimal.precision", precision);
    }
    Schema schema = SchemaBuilder.struct().name(schemaName).field(field, number.build()).build();
    Struct row = new Struct(schema).put(field, BigDecimal.ONE.setScale(scale));
    enqueueResponse(200);
    task.put(List.of(new SinkRecord("T", 0, null, "k", schema, row, 0)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSecondTopicDoesNotOverwriteTheDocumentsOfAnIndex(boolean isAnotherTask) {
    configure("index", "shared");
    enqueueResponse(201);
    task.put(List.of(record(0, "1", Map.of())));
    if (isAnotherTask) {
      configure("index", "shared");
    }

    assertThatThrownBy(() -> task.put(List.of(new SinkRecord("U", 0, null, "1", null, null, 9))))
        .isExactlyInstanceOf(ConnectException.class)
        .hasMessageContainingAll("topic T", "topic U", "index.sharing");
    assertThat(requests).hasSize(1);
  }

  @Test
  void anIndexThatWasCreatedAgainIsClaimedAgain() {
    enqueueResponse(201);
    task.put(List.of(record(0, "1", Map.of())));
    mappings.clear();
    nowMs += 60_000;
    enqueueResponse(201);
    task.put(List.of(record(1, "1", Map.of())));
    assertThat(mappings.get("t").at("/_meta/milena_topic").asText()).isEqualTo("T");
  }

  @ParameterizedTest
  @CsvSource({"prefix, T+1, U+1", "merge, 1, 1"})
  void topicsShareAnIndexOnRequest(String sharing, String firstId, String secondId) {
    configure("index", "shared", "index.sharing", sharing);
    enqueueResponse(201, 201);
    task.put(
        List.of(record(0, "1", Map.of()), new SinkRecord("U", 0, null, "1", null, Map.of(), 9)));
    assertThat(requests.getFirst())
        .containsSubsequence("\"_id\":\"" + firstId + "\"", "\"_id\":\"" + secondId + "\"");
  }

  @ParameterizedTest
  @CsvSource({
    "index.sharing, reject, 1",
    "index.sharing, prefix, 0",
    "key.ignore, true, 0",
    "topics, a, 0"
  })
  void validationRejectsTwoTopicsInOneIndex(String setting, String value, int errors) {
    Stream.of("{\"version\": {\"number\": \"3\"}}", "{}", "{}").forEach(responses::add);
    assertThat(
            new SearchSinkConnector()
                .validate(settings("topics", "a, b", "index", "shared", setting, value))
                .configValues())
        .flatExtracting(ConfigValue::errorMessages)
        .hasSize(errors)
        .allMatch(message -> message.contains("would overwrite each other"));
  }

  @Test
  void aRequestThatIsTooLargeIsSplitAndOnlyAnOversizedDocumentIsRejected() {
    bodyBytesMax = 1_000;
    // Each character has three bytes, so only one of these documents fits into a request.
    Map<String, String> fitting = Map.of("text", "\uD55C".repeat(200));
    IntStream.range(0, 3).forEach(_ -> enqueueResponse(201));

    task.put(
        List.of(
            record(0, "a", fitting),
            record(1, "b", Map.of("text", "\uD55C".repeat(400))),
            record(2, "c", fitting),
            record(3, "d", fitting)));

    assertThat(String.join("", requests))
        .containsSubsequence("\"_id\":\"a\"", "\"_id\":\"c\"", "\"_id\":\"d\"");
    assertThat(deadLetters).containsExactly(1L);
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
            {"index":{"_index":"t","_id":"7","version":5,"version_type":"external"}}
            {"a":"b\\nc"}
            {"index":{"_index":"t","_id":"T+0+6","version":6,"version_type":"external"}}
            {}
            {"delete":{"_index":"t","_id":"7","version":7,"version_type":"external"}}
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
            {"index":{"_index":"t","_id":"a","version":101,"version_type":"external"}}
            {"n":2}
            {"delete":{"_index":"t","_id":"b","version":901,"version_type":"external"}}
            """);
    assertThat(deadLetters).isEmpty();
    assertThat(commits).containsExactly(Map.of(PARTITION, new OffsetAndMetadata(1)));
  }

  @Test
  void aRedeliveredRecordDoesNotOverrideALaterOneOfItsBatch() {
    respond(conflict(2), "{\"status\": 200}");
    task.put(List.of(record(1, "a", Map.of("n", 1)), record(3, "a", Map.of("n", 2))));
    assertThat(requests).hasSize(1);
  }

  @Test
  void aConflictThatPersistsIsNotAcknowledged() {
    IntStream.range(100, 105).forEach(version -> respond(conflict(version)));
    assertThatThrownBy(() -> task.put(List.of(record(1, "a", Map.of()))))
        .isInstanceOf(RetriableException.class)
        .hasMessageContaining("document 'a' of index t");
  }

  @Test
  void aTaskThatHasLostItsPartitionDoesNotOverrideTheDocumentOfItsSuccessor() {
    isFenced = true;
    respond(conflict(7));
    assertThatThrownBy(() -> task.put(List.of(record(1, "a", Map.of()))))
        .isInstanceOf(RetriableException.class);
    assertThat(requests).hasSize(1);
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
    return "{\"status\": 409, \"error\": {\"reason\": \"[a]: version conflict, current version [%d] is higher or equal to the one provided [1]\"}}"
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
