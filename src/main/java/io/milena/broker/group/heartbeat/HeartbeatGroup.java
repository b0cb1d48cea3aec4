package io.milena.broker.group.heartbeat;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordValue;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The lifecycle, timers and status of a group whose coordinator computes the assignment. The
 * members and their assignments are durable, so a move of the coordinator causes no rebalance.
 */
public abstract class HeartbeatGroup implements GroupProtocol {

  private final GroupContext context;
  private final MemberTable<?, ?> table;
  private final AbstractRebalancer<?, ?> rebalancer;

  /** The cached members of the status. Offset commits are frequent and do not change them. */
  private List<MemberStatus> listedMembers = List.of();

  private long listedVersion = -1;

  protected HeartbeatGroup(
      GroupContext context, MemberTable<?, ?> table, AbstractRebalancer<?, ?> rebalancer) {
    this.context = context;
    this.table = table;
    this.rebalancer = rebalancer;
  }

  /** Is called at the end of a request or timer that has changed a record. */
  protected abstract void onRecordsChanged(Moment now, Effects out);

  /** Describes a member for the status of the group. */
  protected abstract MemberStatus statusOf(String memberId);

  @Override
  public final GroupState state() {
    return rebalancer.groupState();
  }

  @Override
  public final int epoch() {
    return table.epoch();
  }

  @Override
  public final void replay(RecordKey key, @Nullable RecordValue value) {
    table.replay(key, value);
  }

  @Override
  public final void resume(Moment now, Effects out) {
    rebalancer.resume(now);
  }

  @Override
  public final boolean isEmpty() {
    return table.members().isEmpty();
  }

  @Override
  public final long wakeAtMs() {
    return rebalancer.wakeAtMs();
  }

  /** Removes the members whose session or rebalance timeout has expired. */
  @Override
  public final void onTimer(Moment now, Effects out) {
    if (rebalancer.removeExpired(now)) {
      finishStep(now, out);
    }
  }

  /** Must be the last action of a request or timer, because it may discard this instance. */
  protected final void finishStep(Moment now, Effects out) {
    if (rebalancer.updateGroupState(now)) {
      onRecordsChanged(now, out);
    }
  }

  @Override
  public final Errors validateFetch(FetchOffsets request) {
    return table.validateFetch(request);
  }

  /** Retention starts at the commit or, if that is later, when the group became empty. */
  @Override
  public final OptionalLong retainedSinceMs(CommittedOffset offset) {
    long emptySinceMs = isEmpty() ? table.targetEpoch().timestampMs() : 0;
    return OptionalLong.of(Math.max(offset.commitTimestampMs(), emptySinceMs));
  }

  @Override
  public final Object statusVersion() {
    return table.changes();
  }

  @Override
  public final GroupStatus status() {
    if (listedVersion != table.changes()) {
      listedVersion = table.changes();
      listedMembers = table.members().keySet().stream().map(this::statusOf).toList();
    }
    return new GroupStatus(
        context.groupId(),
        type(),
        epoch(),
        table.targetEpoch().epoch(),
        type().protocolName(),
        state(),
        rebalancer.groupStateSinceMs(),
        listedMembers,
        rebalancer.causes(),
        context.offsets());
  }
}
