package io.milena.share;

/** The check for every wait of a job: a delay header, a retry backoff or a requested delay. */
public final class RetentionRule {
  private RetentionRule() {}

  /**
   * Returns whether retention could delete a record while it waits.
   *
   * @param retentionMs how long the topic keeps records, or -1 if there is no time limit
   * @param timestampMs the record's timestamp, or -1 if it has none
   * @param fromMs the wall-clock time at which the wait begins, or -1 if that is not known
   */
  public static boolean endsDuringWait(
      long retentionMs, long timestampMs, long fromMs, long waitMs) {
    long ageMs = timestampMs < 0 ? 0 : Math.max(0, fromMs - timestampMs);
    return retentionMs >= 0 && waitMs > 0 && waitMs > retentionMs - ageMs;
  }
}
