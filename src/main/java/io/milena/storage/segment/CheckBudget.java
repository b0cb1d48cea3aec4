package io.milena.storage.segment;

/**
 * Limits how many bytes are verified for one request, because verification delays other requests.
 * Once the budget is exhausted, each partition returns a single batch. This class is not
 * thread-safe.
 */
public final class CheckBudget {

  /** Verifying this much takes about 2 ms. */
  private static final int BYTES = 8 * 1024 * 1024;

  private int leftBytes = BYTES;

  int leftBytes() {
    return leftBytes;
  }

  void use(int bytes) {
    leftBytes = Math.max(0, leftBytes - bytes);
  }
}
