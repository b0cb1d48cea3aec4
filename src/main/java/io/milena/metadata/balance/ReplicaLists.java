package io.milena.metadata.balance;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An index of the replica lists in use. Moves prefer these lists as targets, because every other
 * list becomes a new replica set, and the work of a failover grows with the number of sets.
 */
final class ReplicaLists {

  /** The lists by the sum of the hashes of their nodes, which does not depend on the order. */
  private final Map<Long, List<List<Integer>>> byNodes = new HashMap<>();

  void add(List<Integer> replicas) {
    List<List<Integer>> lists = byNodes.computeIfAbsent(key(replicas), _ -> new ArrayList<>());
    if (!lists.contains(replicas)) {
      lists.add(replicas);
    }
  }

  /**
   * Returns the lists in use, in any order, that result from replacing one node of a list. If both
   * nodes are the same, these are the permutations of the list.
   */
  List<List<Integer>> find(List<Integer> replicas, int from, int to) {
    List<List<Integer>> lists = byNodes.get(key(replicas) - hash(from) + hash(to));
    if (lists == null) {
      return List.of();
    }
    List<Integer> nodes = replaced(replicas, from, to);
    return lists.stream()
        .filter(list -> list.size() == nodes.size() && list.containsAll(nodes))
        .toList();
  }

  /** Returns a list in which two node IDs have changed places. */
  static List<Integer> replaced(List<Integer> replicas, int from, int to) {
    return replicas.stream()
        .map(node -> node == from ? to : node == to ? from : (int) node)
        .toList();
  }

  private static long key(List<Integer> replicas) {
    long key = 0;
    for (int node : replicas) {
      key += hash(node);
    }
    return key;
  }

  /** Spreads consecutive numbers over all 64 bits. */
  static long hash(int value) {
    long mixed = (value + 1L) * 0x9E3779B97F4A7C15L;
    mixed = (mixed ^ (mixed >>> 32)) * 0xD6E8FEB86659FD93L;
    return mixed ^ (mixed >>> 32);
  }
}
