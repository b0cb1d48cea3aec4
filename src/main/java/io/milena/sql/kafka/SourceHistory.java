package io.milena.sql.kafka;

import io.milena.sql.plan.Scan;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/** Finds out whether a source still has the records that a replay of a query needs. */
public final class SourceHistory {

  private SourceHistory() {}

  /**
   * Returns a clause that describes what a topic has lost, if anything. Compaction is unknown
   * without DescribeConfigs.
   *
   * @param needed the first offset that is needed in each partition, which is 0 beyond the list
   */
  public static Optional<String> loss(
      Cluster cluster, Topic topic, Scan.Kind use, List<Long> needed) {
    String policy = cluster.config(topic).getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "");
    if (use == Scan.Kind.CHANGELOG && policy.equals(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      return Optional.empty(); // Only the current rows matter.
    }
    Map<TopicPartition, Long> starts = cluster.startOffsets(topic.partitions());
    for (TopicPartition partition : topic.partitions()) {
      long start = starts.getOrDefault(partition, 0L);
      if (start > (partition.partition() < needed.size() ? needed.get(partition.partition()) : 0)) {
        return Optional.of(
            "the records before offset %d of partition %d of topic '%s' were deleted"
                .formatted(start, partition.partition(), topic.name()));
      }
    }
    if (use == Scan.Kind.CHANGELOG || !policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT)) {
      return Optional.empty();
    }
    try (LogGaps gaps = new LogGaps(cluster)) {
      return cluster.endOffsets(topic.partitions()).entrySet().stream()
          .filter(end -> !gaps.isIntactBefore(end.getKey(), end.getValue()))
          .findFirst()
          .map(_ ->
              "compaction has removed records of topic '%s'%s"
                  .formatted(
                      topic.name(),
                      use == Scan.Kind.LOOKUP
                          ? ", so old records would be joined with later rows"
                          : ""));
    }
  }
}
