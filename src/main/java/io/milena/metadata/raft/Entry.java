package io.milena.metadata.raft;

/**
 * An entry of the replicated log.
 *
 * @param index the position in the log, starting at 1
 * @param epoch the epoch of the leader that appended the entry
 * @param payload the content of the entry
 */
public record Entry(long index, int epoch, EntryPayload payload) {
  public Entry {
    if (index < 1 || epoch < 1) {
      throw new IllegalArgumentException(
          "Entry index and epoch must be positive, but got index " + index + " and epoch " + epoch);
    }
  }
}
