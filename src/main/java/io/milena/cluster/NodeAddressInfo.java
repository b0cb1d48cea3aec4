package io.milena.cluster;

import io.milena.metadata.image.NodeImage.ClusterAddress;
import org.apache.kafka.common.Uuid;

/**
 * The identity and current address of a node. Nodes exchange these while one of them starts,
 * because any of them may have moved.
 *
 * @param clusterId the ID of the node's cluster
 * @param address the address at which other nodes can now reach it
 */
public record NodeAddressInfo(Uuid clusterId, int nodeId, ClusterAddress address) {}
