package io.milena.broker.group.heartbeat;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.AddedPartitions;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.RebalanceHistory;
import io.milena.metadata.config.group.MembershipConfig;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData.MemberIdentity;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData.MemberResponse;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Changes a group in the three stages of KIP-848: a change of members or topics increments the
 * group epoch, the target assignment is computed for that epoch, and each member is reconciled with
 * its target. A subclass decides which changes matter and computes the assignments.
 *
 * @param <M> the record that describes a member
 * @param <T> the unit of assignment
 */
public abstract class AbstractRebalancer<M extends Member, T> {

  /** Bounds the memory of a group, since the default maximum number of members does not. */
  private static final long STORED_BYTES_MAX = 64L * 1024 * 1024;

  /** A string in a record key is limited to 32,767 bytes, and a char takes up to 3 in UTF-8. */
  private static final int MEMBER_ID_LENGTH_MAX = Short.MAX_VALUE / 3;

  private final GroupContext context;
  private final MemberTable<M, T> state;
  private final Sessions sessions;
  private final MemberRecords<T> records;
  private final RebalanceHistory history = new RebalanceHistory();

  /** The partition counts that the target assignment covers, or empty if they are unknown. */
  private Map<Uuid, Integer> assignedCounts = Map.of();

  /** The change that requires a new group epoch, or null if there is none. */
  private @Nullable String cause;

  private boolean isRebalancing;
  private boolean isRepaired;

  private GroupState groupState = GroupState.EMPTY;
  private long groupStateSinceMs = -1;
  private long groupStateVersion = -1;

  protected AbstractRebalancer(GroupContext context, MemberTable<M, T> state, Sessions sessions) {
    this.context = context;
    this.state = state;
    this.sessions = sessions;
    this.records = state.records();
  }

  /** Returns the current settings of this type of group. */
  protected abstract MembershipConfig config();

  /** Starts the timeouts of the members after a load. */
  final void resume(Moment now) {
    for (String memberId : state.members().keySet()) {
      renewSession(memberId, now);
      restartRevocationTimeout(memberId, now);
    }
    groupState = state.groupState();
    long assignedAtMs = state.targetEpoch().timestampMs();
    groupStateSinceMs = assignedAtMs > 0 ? assignedAtMs : now.wallClockMs();
  }

  // ---- the state of the group

  public final GroupState groupState() {
    return groupState;
  }

  /** Returns the wall-clock time at which the group entered its state. */
  public final long groupStateSinceMs() {
    return groupStateSinceMs;
  }

  /** Updates the state at the end of a step, and returns whether any record has changed. */
  final boolean updateGroupState(Moment now) {
    if (groupStateVersion == state.changes()) {
      return false;
    }
    groupStateVersion = state.changes();
    GroupState updated = state.groupState();
    if (updated != groupState) {
      groupState = updated;
      groupStateSinceMs = now.wallClockMs();
    }
    if (updated == GroupState.STABLE || updated == GroupState.EMPTY) {
      isRebalancing = false; // The next change starts a new rebalance.
    }
    return true;
  }

  final List<GroupStatus.Cause> causes() {
    return history.causes();
  }

  // ---- members

  /** Throws an {@link ApiException} if the group cannot store this member. */
  public final void checkCapacity(String memberId, M member) {
    M stored = state.members().get(memberId);
    if (memberId.length() > MEMBER_ID_LENGTH_MAX) {
      throw Errors.INVALID_REQUEST.exception(
          "MemberId can't be longer than " + MEMBER_ID_LENGTH_MAX + " characters.");
    }
    String type = records.member().owner().protocolName();
    int maxSize = config().maxSize();
    boolean isNew = stored == null && state.memberIdOf(member.instanceId()) == null;
    if (isNew && state.members().size() >= maxSize) {
      throw Errors.GROUP_MAX_SIZE_REACHED.exception(
          "The %s group has reached its maximum capacity of %d members. Raise group.%s.max.size."
              .formatted(type, maxSize, type));
    }
    if (context.storedBytes() > STORED_BYTES_MAX && !member.equals(stored)) {
      throw Errors.GROUP_MAX_SIZE_REACHED.exception(
          "The members and assignments of the %s group exceed %d bytes. Split the group."
              .formatted(type, STORED_BYTES_MAX));
    }
  }

  /** Gives a joining static member the partitions of its predecessor, provided that it has left. */
  public final void takeOverInstance(String memberId, @Nullable String instanceId, Moment now) {
    String holder = state.memberIdOf(instanceId);
    if (instanceId == null || holder == null) {
      return;
    }
    if (isReplaceable(holder)) {
      replace(holder, memberId);
    } else if (!holder.equals(memberId)) {
      throw Errors.UNRELEASED_INSTANCE_ID.exception(
          ("The instance ID %s is in use by member %s (%s). Stop that member, or if it has died,"
                  + " retry when its session expires in %d ms.")
              .formatted(
                  GroupStatus.truncate(instanceId),
                  GroupStatus.truncate(holder),
                  state.member(holder).name(),
                  sessions.expiresInMs(holder, now)));
    }
  }

  /** Returns whether another member may take over the instance ID of this one. */
  protected boolean isReplaceable(String memberId) {
    return state.assignment(memberId).isAway();
  }

  /** Passes the partitions of a static member to its successor without a rebalance (KIP-345). */
  public final void replace(String memberId, String successorId) {
    if (!successorId.equals(memberId) && state.members().containsKey(successorId)) {
      remove(successorId, "changed its group.instance.id");
    }
    M member = state.member(memberId);
    Set<T> target = state.target(memberId);
    CurrentAssignment<T> assignment = state.assignment(memberId).handedOver(0);
    deleteRecords(memberId);
    context.write(records.member().key(successorId), member);
    context.write(records.target().key(successorId), records.targetValue(target));
    writeAssignment(successorId, assignment);
  }

  /** Handles a heartbeat with a negative epoch. A static member may keep its partitions. */
  public final void leave(String memberId, int memberEpoch, Moment now) {
    if (memberEpoch == CurrentAssignment.AWAY_EPOCH) {
      writeAssignment(memberId, state.assignment(memberId).handedOver(memberEpoch));
      sessions.remove(memberId);
      renewSession(memberId, now);
    } else {
      remove(memberId, "left");
      updateGroupEpoch(now);
    }
  }

  /** Handles LeaveGroup, with which an administrator can remove members of any protocol. */
  public final LeaveGroupResponseData removeAll(LeaveGroupRequestData data, Moment now) {
    LeaveGroupResponseData response = new LeaveGroupResponseData();
    for (MemberIdentity leaving : data.members()) {
      String holder = state.memberIdOf(leaving.groupInstanceId());
      String memberId =
          leaving.memberId().isEmpty() && holder != null ? holder : leaving.memberId();
      Errors error = state.validateMember(memberId, leaving.groupInstanceId());
      if (error == Errors.NONE) {
        String reason = Objects.requireNonNullElse(leaving.reason(), "");
        remove(memberId, reason.isEmpty() ? "left" : "left (" + GroupStatus.truncate(reason) + ")");
      }
      response
          .members()
          .add(
              new MemberResponse()
                  .setMemberId(leaving.memberId())
                  .setGroupInstanceId(leaving.groupInstanceId())
                  .setErrorCode(error.code()));
    }
    updateGroupEpoch(now);
    return response;
  }

  /** Returns the monotonic time at which {@link #removeExpired} may have work to do. */
  final long wakeAtMs() {
    return sessions.wakeAtMs();
  }

  /** Removes the members that have missed a deadline, and returns whether there were any. */
  final boolean removeExpired(Moment now) {
    Map<String, String> expired = sessions.expired(now);
    if (expired.isEmpty()) {
      return false;
    }
    expired.forEach(this::remove);
    updateGroupEpoch(now);
    return true;
  }

  /**
   * Removes a member and releases its partitions.
   *
   * @param action the end of a sentence about the member, such as "left"
   */
  private void remove(String memberId, String action) {
    cause = state.member(memberId).name() + " " + action;
    deleteRecords(memberId);
  }

  private void deleteRecords(String memberId) {
    context.delete(records.current().key(memberId));
    context.delete(records.target().key(memberId));
    context.delete(records.member().key(memberId));
    sessions.remove(memberId);
  }

  public final void renewSession(String memberId, Moment now) {
    sessions.renew(memberId, sessionTimeoutMs(state.member(memberId)), now);
  }

  protected int sessionTimeoutMs(M member) {
    return config().sessionTimeoutMs();
  }

  // ---- the group epoch

  /** Increments the group epoch if anything that the assignment depends on has changed. */
  public abstract void updateGroupEpoch(Moment now);

  /** Notes a change that requires a new group epoch, such as "billing-1 at 10.0.0.7 joined". */
  protected final void requireRebalance(String change) {
    cause = change;
  }

  protected final boolean isRebalanceRequired() {
    return cause != null;
  }

  /**
   * Adds a new group epoch to the history.
   *
   * @param defaultCause the cause if {@link #requireRebalance} was not called
   */
  protected final void startRebalance(String defaultCause, Moment now) {
    String what = Objects.requireNonNullElse(cause, defaultCause);
    if (isRebalancing) {
      history.amend(what, now);
    } else {
      history.add(context, what, now);
    }
    isRebalancing = true;
    cause = null;
  }

  /**
   * Returns the highest epoch in any record. The first call requires a rebalance if the loaded
   * records are incomplete.
   */
  protected final int repairedEpoch() {
    if (isRepaired) {
      return state.epoch();
    }
    isRepaired = true;
    List<String> orphans = state.orphans();
    orphans.forEach(this::deleteRecords);
    int targetEpoch = state.targetEpoch().epoch();
    int epoch = Math.max(state.epoch(), targetEpoch);
    boolean isIncomplete = !orphans.isEmpty() || epoch > state.epoch();
    for (String memberId : state.members().keySet()) {
      int memberEpoch = state.assignment(memberId).epoch();
      epoch = Math.max(epoch, memberEpoch);
      isIncomplete |= memberEpoch > targetEpoch || !state.hasTarget(memberId);
    }
    if (isIncomplete && cause == null) {
      cause = "the coordinator took over an incomplete assignment";
    }
    return epoch;
  }

  // ---- the target assignment

  /** Returns the time until the assignment interval has passed, or 0 if it has. */
  protected final long assignmentDueInMs(Moment now) {
    long ageMs = now.wallClockMs() - state.targetEpoch().timestampMs();
    // The age is negative if the clock was set back, or differs from the previous coordinator's.
    return !state.hasTargets() || ageMs < 0
        ? 0
        : Math.max(0, config().assignmentIntervalMs() - ageMs);
  }

  /** Notes the partition counts of the consumed topics while the group epoch is unchanged. */
  protected final void notePartitionCounts(Map<Uuid, Integer> partitionCounts) {
    if (!state.isTargetStale()) {
      assignedCounts = partitionCounts;
    }
  }

  /**
   * Stores the target assignment of the current group epoch.
   *
   * @param partitionCounts the number of partitions of each consumed topic
   */
  protected final void writeTargets(
      Map<String, Set<T>> targets, Map<Uuid, Integer> partitionCounts, Moment now) {
    targets.forEach((memberId, target) -> {
      if (!state.hasTarget(memberId) || !target.equals(state.target(memberId))) {
        context.write(records.target().key(memberId), records.targetValue(target));
      }
    });
    context.write(records.targetEpoch().key(), new TargetEpoch(state.epoch(), now.wallClockMs()));
    // The previous counts also cover the topics whose last subscriber has just left. The
    // event about added partitions does not suffice, because it can arrive after this assignment.
    AddedPartitions.starts(
            assignedCounts, context.offsets(), _ -> true, context.metadata(), now.wallClockMs())
        .forEach(context::writeOffset);
    assignedCounts = partitionCounts;
  }

  // ---- reconciliation

  /** Stores a member's step towards its target, unless it changes nothing. */
  protected final void setAssignment(String memberId, CurrentAssignment<T> next, Moment now) {
    if (!next.equals(state.assignment(memberId))) {
      writeAssignment(memberId, next);
      restartRevocationTimeout(memberId, now);
    }
  }

  private void writeAssignment(String memberId, CurrentAssignment<T> assignment) {
    context.write(records.current().key(memberId), records.currentValue(assignment));
  }

  /** Gives the member its rebalance timeout to revoke partitions, if it has any to revoke. */
  public final void restartRevocationTimeout(String memberId, Moment now) {
    sessions.cancelRebalanceTimeout(memberId);
    if (!state.assignment(memberId).revoking().isEmpty()) {
      startRebalanceTimeout(memberId, now);
    }
  }

  /** Starts the member's rebalance timeout, unless it is running. */
  protected final void startRebalanceTimeout(String memberId, Moment now) {
    sessions.startRebalanceTimeout(memberId, state.member(memberId).rebalanceTimeoutMs(), now);
  }
}
