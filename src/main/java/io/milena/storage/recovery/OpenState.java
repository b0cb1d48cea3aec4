package io.milena.storage.recovery;

/**
 * The checkpointed state with which a log is opened.
 *
 * @param recoveryPoint the offset below which all records are known to be flushed
 * @param logStartOffset the first offset that may be read
 * @param cleanShutdown whether the log was closed cleanly and needs no recovery
 * @param mayHaveLostUnflushed false if the machine has kept running since the log was last written.
 *     Recovery can then also verify the leader epochs of the batches that were not flushed.
 * @param maxLeaderEpoch the highest leader epoch that a batch can have according to the metadata,
 *     or {@link #ANY_EPOCH}
 */
public record OpenState(
    long recoveryPoint,
    long logStartOffset,
    boolean cleanShutdown,
    boolean mayHaveLostUnflushed,
    int maxLeaderEpoch) {
  /** The maximum leader epoch of a log whose epochs the metadata does not limit. */
  public static final int ANY_EPOCH = Integer.MAX_VALUE;

  /** The state for a new directory or one without checkpoints. */
  public static final OpenState UNKNOWN = new OpenState(0, 0, false);

  /** Creates a state that assumes a machine crash unless the log was closed cleanly. */
  public OpenState(long recoveryPoint, long logStartOffset, boolean cleanShutdown) {
    this(recoveryPoint, logStartOffset, cleanShutdown, !cleanShutdown);
  }

  /** Creates a state that allows any leader epoch. */
  public OpenState(
      long recoveryPoint,
      long logStartOffset,
      boolean cleanShutdown,
      boolean mayHaveLostUnflushed) {
    this(recoveryPoint, logStartOffset, cleanShutdown, mayHaveLostUnflushed, ANY_EPOCH);
  }
}
