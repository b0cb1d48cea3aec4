package io.milena.sql.embedded;

import io.milena.sql.flink.JobContext;
import io.milena.sql.flink.StreamScan;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Runs a {@link StreamScan} on its own thread. */
final class ScanJob implements LocalJob {
  private final StreamScan scan;
  private final Thread thread = Thread.ofPlatform().name("sql-scan").daemon().unstarted(this::run);
  private final CompletableFuture<Optional<Throwable>> end = new CompletableFuture<>();
  private boolean isReading = true;
  private volatile boolean isCanceled;
  private volatile @Nullable Throwable abortReason;

  ScanJob(StreamScan scan) {
    this.scan = scan;
  }

  void start() {
    thread.start();
  }

  private void run() {
    Throwable failure = null;
    try (scan) {
      try {
        scan.run();
      } finally {
        endReading();
      }
    } catch (RuntimeException | Error thrown) {
      failure = isCanceled ? abortReason : thrown;
    }
    end.complete(Optional.ofNullable(failure));
  }

  private synchronized void endReading() {
    isReading = false;
    var _ = Thread.interrupted();
  }

  @Override
  public JobContext context() {
    return scan.context();
  }

  @Override
  public CompletableFuture<Optional<Throwable>> end() {
    return end;
  }

  @Override
  public synchronized void cancel() {
    isCanceled = true;
    if (isReading) {
      thread.interrupt();
    }
  }

  @Override
  public void abort(Throwable reason) {
    abortReason = reason;
    cancel();
  }
}
