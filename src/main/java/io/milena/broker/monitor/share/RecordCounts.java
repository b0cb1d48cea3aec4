package io.milena.broker.monitor.share;

/**
 * The incomplete records of a share-partition, by what they are waiting for.
 *
 * @param unread the offsets that the cursor has not reached. This is an upper bound for the records
 *     among them, some of which may turn out to be delayed, blocked or filtered.
 * @param ready records that can be acquired now, not including {@code unread}
 * @param locked records that consumers are processing
 * @param delayed records that wait for a due time or a retry backoff
 * @param blocked records that wait for an earlier record with the same key
 * @param awaitingDeadLetter failed records whose dead letter is not written yet
 * @param blockingKeys failed records that block their key until an operator intervenes
 */
public record RecordCounts(
    long unread,
    int ready,
    int locked,
    int delayed,
    int blocked,
    int awaitingDeadLetter,
    int blockingKeys) {

  /** The counts of a share-partition without incomplete records. */
  public static final RecordCounts NONE = new RecordCounts(0, 0, 0, 0, 0, 0, 0);

  /** Returns the sums of both counts. */
  public RecordCounts plus(RecordCounts other) {
    return new RecordCounts(
        unread + other.unread,
        ready + other.ready,
        locked + other.locked,
        delayed + other.delayed,
        blocked + other.blocked,
        awaitingDeadLetter + other.awaitingDeadLetter,
        blockingKeys + other.blockingKeys);
  }

  /** Returns the number of records that wait only for a consumer, including the unread ones. */
  public long available() {
    return unread + ready;
  }

  /** Returns the number of failed records that wait for their dead letter or for an operator. */
  public int failed() {
    return awaitingDeadLetter + blockingKeys;
  }

  /** Returns the number of incomplete records, which is the lag as Kafka defines it. */
  public long lag() {
    return unread + ready + locked + delayed + blocked + awaitingDeadLetter + blockingKeys;
  }
}
