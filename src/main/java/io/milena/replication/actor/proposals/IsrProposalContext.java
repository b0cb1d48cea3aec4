package io.milena.replication.actor.proposals;

import io.milena.metadata.command.MetadataService;
import io.milena.replication.liveness.PeerLinks;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The dependencies that a node needs to change the ISRs of the replica sets that it leads.
 *
 * @param metadata the service to which proposals are submitted
 * @param nodeEpoch supplies the epoch of this node's registration
 * @param lagMax {@code replica.lag.time.max.ms}; a replica that has not caught up with the leader
 *     for longer is removed from the ISR
 * @param links the progress of the connections to leaders and from followers
 */
public record IsrProposalContext(
    MetadataService metadata, LongSupplier nodeEpoch, Duration lagMax, PeerLinks links) {}
