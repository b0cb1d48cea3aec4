package io.milena.cli.groups;

import io.milena.broker.monitor.Backlog;
import io.milena.cli.Connection;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Finds partitions in which a group's lag consists only of transaction markers. */
final class TransactionMarkers implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(4);
  private static final Duration POLL = Duration.ofMillis(50);

  private static final Map<String, String> SETTINGS =
      Map.of(
          ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest",
          ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "10",
          ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, "4096");

  private final Connection connection;
  private @Nullable KafkaConsumer<byte[], byte[]> client;

  TransactionMarkers(Connection connection) {
    this.connection = connection;
  }

  /**
   * Returns the partitions with a small lag in which a consumer reaches the end without receiving a
   * record. A partition that the user may not read keeps its lag in offsets.
   */
  Set<TopicPartition> withoutRecords(
      Map<TopicPartition, Long> positions, Map<TopicPartition, Long> ends) {
    Set<TopicPartition> open = new HashSet<>(positions.keySet());
    open.removeIf(each ->
        !Backlog.mayBeOnlyMarkers(ends.getOrDefault(each, 0L) - positions.getOrDefault(each, 0L)));
    Set<TopicPartition> drained = new HashSet<>();
    if (open.isEmpty()) {
      return drained;
    }
    long beginNanos = System.nanoTime();
    try {
      KafkaConsumer<byte[], byte[]> consumer =
          client == null ? connection.consumer(SETTINGS) : client;
      client = consumer;
      consumer.assign(open);
      consumer.resume(open);
      open.forEach(each -> consumer.seek(each, positions.getOrDefault(each, 0L)));
      while (!open.isEmpty() && System.nanoTime() - beginNanos < TIMEOUT.toNanos()) {
        Set<TopicPartition> withRecords = consumer.poll(POLL).partitions();
        consumer.pause(withRecords);
        open.removeAll(withRecords);
        for (TopicPartition each : open) {
          if (consumer.position(each, TIMEOUT) >= ends.getOrDefault(each, 0L)) {
            drained.add(each);
          }
        }
        open.removeAll(drained);
      }
    } catch (KafkaException _) {
      // The difference of the offsets remains a valid upper bound.
    }
    return drained;
  }

  @Override
  public void close() {
    if (client != null) {
      client.close();
    }
  }
}
