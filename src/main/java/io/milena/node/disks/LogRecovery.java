package io.milena.node.disks;

import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LocalReplicas;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the recovery of a starting node's logs, and reports its progress. There is no timeout,
 * because the duration depends on the amount of data.
 */
public final class LogRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

  /** Progress is logged once per this many checks. */
  private static final int CHECKS_PER_LINE = 10;

  private LogRecovery() {}

  /**
   * Returns when every log is either open or has been reported to the metadata quorum as offline,
   * so that other nodes lead the partitions of a failed disk. The node must be registered.
   *
   * @throws StartupException if the thread is interrupted
   */
  public static void run(LocalReplicas replicas, DataDirectory data, StartingFile starting) {
    replicas.removeStrays();
    await(
        replicas.allOpened(),
        starting,
        () -> {
          LocalReplicas.Progress progress = replicas.openingProgress();
          return "opening the partition logs: " + progress.opened() + " of " + progress.all();
        });
    replicas.begin();
    replicas.startCleanerAndScrubber();
    data.rememberLogDirectories(replicas.hasLostLogs());
    await(
        replicas.reportOffline(),
        starting,
        () -> "reporting offline replicas to the metadata quorum");
  }

  private static void await(
      CompletionStage<Void> stage, StartingFile starting, Supplier<String> description) {
    CompletableFuture<Void> all = stage.toCompletableFuture();
    for (int round = 1; !all.isDone(); round++) {
      try {
        all.get(PROGRESS_INTERVAL.toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException notYet) {
        starting.write(StartingFile.Awaits.ITSELF, description.get());
        if (round % CHECKS_PER_LINE == 0) {
          LOG.info("{}", description.get());
        }
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        throw new StartupException("interrupted while opening the partition logs", interrupted);
      } catch (ExecutionException failure) {
        throw new StartupException(
            "opening the partition logs failed: " + failure.getCause(), failure);
      }
    }
  }
}
