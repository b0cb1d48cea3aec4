package io.milena.metadata.image;

import org.pcollections.HashTreePMap;
import org.pcollections.PMap;

/**
 * The registered nodes by ID. This is the one place that separates controller-only nodes from the
 * nodes that placement, elections and clients can see.
 *
 * @param members all nodes
 * @param brokers the nodes that are not controller-only
 */
public record NodesImage(PMap<Integer, NodeImage> members, PMap<Integer, NodeImage> brokers) {

  public static final NodesImage EMPTY = new NodesImage(HashTreePMap.empty(), HashTreePMap.empty());

  /** Returns a copy in which a node is added or replaced. */
  public NodesImage plus(NodeImage node) {
    return new NodesImage(
        members.plus(node.id(), node),
        node.isControllerOnly() ? brokers.minus(node.id()) : brokers.plus(node.id(), node));
  }

  NodesImage minus(int nodeId) {
    return new NodesImage(members.minus(nodeId), brokers.minus(nodeId));
  }

  /** Returns whether any node is controller-only. */
  public boolean hasControllers() {
    return members.size() > brokers.size();
  }
}
