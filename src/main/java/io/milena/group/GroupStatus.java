package io.milena.group;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.jspecify.annotations.Nullable;

/**
 * The status of a group as last published by its coordinator. Reading it does not wake any actor.
 * Times are in milliseconds since the Unix epoch.
 *
 * @param protocolType the protocol type, such as "consumer" or "connect", or empty if the group
 *     only stores offsets
 * @param sinceMs the time of the last state change, or -1 if the group has never had members
 * @param rebalances the last {@value #REBALANCE_HISTORY_SIZE} rebalances on this coordinator,
 *     newest first
 * @param offsets the committed offsets by topic and partition
 */
public record GroupStatus(
    String groupId,
    String protocolType,
    GroupState state,
    long sinceMs,
    List<MemberStatus> members,
    List<Cause> rebalances,
    Map<String, ? extends Map<Integer, CommittedOffset>> offsets) {

  public static final int REBALANCE_HISTORY_SIZE = 5;

  /**
   * The status of a member.
   *
   * @param isAwaited whether the rebalance in progress is waiting for this member
   * @param assignment the assignment as serialized by the group leader, which must not be modified
   */
  @SuppressWarnings("ArrayRecordComponent") // opaque client bytes, never compared
  public record MemberStatus(
      String memberId, String clientId, String clientHost, boolean isAwaited, byte[] assignment) {

    /** Returns a human-readable name. */
    public String name() {
      return Member.name(clientId, clientHost);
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
        .setGroupType(ClassicGroup.TYPE);
  }

  /** Returns the committed offset of a partition, or null if there is none. */
  public @Nullable CommittedOffset committed(TopicPartition partition) {
    Map<Integer, CommittedOffset> ofTopic = offsets.get(partition.topic());
    return ofTopic == null ? null : ofTopic.get(partition.partition());
  }

  /**
   * Returns the member that each partition is assigned to. The result is empty unless this is a
   * consumer group.
   */
  public Map<TopicPartition, MemberStatus> readers() {
    Map<TopicPartition, MemberStatus> readers = new HashMap<>();
    if (protocolType.equals(Membership.CONSUMER_PROTOCOL_TYPE)) {
      members.forEach(
          member -> assigned(member).forEach(partition -> readers.put(partition, member)));
    }
    return readers;
  }

  private static List<TopicPartition> assigned(MemberStatus member) {
    try {
      return member.assignment().length == 0
          ? List.of()
          : ConsumerProtocol.deserializeAssignment(ByteBuffer.wrap(member.assignment()))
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
    return new GroupStatus(groupId, protocolType, state, sinceMs, members, rebalances, some);
  }
}
