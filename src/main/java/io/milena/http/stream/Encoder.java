package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.http.view.DecodedRecord;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the records of one stream. Only the stream's stage uses it.
 *
 * @param <T> the type of the emitted elements
 */
interface Encoder<T> {

  /**
   * Adds the preamble, if the format has one.
   *
   * @param position the reader's start position
   */
  void begin(Supplier<String> position);

  /**
   * Adds a record.
   *
   * @param position the reader's position after the record, computed only if needed
   * @param transaction see {@link Cursor#transaction}
   */
  void add(
      TopicPartition partition,
      DecodedRecord record,
      Supplier<String> position,
      @Nullable String transaction);

  /** Returns the number of bytes added since the last {@link #take}. */
  int sizeBytes();

  /** Removes and returns everything that was added since the last call. */
  T take();

  /** Returns the element to send on an idle stream, or null if there is none. */
  @Nullable T keepAlive();

  /** Returns the final element of a stream that ends with an error, or null if there is none. */
  @Nullable T end(HttpFailure failure);
}
