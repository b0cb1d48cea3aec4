package io.milena.broker.group;

import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Starts a group at offset 0 in the partitions that are added to a topic that it consumes or for
 * which it has offsets. Some clients commit nothing until they get a record. With {@code
 * auto.offset.reset=latest}, its members would otherwise skip the records that are produced before
 * they learn of these partitions.
 */
public final class AddedPartitions {

  private AddedPartitions() {}

  /**
   * Returns the offsets to commit.
   *
   * @param previousCounts the number of partitions that each topic had before
   * @param offsets the group's offsets by topic and partition
   * @param isConsumed whether the group's members read a topic
   */
  public static Map<TopicPartition, CommittedOffset> starts(
      Map<Uuid, Integer> previousCounts,
      Map<String, ? extends Map<Integer, CommittedOffset>> offsets,
      Predicate<String> isConsumed,
      MetadataImage image,
      long wallClockMs) {
    Map<TopicPartition, CommittedOffset> starts = new LinkedHashMap<>();
    previousCounts.forEach((topicId, previousCount) -> {
      TopicImage topic = image.topic(topicId);
      Map<Integer, CommittedOffset> committed = topic == null ? null : offsets.get(topic.name());
      if (topic == null || (committed == null && !isConsumed.test(topic.name()))) {
        return;
      }
      for (int index = previousCount; index < topic.partitions().size(); index++) {
        CommittedOffset existing = committed == null ? null : committed.get(index);
        if (existing == null || existing.isOfDeletedTopic(topic.name(), image)) {
          starts.put(
              new TopicPartition(topic.name(), index),
              new CommittedOffset(0, -1, "", wallClockMs, OptionalLong.empty(), topicId));
        }
      }
    });
    return starts;
  }
}
