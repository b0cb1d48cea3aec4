package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.ConfigOperations;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;

/** A node in this JVM whose bucket is a directory, with the client calls that the tests share. */
record TieredNode(TestNode node, Admin admin, Path data) implements AutoCloseable {
  /** The settings of a topic that keeps nothing on disk once it is uploaded. */
  static final String[] REMOTE_ONLY = {
    "remote.storage.enable=true",
    "local.retention.bytes=0",
    "retention.ms=-1",
    "internal.segment.bytes=2000"
  };

  static TieredNode start(Path data, Path bucket, String... settings) {
    Map<String, String> all =
        new HashMap<>(
            Map.of(
                "milena.tier",
                "file:" + bucket,
                "milena.tier.interval",
                "1s",
                "log.retention.check.interval.ms",
                "100",
                "share.coordinator.state.topic.num.partitions",
                "1"));
    all.putAll(parse(settings));
    TestNode node = TestNode.start(data, all);
    return new TieredNode(node, node.admin(), data);
  }

  static Map<String, String> parse(String... settings) {
    return Stream.of(settings)
        .map(each -> each.split("=", 2))
        .collect(Collectors.toMap(each -> each[0], each -> each[1]));
  }

  static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  void create(String topic, int partitions, String... settings) throws Exception {
    TestNode.createTopics(
        admin,
        List.of(node),
        List.of(new NewTopic(topic, partitions, (short) 1).configs(parse(settings))));
  }

  void alter(ConfigResource.Type type, String name, String... settings) throws Exception {
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(type, name), ConfigOperations.of(parse(settings), List.of())))
        .all()
        .get();
  }

  /**
   * Writes {@link #numbers} to partition 0 in batches of at most ten. A timestamp is 1,000 times
   * the number.
   */
  void produce(String topic, int from, int to) throws Exception {
    try (var producer = node.producer(Map.of("linger.ms", "1000"))) {
      for (int i = from; i < to; i++) {
        var sent =
            producer.send(
                new ProducerRecord<>(topic, 0, 1_000L * i, "k" + i % 7, Integer.toString(i)));
        if (i % 10 == 9 || i == to - 1) {
          producer.flush();
          sent.get();
        }
      }
    }
  }

  long offset(String topic, OffsetSpec spec) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  void awaitRemoteOnly(String topic) {
    Await.until(
        () -> offset(topic, OffsetSpec.earliestLocal()) == offset(topic, OffsetSpec.latest()),
        topic + " has left the disk");
  }

  /** Returns a {@code read_committed} consumer that fails instead of resetting its offset. */
  KafkaConsumer<String, String> consumer(TopicPartition partition, long offset) {
    var consumer =
        node.consumer(
            Map.of(
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "none",
                "fetch.max.wait.ms",
                "50"));
    consumer.assign(List.of(partition));
    consumer.seek(partition, offset);
    return consumer;
  }

  List<String> consume(String topic, long offset) throws Exception {
    return consume(new TopicPartition(topic, 0), offset);
  }

  List<String> consume(TopicPartition partition, long offset) throws Exception {
    try (var consumer = consumer(partition, offset)) {
      return drain(consumer, partition);
    }
  }

  List<String> drain(KafkaConsumer<String, String> consumer, TopicPartition partition)
      throws Exception {
    long end =
        admin
            .listOffsets(Map.of(partition, OffsetSpec.latest()))
            .partitionResult(partition)
            .get()
            .offset();
    List<String> values = new ArrayList<>();
    Await.until(
        () -> {
          consumer.poll(Duration.ofMillis(20)).forEach(record -> values.add(record.value()));
          return consumer.position(partition) >= end;
        },
        partition + " is read");
    return values;
  }

  String command(int exitCode, String arguments) {
    return Commands.run(exitCode, (arguments + " --bootstrap " + node.bootstrap()).split(" "));
  }

  /** Writes a restore point, and returns its time. */
  Instant backUp() {
    command(0, "tier --back-up");
    return Instant.ofEpochMilli(node.image().tier().state().lastPointMs());
  }

  byte[] get(String path) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<byte[]> response =
          http.send(
              HttpRequest.newBuilder(URI.create(node.http() + path)).build(),
              HttpResponse.BodyHandlers.ofByteArray());
      assertThat(response.statusCode()).as(Utils.utf8(response.body())).isEqualTo(200);
      return response.body();
    }
  }

  @Override
  public void close() {
    admin.close();
    node.close();
  }
}
