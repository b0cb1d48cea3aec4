package io.milena.broker.balance;

/**
 * The state of replica balancing after the latest round. Only the node that plans has figures.
 *
 * @param movingPartitions the partitions that the cluster is moving, without manual reassignments
 * @param remainingBytes an estimate of the bytes that the current and planned moves have yet to
 *     copy
 * @param isStalled whether a move has made no progress for two minutes
 * @param blockedNodes the nodes that are being emptied, but have replicas that cannot move
 * @param failingNodes the nodes that are in a backoff because a new replica went offline
 */
public record BalanceMetrics(
    int movingPartitions,
    long remainingBytes,
    boolean isStalled,
    int blockedNodes,
    int failingNodes) {

  /** The metrics of a node that does not plan. */
  public static final BalanceMetrics NONE = new BalanceMetrics(0, 0, false, 0, 0);
}
