package io.milena.http.records;

import io.milena.http.stream.Cursor;
import java.util.NavigableSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;

/** A blocking reader of a partition's records. */
@FunctionalInterface
public interface RecordLog {

  /**
   * The progress of a read.
   *
   * @param reached the offset before which everything was read; greater than the read's start and
   *     at most its end
   * @param bytes the approximate number of bytes read
   */
  record Read(long reached, long bytes) {}

  /**
   * Reads records in offset order.
   *
   * @param from the first offset, inclusive
   * @param to the end offset, exclusive; greater than {@code from}
   * @param bytesMax the number of bytes after which the read stops early
   * @param reader receives each record and returns whether to continue
   */
  Read read(long from, long to, long bytesMax, Predicate<Record> reader);

  /** Reads the records at the given offsets, if they exist. Nearby offsets share one read. */
  default void readEach(NavigableSet<Long> offsets, Consumer<Record> reader) {
    Long next = offsets.ceiling(0L);
    while (next != null) {
      Read read =
          read(
              next,
              offsets.last() + 1,
              Cursor.READ_BYTES,
              record -> {
                if (offsets.contains(record.offset())) {
                  reader.accept(record);
                }
                return true;
              });
      next = offsets.ceiling(read.reached());
    }
  }
}
