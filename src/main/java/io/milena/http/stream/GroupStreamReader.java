package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.http.group.GroupMember;
import io.milena.http.group.Groups;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stream's membership in a consumer group. A record that the connection has accepted may never
 * reach its reader, so the stream commits only its start, the position at which the reader has
 * resumed, and with {@link StreamPlan#commitsAtEnd} the end of a complete response. With {@link
 * StreamPlan#commitsOnTimer}, it also commits the records that the connection accepted some time
 * ago.
 *
 * <p>All methods except those of {@link GroupMember.Listener} run inside the stream's stage.
 */
final class GroupStreamReader implements GroupMember.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(GroupStreamReader.class);

  /** The callbacks into the stream's stage. */
  interface Stage {
    /** Runs a task within the stage, or never if the stage has ended. */
    void run(Runnable task);

    /** Called when the assignment has changed. */
    void changed();

    /** Called when the group rejects the stream. */
    void rejected(HttpFailure failure);
  }

  private final Groups groups;
  private final String group;
  private final StreamPlan plan;
  private final Function<TopicPartition, Uuid> topicIds;
  private final Stage stage;
  private @Nullable GroupMember member;
  private boolean isAssigned;
  private Map<TopicPartition, Long> assignment = Map.of();
  private Map<TopicPartition, Long> sent = Map.of();
  private Map<TopicPartition, Long> delivered = Map.of();
  private Map<TopicPartition, Long> settled = Map.of();

  /** The IDs of the topics in the latest assignment. */
  private Map<TopicPartition, Uuid> assignedIds = Map.of();

  /** How far the previous assignment was sent, which a rebalance does not repeat. */
  private Map<TopicPartition, Long> sentBefore = Map.of();

  /** The group's committed offsets, as far as they are known. */
  private Map<TopicPartition, Long> committed = Map.of();

  /** Each commit waits for the previous one, which would otherwise overwrite it if it is slower. */
  private CompletionStage<?> lastCommit = CompletableFuture.completedFuture(null);

  /**
   * Creates a membership.
   *
   * @param topicIds returns the current ID of a partition's topic, or {@link Uuid#ZERO_UUID}
   */
  GroupStreamReader(StreamPlan plan, Function<TopicPartition, Uuid> topicIds, Stage stage) {
    this.groups = new Groups(plan.apis());
    this.group = plan.group();
    this.plan = plan;
    this.topicIds = topicIds;
    this.stage = stage;
  }

  void start(GroupMember joining) {
    member = joining;
    joining.start();
  }

  /** Returns the assigned partitions and their start offsets. */
  Map<TopicPartition, Long> assignment() {
    return assignment;
  }

  /** Returns whether the group has provided an assignment, which may be empty. */
  boolean isAssigned() {
    return isAssigned;
  }

  /** Records that the stream is emitting the records up to these positions. */
  void sending(Map<TopicPartition, Long> positions) {
    sent = positions;
  }

  /** Records that the last emitted element has been accepted. */
  void taken() {
    delivered = sent;
  }

  /**
   * Handles the deletion of a partition's topic. A recreated topic is read from its first record,
   * and no offset of the deleted topic is committed for it.
   */
  void deleted(TopicPartition partition) {
    if (assignment.containsKey(partition)) {
      assignment = fromFirst(assignment, partition);
      sent = fromFirst(sent, partition);
      delivered = fromFirst(delivered, partition);
      settled = fromFirst(settled, partition);
      committed = new HashMap<>(committed);
      committed.remove(partition);
    }
  }

  private static Map<TopicPartition, Long> fromFirst(
      Map<TopicPartition, Long> positions, TopicPartition partition) {
    Map<TopicPartition, Long> changed = new HashMap<>(positions);
    changed.put(partition, 0L);
    return changed;
  }

  /**
   * Repeats a failed commit, and with timed commits, commits the positions that had been delivered
   * at the previous call. Called periodically.
   */
  void tick() {
    if (lastCommit.toCompletableFuture().isDone()) {
      var _ = commit(settled);
    }
    if (plan.commitsOnTimer()) {
      settled = delivered;
    }
  }

  private CompletionStage<?> commit(Map<TopicPartition, Long> positions) {
    Map<TopicPartition, Groups.Committed> offsets = new HashMap<>();
    positions.forEach((partition, next) -> {
      if (!next.equals(committed.get(partition))) {
        offsets.put(partition, new Groups.Committed(next, ""));
      }
    });
    GroupMember joined = member;
    if (joined == null || offsets.isEmpty()) {
      return lastCommit;
    }
    committed = positions;
    lastCommit =
        lastCommit
            .thenCompose(_ -> joined.commit(offsets))
            .exceptionally(failure -> {
              LOG.debug(
                  "Failed to commit offsets for a stream of group {}: {}",
                  group,
                  failure.toString());
              // Commit all offsets again next time.
              stage.run(() -> committed = Map.of());
              return null;
            });
    return lastCommit;
  }

  /**
   * Commits and leaves the group when the stream ends.
   *
   * @param complete whether the stream ended normally after sending all requested records
   */
  void leave(boolean complete) {
    GroupMember joined = member;
    if (joined != null) {
      // A late rebalance must not commit less.
      settled = complete && plan.commitsAtEnd() ? sent : settled;
      commit(settled).whenComplete((_, _) -> joined.leave());
    }
  }

  @Override
  public void assigned(List<TopicPartition> partitions) {
    groups
        .stableCommitted(group, partitions)
        .whenComplete((known, failure) ->
            stage.run(() -> {
              if (failure != null) {
                stage.rejected(
                    new HttpFailure(503, 503, "group " + group + ": " + failure.getMessage()));
                return;
              }
              begin(partitions, known);
            }));
  }

  /**
   * Applies an assignment. Its start is committed even for partitions from which nothing is sent,
   * so that the next reader resumes there.
   */
  private void begin(List<TopicPartition> partitions, Map<TopicPartition, Groups.Committed> known) {
    Map<TopicPartition, Uuid> ids = new HashMap<>();
    Map<TopicPartition, Long> before = new HashMap<>();
    Map<TopicPartition, Long> confirmed = new HashMap<>();
    Map<TopicPartition, Long> first = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Uuid id = topicIds.apply(partition);
      Groups.Committed offset = known.get(partition);
      long start = plan.begin(partition, id);
      if (offset != null) {
        before.put(partition, offset.offset());
        start = Math.max(offset.offset(), plan.confirmed(partition, id));
      }
      long unsent =
          id.equals(assignedIds.get(partition)) ? sentBefore.getOrDefault(partition, 0L) : 0;
      ids.put(partition, id);
      confirmed.put(partition, start);
      first.put(partition, Math.max(start, unsent));
    }
    assignedIds = ids;
    committed = before;
    var _ = commit(confirmed);
    take(first, confirmed, true);
  }

  private void take(
      Map<TopicPartition, Long> first, Map<TopicPartition, Long> confirmed, boolean assigned) {
    isAssigned = assigned;
    assignment = first;
    sent = first;
    delivered = first;
    settled = confirmed;
    stage.changed();
  }

  @Override
  public CompletionStage<?> revoked() {
    CompletableFuture<Void> done = new CompletableFuture<>();
    stage.run(() -> {
      CompletionStage<?> committing = commit(plan.commitsOnTimer() ? delivered : settled);
      sentBefore = sent;
      take(Map.of(), Map.of(), false);
      committing.whenComplete((_, _) -> done.complete(null));
    });
    return done;
  }

  @Override
  public void failed(HttpFailure failure) {
    stage.run(() -> stage.rejected(failure));
  }
}
