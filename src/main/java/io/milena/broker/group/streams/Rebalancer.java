package io.milena.broker.group.streams;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.group.GroupContext;
import io.milena.broker.group.GroupState;
import io.milena.broker.group.heartbeat.AbstractRebalancer;
import io.milena.broker.group.heartbeat.CurrentAssignment;
import io.milena.broker.group.heartbeat.Sessions;
import io.milena.broker.group.streams.StickyAssignor.Candidate;
import io.milena.broker.group.streams.StreamsRecords.GroupEpoch;
import io.milena.metadata.config.group.MembershipConfig;
import io.milena.metadata.config.group.StreamsGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicsImage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Tracks the topology and the topics of a streams group, and assigns its tasks. */
final class Rebalancer extends AbstractRebalancer<MemberMetadata, Task> {

  private final GroupContext context;
  private final StoredState state;
  private final MemberReports reports;

  private @Nullable TopicLayout layout;
  private @Nullable TopicsImage layoutTopics;

  /** The monotonic time until which a group that was empty waits for more members. */
  private long initialDelayEndMs = Long.MIN_VALUE;

  Rebalancer(GroupContext context, StoredState state, Sessions sessions, MemberReports reports) {
    super(context, state, sessions);
    this.context = context;
    this.state = state;
    this.reports = reports;
  }

  @Override
  protected MembershipConfig config() {
    return context.config().streams().membership();
  }

  /** Returns the layout of the current topology and topics. It is computed only after a change. */
  @SuppressWarnings("ReferenceEquality") // Both are immutable, and are replaced when they change.
  TopicLayout layout() {
    MetadataImage metadata = context.metadata();
    if (layout == null
        || layoutTopics != metadata.topics()
        || layout.topology() != state.topology()) {
      layout = new TopicLayout(state.topology(), metadata);
      layoutTopics = metadata.topics();
    }
    return layout;
  }

  // ---- members and their topology

  /** Adds a member or updates its metadata. */
  void put(String memberId, MemberMetadata member, Moment now) {
    MemberMetadata previous = state.members().get(memberId);
    if (member.equals(previous)) {
      return;
    }
    if (state.members().isEmpty()) {
      initialDelayEndMs = now.monotonicMs() + context.config().streams().initialRebalanceDelayMs();
    }
    context.write(MemberMetadata.TYPE.key(memberId), member);
    if (previous == null) {
      requireRebalance(member.name() + " joined");
    } else if (!previous.isAssignedLike(member)) {
      requireRebalance(member.name() + " changed its process, tags or topology");
    }
    if (previous != null && !previous.processId().equals(member.processId())) {
      // The member acquires its tasks again, because its new process may already have some.
      setAssignment(memberId, CurrentAssignment.none(), now);
    }
  }

  void putTopology(Topology topology, MemberMetadata sender) {
    if (!topology.equals(state.topology())) {
      if (!state.topology().equals(Topology.NONE)) {
        requireRebalance(sender.name() + " changed the topology");
      }
      context.write(Topology.TYPE.key(), topology);
    }
  }

  // ---- the group epoch and the target assignment

  @Override
  public void updateGroupEpoch(Moment now) {
    int epoch = repairedEpoch();
    TopicLayout topics = layout();
    TopicLayout.Problem problem = topics.problem();
    int validated = problem == null ? state.topology().epoch() : -1;
    Map<String, String> configs = assignmentConfigs();
    GroupEpoch stored = state.groupEpoch();
    boolean hasSameTopics =
        stored.metadataHash() == topics.hash() && stored.validatedTopologyEpoch() == validated;
    if (!isRebalanceRequired() && hasSameTopics && stored.assignmentConfigs().equals(configs)) {
      notePartitionCounts(topics.inputCounts());
      return;
    }
    context.write(
        GroupEpoch.TYPE.key(), new GroupEpoch(epoch + 1, topics.hash(), validated, configs));
    if (problem != null && !state.members().isEmpty()) {
      requireRebalance(causeOf(problem));
    }
    startRebalance(
        hasSameTopics
            ? "the settings for standby tasks changed"
            : "a topic of the topology was created or enlarged",
        now);
    if (state.members().isEmpty()) {
      assign(now); // Its timestamp records when the group became empty.
    }
  }

  /** The history omits the names, because its readers may lack the permission to see them. */
  private static String causeOf(TopicLayout.Problem problem) {
    return switch (problem.status()) {
      case MISSING_SOURCE_TOPICS -> "source topics are missing";
      case MISSING_INTERNAL_TOPICS -> "internal topics are missing";
      default -> "topics have the wrong number of partitions";
    };
  }

  private Map<String, String> assignmentConfigs() {
    StreamsGroupConfig config = context.config().streams();
    String standbys = Integer.toString(config.numStandbyReplicas());
    String tags = String.join(",", config.rackAwareAssignmentTags());
    return tags.isEmpty()
        ? Map.of("num.standby.replicas", standbys)
        : Map.of("num.standby.replicas", standbys, "rack.aware.assignment.tags", tags);
  }

  /**
   * Updates the group epoch, and then the target assignment unless it is delayed. While the topics
   * are not ready, the members receive the new epoch and keep their targets for later, but run no
   * tasks.
   */
  void updateTarget(Moment now) {
    // The assignment interval combines changes of members. A new setting does not wait for it.
    boolean hasNewSettings = !state.groupEpoch().assignmentConfigs().equals(assignmentConfigs());
    updateGroupEpoch(now);
    if (!state.isTargetStale()
        || (hasNewSettings ? initialDelayMs(now) : assignmentDelayMs(now)) > 0) {
      return;
    }
    if (layout().problem() == null) {
      assign(now);
    } else {
      Map<String, Set<Task>> unchanged = new TreeMap<>();
      state.members().keySet().forEach(id -> unchanged.put(id, state.target(id)));
      writeTargets(unchanged, layout().inputCounts(), now);
    }
  }

  /** Returns the time until the initial delay and the assignment interval have both passed. */
  long assignmentDelayMs(Moment now) {
    return Math.max(initialDelayMs(now), assignmentDueInMs(now));
  }

  long initialDelayMs(Moment now) {
    return Math.max(initialDelayEndMs, now.monotonicMs()) - now.monotonicMs();
  }

  /** Returns how long the group has been waiting for its topics. */
  long notReadyForMs(Moment now) {
    return groupState() == GroupState.NOT_READY ? now.wallClockMs() - groupStateSinceMs() : 0;
  }

  private void assign(Moment now) {
    List<Candidate> members = new ArrayList<>();
    state
        .members()
        .forEach((memberId, member) ->
            members.add(
                new Candidate(
                    memberId,
                    member.processId(),
                    member.tags(),
                    state.isStale(memberId),
                    state.target(memberId),
                    reports.offsets().of(memberId))));
    StreamsGroupConfig config = context.config().streams();
    TopicLayout topics = layout();
    writeTargets(
        StickyAssignor.assign(
            members,
            topics.tasks(),
            topics::isStateful,
            config.numStandbyReplicas(),
            config.rackAwareAssignmentTags()),
        topics.inputCounts(),
        now);
  }

  // ---- reconciliation

  /**
   * Takes the member's next step towards its target.
   *
   * <p>A member loses tasks only after it has reported its current assignment. Clients report only
   * changes, so one that received and lost a task between two heartbeats would never confirm the
   * revocation, and a report from before it received the task would look like a confirmation.
   *
   * @param owned the tasks that the member last reported
   * @param isJoin whether the member is joining, and therefore runs no tasks
   */
  void reconcile(String memberId, Set<Task> owned, boolean isJoin, Moment now) {
    if (state.isReconciled(memberId) && !state.isTargetStale()) {
      return;
    }
    Set<Task> assigned = state.assignment(memberId).assigned().keySet();
    CurrentAssignment<Task> next = nextAssignment(memberId, owned);
    if (isJoin || owned.containsAll(assigned) || next.assigned().keySet().containsAll(assigned)) {
      setAssignment(memberId, next, now);
      if (next.revoking().isEmpty()) {
        restartRevocationTimeout(memberId, now); // The member is no longer awaited.
      }
    } else {
      startRebalanceTimeout(memberId, now);
    }
  }

  /**
   * A task that changes its role stays on its member without a gap, so that the member keeps its
   * state open: a standby runs until it can be promoted, and a revoked task becomes a standby.
   */
  private CurrentAssignment<Task> nextAssignment(String memberId, Set<Task> owned) {
    CurrentAssignment<Task> current = state.assignment(memberId);
    Set<Task> target = new HashSet<>(state.target(memberId));
    TopicLayout topics = layout();
    target.removeIf(task -> !topics.contains(task));
    Set<Task> wanted = new HashSet<>(target);
    current.assigned().keySet().stream()
        .filter(task -> target.contains(task.asActive()))
        .forEach(wanted::add);
    Set<Task> inProcess = state.heldByOtherThreads(memberId);
    CurrentAssignment<Task> next =
        current.next(
            Math.max(current.epoch(), state.targetEpoch().epoch()),
            wanted,
            owned,
            task -> inProcess.contains(task.asActive()) || (task.isActive() && state.isHeld(task)));
    Map<Task, Integer> assigned = new HashMap<>(next.assigned());
    assigned.keySet().removeIf(it -> !it.isActive() && next.assigned().containsKey(it.asActive()));
    next.revoking().keySet().stream()
        .filter(task -> task.isActive() && target.contains(task.asStandby()))
        .forEach(task -> assigned.putIfAbsent(task.asStandby(), next.epoch()));
    return new CurrentAssignment<>(
        next.epoch(), next.previousEpoch(), next.state(), assigned, next.revoking());
  }
}
