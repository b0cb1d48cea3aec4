package io.milena.share.relay;

import io.milena.share.Acknowledgement;
import io.milena.share.AcquireLimits;
import io.milena.share.SharePartitionKey;
import java.net.InetAddress;
import java.util.List;

/**
 * A request of {@link ShareRelayApi}. The sender has already authorized the worker. A
 * <em>holder</em> is the unguessable name under which jobs are locked, and is used for only one
 * {@link Take}.
 */
public sealed interface RelayRequest {

  /**
   * Locks the jobs that are available now. If there are none, the leader sends a {@link Wake} to
   * the sender when that changes within {@link ShareRelayApi#WATCH}.
   *
   * @param partitions the partitions that the receiver leads, in the order in which it tries them
   * @param senderId the ID of the node at which the worker waits
   * @param user the worker's user name, for the traffic statistics
   * @param address the worker's address, for the traffic statistics
   */
  record Take(
      GroupTopic groupTopic,
      List<Integer> partitions,
      String holder,
      AcquireLimits limits,
      int senderId,
      String user,
      InetAddress address)
      implements RelayRequest {}

  /** Applies decisions independently of each other. The response has an error code for each. */
  record Acknowledge(List<Decision> decisions) implements RelayRequest {}

  /** A worker's decision about one job. */
  record Decision(SharePartitionKey partition, String holder, Acknowledgement acknowledgement) {}

  /** Unlocks jobs that never reached a worker, without counting an attempt. */
  record GiveBack(GroupTopic groupTopic, List<Integer> partitions, String holder)
      implements RelayRequest {}

  /** Notifies a node with waiting workers that a partition may have jobs. */
  record Wake(SharePartitionKey partition) implements RelayRequest {}
}
