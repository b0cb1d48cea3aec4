package io.milena.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.ExitCode;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests copying a topic with {@code curl "$H/stream?topics=a&..." | bin/milena produce b --input
 * json}.
 */
class CopyByStreamTest {

  private static final byte[] BINARY = {(byte) 0xff, 0, (byte) 0xed, (byte) 0xa0, (byte) 0x80};
  private static final String NUMBERS =
      "{\"wei\":1234567.123456789012345678,\"price\":12.50,\"x\":1e400}";

  @TempDir static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("data"), Map.of("milena.http", "127.0.0.1:0"));
    try (var admin = node.admin()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("original", 3, (short) 1),
                  new NewTopic("streamed", 3, (short) 1),
                  new NewTopic("consumed", 3, (short) 1),
                  new NewTopic("numbers", 1, (short) 1),
                  new NewTopic("digits", 1, (short) 1)))
          .all()
          .get();
    }
    try (KafkaProducer<byte[], byte[]> producer = node.bytesProducer(Map.of())) {
      for (ProducerRecord<byte[], byte[]> record : records()) {
        producer.send(record).get();
      }
      producer.send(new ProducerRecord<>("numbers", utf8(NUMBERS))).get();
    }
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static List<ProducerRecord<byte[], byte[]>> records() {
    List<byte[]> data =
        Arrays.asList(
            null,
            new byte[0],
            BINARY,
            utf8("text"),
            utf8(" \"quoted\"\r\n\ttext \u0000 "),
            utf8("caf\u00e9 \ud83d\ude00 \u2028 \ufeff \\ud83d"),
            utf8(NUMBERS),
            utf8("{\"id\": 1001}"),
            utf8("null"),
            utf8("x".repeat(900_000)));
    RecordHeaders headers = new RecordHeaders();
    headers.add("h", utf8("1")).add("h", BINARY).add("\ud83d\ude00", null).add("", new byte[0]);
    List<ProducerRecord<byte[], byte[]>> records = new ArrayList<>();
    for (int i = 0; i < data.size(); i++) {
      byte[] key = data.get((i + 1) % (data.size() - 1));
      records.add(new ProducerRecord<>("original", i % 3, 1_000L * i, key, data.get(i), headers));
    }
    records.add(new ProducerRecord<>("original", 0, 0L, null, null, headers));
    return records;
  }

  @Test
  void aStreamIsCopiedWithoutLoss() throws Exception {
    copy(stream("topics=original&from=earliest&follow=false&positions=true"), "streamed");
    assertThat(read("streamed")).isEqualTo(read("original")).hasSize(3);
  }

  @Test
  void consumeOutputIsCopiedWithoutLoss() throws Exception {
    StringBuilder lines = new StringBuilder();
    try (var consumer = node.bytesConsumer(Map.of())) {
      for (ConsumerRecord<byte[], byte[]> record : all("original", consumer)) {
        lines.append(new String(RecordJson.write(record), StandardCharsets.UTF_8)).append('\n');
      }
    }
    copy(lines.toString(), "consumed");
    assertThat(read("consumed")).isEqualTo(read("original"));
  }

  @Test
  void valuesThatAreStreamedAsJsonKeepTheirDigits() throws Exception {
    copy(stream("topics=numbers&from=earliest&follow=false&value=json"), "digits");
    assertThat(read("digits")).isEqualTo(read("numbers"));
  }

  private static String stream(String query) throws Exception {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create(node.http() + "/stream?" + query)).build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  /**
   * Produces the lines to a topic, with a leading blank line, as an idle stream sends, and no final
   * newline.
   */
  private static void copy(String lines, String to) throws Exception {
    Path file = Files.writeString(directory.resolve(to), "\n" + lines.stripTrailing());
    StringWriter err = new StringWriter();
    assertThat(
            Main.run(
                new StringWriter(),
                err,
                "produce",
                to,
                file.toString(),
                "--input",
                "json",
                "--bootstrap",
                node.bootstrap()))
        .as(err.toString())
        .isEqualTo(ExitCode.OK);
  }

  private static List<ConsumerRecord<byte[], byte[]>> all(
      String topic, KafkaConsumer<byte[], byte[]> consumer) {
    List<TopicPartition> partitions =
        consumer.partitionsFor(topic).stream()
            .map(each -> new TopicPartition(topic, each.partition()))
            .toList();
    consumer.assign(partitions);
    consumer.seekToBeginning(partitions);
    long count = consumer.endOffsets(partitions).values().stream().mapToLong(end -> end).sum();
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    while (records.size() < count) {
      consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
    }
    return records;
  }

  /** Returns the records of each partition, without their offsets. */
  private static Map<Integer, List<String>> read(String topic) {
    try (var consumer = node.bytesConsumer(Map.of())) {
      Map<Integer, List<String>> partitions = new TreeMap<>();
      for (ConsumerRecord<byte[], byte[]> record : all(topic, consumer)) {
        StringBuilder shown = new StringBuilder();
        shown.append(record.timestamp()).append(Arrays.toString(record.key()));
        shown.append(Arrays.toString(record.value()));
        record
            .headers()
            .forEach(each -> shown.append(each.key()).append(Arrays.toString(each.value())));
        partitions
            .computeIfAbsent(record.partition(), _ -> new ArrayList<>())
            .add(shown.toString());
      }
      return partitions;
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
