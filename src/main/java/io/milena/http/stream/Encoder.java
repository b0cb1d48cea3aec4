package io.milena.http.stream;

import io.milena.http.HttpFailure;
import io.milena.http.view.ShownRecord;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Makes what is sent of records; one a stream, used by its stage alone.
 *
 * @param <T> what is sent at a time
 */
interface Encoder<T> {

  /**
   * Adds what comes before all records, if anything does.
   *
   * @param position where the reader begins
   */
  void begin(Supplier<String> position);

  /**
   * Adds a record.
   *
   * @param position the reader's position after it, if it is wanted
   * @param transaction see {@link Cursor#transaction}
   */
  void add(
      TopicPartition partition,
      ShownRecord record,
      Supplier<String> position,
      @Nullable String transaction);

  /** Bytes that were added since the last {@link #take}. */
  int sizeBytes();

  /** Everything that was added since the last call. */
  T take();

  /** What is sent when there is nothing to send; null for nothing. */
  @Nullable T keepAlive();

  /** What is sent last where the stream ends though its reader wants more; null for nothing. */
  @Nullable T end(HttpFailure why);
}
