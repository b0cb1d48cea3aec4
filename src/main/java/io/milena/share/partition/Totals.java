package io.milena.share.partition;

import io.milena.broker.monitor.share.DeliveryTotals;

/** The mutable form of {@link DeliveryTotals}. */
final class Totals {
  long delivered;
  long accepted;
  long retried;
  long deadLettered;
  long expired;
  long filtered;
  long lost;
  long discarded;

  DeliveryTotals snapshot() {
    return new DeliveryTotals(delivered, accepted, retried, deadLettered, expired, filtered, lost);
  }
}
