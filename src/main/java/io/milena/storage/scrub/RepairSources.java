package io.milena.storage.scrub;

import java.io.IOException;
import java.util.List;

/** The other replicas of a partition, from which corrupt batches are repaired. */
public interface RepairSources {

  /**
   * Another replica.
   *
   * @param isInSync whether it is in the ISR, and is therefore expected to respond
   * @param allowsRecopy whether the local replica may leave the ISR and copy its log again,
   *     provided that this replica is valid
   */
  record Source(int nodeId, boolean isInSync, boolean allowsRecopy) {}

  /** Returns the other replicas according to the latest metadata, in order of preference. */
  List<Source> list();

  /**
   * Calls {@link VerifiedBatches#read} on another replica, and waits for the result.
   *
   * @throws IOException if the replica is unavailable, or its release does not support the request
   */
  VerifiedBatches read(int nodeId, long offset, boolean withBytes) throws IOException;

  /**
   * Returns whether every other replica confirms that it has no valid copy of an offset. A replica
   * that does not respond may have one.
   */
  default boolean allLack(long offset) {
    for (Source source : list()) {
      try {
        if (!read(source.nodeId(), offset, false).lacks(offset)) {
          return false;
        }
      } catch (IOException unavailable) {
        return false;
      }
    }
    return true;
  }
}
