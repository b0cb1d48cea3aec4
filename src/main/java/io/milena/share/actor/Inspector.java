package io.milena.share.actor;

import io.milena.broker.coordinator.Moment;
import io.milena.broker.monitor.share.DeliveryTotals;
import io.milena.broker.monitor.share.RecordCounts;
import io.milena.broker.monitor.share.SharePartitionStatus;
import io.milena.broker.monitor.share.SkipCounts;
import io.milena.common.Durations;
import io.milena.common.threads.Threads;
import io.milena.metadata.config.group.ShareGroupConfig;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaView;
import io.milena.share.SharePartitionKey;
import io.milena.share.partition.SharePartition;
import io.milena.share.partition.StateLimits;
import io.milena.share.state.ShareState;
import io.milena.share.state.ShareStateSummary;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Determines the status of share-partitions that no consumer is reading. It previews what the next
 * consumer would find, by running the state machine on a copy of the stored state and then
 * discarding it. Monitoring therefore neither filters records nor occupies the memory budget. This
 * class is thread-safe.
 */
final class Inspector {

  private static final int CACHED_MAX = 10_000;
  private static final long READ_TIMEOUT_SECONDS = 10;

  /** The status that the actor of a share-partition has reported. */
  record Loaded(int stateEpoch, SharePartitionStatus status) {}

  /**
   * The inputs of a preview, apart from the time and the end of the log.
   *
   * @param totals those of the actor, which reveal changes that the summary does not show
   */
  private record Inputs(
      ShareStateSummary summary,
      ShareGroupConfig config,
      long logStartOffset,
      @Nullable DeliveryTotals totals) {}

  /**
   * @param validUntilMs the monotonic time at which the first delayed record is due
   */
  private record Preview(
      Inputs inputs, long endOffset, long validUntilMs, SharePartitionStatus status) {

    /** A preview that stopped before the end of the log would stop there again. */
    boolean covers(Inputs current, long currentEndOffset, Moment now) {
      return inputs.equals(current)
          && now.monotonicMs() < validUntilMs
          && (currentEndOffset == endOffset
              || (currentEndOffset > endOffset && status.counts().unread() > 0));
    }

    SharePartitionStatus statusAt(long currentEndOffset) {
      RecordCounts appended =
          new RecordCounts(Math.max(0, currentEndOffset - endOffset), 0, 0, 0, 0, 0, 0);
      boolean isExact =
          status.isExact() && (appended.unread() == 0 || status.counts().unread() > 0);
      return status.with(status.counts().plus(appended), isExact, status.heldOffsets());
    }
  }

  private final ShareEnvironment environment;

  /** One thread, so that previews use at most one core and hold one copy of a state at a time. */
  private final ThreadPoolExecutor thread = Threads.pool("share-inspector", 1);

  /** The latest previews, the least recently used first. Guarded by this. */
  private final SequencedMap<SharePartitionKey, CompletableFuture<Preview>> previews =
      new LinkedHashMap<>(16, 0.75f, true);

  Inspector(ShareEnvironment environment) {
    this.environment = environment;
  }

  /**
   * Returns the status of a share-partition.
   *
   * @param loaded the status from its actor, or null if it has none
   */
  CompletableFuture<SharePartitionStatus> status(
      SharePartitionKey key, Replica replica, @Nullable Loaded loaded) {
    if (loaded != null && loaded.status().counts().locked() > 0) {
      return CompletableFuture.completedFuture(loaded.status());
    }
    // An actor outlives its consumers for a while. Meanwhile, it reads no records and does not
    // notice a reset.
    return environment
        .store()
        .summary(key)
        .thenCompose(summary -> {
          if (loaded == null || loaded.stateEpoch() != summary.stateEpoch()) {
            return preview(key, replica, summary, null);
          }
          SharePartitionStatus live = loaded.status();
          return live.isExact()
              ? CompletableFuture.completedFuture(live)
              : preview(key, replica, summary, live.totals()).thenApply(it -> refine(live, it));
        });
  }

  private static SharePartitionStatus refine(
      SharePartitionStatus live, SharePartitionStatus preview) {
    return preview.counts().unread() < live.counts().unread()
        ? live.with(preview.counts(), preview.isExact(), preview.heldOffsets())
        : live;
  }

  private CompletableFuture<SharePartitionStatus> preview(
      SharePartitionKey key,
      Replica replica,
      ShareStateSummary summary,
      @Nullable DeliveryTotals totals) {
    ShareGroupConfig config = environment.configs().of(key.groupId()).share();
    ReplicaView view = replica.clientView();
    long endOffset = LogScanner.endOffset(view, config);
    if (summary.startOffset() >= endOffset || endOffset == 0) {
      return CompletableFuture.completedFuture(
          SharePartitionStatus.drained(endOffset, summary.skipped()));
    }
    Inputs inputs = new Inputs(summary, config, view.log().logStartOffset(), totals);
    return cached(key, inputs, endOffset, () -> compute(key, replica, inputs))
        .thenApply(preview ->
            withProblem(preview.statusAt(endOffset), config, replica.partition().topic()));
  }

  /** Explains why failed records are waiting, although nothing is trying to write them now. */
  private SharePartitionStatus withProblem(
      SharePartitionStatus status, ShareGroupConfig config, String topic) {
    return status.counts().awaitingDeadLetter() == 0
        ? status
        : status.withDeadLetterProblem(
            environment.deadLetters().problem(config.deadLetters(), topic));
  }

  /** Returns the previous preview if it is still valid or in progress, and otherwise starts one. */
  private synchronized CompletableFuture<Preview> cached(
      SharePartitionKey key, Inputs inputs, long endOffset, Supplier<Preview> computation) {
    CompletableFuture<Preview> preview = previews.get(key);
    if (preview == null
        || preview.isCompletedExceptionally()
        || (preview.isDone() && !preview.join().covers(inputs, endOffset, environment.now()))) {
      preview = CompletableFuture.supplyAsync(computation, thread);
      previews.put(key, preview);
      if (previews.size() > CACHED_MAX) {
        previews.pollFirstEntry();
      }
    }
    return preview;
  }

  private Preview compute(SharePartitionKey key, Replica replica, Inputs inputs) {
    ShareState state =
        environment
            .clock()
            .orTimeout(environment.store().read(key), Durations.ofSeconds(READ_TIMEOUT_SECONDS))
            .join();
    if (state.startOffset() == ShareState.NO_OFFSET) {
      // The partition was added while the group had no members, so the group will start at 0.
      state = new ShareState(state.stateEpoch(), 0, List.of());
    }
    Moment now = environment.now();
    ReplicaView view = replica.clientView();
    ShareGroupConfig config = inputs.config();
    SharePartition copy = new SharePartition(state, config, StateLimits.DEFAULT, now);
    copy.onLogStart(view.log().logStartOffset());
    try {
      // A preview must not cause downloads, so tiered records count as unread.
      if (copy.cursor() >= view.log().localStartOffset()) {
        new LogScanner(
                copy, new BatchDecoder(), environment, key.groupId(), replica.partition().topic())
            .scan(view, config, Integer.MAX_VALUE, now);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    long endOffset = LogScanner.endOffset(view, config);
    SharePartitionStatus found = copy.status(endOffset, "");
    // Deleted records are already lost, whereas the filter can still be changed.
    SkipCounts skipped = state.skipped().plus(new SkipCounts(0, 0, found.totals().lost(), 0));
    long delayMs = copy.delayUntilNextEventMs(now);
    return new Preview(
        inputs,
        endOffset,
        delayMs == Long.MAX_VALUE
            ? Long.MAX_VALUE
            : Durations.deadlineMs(now.monotonicMs(), delayMs),
        new SharePartitionStatus(
            found.startOffset(),
            found.counts(),
            found.isExact(),
            skipped,
            DeliveryTotals.NONE,
            found.pauseReason(),
            "",
            found.heldOffsets()));
  }
}
