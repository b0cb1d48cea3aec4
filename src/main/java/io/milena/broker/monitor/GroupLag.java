package io.milena.broker.monitor;

import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The lag of a group over its partitions. The lag of a partition is unknown if its leader does not
 * respond, if the committed offset is beyond the log end, or if it holds records and the group has
 * no committed offset for it: only the consumer knows its position and its {@code
 * auto.offset.reset}.
 *
 * @param known the sum of the lags that are known, in offsets
 * @param unknownPartitions the number of partitions whose lag is unknown
 */
public record GroupLag(long known, int unknownPartitions) {

  public static final GroupLag ZERO = new GroupLag(0, 0);

  /**
   * Returns the lag in a partition whose leader has reported its offsets, or null if it is unknown.
   *
   * @param committed the committed offset, or null if the group has none
   * @param start the log start offset
   * @param end the high watermark
   * @param backlog what the log holds at the group's position, or null if the log was not read or
   *     the position is invalid
   */
  public static @Nullable Long of(
      @Nullable Long committed, long start, long end, @Nullable Backlog backlog) {
    if (backlog != null && backlog.records() == 0) {
      return 0L;
    }
    if (committed == null) {
      return end > start ? null : 0L;
    }
    return backlog == null && committed > end
        ? null
        : Math.max(0, end - Math.max(committed, start));
  }

  /** Adds the lag of one partition, which is null if it is unknown. */
  public GroupLag plus(@Nullable Long lag) {
    return lag == null
        ? new GroupLag(known, unknownPartitions + 1)
        : new GroupLag(known + lag, unknownPartitions);
  }

  /** Returns the whole lag, or null if a part of it is unknown. */
  public @Nullable Long total() {
    return unknownPartitions > 0 ? null : known;
  }

  /**
   * Returns the partitions that count toward a group's lag: those that are assigned or have a
   * committed offset. A subscribing group without an assignment will get every partition of its
   * topics when a member joins, so all of them count.
   *
   * @param partitionCount the number of partitions of a topic; 0 if the topic does not exist
   */
  public static Set<TopicPartition> partitions(
      String protocolType,
      Collection<TopicPartition> assigned,
      Collection<TopicPartition> committed,
      ToIntFunction<String> partitionCount) {
    Set<TopicPartition> partitions = new HashSet<>(committed);
    partitions.addAll(assigned);
    boolean subscribes =
        protocolType.equals(ConsumerProtocol.PROTOCOL_TYPE)
            || protocolType.equals(GroupType.STREAMS.protocolName());
    if (assigned.isEmpty() && subscribes) {
      for (String topic : committed.stream().map(TopicPartition::topic).distinct().toList()) {
        for (int number = partitionCount.applyAsInt(topic) - 1; number >= 0; number--) {
          partitions.add(new TopicPartition(topic, number));
        }
      }
    }
    return partitions;
  }

  /** Returns the partitions that count toward the lag of a group that a coordinator reported. */
  public static Set<TopicPartition> partitions(GroupStatus group, MetadataImage image) {
    if (group.type() == GroupType.SHARE) {
      return group.shareTopics().stream()
          .flatMap(id -> Stream.ofNullable(image.topic(id)))
          .flatMap(topic ->
              topic.partitions().stream()
                  .map(each -> new TopicPartition(topic.name(), each.partition())))
          .collect(Collectors.toSet());
    }
    return partitions(
        group.protocolType(),
        group.readers().keySet(),
        GroupDiagnosis.positions(group).map(Backlog.Position::partition).toList(),
        topic -> partitionCount(image, topic));
  }

  /** Returns the number of partitions of a topic, or 0 if it does not exist. */
  public static int partitionCount(MetadataImage image, String name) {
    TopicImage topic = image.topic(name);
    return topic == null ? 0 : topic.partitions().size();
  }
}
