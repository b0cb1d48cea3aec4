package io.milena.metadata.raft;

/**
 * Thrown when a sole voter learns that it was started on an old copy of its disk. It has elected
 * itself and committed entries of its own since, so it cannot catch up and must stop.
 */
public final class LostEntriesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * @param witness the node that knows a later state of the quorum
   */
  public LostEntriesException(int witness) {
    super(
        "this node is the only voter according to its metadata log, but node "
            + witness
            + " has committed metadata that this log lacks, so the data directory is an older"
            + " copy");
  }
}
