package io.milena.replication;

import java.util.List;

/**
 * A proposal to the metadata quorum to change the ISR of a replica set.
 *
 * @param number identifies the proposal among this node's proposals
 * @param setId the ID of the replica set
 * @param leaderEpoch the epoch in which this node leads the set
 * @param partitionEpoch the version of the set on which the proposal is based
 * @param isr the node IDs of the proposed ISR, including this node
 * @param nodeEpochs the epoch of each of these nodes, in the order of {@code isr}
 */
public record IsrProposal(
    long number,
    int setId,
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> isr,
    List<Long> nodeEpochs) {

  public IsrProposal {
    isr = List.copyOf(isr);
    nodeEpochs = List.copyOf(nodeEpochs);
  }
}
