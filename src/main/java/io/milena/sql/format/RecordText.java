package io.milena.sql.format;

import io.milena.common.notation.DataFormat;
import io.milena.common.notation.Utf8;
import io.milena.schema.client.DataDecoder;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Displays the keys and values of a topic whose format is unknown, for PRINT. */
public record RecordText(String topic, SchemaLookup schemas) {
  private static final long EARLIEST_WINDOW_MS =
      Instant.parse("1990-01-01T00:00:00Z").toEpochMilli();
  private static final long LATEST_WINDOW_MS = Instant.parse("2200-01-01T00:00:00Z").toEpochMilli();

  /**
   * Returns JSON for data with a schema, and otherwise a binary integer, text or hexadecimal
   * digits.
   */
  public @Nullable String of(ConsumerRecord<byte[], byte[]> record, boolean isKey) {
    byte[] data = isKey ? record.key() : record.value();
    if (data == null) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.wrap(data);
    DataDecoder decoder =
        new DataDecoder(envelope ->
            Optional.of(
                DataDecoder.Schema.of(
                    schemas
                        .of(topic, envelope)
                        .with(codec -> codec.readable().withDeclaredNames()))));
    String decoded =
        decoder.decode(bytes, record.headers().toArray(), isKey, DataFormat.AUTO).text();
    if (decoded != null) {
      return decoded;
    }
    String windowed = isKey ? windowedKey(data) : null;
    if (windowed != null) {
      return windowed;
    }
    String text = Utf8.decode(bytes);
    return text == null ? "0x" + HexFormat.of().formatHex(data) : text;
  }

  /** Returns a key that ends with the bounds of a window as {@code [key@start/end]}, or null. */
  private static @Nullable String windowedKey(byte[] key) {
    Long start = timeBefore(key, key.length);
    if (start == null) {
      return null;
    }
    Long end = timeBefore(key, key.length - Long.BYTES);
    ByteBuffer inner = ByteBuffer.wrap(key, 0, key.length - (end == null ? 1 : 2) * Long.BYTES);
    DataFormat number = DataFormat.guess(inner);
    String text = number == null ? Utf8.decode(inner) : number.deserialize(inner);
    return text == null ? null : "[%s@%d/%s]".formatted(text, start, end == null ? "-" : end);
  }

  /** Returns the 8 bytes before an index if they follow others and are a plausible time. */
  private static @Nullable Long timeBefore(byte[] key, int index) {
    long time = index > Long.BYTES ? ByteBuffer.wrap(key).getLong(index - Long.BYTES) : 0;
    return time >= EARLIEST_WINDOW_MS && time < LATEST_WINDOW_MS ? time : null;
  }
}
