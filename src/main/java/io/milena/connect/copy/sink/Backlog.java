package io.milena.connect.copy.sink;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Finds the records that a sink has not processed yet. It does not join the sink's group. */
public final class Backlog implements AutoCloseable {

  private static final Duration WAIT = Duration.ofSeconds(3);
  private static final Duration POLL = Duration.ofMillis(100);

  private final Predicate<String> isRead;
  private final KafkaConsumer<byte[], byte[]> committed;
  private final KafkaConsumer<byte[], byte[]> uncommitted;

  /**
   * The records that a sink has yet to process.
   *
   * @param first the first record of each partition after the sink's committed offset. Offsets
   *     alone do not show whether there is one, because transaction markers have offsets too.
   * @param hidden the first record of each open transaction that the sink has reached
   * @param topics the sink's topics that have had records
   */
  public record View(
      List<ConsumerRecord<byte[], byte[]>> first,
      List<ConsumerRecord<byte[], byte[]>> hidden,
      Set<String> topics) {}

  /** Creates the consumers for a sink with these settings. */
  public Backlog(WorkerRuntime worker, Map<String, String> sink) {
    isRead = isReadBy(sink);
    committed = consumer(worker, sink, "read_committed");
    uncommitted = consumer(worker, sink, "read_uncommitted");
  }

  /** Returns whether a sink with these settings reads a topic. */
  public static Predicate<String> isReadBy(Map<String, String> sink) {
    List<String> topics = Pipeline.items(sink, "topics");
    Pattern pattern = Pattern.compile(sink.getOrDefault("topics.regex", ""));
    return topic -> topics.contains(topic) || pattern.matcher(topic).matches();
  }

  private static KafkaConsumer<byte[], byte[]> consumer(
      WorkerRuntime worker, Map<String, String> sink, String isolation) {
    return worker.consumer(
        sink,
        Map.of(
            ConsumerConfig.GROUP_ID_CONFIG,
            ConnectorSettings.consumerGroup(sink),
            ConsumerConfig.ISOLATION_LEVEL_CONFIG,
            isolation,
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
            "16384",
            ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            "10000"));
  }

  /** Reads the current backlog. */
  public View read() {
    List<TopicPartition> partitions = WorkerRuntime.partitions(committed, isRead);
    committed.assign(List.of());
    committed.assign(partitions);
    // In this order, a stable offset below the end shows a transaction and not a new record.
    Map<TopicPartition, Long> ends = uncommitted.endOffsets(partitions);
    Map<TopicPartition, Long> stable = committed.endOffsets(partitions);
    List<ConsumerRecord<byte[], byte[]>> first = firstBefore(stable, committed);
    Map<TopicPartition, Long> reached = new HashMap<>(stable);
    first.forEach(record -> reached.remove(new TopicPartition(record.topic(), record.partition())));
    reached
        .entrySet()
        .removeIf(each ->
            committed.position(each.getKey()) != each.getValue()
                || each.getValue() >= ends.getOrDefault(each.getKey(), 0L));
    uncommitted.assign(List.of());
    uncommitted.assign(reached.keySet());
    reached.forEach(uncommitted::seek);
    return new View(
        first,
        firstBefore(ends, uncommitted),
        partitions.stream()
            .filter(partition -> ends.getOrDefault(partition, 0L) > 0)
            .map(TopicPartition::topic)
            .collect(Collectors.toSet()));
  }

  private static List<ConsumerRecord<byte[], byte[]>> firstBefore(
      Map<TopicPartition, Long> ends, KafkaConsumer<byte[], byte[]> consumer) {
    Map<TopicPartition, Long> open = new HashMap<>(ends);
    open.keySet().retainAll(consumer.assignment());
    List<ConsumerRecord<byte[], byte[]>> first = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + WAIT.toNanos();
    while (true) {
      open.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
      if (open.isEmpty() || System.nanoTime() - deadlineNanos > 0) {
        return first;
      }
      ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
      consumer.pause(records.partitions());
      for (TopicPartition partition : records.partitions()) {
        first.add(records.records(partition).getFirst());
        open.remove(partition);
      }
    }
  }

  @Override
  public void close() {
    try (KafkaConsumer<?, ?> _ = committed) {
      uncommitted.close();
    }
  }
}
