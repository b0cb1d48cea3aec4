package io.milena.connect.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.lang.reflect.Proxy;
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
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTaskContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** With the answers that a real engine gives only on bad days; ConnectChainIT has a real one. */
class SearchSinkTaskTest {

  private final Queue<String> answers = new ConcurrentLinkedQueue<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final List<Long> deadLetters = new ArrayList<>();
  private final SearchSinkTask task = new SearchSinkTask();
  private HttpServer engine;

  @BeforeEach
  void start() throws IOException {
    engine =
        HttpServer.create(
            new InetSocketAddress("127.0.0.1", 0),
            0,
            "/_bulk",
            exchange -> {
              requests.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(answers.remove().getBytes(UTF_8));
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
                (_, _, _) -> reporter));
    task.start(Map.of("connection.url", "http://127.0.0.1:" + engine.getAddress().getPort()));
  }

  @AfterEach
  void stop() {
    task.stop();
    engine.stop(0);
  }

  @Test
  void keysAreIdsOffsetsAreVersionsAndTombstonesDelete() {
    answer(409, 201, 200);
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
  @ValueSource(ints = {403, 429, 503})
  void whatIsNotADocumentsFaultIsTriedAgainAndLeavesNoLetterTwice(int status) {
    List<SinkRecord> batch =
        List.of(
            record(0, "", Map.of()),
            record(1, "a", "no fields"),
            record(2, "b", Map.of()),
            record(3, "c", Map.of()));
    answer(400, status);
    assertThatThrownBy(() -> task.put(batch)).isInstanceOf(RetriableException.class);
    answer(400, 201);
    task.put(batch);
    assertThat(deadLetters).containsExactly(0L, 1L, 2L);
  }

  @Test
  void anAnswerThatLacksDocumentsAcknowledgesNone() {
    answer();
    assertThatThrownBy(() -> task.put(List.of(record(0, "a", Map.of()))))
        .isInstanceOf(RetriableException.class);
  }

  @Test
  void anAliasWithoutAnIndexMakesNoDeadLetters() {
    answers.add(
        "{\"items\": [{\"index\": {\"status\": 400, \"error\": {\"reason\": \"no write index is"
            + " defined for alias [t]\"}}}]}");
    assertThatThrownBy(() -> task.put(List.of(record(0, "a", Map.of()))))
        .isInstanceOf(RetriableException.class);
  }

  private void answer(int... statuses) {
    answers.add(
        IntStream.of(statuses)
            .mapToObj("{\"index\": {\"status\": %d}}"::formatted)
            .collect(Collectors.joining(",", "{\"items\": [", "]}")));
  }

  private static SinkRecord record(long offset, Object key, Object value) {
    return new SinkRecord("T", 0, null, key, null, value, offset);
  }
}
