package io.milena.node.disks;

import io.milena.node.settings.StartupException;
import io.milena.replication.actor.ReplicaStartup;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Waits for the recovery of a starting node's logs, and reports its progress. The duration depends
 * on the amount of data, so the wait ends early only if the recovery does no work at all.
 */
public final class LogRecovery {

  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(1);

  /** Progress is logged once per this many checks. */
  private static final int CHECKS_PER_LINE = 10;

  /** After this many checks without work, the remaining logs are taken to hang. */
  private static final int IDLE_CHECKS_MAX = 4;

  private LogRecovery() {}

  /**
   * Returns when every log is either open or has been reported to the metadata quorum as offline,
   * so that other nodes lead the partitions of a failed disk. The node must be registered.
   *
   * @throws StartupException if the thread is interrupted
   */
  public static void run(
      ReplicaStartup replicas, LogLoaders openers, DataDirectory data, StartingFile starting) {
    replicas.removeStrays();
    boolean areOpen = awaitOpened(replicas, openers, starting);
    openers.setElastic(true); // From now on, a log that opens slowly delays no other.
    if (!areOpen && !awaitOpened(replicas, openers, starting)) {
      replicas.proceedWithoutUnopened();
    }
    replicas.begin();
    replicas.startCleanerAndScrubber();
    data.rememberLogDirectories(replicas.hasLostLogs());
    var _ =
        await(
            replicas.reportOffline(),
            starting,
            () -> "reporting offline replicas to the metadata quorum",
            () -> true);
  }

  /** Returns false if the logs that are not open yet make no progress. */
  private static boolean awaitOpened(
      ReplicaStartup replicas, LogLoaders openers, StartingFile starting) {
    var lastWork = new AtomicLong();
    return await(
        replicas.allOpened(),
        starting,
        () -> {
          ReplicaStartup.Progress progress = replicas.openingProgress();
          return "opening the partition logs: " + progress.opened() + " of " + progress.all();
        },
        () -> {
          long work = openers.work();
          return lastWork.getAndSet(work) != work;
        });
  }

  private static boolean await(
      CompletionStage<Void> stage,
      StartingFile starting,
      Supplier<String> description,
      BooleanSupplier hasProgressed) {
    CompletableFuture<Void> all = stage.toCompletableFuture();
    int idleChecks = 0;
    for (int round = 1; !all.isDone() && idleChecks < IDLE_CHECKS_MAX; round++) {
      try {
        all.get(PROGRESS_INTERVAL.toSeconds(), TimeUnit.SECONDS);
      } catch (TimeoutException notYet) {
        idleChecks = hasProgressed.getAsBoolean() ? 0 : idleChecks + 1;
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
    return all.isDone();
  }
}
