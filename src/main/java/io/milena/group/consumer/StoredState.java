package io.milena.group.consumer;

import io.milena.group.GroupState;
import io.milena.group.RecordKey;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.assignor.PartitionId;
import io.milena.group.consumer.ConsumerRecords.GroupEpoch;
import io.milena.group.consumer.ConsumerRecords.ResolvedRegex;
import io.milena.group.consumer.ConsumerRecords.Target;
import io.milena.group.consumer.ConsumerRecords.TargetEpoch;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The durable state of a consumer group, which only {@link #replay} changes. Each record is applied
 * independently of all others, so their order does not matter and any of them may be missing.
 */
final class StoredState {

  /** Epoch 0 means "joining" in a heartbeat, so even an empty assignment needs a higher one. */
  static final int FIRST_EPOCH = 1;

  private static final GroupEpoch NO_GROUP_EPOCH = new GroupEpoch(FIRST_EPOCH, 0);
  private static final TargetEpoch NO_TARGET_EPOCH = new TargetEpoch(FIRST_EPOCH, 0);

  private final SortedMap<String, MemberMetadata> members = new TreeMap<>();
  private final Map<String, CurrentAssignment> assignments = new HashMap<>();
  private final Map<String, Target> targets = new HashMap<>();
  private final Map<String, ResolvedRegex> resolved = new HashMap<>();
  private GroupEpoch groupEpoch = NO_GROUP_EPOCH;
  private TargetEpoch targetEpoch = NO_TARGET_EPOCH;

  private final Map<String, String> memberIdsByInstance = new HashMap<>();
  private final Map<String, Integer> topicSubscribers = new HashMap<>();
  private final Map<String, Integer> regexSubscribers = new HashMap<>();

  /** A count, because a partition can have two holders while records are replayed. */
  private final Map<PartitionId, Integer> holders = new HashMap<>();

  private int classicMembers;
  private long changes;
  private long subscriptionChanges;

  void replay(RecordKey key, @Nullable RecordValue value) {
    changes++;
    RecordType type = key.type();
    String name = key.name();
    if (type.equals(CurrentAssignment.TYPE)) {
      countHolders(put(assignments, name, (CurrentAssignment) value), -1);
      countHolders((CurrentAssignment) value, 1);
    } else if (type.equals(MemberMetadata.TYPE)) {
      index(name, put(members, name, (MemberMetadata) value), -1);
      index(name, (MemberMetadata) value, 1);
      subscriptionChanges++;
    } else if (type.equals(Target.TYPE)) {
      put(targets, name, (Target) value);
    } else if (type.equals(ResolvedRegex.TYPE)) {
      put(resolved, name, (ResolvedRegex) value);
      subscriptionChanges++;
    } else if (type.equals(GroupEpoch.TYPE)) {
      groupEpoch = value == null ? NO_GROUP_EPOCH : (GroupEpoch) value;
    } else {
      targetEpoch = value == null ? NO_TARGET_EPOCH : (TargetEpoch) value;
    }
  }

  private static <V> @Nullable V put(Map<String, V> map, String key, @Nullable V value) {
    return value == null ? map.remove(key) : map.put(key, value);
  }

  private static <K> void count(Map<K, Integer> counts, K key, int delta) {
    counts.merge(key, delta, (before, more) -> before + more == 0 ? null : before + more);
  }

  private void countHolders(@Nullable CurrentAssignment assignment, int delta) {
    if (assignment != null) {
      assignment.assigned().keySet().forEach(partition -> count(holders, partition, delta));
      assignment.revoking().keySet().forEach(partition -> count(holders, partition, delta));
    }
  }

  private void index(String memberId, @Nullable MemberMetadata member, int delta) {
    if (member == null) {
      return;
    }
    member.topics().forEach(topic -> count(topicSubscribers, topic, delta));
    if (!member.regex().isEmpty()) {
      count(regexSubscribers, member.regex(), delta);
    }
    if (member.instanceId() != null && delta > 0) {
      memberIdsByInstance.put(member.instanceId(), memberId);
    } else if (member.instanceId() != null) {
      memberIdsByInstance.remove(member.instanceId(), memberId);
    }
    classicMembers += member.classic() == null ? 0 : delta;
  }

  /** Returns the number of records replayed. */
  long changes() {
    return changes;
  }

  /** Returns the number of replayed records that may have changed the subscribed topics. */
  long subscriptionChanges() {
    return subscriptionChanges;
  }

  GroupEpoch groupEpoch() {
    return groupEpoch;
  }

  TargetEpoch targetEpoch() {
    return targetEpoch;
  }

  /** Returns whether the group has changed since the target assignment was computed. */
  boolean isTargetStale() {
    return groupEpoch.epoch() > targetEpoch.epoch();
  }

  /** Returns the members by member ID. */
  SortedMap<String, MemberMetadata> members() {
    return Collections.unmodifiableSortedMap(members);
  }

  /** Returns the metadata of a member that is known to exist. */
  MemberMetadata member(String memberId) {
    return Objects.requireNonNull(members.get(memberId), memberId);
  }

  int classicMembers() {
    return classicMembers;
  }

  /** Returns the ID of the static member with this instance ID, or null. */
  @Nullable String memberIdOf(@Nullable String instanceId) {
    return instanceId == null ? null : memberIdsByInstance.get(instanceId);
  }

  /** Returns NONE if the member exists and, if an instance ID is given, currently holds it. */
  Errors validateMember(String memberId, @Nullable String instanceId) {
    String holder = memberIdOf(instanceId);
    if (holder != null) {
      return holder.equals(memberId) ? Errors.NONE : Errors.FENCED_INSTANCE_ID;
    }
    return instanceId == null && members.containsKey(memberId)
        ? Errors.NONE
        : Errors.UNKNOWN_MEMBER_ID;
  }

  CurrentAssignment assignment(String memberId) {
    return assignments.getOrDefault(memberId, CurrentAssignment.NONE);
  }

  boolean hasTargets() {
    return !targets.isEmpty();
  }

  boolean hasTarget(String memberId) {
    return targets.containsKey(memberId);
  }

  Set<PartitionId> target(String memberId) {
    Target target = targets.get(memberId);
    return target == null ? Set.of() : target.partitions();
  }

  boolean isHeld(PartitionId partition) {
    return holders.containsKey(partition);
  }

  /** Returns whether a member has reached the target assignment. */
  boolean isReconciled(String memberId) {
    CurrentAssignment assignment = assignment(memberId);
    return assignment.state() == CurrentAssignment.State.STABLE
        && assignment.epoch() == targetEpoch.epoch();
  }

  GroupState groupState() {
    if (members.isEmpty()) {
      return GroupState.EMPTY;
    }
    if (isTargetStale()) {
      return GroupState.ASSIGNING;
    }
    return members.keySet().stream().allMatch(this::isReconciled)
        ? GroupState.STABLE
        : GroupState.RECONCILING;
  }

  /** Returns the patterns that at least one member subscribes to. */
  Set<String> regexes() {
    return Collections.unmodifiableSet(regexSubscribers.keySet());
  }

  boolean isResolved(String regex) {
    return resolved.containsKey(regex);
  }

  /** Returns the topics that matched a pattern when it was last evaluated. */
  Set<String> topicsMatching(String regex) {
    ResolvedRegex result = resolved.get(regex);
    return result == null ? Set.of() : result.topics();
  }

  /** Returns the names of all subscribed topics, whether or not they exist. */
  Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>(topicSubscribers.keySet());
    regexes().forEach(regex -> topics.addAll(topicsMatching(regex)));
    return topics;
  }

  boolean isSubscribed(String topic) {
    return topicSubscribers.containsKey(topic)
        || regexes().stream().anyMatch(regex -> topicsMatching(regex).contains(topic));
  }

  boolean subscribes(MemberMetadata member, String topic) {
    return member.topics().contains(topic) || topicsMatching(member.regex()).contains(topic);
  }

  /** Returns the patterns that have a stored result but no subscriber. */
  List<String> unusedRegexes() {
    return resolved.keySet().stream().filter(it -> !regexes().contains(it)).sorted().toList();
  }

  /** Returns the IDs that have an assignment or a target, but are not members. */
  List<String> orphans() {
    return Stream.concat(assignments.keySet().stream(), targets.keySet().stream())
        .filter(memberId -> !members.containsKey(memberId))
        .distinct()
        .sorted()
        .toList();
  }

  void checkInvariants() {
    holders.forEach((partition, count) -> {
      if (count != 1) {
        throw new IllegalStateException(partition + " has " + count + " owners");
      }
    });
  }
}
