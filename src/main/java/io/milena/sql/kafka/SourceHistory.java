package io.milena.sql.kafka;

import io.milena.sql.plan.Scan;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Finds out whether a source still has the records that a replay of a query needs. If the user may
 * not see whether a topic is compacted, its log is searched for gaps.
 */
public final class SourceHistory {

  private static final Duration DEFAULT_DELETE_RETENTION = Duration.ofDays(1);

  private SourceHistory() {}

  /**
   * Returns a clause that describes what a topic has lost, if anything.
   *
   * @param needed the first offset that is needed in each partition, which is 0 beyond the list
   */
  public static Optional<String> loss(
      Cluster cluster, Topic topic, Scan.Kind use, List<Long> needed) {
    String policy = cluster.config(topic).get(TopicConfig.CLEANUP_POLICY_CONFIG);
    if (use == Scan.Kind.CHANGELOG && TopicConfig.CLEANUP_POLICY_COMPACT.equals(policy)) {
      return Optional.empty(); // Only the current rows matter.
    }
    Map<TopicPartition, Long> firsts = topic.offsets(needed);
    Map<TopicPartition, Long> starts = cluster.startOffsets(topic.partitions());
    for (TopicPartition partition : topic.partitions()) {
      long start = starts.getOrDefault(partition, 0L);
      if (start > firsts.getOrDefault(partition, 0L)) {
        return Optional.of(
            "the records before offset %d of partition %d of topic '%s' were deleted"
                .formatted(start, partition.partition(), topic.name()));
      }
    }
    if (use == Scan.Kind.CHANGELOG
        || TopicConfig.CLEANUP_POLICY_DELETE.equals(policy)
        || !hasGaps(cluster, firsts)) {
      return Optional.empty();
    }
    return Optional.of(
        "compaction has removed records of topic '%s'%s"
            .formatted(
                topic.name(),
                use == Scan.Kind.LOOKUP ? ", so old records would be joined with later rows" : ""));
  }

  /** Returns whether a table can be read from its beginning at any later time. */
  public static boolean keepsAllRows(Cluster cluster, Topic table) {
    return TopicConfig.CLEANUP_POLICY_COMPACT.equals(
        cluster.config(table).get(TopicConfig.CLEANUP_POLICY_CONFIG));
  }

  /**
   * Returns whether compaction can have removed a tombstone that a reader of a table has not read.
   * That leaves no trace of its own, so only the length of the downtime shows the risk.
   *
   * @param positions the next offsets of the reader. A negative one is the beginning
   */
  public static boolean mayLackTombstones(
      Cluster cluster, Topic table, Map<TopicPartition, Long> positions, Duration downtime) {
    Map<String, String> config = cluster.config(table);
    Map<TopicPartition, Long> unread = new HashMap<>(positions);
    unread.replaceAll((_, offset) -> Math.max(0, offset));
    String retentionMs = config.get(TopicConfig.DELETE_RETENTION_MS_CONFIG);
    if (retentionMs == null) {
      return downtime.compareTo(DEFAULT_DELETE_RETENTION) > 0 && hasGaps(cluster, unread);
    }
    return Cluster.isCompacted(config)
        && downtime.toMillis() > Long.parseLong(retentionMs)
        && cluster.endOffsets(unread.keySet()).entrySet().stream()
            .anyMatch(end -> end.getValue() > unread.getOrDefault(end.getKey(), 0L));
  }

  private static boolean hasGaps(Cluster cluster, Map<TopicPartition, Long> firsts) {
    return cluster.endOffsets(firsts.keySet()).entrySet().stream()
        .anyMatch(end ->
            !LogGaps.isIntact(
                cluster, end.getKey(), firsts.getOrDefault(end.getKey(), 0L), end.getValue()));
  }
}
