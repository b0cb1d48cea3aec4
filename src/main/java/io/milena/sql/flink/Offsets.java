package io.milena.sql.flink;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.connector.kafka.source.split.KafkaPartitionSplit;
import org.apache.kafka.common.TopicPartition;

/**
 * The offsets at which the sources of a job begin and end. They are fixed before the job starts, so
 * that a result does not depend on the time that it takes to start.
 *
 * @param starts the first offsets; other partitions are read from their beginning
 * @param ends the end offsets of a one-shot query
 */
public record Offsets(Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {

  OffsetsInitializer start() {
    return new Fixed(new HashMap<>(starts), KafkaPartitionSplit.EARLIEST_OFFSET);
  }

  OffsetsInitializer end() {
    return new Fixed(new HashMap<>(ends), 0);
  }

  /** Flink's own initializer would need a consumer group for a partition that was added later. */
  private record Fixed(Map<TopicPartition, Long> offsets, long otherwise)
      implements OffsetsInitializer {

    @Override
    public Map<TopicPartition, Long> getPartitionOffsets(
        Collection<TopicPartition> partitions, PartitionOffsetsRetriever retriever) {
      return partitions.stream()
          .collect(Collectors.toMap(each -> each, each -> offsets.getOrDefault(each, otherwise)));
    }

    @Override
    @SuppressWarnings("deprecation") // The connector's interface requires this type.
    public org.apache.kafka.clients.consumer.OffsetResetStrategy getAutoOffsetResetStrategy() {
      return org.apache.kafka.clients.consumer.OffsetResetStrategy.EARLIEST;
    }
  }
}
