package io.milena.share.group;

import io.milena.broker.coordinator.CoordinatorTask;
import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.CommittedOffset;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.GroupRequest.CommitOffsets;
import io.milena.broker.group.GroupRequest.FetchOffsets;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.HeartbeatIntervals;
import io.milena.broker.group.ProtocolRequest;
import io.milena.broker.group.RebalanceHistory;
import io.milena.broker.group.RecordKey;
import io.milena.broker.group.RecordType;
import io.milena.broker.group.RecordValue;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.broker.group.heartbeat.TargetEpoch;
import io.milena.common.protocol.ClientKeys;
import io.milena.metadata.config.group.MembershipConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.metadata.image.TopicsImage;
import io.milena.share.group.ShareRecords.Current;
import io.milena.share.group.ShareRecords.Epoch;
import io.milena.share.group.ShareRecords.Member;
import io.milena.share.group.ShareRequest.Heartbeat;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * The membership rules of a share group (KIP-932). Partitions are shared, so a member receives its
 * target assignment with its next heartbeat, without waiting for others to revoke anything.
 *
 * <p>A partition is assigned only after its share state exists. The response to a heartbeat that
 * joins or changes the subscription waits for that state and for the new assignment. A member that
 * has joined therefore misses no record, and does not lose a heartbeat interval.
 */
public final class ShareGroup implements GroupProtocol {

  public static final Factory FACTORY =
      new Factory() {
        @Override
        public GroupType type() {
          return GroupType.SHARE;
        }

        @Override
        public List<RecordType> recordTypes() {
          return ShareRecords.TYPES;
        }

        @Override
        public GroupProtocol create(GroupContext context) {
          return new ShareGroup(context);
        }
      };

  /**
   * The maximum number of topics that a group subscribes to or has state for. Like {@link
   * #SUBSCRIPTIONS_MAX}, it keeps the records of one change within a batch.
   */
  static final int TOPICS_MAX = 1_000;

  /** The maximum number of pairs of a member and a topic that it subscribes to. */
  static final int SUBSCRIPTIONS_MAX = 20_000;

  /** The longest time that a heartbeat waits for share state and an assignment. */
  static final int HOLD_MS_MAX = 5_000;

  /** How long the members keep their partitions if the group is too large for each to have all. */
  static final int ROTATION_MS = 30_000;

  private record Held(long requestId, Heartbeat request, long deadlineMs) {}

  private final GroupContext context;
  private final Roster roster;
  private final StateChanges states;
  private final Sessions sessions = new Sessions();
  private final RebalanceHistory history = new RebalanceHistory();

  /** The heartbeats that wait for an assignment, by member ID. */
  private final Map<String, Held> held = new LinkedHashMap<>();

  /** The topics of the cluster when the group last examined them. */
  private @Nullable TopicsImage seenTopics;

  /** The earliest monotonic time of the next assignment. */
  private long nextAssignmentMs = Long.MIN_VALUE;

  /** The monotonic time at which the members move on to other partitions. */
  private long rotateAtMs = Long.MAX_VALUE;

  private long sinceMs = -1;

  private ShareGroup(GroupContext context) {
    this.context = context;
    roster = new Roster(context);
    states = new StateChanges(context, roster);
  }

  @Override
  public GroupType type() {
    return GroupType.SHARE;
  }

  @Override
  public GroupState state() {
    return isEmpty() ? GroupState.EMPTY : GroupState.STABLE;
  }

  @Override
  public int epoch() {
    return roster.epoch().value();
  }

  private MembershipConfig config() {
    return context.config().share().membership();
  }

  // ---- lifecycle

  @Override
  public void replay(RecordKey key, @Nullable RecordValue value) {
    roster.replay(key, value);
  }

  @Override
  public void resume(Moment now, Effects out) {
    long assignedAtMs = roster.targetEpoch().timestampMs();
    sinceMs = assignedAtMs == 0 ? -1 : assignedAtMs;
    roster.members().keySet().forEach(memberId -> renewSession(memberId, now));
    if (!isDormant()) {
      // This may follow a failed write, which must not be repeated without a pause.
      states.retryLater(now);
      nextAssignmentMs = states.wakeAtMs();
    }
  }

  @Override
  public void stop(Errors error, Effects out) {
    held.values().forEach(it -> out.reply(it.requestId(), it.request().errorResponse(error)));
    held.clear();
    states.stop(error, out);
  }

  @Override
  public boolean isEmpty() {
    return roster.members().isEmpty();
  }

  @Override
  public boolean isDormant() {
    return isEmpty() && states.isIdle();
  }

  @Override
  public boolean prepareDeletion(Moment now, Effects out) {
    if (states.isIdle()) {
      states.markForDeletion(roster.topics().byId().keySet());
      update(null, now);
    }
    return states.isIdle();
  }

  /** Share state never expires, so neither does a group that has any. */
  @Override
  public boolean expiresWhenEmpty() {
    return roster.topics().matching(it -> context.metadata().topic(it.id()) != null).isEmpty();
  }

  // ---- requests

  @Override
  public void handle(long requestId, ProtocolRequest<?> request, Moment now, Effects out) {
    switch ((ShareRequest<?>) request) {
      case Heartbeat it -> heartbeat(requestId, it, now);
      case ShareRequest.Describe it ->
          context.reply(requestId, it, Descriptions.group(context, roster, state()));
      case ShareRequest.ListPartitions it ->
          context.reply(requestId, it, Descriptions.partitions(context, roster));
      case ShareRequest.ResetOffsets it -> resetOffsets(requestId, it, now, out);
      case ShareRequest.DeleteOffsets it -> {
        if (admitsAdministration(requestId, it, now, out)) {
          states.deleteOffsets(requestId, it);
          update(null, now);
        }
      }
    }
  }

  private <R extends Message> void reject(
      long requestId, ShareRequest<R> request, Errors error, String message) {
    context.reply(requestId, request, request.errorResponse(error, message));
  }

  private void resetOffsets(
      long requestId, ShareRequest.ResetOffsets request, Moment now, Effects out) {
    if (!admitsAdministration(requestId, request, now, out)) {
      return;
    }
    if (exceedsTopicLimit(
        request.startOffsets().keySet().stream().map(it -> it.topic()).toList())) {
      reject(requestId, request, Errors.GROUP_MAX_SIZE_REACHED, topicLimitMessage());
      return;
    }
    states.reset(requestId, request);
    update(null, now);
  }

  private boolean admitsAdministration(
      long requestId, ShareRequest<?> request, Moment now, Effects out) {
    onTimer(now, out); // Expired members must not block the request if the timer is late.
    if (!isEmpty()) {
      reject(
          requestId,
          request,
          Errors.NON_EMPTY_GROUP,
          "Group %s has members. Stop its consumers first.".formatted(context.groupId()));
    } else if (!states.isIdle()) {
      rejectAsBusy(requestId, request);
    }
    return isDormant();
  }

  private void rejectAsBusy(long requestId, ShareRequest<?> request) {
    reject(
        requestId,
        request,
        Errors.COORDINATOR_LOAD_IN_PROGRESS,
        "The offsets of group %s are being changed.".formatted(context.groupId()));
  }

  private void heartbeat(long requestId, Heartbeat request, Moment now) {
    ShareGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    Member known = roster.members().get(memberId);
    Current current = roster.current(memberId);
    if (request.createsGroup()) {
      if (states.isAdministering()) {
        rejectAsBusy(requestId, request);
      } else {
        accept(requestId, request, known, now);
      }
    } else if (known == null) {
      rejectAsUnknown(requestId, request);
    } else if (data.memberEpoch() == Heartbeat.LEAVE_EPOCH) {
      remove(memberId);
      update(nameOf(known) + " left", now);
      context.reply(
          requestId,
          request,
          new ShareGroupHeartbeatResponseData()
              .setMemberId(memberId)
              .setMemberEpoch(Heartbeat.LEAVE_EPOCH));
    } else if (data.memberEpoch() < current.previousEpoch()
        || data.memberEpoch() > current.epoch()) {
      // Any epoch in between is valid, because the responses with later ones may have been lost.
      reject(
          requestId,
          request,
          Errors.FENCED_MEMBER_EPOCH,
          "The epoch of member %s is %d, not %d. The member must rejoin."
              .formatted(memberId, current.epoch(), data.memberEpoch()));
    } else {
      accept(requestId, request, known, now);
    }
  }

  private void rejectAsUnknown(long requestId, Heartbeat request) {
    reject(
        requestId,
        request,
        Errors.UNKNOWN_MEMBER_ID,
        "Member %s is not in group %s.".formatted(request.data().memberId(), context.groupId()));
  }

  private void accept(long requestId, Heartbeat request, @Nullable Member known, Moment now) {
    String memberId = request.data().memberId();
    Member member = updated(known, request);
    boolean hasNewTopics = known == null || !member.topics().equals(known.topics());
    String excess = hasNewTopics ? exceededLimit(known, member) : null;
    if (excess != null) {
      reject(requestId, request, Errors.GROUP_MAX_SIZE_REACHED, excess);
      return;
    }
    Held superseded = held.remove(memberId);
    if (superseded != null) {
      respond(superseded.requestId(), superseded.request());
    }
    if (isEmpty()) {
      sinceMs = now.wallClockMs();
    }
    if (!member.equals(known)) {
      context.write(ShareRecords.MEMBER.key(memberId), member);
    }
    renewSession(memberId, now);
    if (hasNewTopics) {
      update(nameOf(member) + (known == null ? " joined" : " changed its subscription"), now);
    } else if (haveTopicsChanged()) {
      update(null, now);
    }
    if (hasNewTopics || request.createsGroup()) {
      long holdMs = Math.min(HOLD_MS_MAX, config().sessionTimeoutMs() / 2);
      held.put(memberId, new Held(requestId, request, now.monotonicMs() + holdMs));
      release(now);
    } else {
      respond(requestId, request);
    }
  }

  @SuppressWarnings("ReferenceEquality") // equals would compare every topic of the cluster
  private boolean haveTopicsChanged() {
    return context.metadata().topics() != seenTopics;
  }

  /** Applies a heartbeat, in which a null field means that the value has not changed. */
  private static Member updated(@Nullable Member known, Heartbeat request) {
    ShareGroupHeartbeatRequestData data = request.data();
    List<String> topics = known == null ? List.of() : known.topics();
    return new Member(
        data.rackId() == null && known != null ? known.rackId() : data.rackId(),
        GroupStatus.truncate(request.clientId()),
        request.clientHost(),
        Objects.requireNonNullElse(data.subscribedTopicNames(), topics));
  }

  private @Nullable String exceededLimit(@Nullable Member known, Member member) {
    if (known == null && roster.members().size() >= config().maxSize()) {
      return "Group %s has reached its maximum of %d members (group.share.max.size)."
          .formatted(context.groupId(), config().maxSize());
    }
    int subscriptions =
        roster.members().values().stream().mapToInt(it -> it.topics().size()).sum()
            - (known == null ? 0 : known.topics().size())
            + member.topics().size();
    if (subscriptions > SUBSCRIPTIONS_MAX) {
      return "The members of group %s may have at most %d topic subscriptions in total. Divide the topics among several groups."
          .formatted(context.groupId(), SUBSCRIPTIONS_MAX);
    }
    return exceedsTopicLimit(member.topics()) ? topicLimitMessage() : null;
  }

  private boolean exceedsTopicLimit(Collection<String> topics) {
    Set<String> names = new HashSet<>(roster.subscribers().keySet());
    roster
        .topics()
        .matching(it -> context.metadata().topic(it.id()) != null)
        .forEach(it -> names.add(it.name()));
    return names.addAll(topics) && names.size() > TOPICS_MAX;
  }

  private String topicLimitMessage() {
    return "Group %s may use at most %d topics. Delete its offsets of unused topics, or use several groups."
        .formatted(context.groupId(), TOPICS_MAX);
  }

  private void renewSession(String memberId, Moment now) {
    sessions.renew(memberId, config().sessionTimeoutMs(), now);
  }

  private void remove(String memberId) {
    roster.remove(memberId);
    sessions.remove(memberId);
    Held waiting = held.remove(memberId);
    if (waiting != null) {
      rejectAsUnknown(waiting.requestId(), waiting.request());
    }
  }

  private static String nameOf(Member member) {
    return GroupStatus.memberName(member.clientId(), member.clientHost());
  }

  /** Moves a member to the target assignment, and sends the assignment unless the member has it. */
  private void respond(long requestId, Heartbeat request) {
    ShareGroupHeartbeatRequestData data = request.data();
    String memberId = data.memberId();
    int epoch = roster.targetEpoch().epoch();
    ShareGroupHeartbeatResponseData response =
        new ShareGroupHeartbeatResponseData()
            .setMemberId(memberId)
            .setMemberEpoch(epoch)
            .setHeartbeatIntervalMs(HeartbeatIntervals.stableMs(config(), memberId));
    // A deleted topic is withdrawn before the next epoch, which the assignment interval may delay.
    if (data.memberEpoch() != epoch
        || data.subscribedTopicNames() != null
        || !roster.isAssignmentCurrent()) {
      Assignment assignment = subscribedPartOfTarget(memberId);
      Current current = roster.current(memberId);
      // An early withdrawal is not stored, so that it is repeated in case the response is lost.
      boolean isEarly = data.memberEpoch() == epoch && data.subscribedTopicNames() == null;
      if (!isEarly && (current.epoch() != epoch || !current.assignment().equals(assignment))) {
        context.write(
            ShareRecords.CURRENT.key(memberId), new Current(epoch, data.memberEpoch(), assignment));
      }
      boolean isKnown =
          data.memberEpoch() == current.epoch()
              && data.subscribedTopicNames() == null
              && current.assignment().equals(assignment);
      response.setAssignment(isKnown ? null : Descriptions.assignment(assignment));
    }
    context.reply(requestId, request, response);
  }

  /** The target can be older than the subscription because of the assignment interval. */
  private Assignment subscribedPartOfTarget(String memberId) {
    Set<String> names =
        ClientKeys.setOf(Objects.requireNonNull(roster.members().get(memberId)).topics());
    MetadataImage image = context.metadata();
    return roster
        .target(memberId)
        .within(id -> {
          TopicImage topic = image.topic(id);
          return topic != null && names.contains(topic.name());
        });
  }

  // ---- assignment

  /**
   * Brings the group epoch, the share state and the target assignment up to date.
   *
   * @param cause the change of membership that requires a new epoch, or null if there is none
   */
  private void update(@Nullable String cause, Moment now) {
    MetadataImage image = context.metadata();
    seenTopics = image.topics();
    Map<String, List<String>> subscribers = roster.subscribers();
    List<SimpleAssignor.Topic> assignable = new ArrayList<>();
    long hash = 0;
    for (StateTopics.Entry entry : roster.topics().byId().values()) {
      List<String> members = subscribers.get(entry.name());
      if (members != null && image.topic(entry.id()) != null && !entry.initialized().isEmpty()) {
        List<String> assignees =
            members.stream().filter(id -> !id.startsWith(ShareRequest.HTTP_MEMBER_PREFIX)).toList();
        assignable.add(new SimpleAssignor.Topic(entry.id(), entry.initialized(), assignees));
        // The set of a topic's initialized partitions only grows, so its size identifies it.
        hash = (hash + entry.id().getLeastSignificantBits()) * 37 + entry.initialized().size();
      }
    }
    if (cause != null || hash != roster.epoch().metadataHash()) {
      context.write(ShareRecords.EPOCH.key(), new Epoch(epoch() + 1, hash));
      if (cause != null || held.isEmpty()) {
        history.add(
            context, Objects.requireNonNullElse(cause, "the subscribed partitions changed"), now);
      }
      sinceMs = isEmpty() ? now.wallClockMs() : sinceMs;
    }
    rotate(assignable, now);
    states.advance(subscribers.keySet(), now);
    if (!roster.isAssignmentCurrent() && (isEmpty() || now.monotonicMs() >= nextAssignmentMs)) {
      assign(assignable, now);
    }
    release(now);
  }

  private void rotate(List<SimpleAssignor.Topic> topics, Moment now) {
    if (SimpleAssignor.assignsAll(topics)) {
      rotateAtMs = Long.MAX_VALUE;
    } else if (now.monotonicMs() >= rotateAtMs) {
      roster.raiseEpochAbove(0);
      rotateAtMs = now.monotonicMs() + ROTATION_MS;
    } else {
      rotateAtMs = Math.min(rotateAtMs, now.monotonicMs() + ROTATION_MS);
    }
  }

  private void assign(List<SimpleAssignor.Topic> topics, Moment now) {
    Map<String, Assignment> targets = SimpleAssignor.assign(topics, epoch());
    for (String memberId : roster.members().keySet()) {
      Assignment target = targets.getOrDefault(memberId, Assignment.EMPTY);
      if (!target.equals(roster.targets().get(memberId))) {
        context.write(ShareRecords.TARGET.key(memberId), target);
      }
    }
    context.write(ShareRecords.TARGET_EPOCH.key(), new TargetEpoch(epoch(), now.wallClockMs()));
    // An empty assignment costs nothing, and must not delay the first real one.
    nextAssignmentMs = now.monotonicMs() + (topics.isEmpty() ? 0 : config().assignmentIntervalMs());
  }

  /** Responds to the held heartbeats that have nothing to wait for or have waited long enough. */
  private void release(Moment now) {
    boolean isReady = roster.isAssignmentCurrent() && !states.isFirstAttemptRunning();
    for (Held it : List.copyOf(held.values())) {
      if (isReady || now.monotonicMs() >= it.deadlineMs()) {
        held.remove(it.request().data().memberId());
        respond(it.requestId(), it.request());
      }
    }
  }

  // ---- timers and tasks

  @Override
  public long wakeAtMs() {
    long wakeAtMs = Math.min(rotateAtMs, Math.min(states.wakeAtMs(), sessions.wakeAtMs()));
    if (!isEmpty() && !roster.isAssignmentCurrent()) {
      wakeAtMs = Math.min(wakeAtMs, nextAssignmentMs);
    }

    for (Held it : held.values()) {
      wakeAtMs = Math.min(wakeAtMs, it.deadlineMs());
    }
    return wakeAtMs;
  }

  @Override
  public void onTimer(Moment now, Effects out) {
    Set<String> expired = sessions.expired(now).keySet();
    if (expired.isEmpty() && now.monotonicMs() < wakeAtMs()) {
      return;
    }
    String cause = null;
    for (String memberId : expired) {
      cause = nameOf(Objects.requireNonNull(roster.members().get(memberId))) + " timed out";
      remove(memberId);
    }
    update(cause, now);
    if (!expired.isEmpty()) {
      releaseLocks(expired);
    }
  }

  /**
   * Takes the locks from unresponsive members. A member that leaves keeps them, because its work
   * may just have outlasted {@code max.poll.interval.ms}. The removal is replicated first, since a
   * coordinator that was replaced during a pause finds that all sessions have expired.
   */
  private void releaseLocks(Set<String> memberIds) {
    context.afterWrites((error, _, out) -> {
      List<String> absent =
          memberIds.stream().filter(id -> !sessions.memberIds().contains(id)).toList();
      if (error == Errors.NONE && !absent.isEmpty()) {
        out.startTask(new ReleaseLocks(context.groupId(), absent));
      }
    });
  }

  @Override
  public void onTaskCompleted(
      CoordinatorTask task, @Nullable Object result, Moment now, Effects out) {
    if (task instanceof StateTask change && result instanceof StateTask.Result outcome) {
      states.onTaskCompleted(change, outcome, now, out);
      update(null, now);
    }
  }

  // ---- committed offsets, which a share group does not have

  @Override
  public Errors validateCommit(CommitOffsets request, Moment now) {
    return Errors.GROUP_ID_NOT_FOUND;
  }

  @Override
  public Errors validateFetch(FetchOffsets request) {
    return Errors.GROUP_ID_NOT_FOUND;
  }

  @Override
  public Errors validateOffsetDeletion() {
    return Errors.GROUP_ID_NOT_FOUND;
  }

  @Override
  public boolean isSubscribed(String topic) {
    return roster.members().values().stream().anyMatch(it -> it.topics().contains(topic));
  }

  @Override
  public boolean consumesByOffsets(String topic) {
    return false;
  }

  @Override
  public OptionalLong retainedSinceMs(CommittedOffset offset) {
    return OptionalLong.empty();
  }

  // ---- listing

  @Override
  public Object statusVersion() {
    return roster.version();
  }

  @Override
  public GroupStatus status() {
    return new GroupStatus(
        context.groupId(),
        GroupType.SHARE,
        epoch(),
        roster.targetEpoch().epoch(),
        GroupType.SHARE.protocolName(),
        state(),
        sinceMs,
        Descriptions.members(roster),
        history.causes(),
        context.offsets(),
        roster.topics().matching(it -> !it.initialized().isEmpty()).stream()
            .map(StateTopics.Entry::id)
            .collect(Collectors.toUnmodifiableSet()));
  }

  @Override
  public void checkInvariants() {
    if (!sessions.memberIds().equals(roster.members().keySet())
        || !sessions.memberIds().containsAll(held.keySet())
        || !sessions.memberIds().containsAll(roster.targets().keySet())
        || roster.targetEpoch().epoch() > epoch()
        || (!isEmpty() && states.isAdministering())) {
      throw new IllegalStateException("share group " + context.groupId() + " is inconsistent");
    }
  }
}
