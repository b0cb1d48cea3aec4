package io.milena.share.partition;

import io.milena.broker.coordinator.Moment;
import io.milena.share.state.ShareStateWriter;

/**
 * The time during which a leader may deliver records; see {@link ShareStateWriter#LEASE_MS}. A
 * lease counts from the start of a write, because the process may be paused before it sees the
 * response.
 */
final class Lease {

  private long endMs;

  /** The end of the lease that the write in flight grants if it succeeds. */
  private long nextEndMs;

  private boolean needsRenewal;

  /** Starts the lease that the response to opening the state has granted. */
  Lease(Moment requestedAt) {
    endMs = requestedAt.monotonicMs() + ShareStateWriter.LEASE_MS;
  }

  /** Returns whether records may be delivered now, and otherwise requests a write. */
  boolean checkOrRenew(Moment now) {
    boolean isValid = now.monotonicMs() < endMs;
    needsRenewal |= !isValid;
    return isValid;
  }

  /** Ends the lease and requests a write. A write that is already in flight does not renew it. */
  void revoke(Moment now) {
    endMs = now.monotonicMs();
    nextEndMs = endMs;
    needsRenewal = true;
  }

  boolean needsRenewal() {
    return needsRenewal;
  }

  void onWriteStarted(Moment now) {
    nextEndMs = now.monotonicMs() + ShareStateWriter.LEASE_MS;
  }

  void onWritten() {
    endMs = nextEndMs;
    needsRenewal = false;
  }
}
