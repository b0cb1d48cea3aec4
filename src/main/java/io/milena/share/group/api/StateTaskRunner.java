package io.milena.share.group.api;

import io.milena.broker.Stages;
import io.milena.common.Clock;
import io.milena.metadata.config.OffsetReset;
import io.milena.share.SharePartitionKey;
import io.milena.share.group.StateTask;
import io.milena.share.group.StateTask.Change;
import io.milena.share.group.StateTask.Initialize;
import io.milena.share.group.StateTask.Result;
import io.milena.share.state.ShareStateStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies the changes that share groups make to their share state. This class is thread-safe. */
public final class StateTaskRunner {

  private static final Logger LOG = LoggerFactory.getLogger(StateTaskRunner.class);

  private final ShareStateStore store;
  private final LeaderOffsets offsets;
  private final Clock clock;

  public StateTaskRunner(ShareStateStore store, LeaderOffsets offsets, Clock clock) {
    this.store = store;
    this.offsets = offsets;
    this.clock = clock;
  }

  /** Runs a task. The future never completes exceptionally. */
  public CompletableFuture<Result> run(StateTask task) {
    CompletableFuture<Map<SharePartitionKey, Long>> startOffsets = resolveStartOffsets(task);
    Map<SharePartitionKey, Errors> failures = new ConcurrentHashMap<>();
    AtomicInteger fencingEpoch = new AtomicInteger(Result.NOT_FENCED);
    List<CompletableFuture<Void>> changes =
        task.changes().stream()
            .map(change ->
                apply(change, task.stateEpoch(), startOffsets)
                    .exceptionallyCompose(failure -> {
                      Errors error = Stages.errorOf(failure);
                      failures.put(change.key(), error);
                      return error == Errors.FENCED_STATE_EPOCH
                          ? store
                              .summary(change.key())
                              .thenAccept(
                                  it -> fencingEpoch.accumulateAndGet(it.stateEpoch(), Math::max))
                          : CompletableFuture.completedFuture(null);
                    }))
            .toList();
    return Stages.all(changes)
        .toCompletableFuture()
        .handle((_, _) -> {
          if (!failures.isEmpty() && !task.isRetry() && fencingEpoch.get() == Result.NOT_FENCED) {
            var example = failures.entrySet().iterator().next();
            LOG.warn(
                "Share group {} failed to change the state of {} partitions, for example partition"
                    + " {} of the topic with ID {}: {}",
                example.getKey().groupId(),
                failures.size(),
                example.getKey().partition(),
                example.getKey().topicId(),
                example.getValue());
          }
          return new Result(failures.keySet(), fencingEpoch.get());
        });
  }

  private CompletableFuture<Void> apply(
      Change change, int epoch, CompletableFuture<Map<SharePartitionKey, Long>> startOffsets) {
    return switch (change) {
      case Initialize it ->
          startOffsets.thenCompose(found -> {
            Long offset = found.get(it.key());
            return offset == null || offset < 0
                ? CompletableFuture.failedFuture(Errors.LEADER_NOT_AVAILABLE.exception())
                : store.initialize(it.key(), epoch, offset);
          });
      case StateTask.InitializeAtZero it -> store.initialize(it.key(), epoch, 0);
      case StateTask.Reset it -> store.reset(it.key(), epoch, it.startOffset());
      case StateTask.Delete it -> store.delete(it.key(), epoch);
    };
  }

  private CompletableFuture<Map<SharePartitionKey, Long>> resolveStartOffsets(StateTask task) {
    List<Initialize> changes =
        task.changes().stream()
            .filter(Initialize.class::isInstance)
            .map(Initialize.class::cast)
            .toList();
    if (changes.isEmpty()) {
      return CompletableFuture.completedFuture(Map.of());
    }
    Initialize first = changes.getFirst(); // All changes of a task have the same settings.
    List<SharePartitionKey> keys = changes.stream().map(Initialize::key).toList();
    return switch (first.policy()) {
      case OffsetReset.Earliest _ ->
          offsets.find(keys, ListOffsetsRequest.EARLIEST_TIMESTAMP, first.isolation());
      case OffsetReset.Latest _ ->
          offsets.find(keys, ListOffsetsRequest.LATEST_TIMESTAMP, first.isolation());
      case OffsetReset.ByDuration(long ageMs) -> {
        long timestamp = Math.max(0, clock.wallClockMs() - ageMs);
        // The end offsets are read first, so that records produced in between are not skipped.
        yield offsets
            .find(keys, ListOffsetsRequest.LATEST_TIMESTAMP, first.isolation())
            .thenCompose(ends ->
                offsets
                    .find(ends.keySet(), timestamp, first.isolation())
                    .thenApply(found -> {
                      found.replaceAll(
                          (key, offset) -> offset < 0 ? ends.getOrDefault(key, offset) : offset);
                      return found;
                    }));
      }
    };
  }
}
