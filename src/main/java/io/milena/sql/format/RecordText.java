package io.milena.sql.format;

import io.milena.notation.DataFormat;
import io.milena.notation.Utf8;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Displays the keys and values of a topic whose format is unknown, for PRINT. */
public record RecordText(String topic, SchemaLookup schemas) {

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
    try {
      Optional<Envelope> envelope = Envelope.of(bytes, record.headers().toArray(), isKey);
      if (envelope.isPresent()) {
        return envelope.get().open(schemas.of(topic, envelope.get()).codec()).json();
      }
    } catch (InvalidPayloadException _) {
      // Binary numbers can look like data with a schema ID.
    }
    DataFormat number = DataFormat.guess(bytes);
    if (number != null) {
      return number.deserialize(bytes);
    }
    String text = Utf8.decode(bytes);
    return text == null ? "0x" + HexFormat.of().formatHex(data) : text;
  }
}
