package io.milena.cli.records;

import io.milena.common.notation.InputException;
import java.io.IOException;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** The entries of one file that {@code produce} reads, such as its lines or rows, one at a time. */
interface RecordInput {

  /**
   * Moves to the next entry.
   *
   * @return false at the end of the file
   * @throws InputException if the end of the entry cannot be found
   */
  boolean advance() throws IOException;

  /** Returns the line on which the entry begins, counted from 1, also if it could not be read. */
  long line();

  /** Returns the entry as it is written, for an error message. It outlasts {@link #advance}. */
  Supplier<String> text();

  /**
   * Returns the entry's record, or null if it has none and is to be skipped.
   *
   * @throws InputException if the entry is invalid
   */
  @Nullable ProducerRecord<byte[], byte[]> record();
}
