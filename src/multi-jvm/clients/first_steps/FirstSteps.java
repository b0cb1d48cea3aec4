import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The first steps with a Java client of any release from 2.1 on: FirstSteps.java BOOTSTRAP, run
 * from source with that release on the class path. It calls only APIs that all releases have.
 * Throws an exception if a check fails.
 */
final class FirstSteps {

  private static final String TOPIC = "steps-java";
  private static final TopicPartition PARTITION = new TopicPartition(TOPIC, 0);
  private static final int RECORDS = 3;

  private FirstSteps() {}

  public static void main(String[] args) throws Exception {
    Properties common = new Properties();
    common.put("bootstrap.servers", args[0]);
    common.put("client.id", "steps");
    try (AdminClient admin = AdminClient.create(common)) {
      admin.createTopics(List.of(new NewTopic(TOPIC, 2, (short) 1))).all().get();
      admin.createPartitions(Map.of(TOPIC, NewPartitions.increaseTo(3))).all().get();
      check(admin.listTopics().names().get().contains(TOPIC), "all topics");
      produce(common);
      consume(common, TOPIC + "-named", null);
      consume(common, TOPIC + "-regex", Pattern.compile("steps-ja.a"));
      administer(admin);
    }
  }

  private static void check(boolean condition, String description) {
    if (!condition) {
      throw new AssertionError(description);
    }
  }

  private static Properties with(Properties common, Map<String, String> more) {
    Properties properties = new Properties();
    properties.putAll(common);
    properties.putAll(more);
    return properties;
  }

  private static void produce(Properties common) throws Exception {
    Properties properties = with(common, Map.of("enable.idempotence", "true", "acks", "all"));
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < RECORDS; i++) {
        producer.send(new ProducerRecord<>(TOPIC, 0, "k" + i, "v" + i)).get();
      }
    }
  }

  private static void consume(Properties common, String group, Pattern pattern) {
    Properties properties =
        with(
            common,
            Map.of(
                "group.id", group,
                "auto.offset.reset", "earliest",
                "enable.auto.commit", "false",
                "fetch.max.wait.ms", "10"));
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      if (pattern == null) {
        consumer.subscribe(List.of(TOPIC));
      } else {
        consumer.subscribe(pattern);
      }
      List<String> values = new ArrayList<>();
      long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
      while (values.size() < RECORDS) {
        check(System.nanoTime() < deadline, "records in time, so far " + values);
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
          values.add(record.value());
        }
      }
      check(values.equals(List.of("v0", "v1", "v2")), "records: " + values);
      consumer.commitSync();
      check(consumer.endOffsets(List.of(PARTITION)).get(PARTITION) == RECORDS, "end offset");
      check(consumer.offsetsForTimes(Map.of(PARTITION, 0L)).get(PARTITION).offset() == 0, "time");
      check(consumer.listTopics().containsKey(TOPIC), "topics");
    }
  }

  private static void administer(AdminClient admin) throws Exception {
    String group = TOPIC + "-named";
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, TOPIC);
    check(admin.describeConfigs(List.of(topic)).all().get().get(topic) != null, "settings");
    check(admin.describeCluster().nodes().get().size() == 1, "nodes");
    admin.describeConsumerGroups(List.of(group)).all().get();
    var committed = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
    check(committed.get(PARTITION).offset() == RECORDS, "committed: " + committed);
    admin.deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(1))).all().get();
    admin.deleteConsumerGroups(List.of(group, TOPIC + "-regex")).all().get();
    admin.deleteTopics(List.of(TOPIC)).all().get();
  }
}
