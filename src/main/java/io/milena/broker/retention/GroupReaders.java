package io.milena.broker.retention;

import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.monitor.GroupLag;
import io.milena.broker.monitor.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Finds the groups that have a member for a topic, or have committed offsets of it and were active
 * in it within the retention period. A member without a commit needs all records, because it may be
 * stuck at the first one.
 */
final class GroupReaders implements ReaderSource {

  @Override
  public boolean storesReadersIn(String topic) {
    return topic.equals(Topic.GROUP_METADATA_TOPIC_NAME);
  }

  @Override
  public List<Reader> readers(Query query) {
    Set<String> topics =
        query.partitions().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    List<Reader> readers = new ArrayList<>();
    for (GroupStatus whole : query.groups()) {
      GroupStatus group = whole.within(topics::contains);
      if (group.type() == GroupType.SHARE) {
        continue;
      }
      Set<String> active = activeTopics(group, query.cutoffMs());
      // A partition that a subscriber has yet to commit counts too.
      for (TopicPartition partition : GroupLag.partitions(group, query.image())) {
        CommittedOffset committed = group.committed(partition);
        if (query.partitions().contains(partition) && active.contains(partition.topic())) {
          long offset = committed == null ? 0 : Math.max(0, committed.offset());
          readers.add(new Reader(Reader.Kind.GROUP, group.groupId(), partition, offset));
        }
      }
    }
    return readers;
  }

  /** A running group can have old offsets of topics that it no longer reads. */
  private static Set<String> activeTopics(GroupStatus group, long cutoffMs) {
    Set<String> assigned =
        group.readers().keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    boolean mayReadAny =
        group.members().isEmpty()
            ? group.sinceMs() >= cutoffMs
            : group.state() != GroupState.STABLE || assigned.isEmpty();
    Stream<String> committed =
        group.offsets().entrySet().stream()
            .filter(topic ->
                mayReadAny
                    || topic.getValue().values().stream()
                        .anyMatch(offset -> offset.commitTimestampMs() >= cutoffMs))
            .map(Map.Entry::getKey);
    return Stream.concat(assigned.stream(), committed).collect(Collectors.toSet());
  }
}
