package io.milena.schema.data;

import io.milena.schema.payload.InvalidPayloadException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The form in which a value is stored. Each shape states the Java class of its values. */
public sealed interface Shape {
  /** The shapes without parts. */
  enum Primitive implements Shape {
    /** Only null. */
    NULL,
    BOOLEAN,
    /** An {@code Integer}, as are {@link #INT16} and {@link #INT32}. */
    INT8,
    INT16,
    INT32,
    /** A {@code Long}, as is {@link #UINT32}. */
    INT64,
    UINT32,
    /** A {@code BigDecimal} with the scale 0. */
    UINT64,
    /** JSON's integer: a {@code Long}, or a {@code BigDecimal} if it is too large for that. */
    INTEGER,
    FLOAT32,
    FLOAT64,
    /** JSON's number: a {@code BigDecimal} with all its digits, or the {@code Double} -0.0. */
    NUMBER,
    STRING,
    /** A {@code ByteBuffer}, whose position must not be changed. */
    BYTES,
    /** Data without a schema: any scalar value, or a {@code List} or {@code Map} of such data. */
    ANY;

    public boolean isInteger() {
      return compareTo(INT8) >= 0 && compareTo(INTEGER) <= 0;
    }

    public boolean isNumber() {
      return compareTo(INT8) >= 0 && compareTo(NUMBER) <= 0;
    }
  }

  /** A {@code ByteBuffer} with a fixed number of bytes. */
  record Fixed(String name, int size) implements Shape {}

  /**
   * A {@code String} that is one of the symbols. Protobuf's unknown values are their numbers.
   *
   * @param fallback the symbol that a reader's schema substitutes for unknown ones
   */
  record Enumeration(String name, List<String> symbols, @Nullable String fallback)
      implements Shape {}

  /** A {@code List}. */
  record ArrayOf(DataType element) implements Shape {}

  /** A {@code Map} in the order of its entries. */
  record MapOf(DataType key, DataType value) implements Shape {
    /** Returns whether the keys can be the names of a JSON object or the keys of an Avro map. */
    public boolean hasStringKeys() {
      return key.shape() == Primitive.STRING && !key.isOptional();
    }

    /** Returns the fields of an entry, for formats that store the map as a list. */
    public List<Field> entryFields() {
      return List.of(new Field("key", key), new Field("value", value));
    }
  }

  /**
   * A shape with fields. It may contain itself, so it is equal only to itself, and code that walks
   * a type must remember the ones that it has entered.
   */
  abstract sealed class Composite implements Shape {
    private final Map<String, Integer> indexes = new HashMap<>();
    private final Map<String, Integer> aliases = new HashMap<>();
    private List<Field> fields = List.of();

    /** Sets the fields, once and before the shape is shared between threads. */
    public final void define(List<Field> all) {
      fields = List.copyOf(all);
      for (Field field : fields) {
        field.aliases().forEach(alias -> aliases.putIfAbsent(alias, indexes.size()));
        if (indexes.put(field.name(), indexes.size()) != null) {
          throw new InvalidPayloadException("two fields are named '" + field.name() + "'");
        }
      }
    }

    public final List<Field> fields() {
      return fields;
    }

    /** Returns the position of a field, or -1. */
    public final int indexOf(String name) {
      return indexes.getOrDefault(name, -1);
    }

    /** Like {@link #indexOf}, but also finds a field by one of its aliases. */
    public final int indexOfAlias(String name) {
      return indexes.getOrDefault(name, aliases.getOrDefault(name, -1));
    }
  }

  /** A {@code List} with a value for each field, which may be an {@link OpenRow}. */
  final class Struct extends Composite {
    private final String name;
    private final boolean isOpen;

    /**
     * Creates a struct whose fields are {@linkplain #define defined} later.
     *
     * @param name the full name of the record or message, or an empty string
     * @param isOpen whether the format can store fields that the schema does not declare
     */
    public Struct(String name, boolean isOpen) {
      this.name = name;
      this.isOpen = isOpen;
    }

    public static Struct of(String name, List<Field> fields) {
      Struct struct = new Struct(name, false);
      struct.define(fields);
      return struct;
    }

    public String name() {
      return name;
    }

    public boolean isOpen() {
      return isOpen;
    }
  }

  /** A {@link Choice} of one of the fields. Null is not among them: the type is optional then. */
  final class Union extends Composite {}
}
