package io.milena.raft;

/**
 * A server's log lacks entries that it has told its leader it had, so its disk has forgotten them:
 * an older copy of its directory was put back, say. It may have forgotten votes, too, and must not
 * go on: it has to join anew.
 */
public final class LostEntriesException extends RuntimeException {
  private static final long serialVersionUID = 1;

  /**
   * @param expectedIndex up to which the leader was told that the log reaches
   */
  public LostEntriesException(long expectedIndex, LogPosition last) {
    super(
        "the metadata log of this node ends at entry "
            + last.index()
            + ", and it has had entry "
            + expectedIndex
            + " before, as the metadata leader knows: its data directory is an older copy, of a"
            + " node that still runs perhaps, or its disk has lost data");
  }
}
