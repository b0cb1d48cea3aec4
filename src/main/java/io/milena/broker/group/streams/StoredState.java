package io.milena.broker.group.streams;

import io.milena.broker.group.GroupState;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.MemberTable;
import io.milena.broker.group.streams.StreamsRecords.GroupEpoch;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The durable state of a streams group, which changes only when records are replayed. */
final class StoredState extends MemberTable<MemberMetadata, Task> {

  private static final GroupEpoch NO_GROUP_EPOCH = new GroupEpoch(FIRST_EPOCH, 0, -1, Map.of());

  private GroupEpoch groupEpoch = NO_GROUP_EPOCH;
  private Topology topology = Topology.NONE;

  StoredState() {
    super(StreamsRecords.MEMBERS);
  }

  @Override
  protected void apply(RecordType type, String name, @Nullable RecordValue value) {
    if (type.equals(MemberMetadata.TYPE)) {
      putMember(name, (MemberMetadata) value);
    } else if (type.equals(Topology.TYPE)) {
      topology = value == null ? Topology.NONE : (Topology) value;
    } else {
      groupEpoch = value == null ? NO_GROUP_EPOCH : (GroupEpoch) value;
    }
  }

  GroupEpoch groupEpoch() {
    return groupEpoch;
  }

  @Override
  public int epoch() {
    return groupEpoch.epoch();
  }

  Topology topology() {
    return topology;
  }

  @Override
  public GroupState groupState() {
    return members().isEmpty() || groupEpoch.validatedTopologyEpoch() >= 0
        ? super.groupState()
        : GroupState.NOT_READY;
  }

  /** Returns whether a member runs an older topology than the group. */
  boolean isStale(String memberId) {
    return member(memberId).topologyEpoch() < topology.epoch();
  }

  /** Returns whether another member is running, as opposed to a static member that has left. */
  boolean hasRunningMemberBesides(String memberId) {
    return members().keySet().stream()
        .anyMatch(other -> !other.equals(memberId) && !assignment(other).isAway());
  }

  /** Returns the tasks that the other threads of a member's process hold, in the active role. */
  Set<Task> heldByOtherThreads(String memberId) {
    String processId = member(memberId).processId();
    Set<Task> held = new HashSet<>();
    members()
        .forEach((otherId, other) -> {
          if (other.processId().equals(processId) && !otherId.equals(memberId)) {
            CurrentAssignment<Task> assignment = assignment(otherId);
            assignment.assigned().keySet().forEach(task -> held.add(task.asActive()));
            assignment.revoking().keySet().forEach(task -> held.add(task.asActive()));
          }
        });
    return held;
  }
}
