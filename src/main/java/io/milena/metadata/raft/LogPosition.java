package io.milena.metadata.raft;

/**
 * The index and epoch that identify a log entry. If two logs contain the same position, they are
 * identical up to that position (Raft, section 5.3).
 *
 * @param index the index of the entry, or 0 for the position before the first entry
 * @param epoch the epoch of the entry, or 0 for the position before the first entry
 */
public record LogPosition(long index, int epoch) implements Comparable<LogPosition> {
  /** The position before the first entry. */
  public static final LogPosition START = new LogPosition(0, 0);

  /**
   * Compares by epoch, then by index. This orders logs that end at these positions by how up to
   * date they are (Raft, section 5.4.1).
   */
  @Override
  public int compareTo(LogPosition other) {
    return epoch != other.epoch
        ? Integer.compare(epoch, other.epoch)
        : Long.compare(index, other.index);
  }
}
