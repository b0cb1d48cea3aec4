package io.milena.connect.copy.sink;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** Finds the records that a sink has not processed yet. */
public final class Backlog {

  private static final Duration WAIT = Duration.ofSeconds(3);
  private static final Duration POLL = Duration.ofMillis(100);

  private Backlog() {}

  /** Returns whether a sink with these settings reads a topic. */
  public static Predicate<String> isReadBy(Map<String, String> sink) {
    List<String> topics = Pipeline.items(sink, "topics");
    Pattern pattern = Pattern.compile(sink.getOrDefault("topics.regex", ""));
    return topic -> topics.contains(topic) || pattern.matcher(topic).matches();
  }

  /** Creates a consumer for {@link #first}. It reads the group's offsets, but does not join it. */
  public static KafkaConsumer<byte[], byte[]> consumer(
      WorkerRuntime worker, Map<String, String> sink) {
    return worker.consumer(
        sink,
        Map.of(
            ConsumerConfig.GROUP_ID_CONFIG,
            ConnectorSettings.consumerGroup(sink),
            ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG,
            "16384",
            ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG,
            "10000"));
  }

  /**
   * Returns the first record of each partition after the sink's committed offset. Offsets alone do
   * not show whether there is one, because transaction markers have offsets too.
   */
  public static List<ConsumerRecord<byte[], byte[]>> first(
      KafkaConsumer<byte[], byte[]> consumer, Map<String, String> sink) {
    consumer.assign(List.of());
    consumer.assign(WorkerRuntime.partitions(consumer, isReadBy(sink)));
    Map<TopicPartition, Long> open = new HashMap<>(consumer.endOffsets(consumer.assignment()));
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
}
