package io.milena.common;

import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;

/** Reads a range of existing records from a partition. */
public final class Ranges {

  private static final Duration POLL = Duration.ofMillis(100);
  private static final int IDLE_POLLS_MAX = 150;

  private Ranges() {}

  /**
   * Passes the records from {@code start} (inclusive) to {@code end} (exclusive) to an action. The
   * consumer is reassigned to the partition.
   *
   * @throws TimeoutException if there is no progress for 15 seconds
   */
  public static void read(
      KafkaConsumer<byte[], byte[]> consumer,
      TopicPartition partition,
      long start,
      long end,
      Consumer<ConsumerRecord<byte[], byte[]>> action) {
    consumer.assign(List.of(partition));
    consumer.seek(partition, start);
    int idlePolls = 0;
    for (long position = start; position < end; position = consumer.position(partition)) {
      consumer.poll(POLL).records(partition).stream()
          .filter(record -> record.offset() < end)
          .forEach(action);
      idlePolls = consumer.position(partition) == position ? idlePolls + 1 : 0;
      if (idlePolls > IDLE_POLLS_MAX) {
        throw new TimeoutException("reading " + partition);
      }
    }
  }
}
