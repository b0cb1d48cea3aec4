package io.milena.share.partition;

/**
 * Sizes the arrays of this package. Small arrays double, so that steady traffic rarely copies them.
 * Large ones grow by an eighth, which keeps a parked record within 64 bytes.
 */
final class Capacity {

  private static final int SMALL = 4096;

  private Capacity() {}

  /** Returns the capacity for a number of elements, with room for more. */
  static int forSize(int size) {
    return size + Math.max(Math.clamp(size, 2, SMALL), size / 8);
  }

  /** Returns whether an array should shrink. */
  static boolean isExcessive(int capacity, int size) {
    return capacity > SMALL && capacity > 2 * forSize(size);
  }
}
