package io.milena.share;

/**
 * A consumer's decision about a range of records that it has locked.
 *
 * @param lastOffset the last offset, inclusive
 * @param delayMs for a release, the time until the next delivery, or {@link #BACKOFF}
 * @param reason for a release or a rejection, the message for the dead letter; may be empty
 */
public record Acknowledgement(
    long firstOffset, long lastOffset, Type type, long delayMs, String reason) {

  /** The delay that stands for the retry backoff of the group. */
  public static final long BACKOFF = -1;

  private static final int REASON_LENGTH_MAX = 1_000;

  /** The possible decisions. */
  public enum Type {
    /** The record was processed, or its offset has no record. It is not delivered again. */
    ACCEPT,
    /** The record is delivered again, unless it has reached the delivery count limit. */
    RELEASE,
    /** The record cannot be processed and becomes a dead letter. */
    REJECT,
    /** The record is still being processed, and its lock starts anew (KIP-1222). */
    RENEW
  }

  /** Truncates the reason to 1,000 characters, because it stays in memory until it is written. */
  public Acknowledgement {
    reason = reason.substring(0, Math.min(reason.length(), REASON_LENGTH_MAX));
  }

  /** Creates an acknowledgement without a delay or a reason. */
  public Acknowledgement(long firstOffset, long lastOffset, Type type) {
    this(firstOffset, lastOffset, type, BACKOFF, "");
  }
}
