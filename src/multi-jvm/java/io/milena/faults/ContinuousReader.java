package io.milena.faults;

import io.milena.AcknowledgedRecords;
import io.milena.ClientAccess;
import io.milena.SeenRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * A standard Kafka consumer that reads a topic from the beginning during faults. It never rewinds:
 * an out-of-range offset, a log truncation below its position and a decreasing high watermark are
 * violations.
 */
public final class ContinuousReader implements AutoCloseable {

  private final List<TopicPartition> partitions = new ArrayList<>();
  private final List<SeenRecords> seen = new ArrayList<>();
  private final KafkaConsumer<String, String> consumer;
  private final Thread thread = new Thread(this::read, "reader");
  private volatile boolean stopped;

  public ContinuousReader(ClientAccess access, String topic, int partitionCount) {
    for (int i = 0; i < partitionCount; i++) {
      TopicPartition partition = new TopicPartition(topic, i);
      partitions.add(partition);
      seen.add(new SeenRecords("continuous reader of " + partition));
    }
    Properties properties = new Properties();
    properties.putAll(access.settings());
    properties.put("auto.offset.reset", "none");
    properties.put("request.timeout.ms", "2000");
    properties.putAll(ClientAccess.SHORT_BACKOFFS);
    consumer = new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    consumer.assign(partitions);
    for (TopicPartition partition : partitions) {
      consumer.seek(partition, new OffsetAndMetadata(0));
    }
    thread.start();
  }

  private void read() {
    while (!stopped) {
      try {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(100))) {
          seen.get(record.partition())
              .see(record.offset(), AcknowledgedRecords.numberOf(record.value()));
        }
        for (TopicPartition partition : partitions) {
          if (consumer.position(partition) == 0) {
            continue; // The lag would come from ListOffsets, which can overtake a buffered fetch.
          }
          OptionalLong lag = consumer.currentLag(partition);
          if (lag.isPresent()) {
            seen.get(partition.partition())
                .seeHighWatermark(consumer.position(partition) + lag.getAsLong());
          }
        }
      } catch (RetriableException passing) {
        // Brokers are expected to be unavailable during faults.
      } catch (KafkaException failure) {
        seen.forEach(records -> records.violation("the reader stopped: %s", failure));
        return;
      }
    }
  }

  /** Returns the records seen so far, by partition. */
  public List<SeenRecords> seen() {
    return List.copyOf(seen);
  }

  /** Returns the violations found so far. */
  List<String> violations() {
    return seen.stream().flatMap(records -> records.violations(Map.of(), "").stream()).toList();
  }

  /** Returns the number of records seen so far in all partitions. */
  public long count() {
    return seen.stream().mapToLong(SeenRecords::count).sum();
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
    consumer.close();
  }
}
