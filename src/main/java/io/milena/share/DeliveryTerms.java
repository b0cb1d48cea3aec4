package io.milena.share;

/**
 * What the key and the headers of a record mean for its delivery to a group.
 *
 * @param key the hash of the key, or 0 if the record is not ordered
 * @param dueAtMs the wall-clock time before which it must not be delivered, or 0
 * @param expiresAtMs the wall-clock time from which it must not be delivered, or 0
 * @param problem why it cannot be delivered, or an empty string if it can
 * @param cause the cause with which it fails if it has a problem
 */
public record DeliveryTerms(
    long key, long dueAtMs, long expiresAtMs, String problem, FailureCause cause) {

  /** The terms of a record that can be delivered at any time and in any order. */
  public static final DeliveryTerms NONE = new DeliveryTerms(0, 0, 0, "");

  /** Creates terms whose problem, if any, is an invalid header. */
  public DeliveryTerms(long key, long dueAtMs, long expiresAtMs, String problem) {
    this(key, dueAtMs, expiresAtMs, problem, FailureCause.INVALID_HEADER);
  }
}
