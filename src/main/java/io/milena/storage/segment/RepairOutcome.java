package io.milena.storage.segment;

/** The result of verifying a part of a log and repairing it if necessary. */
public enum RepairOutcome {
  /** No corruption was found. */
  VALID,
  /** The corrupt batches were overwritten with those of another replica. */
  REPAIRED,
  /** The replica has gone offline, to be recovered and copied again from a verified replica. */
  RECOPYING,
  /** An in-sync replica did not respond, or the log changed. A retry may succeed soon. */
  POSTPONED,
  /** No other replica can provide the records at present. The log is unchanged. */
  UNREPAIRABLE;

  /** Returns whether the log may still be in service with the corruption. */
  public boolean isUnresolved() {
    return this == POSTPONED || this == UNREPAIRABLE;
  }
}
