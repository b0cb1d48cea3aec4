package io.milena.sql.engine;

import io.milena.sql.catalog.Cut;
import io.milena.sql.catalog.Metastore;
import io.milena.sql.catalog.Rebuild.Phase;
import io.milena.sql.catalog.StoredQuery;
import io.milena.sql.flink.CheckpointContent;
import io.milena.sql.flink.RunningJob;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.plan.Scan;
import io.milena.sql.recovery.Checkpoints;
import io.milena.sql.recovery.CommitLog;
import io.milena.sql.recovery.Location;
import io.milena.sql.recovery.RunDirectory;
import io.milena.sql.state.SourceClock;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/**
 * The steps with which a query takes over the stream of another one. It replays the input up to a
 * {@link Cut} of its predecessor without writing a row. The predecessor has no job from FINISHING
 * on, so its last cut is final. The stored phase and cut are the only state, and each step can be
 * repeated.
 *
 * <p>Invariant: the cut never goes back, because the query's state has all input before it.
 */
record StreamHandover(Metastore metastore, PersistentQueries persistent, Rebuilds rebuilds) {

  /** The stream is not written while the query processes the input of its last round. */
  private static final Duration SHORT_ROUND = Duration.ofSeconds(20);

  private static final int ROUNDS_MAX = 4;
  private static final Duration ROUND_TIMEOUT = Duration.ofHours(1);
  private static final Duration FINISH_TIMEOUT = Duration.ofMinutes(10);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** Takes the steps of a query that is BUILDING or FINISHING. */
  void advance(StoredQuery query) throws IOException, InterruptedException {
    StoredQuery predecessor = query.predecessor().flatMap(metastore.read()::query).orElse(null);
    if (predecessor == null) {
      var _ = rebuilds.replace(query, query.in(Phase.ABANDONED)); // Its cut was deleted with it.
    } else if (query.phase() == Phase.FINISHING) {
      finish(query, predecessor);
    } else if (!query.isPaused() && (query.cut().isEmpty() || awaitCut(query, ROUND_TIMEOUT))) {
      build(query, predecessor);
    }
  }

  private void build(StoredQuery stored, StoredQuery predecessor)
      throws IOException, InterruptedException {
    StoredQuery query = stored;
    for (int round = 0; round < ROUNDS_MAX; round++) {
      long startNanos = System.nanoTime();
      Cut read = latestCut(predecessor).orElse(null);
      query = read == null ? null : moveCut(query, predecessor, read).orElse(null);
      if (query == null || !awaitCut(query, ROUND_TIMEOUT)) {
        return;
      } else if (System.nanoTime() - startNanos < SHORT_ROUND.toNanos()) {
        break;
      }
    }
    var _ = rebuilds.replace(query, query.in(Phase.FINISHING));
  }

  /** If the query cannot take over now, it returns to BUILDING, in which its predecessor runs. */
  private void finish(StoredQuery stored, StoredQuery predecessor)
      throws IOException, InterruptedException {
    StoredQuery query = stored;
    boolean isReached = false;
    try {
      Checkpoints checkpoints = persistent.checkpoints(predecessor);
      RunDirectory fence = checkpoints.nextRun();
      Optional<Location> last = persistent.fence(predecessor, fence);
      if (last.isPresent()
          && QueryRun.isExactlyOnce(predecessor)
          && !new CheckpointContent(last.get()).isCommitted(new CommitLog(fence))) {
        throw new StatementException(
            "Query %s has not committed the rows of its last checkpoint. RESUME it if it is paused."
                .formatted(predecessor.id()));
      }
      Optional<StoredQuery> moved = moveCut(query, predecessor, cutIn(last, predecessor));
      query = moved.orElse(query);
      isReached = moved.isPresent() && awaitCut(query, FINISH_TIMEOUT);
    } finally {
      var _ = rebuilds.replace(query, query.in(isReached ? Phase.COPIED : Phase.BUILDING));
    }
  }

  /** Returns the stored query, unless it has changed or the predecessor is behind its cut. */
  private Optional<StoredQuery> moveCut(StoredQuery query, StoredQuery predecessor, Cut read) {
    Cut cut = forScansOf(query, predecessor, read);
    return query.cut().map(cut::includes).orElse(true)
        ? rebuilds.replace(query, query.at(cut))
        : Optional.empty();
  }

  private static Cut cutIn(Optional<Location> checkpoint, StoredQuery query) throws IOException {
    return checkpoint.isEmpty()
        ? new Cut(Map.of())
        : new CheckpointContent(checkpoint.get()).cut(QueryRun.translate(query));
  }

  /** Returns empty if a running job has deleted its newest checkpoint before that was read. */
  private Optional<Cut> latestCut(StoredQuery query) throws IOException {
    try {
      return Optional.of(cutIn(persistent.checkpoints(query).latest(), query));
    } catch (NoSuchFileException | FileNotFoundException _) {
      return Optional.empty();
    }
  }

  /** Returns a cut of the predecessor as one of the query. */
  private static Cut forScansOf(StoredQuery query, StoredQuery predecessor, Cut read) {
    Iterator<Scan> counterparts = StreamRebuild.streams(QueryRun.translate(predecessor)).iterator();
    Map<String, Cut.Position> positions = new TreeMap<>();
    for (Scan scan : StreamRebuild.streams(QueryRun.translate(query))) {
      Cut.Position position = read.of(counterparts.next().name());
      Map<Integer, Long> offsets = new TreeMap<>(position.offsets());
      List<Long> starts = query.startOffsets().getOrDefault(scan.definition().topic(), List.of());
      IntStream.range(0, starts.size()).forEach(i -> offsets.putIfAbsent(i, starts.get(i)));
      positions.put(
          scan.name(),
          new Cut.Position(
              offsets, scan.watermarkDelayMs() == null ? SourceClock.NONE : position.watermark()));
    }
    return new Cut(positions);
  }

  /** Returns whether the query has a checkpoint at its cut before it changes or a time passes. */
  private boolean awaitCut(StoredQuery query, Duration timeout)
      throws IOException, InterruptedException {
    Cut cut = query.cut().orElseThrow();
    long startNanos = System.nanoTime();
    while (System.nanoTime() - startNanos < timeout.toNanos() && rebuilds.isCurrent(query)) {
      if (latestCut(query)
          .filter(read -> !read.scans().isEmpty() && read.includes(cut))
          .isPresent()) {
        return true;
      } else if (query.phase() == Phase.FINISHING) {
        if (query.isPaused()
            || persistent.hasFailedWithin(
                query, Duration.ofNanos(System.nanoTime() - startNanos))) {
          return false;
        }
        requestCheckpoint(query);
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return false;
  }

  /** The stream must not wait for the query's commit interval. */
  private void requestCheckpoint(StoredQuery query) throws InterruptedException {
    RunningJob job = persistent.readingJob(query).orElse(null);
    try {
      if (job != null) {
        job.checkpoint().get(SHORT_ROUND.toSeconds(), TimeUnit.SECONDS);
      }
    } catch (ExecutionException | TimeoutException _) {
      // Flink declines a checkpoint until all tasks are running. The caller tries again.
    }
  }
}
