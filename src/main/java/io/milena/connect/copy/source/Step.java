package io.milena.connect.copy.source;

import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Work that a source does between two changes, in parts that return quickly. */
interface Step extends AutoCloseable {

  /**
   * Returns the next records to write, which may be none, or null at the end. All earlier records
   * have been passed to the producer by then.
   */
  @Nullable List<SourceRecord> next() throws InterruptedException;

  @Override
  default void close() {}

  /** Returns a step that is created when its turn comes. */
  static Step later(Supplier<Step> creation) {
    return new Step() {
      private @Nullable Step step;

      @Override
      public @Nullable List<SourceRecord> next() throws InterruptedException {
        if (step == null) {
          step = creation.get();
        }
        return step.next();
      }

      @Override
      public void close() {
        if (step != null) {
          step.close();
        }
      }
    };
  }

  /** Returns a step that writes the given records. */
  static Step writing(List<SourceRecord> records) {
    Iterator<List<SourceRecord>> once = List.of(records).iterator();
    return () -> once.hasNext() ? once.next() : null;
  }
}
