package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Streams that share a group's partitions, and producing over a WebSocket. */
class SharedStreamsTest {

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() {
    node =
        TestNode.start(
            data, Map.of("milena.http", "127.0.0.1:0", "group.max.session.timeout.ms", "60000"));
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

  private static void send(String topic, int from, int to) {
    for (int i = from; i < to; i++) {
      var _ = producer.send(new ProducerRecord<>(topic, "key-" + i, "value-" + i));
    }
    producer.flush();
  }

  /** A stream that is read in the background until it is closed. */
  private static final class Reader implements AutoCloseable {
    final Set<String> values = ConcurrentHashMap.newKeySet();
    private final InputStream body;

    Reader(String path) throws Exception {
      body = http.open(http.request(path)).body();
      Thread.ofVirtual().start(this::read);
    }

    private void read() {
      try (BufferedReader lines =
          new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8))) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (!line.isEmpty()) {
            values.add(Responses.JSON.readTree(line).path("value").asText());
          }
        }
      } catch (IOException closed) {
        // Closed by the test.
      }
    }

    @Override
    public void close() throws IOException {
      // Close the body, because closing the reader would block on the line being read.
      body.close();
    }
  }

  @Test
  void membersShareThePartitionsAndTakeOverFromThoseThatGo() throws Exception {
    create("shared", 4);
    send("shared", 0, 100);
    String stream = "/stream?topics=shared&group=team&from=earliest";
    try (Reader first = new Reader(stream)) {
      Await.until(() -> first.values.size() == 100, "the first has it all");
      try (Reader second = new Reader(stream)) {
        // Each round has keys for all four partitions. Send rounds until both members receive
        // records.
        int[] sent = {100};
        Await.until(
            () -> {
              send("shared", sent[0], sent[0] + 40);
              sent[0] += 40;
              return second.values.stream().anyMatch(value -> !first.values.contains(value));
            },
            "the second reads what the first does not");
        Await.until(() -> union(first, second) == sent[0], "the two together have read everything");
        first.close();
        send("shared", sent[0], sent[0] + 40);
        int last = sent[0];
        Await.until(
            () -> {
              for (int i = last; i < last + 40; i++) {
                if (!second.values.contains("value-" + i)) {
                  return false;
                }
              }
              return true;
            },
            "the second has taken over");
      }
    }
  }

  private static int union(Reader first, Reader second) {
    Set<String> all = ConcurrentHashMap.newKeySet();
    all.addAll(first.values);
    all.addAll(second.values);
    return all.size();
  }

  @Test
  void groupResumesAtItsStartEvenIfItReadNothing() throws Exception {
    create("unread", 1);
    send("unread", 0, 10);
    String stream = "/stream?topics=unread&group=patient";
    try (Reader reader = new Reader(stream);
        var admin = node.admin()) {
      Await.until(
          () ->
              Long.valueOf(10)
                  .equals(
                      admin
                          .listConsumerGroupOffsets("patient")
                          .partitionsToOffsetAndMetadata()
                          .get()
                          .values()
                          .stream()
                          .map(OffsetAndMetadata::offset)
                          .findFirst()
                          .orElse(null)),
          "the group has an offset");
      assertThat(reader.values).isEmpty();
    }
    send("unread", 10, 15);
    assertThat(http.get(stream + "&follow=false").body().lines().toList())
        .hasSize(5)
        .allMatch(line -> line.matches(".*value-1[0-4].*"));
  }

  @Test
  void groupReadsRecreatedTopicFromBeginning() throws Exception {
    create("regrouped", 1);
    send("regrouped", 0, 3);
    try (Reader reader = new Reader("/stream?topics=regrouped&group=again")) {
      Await.until(
          () -> {
            send("regrouped", 3, 4);
            return !reader.values.isEmpty();
          },
          "the group reads");
      try (var admin = node.admin()) {
        admin.deleteTopics(List.of("regrouped")).all().get();
      }
      create("regrouped", 1);
      send("regrouped", 10, 15);
      Await.until(() -> reader.values.size() == 6, "all that the new topic has");
    }
  }

  @Test
  void beginsWhereAGroupHasCommittedWithoutJoiningIt() throws Exception {
    create("committed", 1);
    send("committed", 0, 10);
    try (var consumer = node.consumer(Map.of("group.id", "elsewhere"))) {
      consumer.commitSync(Map.of(new TopicPartition("committed", 0), new OffsetAndMetadata(7)));
    }
    String body =
        http.get("/stream?topics=committed&from=committed&group=elsewhere&share=false&follow=false")
            .body();
    assertThat(body.lines().toList()).hasSize(3);
    assertThat(body).contains("value-7").doesNotContain("value-6");
    assertThat(http.get("/stream?topics=committed&from=committed").statusCode()).isEqualTo(400);
  }

  @Test
  void aStreamThatEndsByItsLimitHasCommittedAndTheLagIsMeasured() throws Exception {
    create("limited", 1);
    send("limited", 0, 10);
    String stream = "/stream?topics=limited&group=batch&from=earliest&limit=4";
    assertThat(http.get(stream).body()).contains("value-0").contains("value-3");
    Await.until(
        () ->
            http.get("/metrics")
                .body()
                .contains(
                    "milena_group_lag_records{group=\"batch\",partition=\"0\",topic=\"limited\"}"
                        + " 6.0"),
        "the lag of what is left");
    assertThat(http.get(stream).body())
        .contains("value-4")
        .contains("value-7")
        .doesNotContain("value-3");
    Await.until(
        () ->
            http.get("/metrics").body().contains("milena_groups{state=\"empty\",type=\"classic\"}"),
        "the group has no members");
    assertThat(http.get("/metrics").body()).contains("milena_group_lag_seconds{group=\"batch\"");
  }

  @Test
  void groupReadsExistingRecordsAndEnds() throws Exception {
    create("drained", 3);
    send("drained", 0, 30);
    String stream = "/stream?topics=drained&group=nightly&from=earliest&follow=false";
    assertThat(http.get(stream).body().lines().toList()).hasSize(30);
    send("drained", 30, 35);
    Await.until(() -> committed("nightly", "drained") > 0, "the first has committed its end");
    assertThat(http.get(stream).body().lines().toList())
        .hasSize(5)
        .allMatch(line -> line.matches(".*value-3[0-4].*"));
  }

  @Test
  void aFiniteStreamCanLeaveItsCommitToItsReader() throws Exception {
    create("batch", 1);
    send("batch", 0, 5);
    String stream = "/stream?topics=batch&group=job&from=earliest&follow=false&commit=confirmed";
    assertThat(http.get(stream).body().lines()).hasSize(5);
    assertThat(http.get(stream).body().lines()).hasSize(5);
    assertThat(http.get(stream + "&position=batch:0=3").body().lines()).hasSize(2);
    assertThat(http.get(stream).body().lines()).hasSize(2);
  }

  private static Long committed(String group, String topic) throws Exception {
    try (var admin = node.admin()) {
      OffsetAndMetadata offset =
          admin
              .listConsumerGroupOffsets(group)
              .partitionsToOffsetAndMetadata()
              .get()
              .get(new TopicPartition(topic, 0));
      return offset == null ? -1 : offset.offset();
    }
  }

  @Test
  void anEndlessStreamCommitsOnlyWhatItsReaderConfirms() throws Exception {
    for (String topic : List.of("confirmed", "timed")) {
      create(topic, 1);
      send(topic, 0, 10);
    }
    String stream = "/stream?topics=confirmed&group=careful&from=earliest";
    try (Reader careful = new Reader(stream)) {
      Await.until(() -> careful.values.size() == 10, "all records are sent");
      // This stream starts later, so its commit shows that the timer of the first one has run.
      try (var _ = new Reader("/stream?topics=timed&group=hasty&from=earliest&commit=timer")) {
        Await.until(() -> committed("hasty", "timed") == 10, "the timer commits");
      }
      assertThat(committed("careful", "confirmed")).isZero();

      String position = "{\"group\": \"careful\", \"position\": \"confirmed:0=4\"}";
      assertThat(http.send("POST", "/transactions", "application/json", position).statusCode())
          .isEqualTo(200);
      Await.until(() -> committed("careful", "confirmed") == 4, "the confirmation is committed");
    }
    try (Reader resumed = new Reader(stream + "&position=confirmed:0=7")) {
      Await.until(() -> resumed.values.contains("value-9"), "the rest is sent");
      assertThat(resumed.values).containsOnly("value-7", "value-8", "value-9");
      Await.until(() -> committed("careful", "confirmed") == 7, "resuming confirms the position");
    }
  }

  @Test
  void recordThatTheFilterCannotCompareEndsAStreamAndIsNotCommitted() throws Exception {
    create("mixed", 1);
    String records =
        "{'records':[{'value':{'kind':'a','total':9}},{'value':{'kind':'b','total':'n/a'}},{'value':{'kind':'a','total':7}}]}";
    http.send(
        "POST", "/topics/mixed", "application/vnd.kafka.json.v2+json", records.replace('\'', '"'));
    String stream = "/stream?topics=mixed&follow=false&from=earliest&field=total%3E5";

    assertThat(http.get(stream).body())
        .contains("\"offset\":0", "42231", "at offset 1 of mixed-0", "incomparable=skip")
        .doesNotContain("\"offset\":2");
    assertThat(http.get(stream + "&field=kind%3Da").body().lines())
        .hasSize(2)
        .noneMatch(line -> line.contains("42231"));
    assertThat(http.get(stream + "&group=strict").body()).contains("42231");
    assertThat(http.get(stream + "&group=strict").body()).contains("42231");
    assertThat(http.get(stream + "&group=strict&incomparable=skip").body())
        .contains("\"offset\":2")
        .doesNotContain("42231");
  }

  @Test
  void deletedOffsetsEndAStreamUnlessItAcceptsTheLoss() throws Exception {
    create("trimmed", 1);
    send("trimmed", 0, 5);
    TopicPartition partition = new TopicPartition("trimmed", 0);
    try (var admin = node.admin()) {
      admin
          .alterConsumerGroupOffsets("late", Map.of(partition, new OffsetAndMetadata(0)))
          .all()
          .get();
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3))).all().get();
    }
    String stream = "/stream?topics=trimmed&follow=false&";
    for (String start :
        List.of("position=trimmed:0=0", "group=late&share=false&from=committed", "group=late")) {
      assertThat(http.get(stream + start).body())
          .contains("41001", "offsets 0 to 2 of trimmed-0 were deleted", "gaps=skip")
          .doesNotContain("value-");
      assertThat(http.get(stream + start + "&gaps=skip").body().lines()).hasSize(2);
    }
    assertThat(http.get(stream + "from=earliest").body().lines()).hasSize(2);
    assertThat(http.get(stream + "gaps=yes").body()).contains("gaps must be fail or skip");
  }

  @Test
  void streamSpecifiesItsSessionTimeout() throws Exception {
    create("watched", 1);
    String stream = "/stream?topics=watched&group=watchers&follow=false&session.timeout.ms=";
    assertThat(http.get(stream + "10000").statusCode()).isEqualTo(200);
    assertThat(http.get(stream + "1000").statusCode()).isEqualTo(400);
    // This exceeds the coordinator's limit, so the join is rejected.
    assertThat(http.get(stream + "70000").body()).contains("error_code", "session timeout");
  }

  @Test
  void producesOverAWebSocketWithAReceiptEach() throws Exception {
    create("pushed", 2);
    BlockingQueue<JsonNode> receipts = new LinkedBlockingQueue<>();
    WebSocket socket =
        http.client()
            .newWebSocketBuilder()
            .buildAsync(
                URI.create(node.http().replace("http:", "ws:") + "/produce?topic=pushed"),
                new WebSocket.Listener() {
                  private final StringBuilder text = new StringBuilder();

                  @Override
                  public CompletionStage<?> onText(
                      WebSocket webSocket, CharSequence part, boolean last) {
                    text.append(part);
                    if (last) {
                      try {
                        receipts.add(Responses.JSON.readTree(text.toString()));
                      } catch (IOException wrong) {
                        throw new IllegalStateException(wrong);
                      }
                      text.setLength(0);
                    }
                    webSocket.request(1);
                    return null;
                  }
                })
            .get(60, TimeUnit.SECONDS);
    for (int i = 0; i < 20; i++) {
      socket
          .sendText("{\"id\":" + i + ",\"key\":\"k\",\"value\":{\"n\":" + i + "}}", true)
          .get(60, TimeUnit.SECONDS);
    }
    socket.sendText("no JSON", true).get(60, TimeUnit.SECONDS);
    socket.sendText("{\"id\":\"p\",\"partition\":9,\"value\":1}", true).get(60, TimeUnit.SECONDS);
    List<String> twice =
        List.of(
            "{\"value\":1,\"value\":2}",
            "{\"value\":1,\"valueBase64\":\"eA==\"}",
            "{\"headers\":[{\"key\":\"h\",\"value\":\"1\",\"value\":\"2\"}]}");
    for (String message : twice) {
      socket.sendText(message, true).get(60, TimeUnit.SECONDS);
    }
    for (int i = 0; i < 20; i++) {
      JsonNode receipt = receipts.poll(60, TimeUnit.SECONDS);
      assertThat(receipt.path("id").asInt()).isEqualTo(i);
      assertThat(receipt.path("offset").asLong()).isEqualTo(i);
    }
    assertThat(receipts.poll(60, TimeUnit.SECONDS).path("error_code").asInt()).isEqualTo(400);
    assertThat(receipts.poll(60, TimeUnit.SECONDS).path("error_code").asInt()).isEqualTo(40403);
    for (String _ : twice) {
      assertThat(receipts.poll(60, TimeUnit.SECONDS).path("message").asText())
          .isEqualTo("duplicate field value: send it only once");
    }
    socket.sendClose(WebSocket.NORMAL_CLOSURE, "").get(60, TimeUnit.SECONDS);
    assertThat(http.get("/stream?topics=pushed&from=earliest&follow=false").body().lines().count())
        .isEqualTo(20);
    assertThat(http.get("/produce?topic=pushed").statusCode()).isEqualTo(426);
  }
}
