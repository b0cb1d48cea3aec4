package io.milena.replication.actor.opening;

import io.milena.common.Clock;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import io.milena.replication.actor.scrub.CorruptionRepairs;
import io.milena.storage.LogDirectory;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and, if necessary, recovers the logs of replicas, and hands them to the replicas' actors.
 * The work runs on a small thread pool, so callers do not block. This class is thread-safe.
 */
public final class LogOpener {

  private static final Logger LOG = LoggerFactory.getLogger(LogOpener.class);

  /** Decides which log directory holds each log. It must be thread-safe. */
  public interface Placement {

    /**
     * Finds or chooses the directory of a replica's log, and assigns it to the replica. Blocks on
     * the disks.
     *
     * @return null if the log must not be opened, in which case the replica has been sent the
     *     {@link ReplicaCommand.OpenResult}
     */
    @Nullable LogDirectory place(ReplicaHandle replica);

    /** Returns what the checkpoint of a directory contained at startup. */
    StartCheckpoints checkpoints(LogDirectory directory);

    /** Returns whether the node is still opening the logs that it had at startup. */
    boolean isStarting();
  }

  private final OpenAttempt.Context context;
  private volatile boolean isStopped;

  /**
   * Creates an opener.
   *
   * @param corruptions repairs a corrupt log before it is served
   * @param openers opens and recovers logs, one per thread
   */
  public LogOpener(
      Placement placement, CorruptionRepairs corruptions, Clock clock, Executor openers) {
    this.context =
        new OpenAttempt.Context(
            placement,
            corruptions,
            new UnreadableLogs(),
            new RecoverySummary(),
            new UnallocatedProducerIds(),
            clock,
            openers);
  }

  /** Notes which producer IDs the metadata had allocated when the node started. */
  public void onFirstImage(MetadataImage image) {
    context.producerIds().onFirstImage(image);
  }

  /** Opens or creates the log of a replica, and sends it one {@link ReplicaCommand.OpenResult}. */
  public void open(ReplicaHandle handle) {
    context.openers().execute(new OpenAttempt(handle, context));
  }

  /** Opens the log of a replica again, unless the node is stopping. */
  public void reopen(ReplicaHandle handle) {
    if (!isStopped) {
      open(handle);
    }
  }

  /** Makes {@link #reopen} do nothing. The attempts in progress continue. */
  public void stop() {
    isStopped = true;
  }

  /** Returns the producer IDs that the logs had at startup, but the metadata had not allocated. */
  public Set<Long> unallocatedProducerIds() {
    return context.producerIds().all();
  }

  /**
   * Logs a summary of the recovery so far, if there is anything to report.
   *
   * @param cleanShutdown whether the last run closed every log
   */
  public void summarize(boolean cleanShutdown) {
    if (!context.recovery().untouched()) {
      LOG.info("{}", context.recovery().sentence(cleanShutdown));
    }
    context.producerIds().summarize();
  }
}
