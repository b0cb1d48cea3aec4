package io.milena.node.disks;

import org.apache.kafka.common.Uuid;

/** The cluster and the node that a directory belongs to, and its own ID (KIP-631, KIP-858). */
public record Owner(String clusterId, int nodeId, Uuid directoryId) {

  boolean isSameNode(Owner other) {
    return clusterId.equals(other.clusterId) && nodeId == other.nodeId;
  }

  Owner withDirectoryId(Uuid id) {
    return new Owner(clusterId, nodeId, id);
  }

  String describe() {
    return "node " + nodeId + " of cluster " + clusterId;
  }
}
