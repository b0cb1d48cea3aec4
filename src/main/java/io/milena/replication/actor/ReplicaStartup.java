package io.milena.replication.actor;

import io.milena.common.TaskFailures;
import io.milena.replication.actor.opening.LogOpener;
import io.milena.replication.actor.proposals.LogReports;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.scrub.Scrubber;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps that take a node's replicas from its registration into service. The methods are in the
 * order in which a starting node calls them.
 */
public final class ReplicaStartup {

  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStartup.class);

  /**
   * The progress of opening the logs.
   *
   * @param opened the number of logs that are open or have failed to open
   * @param all the total number of logs
   */
  public record Progress(int opened, int all) {}

  private final ReplicaContext node;
  private final AssignedReplicas assigned;
  private final ReplicaCheckpoints checkpoints;
  private final StrayLogs strays;
  private final LogPlacement placement;
  private final LogOpener opener;
  private final LogReports reports;
  private final ReplicaMaintenance maintenance;
  private final LogMoves moves;
  private final LogCleaner cleaner;
  private final Scrubber scrubber;

  ReplicaStartup(
      ReplicaContext node,
      AssignedReplicas assigned,
      ReplicaCheckpoints checkpoints,
      StrayLogs strays,
      LogPlacement placement,
      LogOpener opener,
      LogReports reports,
      ReplicaMaintenance maintenance,
      LogMoves moves,
      LogCleaner cleaner,
      Scrubber scrubber) {
    this.node = node;
    this.assigned = assigned;
    this.checkpoints = checkpoints;
    this.strays = strays;
    this.placement = placement;
    this.opener = opener;
    this.reports = reports;
    this.maintenance = maintenance;
    this.moves = moves;
    this.cleaner = cleaner;
    this.scrubber = scrubber;
  }

  /**
   * Deletes or quarantines the logs that are not assigned to this node. The image must be current:
   * at least as new as the node's own registration.
   */
  public void removeStrays() {
    checkpoints.findObsoleteEntries();
    strays.remove();
  }

  /** Returns a stage that completes when every current replica has opened or failed to open. */
  public CompletionStage<Void> allOpened() {
    return CompletableFuture.allOf(
        assigned.all().stream()
            .map(handle -> handle.opened().toCompletableFuture())
            .toArray(CompletableFuture[]::new));
  }

  /** Returns the progress of opening the logs. This method is thread-safe. */
  public Progress openingProgress() {
    int opened = 0;
    int all = 0;
    for (ReplicaHandle handle : assigned.all()) {
      all++;
      if (handle.opened().toCompletableFuture().isDone()) {
        opened++;
      }
    }
    return new Progress(opened, all);
  }

  /**
   * Lets the node start without the logs that are still being opened. Their replicas count as
   * offline until they are open. Must be called before {@link #reportOffline}.
   */
  public void proceedWithoutUnopened() {
    for (ReplicaHandle handle : assigned.all()) {
      if (!handle.opened().toCompletableFuture().isDone()) {
        String cause = "files or a download that do not respond while the log is opened";
        String remedy = "The replica is offline until they do. Check the disk.";
        LOG.error("Replica {} waits for {}. {}", handle.partition(), cause, remedy);
        var _ =
            node.tasks()
                .failed(
                    TaskFailures.replica(handle.partition()),
                    cause,
                    remedy,
                    () -> assigned.has(handle) && !handle.isServing());
        reports.offline().add(handle);
      }
    }
  }

  /**
   * Marks the log directories as in use. A crash after this point requires recovery at the next
   * startup.
   */
  public void begin() {
    LogDirectories directories = node.directories();
    opener.summarize(directories.cleanShutdown());
    placement.summarize();
    if (directories.mayHaveLostRecords()) {
      // The next start will not know about the machine crash, so it would report a high watermark
      // beyond the end of a recovered log as corruption.
      checkpoints.write();
    }
    directories.begin();
    Executor io = node.threads().io();
    io.execute(strays::deleteFiles);
    io.execute(maintenance::countQuarantined);
    io.execute(moves::resume);
  }

  /** Starts the threads that compact and scrub the logs. Must be called after {@link #begin}. */
  public void startCleanerAndScrubber() {
    cleaner.start();
    scrubber.start();
  }

  /** Returns whether replicas are offline because their only copy was in a lost directory. */
  public boolean hasLostLogs() {
    return assigned.all().stream().anyMatch(LostLogs::isLost);
  }

  /**
   * Starts reporting offline replicas to the metadata quorum, both current and future ones. The
   * node must be registered.
   *
   * @return a stage that completes once all currently offline replicas are reported, or this
   *     incarnation's epoch has become stale
   */
  public CompletionStage<Void> reportOffline() {
    return reports.begin();
  }

  /** Returns the producer IDs that the logs had at startup, but the metadata had not allocated. */
  public Set<Long> unallocatedProducerIds() {
    return opener.unallocatedProducerIds();
  }
}
