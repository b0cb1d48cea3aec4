package io.milena.broker.group.classic;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.ProtocolRequest;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.classic.ClassicRequest.Describe;
import io.milena.broker.group.classic.ClassicRequest.Heartbeat;
import io.milena.broker.group.classic.ClassicRequest.Join;
import io.milena.broker.group.classic.ClassicRequest.Leave;
import io.milena.broker.group.classic.ClassicRequest.Sync;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The membership of a group that uses the classic protocol. Only stored generations are durable.
 * Everything else, such as sessions and pending requests, is lost when the coordinator moves. The
 * protocol allows this, because members then rejoin.
 */
public final class ClassicGroup implements GroupProtocol {

  public static final Factory FACTORY =
      new Factory() {
        @Override
        public GroupType type() {
          return GroupType.CLASSIC;
        }

        @Override
        public List<RecordType> recordTypes() {
          return List.of(GroupMetadata.TYPE);
        }

        @Override
        public GroupProtocol create(GroupContext context) {
          return new ClassicGroup(context);
        }
      };

  private record Version(GroupState state, int generation, long changes) {}

  private final GroupContext context;
  private final Membership members = new Membership();
  private final Rebalance rebalance;
  private final JoinRules joins;
  private final MemberRules memberRules;

  /** The generation that was loaded, until {@link #resume} restores it. */
  private @Nullable GroupMetadata loaded;

  /** The cached members of the status. Offset commits are frequent and do not change them. */
  private List<GroupStatus.MemberStatus> listedMembers = List.of();

  private @Nullable Object listedVersion;

  private ClassicGroup(GroupContext context) {
    this.context = context;
    rebalance = new Rebalance(context, members);
    joins = new JoinRules(context.coordinatorConfig(), members, rebalance);
    memberRules = new MemberRules(members, rebalance);
  }

  @Override
  public GroupType type() {
    return GroupType.CLASSIC;
  }

  @Override
  public GroupState state() {
    return rebalance.state();
  }

  @Override
  public int epoch() {
    return rebalance.generation();
  }

  /** Returns whether the members are consumers rather than, for example, Connect workers. */
  public boolean hasConsumers() {
    return members.isConsumerGroup();
  }

  /** Returns the current members, including those that are not yet in a stored generation. */
  public List<ClassicMember> members() {
    return members.all().stream()
        .map(member ->
            new ClassicMember(
                member.toStored(rebalance.protocol(), member.assignment),
                member.protocols.stream()
                    .map(it -> Map.entry(it.name(), ByteBuffer.wrap(it.metadata())))
                    .toList()))
        .toList();
  }

  // ---- lifecycle

  @Override
  public void replay(RecordKey key, @Nullable RecordValue value) {
    loaded = (GroupMetadata) value;
  }

  /** Restores the stored generation and restarts the members' session timeouts. */
  @Override
  public void resume(Moment now, Effects out) {
    if (loaded != null) {
      rebalance.restore(loaded, now, out);
      loaded = null;
    }
  }

  /** Fails all pending JoinGroup and SyncGroup requests. */
  @Override
  public void stop(Errors error, Effects out) {
    for (Member member : List.copyOf(members.all())) {
      rebalance.completeJoin(member, Rebalance.error(error, member.memberId), out);
      rebalance.completeSync(member, Rebalance.syncError(error), out);
    }
    rebalance.stop();
  }

  @Override
  public boolean isEmpty() {
    return rebalance.state() == GroupState.EMPTY;
  }

  @Override
  public boolean isDormant() {
    return isEmpty()
        && members.pending().isEmpty()
        && (loaded == null || loaded.members().isEmpty());
  }

  @Override
  public boolean hasUnstoredState() {
    return !members.isEmpty() || !members.pending().isEmpty() || rebalance.generation() > 0;
  }

  @Override
  public long unstoredBytes() {
    return members.heapBytes();
  }

  // ---- requests and timers

  @Override
  public boolean isRoutine(ProtocolRequest<?> request) {
    return request instanceof Heartbeat;
  }

  @Override
  public void handle(long requestId, ProtocolRequest<?> request, Moment now, Effects out) {
    switch ((ClassicRequest<?>) request) {
      case Heartbeat it -> out.reply(requestId, it.errorResponse(memberRules.heartbeat(it, now)));
      case Join it -> joins.join(requestId, it, now, out);
      case Sync it -> memberRules.sync(requestId, it, now, out);
      case Leave it -> memberRules.leave(requestId, it, now, out);
      case Describe it -> out.reply(requestId, describe(it));
    }
  }

  private DescribedGroup describe(Describe request) {
    if (!context.exists()) {
      return request.notFound();
    }
    boolean stable = rebalance.state() == GroupState.STABLE;
    String protocol = rebalance.protocol();
    List<DescribedGroupMember> described = new ArrayList<>(members.size());
    for (Member member : members.all()) {
      described.add(
          new DescribedGroupMember()
              .setMemberId(member.memberId)
              .setGroupInstanceId(member.groupInstanceId)
              .setClientId(member.clientId)
              .setClientHost(member.clientHost)
              .setMemberMetadata(stable ? member.metadataOf(protocol) : Member.NO_BYTES)
              .setMemberAssignment(stable ? member.assignment : Member.NO_BYTES));
    }
    return new DescribedGroup()
        .setGroupId(request.groupId())
        .setGroupState(rebalance.state().protocolName())
        .setProtocolType(members.protocolType() == null ? "" : members.protocolType())
        .setProtocolData(stable && protocol != null ? protocol : "")
        .setMembers(described);
  }

  @Override
  public long wakeAtMs() {
    return rebalance.wakeAtMs();
  }

  /** Handles rebalance timeouts and expired sessions. */
  @Override
  public void onTimer(Moment now, Effects out) {
    rebalance.onTimer(now, out);
  }

  // ---- offsets

  /** Validates a commit. A valid commit also renews the member's session. */
  @Override
  public Errors validateCommit(CommitOffsets request, Moment now) {
    OffsetCommitRequestData data = request.data();
    int generation = data.generationIdOrMemberEpoch();
    if (generation < 0 && isEmpty()) {
      return Errors.NONE; // A simple consumer, or an administrator.
    }
    if (request.isAnonymous()) {
      // Older transactional clients send no membership information. They are fenced by their
      // transaction instead.
      return request.isTransactional() ? Errors.NONE : Errors.UNKNOWN_MEMBER_ID;
    }
    Errors error = members.validate(data.memberId(), data.groupInstanceId());
    Member member = members.find(data.memberId());
    if (error != Errors.NONE || member == null) {
      return error;
    }
    if (generation != rebalance.generation()) {
      return Errors.ILLEGAL_GENERATION;
    }
    if (!request.isTransactional() && rebalance.state() == GroupState.COMPLETING_REBALANCE) {
      return Errors.REBALANCE_IN_PROGRESS;
    }
    rebalance.keepAlive(member, now);
    return Errors.NONE;
  }

  @Override
  public Errors validateOffsetDeletion() {
    return isEmpty() || members.isConsumerGroup() ? Errors.NONE : Errors.NON_EMPTY_GROUP;
  }

  @Override
  public boolean isSubscribed(String topic) {
    return !isEmpty()
        && rebalance
            .subscribedTopics()
            .map(topics -> topics.contains(topic))
            .orElse(members.isConsumerGroup());
  }

  @Override
  public boolean consumesByOffsets(String topic) {
    return rebalance.subscribedTopics().isPresent() && isSubscribed(topic);
  }

  /**
   * For an empty group, the retention period starts when the group became empty. For a simple
   * consumer or a stable group of consumers, it starts at the commit.
   */
  @Override
  public OptionalLong retainedSinceMs(CommittedOffset offset) {
    if (isEmpty() && members.protocolType() != null && rebalance.stateTimestampMs() >= 0) {
      return OptionalLong.of(rebalance.stateTimestampMs());
    }
    return isEmpty() || (members.isConsumerGroup() && rebalance.state() == GroupState.STABLE)
        ? OptionalLong.of(offset.commitTimestampMs())
        : OptionalLong.empty();
  }

  // ---- listing

  @Override
  public Object statusVersion() {
    return new Version(rebalance.state(), rebalance.generation(), members.changes());
  }

  @Override
  public GroupStatus status() {
    if (!statusVersion().equals(listedVersion)) {
      listedVersion = statusVersion();
      listedMembers =
          members.all().stream()
              .map(member ->
                  new GroupStatus.MemberStatus(
                      member.memberId,
                      member.clientId,
                      member.clientHost,
                      rebalance.awaits(member),
                      member.assignment))
              .toList();
    }
    return new GroupStatus(
        context.groupId(),
        members.protocolType() == null ? "" : members.protocolType(),
        rebalance.state(),
        rebalance.stateTimestampMs(),
        listedMembers,
        rebalance.causes(),
        context.offsets());
  }

  @Override
  public void checkInvariants() {
    members.checkInvariants();
    boolean empty = rebalance.state() == GroupState.EMPTY;
    if (empty && !members.isEmpty()) {
      throw new IllegalStateException("an empty group has members");
    }
    if (rebalance.state() == GroupState.STABLE && members.isEmpty()) {
      throw new IllegalStateException("a stable group has no members");
    }
  }
}
