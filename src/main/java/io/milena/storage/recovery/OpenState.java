package io.milena.storage.recovery;

/**
 * The checkpointed state with which a log is opened.
 *
 * @param recoveryPoint the offset below which all records are known to be flushed
 * @param logStartOffset the first offset that may be read
 * @param cleanShutdown whether the log was closed cleanly and needs no recovery
 */
public record OpenState(long recoveryPoint, long logStartOffset, boolean cleanShutdown) {
  /** The state for a new directory or one without checkpoints. */
  public static final OpenState UNKNOWN = new OpenState(0, 0, false);
}
