package io.milena.storage.segment;

/**
 * Limits how many bytes of sealed segments are verified for one request, because verification
 * delays other requests. Once the budget is exhausted, each partition returns a single batch. This
 * class is not thread-safe.
 */
public final class CheckBudget {

  private static final int BYTES = 1024 * 1024;

  private int leftBytes = BYTES;

  int leftBytes() {
    return leftBytes;
  }

  void use(int bytes) {
    leftBytes = Math.max(0, leftBytes - bytes);
  }
}
