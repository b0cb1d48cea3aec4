package io.milena.group;

import io.milena.coordinator.CoordinatorEvent;
import io.milena.coordinator.CoordinatorRecord;
import io.milena.coordinator.CoordinatorRequest;
import io.milena.coordinator.CoordinatorStateMachine;
import io.milena.coordinator.Effects;
import io.milena.coordinator.Moment;
import io.milena.coordinator.WriteErrors;
import io.milena.group.GroupRequest.CommitOffsets;
import io.milena.group.GroupRequest.Delete;
import io.milena.group.GroupRequest.DeleteOffsets;
import io.milena.group.GroupRequest.Describe;
import io.milena.group.GroupRequest.FetchOffsets;
import io.milena.group.GroupRequest.Heartbeat;
import io.milena.group.GroupRequest.Join;
import io.milena.group.GroupRequest.Leave;
import io.milena.group.GroupRequest.Sync;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroup;
import org.apache.kafka.common.message.DescribeGroupsResponseData.DescribedGroupMember;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group that uses the classic protocol, together with its committed offsets. Only
 * committed offsets and stored generations are durable. Everything else, such as sessions and
 * pending requests, is lost when the coordinator moves. The protocol allows this, because members
 * then rejoin.
 */
public final class ClassicGroup implements CoordinatorStateMachine {

  /** The group type that ListGroups reports for this protocol (KIP-848). */
  public static final String TYPE = "classic";

  private final String groupId;
  private final Membership members = new Membership();
  private final Appends appends = new Appends();
  private final Rebalance rebalance;
  private final JoinRules joins;
  private final MemberRules memberRules;
  private final OffsetRules offsets;

  /**
   * The latest stored generation, or null if there is none, in which case no tombstone is needed.
   */
  private @Nullable GroupMetadata stored;

  /**
   * The cached members of the listing entry. Offset commits are frequent and do not change them.
   */
  private List<GroupStatus.MemberStatus> listedMembers = List.of();

  private @Nullable MembersVersion listedMembersVersion;

  private record MembersVersion(GroupState state, int generation, long changes) {}

  private record Version(MembersVersion members, long offsetChanges) {}

  public ClassicGroup(String groupId, GroupConfig config) {
    this.groupId = groupId;
    rebalance = new Rebalance(groupId, config, members, appends);
    joins = new JoinRules(config, members, rebalance, appends);
    memberRules = new MemberRules(members, rebalance, appends);
    offsets = new OffsetRules(groupId, config, members, rebalance, appends);
  }

  @Override
  public String key() {
    return groupId;
  }

  public GroupState state() {
    return rebalance.state();
  }

  /** Returns the generation ID, which starts at 0. */
  public int generation() {
    return rebalance.generation();
  }

  @Override
  public boolean exists() {
    return stored != null
        || !offsets.table().isEmpty()
        || !members.isEmpty()
        || !members.pending().isEmpty()
        || rebalance.generation() > 0
        || !appends.isEmpty();
  }

  /** Returns whether the latest stored generation has members, which may still be alive. */
  @Override
  public boolean needsActorOnResume() {
    GroupMetadata newest = stored;
    return newest != null && !newest.members().isEmpty();
  }

  private boolean isDead() {
    return rebalance.state() == GroupState.DEAD;
  }

  @Override
  public boolean isDormant() {
    return (rebalance.state() == GroupState.EMPTY || isDead())
        && members.isEmpty()
        && members.pending().isEmpty()
        && appends.isEmpty();
  }

  @Override
  public long wakeAtMs() {
    return rebalance.wakeAtMs();
  }

  @Override
  public int appendsInFlight() {
    return appends.count();
  }

  // ---- records

  @Override
  public void replay(CoordinatorRecord record) {
    switch ((GroupRecord) record) {
      case GroupRecord.OffsetStored it -> offsets.table().put(it.partition(), it.offset());
      case GroupRecord.OffsetTombstone it -> offsets.table().remove(it.partition());
      case GroupRecord.GenerationStored it -> stored = it.metadata();
      case GroupRecord.GroupTombstone _ -> stored = null;
      case GroupRecord.Unknown _ -> {}
    }
  }

  @Override
  public void replay(CoordinatorRecord record, long producerId) {
    if (record instanceof GroupRecord.OffsetStored it) {
      offsets.table().addPending(it.partition(), producerId, it.offset());
    } else {
      throw new IllegalStateException("group " + groupId + " has " + record + " in a transaction");
    }
  }

  /** Restores the stored generation and restarts the members' session timeouts. */
  @Override
  public Effects resume(Moment now) {
    Effects out = new Effects();
    if (stored != null) {
      rebalance.restore(stored, now, out);
    }
    return out;
  }

  @Override
  public Effects appended(long appendId, Errors error, Moment now) {
    Effects out = new Effects();
    PendingAppend append = appends.end(appendId);
    if (WriteErrors.isInLog(error)) {
      Effects.Producer producer = append.producer();
      for (GroupRecord record : append.records()) {
        if (producer == null) {
          replay(record);
        } else {
          replay(record, producer.id());
        }
      }
    }
    switch (append) {
      case PendingAppend.Response it ->
          out.reply(
              it.requestId(), error == Errors.NONE ? it.ifWritten() : it.ifFailed().apply(error));
      case PendingAppend.Assignment it -> memberRules.assignmentStored(it, error, now, out);
      case PendingAppend.StaticMemberReturned it -> joins.staticMemberReturned(it, error, now, out);
      case PendingAppend.Deletion it -> {
        if (WriteErrors.isInLog(error)) {
          rebalance.reset();
        } else {
          rebalance.reviveAsEmpty();
        }
        out.reply(it.requestId(), it.request().errorResponse(WriteErrors.toClient(error)));
      }
      case PendingAppend.Bookkeeping _ -> {}
    }
    return out;
  }

  // ---- requests

  @Override
  public Effects handle(long requestId, CoordinatorRequest<?> request, Moment now) {
    Effects out = new Effects();
    switch ((GroupRequest<?>) request) {
      case Heartbeat it -> out.reply(requestId, it.errorResponse(memberRules.heartbeat(it, now)));
      case CommitOffsets it -> offsets.commit(requestId, it, exists(), now, out);
      case FetchOffsets it -> offsets.fetch(requestId, it, out);
      case Join it -> joins.join(requestId, it, now, out);
      case Sync it -> memberRules.sync(requestId, it, now, out);
      case Leave it -> memberRules.leave(requestId, it, now, out);
      case DeleteOffsets it -> {
        // Expire sessions first, so that expired members do not block the deletion if the timer is
        // late.
        rebalance.onTimer(now, out);
        offsets.delete(requestId, it, exists(), out);
      }
      case Describe it -> out.reply(requestId, describe(it));
      case Delete it -> {
        rebalance.onTimer(now, out);
        delete(requestId, it, out);
      }
    }
    return out;
  }

  private void delete(long requestId, Delete request, Effects out) {
    if (!exists() || isDead()) {
      out.reply(requestId, request.errorResponse(Errors.GROUP_ID_NOT_FOUND));
    } else if (rebalance.state() != GroupState.EMPTY) {
      out.reply(requestId, request.errorResponse(Errors.NON_EMPTY_GROUP));
    } else {
      deleteGroup(requestId, request, offsets.tombstonesForAll(), out);
    }
  }

  private void deleteGroup(long requestId, Delete request, List<GroupRecord> records, Effects out) {
    records.add(new GroupRecord.GroupTombstone(groupId));
    members.pending().clear();
    rebalance.toDead();
    appends.begin(out, new PendingAppend.Deletion(List.copyOf(records), requestId, request));
  }

  private DescribedGroup describe(Describe request) {
    if (!exists() || isDead()) {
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
        .setGroupId(groupId)
        .setGroupState(rebalance.state().protocolName())
        .setProtocolType(members.protocolType() == null ? "" : members.protocolType())
        .setProtocolData(stable && protocol != null ? protocol : "")
        .setMembers(described);
  }

  @Override
  public @Nullable Object listedState() {
    return exists() ? new Version(membersVersion(), offsets.table().changes()) : null;
  }

  private MembersVersion membersVersion() {
    return new MembersVersion(rebalance.state(), rebalance.generation(), members.changes());
  }

  @Override
  public Optional<GroupStatus> listingEntry() {
    if (!exists() || isDead()) {
      return Optional.empty();
    }
    if (!membersVersion().equals(listedMembersVersion)) {
      listedMembersVersion = membersVersion();
      listedMembers =
          members.all().stream()
              .map(each ->
                  new GroupStatus.MemberStatus(
                      each.memberId,
                      each.clientId,
                      each.clientHost,
                      rebalance.awaits(each),
                      each.assignment))
              .toList();
    }
    return Optional.of(
        new GroupStatus(
            groupId,
            members.protocolType() == null ? "" : members.protocolType(),
            rebalance.state(),
            rebalance.stateTimestampMs(),
            listedMembers,
            rebalance.causes(),
            offsets.table().all()));
  }

  // ---- timers and events

  /** Handles rebalance timeouts and expired sessions. */
  @Override
  public Effects onTimer(Moment now) {
    Effects out = new Effects();
    rebalance.onTimer(now, out);
    return out;
  }

  /**
   * Deletes expired offsets, and deletes the group itself if it has no members and no offsets left.
   */
  @Override
  public Effects expire(Moment now) {
    Effects out = new Effects();
    if (!isDead()) {
      appendTombstones(offsets.expired(now.wallClockMs()), true, out);
    }
    return out;
  }

  /**
   * Deletes the offsets of deleted topics, or applies or discards the offsets of a transaction that
   * has ended.
   */
  @Override
  public Effects onEvent(CoordinatorEvent event, Moment now) {
    Effects out = new Effects();
    switch (event) {
      case CoordinatorEvent.TopicsDeleted(Set<String> topics) -> {
        if (!isDead()) {
          appendTombstones(offsets.tombstonesForTopics(topics), false, out);
        }
      }
      case CoordinatorEvent.TransactionEnded(long producerId, boolean committed) ->
          offsets.table().end(producerId, committed);
    }
    return out;
  }

  @Override
  public boolean isAffectedBy(CoordinatorEvent event) {
    return switch (event) {
      case CoordinatorEvent.TopicsDeleted(Set<String> topics) ->
          !offsets.tombstonesForTopics(topics).isEmpty();
      case CoordinatorEvent.TransactionEnded(long producerId, boolean _) ->
          offsets.table().hasPending(producerId);
    };
  }

  @Override
  public boolean hasSomethingToExpire(Moment now) {
    return !isDead()
        && ((exists() && isDormant() && offsets.table().isEmpty())
            || !offsets.expired(now.wallClockMs()).isEmpty());
  }

  private void appendTombstones(List<GroupRecord> records, boolean thenGroup, Effects out) {
    boolean all = exists() && isDormant() && records.size() == offsets.tombstonesForAll().size();
    if (thenGroup && all) {
      deleteGroup(Effects.NO_REQUEST, new Delete(groupId), records, out);
    } else if (!records.isEmpty()) {
      appends.begin(out, new PendingAppend.Bookkeeping(List.copyOf(records)));
    }
  }

  /** Fails all pending JoinGroup and SyncGroup requests with NOT_COORDINATOR. */
  @Override
  public Effects stop() {
    Effects out = new Effects();
    for (Member member : List.copyOf(members.all())) {
      rebalance.completeJoin(member, Rebalance.error(Errors.NOT_COORDINATOR, member.memberId), out);
      rebalance.completeSync(member, Rebalance.syncError(Errors.NOT_COORDINATOR), out);
    }
    rebalance.stop();
    return out;
  }

  /** Checks the invariants that must hold between calls. For tests. */
  void checkInvariants() {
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
