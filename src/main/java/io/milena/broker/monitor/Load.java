package io.milena.broker.monitor;

import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The load of one or more nodes: busy CPU cores, and records and bytes per second.
 *
 * @param logBytes the size of their replicas on disk
 */
public record Load(double cores, double recordsIn, double bytesIn, double bytesOut, long logBytes) {

  public static final Load NONE = new Load(0, 0, 0, 0, 0);

  /** Returns the sum of both loads. */
  public Load plus(Load other) {
    return new Load(
        cores + other.cores,
        recordsIn + other.recordsIn,
        bytesIn + other.bytesIn,
        bytesOut + other.bytesOut,
        logBytes + other.logBytes);
  }

  /**
   * Sums the histories of several nodes, whose samples were taken at different times.
   *
   * @param histories the samples of each node, oldest first
   * @return the total load at each multiple of {@link Sample#STEP_MS}, up to the latest time that
   *     all nodes have sampled
   */
  public static SortedMap<Long, Load> overTime(Collection<List<Sample>> histories) {
    long endMs =
        histories.stream()
            .filter(each -> !each.isEmpty())
            .mapToLong(each -> each.getLast().atMs())
            .min()
            .orElse(0);
    SortedMap<Long, Load> sums = new TreeMap<>();
    for (List<Sample> history : histories) {
      for (int i = 1; i < history.size(); i++) {
        Sample before = history.get(i - 1);
        Sample after = history.get(i);
        long fromMs = Math.max(before.atMs(), endMs - Sample.RETAINED * Sample.STEP_MS);
        for (long atMs = (fromMs / Sample.STEP_MS + 1) * Sample.STEP_MS;
            atMs <= Math.min(after.atMs(), endMs);
            atMs += Sample.STEP_MS) {
          sums.merge(atMs, after.since(before), Load::plus);
        }
      }
    }
    return sums;
  }
}
