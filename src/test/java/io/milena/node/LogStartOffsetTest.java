package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The log start offset passes the first records of a transaction that is still open. */
@Timeout(120)
class LogStartOffsetTest {

  private static final TopicPartition DELETED = new TopicPartition("deleted", 0);
  private static final TopicPartition EXPIRED = new TopicPartition("expired", 0);
  private static final Map<String, String> SETTINGS =
      Map.of("transaction.state.log.num.partitions", "1", "log.retention.check.interval.ms", "50");

  @TempDir Path data;

  @Test
  void lastStableOffsetFollowsDeleteRecordsAndRetentionAcrossARestart() throws Exception {
    try (TestNode node = TestNode.start(data, SETTINGS);
        Admin admin = node.admin();
        KafkaProducer<String, String> plain = node.producer(Map.of())) {
      NewTopic expired =
          new NewTopic(EXPIRED.topic(), 1, (short) 1).configs(Map.of("retention.ms", "1"));
      admin.createTopics(List.of(new NewTopic(DELETED.topic(), 1, (short) 1), expired)).all().get();
      KafkaProducer<String, String> open = transactional(node);
      open.beginTransaction();
      for (int i = 0; i < 3; i++) {
        open.send(new ProducerRecord<>(DELETED.topic(), "open"));
        open.send(new ProducerRecord<>(EXPIRED.topic(), "open"));
      }
      open.flush();
      open.close(Duration.ZERO);
      plain.send(new ProducerRecord<>(DELETED.topic(), "plain")).get();

      admin.deleteRecords(Map.of(DELETED, RecordsToDelete.beforeOffset(2))).all().get();
      Await.until(
          () -> offset(admin, EXPIRED, OffsetSpec.earliest()) == 3,
          "retention deletes the records");

      assertThat(offset(admin, DELETED, OffsetSpec.latest())).isEqualTo(2);
      assertThat(offset(admin, EXPIRED, OffsetSpec.latest())).isEqualTo(3);
    }
    try (TestNode node = TestNode.start(data, SETTINGS);
        Admin admin = node.admin();
        KafkaConsumer<String, String> consumer =
            node.consumer(Map.of("isolation.level", "read_committed"))) {
      assertThat(offset(admin, DELETED, OffsetSpec.latest())).isEqualTo(2);
      assertThat(offset(admin, EXPIRED, OffsetSpec.latest())).isEqualTo(3);

      // A new producer with the same ID aborts the transaction.
      transactional(node).close();
      consumer.assign(List.of(DELETED));
      List<String> values = new ArrayList<>();
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            return !values.isEmpty();
          },
          "the consumer gets past the aborted transaction");
      assertThat(values).containsExactly("plain");
    }
  }

  private static KafkaProducer<String, String> transactional(TestNode node) {
    KafkaProducer<String, String> producer = node.producer(Map.of("transactional.id", "open"));
    producer.initTransactions();
    return producer;
  }

  private static long offset(Admin admin, TopicPartition partition, OffsetSpec spec)
      throws Exception {
    return admin
        .listOffsets(Map.of(partition, spec), new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
        .partitionResult(partition)
        .get()
        .offset();
  }
}
