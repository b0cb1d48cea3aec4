package io.milena.schema.mapping;

import io.milena.schema.data.Conversion;
import io.milena.schema.data.DataType;
import io.milena.schema.data.Decimal;
import io.milena.schema.data.Logical;
import io.milena.schema.data.LogicalTypes;
import io.milena.schema.data.Numbers;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.schema.type.ParsedSchema;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Derives schemas from types, with the annotations that Connect's converters understand. */
public final class SchemaText {

  private SchemaText() {}

  /**
   * Returns the text of a schema. The type of its {@link ValueCodec} may differ from the given one,
   * and a {@link Conversion} leads from one to the other.
   *
   * @param format one of {@link ParsedSchema#TYPES}
   * @param previous the latest schema of the subject, whose Protobuf field numbers are kept
   * @throws InvalidPayloadException if the format cannot express the type
   */
  public static String of(
      String format, DataType type, Set<Convention> conventions, @Nullable ParsedSchema previous) {
    return switch (format) {
      case "AVRO" -> new AvroSchemas(conventions).of(type).toString();
      case "PROTOBUF" -> new ProtobufSchemas(conventions).file(type, previous);
      case "JSON" -> new JsonSchemas(conventions).of(type).toString();
      default -> throw new IllegalArgumentException("unknown format " + format);
    };
  }

  /** Replaces the shapes that only one format has with those that all formats have. */
  static DataType portable(DataType type) {
    Logical logical =
        type.logical() != null
            ? type.logical()
            : switch (type.shape()) {
              case Primitive.UINT64 -> Decimal.UINT64;
              case Primitive.INTEGER -> new Decimal(0, 0);
              case Primitive.NUMBER -> Decimal.VARIABLE;
              default -> null;
            };
    boolean isDebeziums =
        type.shape() instanceof Struct struct
            && struct.name().equals(LogicalTypes.VARIABLE_DECIMAL);
    if (logical == null || isDebeziums || type.shape() == Primitive.INT64) {
      return type;
    }
    Object preset =
        type.logical() == null && type.defaultValue() instanceof Number number
            ? Numbers.decimal(number)
            : type.defaultValue();
    return new DataType(
        logical.usualShape(), logical, type.isOptional(), preset, type.annotations());
  }
}
