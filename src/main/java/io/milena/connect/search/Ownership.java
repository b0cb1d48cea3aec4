package io.milena.connect.search;

import static java.util.Objects.requireNonNull;

import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.sink.SinkTaskContext;

/**
 * Proves that a task still owns a partition. A task that was frozen or disconnected may hold
 * records that its successor has already replaced, and learns of that only at a later poll.
 *
 * <p>The proof is an offset commit that changes nothing, because the group's coordinator accepts a
 * commit only from a member of the current generation. Only the task's thread may use this class.
 */
final class Ownership {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Consumer<?, ?> consumer;
  private final Map<TopicPartition, OffsetAndMetadata> initialPositions = new HashMap<>();

  Ownership(Consumer<?, ?> consumer) {
    this.consumer = consumer;
  }

  /** Returns the consumer of a task, which Connect's API does not offer. */
  static Consumer<?, ?> consumerOf(SinkTaskContext context) {
    try {
      Field field = context.getClass().getDeclaredField("consumer");
      field.setAccessible(true);
      return (Consumer<?, ?>) field.get(context);
    } catch (ReflectiveOperationException failure) {
      throw new ConnectException("the search sink runs only in Milena's Connect worker", failure);
    }
  }

  /** Must be called when partitions are assigned, before their first records are polled. */
  void open(Collection<TopicPartition> partitions) {
    partitions.forEach(
        each -> initialPositions.put(each, new OffsetAndMetadata(consumer.position(each))));
  }

  void close(Collection<TopicPartition> partitions) {
    partitions.forEach(initialPositions::remove);
  }

  /**
   * Returns normally if no other task had taken over the partitions when this call began.
   *
   * @throws RetriableException otherwise, or if the coordinator is unavailable
   */
  void confirm(Set<TopicPartition> partitions) {
    try {
      Map<TopicPartition, OffsetAndMetadata> offsets =
          new HashMap<>(consumer.committed(partitions, TIMEOUT));
      for (TopicPartition each : partitions) {
        offsets.computeIfAbsent(each, _ -> requireNonNull(initialPositions.get(each)));
      }
      consumer.commitSync(offsets, TIMEOUT);
    } catch (KafkaException failure) {
      throw new RetriableException(
          "unable to confirm that this task still owns " + partitions, failure);
    }
  }
}
