package io.milena.metadata.image;

/**
 * Describes whether a replica has all committed records. No record is committed while a replica has
 * a state between {@link #IN_SYNC} and {@link #BEHIND} (KIP-966); see {@link
 * ReplicaSetImage#isrSizeToCommit}.
 */
public enum ReplicaState {
  /** The replica is in the ISR. */
  IN_SYNC(1),
  /** The replica has left the ISR with all committed records, and can be elected at once. */
  ELIGIBLE(2),
  /**
   * The replica has won a comparison of logs while it was offline because of lost records. It is
   * elected when it has opened its logs.
   */
  CHOSEN(3),
  /**
   * The replica was eligible until its node restarted. Its files may have changed unnoticed, so it
   * needs a comparison of logs, in which it is a witness.
   */
  RESTARTED(4),
  /**
   * The replica is a witness too, but its leader has stopped with acknowledged, uncommitted records
   * that it lacks. The comparison therefore waits for a replica that has them. Requires level 11.
   */
  LAGGING(7),
  /**
   * The replica had all committed records, but there is evidence of a loss since: a machine crash,
   * corruption, an empty or old directory, or a dispute.
   */
  RESET(5),
  /** Records may have been committed without the replica. */
  BEHIND(6);

  /** The value that represents the state in the metadata log. */
  final int code;

  ReplicaState(int code) {
    this.code = code;
  }

  /** Returns whether the replica has all committed records, unless it has an undetected fault. */
  public boolean isComplete() {
    return this == IN_SYNC || this == ELIGIBLE || this == RESTARTED || this == LAGGING;
  }

  /** Returns the state after a restart of the node that shows no evidence of a loss. */
  public ReplicaState afterRestart() {
    if (this == LAGGING) {
      return LAGGING;
    }
    return isComplete() ? RESTARTED : afterLoss();
  }

  /** Returns the state after evidence that the replica may have lost records. */
  public ReplicaState afterLoss() {
    return this == BEHIND ? BEHIND : RESET;
  }
}
