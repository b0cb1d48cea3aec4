package io.milena.broker.group;

import io.milena.broker.group.assignor.EmbeddedProtocol;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.jspecify.annotations.Nullable;

/**
 * The status of a group as last published by its coordinator. Reading it does not wake any actor.
 * Times are in milliseconds since the Unix epoch.
 *
 * @param epoch the group epoch, or -1 for a classic group
 * @param assignmentEpoch the group epoch for which the target assignment was computed, or -1 for a
 *     classic group
 * @param protocolType the protocol type, such as "consumer" or "connect", or empty if the group
 *     only stores offsets
 * @param sinceMs the time of the last state change, or -1 if the group has never had members
 * @param rebalances the last {@value #REBALANCE_HISTORY_SIZE} rebalances on this coordinator,
 *     newest first
 * @param offsets the committed offsets by topic and partition
 * @param shareTopics the IDs of the topics for which a share group has state
 */
public record GroupStatus(
    String groupId,
    GroupType type,
    int epoch,
    int assignmentEpoch,
    String protocolType,
    GroupState state,
    long sinceMs,
    List<MemberStatus> members,
    List<Cause> rebalances,
    Map<String, ? extends Map<Integer, CommittedOffset>> offsets,
    Set<Uuid> shareTopics) {

  public static final int REBALANCE_HISTORY_SIZE = 5;

  /** The maximum number of characters of a client's text that is retained for display (KIP-800). */
  private static final int DISPLAY_LENGTH_MAX = 255;

  /** Creates the status of a group that has no share state. */
  public GroupStatus(
      String groupId,
      GroupType type,
      int epoch,
      int assignmentEpoch,
      String protocolType,
      GroupState state,
      long sinceMs,
      List<MemberStatus> members,
      List<Cause> rebalances,
      Map<String, ? extends Map<Integer, CommittedOffset>> offsets) {
    this(
        groupId,
        type,
        epoch,
        assignmentEpoch,
        protocolType,
        state,
        sinceMs,
        members,
        rebalances,
        offsets,
        Set.of());
  }

  /** Creates the status of a classic group, which does not publish its generation. */
  public GroupStatus(
      String groupId,
      String protocolType,
      GroupState state,
      long sinceMs,
      List<MemberStatus> members,
      List<Cause> rebalances,
      Map<String, ? extends Map<Integer, CommittedOffset>> offsets) {
    this(
        groupId,
        GroupType.CLASSIC,
        -1,
        -1,
        protocolType,
        state,
        sinceMs,
        members,
        rebalances,
        offsets);
  }

  /** Returns a human-readable name for a member, such as "billing-1 at 10.0.0.7". */
  public static String memberName(String clientId, String clientHost) {
    return truncate(clientId) + " at " + clientHost.substring(clientHost.indexOf('/') + 1);
  }

  /** Shortens a text from a client to the length that is retained for display. */
  public static String truncate(String text) {
    return text.substring(0, Math.min(text.length(), DISPLAY_LENGTH_MAX));
  }

  /**
   * The status of a member.
   *
   * @param isAwaited whether the rebalance in progress is waiting for this member
   * @param assignment the assignment, which must not be modified. It has the format of {@link
   *     ConsumerProtocol} unless a classic group has another protocol type.
   * @param epoch the member epoch, or -1 in a classic group
   * @param pendingRevocation the partitions that the member has been told to give up
   */
  @SuppressWarnings("ArrayRecordComponent") // opaque client bytes, never compared
  public record MemberStatus(
      String memberId,
      String clientId,
      String clientHost,
      boolean isAwaited,
      byte[] assignment,
      int epoch,
      List<TopicPartition> pendingRevocation) {

    /** Creates the status of a member of a classic group. */
    public MemberStatus(
        String memberId, String clientId, String clientHost, boolean isAwaited, byte[] assignment) {
      this(memberId, clientId, clientHost, isAwaited, assignment, -1, List.of());
    }

    /** Returns a human-readable name. */
    public String name() {
      return memberName(clientId, clientHost);
    }
  }

  /**
   * The reason why a rebalance started.
   *
   * @param what a description such as "billing-1 at 10.0.0.7 joined"
   */
  public record Cause(long atMs, String what) {}

  /** Returns the group's entry in a ListGroups response. */
  public ListedGroup listed() {
    return new ListedGroup()
        .setGroupId(groupId)
        .setProtocolType(protocolType)
        .setGroupState(state.protocolName())
        .setGroupType(type.protocolName());
  }

  /** Returns the committed offset of a partition, or null if there is none. */
  public @Nullable CommittedOffset committed(TopicPartition partition) {
    Map<Integer, CommittedOffset> ofTopic = offsets.get(partition.topic());
    return ofTopic == null ? null : ofTopic.get(partition.partition());
  }

  /**
   * Returns the member that owns each partition, including those that it is revoking. The result is
   * empty for a classic group whose members are not consumers.
   */
  public Map<TopicPartition, MemberStatus> readers() {
    Map<TopicPartition, MemberStatus> readers = new HashMap<>();
    for (MemberStatus member : members) {
      assigned(member).forEach(partition -> readers.put(partition, member));
      member.pendingRevocation().forEach(partition -> readers.put(partition, member));
    }
    return readers;
  }

  /** Returns whether the group has a position in a topic, or a member that reads it. */
  public boolean reads(String topic, Uuid topicId) {
    return offsets.containsKey(topic)
        || shareTopics.contains(topicId)
        || readers().keySet().stream().anyMatch(each -> each.topic().equals(topic));
  }

  /** Returns the partitions of a member. In a share group, other members may have them too. */
  public List<TopicPartition> assigned(MemberStatus member) {
    if (type == GroupType.CLASSIC && !protocolType.equals(ConsumerProtocol.PROTOCOL_TYPE)) {
      return List.of();
    }
    try {
      return member.assignment().length == 0
          ? List.of()
          : EmbeddedProtocol.deserializeAssignment(ByteBuffer.wrap(member.assignment()))
              .partitions();
    } catch (RuntimeException _) {
      return List.of(); // The coordinator does not validate the bytes that the leader sends.
    }
  }

  /** Returns this status with only the offsets of the matching topics. */
  public GroupStatus within(Predicate<String> topics) {
    if (offsets.keySet().stream().allMatch(topics)) {
      return this;
    }
    Map<String, Map<Integer, CommittedOffset>> some = new HashMap<>(offsets);
    some.keySet().removeIf(topics.negate());
    return new GroupStatus(
        groupId,
        type,
        epoch,
        assignmentEpoch,
        protocolType,
        state,
        sinceMs,
        members,
        rebalances,
        some,
        shareTopics);
  }

  /** Returns the sorted partition numbers of the matching topics, by topic. */
  public static Map<String, List<Integer>> byTopic(
      List<TopicPartition> partitions, Predicate<String> topics) {
    return partitions.stream()
        .filter(each -> topics.test(each.topic()))
        .sorted(Comparator.comparingInt(TopicPartition::partition))
        .collect(
            Collectors.groupingBy(
                TopicPartition::topic,
                TreeMap::new,
                Collectors.mapping(TopicPartition::partition, Collectors.toList())));
  }
}
