package io.milena.metadata.balance;

import java.util.List;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * The progress of a batch of partitions that Milena is moving.
 *
 * @param bytesLeft the bytes that remain to be copied
 * @param leader the node from which they are copied, or -1 if there is no leader
 * @param receivers the nodes that receive new replicas
 * @param incomplete the partitions that have yet to be copied; at least one
 * @param corrupt the partitions whose leader has corruption that it could not repair
 */
public record RunningMove(
    long bytesLeft,
    int leader,
    List<Integer> receivers,
    List<TopicPartition> incomplete,
    List<TopicPartition> corrupt) {

  /** The maximum number of partitions that a description names. */
  private static final int NAMED_MAX = 5;

  /** Names the partitions that keep the batch from completing, and their nodes. */
  String describe() {
    List<TopicPartition> partitions = corrupt.isEmpty() ? incomplete : corrupt;
    return "%s%s %s to node(s) %s%s"
        .formatted(
            partitions.stream()
                .limit(NAMED_MAX)
                .map(TopicPartition::toString)
                .collect(Collectors.joining(", ")),
            partitions.size() > NAMED_MAX ? " and others" : "",
            leader < 0 ? "without a leader" : "from node " + leader,
            receivers,
            corrupt.isEmpty() ? "" : " (corrupt on node " + leader + ")");
  }
}
