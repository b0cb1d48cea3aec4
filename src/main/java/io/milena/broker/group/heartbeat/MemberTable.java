package io.milena.broker.group.heartbeat;

import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.MemberRecords.Current;
import io.milena.broker.group.heartbeat.MemberRecords.Target;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The durable members and assignments of a group, which only {@link #replay} changes. Each record
 * is applied independently of all others, so their order does not matter and any of them may be
 * missing.
 *
 * @param <M> the record that describes a member
 * @param <T> the unit of assignment
 */
public abstract class MemberTable<M extends Member, T> {

  /** Epoch 0 means "joining" in a heartbeat, so even an empty assignment needs a higher one. */
  public static final int FIRST_EPOCH = 1;

  private static final short FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH = 9;

  private final SortedMap<String, M> members = new TreeMap<>();
  private final Map<String, CurrentAssignment<T>> assignments = new HashMap<>();
  private final Map<String, Set<T>> targets = new HashMap<>();
  private TargetEpoch targetEpoch = TargetEpoch.NONE;

  private final Map<String, String> memberIdsByInstance = new HashMap<>();

  /** A count, because a partition can have two holders while records are replayed. */
  private final Map<T, Integer> holders = new HashMap<>();

  private final MemberRecords<T> records;
  private long changes;

  protected MemberTable(MemberRecords<T> records) {
    this.records = records;
  }

  // ---- records

  final MemberRecords<T> records() {
    return records;
  }

  /** Applies a record. A null value is a tombstone. */
  @SuppressWarnings("unchecked") // The type of a record determines the class of its value.
  final void replay(RecordKey key, @Nullable RecordValue value) {
    changes++;
    if (key.type().equals(records.current())) {
      CurrentAssignment<T> assignment = value == null ? null : ((Current<T>) value).assignment();
      countHolders(put(assignments, key.name(), assignment), -1);
      countHolders(assignment, 1);
    } else if (key.type().equals(records.target())) {
      put(targets, key.name(), value == null ? null : ((Target<T>) value).partitions());
    } else if (key.type().equals(records.targetEpoch())) {
      targetEpoch = value == null ? TargetEpoch.NONE : (TargetEpoch) value;
    } else {
      apply(key.type(), key.name(), value);
    }
  }

  /** Applies a record that is not an assignment. It passes members on to {@link #putMember}. */
  protected abstract void apply(RecordType type, String name, @Nullable RecordValue value);

  /** Adds, replaces or removes a member, and returns its previous record. */
  protected final @Nullable M putMember(String memberId, @Nullable M member) {
    M previous = put(members, memberId, member);
    if (previous != null && previous.instanceId() != null) {
      memberIdsByInstance.remove(previous.instanceId(), memberId);
    }
    if (member != null && member.instanceId() != null) {
      memberIdsByInstance.put(member.instanceId(), memberId);
    }
    return previous;
  }

  private static <V> @Nullable V put(Map<String, V> map, String key, @Nullable V value) {
    return value == null ? map.remove(key) : map.put(key, value);
  }

  /** Changes a count, and removes it when it reaches 0. */
  protected static <K> void count(Map<K, Integer> counts, K key, int delta) {
    counts.merge(key, delta, (before, more) -> before + more == 0 ? null : before + more);
  }

  private void countHolders(@Nullable CurrentAssignment<T> assignment, int delta) {
    if (assignment != null) {
      assignment.assigned().keySet().forEach(partition -> count(holders, partition, delta));
      assignment.revoking().keySet().forEach(partition -> count(holders, partition, delta));
    }
  }

  /** Returns the number of records replayed. */
  public final long changes() {
    return changes;
  }

  // ---- the group

  /** Returns the group epoch. */
  public abstract int epoch();

  public final TargetEpoch targetEpoch() {
    return targetEpoch;
  }

  /** Returns whether the group has changed since the target assignment was computed. */
  public final boolean isTargetStale() {
    return epoch() > targetEpoch.epoch();
  }

  public GroupState groupState() {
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

  // ---- members

  /** Returns the members by member ID. */
  public final SortedMap<String, M> members() {
    return Collections.unmodifiableSortedMap(members);
  }

  /** Returns the metadata of a member that is known to exist. */
  public final M member(String memberId) {
    return Objects.requireNonNull(members.get(memberId), memberId);
  }

  /** Returns the ID of the static member with this instance ID, or null. */
  public final @Nullable String memberIdOf(@Nullable String instanceId) {
    return instanceId == null ? null : memberIdsByInstance.get(instanceId);
  }

  /** Returns NONE if the member exists and, if an instance ID is given, currently holds it. */
  public final Errors validateMember(String memberId, @Nullable String instanceId) {
    String holder = memberIdOf(instanceId);
    if (holder != null) {
      return holder.equals(memberId) ? Errors.NONE : Errors.FENCED_INSTANCE_ID;
    }
    return instanceId == null && members.containsKey(memberId)
        ? Errors.NONE
        : Errors.UNKNOWN_MEMBER_ID;
  }

  /** Throws the error of {@link #validateMember}, if there is one, with an explanation. */
  public final void checkMember(String groupId, String memberId, @Nullable String instanceId) {
    Errors error = validateMember(memberId, instanceId);
    if (instanceId != null && error == Errors.FENCED_INSTANCE_ID) {
      throw error.exception(
          "Another member has taken over the instance ID %s."
              .formatted(GroupStatus.truncate(instanceId)));
    }
    if (error != Errors.NONE) {
      throw error.exception(
          "Member %s is not a member of group %s."
              .formatted(GroupStatus.truncate(memberId), groupId));
    }
  }

  /**
   * Throws FENCED_MEMBER_EPOCH unless the member has its current epoch or missed one response.
   *
   * @param owned the partitions that the member reports, or null if it did not report them
   */
  public final void checkEpoch(String memberId, int memberEpoch, @Nullable Set<T> owned) {
    CurrentAssignment<T> current = assignment(memberId);
    boolean hasMissedResponse =
        memberEpoch == current.previousEpoch()
            && (owned == null || owned.stream().allMatch(current::holds));
    if (memberEpoch != current.epoch() && !hasMissedResponse) {
      throw Errors.FENCED_MEMBER_EPOCH.exception(
          ("The %s group member has a %s member epoch (%d) than the one known by the group"
                  + " coordinator (%d). The member must abandon all its partitions and rejoin.")
              .formatted(
                  records.member().owner().protocolName(),
                  memberEpoch > current.epoch() ? "greater" : "smaller",
                  memberEpoch,
                  current.epoch()));
    }
  }

  // ---- assignments

  public final CurrentAssignment<T> assignment(String memberId) {
    CurrentAssignment<T> assignment = assignments.get(memberId);
    return assignment == null ? CurrentAssignment.none() : assignment;
  }

  final boolean hasTargets() {
    return !targets.isEmpty();
  }

  public final boolean hasTarget(String memberId) {
    return targets.containsKey(memberId);
  }

  public final Set<T> target(String memberId) {
    return targets.getOrDefault(memberId, Set.of());
  }

  public final boolean isHeld(T partition) {
    return holders.containsKey(partition);
  }

  /** Returns whether a member has reached the target assignment. */
  public final boolean isReconciled(String memberId) {
    CurrentAssignment<T> assignment = assignment(memberId);
    return assignment.state() == CurrentAssignment.State.STABLE
        && assignment.epoch() == targetEpoch.epoch();
  }

  /** Returns whether the rebalance is waiting for this member to revoke partitions. */
  public final boolean isAwaited(String memberId) {
    CurrentAssignment<T> current = assignment(memberId);
    return !current.revoking().isEmpty()
        || (!isTargetStale() && !target(memberId).containsAll(current.assigned().keySet()));
  }

  /** Returns the IDs that have an assignment or a target, but are not members. */
  final List<String> orphans() {
    return Stream.concat(assignments.keySet().stream(), targets.keySet().stream())
        .filter(memberId -> !members.containsKey(memberId))
        .distinct()
        .sorted()
        .toList();
  }

  /** Throws {@link IllegalStateException} if a matching partition has two holders. For tests. */
  public final void checkSingleHolders(Predicate<T> isExclusive) {
    holders.forEach((partition, count) -> {
      if (count != 1 && isExclusive.test(partition)) {
        throw new IllegalStateException(partition + " has " + count + " owners");
      }
    });
  }

  // ---- offsets

  /**
   * Accepts the member's current epoch, and an earlier one for partitions that it has held since
   * then (KIP-1251). A commit therefore does not fail merely because it raced with a heartbeat.
   *
   * @param isClassic whether the sender is a member that uses the classic protocol
   * @param unitOf returns the unit of assignment that a topic's partition belongs to
   */
  public final Errors validateCommit(
      CommitOffsets request,
      boolean isClassic,
      BiFunction<OffsetCommitRequestTopic, Integer, T> unitOf) {
    OffsetCommitRequestData data = request.data();
    int epoch = data.generationIdOrMemberEpoch();
    if ((epoch < 0 && members.isEmpty()) || (request.isTransactional() && request.isAnonymous())) {
      return Errors.NONE; // An administrator, a simple consumer or an older transactional client.
    }
    Errors error = validateMember(data.memberId(), data.groupInstanceId());
    if (error != Errors.NONE) {
      return error;
    }
    if (!isClassic
        && !request.isTransactional()
        && request.version() < FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH) {
      return Errors.UNSUPPORTED_VERSION;
    }
    CurrentAssignment<T> current = assignment(data.memberId());
    boolean isValid =
        epoch >= 0
            && (epoch == current.epoch()
                || (epoch < current.epoch() && hasHeldAll(current, data, unitOf)));
    if (isValid) {
      return Errors.NONE;
    }
    return isClassic ? Errors.ILLEGAL_GENERATION : Errors.STALE_MEMBER_EPOCH;
  }

  private static <T> boolean hasHeldAll(
      CurrentAssignment<T> current,
      OffsetCommitRequestData data,
      BiFunction<OffsetCommitRequestTopic, Integer, T> unitOf) {
    return data.topics().stream()
        .flatMap(topic ->
            topic.partitions().stream().map(it -> unitOf.apply(topic, it.partitionIndex())))
        .allMatch(unit -> current.hasHeldSince(unit, data.generationIdOrMemberEpoch()));
  }

  /**
   * Unlike Kafka, accepts earlier epochs of a member. Reading offsets is harmless, and some clients
   * react to STALE_MEMBER_EPOCH by resetting their position.
   */
  final Errors validateFetch(FetchOffsets request) {
    String memberId = Objects.requireNonNullElse(request.data().memberId(), "");
    int epoch = request.data().memberEpoch();
    if (memberId.isEmpty() && epoch < 0) {
      return Errors.NONE;
    }
    if (!members.containsKey(memberId)) {
      return Errors.UNKNOWN_MEMBER_ID;
    }
    return epoch <= assignment(memberId).epoch() ? Errors.NONE : Errors.STALE_MEMBER_EPOCH;
  }
}
