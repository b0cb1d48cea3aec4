package io.milena.broker.group.streams;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupStatus.MemberStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.ProtocolRequest;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.classic.ClassicRequest;
import io.milena.broker.group.heartbeat.HeartbeatGroup;
import io.milena.broker.group.heartbeat.Sessions;
import java.util.List;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData.DescribedGroup;
import org.apache.kafka.common.protocol.Errors;

/** The membership of a group that uses the streams protocol (KIP-1071). */
public final class StreamsGroup extends HeartbeatGroup {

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
          return new StreamsGroup(context, new StoredState(), new Sessions(), new MemberReports());
        }

        @Override
        public String migrate(GroupProtocol from, GroupContext context, Moment now, Effects out) {
          return context.wrongTypeMessage(type())
              + (from.type() == GroupType.CLASSIC
                  ? " To convert this classic group, stop all its members and wait until their"
                      + " sessions expire."
                  : "");
        }
      };

  private final GroupContext context;
  private final StoredState state;
  private final MemberReports reports;
  private final Rebalancer rebalancer;
  private final HeartbeatRules heartbeats;

  private StreamsGroup(
      GroupContext context, StoredState state, Sessions sessions, MemberReports reports) {
    Rebalancer rebalancer = new Rebalancer(context, state, sessions, reports);
    super(context, state, rebalancer);
    this.context = context;
    this.state = state;
    this.reports = reports;
    this.rebalancer = rebalancer;
    heartbeats = new HeartbeatRules(context, state, sessions, reports, rebalancer);
  }

  @Override
  public GroupType type() {
    return GroupType.STREAMS;
  }

  // ---- requests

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
    finishStep(now, out);
  }

  @Override
  protected void onRecordsChanged(Moment now, Effects out) {
    reports.retain(state.members().keySet());
  }

  // ---- offsets

  @Override
  public Errors validateCommit(CommitOffsets request, Moment now) {
    return state.validateCommit(
        request, false, (topic, index) -> rebalancer.layout().readerOf(topic.name(), index));
  }

  @Override
  public boolean isSubscribed(String topic) {
    return !isEmpty() && rebalancer.layout().isInput(topic);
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
  protected MemberStatus statusOf(String memberId) {
    return descriptions().statusOf(memberId);
  }

  @Override
  public void checkInvariants() {
    state.checkSingleHolders(Task::isActive);
  }
}
