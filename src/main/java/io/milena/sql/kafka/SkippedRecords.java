package io.milena.sql.kafka;

import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;

/**
 * Counts the records that a query or a table has skipped, and keeps them as dead letters. This
 * class is thread-safe.
 */
public final class SkippedRecords {

  /** A query with the wrong format would otherwise copy a whole topic just to display nothing. */
  private static final int TRANSIENT_COPIES_MAX = 100;

  private final DeadLetters deadLetters;
  private final boolean isPersistent;
  private long count;
  private String first = "";

  /**
   * Creates a counter.
   *
   * @param isPersistent whether every record must be copied. Otherwise, only the first ones are
   *     copied, and a failure to copy is only reported
   */
  public SkippedRecords(DeadLetters deadLetters, boolean isPersistent) {
    this.deadLetters = deadLetters;
    this.isPersistent = isPersistent;
  }

  /**
   * Adds a record.
   *
   * @param record the record; its offset is negative if it is a row that could not be written
   */
  public synchronized void add(ConsumerRecord<byte[], byte[]> record, String reason) {
    String copy = "See topic '%s'.".formatted(DeadLetters.topicFor(record.topic()));
    try {
      if (isPersistent || count < TRANSIENT_COPIES_MAX) {
        deadLetters.copy(record, reason);
      }
    } catch (StatementException failure) {
      // A record that is too large to copy would block the query forever. It remains in its topic.
      if (isPersistent && !(failure.getCause() instanceof RecordTooLargeException)) {
        throw failure;
      }
      copy = "It was not kept as a dead letter. " + failure.getMessage();
    }
    if (count++ == 0) {
      String position =
          record.offset() < 0
              ? "a row for"
              : "offset %d of partition %d of".formatted(record.offset(), record.partition());
      first =
          "The first is %s topic '%s': %s. %s".formatted(position, record.topic(), reason, copy);
    }
  }

  public boolean isPersistent() {
    return isPersistent;
  }

  public synchronized long count() {
    return count;
  }

  /** Returns a description for the user, if any record was skipped. */
  public synchronized Optional<String> warning() {
    return count == 0
        ? Optional.empty()
        : Optional.of(
            "Skipped %d invalid record%s. %s".formatted(count, count == 1 ? "" : "s", first));
  }
}
