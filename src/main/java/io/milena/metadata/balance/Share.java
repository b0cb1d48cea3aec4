package io.milena.metadata.balance;

/**
 * The amount of a resource that a node holds, and the range that counts as its fair share.
 *
 * <p>The {@link #cost} is the squared distance from that range. The planner makes only moves that
 * lower the total cost, so it cannot return to an earlier placement.
 */
final class Share {

  /** Costs that differ by less than this fraction count as equal, to absorb rounding errors. */
  private static final double PRECISION = 1e-12;

  long amount;
  private double fair = 1;
  private long min;
  private long max = Long.MAX_VALUE;

  /**
   * Sets the fair range, which always includes the integers next to the fair amount.
   *
   * @param tolerance the permitted deviation from the fair amount
   */
  void setRange(double fairAmount, double tolerance) {
    fair = Math.max(1, fairAmount);
    min = (long) Math.min(Math.floor(fairAmount), Math.ceil(fairAmount - tolerance));
    max = (long) Math.max(Math.ceil(fairAmount), Math.floor(fairAmount + tolerance));
  }

  /** Returns the amount as a multiple of the fair amount. */
  double load() {
    return amount / fair;
  }

  /** Returns how much is missing to the fair amount. The result is negative above it. */
  double missing() {
    return fair - amount;
  }

  /** Returns whether the amount would exceed the range after an increase. */
  boolean exceedsWith(long increase) {
    return amount + increase > max;
  }

  /** Returns the relative distance from the range after a change. It is negative below it. */
  double excess(long change) {
    long changed = amount + change;
    return (changed - Math.clamp(changed, min, max)) / fair;
  }

  private double cost(long change) {
    double excess = excess(change);
    return excess * excess * fair;
  }

  /** Returns 1 if a transfer to another node lowers the total cost, -1 if it raises it, or 0. */
  int gain(Share to, long transferred) {
    double before = cost(0) + to.cost(0);
    double after = cost(-transferred) + to.cost(transferred);
    return after < before * (1 - PRECISION) ? 1 : after <= before ? 0 : -1;
  }
}
