package io.milena.schema.data;

import io.milena.schema.data.Shape.ArrayOf;
import io.milena.schema.data.Shape.Enumeration;
import io.milena.schema.data.Shape.Fixed;
import io.milena.schema.data.Shape.MapOf;
import io.milena.schema.data.Shape.Primitive;
import io.milena.schema.data.Shape.Struct;
import io.milena.schema.data.Shape.Union;
import io.milena.schema.payload.InvalidPayloadException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The type of a value, independent of the format that stores it.
 *
 * <p>The Java class of a value is that of the {@link Logical} type if there is one, and otherwise
 * that of the {@link Shape}. A decoded value may also be an {@link InvalidValue}.
 *
 * @param shape the form in which a value is stored
 * @param logical what the stored value means, or null if it means itself
 * @param isOptional whether the value may be null
 * @param defaultValue the value of an absent field, or null if there is none. It does not replace
 *     an explicit null
 */
public record DataType(
    Shape shape,
    @Nullable Logical logical,
    boolean isOptional,
    @Nullable Object defaultValue,
    Annotations annotations) {
  /** The type of data without a schema. */
  public static final DataType ANY = of(Primitive.ANY).optional();

  /** Returns a required type without a logical type. */
  public static DataType of(Shape shape) {
    return new DataType(shape, null, false, null, Annotations.NONE);
  }

  /** Returns a required logical type in its usual shape. */
  public static DataType of(Logical logical) {
    return of(logical.usualShape()).withLogical(logical);
  }

  /** Returns a required type with the logical type that its annotations name, if any. */
  public static DataType of(Shape shape, Annotations annotations) {
    return new DataType(
        shape, LogicalTypes.ofConnect(annotations, shape), false, null, annotations);
  }

  public DataType optional() {
    return withOptional(true);
  }

  public DataType withOptional(boolean allowsNull) {
    return new DataType(shape, logical, allowsNull, defaultValue, annotations);
  }

  public DataType withLogical(@Nullable Logical meaning) {
    return new DataType(shape, meaning, isOptional, defaultValue, annotations);
  }

  /** Returns a copy with a default. An invalid one is ignored, because old schemas have them. */
  public DataType withDefault(@Nullable Object value) {
    return new DataType(
        shape, logical, isOptional, value instanceof InvalidValue ? null : value, annotations);
  }

  /** Returns a short description for messages. */
  public String describe() {
    return switch (logical == null ? shape : logical) {
      case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT);
      case Fixed fixed -> fixed.size() + " bytes";
      case Enumeration enumeration -> "a symbol of " + enumeration.name();
      case ArrayOf _ -> "an array";
      case MapOf _ -> "a map";
      case Struct _ -> "a struct";
      case Union union -> "one of " + union.fields().size() + " alternatives";
      case Object other -> other.toString();
    };
  }

  /** Converts a value of the shape to a value of this type, or to an {@link InvalidValue}. */
  public Object fromStored(Object stored) {
    try {
      return logical == null || stored instanceof InvalidValue
          ? stored
          : logical.fromStored(stored, shape);
    } catch (InvalidPayloadException invalid) {
      return new InvalidValue(invalid.getMessage());
    }
  }

  /**
   * Converts a value of this type to a value of the shape.
   *
   * @throws InvalidPayloadException if the shape cannot hold it exactly
   */
  public Object toStored(Object value) {
    return logical == null ? value : logical.toStored(value, shape);
  }
}
