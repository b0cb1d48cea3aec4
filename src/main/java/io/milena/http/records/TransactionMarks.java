package io.milena.http.records;

import io.milena.http.stream.Cursor;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.jspecify.annotations.Nullable;

/**
 * Finds the records of a {@code read_uncommitted} page that {@code read_committed} consumers do not
 * see. It reads a partition a second time only where the page has transactional records.
 */
final class TransactionMarks {

  /** One partition, and the committed records of the stretch that was checked last. */
  private static final class Checked {
    final FeedLog committed;
    final NavigableSet<Long> visible = new TreeSet<>();
    long from;
    long to;

    Checked(FeedLog committed) {
      this.committed = committed;
    }
  }

  private final Map<TopicPartition, FeedLog> logs = new HashMap<>();
  private final Function<TopicPartition, FeedLog> openCommitted;
  private @Nullable Checked checked;

  /**
   * @param logs the logs from which the page is read
   * @param openCommitted opens a partition with {@code read_committed}; may block
   */
  TransactionMarks(List<FeedLog> logs, Function<TopicPartition, FeedLog> openCommitted) {
    logs.forEach(log -> this.logs.put(log.feed().partition(), log));
    this.openCommitted = openCommitted;
  }

  /**
   * Classifies the record that is being read. Records must come partition by partition.
   *
   * @return "aborted"; "pending" at or after the last stable offset; null for a committed or
   *     non-transactional record
   */
  @Nullable String of(TopicPartition partition, Record record) {
    FeedLog log = logs.get(partition);
    if (log == null || log.committedOnly() || !log.isTransactional(record)) {
      return null;
    }
    if (checked == null || !checked.committed.feed().partition().equals(partition)) {
      checked = new Checked(openCommitted.apply(partition));
    }
    Checked stretch = checked;
    long offset = record.offset();
    if (offset >= stretch.committed.end()) {
      return "pending";
    }
    if (offset < stretch.from || offset >= stretch.to) {
      stretch.visible.clear();
      stretch.from = offset;
      stretch.to =
          stretch
              .committed
              .read(
                  offset,
                  stretch.committed.end(),
                  Cursor.READ_BYTES,
                  each -> stretch.visible.add(each.offset()))
              .reached();
    }
    return stretch.visible.contains(offset) ? null : "aborted";
  }
}
