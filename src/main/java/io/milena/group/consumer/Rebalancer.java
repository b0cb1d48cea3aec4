package io.milena.group.consumer;

import io.milena.coordinator.Moment;
import io.milena.group.CommittedOffset;
import io.milena.group.GroupContext;
import io.milena.group.GroupStatus;
import io.milena.group.RebalanceHistory;
import io.milena.group.assignor.Assignor;
import io.milena.group.assignor.PartitionId;
import io.milena.group.assignor.Subscriber;
import io.milena.group.consumer.ConsumerRecords.GroupEpoch;
import io.milena.group.consumer.ConsumerRecords.ResolvedRegex;
import io.milena.group.consumer.ConsumerRecords.Target;
import io.milena.group.consumer.ConsumerRecords.TargetEpoch;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Changes a group in the three stages of KIP-848: a change of members or topics increments the
 * group epoch, the target assignment is computed for that epoch, and each member is reconciled with
 * its target.
 */
final class Rebalancer {

  /** Bounds the memory of a group, since the default {@code group.consumer.max.size} does not. */
  private static final long STORED_BYTES_MAX = 64L * 1024 * 1024;

  /** A string in a record key is limited to 32,767 bytes, and a char takes up to 3 in UTF-8. */
  private static final int MEMBER_ID_LENGTH_MAX = Short.MAX_VALUE / 3;

  private final GroupContext context;
  private final StoredState state;
  private final Sessions sessions;
  private final SubscribedTopics topics;
  private final Map<String, TopicPattern> patterns = new HashMap<>();
  private final RebalanceHistory history = new RebalanceHistory();

  /** The partition counts that the target assignment covers, or empty if they are unknown. */
  private Map<Uuid, Integer> assignedCounts = Map.of();

  /** The change that requires a new group epoch, or null if there is none. */
  private @Nullable String cause;

  private boolean isRebalancing;
  private boolean isRepaired;

  Rebalancer(GroupContext context, StoredState state, Sessions sessions) {
    this.context = context;
    this.state = state;
    this.sessions = sessions;
    topics = new SubscribedTopics(state);
  }

  List<GroupStatus.Cause> causes() {
    return history.causes();
  }

  /** Notes that the group has settled, so that the next change starts a new rebalance. */
  void rebalanceCompleted() {
    isRebalancing = false;
  }

  // ---- members

  /** Throws an {@link ApiException} if the group cannot store this member. */
  void checkCapacity(String memberId, MemberMetadata member) {
    MemberMetadata stored = state.members().get(memberId);
    if (memberId.length() > MEMBER_ID_LENGTH_MAX) {
      throw Errors.INVALID_REQUEST.exception(
          "MemberId can't be longer than " + MEMBER_ID_LENGTH_MAX + " characters.");
    }
    int maxSize = context.config().consumer().membership().maxSize();
    boolean isNew = stored == null && state.memberIdOf(member.instanceId()) == null;
    if (isNew && state.members().size() >= maxSize) {
      throw Errors.GROUP_MAX_SIZE_REACHED.exception(
          "The consumer group has reached its maximum capacity of %d members. Raise %s."
              .formatted(maxSize, "group.consumer.max.size"));
    }
    if (context.storedBytes() > STORED_BYTES_MAX && !member.equals(stored)) {
      throw Errors.GROUP_MAX_SIZE_REACHED.exception(
          "The subscriptions and assignments of the consumer group exceed %d bytes. Split the group."
              .formatted(STORED_BYTES_MAX));
    }
  }

  /** Adds a member or updates its metadata. */
  void put(String memberId, MemberMetadata member) {
    MemberMetadata previous = state.members().get(memberId);
    if (member.equals(previous)) {
      return;
    }
    context.write(MemberMetadata.TYPE.key(memberId), member);
    if (previous == null) {
      cause = member.name() + " joined";
    } else if (!previous.subscribesLike(member)) {
      cause = member.name() + " changed its subscription";
    }
  }

  /**
   * Removes a member and releases its partitions.
   *
   * @param action the end of a sentence about the member, such as "left"
   */
  void remove(String memberId, String action) {
    cause = state.member(memberId).name() + " " + action;
    deleteRecords(memberId);
  }

  private void deleteRecords(String memberId) {
    context.delete(CurrentAssignment.TYPE.key(memberId));
    context.delete(Target.TYPE.key(memberId));
    context.delete(MemberMetadata.TYPE.key(memberId));
    sessions.remove(memberId);
  }

  /** Passes the partitions of a static member to its successor without a rebalance (KIP-345). */
  void replace(String memberId, String successorId) {
    if (!successorId.equals(memberId) && state.members().containsKey(successorId)) {
      remove(successorId, "changed its group.instance.id");
    }
    MemberMetadata member = state.member(memberId);
    Target target = new Target(state.target(memberId));
    CurrentAssignment assignment = state.assignment(memberId).handedOver(0);
    deleteRecords(memberId);
    context.write(MemberMetadata.TYPE.key(successorId), member);
    context.write(Target.TYPE.key(successorId), target);
    context.write(CurrentAssignment.TYPE.key(successorId), assignment);
  }

  void renewSession(String memberId, Moment now) {
    MemberMetadata.Classic classic = state.member(memberId).classic();
    sessions.renew(
        memberId,
        classic == null
            ? context.config().consumer().membership().sessionTimeoutMs()
            : classic.sessionTimeoutMs(),
        now);
  }

  // ---- patterns

  /**
   * Evaluates a member's pattern if it is new, or if topics or ACLs have changed.
   *
   * @param mayDescribe whether the member has DESCRIBE permission on a topic
   */
  void resolve(String regex, Predicate<String> mayDescribe, Moment now) {
    if (regex.isEmpty()) {
      return;
    }
    MetadataImage image = context.metadata();
    TopicPattern pattern = patterns.computeIfAbsent(regex, TopicPattern::new);
    if (!pattern.update(image)) {
      return;
    }
    Set<String> matches =
        pattern.matches().stream().filter(mayDescribe).collect(Collectors.toSet());
    if (state.isResolved(regex) && matches.equals(state.topicsMatching(regex))) {
      return;
    }
    context.write(
        ResolvedRegex.TYPE.key(regex),
        new ResolvedRegex(matches, image.appliedIndex(), now.wallClockMs()));
    if (matches.isEmpty()) {
      cause =
          "the pattern %s matches no entire name of a topic that the member may describe"
              .formatted(GroupStatus.truncate(regex));
    } else if (cause == null) {
      cause = "the topics that match " + GroupStatus.truncate(regex) + " changed";
    }
  }

  // ---- the group epoch and the target assignment

  /** Increments the group epoch if the members, their subscriptions or their topics changed. */
  void updateGroupEpoch(Moment now) {
    int epoch = isRepaired ? state.groupEpoch().epoch() : repair();
    topics.update(context.metadata());
    if (cause == null && topics.hash() == state.groupEpoch().metadataHash()) {
      if (!state.isTargetStale()) {
        assignedCounts = topics.partitionCounts();
      }
      return;
    }
    state.unusedRegexes().forEach(regex -> context.delete(ResolvedRegex.TYPE.key(regex)));
    patterns.keySet().retainAll(state.regexes());
    context.write(GroupEpoch.TYPE.key(), new GroupEpoch(epoch + 1, topics.hash()));
    String what = cause == null ? "a subscribed topic was created, deleted or enlarged" : cause;
    if (isRebalancing) {
      history.amend(what, now);
    } else {
      history.add(what, now);
    }
    isRebalancing = true;
    cause = null;
    if (state.members().isEmpty()) {
      assign(now); // Its timestamp records when the group became empty.
    }
  }

  /**
   * Starts a rebalance if the loaded records are incomplete.
   *
   * @return the highest epoch in any record
   */
  private int repair() {
    isRepaired = true;
    List<String> orphans = state.orphans();
    orphans.forEach(this::deleteRecords);
    int targetEpoch = state.targetEpoch().epoch();
    int epoch = Math.max(state.groupEpoch().epoch(), targetEpoch);
    boolean isIncomplete = !orphans.isEmpty() || epoch > state.groupEpoch().epoch();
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

  /**
   * Updates the group epoch, and then the target assignment unless the previous one is more recent
   * than {@code consumer.assignment.interval.ms}.
   */
  void updateTarget(Moment now) {
    updateGroupEpoch(now);
    long ageMs = now.wallClockMs() - state.targetEpoch().timestampMs();
    boolean isDue =
        !state.hasTargets()
            || ageMs < 0 // The clock was set back, or differs from the previous coordinator's.
            || ageMs >= context.config().consumer().membership().assignmentIntervalMs();
    if (state.isTargetStale() && isDue) {
      assign(now);
    }
  }

  /** Returns the enabled assignor that most members prefer, or else the default one. */
  String assignorName() {
    Map<String, Integer> votes = new HashMap<>();
    for (MemberMetadata member : state.members().values()) {
      if (member.assignor() != null) {
        votes.merge(member.assignor(), 1, Integer::sum);
      }
    }
    return Collections.max(
        context.config().consumer().assignors(),
        Comparator.comparingInt(name -> votes.getOrDefault(name, 0)));
  }

  private void assign(Moment now) {
    Map<Map.Entry<Set<String>, String>, Set<Uuid>> subscriptions = new HashMap<>();
    List<Subscriber> members = new ArrayList<>();
    state
        .members()
        .forEach((memberId, member) -> {
          Set<Uuid> subscribed =
              subscriptions.computeIfAbsent(
                  Map.entry(member.topics(), member.regex()), _ -> topics.of(member));
          members.add(
              new Subscriber(memberId, member.instanceId(), subscribed, state.target(memberId)));
        });
    // A new member gets its partitions soonest from the members whose heartbeats arrive next.
    members.sort(Comparator.comparingLong(it -> sessions.nextHeartbeatMs(it.memberId(), now)));
    Assignor assignor = Objects.requireNonNull(Assignor.BY_NAME.get(assignorName()));
    assignor
        .assign(members, topics.partitionCounts())
        .forEach((memberId, partitions) -> {
          if (!state.hasTarget(memberId) || !partitions.equals(state.target(memberId))) {
            context.write(Target.TYPE.key(memberId), new Target(partitions));
          }
        });
    context.write(
        TargetEpoch.TYPE.key(), new TargetEpoch(state.groupEpoch().epoch(), now.wallClockMs()));
    commitStartOfAddedPartitions(now);
    assignedCounts = topics.partitionCounts();
  }

  /**
   * Commits offset 0 for the partitions that were added to a topic for which the group has offsets.
   * With {@code auto.offset.reset=latest}, their owners would otherwise skip the records that were
   * produced before the assignment reached them.
   */
  private void commitStartOfAddedPartitions(Moment now) {
    topics
        .partitionCounts()
        .forEach((topicId, count) -> {
          TopicImage topic = context.metadata().topic(topicId);
          Map<Integer, CommittedOffset> committed =
              topic == null ? null : context.offsets().get(topic.name());
          if (topic == null || committed == null) {
            return;
          }
          for (int index = assignedCounts.getOrDefault(topicId, count); index < count; index++) {
            if (!committed.containsKey(index)) {
              context.writeOffset(
                  new TopicPartition(topic.name(), index),
                  new CommittedOffset(0, -1, "", now.wallClockMs(), OptionalLong.empty(), topicId));
            }
          }
        });
  }

  // ---- reconciliation

  /**
   * Returns the member's next step towards its target, without taking it.
   *
   * @param owned the partitions that the member reports, or null if it did not report them
   */
  CurrentAssignment nextAssignment(String memberId, @Nullable Set<PartitionId> owned) {
    CurrentAssignment current = state.assignment(memberId);
    if (state.isReconciled(memberId) && !state.isTargetStale()) {
      return current;
    }
    Set<PartitionId> target = state.target(memberId);
    if (state.isTargetStale()) {
      // A member must lose a topic as soon as it unsubscribes, even if the assignment is delayed.
      Set<Uuid> subscribed = topics.of(state.member(memberId));
      target =
          target.stream()
              .filter(it -> subscribed.contains(it.topicId()))
              .collect(Collectors.toSet());
    }
    return current.next(
        Math.max(current.epoch(), state.targetEpoch().epoch()), target, owned, state::isHeld);
  }

  /** Takes the step that {@link #nextAssignment} returns. */
  void reconcile(String memberId, @Nullable Set<PartitionId> owned, Moment now) {
    CurrentAssignment next = nextAssignment(memberId, owned);
    if (!next.equals(state.assignment(memberId))) {
      context.write(CurrentAssignment.TYPE.key(memberId), next);
      restartRevocationTimeout(memberId, now);
    }
  }

  /** Gives the member its rebalance timeout to revoke partitions, if it has any to revoke. */
  void restartRevocationTimeout(String memberId, Moment now) {
    sessions.cancelRebalanceTimeout(memberId);
    if (!state.assignment(memberId).revoking().isEmpty()) {
      sessions.startRebalanceTimeout(memberId, state.member(memberId).rebalanceTimeoutMs(), now);
    }
  }
}
