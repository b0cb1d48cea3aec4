package io.milena.metadata.balance;

import java.util.ArrayList;
import java.util.List;

/** A node in the {@link ClusterModel}. Its amounts include the moves in progress and planned. */
final class NodeModel {

  /** The part that a node plays in the plan. */
  enum Role {
    /** The node gives and receives replicas. */
    AVAILABLE,
    /** The node is live, but receives no replicas (KIP-1066). */
    CORDONED,
    /** The node is down, in maintenance, or has not reported its usage. It keeps its replicas. */
    UNAVAILABLE,
    /** A new replica went offline on the node, so it receives none until its backoff expires. */
    FAILING,
    /** All replicas of the node move to other nodes. */
    LEAVING
  }

  final int id;
  final String rack;
  final Role role;
  final Share bytes = new Share();
  final Share replicas = new Share();
  final Share preferredLeaders = new Share();

  /** The groups that have a replica on this node. */
  final List<PartitionGroup> groups = new ArrayList<>();

  /** The sum of the node's volumes. */
  final Volume disk;

  /** The fill level of the fullest volume, from 0 to 1. */
  final double fullest;

  /** The bytes that the node has yet to receive, to send and to delete. */
  long incomingBytes;

  long outgoingBytes;
  long freedBytes;

  /** The parts of the incoming and outgoing bytes that belong to manual reassignments. */
  long manualIncomingBytes;

  long manualOutgoingBytes;

  /** The replicas that the node holds before the moves, and their size. */
  int heldReplicas;

  long heldBytes;

  /** The number of further replicas that fit into the heap. */
  long partitionHeadroom;

  /** The number of batches that the node is receiving. */
  int batches;

  NodeModel(int id, String rack, Role role, List<Volume> volumes, long partitionHeadroom) {
    this.id = id;
    this.rack = rack;
    this.role = role;
    this.disk = Volume.sum(volumes);
    this.fullest = volumes.stream().mapToDouble(Volume::usedFraction).max().orElse(1);
    this.partitionHeadroom = partitionHeadroom;
  }

  /**
   * Returns how many more bytes the node can receive within a disk usage limit. The node chooses
   * the directory of a new replica, so every volume counts as being as full as the fullest one.
   */
  long room(int percent) {
    double belowLimit = (percent / 100.0 - fullest) * disk.totalBytes();
    // Only half of the exempt bytes are filled, so that the node does not have to pass them on
    // soon.
    double exempt =
        Volume.EXEMPT_FRACTION / 2 * ((1 - fullest) * disk.totalBytes() + heldBytes) - heldBytes;
    return Math.max(0, (long) Math.max(belowLimit, exempt) - incomingBytes);
  }

  /** Returns the bytes that must leave the node, after the planned moves, to meet a disk limit. */
  long bytesAbove(int percent) {
    return disk.excessBytes(percent, heldBytes) - freedBytes;
  }
}
