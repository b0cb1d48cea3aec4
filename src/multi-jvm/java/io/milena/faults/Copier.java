package io.milena.faults;

import io.milena.ClientAccess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies one topic to another exactly once, as Kafka's documentation recommends: the copies and the
 * offsets are committed in one transaction. It runs as a separate process so that it can be killed.
 */
final class Copier {

  private final KafkaConsumer<String, String> consumer;
  private final KafkaProducer<String, String> producer;
  private final String output;

  private Copier(ClientAccess access, String input, String output, String name) {
    this.output = output;
    consumer =
        new KafkaConsumer<>(
            access.with(
                Map.of(
                    "group.id", "copiers-of-" + input,
                    "group.instance.id", name, // Lets a restarted copier resume promptly.
                    "session.timeout.ms", "6000",
                    "enable.auto.commit", "false",
                    "auto.offset.reset", "earliest",
                    "isolation.level", "read_committed",
                    "request.timeout.ms", "3000",
                    "max.poll.records", "200")),
            new StringDeserializer(),
            new StringDeserializer());
    producer =
        new KafkaProducer<>(
            access.with(
                Map.of(
                    "transactional.id", name + "-of-" + input,
                    "transaction.timeout.ms", "10000",
                    "request.timeout.ms", "2000",
                    "delivery.timeout.ms", "20000",
                    "linger.ms", "0")),
            new StringSerializer(),
            new StringSerializer());
    consumer.subscribe(List.of(input));
  }

  /**
   * Runs the copier. The arguments are the client properties file, the input topic, the output
   * topic and the copier's name.
   */
  public static void main(String[] arguments) throws IOException {
    ClientAccess access = ClientAccess.read(Path.of(arguments[0]));
    while (true) {
      Copier copier = new Copier(access, arguments[1], arguments[2], arguments[3]);
      try {
        copier.producer.initTransactions();
        copier.copy();
      } catch (KafkaException failure) {
        System.out.println("restarting: " + failure);
      } finally {
        copier.producer.close(Duration.ZERO);
        copier.consumer.close();
      }
    }
  }

  private void copy() {
    while (true) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
      if (!records.isEmpty()) {
        producer.beginTransaction();
        try {
          copy(records);
        } catch (KafkaException failure) {
          System.out.println("aborts: " + failure);
          producer.abortTransaction(); // After a fatal error, this fails too.
          goBack(consumer.assignment());
        }
      }
    }
  }

  private void copy(ConsumerRecords<String, String> records) {
    Map<TopicPartition, OffsetAndMetadata> read = new HashMap<>();
    for (ConsumerRecord<String, String> record : records) {
      producer.send(new ProducerRecord<>(output, record.partition(), null, record.value()));
      read.put(
          new TopicPartition(record.topic(), record.partition()),
          new OffsetAndMetadata(record.offset() + 1));
    }
    producer.sendOffsetsToTransaction(read, consumer.groupMetadata());
    commit(producer);
  }

  /** Commits the transaction, and retries after a timeout. */
  static void commit(KafkaProducer<String, String> producer) {
    while (true) {
      try {
        producer.commitTransaction();
        return;
      } catch (TimeoutException late) {
        System.out.println("retrying the commit: " + late);
      }
    }
  }

  /** Rewinds the consumer to reread the input of the aborted transaction. */
  private void goBack(Set<TopicPartition> partitions) {
    Map<TopicPartition, OffsetAndMetadata> committed = consumer.committed(partitions);
    for (TopicPartition each : partitions) {
      OffsetAndMetadata offset = committed.get(each);
      consumer.seek(each, offset == null ? 0 : offset.offset());
    }
  }
}
