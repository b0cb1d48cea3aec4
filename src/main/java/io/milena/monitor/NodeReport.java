package io.milena.monitor;

import io.milena.group.GroupStatus;
import java.util.List;

/**
 * What only one node knows, as it tells the node at which somebody looks at the cluster.
 *
 * @param history its samples of the last hour, the oldest first
 * @param partitions that it leads
 * @param groups that it coordinates
 * @param isLoadingGroups whether some of these are missing yet
 */
public record NodeReport(
    Machine machine,
    Sample now,
    List<Sample> history,
    List<Disk> disks,
    List<Partition> partitions,
    List<Traffic.Use> uses,
    List<GroupStatus> groups,
    boolean isLoadingGroups) {

  /**
   * @param startedMs when the node started, in milliseconds since 1970
   * @param connections at its Kafka listeners
   * @param isWithoutSpace whether appends to any of its replicas find no space
   */
  public record Machine(
      long startedMs,
      int cores,
      long heapBytes,
      long heapMaxBytes,
      long connections,
      boolean isWithoutSpace) {}

  /** A log directory, with the sizes of its volume unless it has failed. */
  public record Disk(String path, boolean hasFailed, long totalBytes, long usableBytes) {}

  /** A partition at its leader; all offsets but the first are exclusive ends. */
  public record Partition(
      String topic,
      int partition,
      long logStartOffset,
      long lastStableOffset,
      long highWatermark,
      long logEndOffset,
      long sizeBytes) {

    /** How many offsets a reader has before it that reads this one next. */
    public long lag(long committed) {
      return Math.max(0, highWatermark - Math.max(committed, logStartOffset));
    }
  }
}
