package io.milena.group.streams;

import io.milena.coordinator.Effects;
import io.milena.coordinator.Moment;
import io.milena.group.CommittedOffset;
import io.milena.group.GroupContext;
import io.milena.group.GroupProtocol;
import io.milena.group.GroupRequest.CommitOffsets;
import io.milena.group.GroupRequest.FetchOffsets;
import io.milena.group.GroupState;
import io.milena.group.GroupStatus;
import io.milena.group.GroupStatus.MemberStatus;
import io.milena.group.GroupType;
import io.milena.group.ProtocolRequest;
import io.milena.group.RecordKey;
import io.milena.group.RecordType;
import io.milena.group.RecordValue;
import io.milena.group.classic.ClassicRequest;
import io.milena.group.heartbeat.Sessions;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a group that uses the streams protocol (KIP-1071). The members, the topology
 * and the assignments are durable, so a move of the coordinator causes no rebalance.
 */
public final class StreamsGroup implements GroupProtocol {

  public static final Factory FACTORY =
      new Factory() {
        @Override
        public GroupType type() {
          return GroupType.STREAMS;
        }

        @Override
        public List<RecordType> recordTypes() {
          return StreamsRecords.TYPES;
        }

        @Override
        public GroupProtocol create(GroupContext context) {
          return new StreamsGroup(context);
        }

        @Override
        public String migrate(GroupProtocol from, GroupContext context, Moment now, Effects out) {
          return context.wrongTypeMessage(type())
              + (from.type() == GroupType.CLASSIC
                  ? " To convert it, stop all its members and wait until their sessions expire."
                  : "");
        }
      };

  private final GroupContext context;
  private final StoredState state = new StoredState();
  private final Sessions sessions = new Sessions();
  private final MemberReports reports = new MemberReports();
  private final Rebalancer rebalancer;
  private final HeartbeatRules heartbeats;

  /** The cached members of the status. Offset commits are frequent and do not change them. */
  private List<MemberStatus> listedMembers = List.of();

  private long listedVersion = -1;

  private StreamsGroup(GroupContext context) {
    this.context = context;
    rebalancer = new Rebalancer(context, state, sessions, reports);
    heartbeats = new HeartbeatRules(context, state, sessions, reports, rebalancer);
  }

  @Override
  public GroupType type() {
    return GroupType.STREAMS;
  }

  @Override
  public GroupState state() {
    return rebalancer.groupState();
  }

  @Override
  public int epoch() {
    return state.epoch();
  }

  // ---- lifecycle

  @Override
  public void replay(RecordKey key, @Nullable RecordValue value) {
    state.replay(key, value);
  }

  @Override
  public void resume(Moment now, Effects out) {
    rebalancer.resume(now);
  }

  @Override
  public boolean isEmpty() {
    return state.members().isEmpty();
  }

  // ---- requests and timers

  /** Kafka Streams and administrators remove static members with LeaveGroup. */
  @Override
  public boolean accepts(ProtocolRequest<?> request) {
    return request instanceof StreamsRequest || request instanceof ClassicRequest.Leave;
  }

  @Override
  public void handle(long requestId, ProtocolRequest<?> request, Moment now, Effects out) {
    switch (request) {
      case StreamsRequest.Heartbeat it -> context.reply(requestId, it, heartbeats.handle(it, now));
      case StreamsRequest.Describe it -> context.reply(requestId, it, describe());
      case StreamsRequest.MissingTopics it ->
          context.reply(requestId, it, descriptions().missingTopics());
      case ClassicRequest.Leave it ->
          context.reply(requestId, it, rebalancer.removeAll(it.data(), now));
      default -> throw new IllegalArgumentException("A streams group cannot handle " + request);
    }
    finishStep(now);
  }

  @Override
  public long wakeAtMs() {
    return sessions.wakeAtMs();
  }

  /** Removes the members whose session or rebalance timeout has expired. */
  @Override
  public void onTimer(Moment now, Effects out) {
    if (rebalancer.removeExpired(now)) {
      finishStep(now);
    }
  }

  private void finishStep(Moment now) {
    if (rebalancer.updateGroupState(now)) {
      reports.retain(state.members().keySet());
    }
  }

  // ---- offsets

  @Override
  public Errors validateCommit(CommitOffsets request, Moment now) {
    return state.validateCommit(
        request, false, (topic, index) -> rebalancer.layout().readerOf(topic.name(), index));
  }

  @Override
  public Errors validateFetch(FetchOffsets request) {
    return state.validateFetch(request);
  }

  @Override
  public boolean isSubscribed(String topic) {
    return !isEmpty() && rebalancer.layout().isInput(topic);
  }

  @Override
  public OptionalLong retainedSinceMs(CommittedOffset offset) {
    return OptionalLong.of(state.retainedSinceMs(offset));
  }

  // ---- descriptions

  private Descriptions descriptions() {
    return new Descriptions(state, reports, rebalancer.layout());
  }

  private DescribedGroup describe() {
    return descriptions()
        .group()
        .setGroupId(context.groupId())
        .setGroupState(state().protocolName())
        .setAssignorName(context.config().streams().assignorName());
  }

  @Override
  public Object statusVersion() {
    return state.changes();
  }

  @Override
  public GroupStatus status() {
    if (listedVersion != state.changes()) {
      listedVersion = state.changes();
      listedMembers = isEmpty() ? List.of() : descriptions().memberStatuses();
    }
    return new GroupStatus(
        context.groupId(),
        GroupType.STREAMS,
        epoch(),
        state.targetEpoch().epoch(),
        GroupType.STREAMS.protocolName(),
        state(),
        rebalancer.groupStateSinceMs(),
        listedMembers,
        rebalancer.causes(),
        context.offsets());
  }

  @Override
  public void checkInvariants() {
    state.checkSingleHolders(Task::isActive);
  }
}
