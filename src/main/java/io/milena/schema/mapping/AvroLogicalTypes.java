package io.milena.schema.mapping;

import static java.util.Objects.requireNonNull;

import io.milena.schema.data.DataType;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.ReadableForm;
import io.milena.schema.payload.Budget;
import java.io.IOException;
import java.util.IdentityHashMap;
import org.apache.avro.Schema;
import org.apache.avro.io.BinaryDecoder;
import org.apache.avro.io.Encoder;
import org.jspecify.annotations.Nullable;

/** The parts of an Avro schema that have a {@link ReadableForm}. This class is thread-safe. */
public final class AvroLogicalTypes {

  private final IdentityHashMap<Schema, DataType> types;

  private AvroLogicalTypes(IdentityHashMap<Schema, DataType> types) {
    this.types = types;
  }

  public static AvroLogicalTypes in(Schema schema) {
    IdentityHashMap<Schema, DataType> types = new IdentityHashMap<>();
    var _ =
        new AvroTypes(
                (part, type) -> {
                  if (ReadableForm.differs(type)) {
                    types.put(part, type);
                  }
                })
            .type(schema);
    return new AvroLogicalTypes(types);
  }

  /** Returns the type of a part of the schema, or null unless it has a readable form. */
  public @Nullable DataType of(Schema part) {
    return types.isEmpty() ? null : types.get(part);
  }

  /** Decodes a part that has a type. */
  public static Object read(Schema part, DataType type, BinaryDecoder in, Budget budget)
      throws IOException {
    return InvalidValue.check(requireNonNull(new AvroValues.Reader(in, budget).read(part, type)));
  }

  /** Encodes a part that has a type. */
  public static void write(Schema part, DataType type, Object value, Encoder out)
      throws IOException {
    AvroValues.write(part, type, value, out);
  }
}
