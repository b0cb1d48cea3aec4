package io.milena.broker.group.consumer;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.GroupStatus;
import io.milena.broker.group.assignor.Assignor;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.assignor.Subscriber;
import io.milena.broker.group.consumer.ConsumerRecords.GroupEpoch;
import io.milena.broker.group.consumer.ConsumerRecords.ResolvedRegex;
import io.milena.broker.group.heartbeat.AbstractRebalancer;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.metadata.config.group.MembershipConfig;
import io.milena.metadata.image.MetadataImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/** Tracks the subscriptions of a consumer group, and assigns their partitions. */
final class Rebalancer extends AbstractRebalancer<MemberMetadata, PartitionId> {

  private final GroupContext context;
  private final StoredState state;
  private final Sessions sessions;
  private final SubscribedTopics topics;
  private final Map<String, TopicPattern> patterns = new HashMap<>();

  Rebalancer(GroupContext context, StoredState state, Sessions sessions) {
    super(context, state, sessions);
    this.context = context;
    this.state = state;
    this.sessions = sessions;
    topics = new SubscribedTopics(state);
  }

  @Override
  protected MembershipConfig config() {
    return context.config().consumer().membership();
  }

  // ---- members

  /** Adds a member or updates its metadata. */
  void put(String memberId, MemberMetadata member) {
    MemberMetadata previous = state.members().get(memberId);
    if (member.equals(previous)) {
      return;
    }
    context.write(MemberMetadata.TYPE.key(memberId), member);
    if (previous == null) {
      requireRebalance(member.name() + " joined");
    } else if (!previous.subscribesLike(member)) {
      requireRebalance(member.name() + " changed its subscription");
    }
  }

  @Override
  protected int sessionTimeoutMs(MemberMetadata member) {
    MemberMetadata.Classic classic = member.classic();
    return classic == null ? super.sessionTimeoutMs(member) : classic.sessionTimeoutMs();
  }

  /** A classic member does not announce that it leaves, so it can always be replaced. */
  @Override
  protected boolean isReplaceable(String memberId) {
    return super.isReplaceable(memberId) || state.member(memberId).classic() != null;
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
      requireRebalance(
          "the pattern %s matches no entire name of a topic that the member may describe"
              .formatted(GroupStatus.truncate(regex)));
    } else if (!isRebalanceRequired()) {
      requireRebalance("the topics that match " + GroupStatus.truncate(regex) + " changed");
    }
  }

  // ---- the group epoch and the target assignment

  /** Increments the group epoch if the members, their subscriptions or their topics changed. */
  @Override
  public void updateGroupEpoch(Moment now) {
    int epoch = repairedEpoch();
    topics.update(context.metadata());
    if (!isRebalanceRequired() && topics.hash() == state.groupEpoch().metadataHash()) {
      notePartitionCounts(topics.partitionCounts());
      return;
    }
    state.unusedRegexes().forEach(regex -> context.delete(ResolvedRegex.TYPE.key(regex)));
    patterns.keySet().retainAll(state.regexes());
    context.write(GroupEpoch.TYPE.key(), new GroupEpoch(epoch + 1, topics.hash()));
    startRebalance("a subscribed topic was created, deleted or enlarged", now);
    if (state.members().isEmpty()) {
      assign(now); // Its timestamp records when the group became empty.
    }
  }

  /**
   * Updates the group epoch, and then the target assignment unless the previous one is more recent
   * than {@code consumer.assignment.interval.ms}.
   */
  void updateTarget(Moment now) {
    updateGroupEpoch(now);
    if (state.isTargetStale() && assignmentDueInMs(now) == 0) {
      assign(now);
    }
  }

  /** Returns whether the group is stable, and {@link #updateTarget} has nothing to examine. */
  boolean isSettled() {
    return groupState() == GroupState.STABLE
        && !isRebalanceRequired()
        && topics.isCurrent(context.metadata());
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

  private record SubscriptionKey(Set<String> topics, String regex)
      implements Comparable<SubscriptionKey> {
    private static final Comparator<SubscriptionKey> ORDER =
        Comparator.comparing(SubscriptionKey::regex)
            .thenComparing(key -> new TreeSet<>(key.topics).toString());

    @Override
    public int compareTo(SubscriptionKey other) {
      return ORDER.compare(this, other);
    }
  }

  private void assign(Moment now) {
    Map<SubscriptionKey, Set<Uuid>> subscriptions = new HashMap<>();
    List<Subscriber> members = new ArrayList<>();
    state
        .members()
        .forEach((memberId, member) -> {
          Set<Uuid> subscribed =
              subscriptions.computeIfAbsent(
                  new SubscriptionKey(member.topics(), member.regex()), _ -> topics.of(member));
          members.add(
              new Subscriber(memberId, member.instanceId(), subscribed, state.target(memberId)));
        });
    // A new member gets its partitions soonest from the members whose heartbeats arrive next.
    members.sort(Comparator.comparingLong(it -> sessions.nextHeartbeatMs(it.memberId(), now)));
    Assignor assignor = Objects.requireNonNull(Assignor.BY_NAME.get(assignorName()));
    writeTargets(assignor.assign(members, topics.partitionCounts()), topics.partitionCounts(), now);
  }

  // ---- reconciliation

  /**
   * Returns the member's next step towards its target, without taking it.
   *
   * @param owned the partitions that the member reports, or null if it did not report them
   */
  CurrentAssignment<PartitionId> nextAssignment(String memberId, @Nullable Set<PartitionId> owned) {
    CurrentAssignment<PartitionId> current = state.assignment(memberId);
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
    setAssignment(memberId, nextAssignment(memberId, owned), now);
  }
}
