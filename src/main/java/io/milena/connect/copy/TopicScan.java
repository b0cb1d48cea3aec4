package io.milena.connect.copy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;

/** Reads partitions from their beginning, in steps that return quickly. */
public final class TopicScan implements AutoCloseable {

  private static final Duration POLL = Duration.ofMillis(100);

  /** It exceeds the default timeout of a transaction, which can hide the records after it. */
  private static final Duration IDLE_MAX = Duration.ofMinutes(2);

  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Map<TopicPartition, Long> ends = new HashMap<>();
  private long left = Long.MAX_VALUE;
  private long progressNanos;

  /** Takes ownership of the consumer. */
  public TopicScan(KafkaConsumer<byte[], byte[]> consumer) {
    this.consumer = consumer;
  }

  /** Makes the scan continue at least up to the given offsets, which are exclusive. */
  public void extendTo(Map<TopicPartition, Long> offsets) {
    ends.putAll(offsets);
    consumer.assign(ends.keySet());
    progressNanos = System.nanoTime();
  }

  /**
   * Returns the next records, which may be none, or null at the end.
   *
   * @throws ConnectException if the scan makes no progress for two minutes
   */
  public @Nullable ConsumerRecords<byte[], byte[]> next() {
    long before = left;
    left =
        ends.entrySet().stream()
            .mapToLong(end -> Math.max(0, end.getValue() - consumer.position(end.getKey())))
            .sum();
    if (left == 0) {
      return null;
    }
    if (left != before) {
      progressNanos = System.nanoTime();
    } else if (System.nanoTime() - progressNanos > IDLE_MAX.toNanos()) {
      throw new ConnectException(
          "timed out while reading %s. A leader may be missing, or a stopped query or producer has left a transaction open: run 'bin/milena check'"
              .formatted(ends.keySet()));
    }
    return consumer.poll(POLL);
  }

  @Override
  public void close() {
    consumer.close();
  }
}
