package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.link.client.SourceClient;
import io.milena.metadata.image.Link;
import io.milena.node.Await;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.requests.AddPartitionsToTxnRequest;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The clients and commands with which tests use one side of a link, whether Kafka or Milena. */
public final class LinkedCluster implements AutoCloseable {

  public final String bootstrap;
  public final Admin admin;
  private final Map<String, String> security;

  public LinkedCluster(String bootstrap) {
    this(bootstrap, Map.of());
  }

  public LinkedCluster(String bootstrap, Map<String, String> security) {
    this.bootstrap = bootstrap;
    this.security = security;
    this.admin = Admin.create(settings(Map.of("default.api.timeout.ms", "180000")));
  }

  private Map<String, Object> settings(Map<String, String> more) {
    Map<String, Object> all = new HashMap<>(security);
    all.put("bootstrap.servers", bootstrap);
    all.putAll(more);
    return all;
  }

  /** Runs {@code bin/milena link} with arguments that are separated by spaces. */
  public String link(int exitCode, String arguments) {
    Result result = tryLink(arguments);
    assertThat(result.exitCode()).as("%s", result.output()).isEqualTo(exitCode);
    return result.output();
  }

  /** The outcome of a command, with its combined standard output and error. */
  record Result(int exitCode, String output) {}

  Result tryLink(String arguments) {
    List<String> all =
        new ArrayList<>(List.of(("link " + arguments + " -b " + bootstrap).split(" +")));
    security.forEach((name, value) -> all.addAll(List.of("-X", name + "=" + value)));
    StringWriter out = new StringWriter();
    return new Result(Commands.run(out, all.toArray(String[]::new)), out.toString());
  }

  void configure(String topic, String name, String value) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    admin
        .incrementalAlterConfigs(
            Map.of(
                resource,
                List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET))))
        .all()
        .get();
    Await.until(
        () ->
            value.equals(
                admin
                    .describeConfigs(List.of(resource))
                    .all()
                    .get()
                    .get(resource)
                    .get(name)
                    .value()),
        "the new setting");
  }

  void grow(String topic, int partitions) throws Exception {
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions))).all().get();
    Await.until(() -> ends(topic).size() == partitions, "the new partitions");
  }

  public void create(String topic, int partitions, Map<String, String> settings) throws Exception {
    admin
        .createTopics(
            List.of(
                new NewTopic(topic, Optional.of(partitions), Optional.empty()).configs(settings)))
        .all()
        .get();
    Await.await("the leaders of " + topic)
        .ignoreExceptions()
        .until(() -> ends(topic).size() == partitions);
  }

  public KafkaProducer<String, String> producer(Map<String, String> more) {
    return new KafkaProducer<>(settings(more), new StringSerializer(), new StringSerializer());
  }

  /** Returns a producer whose transactions are initialized. */
  public KafkaProducer<String, String> transactional(String id) {
    var producer =
        producer(
            Map.of(
                "transactional.id",
                id,
                "compression.type",
                "lz4",
                "max.block.ms",
                "180000",
                "transaction.timeout.ms",
                "300000"));
    producer.initTransactions();
    return producer;
  }

  /** Writes one batch to partition 0 with a new producer. Each value is also the key. */
  public void produce(String topic, String... values) throws Exception {
    try (var producer = producer(Map.of("linger.ms", "10000"))) {
      var sent =
          Stream.of(values)
              .map(value -> producer.send(new ProducerRecord<>(topic, 0, value, value)))
              .toList();
      producer.flush();
      for (var each : sent) {
        each.get();
      }
    }
  }

  /** Writes a committed, an aborted and another committed transaction to partition 0. */
  public void transact(String topic) throws Exception {
    try (var producer = transactional(topic)) {
      for (int i = 0; i < 3; i++) {
        producer.beginTransaction();
        ProducerRecord<String, String> record =
            new ProducerRecord<>(topic, 0, "key", "transaction " + i);
        record.headers().add("header", new byte[] {(byte) i});
        producer.send(record).get();
        if (i == 1) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
        }
      }
    }
  }

  /** Returns the high watermarks of a topic. */
  public Map<TopicPartition, Long> ends(String topic) throws Exception {
    Map<TopicPartition, OffsetSpec> query = new HashMap<>();
    admin
        .describeTopics(List.of(topic))
        .allTopicNames()
        .get()
        .get(topic)
        .partitions()
        .forEach(
            each -> query.put(new TopicPartition(topic, each.partition()), OffsetSpec.latest()));
    return admin.listOffsets(query).all().get().entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().offset()));
  }

  /** Waits until a topic ends at the same offsets as in another cluster. */
  public void awaitSameEnds(LinkedCluster other, String topic) {
    Await.await("the copy of " + topic)
        .ignoreExceptions()
        .untilAsserted(() -> assertThat(ends(topic)).isEqualTo(other.ends(topic)));
  }

  /** Returns the committed records of a topic, ordered by partition and offset. */
  public List<ConsumerRecord<String, String>> records(String topic) throws Exception {
    Map<TopicPartition, Long> ends = ends(topic);
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            settings(
                Map.of(
                    "isolation.level",
                    "read_committed",
                    "auto.offset.reset",
                    "earliest",
                    "fetch.max.wait.ms",
                    "10")),
            new StringDeserializer(),
            new StringDeserializer())) {
      consumer.assign(ends.keySet());
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(records::add);
            return ends.keySet().stream()
                .allMatch(each -> consumer.position(each) >= ends.get(each));
          },
          "the end of " + topic);
    }
    records.sort(Comparator.comparingInt(ConsumerRecord::partition));
    return records;
  }

  /** Returns everything about the committed records that must be equal in both clusters. */
  public List<String> read(String topic) throws Exception {
    return records(topic).stream().map(LinkedCluster::describe).toList();
  }

  public static String describe(ConsumerRecord<String, String> record) {
    return "%d@%d %d %s=%s %s"
        .formatted(
            record.partition(),
            record.offset(),
            record.timestamp(),
            record.key(),
            record.value(),
            Arrays.toString(record.headers().toArray()));
  }

  public void commit(String group, String topic, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(offset, "note")))
        .all()
        .get();
  }

  public Map<TopicPartition, OffsetAndMetadata> offsets(String group) throws Exception {
    return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
  }

  public void deleteRecords(String topic, long offset) throws Exception {
    admin
        .deleteRecords(Map.of(new TopicPartition(topic, 0), RecordsToDelete.beforeOffset(offset)))
        .all()
        .get();
  }

  /**
   * Moves a new topic from a source to this cluster and back, and compares both at each step.
   *
   * @param topic the name of the topic, its group and the link
   */
  public void assertRoundTrip(
      LinkedCluster source, String topic, String createOptions, String promoteOptions)
      throws Exception {
    source.create(topic, 2, Map.of("retention.ms", "987654321"));
    source.produce(topic, "deleted");
    source.produce(topic, "deleted within its batch", "a", "b");
    source.deleteRecords(topic, 2);
    source.transact(topic);
    source.commit(topic, topic, 3);
    String create =
        "create %s --from %s --topics %s %s"
            .formatted(topic, source.bootstrap, topic, createOptions);
    String report = link(0, create + " --dry-run");
    assertThat(report)
        .contains("retention.ms=987654321", "Groups:\n  " + topic, "can move")
        .doesNotContain("unknown", "not checked");
    assertThat(admin.listTopics().names().get()).doesNotContain(topic);

    link(0, create);
    awaitSameEnds(source, topic);
    assertThatThrownBy(() -> produce(topic, "early")).hasMessageContaining("read-only mirror");
    source.commit(topic, topic, 4);
    String rewound = topic + "-rewound";
    source.commit(rewound, topic, 4);
    String deleted = topic + "-deleted";
    source.commit(deleted, topic, 4);
    assertThat(link(0, "promote " + topic + " " + promoteOptions)).contains("promoted");
    assertThat(read(topic)).hasSize(4).isEqualTo(source.read(topic));
    assertThat(offsets(topic)).isEqualTo(source.offsets(topic));
    assertThat(link(0, "verify " + topic)).containsPattern(" 8 +0 +0 +identical");
    if (promoteOptions.isEmpty()) {
      assertThatThrownBy(() -> source.produce(topic, "late"))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }

    produce(topic, "c");
    commit(rewound, topic, 2);
    link(0, "reverse " + topic);
    transact(topic);
    produce(topic, "d");
    commit(topic, topic, 13);
    admin.deleteConsumerGroups(List.of(deleted)).all().get();
    deleteRecords(topic, 3);
    if (promoteOptions.isEmpty()) {
      assertThatThrownBy(() -> source.produce(topic, "forgotten"))
          .hasCauseInstanceOf(TopicAuthorizationException.class);
    }
    assertThat(link(0, "reverse --finish " + topic)).contains("returned");
    assertThat(source.read(topic)).hasSize(7).isEqualTo(read(topic));
    assertThat(source.offsets(deleted)).isEmpty();
    assertThat(source.offsets(topic)).isEqualTo(offsets(topic));
    assertThat(source.offsets(rewound)).isEqualTo(offsets(rewound));
    assertThat(link(0, "verify " + topic)).containsPattern(" 15 +0 +0 +identical");
    assertThatThrownBy(() -> produce(topic, "late")).hasMessageContaining("has moved back");
    source.produce(topic, "e");

    assertThat(link(0, "resume " + topic)).contains("mirroring");
    awaitSameEnds(source, topic);
    assertThat(read(topic)).hasSize(8).isEqualTo(source.read(topic));
    link(0, "delete --delete-mirrors " + topic);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }

  /** Checks that a promotion waits for a transaction that has added a partition, but no record. */
  public void assertPromotionAwaitsMarker(LinkedCluster source, String topic) throws Exception {
    source.create(topic, 1, Map.of());
    link(0, "create %s --topics %s --from %s".formatted(topic, topic, source.bootstrap));
    source.transactional(topic).close();
    source.beginEmptyTransaction(topic);
    String promote = "promote --producers-stopped " + topic;
    Await.until(
        () -> link(4, promote + " --wait 1s").contains("transactional ID " + topic),
        "the promotion waits");

    source.transactional(topic).close(); // This aborts the transaction.
    link(0, promote);
    assertThat(ends(topic)).isEqualTo(source.ends(topic));
  }

  /**
   * Adds partition 0 to a transaction of the initialized transactional ID with the name of the
   * topic.
   */
  void beginEmptyTransaction(String topic) throws Exception {
    var state = admin.describeTransactions(List.of(topic)).description(topic).get();
    var add =
        AddPartitionsToTxnRequest.Builder.forClient(
            topic,
            state.producerId(),
            (short) state.producerEpoch(),
            List.of(new TopicPartition(topic, 0)));
    try (var client =
        new SourceClient(new Link("test", "", Map.of("bootstrap.servers", bootstrap), "", 1, 0))) {
      client.layout(List.of());
      client.call(state.coordinatorId(), add.data, 3, AddPartitionsToTxnResponseData.class);
    }
  }
}
