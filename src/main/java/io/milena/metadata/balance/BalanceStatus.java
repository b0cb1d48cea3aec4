package io.milena.metadata.balance;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The progress of replica balancing. The figures for the remaining work are estimates, because the
 * plan is revised after every batch. They do not include manual reassignments.
 *
 * @param rebalancing whether a rebalance is in progress and not paused
 * @param pausedFor the unavailable nodes for which a rebalance is paused; otherwise empty
 * @param moving the number of partitions that Milena is moving now
 * @param movesLeft the number of partition moves that remain, including those in progress
 * @param bytesLeft the bytes that remain to be copied
 * @param secondsLeft the time that the busiest node needs at the throttled rate
 * @param bytesPerSecond the throttled rate
 * @param nodes the registered nodes, by ID
 * @param blockers the reasons why replicas do not move, each with its remedy
 */
public record BalanceStatus(
    boolean rebalancing,
    List<Integer> pausedFor,
    int moving,
    int movesLeft,
    long bytesLeft,
    long secondsLeft,
    long bytesPerSecond,
    List<NodeStatus> nodes,
    List<String> blockers) {

  /**
   * The state of one node.
   *
   * @param mode the name of its {@link NodeMode} in lower case
   * @param live whether it is running and not fenced
   * @param voter whether it votes in the metadata quorum
   * @param leads the number of partitions that it leads
   * @param bytes the size of its replicas, excluding very small ones
   * @param plannedReplicas the number of its replicas after the remaining moves
   * @param plannedBytes their size
   */
  public record NodeStatus(
      int node,
      String mode,
      boolean live,
      boolean voter,
      int leads,
      int replicas,
      long bytes,
      long plannedReplicas,
      long plannedBytes) {}

  /** Returns the status of a node, or empty if it is not registered. */
  public Optional<NodeStatus> node(int nodeId) {
    return nodes.stream().filter(each -> each.node() == nodeId).findFirst();
  }

  /** Returns a copy with another value of {@link #rebalancing}, and with further blockers. */
  public BalanceStatus with(boolean isRebalancing, List<String> moreBlockers) {
    return new BalanceStatus(
        isRebalancing,
        pausedFor,
        moving,
        movesLeft,
        bytesLeft,
        secondsLeft,
        bytesPerSecond,
        nodes,
        Stream.concat(blockers.stream(), moreBlockers.stream()).toList());
  }
}
