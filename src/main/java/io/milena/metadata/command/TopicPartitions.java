package io.milena.metadata.command;

import java.util.List;
import org.apache.kafka.common.Uuid;

/**
 * A subset of the partitions of one topic.
 *
 * @param partitions the zero-based partition indexes
 */
public record TopicPartitions(Uuid topicId, List<Integer> partitions) {
  public TopicPartitions {
    partitions = List.copyOf(partitions);
  }
}
