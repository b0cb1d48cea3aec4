package io.milena.cli.records;

import io.milena.cli.CliException;
import io.milena.cli.schemas.SchemaOptions;
import io.milena.common.notation.InputException;
import io.milena.schema.payload.InvalidPayloadException;
import java.io.IOException;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a file as values, which end with the first one that cannot be read. A failure
 * therefore keeps its place among the records, even if they are read ahead.
 */
final class InputEntries implements Iterator<InputEntries.Entry> {

  /** A record or a failure. */
  sealed interface Entry {

    /** Returns the line on which the entry begins, counted from 1. */
    long line();

    /** Returns about the number of bytes that the entry holds. */
    default int sizeBytes() {
      return this instanceof Valid(_, _, var record) ? TopicProducer.sizeBytes(record) : 0;
    }

    /** Returns the entry with its record serialized. Any thread may call this. */
    default Entry encoded(SchemaOptions.Encoder encoder) {
      if (!(this instanceof Valid(var line, var text, var record))) {
        return this;
      }
      try {
        return new Valid(line, text, encoder.apply(record));
      } catch (CliException
          | InputException
          | InvalidPayloadException
          | IllegalArgumentException failure) {
        return new Invalid(line, text.get(), failure);
      }
    }
  }

  /** An entry with its record, and its text as it is written. */
  record Valid(long line, Supplier<String> text, ProducerRecord<byte[], byte[]> record)
      implements Entry {}

  /** An entry that is no record. Its text is empty if it could not be read. */
  record Invalid(long line, String text, Exception cause) implements Entry {}

  private final RecordInput input;
  private final long firstLine;
  private @Nullable Entry next;
  private boolean hasEnded;

  /** Skips the entries that begin before a line. */
  InputEntries(RecordInput input, long firstLine) {
    this.input = input;
    this.firstLine = firstLine;
  }

  @Override
  public boolean hasNext() {
    while (next == null && !hasEnded) {
      readEntry();
    }
    return next != null;
  }

  private void readEntry() {
    boolean isFound = false;
    try {
      isFound = input.advance();
      hasEnded = !isFound;
      ProducerRecord<byte[], byte[]> record =
          isFound && input.line() >= firstLine ? input.record() : null;
      next = record == null ? null : new Valid(input.line(), input.text(), record);
    } catch (CliException
        | InputException
        | InvalidPayloadException
        | IllegalArgumentException
        | IOException failure) {
      next = new Invalid(input.line(), isFound ? input.text().get() : "", failure);
      hasEnded = true;
    }
  }

  @Override
  public Entry next() {
    Entry entry = hasNext() ? next : null;
    if (entry == null) {
      throw new NoSuchElementException();
    }
    next = null;
    return entry;
  }
}
