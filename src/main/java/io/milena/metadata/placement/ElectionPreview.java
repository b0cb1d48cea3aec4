package io.milena.metadata.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.TopicPartition;

/**
 * The result that an unclean election of one partition would have now.
 *
 * @param leader the ID of the node that would lead
 * @param endOffset the end offset of that node's log
 * @param lostBefore the highest offset before which a live replica knows of committed records that
 *     the leader lacks, or 0 if there are none
 * @param isDamaged whether records before {@code endOffset} are corrupt or missing
 * @param uncompared the nodes whose logs could not be read, and may have more records
 */
public record ElectionPreview(
    TopicPartition partition,
    int leader,
    long endOffset,
    long lostBefore,
    boolean isDamaged,
    List<Integer> uncompared) {

  /**
   * Describes the election of a node.
   *
   * @param logs the summaries by node ID, including the leader's
   */
  public static ElectionPreview of(
      TopicPartition partition, int leader, List<Integer> replicas, Map<Integer, LogSummary> logs) {
    LogSummary elected = Objects.requireNonNull(logs.get(leader));
    return new ElectionPreview(
        partition,
        leader,
        elected.logEndOffset(),
        logs.values().stream()
            .map(LogSummary::committed)
            .filter(committed -> !elected.contains(committed))
            .mapToLong(LogSummary.Position::offset)
            .max()
            .orElse(0),
        elected.condition() != LogSummary.Condition.VALID,
        replicas.stream().filter(node -> !logs.containsKey(node)).sorted().toList());
  }

  /** Describes the records that would be lost, for an operator. */
  public String loss() {
    List<String> parts = new ArrayList<>();
    if (lostBefore > endOffset) {
      parts.add("at least the committed offsets %d to %d".formatted(endOffset, lostBefore - 1));
    } else if (lostBefore > 0) {
      parts.add(
          "committed records before offset %d that differ on another replica"
              .formatted(lostBefore));
    }
    if (isDamaged) {
      parts.add("the records that are corrupt or missing on node " + leader);
    }
    if (parts.isEmpty()) {
      parts.add(uncompared.isEmpty() ? "none known" : "unknown");
    }
    uncompared.forEach(node -> parts.add("node %d may have more records".formatted(node)));
    return String.join("; ", parts);
  }
}
