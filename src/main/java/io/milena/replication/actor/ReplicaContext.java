package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.StateAccount;
import io.milena.metadata.image.MetadataImage;
import io.milena.replication.ReplicaConfig;
import java.time.Duration;
import org.apache.kafka.common.Uuid;

/**
 * The settings and resources that a node gives to its replicas.
 *
 * @param incarnation the ID of this incarnation of the node; roles that an image grants to another
 *     incarnation are ignored
 * @param directories the log directories, which also hold the checkpoints
 * @param cleaning the initial settings of the log cleaner
 * @param moveBytesPerSecond the initial {@code replica.alter.log.dirs.io.max.bytes.per.second}
 * @param producers counts the heap of the logs' producers and segments
 * @param tasks shows failed replicas and background tasks in Diagnostics
 */
public record ReplicaContext(
    int nodeId,
    Uuid incarnation,
    LogDirectories directories,
    Configs configs,
    Intervals intervals,
    CleanerSettings cleaning,
    long moveBytesPerSecond,
    Clock clock,
    ReplicaThreads threads,
    StateAccount producers,
    TaskFailures tasks) {

  /**
   * The intervals of the periodic maintenance tasks.
   *
   * @param maintain {@code log.retention.check.interval.ms}
   * @param highWatermarkCheckpoint {@code replica.high.watermark.checkpoint.interval.ms}
   * @param recoveryPointCheckpoint {@code log.flush.offset.checkpoint.interval.ms}
   */
  public record Intervals(
      Duration maintain, Duration highWatermarkCheckpoint, Duration recoveryPointCheckpoint) {}

  /** Resolves the effective configuration of a topic's replicas. */
  @FunctionalInterface
  public interface Configs {
    /** Combines the configuration in the image with the node's own settings. */
    ReplicaConfig of(MetadataImage image, String topic);
  }
}
