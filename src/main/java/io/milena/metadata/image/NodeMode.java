package io.milena.metadata.image;

import java.util.Locale;

/** The operating mode of a registered node. An operator sets it, and it survives restarts. */
public enum NodeMode {
  /** The node leads partitions and receives replicas. */
  ACTIVE,
  /** The node keeps its replicas, but leads only partitions that no other node can lead. */
  MAINTENANCE,
  /** The node receives no replicas. Its replicas and its vote move to other nodes. */
  DECOMMISSIONING;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
