package io.milena.tier.backup;

import io.milena.broker.transaction.actor.CommitPause;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.SchemaValidation;
import io.milena.metadata.image.TopicImage;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.tier.store.StoreFailures;
import io.milena.tier.upload.Uploads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in choosing the offsets of a restore point, which together are called a cut.
 * {@link RestorePointWriter} starts each phase only when all nodes have completed the previous one.
 * This class is thread-safe.
 */
public final class CutParticipant {
  /** The longest delay of a commit, even if the node that leads the round disappears. */
  static final long PAUSE_MS = 2_000;

  private static final long DRAIN_MS = 1_000;
  private static final long DRAIN_CHECK_MS = 2;

  /**
   * The phases in their order. A partition is cut before the partitions that its records refer to.
   */
  public enum Phase {
    /** Checks that the node responds, so that a node that hangs delays no commits. */
    PREPARE,
    /** Delays new commits, and waits for those in progress. */
    PAUSE,
    /** Cuts the offsets of consumer groups and the state of share groups. */
    GROUPS,
    /** Cuts the compacted topics, among which are the offsets of Connect's sources. */
    COMPACTED,
    /** Cuts all other topics but the schemas. */
    RECORDS,
    /** Cuts the schemas, verifies that nothing was committed, and returns the leader epochs. */
    FINISH,
    /** Returns the partitions once their records are in the bucket. */
    COLLECT,
    /** Ends a round that has failed. */
    CANCEL,
    /** Like COLLECT, but gives up the partitions whose uploads are still in progress. */
    COLLECT_NOW
  }

  /** Requests a phase of the round that has a random ID and began in a generation. */
  public record Request(long round, int generation, Phase phase) {}

  /**
   * The result of a phase, which must be requested again unless it is {@code done}.
   *
   * @param hasStuckCommit whether the cut has ignored a commit that cannot write all of its markers
   */
  public record Response(boolean done, List<CutPartition> partitions, boolean hasStuckCommit) {}

  /**
   * A partition that the node led in an epoch. After COLLECT, it has either a result or a problem.
   *
   * @param copiesTransactions whether a link copies transactions to it, whose commits no pause
   *     delays
   */
  public record CutPartition(
      Uuid topicId,
      int partition,
      int leaderEpoch,
      Uploads.@Nullable Captured captured,
      @Nullable String problem,
      boolean copiesTransactions) {}

  /** The state of the node's transaction coordinator. */
  public interface CoordinatorState {
    /** Returns the leader epoch of each loaded partition of {@code __transaction_state}. */
    Map<Integer, Integer> loadedEpochs();

    /** Returns the wall-clock time of each decision to commit whose markers may be incomplete. */
    LongStream commitTimesMs();
  }

  private static final Response DONE = new Response(true, List.of(), false);

  private final Uploads uploads;
  private final MetadataService metadata;
  private final ReplicaDirectory replicas;
  private final CommitPause pause;
  private final CoordinatorState coordinator;
  private final Executor executor;
  private final Clock clock;

  // The current round, guarded by this.
  private long round;
  private boolean hasStuckCommit;
  private OptionalLong commits = OptionalLong.empty();
  private Map<Integer, Integer> coordinatorEpochs = Map.of();
  private final Map<Replica, Uploads.Cut> cuts = new LinkedHashMap<>();
  private final Map<Replica, CompletableFuture<Boolean>> copiesTransactions = new HashMap<>();

  /** Creates an instance whose work runs on an executor that never waits for the store. */
  public CutParticipant(
      Uploads uploads,
      MetadataService metadata,
      ReplicaDirectory replicas,
      CommitPause pause,
      CoordinatorState coordinator,
      Executor executor,
      Clock clock) {
    this.uploads = uploads;
    this.metadata = metadata;
    this.replicas = replicas;
    this.pause = pause;
    this.coordinator = coordinator;
    this.executor = executor;
    this.clock = clock;
  }

  /** Runs a phase. The result fails with the reason if the round cannot succeed. */
  public CompletableFuture<Response> handle(Request request) {
    CompletableFuture<Response> response =
        CompletableFuture.supplyAsync(() -> run(request), executor);
    return request.phase() == Phase.PAUSE
        ? response.thenCompose(
            _ -> drain(request, clock.monotonicNanos() + Durations.toNanos(DRAIN_MS)))
        : response;
  }

  private synchronized Response run(Request request) {
    if (request.phase() != Phase.PREPARE) {
      requireRound(request);
    }
    switch (request.phase()) {
      case PREPARE -> {
        require(
            metadata.image().tier().state().generation() == request.generation(),
            "its metadata is not current");
        require(
            commitAgesMs().noneMatch(ageMs -> ageMs >= PAUSE_MS && ageMs < CommitPause.STUCK_MS),
            "a transaction cannot complete its commit");
        round = request.round();
        commits = OptionalLong.empty();
        clearCuts();
      }
      case PAUSE -> pause.begin(PAUSE_MS);
      case GROUPS, COMPACTED, RECORDS -> cut(request.phase());
      case FINISH -> {
        return finish();
      }
      case COLLECT -> {
        return collect();
      }
      case COLLECT_NOW -> {
        copiesTransactions.values().forEach(unknown -> unknown.complete(true));
        cuts.values()
            .forEach(cut ->
                cut.result()
                    .completeExceptionally(new IOException("its upload is still in progress")));
        return collect();
      }
      case CANCEL -> {
        pause.end();
        clearCuts();
      }
    }
    return DONE;
  }

  private synchronized CompletableFuture<Response> drain(Request request, long deadlineNanos) {
    requireRound(request);
    // A commit that these reads miss changes the count, which FINISH detects.
    commits = pause.commits();
    coordinatorEpochs = coordinator.loadedEpochs();
    OptionalLong youngestMs = commitAgesMs().min();
    hasStuckCommit = youngestMs.isPresent() || pause.isWritingMarkers();
    if (commits.isPresent() && youngestMs.orElse(Long.MAX_VALUE) >= CommitPause.STUCK_MS) {
      return CompletableFuture.completedFuture(DONE);
    }
    commits = OptionalLong.empty();
    require(
        clock.monotonicNanos() - deadlineNanos < 0, "a transaction is slow to complete its commit");
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(
            _ -> drain(request, deadlineNanos), clock.delayed(DRAIN_CHECK_MS, executor));
  }

  private LongStream commitAgesMs() {
    return coordinator.commitTimesMs().map(timeMs -> clock.wallClockMs() - timeMs);
  }

  private void cut(Phase phase) {
    for (Replica replica : replicas.all()) {
      Uploads.Cut cut =
          replica.view().role() == ReplicaRole.LEADER && phaseOf(replica) == phase
              ? uploads.cut(replica)
              : null;
      if (cut != null) {
        cuts.put(replica, cut);
        if (cut.view().isCopyOfSource()) {
          copiesTransactions.put(replica, hasMarkers(replica));
        }
      }
    }
  }

  private static CompletableFuture<Boolean> hasMarkers(Replica replica) {
    return replica
        .producers()
        .handle((producers, failure) ->
            failure != null || producers.stream().anyMatch(each -> each.coordinatorEpoch() >= 0))
        .toCompletableFuture();
  }

  private Phase phaseOf(Replica replica) {
    return switch (replica.partition().topic()) {
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> Phase.PAUSE;
      case Topic.GROUP_METADATA_TOPIC_NAME, Topic.SHARE_GROUP_STATE_TOPIC_NAME -> Phase.GROUPS;
      case SchemaValidation.TOPIC -> Phase.FINISH;
      default -> uploads.isCompacted(replica) ? Phase.COMPACTED : Phase.RECORDS;
    };
  }

  private Response finish() {
    cut(Phase.FINISH);
    boolean isUnchanged =
        commits.isPresent()
            && commits.equals(pause.commits())
            && coordinatorEpochs.equals(coordinator.loadedEpochs());
    pause.end();
    require(isUnchanged, "a transaction was committed while the offsets were being read");
    List<CutPartition> led = new ArrayList<>();
    cuts.forEach((replica, cut) -> led.add(describe(replica, cut, null, null)));
    TopicImage transactions = metadata.image().topic(Topic.TRANSACTION_STATE_TOPIC_NAME);
    if (transactions != null) {
      coordinatorEpochs.forEach((partition, epoch) ->
          led.add(new CutPartition(transactions.id(), partition, epoch, null, null, false)));
    }
    executor.execute(uploads::tick);
    return new Response(true, led, hasStuckCommit);
  }

  private Response collect() {
    if (!cuts.values().stream().allMatch(cut -> cut.result().isDone())
        || !copiesTransactions.values().stream().allMatch(CompletableFuture::isDone)) {
      return new Response(false, List.of(), false);
    }
    List<CutPartition> results = new ArrayList<>();
    cuts.forEach((replica, cut) ->
        results.add(
            cut.result().isCompletedExceptionally()
                ? describe(replica, cut, null, StoreFailures.describe(cut.result().exceptionNow()))
                : describe(replica, cut, cut.result().resultNow(), null)));
    clearCuts();
    return new Response(true, results, false);
  }

  private void clearCuts() {
    cuts.clear();
    copiesTransactions.clear();
  }

  private CutPartition describe(
      Replica replica,
      Uploads.Cut cut,
      Uploads.@Nullable Captured captured,
      @Nullable String problem) {
    return new CutPartition(
        replica.topicId(),
        replica.partition().partition(),
        cut.view().leaderEpoch(),
        captured,
        problem,
        copiesTransactions
            .getOrDefault(replica, CompletableFuture.completedFuture(false))
            .getNow(true));
  }

  private void requireRound(Request request) {
    require(request.round() == round, "it has restarted, or another restore point has begun");
  }

  private static void require(boolean condition, String reason) {
    if (!condition) {
      throw Errors.OPERATION_NOT_ATTEMPTED.exception(reason);
    }
  }
}
