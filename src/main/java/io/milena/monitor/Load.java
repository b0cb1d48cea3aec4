package io.milena.monitor;

import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What one node or several do: cores that are busy, records and bytes a second.
 *
 * @param logBytes that their replicas have on disks
 */
public record Load(double cores, double recordsIn, double bytesIn, double bytesOut, long logBytes) {

  public static final Load NONE = new Load(0, 0, 0, 0, 0);

  /** Of both together. */
  public Load plus(Load other) {
    return new Load(
        cores + other.cores,
        recordsIn + other.recordsIn,
        bytesIn + other.bytesIn,
        bytesOut + other.bytesOut,
        logBytes + other.logBytes);
  }

  /**
   * Adds up what nodes have sampled, each at times of its own.
   *
   * @param histories of each node, the oldest sample first
   * @return by multiples of {@link Sample#STEP_MS}, up to the last that all nodes have passed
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
        long fromMs = Math.max(before.atMs(), endMs - Sample.KEPT * Sample.STEP_MS);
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
