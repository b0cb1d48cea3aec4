package io.milena.sql.kafka;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;

/**
 * A topic as one user sees it.
 *
 * @param operations the operations that the user may perform on it
 */
public record Topic(
    String name, Uuid id, int partitionCount, int replicas, Set<AclOperation> operations) {

  /** Returns all partitions. */
  public List<TopicPartition> partitions() {
    return IntStream.range(0, partitionCount).mapToObj(i -> new TopicPartition(name, i)).toList();
  }

  /** Returns the offset of each partition in a list, or 0 for those beyond its end. */
  public Map<TopicPartition, Long> offsets(List<Long> byPartition) {
    return partitions().stream()
        .collect(
            Collectors.toMap(
                each -> each,
                each ->
                    each.partition() < byPartition.size()
                        ? byPartition.get(each.partition())
                        : 0L));
  }

  /** Returns the offsets of all partitions in their order, with 0 for a missing one. */
  public List<Long> inOrder(Map<TopicPartition, Long> offsets) {
    return partitions().stream().map(each -> offsets.getOrDefault(each, 0L)).toList();
  }

  /**
   * Returns this topic if the user may perform an operation on it.
   *
   * @throws StatementException otherwise
   */
  public Topic require(AclOperation operation) {
    if (!operations.contains(operation)) {
      throw new StatementException(
          "You are not authorized to %s topic '%s'. An administrator can grant this with 'bin/milena acls add'."
              .formatted(operation, name));
    }
    return this;
  }
}
