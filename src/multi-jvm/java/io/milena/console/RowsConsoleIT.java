package io.milena.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.http.HttpClients;
import io.milena.node.TestNode;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Verifies that the console shows records, lag and settings in the form in which users know them.
 */
@Timeout(240)
@Tag("extended")
@Isolated
class RowsConsoleIT {
  private static final String KEY =
      """
      {"schema":{"type":"struct","fields":[{"field":"prompt_id","type":"int32"}]},"payload":{"prompt_id":%d}}\
      """;
  private static final String VALUE =
      """
      {"schema":{"type":"struct","fields":[
        {"field":"price","type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}},
        {"field":"day","type":"int32","name":"io.debezium.time.Date"}]},
       "payload":{"prompt_id":%d,"price":"%s","text":"%s","day":19965}}\
      """;

  @TempDir static Path directory;
  private static TestNode node;
  private static Visitor visitor;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("data"), Map.of("milena.http", "127.0.0.1:0", "num.partitions", "3"));
    producer = node.producer(Map.of());
    visitor = new Visitor(directory, node.http());
  }

  @AfterAll
  static void stop() {
    Stream.<AutoCloseable>of(visitor, producer, node)
        .forEach(each -> Utils.closeQuietly(each, "a resource"));
  }

  @Test
  void envelopesAreShownSearchedAndTabulatedAsRows() throws Exception {
    producer
        .send(new ProducerRecord<>("prompts", KEY.formatted(1), VALUE.formatted(1, "BOI=", "tea")))
        .get();
    producer
        .send(
            new ProducerRecord<>(
                "prompts", KEY.formatted(2), VALUE.formatted(2, "BQ==", "long ".repeat(900))))
        .get();
    for (String search :
        List.of(
            "field=prompt_id=1",
            "key=1",
            "key={\"prompt_id\":1}",
            "field=payload.prompt_id=1",
            "field=payload.price>1",
            "field=price>1")) {
      visitor.open("/topics/prompts/records", "2 records shown");
      visitor.open("/topics/prompts/records?" + search, "1 record shown", "\"price\":12.50");
    }
    visitor.press("tea");
    visitor.sees("\"day\": \"2024-08-30\"");
    visitor.inspect("records-connect");
    visitor.openDialog("Edit a copy");
    assertThat(field("value")).isEqualTo(VALUE.formatted(1, "BOI=", "tea"));
    visitor.press("Cancel");
    visitor.open("/topics/prompts/records?field=prize>1", "No searched record has the field prize");

    visitor.open("/topics/prompts/records", "2 records shown");
    visitor.openDialog("Columns");
    visitor.choose("price", ' ');
    visitor.type("Other fields", "day, text");
    visitor.inspect("column-chooser");
    visitor.press("Show");
    visitor.sees("12.50 2024-08-30 tea", "0.05 2024-08-30 long");
    visitor.inspect("records-columns");
  }

  @Test
  void escapesAreShownAsCharactersAndACopyFollowsItsNewKey() throws Exception {
    producer
        .send(
            new ProducerRecord<>(
                "people", "c1", "{\"name\": \"\\uae40\\ubbfc\\uc218\", \"path\": \"\\\\uae40\"}"))
        .get();
    visitor.open("/topics/people/records", "\"김민수\", \"path\": \"\\\\uae40\"");
    visitor.press("c1");
    visitor.sees("{ \"name\": \"김민수\"");
    visitor.openDialog("Edit a copy");
    assertThat(field("partition")).isEqualTo("2");
    visitor.type("Key", "c2");
    visitor.enter();
    visitor.sees("Written to partition 1");
  }

  @Test
  void longNamesHideNoColumnAndAnImpossibleOffsetIsReported() throws Exception {
    String topic = "order-analytics-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition".repeat(2);
    producer.send(new ProducerRecord<>(topic, 0, null, "x")).get();
    try (Admin admin = node.admin()) {
      admin
          .alterConsumerGroupOffsets(
              "order-analytics-".repeat(5),
              Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(5_000)))
          .all()
          .get();
    }
    for (String page : List.of("groups", "topics")) {
      visitor.open("/" + page, topic);
      visitor.inspect(page + "-long-names");
      visitor.seesWholeTables();
    }
    visitor.open(
        "/diagnostics", "Its committed offset is 5000, but the partition ends at offset 1");
  }

  @Test
  void aSizeIsTypedWithItsUnitAndOverridesComeFirst() throws Exception {
    producer.send(new ProducerRecord<>("sized", "x")).get();
    visitor.open("/topics/sized/settings?filter=segment.bytes");
    visitor.press("Change segment.bytes");
    visitor.type("New value", "2MB");
    visitor.enter();
    visitor.sees("2000000 2 MB");
    visitor.open("/topics/sized/settings", "Hide defaults segment.bytes", "cleanup.policy");
    visitor.inspect("settings-order");
  }

  @Test
  void anEditedCopyKeepsItsLinesItsFramingAndTheNamesOfItsHeaders() throws Exception {
    try (HttpClients http = new HttpClients(node.http())) {
      String registered =
          http.send(
                  "POST",
                  "/subjects/memos-value/versions",
                  "application/json",
                  "{\"schemaType\":\"JSON\",\"schema\":\"{}\"}")
              .body();
      byte[] id =
          ByteBuffer.allocate(5)
              .put((byte) 0)
              .putInt(new ObjectMapper().readTree(registered).path("id").asInt())
              .array();
      ProducerRecord<String, String> memo =
          new ProducerRecord<>("memos", 0, null, "{\n  \"to\": \"ada\"\n}\n");
      memo.headers().add("__value_schema_id", id).add("", null).add("a=\nb", Utils.utf8("old"));
      producer.send(memo).get();
      visitor.open("/topics/memos/records", "1 record shown");
      visitor.press("ada");
      visitor.openDialog("Edit a copy");
      visitor.type("Value", field("value").replace("ada", "bob"));
      visitor.type("Headers", field("headers").replace("old", "new"));
      visitor.type("Partition", "0");
      visitor.enter();
      visitor.sees("Written to partition 0 at offset 1");

      List<String> lines =
          http.get("/stream?topics=memos&from=earliest&follow=false")
              .body()
              .lines()
              .map(line -> line.substring(line.indexOf("\"key\"")))
              .toList();
      assertThat(lines.getLast())
          .isEqualTo(lines.getFirst().replace("ada", "bob").replace("old", "new"));
    }
  }

  @Test
  void theLettersOfBase64AreNotStoredAsText() throws Exception {
    try (KafkaProducer<byte[], byte[]> bytes = node.bytesProducer(Map.of())) {
      bytes
          .send(new ProducerRecord<>("blobs", Utils.utf8("blob-1"), new byte[] {-1, -2, -3}))
          .get();
    }
    visitor.open("/topics/blobs/records", "1 record shown");
    visitor.press("blob-1");
    visitor.openDialog("Edit a copy");
    visitor.choose("Format of the value", 't');
    visitor.type("Partition", "0");
    visitor.enter();
    visitor.sees("The value is still in its former format");
    visitor.press("Cancel");
  }

  private static String field(String name) throws Exception {
    return visitor
        .evaluate("document.querySelector('dialog [name=%s]').value".formatted(name))
        .asText();
  }
}
