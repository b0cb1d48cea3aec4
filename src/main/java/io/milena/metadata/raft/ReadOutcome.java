package io.milena.metadata.raft;

/** The outcome of an {@link Input.ReadIndex}. */
public sealed interface ReadOutcome {

  /** Returns the ID of the read request. */
  long readId();

  /**
   * All entries up to this index have been passed to the state machine, so the read can proceed.
   */
  record Ready(long readId, long index) implements ReadOutcome {}

  /** No leader confirmed the read in time. The caller should retry. */
  record Rejected(long readId, int leaderId) implements ReadOutcome {}
}
