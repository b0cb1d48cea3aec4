package io.milena.common.notation;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * A record to be produced.
 *
 * @param partition the partition, or null to choose it by key as Kafka's clients do (any partition
 *     if there is no key)
 * @param timestampMs the timestamp, or null for the current time
 * @param key the key, or null; the buffer's content must not change until the record is written
 * @param value the value, with the same restriction, or null for a tombstone
 */
public record NewRecord(
    @Nullable Integer partition,
    @Nullable Long timestampMs,
    @Nullable ByteBuffer key,
    @Nullable ByteBuffer value,
    List<Header> headers) {

  public NewRecord {
    headers = List.copyOf(headers);
  }

  /** Returns the approximate memory size of this record. */
  public int sizeBytes() {
    int size = 64 + (key == null ? 0 : key.remaining()) + (value == null ? 0 : value.remaining());
    for (Header header : headers) {
      size += 16 + header.key().length() + (header.value() == null ? 0 : header.value().length);
    }
    return size;
  }
}
