package io.milena.raft;

import io.milena.metadata.raft.LogPosition;

/**
 * Thrown when a server's log lacks entries that it has acknowledged to the leader, for example
 * because its data directory was restored from an older copy. The server may have lost votes too,
 * so it must stop and join the cluster again as a new member.
 */
public final class LostEntriesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * @param expectedIndex an index that this server has previously acknowledged to the leader
   */
  public LostEntriesException(long expectedIndex, LogPosition last) {
    super(
        "the metadata log of this node ends at entry "
            + last.index()
            + ", but the metadata leader knows that the node has already acknowledged entry "
            + expectedIndex
            + ": either its data directory is an older copy (possibly of a"
            + " node that is still running), or its disk has lost data");
  }
}
