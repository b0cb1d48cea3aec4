package io.milena.schema.data;

import io.milena.common.notation.Excerpts;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.payload.InvalidPayloadException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The meaning of a stored value. {@link LogicalTypes} lists the names by which schemas declare it.
 * Both conversions are exact, or throw {@link InvalidPayloadException}.
 */
public sealed interface Logical permits Decimal, Temporal, Logical.Semantic {
  /** Returns the shape in which Kafka Connect stores this type. */
  Shape usualShape();

  /** Converts a value of a shape to the logical value. */
  Object fromStored(Object stored, Shape shape);

  /** Converts a logical value to a value of a shape. */
  Object toStored(Object value, Shape shape);

  /** The logical types without parameters. */
  enum Semantic implements Logical {
    /** A {@code String}, which is stored as it is or as 16 fixed bytes. */
    UUID,
    /** A {@code String} in ISO 8601 with an offset, or {@code infinity} or {@code -infinity}. */
    ZONED_TIMESTAMP,
    /** A {@code ByteBuffer} with a bit string, least significant byte first. */
    BITS,
    /** A {@code ByteBuffer} with months, days and milliseconds: unsigned, 32-bit, little-endian. */
    INTERVAL;

    private static final Pattern CANONICAL_UUID =
        Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");

    /** Returns the text, and throws {@link InvalidPayloadException} unless it is a UUID. */
    public static String requireUuid(String text) {
      if (!CANONICAL_UUID.matcher(text).matches()) {
        throw new InvalidPayloadException("'" + Excerpts.of(text) + "' is not a UUID");
      }
      return text;
    }

    @Override
    public Shape usualShape() {
      return switch (this) {
        case UUID, ZONED_TIMESTAMP -> Primitive.STRING;
        case BITS -> Primitive.BYTES;
        case INTERVAL -> new Fixed("duration", 3 * Integer.BYTES);
      };
    }

    @Override
    public Object fromStored(Object stored, Shape shape) {
      if (this == UUID && stored instanceof ByteBuffer bytes) {
        ByteBuffer in = bytes.duplicate();
        return new java.util.UUID(in.getLong(), in.getLong()).toString();
      }
      return stored;
    }

    @Override
    public Object toStored(Object value, Shape shape) {
      return this == UUID && shape instanceof Fixed
          ? ByteBuffer.wrap(HexFormat.of().parseHex(requireUuid((String) value).replace("-", "")))
          : value;
    }
  }
}
