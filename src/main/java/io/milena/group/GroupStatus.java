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
 * A group as its coordinator last published it: who reads this wakes no actor. Times are
 * milliseconds since 1970.
 *
 * @param protocolType "consumer", "connect" and so on; empty where it only keeps offsets
 * @param sinceMs when it came into its state; -1 if it never had members
 * @param rebalances the last {@value #REBALANCES_KEPT} under this coordinator, the newest first
 * @param offsets by topic and partition
 */
public record GroupStatus(
    String groupId,
    String protocolType,
    GroupState state,
    long sinceMs,
    List<MemberStatus> members,
    List<Cause> rebalances,
    Map<String, ? extends Map<Integer, CommittedOffset>> offsets) {

  public static final int REBALANCES_KEPT = 5;

  /**
   * @param isAwaited whether the rebalance that is under way waits for this member
   * @param assignment as the group's leader wrote it; not to be changed
   */
  @SuppressWarnings("ArrayRecordComponent") // bytes of a client; never compared
  public record MemberStatus(
      String memberId, String clientId, String clientHost, boolean isAwaited, byte[] assignment) {

    /** For people. */
    public String name() {
      return Member.name(clientId, clientHost);
    }
  }

  /**
   * Why a rebalance began.
   *
   * @param what such as "billing-1 at 10.0.0.7 joined"
   */
  public record Cause(long atMs, String what) {}

  /** The group's line of ListGroups. */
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

  /** Who reads which partition; nothing of a group that is not one of consumers. */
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
      return List.of(); // The coordinator passes on whatever bytes a leader sends.
    }
  }

  /** The same, with the offsets of some topics only. */
  public GroupStatus within(Predicate<String> topics) {
    if (offsets.keySet().stream().allMatch(topics)) {
      return this;
    }
    Map<String, Map<Integer, CommittedOffset>> some = new HashMap<>(offsets);
    some.keySet().removeIf(topics.negate());
    return new GroupStatus(groupId, protocolType, state, sinceMs, members, rebalances, some);
  }
}
