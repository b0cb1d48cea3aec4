package io.milena.storage.segment;

import java.util.Collection;
import java.util.function.Predicate;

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

  /**
   * Returns the outcome for a caller that may give the records up. A replica that is down or
   * starting may have the records even if it has left the ISR, so the repair is then only
   * postponed.
   *
   * @param unavailable the nodes of the replicas that did not respond during the attempt
   * @param mayReturn tests whether a node is still registered
   */
  public RepairOutcome awaiting(Collection<Integer> unavailable, Predicate<Integer> mayReturn) {
    return this == UNREPAIRABLE && unavailable.stream().anyMatch(mayReturn) ? POSTPONED : this;
  }

  /** Returns whether the log may still be in service with the corruption. */
  public boolean isUnresolved() {
    return this == POSTPONED || this == UNREPAIRABLE;
  }
}
