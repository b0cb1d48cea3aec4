package io.milena.schema.payload;

import io.milena.common.budget.RecordLimits;
import java.math.BigDecimal;

/**
 * Limits the cost of reading or writing one key or value. The cost is roughly the decoded size in
 * bytes. Without a limit, a few bytes could declare a billion empty records.
 */
public final class Budget {

  /** The same limit as in the Protobuf library. */
  private static final int DEPTH_MAX = 100;

  private static final long BASE = 256 * 1024;
  private static final long PER_BYTE = 1024;
  private static final long MAX = Math.min(32 * 1024 * 1024, 2L * RecordLimits.TEXT_BYTES_MAX);

  private static final long SQUARED_BITS_PER_COST = 32 * 1024;

  /** The minimum cost of a value. */
  public static final int VALUE = 8;

  private long left;
  private int depth;

  /**
   * @param size the size of the input, in bytes
   */
  public Budget(int size) {
    left = forSize(size);
  }

  static long forSize(int size) {
    return Math.min(MAX, BASE + PER_BYTE * size);
  }

  public void spend(long cost) {
    left -= cost;
    if (left < 0) {
      throw new InvalidPayloadException("the payload is too large when decoded");
    }
  }

  /** Accounts for printing a decimal, which takes more than linear time. Other values are free. */
  public void spendToPrint(Object value) {
    if (value instanceof BigDecimal number) {
      long bits = number.unscaledValue().bitLength();
      spend(bits * bits / SQUARED_BITS_PER_COST);
    }
  }

  /** Records the start of a nested record, list or map. */
  public void enter() {
    if (++depth > DEPTH_MAX) {
      left = -1;
      throw new InvalidPayloadException(
          "the payload is nested more than " + DEPTH_MAX + " levels deep");
    }
  }

  public void leave() {
    depth--;
  }

  /** Returns whether the budget is exhausted, so that trying alternatives is pointless. */
  boolean isSpent() {
    return left < 0;
  }
}
