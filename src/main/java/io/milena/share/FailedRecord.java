package io.milena.share;

/**
 * A record that needs a dead letter. For {@link FailureCause#DELETED}, it stands for all records
 * that were lost at once, and the offset is the first of them.
 *
 * @param deliveryCount the number of delivery attempts
 * @param message a description for people
 * @param clientId the client that held the last lock, or an empty string
 */
public record FailedRecord(
    long offset, int deliveryCount, FailureCause cause, String message, String clientId) {

  /** Returns the estimated heap size. */
  public long memoryBytes() {
    return 96L + message.length();
  }
}
