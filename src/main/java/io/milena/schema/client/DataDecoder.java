package io.milena.schema.client;

import io.milena.common.notation.DataFormat;
import io.milena.common.notation.InputException;
import io.milena.schema.mapping.ConnectJson;
import io.milena.schema.payload.Codec;
import io.milena.schema.payload.Envelope;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Converts keys and values to text for display. A schema that the data refers to takes precedence
 * over a guess, because binary numbers can look like data with a schema ID, and the reverse.
 */
public record DataDecoder(Schemas schemas) {

  /** The schemas that a reader may see. */
  @FunctionalInterface
  public interface Schemas {
    /**
     * Returns the schema that a key or value refers to, or empty if it is unknown.
     *
     * @throws InvalidPayloadException if it is unknown or unusable for a reason worth reporting
     */
    Optional<Schema> find(Envelope envelope);
  }

  /**
   * A schema with the codec that produces the text.
   *
   * @param type AVRO, PROTOBUF or JSON
   */
  public record Schema(int id, String type, Codec codec) {
    public static Schema of(LoadedSchema resolved) {
      return new Schema(resolved.id(), resolved.type(), resolved.codec());
    }
  }

  /**
   * The result for a key or a value.
   *
   * @param text the text, or null if the bytes must be shown as they are. With a schema, it is one
   *     JSON value on one line, with integers at full precision
   * @param format the deserializer that produced the text
   * @param schema the schema that produced the text
   * @param error why the chosen deserializer could not be applied
   * @param schemaError why the schema that the data appears to refer to could not be applied
   */
  public record Decoded(
      @Nullable String text,
      @Nullable DataFormat format,
      @Nullable Schema schema,
      @Nullable String error,
      @Nullable String schemaError) {
    private static final Decoded UNCHANGED = new Decoded(null, null, null, null, null);
  }

  /**
   * Decodes a key or value with the deserializer that the reader has chosen.
   *
   * @param bytes the data from position to limit, which are not modified
   * @param headers the record's headers, which may identify the schema
   */
  public Decoded decode(
      @Nullable ByteBuffer bytes, Header[] headers, boolean isKey, DataFormat chosen) {
    if (bytes == null || chosen == DataFormat.STRING) {
      return Decoded.UNCHANGED;
    }
    String schemaError = null;
    Envelope envelope =
        chosen.usesSchemas() && chosen != DataFormat.CONNECT
            ? Envelope.of(bytes, headers, isKey).orElse(null)
            : null;
    if (envelope != null) {
      try {
        Schema schema = schemas.find(envelope).orElse(null);
        if (schema != null) {
          Envelope.Payload payload = envelope.open(schema.codec());
          return new Decoded(
              payload.json(),
              DataFormat.SCHEMA,
              new Schema(schema.id(), schema.type(), payload.codec()),
              null,
              null);
        }
      } catch (InvalidPayloadException failure) {
        schemaError = "schema %s: %s".formatted(envelope.schema(), failure.getMessage());
      }
    }
    if (chosen == DataFormat.AUTO || chosen == DataFormat.CONNECT) {
      try {
        String row = ConnectJson.readable(bytes);
        if (row != null) {
          return new Decoded(row, DataFormat.CONNECT, null, null, null);
        }
      } catch (InvalidPayloadException tooLarge) {
        return new Decoded(null, null, null, tooLarge.getMessage(), null);
      }
    }
    DataFormat format = chosen == DataFormat.AUTO ? DataFormat.guess(bytes) : chosen;
    try {
      return new Decoded(
          format == null ? null : format.deserialize(bytes), format, null, null, schemaError);
    } catch (InputException mismatch) {
      return new Decoded(null, null, null, mismatch.getMessage(), schemaError);
    }
  }
}
