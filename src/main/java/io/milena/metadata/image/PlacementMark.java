package io.milena.metadata.image;

/** Records who chose the replicas of a partition. */
public enum PlacementMark {
  /** The cluster chose the replicas, and may move them at any time. */
  AUTOMATIC,

  /** A client chose the replicas, and requested the reassignment if one is in progress. */
  MANUAL,

  /**
   * A client chose the replicas, but the cluster planned the latest reassignment, either to empty a
   * node or to change the replication factor. That move is throttled and can be cancelled like any
   * planned move. The partition remains manually placed, whether or not the move completes.
   */
  ADJUSTED
}
