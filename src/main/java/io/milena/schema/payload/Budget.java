package io.milena.schema.payload;

/**
 * What reading or writing one key or value may cost, in about the bytes that it takes unpacked. A
 * few bytes can claim a billion empty records.
 */
final class Budget {

  /** As Protobuf's library has it. */
  private static final int DEPTH_MAX = 100;

  private static final long BASE = 256 * 1024;
  private static final long PER_BYTE = 1024;
  private static final long MAX = 32 * 1024 * 1024;

  /** What a value costs however small it is. */
  static final int VALUE = 8;

  private long left;
  private int depth;

  /**
   * @param size of what is read, in bytes
   */
  Budget(int size) {
    left = Math.min(MAX, BASE + PER_BYTE * size);
  }

  void spend(long cost) {
    left -= cost;
    if (left < 0) {
      throw new InvalidPayloadException("it is too large when it is unpacked");
    }
  }

  /** A record, list or map begins. */
  void enter() {
    if (++depth > DEPTH_MAX) {
      left = -1;
      throw new InvalidPayloadException("it is nested more than " + DEPTH_MAX + " deep");
    }
  }

  void leave() {
    depth--;
  }

  /** Whether it is of no use to try anything else. */
  boolean isSpent() {
    return left < 0;
  }
}
