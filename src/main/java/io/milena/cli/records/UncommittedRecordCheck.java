package io.milena.cli.records;

import io.milena.cli.Connection;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Warns once if printed records belong to aborted or open transactions. A Kafka consumer does not
 * reveal this, so the check reads the same offsets again with {@code read_committed}. It does so
 * only where offsets were skipped, as those of transaction markers are.
 */
final class UncommittedRecordCheck implements AutoCloseable {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(50);

  private static final Map<String, String> SETTINGS =
      Map.of(
          ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed",
          ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none",
          ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, "10");

  /** The printed records of a partition that have not been checked. */
  private static final class Printed {
    final long first;
    long last;
    long count;

    Printed(long first) {
      this.first = first;
    }
  }

  private final Connection connection;
  private final Consumer<String> warnings;
  private final Map<TopicPartition, Printed> unchecked = new HashMap<>();
  private @Nullable KafkaConsumer<byte[], byte[]> committed;
  private boolean isEnabled;

  UncommittedRecordCheck(Connection connection, Consumer<String> warnings, boolean isEnabled) {
    this.connection = connection;
    this.warnings = warnings;
    this.isEnabled = isEnabled;
  }

  void onPrinted(TopicPartition partition, long offset) {
    if (isEnabled) {
      Printed printed = unchecked.computeIfAbsent(partition, _ -> new Printed(offset));
      printed.last = offset;
      printed.count++;
    }
  }

  /**
   * Checks the partitions in which the reader has passed more offsets than it printed. Blocks.
   *
   * @param position returns the reader's next offset, or -1 if it no longer reads the partition
   */
  void check(ToLongFunction<TopicPartition> position) {
    for (var entry : Map.copyOf(unchecked).entrySet()) {
      TopicPartition partition = entry.getKey();
      Printed printed = entry.getValue();
      long next = position.applyAsLong(partition);
      if (next <= printed.last) {
        unchecked.remove(partition);
      } else if (next - printed.first > printed.count) {
        unchecked.remove(partition);
        if (hasUncommitted(partition, printed)) {
          warnings.accept(
              "the output includes records of aborted or open transactions (in %s, offsets %d to %d). Use --isolation read_committed to omit them"
                  .formatted(partition, printed.first, printed.last));
          isEnabled = false;
          unchecked.clear();
          return;
        }
      }
    }
  }

  private boolean hasUncommitted(TopicPartition partition, Printed printed) {
    if (committed == null) {
      committed = connection.consumer(SETTINGS);
    }
    Duration timeout = connection.timeout();
    long beginNanos = System.nanoTime();
    try {
      committed.assign(List.of(partition));
      committed.seek(partition, printed.first);
      long stable = committed.endOffsets(List.of(partition), timeout).getOrDefault(partition, 0L);
      if (stable <= printed.last) {
        return true;
      }
      long count = 0;
      while (committed.position(partition, timeout) <= printed.last) {
        if (System.nanoTime() - beginNanos > timeout.toNanos()) {
          return false;
        }
        count +=
            committed.poll(POLL_TIMEOUT).records(partition).stream()
                .filter(record -> record.offset() <= printed.last)
                .count();
      }
      return count < printed.count;
    } catch (KafkaException _) {
      return false; // For example, retention deleted the records. The reader reports real failures.
    }
  }

  @Override
  public void close() {
    if (committed != null) {
      committed.close();
    }
  }
}
