package io.milena.broker.monitor;

import io.milena.broker.group.GroupStatus;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The local state that a node reports to the node that is collecting a cluster overview.
 *
 * @param history the node's samples from the last hour, oldest first
 * @param partitions the partitions that it leads
 * @param groups the groups that it coordinates
 * @param isLoadingGroups whether some of its groups are still loading, and therefore missing
 * @param holds the expired records that the partitions that it leads keep for their readers; null
 *     in the report of release 0.5.0
 */
public record NodeReport(
    Machine machine,
    Sample now,
    List<Sample> history,
    List<Disk> disks,
    List<Partition> partitions,
    List<Traffic.Use> uses,
    List<GroupStatus> groups,
    boolean isLoadingGroups,
    @Nullable List<Hold> holds) {

  /**
   * The state of the node's process.
   *
   * @param startedMs when the node started, in milliseconds since the epoch
   * @param connections the number of connections to its Kafka listeners
   * @param isWithoutSpace whether appends to any of its replicas are failing because a disk is full
   * @param version the version of Milena that it runs
   */
  public record Machine(
      long startedMs,
      int cores,
      long heapBytes,
      long heapMaxBytes,
      long connections,
      boolean isWithoutSpace,
      String version) {}

  /** A log directory. The sizes are those of its volume, and are unavailable if it has failed. */
  public record Disk(String path, boolean hasFailed, long totalBytes, long usableBytes) {}

  /**
   * The state of a partition on its leader. All offsets except the log start offset are exclusive.
   */
  public record Partition(
      String topic,
      int partition,
      long logStartOffset,
      long lastStableOffset,
      long highWatermark,
      long logEndOffset,
      long sizeBytes) {

    /** Returns the lag of a consumer whose next offset is {@code committed}. */
    public long lag(long committed) {
      return Math.max(0, highWatermark - Math.max(committed, logStartOffset));
    }
  }
}
