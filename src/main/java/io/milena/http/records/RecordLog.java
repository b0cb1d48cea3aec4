package io.milena.http.records;

import io.milena.http.stream.Cursor;
import java.util.NavigableSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.record.internal.Record;

/** The records of a partition, for a reader that may wait. */
@FunctionalInterface
interface RecordLog {

  /**
   * How far a read has come.
   *
   * @param reached offset before which all was read: beyond where it began, and not beyond its end
   * @param bytes that it took, about
   */
  record Read(long reached, long bytes) {}

  /**
   * Reads records in the order of their offsets.
   *
   * @param from inclusive
   * @param to exclusive, greater than {@code from}
   * @param bytesMax it ends early once it has taken so many
   * @param reader takes a record, and says whether it wants more
   */
  Read read(long from, long to, long bytesMax, Predicate<Record> reader);

  /** Reads those records of some offsets that are there; offsets that lie close, in one go. */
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
