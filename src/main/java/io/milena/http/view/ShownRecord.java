package io.milena.http.view;

import java.nio.ByteBuffer;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/** A record as a reader is shown it. Key and value are decoded once, and only if looked at. */
public final class ShownRecord {

  /**
   * A key or a value.
   *
   * @param bytes as in the log, or JSON text where a schema has decoded them
   * @param schema that has decoded them; null for none
   */
  record Data(@Nullable ByteBuffer bytes, @Nullable Schema schema) {}

  /**
   * @param type AVRO, PROTOBUF or JSON
   */
  record Schema(int id, String type) {}

  private final Record stored;
  private final Decoding decoding;
  private @Nullable Data key;
  private @Nullable Data value;

  ShownRecord(Record stored, Decoding decoding) {
    this.stored = stored;
    this.decoding = decoding;
  }

  /** As it is in the log. */
  Record stored() {
    return stored;
  }

  Data key() {
    if (key == null) {
      key = decode(stored.key(), true);
    }
    return key;
  }

  Data value() {
    if (value == null) {
      value = decode(stored.value(), false);
    }
    return value;
  }

  private Data decode(@Nullable ByteBuffer bytes, boolean isKey) {
    return decoding
        .decode(bytes, stored, isKey)
        .map(decoded ->
            new Data(
                ByteBuffer.wrap(Utils.utf8(decoded.json())),
                new Schema(decoded.id(), decoded.type())))
        .orElseGet(() -> new Data(bytes, null));
  }
}
