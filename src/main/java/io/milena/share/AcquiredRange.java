package io.milena.share;

/**
 * Records with consecutive offsets that were acquired together.
 *
 * @param lastOffset the last offset, inclusive
 * @param deliveryCount the number of this delivery attempt, starting at 1
 */
public record AcquiredRange(long firstOffset, long lastOffset, int deliveryCount) {

  /** Returns the number of records. */
  public int size() {
    return (int) (lastOffset - firstOffset + 1);
  }
}
