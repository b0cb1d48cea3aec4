package io.milena.cluster;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * The most recently reported load of every replica set: the CPU time that its leader spends on
 * clients, in microseconds per second. Any thread may read it.
 */
public final class ClusterLoad {

  private volatile Map<Integer, Long> bySet = Map.of();
  private volatile Set<Integer> withLongLocks = Set.of();

  /** Returns the load by set ID. Idle sets are omitted. */
  public Map<Integer, Long> bySet() {
    return bySet;
  }

  /**
   * Replaces the load with the sum of each node's report on the sets that it leads or recently led.
   */
  void update(Iterable<Map<Integer, Long>> byNode) {
    Map<Integer, Long> sum = new HashMap<>();
    byNode.forEach(loads -> loads.forEach((set, load) -> sum.merge(set, load, Long::sum)));
    bySet = Map.copyOf(sum);
  }

  /**
   * Returns whether a share group has recently run a long job in a set. Automatic balancing does
   * not move such a set, because a leader change makes the jobs in progress run again.
   */
  public boolean hasLongLocks(int setId) {
    return withLongLocks.contains(setId);
  }

  void setLongLocks(Set<Integer> setIds) {
    withLongLocks = Set.copyOf(setIds);
  }
}
