package io.milena.share.group;

import io.milena.broker.coordinator.Effects;
import io.milena.broker.coordinator.Moment;
import io.milena.broker.coordinator.WriteErrors;
import io.milena.broker.group.GroupContext;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.TopicImage;
import io.milena.share.SharePartitionKey;
import io.milena.share.group.ShareRequest.DeleteOffsets;
import io.milena.share.group.ShareRequest.ResetOffsets;
import io.milena.share.group.StateTask.Change;
import io.milena.share.group.StateTask.Result;
import io.milena.share.group.StateTopics.Entry;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData.DeleteShareGroupOffsetsResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * Creates, resets and deletes the share state of one group, with one {@link StateTask} at a time.
 *
 * <p>A task carries the group epoch and starts only after that epoch and the affected topics are
 * replicated. A reset or deletion raises the epoch first. A late task, even one from a former
 * coordinator, therefore cannot undo a newer one, and a new coordinator finds all unfinished
 * initializations and deletions in the records.
 */
final class StateChanges {

  static final long RETRY_BACKOFF_MS = 1_000;

  private record PendingReset(long requestId, ResetOffsets request) {}

  private record PendingDeletion(
      long requestId, DeleteOffsets request, DeleteShareGroupOffsetsResponseData response) {}

  private final GroupContext context;
  private final Roster roster;
  private @Nullable StateTask inFlight;
  private @Nullable PendingReset reset;
  private @Nullable PendingDeletion deletion;

  /** The monotonic time of the next attempt, or {@link Long#MAX_VALUE} if none is scheduled. */
  private long retryAtMs = Long.MAX_VALUE;

  /** Whether the end of a deletion is not replicated yet. */
  private boolean isFinishingDeletion;

  private boolean isStopped;

  /** The subscribed topics that do not exist. All records of such a topic will be new. */
  private Set<String> missingTopics = Set.of();

  StateChanges(GroupContext context, Roster roster) {
    this.context = context;
    this.roster = roster;
  }

  boolean isIdle() {
    return inFlight == null && !isAdministering();
  }

  /** Returns whether a reset or deletion is in progress, during which the group must stay empty. */
  boolean isAdministering() {
    return reset != null || isFinishingDeletion || isDeleting();
  }

  private boolean isDeleting() {
    return roster.topics().byId().values().stream().anyMatch(Entry::isDeleting);
  }

  /** Returns whether a task is running that is likely to finish soon. */
  boolean isFirstAttemptRunning() {
    return inFlight != null && !inFlight.isRetry();
  }

  long wakeAtMs() {
    return retryAtMs;
  }

  void retryLater(Moment now) {
    retryAtMs = now.monotonicMs() + RETRY_BACKOFF_MS;
  }

  /** Starts the next task if one is needed for the subscribed topics or for a deletion. */
  void advance(Set<String> subscribed, Moment now) {
    if (inFlight != null) {
      return;
    }
    MetadataImage image = context.metadata();
    Map<Uuid, Entry> topics = new HashMap<>(roster.topics().byId());
    // The share state coordinator removes the state of a deleted topic by itself.
    topics.keySet().removeIf(id -> image.topic(id) == null);
    boolean hasNewTopics = addTopics(subscribed, image, topics);
    store(topics);
    if (deletion != null && !isDeleting()) {
      context.reply(deletion.requestId(), deletion.request(), deletion.response());
      deletion = null;
    }

    List<Change> changes = new ArrayList<>();
    for (Entry entry : roster.topics().byId().values()) {
      TopicImage topic = image.topic(entry.id());
      if (topic != null && (entry.isDeleting() || subscribed.contains(topic.name()))) {
        addChanges(entry, topic.partitions().size(), changes);
      }
    }
    boolean isRetry = retryAtMs != Long.MAX_VALUE && !hasNewTopics;
    if (changes.isEmpty()) {
      retryAtMs = Long.MAX_VALUE;
    } else if (!isRetry || now.monotonicMs() >= retryAtMs) {
      start(changes, isRetry);
    }
  }

  private boolean addTopics(Set<String> subscribed, MetadataImage image, Map<Uuid, Entry> topics) {
    int countBefore = topics.size();
    Set<String> missing = new HashSet<>();
    for (String name : subscribed) {
      TopicImage topic = image.topic(name);
      if (topic == null) {
        missing.add(name);
      } else if (!topics.containsKey(topic.id())) {
        // A topic that was deleted and created again between two heartbeats was never missing.
        boolean isNew =
            missingTopics.contains(name)
                || !roster
                    .topics()
                    .matching(it -> it.name().equals(name) && !it.isDeleting())
                    .isEmpty();
        topics.put(topic.id(), newEntry(topic, isNew));
      }
    }
    missingTopics = missing;
    return topics.size() > countBefore;
  }

  private static Entry newEntry(TopicImage topic, boolean startsAtZero) {
    Set<Integer> existing =
        IntStream.range(0, startsAtZero ? 0 : topic.partitions().size())
            .boxed()
            .collect(Collectors.toSet());
    return new Entry(topic.id(), topic.name(), existing, Set.of(), false);
  }

  private void addChanges(Entry entry, int partitionCount, List<Change> changes) {
    ShareGroupConfig config = context.config().share();
    for (int partition = 0; partition < partitionCount; partition++) {
      SharePartitionKey key = new SharePartitionKey(context.groupId(), entry.id(), partition);
      if (entry.isDeleting()) {
        changes.add(new StateTask.Delete(key));
      } else if (entry.initializing().contains(partition)) {
        changes.add(
            new StateTask.Initialize(key, config.autoOffsetReset(), config.isolationLevel()));
      } else if (!entry.initialized().contains(partition)) {
        changes.add(new StateTask.InitializeAtZero(key));
      }
    }
  }

  private void store(Map<Uuid, Entry> topics) {
    if (!topics.equals(roster.topics().byId())) {
      context.write(ShareRecords.TOPICS.key(), new StateTopics(topics));
    }
  }

  private void start(List<Change> changes, boolean isRetry) {
    StateTask task = new StateTask(roster.epoch().value(), List.copyOf(changes), isRetry);
    inFlight = task;
    retryAtMs = Long.MAX_VALUE;
    context.afterWrites((error, now, out) -> {
      if (isStopped || !task.equals(inFlight)) {
        return;
      }
      if (error == Errors.NONE) {
        out.startTask(task);
      } else {
        inFlight = null;
        onFailure(WriteErrors.toClient(error), now, out);
      }
    });
  }

  private void onFailure(Errors error, Moment now, Effects out) {
    if (reset == null) {
      retryLater(now);
    } else {
      out.reply(reset.requestId(), reset.request().errorResponse(error));
      reset = null;
    }
  }

  void onTaskCompleted(StateTask task, Result result, Moment now, Effects out) {
    if (!task.equals(inFlight)) {
      return; // It was started before a rollback.
    }
    inFlight = null;
    if (result.fencingEpoch() != Result.NOT_FENCED) {
      roster.raiseEpochAbove(result.fencingEpoch());
      start(task.changes(), task.isRetry());
      return;
    }
    recordSuccesses(task, result);
    if (!result.failed().isEmpty()) {
      onFailure(Errors.COORDINATOR_NOT_AVAILABLE, now, out);
    } else if (reset != null) {
      context.reply(reset.requestId(), reset.request(), reset.request().errorResponse(Errors.NONE));
      reset = null;
    }
  }

  private void recordSuccesses(StateTask task, Result result) {
    Map<Uuid, Set<Integer>> initialized = new HashMap<>();
    Set<Uuid> deleted = new HashSet<>();
    for (Change change : task.changes()) {
      SharePartitionKey key = change.key();
      if (change instanceof StateTask.Delete) {
        deleted.add(key.topicId());
      } else if (!result.failed().contains(key)) {
        initialized.computeIfAbsent(key.topicId(), _ -> new HashSet<>()).add(key.partition());
      }
    }
    result.failed().forEach(key -> deleted.remove(key.topicId()));

    Map<Uuid, Entry> topics = new HashMap<>(roster.topics().byId());
    initialized.forEach((id, partitions) ->
        topics.computeIfPresent(id, (_, entry) -> entry.withInitialized(partitions)));
    topics.keySet().removeAll(deleted);
    store(topics);
    if (!deleted.isEmpty()) {
      // DeleteGroups continues after this write. A member that joined now would make it fail.
      isFinishingDeletion = true;
      context.afterWrites((_, _, _) -> isFinishingDeletion = false);
    }
  }

  // ---- administration, which requires a group that is empty and idle

  void reset(long requestId, ResetOffsets request) {
    Map<Uuid, Entry> topics = new HashMap<>(roster.topics().byId());
    List<Change> changes = new ArrayList<>();
    request
        .startOffsets()
        .forEach((partition, offset) -> {
          TopicImage topic = context.metadata().topic(partition.topicId());
          if (topic != null) {
            topics.computeIfAbsent(topic.id(), _ -> newEntry(topic, false));
            changes.add(
                new StateTask.Reset(
                    new SharePartitionKey(context.groupId(), topic.id(), partition.partition()),
                    offset));
          }
        });
    roster.raiseEpochAbove(0);
    store(topics);
    reset = new PendingReset(requestId, request);
    start(changes, false);
  }

  void deleteOffsets(long requestId, DeleteOffsets request) {
    DeleteShareGroupOffsetsResponseData response = new DeleteShareGroupOffsetsResponseData();
    request
        .topics()
        .forEach((id, name) -> {
          var topic = new DeleteShareGroupOffsetsResponseTopic().setTopicId(id).setTopicName(name);
          if (!roster.topics().byId().containsKey(id)) {
            topic
                .setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code())
                .setErrorMessage("There is no offset information to delete.");
          }
          response.responses().add(topic);
        });
    markForDeletion(request.topics().keySet());
    deletion = new PendingDeletion(requestId, request, response);
  }

  /** Records that the state of these topics is to be deleted; {@link #advance} deletes it. */
  void markForDeletion(Collection<Uuid> topicIds) {
    Map<Uuid, Entry> topics = new HashMap<>(roster.topics().byId());
    topicIds.forEach(id -> topics.computeIfPresent(id, (_, entry) -> entry.deleting()));
    if (!topics.equals(roster.topics().byId())) {
      roster.raiseEpochAbove(0);
      store(topics);
    }
  }

  void stop(Errors error, Effects out) {
    isStopped = true;
    if (reset != null) {
      out.reply(reset.requestId(), reset.request().errorResponse(error));
    }
    if (deletion != null) {
      out.reply(deletion.requestId(), deletion.request().errorResponse(error));
    }
    reset = null;
    deletion = null;
  }
}
