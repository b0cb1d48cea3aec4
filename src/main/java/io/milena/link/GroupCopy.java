package io.milena.link;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.Checksums;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of one group for one topic in both clusters.
 *
 * @param original the offsets in the cluster where the topic is written
 * @param copy the offsets in the other cluster, the destination
 * @param written the checksums of the offsets that the link may have left in the destination
 * @param isWritable whether the group has no members in the destination
 */
public record GroupCopy(
    String group,
    String topic,
    Map<TopicPartition, OffsetAndMetadata> original,
    Map<TopicPartition, OffsetAndMetadata> copy,
    List<Long> written,
    boolean isWritable) {

  /**
   * Pairs the offsets of the groups that are readable in the origin.
   *
   * @param written the stored checksums by group and topic
   */
  public static List<GroupCopy> of(
      Map<String, GroupPositions> origin,
      Map<String, GroupPositions> destination,
      Map<String, Map<String, List<Long>>> written) {
    List<GroupCopy> pairs = new ArrayList<>();
    for (String id : union(origin.keySet(), destination.keySet(), written.keySet())) {
      GroupPositions from = origin.getOrDefault(id, GroupPositions.absent(id));
      GroupPositions to = destination.getOrDefault(id, GroupPositions.absent(id));
      if (!from.isReadable() || to.status() == GroupPositions.Status.DENIED) {
        continue;
      }
      var originals = from.byTopic();
      var copies = (to.isReadable() ? to : GroupPositions.absent(id)).byTopic();
      Map<String, List<Long>> checksums = written.getOrDefault(id, Map.of());
      for (String topic : union(originals.keySet(), copies.keySet(), checksums.keySet())) {
        pairs.add(
            new GroupCopy(
                id,
                topic,
                originals.getOrDefault(topic, Map.of()),
                copies.getOrDefault(topic, Map.of()),
                checksums.getOrDefault(topic, List.of()),
                to.status() == GroupPositions.Status.EMPTY));
      }
    }
    return pairs;
  }

  private static List<String> union(Set<String> first, Set<String> second, Set<String> third) {
    return Stream.of(first, second, third).flatMap(Set::stream).distinct().sorted().toList();
  }

  /** Returns whether the link may replace the copy, because no client has committed it. */
  public boolean follows() {
    return copy.equals(original) || written.containsAll(checksums(List.of(copy)));
  }

  /** Returns the original offsets, each lowered to a limit. A negative limit omits the offset. */
  public Map<TopicPartition, OffsetAndMetadata> limitedTo(ToLongFunction<TopicPartition> limits) {
    Map<TopicPartition, OffsetAndMetadata> limited = new HashMap<>();
    original.forEach((partition, position) -> {
      long offset = Math.min(position.offset(), limits.applyAsLong(partition));
      if (offset >= 0) {
        limited.put(partition, new OffsetAndMetadata(offset, position.metadata()));
      }
    });
    return limited;
  }

  /** Returns the checksums of each state that the copy has while it is changed to a target. */
  public List<Long> checksumsOnTheWayTo(Map<TopicPartition, OffsetAndMetadata> target) {
    Map<TopicPartition, OffsetAndMetadata> beforeDeletion = new HashMap<>(copy);
    beforeDeletion.putAll(target);
    return checksums(List.of(copy, beforeDeletion, target));
  }

  /** Returns the distinct checksums of some states of a copy. An empty state needs none. */
  public static List<Long> checksums(List<Map<TopicPartition, OffsetAndMetadata>> states) {
    return states.stream()
        .filter(state -> !state.isEmpty())
        .map(GroupCopy::checksum)
        .distinct()
        .toList();
  }

  private static long checksum(Map<TopicPartition, OffsetAndMetadata> offsets) {
    CRC32C crc = new CRC32C();
    offsets.entrySet().stream()
        .sorted(Comparator.comparingInt(each -> each.getKey().partition()))
        .forEachOrdered(each -> {
          Checksums.updateInt(crc, each.getKey().partition());
          Checksums.updateLong(crc, each.getValue().offset());
          crc.update(Utils.utf8(each.getValue().metadata()));
        });
    return crc.getValue();
  }

  /** Describes the first partition that differs. There must be one. */
  public String describe(String origin, String destination) {
    TopicPartition partition =
        Stream.concat(original.keySet().stream(), copy.keySet().stream())
            .filter(each -> !Objects.equals(original.get(each), copy.get(each)))
            .min(Comparator.comparingInt(TopicPartition::partition))
            .orElseThrow();
    String from = describe(original.get(partition));
    String to = describe(copy.get(partition));
    return "the group %s has %s of %s in %s, but %s in %s"
        .formatted(
            group, from, partition, origin, to.equals(from) ? "other metadata" : to, destination);
  }

  private static String describe(@Nullable OffsetAndMetadata position) {
    return position == null ? "no offset" : "offset " + position.offset();
  }
}
