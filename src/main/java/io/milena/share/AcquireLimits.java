package io.milena.share;

/**
 * How much one request may still acquire.
 *
 * @param maxRecords the number of records. Unless the limit is strict, it is exceeded to reach the
 *     end of a batch.
 * @param maxBytes the uncompressed size of the records. The first record or batch of a request may
 *     exceed it (KIP-74).
 * @param isStrict whether {@code maxRecords} is never exceeded (KIP-1206)
 * @param isFirst whether the request has acquired nothing yet
 */
public record AcquireLimits(int maxRecords, int maxBytes, boolean isStrict, boolean isFirst) {

  /** Returns the limits of a new request. */
  public static AcquireLimits of(int maxRecords, int maxBytes, boolean isStrict) {
    return new AcquireLimits(maxRecords, maxBytes, isStrict, true);
  }

  /** Returns whether nothing more may be acquired. */
  public boolean isExhausted() {
    return maxRecords <= 0 || (maxBytes <= 0 && !isFirst);
  }
}
