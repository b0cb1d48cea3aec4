package io.milena.sql.kafka;

import io.milena.sql.format.Defect;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;

/**
 * Counts the records that a query or a table has skipped, and keeps them as dead letters. This
 * class is thread-safe.
 */
public final class SkippedRecords {
  /** A query with the wrong format would otherwise copy a whole topic just to display nothing. */
  private static final int TRANSIENT_COPIES_MAX = 100;

  private final DeadLetters deadLetters;
  private final boolean isPersistent;
  private final String adjective;
  private final AtomicLong count = new AtomicLong();
  private String first = "";
  private boolean canHaveRows;
  private boolean isMuted;

  /**
   * Creates a counter.
   *
   * @param isPersistent whether every record must be copied. Otherwise, only the first ones are
   *     copied, and a failure to copy is only reported
   * @param adjective describes the records, such as "invalid"
   */
  public SkippedRecords(DeadLetters deadLetters, boolean isPersistent, String adjective) {
    this.deadLetters = deadLetters;
    this.isPersistent = isPersistent;
    this.adjective = adjective;
  }

  /** Notes that the records or their reasons can have values of a table, so that they expire. */
  public synchronized void expectRowsOfTables() {
    canHaveRows = true;
  }

  /** Ignores all further records, because another query has processed them. */
  public synchronized void mute() {
    isMuted = true;
  }

  /**
   * Adds a record.
   *
   * @param record the record; its offset is negative if it is a row that a query has computed
   */
  public synchronized void add(ConsumerRecord<byte[], byte[]> record, String reason) {
    add(record, reason, canHaveRows);
  }

  /** Adds a record of a stream that has not been joined with any row. */
  public synchronized void addUnjoined(ConsumerRecord<byte[], byte[]> record, String reason) {
    add(record, reason, false);
  }

  private void add(ConsumerRecord<byte[], byte[]> record, String reason, boolean mustExpire) {
    if (isMuted) {
      return;
    }
    String copy = "";
    try {
      if (isPersistent || count.get() < TRANSIENT_COPIES_MAX) {
        copy = "See topic '%s'.".formatted(deadLetters.copy(record, reason, mustExpire));
      }
    } catch (StatementException failure) {
      // A record that is too large to copy would block the query forever. It remains in its topic.
      if (isPersistent && !(failure.getCause() instanceof RecordTooLargeException)) {
        throw failure;
      }
      copy = "It was not kept as a dead letter. " + failure.getMessage();
    }
    if (count.getAndIncrement() == 0) {
      String position =
          record.offset() < 0
              ? "a row for"
              : "offset %d of partition %d of".formatted(record.offset(), record.partition());
      first =
          "The first is %s topic '%s': %s. %s".formatted(position, record.topic(), reason, copy);
    }
  }

  /**
   * Returns the rows of a {@link MaterializedTable} whose used columns are valid, and adds the
   * others.
   */
  public List<List<@Nullable Object>> retainValid(
      List<List<@Nullable Object>> rows, Set<Integer> used) {
    List<List<@Nullable Object>> valid = new ArrayList<>(rows.size());
    for (List<@Nullable Object> row : rows) {
      Defect defect = MaterializedTable.defect(row);
      String reason = defect == null ? null : defect.reasonFor(used);
      if (defect != null && reason != null) {
        add(defect.record(), reason);
      } else {
        valid.add(row);
      }
    }
    return valid;
  }

  /** Returns the count without waiting for a copy that is in progress. */
  public long count() {
    return count.get();
  }

  /** Returns a description for the user, if any record was skipped. */
  public synchronized Optional<String> warning() {
    return count() == 0
        ? Optional.empty()
        : Optional.of(
            "Skipped %d %s record%s. %s"
                .formatted(count(), adjective, count() == 1 ? "" : "s", first));
  }
}
