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
 * @param rangeSize the number of records after which an acquired range ends with its batch
 */
public record AcquireLimits(
    int maxRecords, int maxBytes, boolean isStrict, boolean isFirst, int rangeSize) {

  /** Returns the limits of a new request. */
  public static AcquireLimits of(int maxRecords, int maxBytes, boolean isStrict) {
    return new AcquireLimits(maxRecords, maxBytes, isStrict, true, Integer.MAX_VALUE);
  }

  /**
   * Applies the BatchSize of a ShareFetch request, unless it is not positive or the limit is
   * strict.
   */
  public AcquireLimits withRangeSize(int records) {
    return isStrict || records <= 0
        ? this
        : new AcquireLimits(maxRecords, maxBytes, false, isFirst, records);
  }

  /** Returns whether nothing more may be acquired. */
  public boolean isExhausted() {
    return maxRecords <= 0 || (maxBytes <= 0 && !isFirst);
  }
}
