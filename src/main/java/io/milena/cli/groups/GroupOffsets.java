package io.milena.cli.groups;

import io.milena.cli.Failures;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

/** Offset lookups shared by the {@code groups} commands. */
final class GroupOffsets {

  private GroupOffsets() {}

  /** Returns the group's committed offsets. Partitions without a committed offset are omitted. */
  static Map<TopicPartition, OffsetAndMetadata> committed(Admin admin, String group) {
    Map<TopicPartition, OffsetAndMetadata> committed =
        new HashMap<>(
            Failures.await(
                admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata(),
                "read the offsets of group '" + group + "'"));
    committed.values().removeIf(offset -> offset == null);
    return committed;
  }

  /** Returns the offset that matches {@code spec} in each partition, or -1 if there is none. */
  static Map<TopicPartition, Long> offsets(
      Admin admin, Collection<TopicPartition> partitions, OffsetSpec spec) {
    Map<TopicPartition, OffsetSpec> query = HashMap.newHashMap(partitions.size());
    partitions.forEach(partition -> query.put(partition, spec));
    Map<TopicPartition, Long> offsets = HashMap.newHashMap(partitions.size());
    Failures.await(admin.listOffsets(query).all(), "read the partitions' offsets")
        .forEach((partition, info) -> offsets.put(partition, info.offset()));
    return offsets;
  }
}
