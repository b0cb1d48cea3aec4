package io.milena.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

/** A topic with one partition, and a share group of the same name that starts at its beginning. */
public record TestShareGroup(TestNode node, Admin admin, String name, Uuid topicId) {

  /** Node settings that keep the tests short. */
  public static final Map<String, String> NODE_SETTINGS =
      Map.of(
          "share.coordinator.state.topic.num.partitions",
          "1",
          "group.share.min.record.lock.duration.ms",
          "1000");

  public static TestShareGroup create(
      TestNode node, Admin admin, String name, Map<String, String> groupConfig) throws Exception {
    return create(node, admin, new NewTopic(name, 1, (short) 1), groupConfig);
  }

  public static TestShareGroup create(
      TestNode node, Admin admin, NewTopic topic, Map<String, String> groupConfig)
      throws Exception {
    Map<String, String> config = new HashMap<>(groupConfig);
    config.put("share.auto.offset.reset", "earliest");
    configure(admin, ConfigResource.Type.GROUP, topic.name(), config);
    Uuid topicId = admin.createTopics(List.of(topic)).topicId(topic.name()).get();
    Await.until(() -> node.knows(topic.name()), "the topic");
    return new TestShareGroup(node, admin, topic.name(), topicId);
  }

  public static void configure(
      Admin admin, ConfigResource.Type type, String name, Map<String, String> config)
      throws Exception {
    List<AlterConfigOp> changes =
        config.entrySet().stream()
            .map(each ->
                new AlterConfigOp(
                    new ConfigEntry(each.getKey(), each.getValue()), AlterConfigOp.OpType.SET))
            .toList();
    admin.incrementalAlterConfigs(Map.of(new ConfigResource(type, name), changes)).all().get();
  }

  /** Returns a record with headers, which are given as alternating names and values. */
  public ProducerRecord<String, String> job(String key, String value, String... headers) {
    ProducerRecord<String, String> record = new ProducerRecord<>(name, key, value);
    for (int i = 0; i < headers.length; i += 2) {
      record.headers().add(headers[i], headers[i + 1].getBytes(StandardCharsets.UTF_8));
    }
    return record;
  }

  /** Returns records whose values are the numbers from 0. */
  public List<ProducerRecord<String, String>> jobs(int count) {
    return IntStream.range(0, count).mapToObj(i -> job("k", Integer.toString(i))).toList();
  }

  /** Produces records in as few batches as possible. */
  public void produce(List<ProducerRecord<String, String>> records) {
    try (var producer = node.producer(Map.of("linger.ms", "60000", "compression.type", "lz4"))) {
      var results = records.stream().map(producer::send).toList();
      producer.flush();
      assertThat(results).allSatisfy(result -> assertThat(result.get().hasOffset()).isTrue());
    }
  }

  /** Returns a subscribed consumer that acknowledges explicitly. */
  public KafkaShareConsumer<String, String> consumer(Map<String, String> settings) {
    Map<String, Object> all = new HashMap<>();
    all.put("bootstrap.servers", node.bootstrap());
    all.put("group.id", name);
    all.put("share.acknowledgement.mode", "explicit");
    all.put("fetch.max.wait.ms", "100");
    all.putAll(settings);
    var consumer =
        new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    return consumer;
  }

  /** Returns the next records that a consumer receives. */
  public static List<ConsumerRecord<String, String>> take(
      KafkaShareConsumer<String, String> consumer) {
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    Await.until(
        () -> {
          consumer.poll(Duration.ofMillis(100)).forEach(records::add);
          return !records.isEmpty();
        },
        "records");
    return records;
  }

  /** Takes the next records, acknowledges them all, and waits for the confirmation. */
  public static List<ConsumerRecord<String, String>> process(
      KafkaShareConsumer<String, String> consumer, AcknowledgeType type) {
    List<ConsumerRecord<String, String>> records = take(consumer);
    records.forEach(record -> consumer.acknowledge(record, type));
    assertThat(consumer.commitSync().values()).containsOnly(Optional.empty());
    return records;
  }

  /** Accepts at least a number of records, and returns their values. */
  public static List<String> accept(KafkaShareConsumer<String, String> consumer, int count) {
    List<String> values = new ArrayList<>();
    while (values.size() < count) {
      process(consumer, AcknowledgeType.ACCEPT).forEach(record -> values.add(record.value()));
    }
    return values;
  }
}
