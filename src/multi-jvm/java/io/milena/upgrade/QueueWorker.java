package io.milena.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords;
import io.milena.ClientAccess;
import io.milena.node.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * The only member of a share group. It fails if it receives a record again after the broker has
 * confirmed its acceptance.
 */
final class QueueWorker {

  private final Set<Long> received = ConcurrentHashMap.newKeySet();
  private final Set<Long> confirmed = ConcurrentHashMap.newKeySet();

  /**
   * Starts the worker, which runs until the JVM ends.
   *
   * @param settings additional consumer settings
   */
  QueueWorker(ClientAccess access, String group, String topic, Map<String, String> settings) {
    Map<String, Object> all = access.with(settings);
    all.put("group.id", group);
    var consumer =
        new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(topic));
    Thread.ofPlatform().name(group).start(() -> work(consumer));
  }

  private void work(KafkaShareConsumer<String, String> consumer) {
    while (true) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
      for (ConsumerRecord<String, String> record : records) {
        long number = AcknowledgedRecords.numberOf(record.value());
        assertThat(confirmed.contains(number)).as("%s was already accepted", record).isFalse();
        received.add(number);
      }
      consumer
          .commitSync()
          .forEach((partition, error) -> {
            if (error.isEmpty()) {
              confirm(records, partition.topicPartition());
            }
          });
    }
  }

  private void confirm(ConsumerRecords<String, String> records, TopicPartition partition) {
    for (ConsumerRecord<String, String> record : records.records(partition)) {
      confirmed.add(AcknowledgedRecords.numberOf(record.value()));
    }
  }

  /** Waits until the worker has received the records that a partition has acknowledged so far. */
  void awaitRecords(AcknowledgedRecords load, int partition) {
    Set<Long> numbers = Set.copyOf(load.acknowledgedIn(partition).values());
    Await.until(() -> received.containsAll(numbers), "the queue delivers partition " + partition);
  }
}
