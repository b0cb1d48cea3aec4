package io.milena.schema.data;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A field of a struct, or a branch of a union.
 *
 * @param number its Protobuf field number, or 0
 * @param aliases its former names in Avro, or its JSON name in Protobuf
 * @param oneof the name of the Protobuf oneof that it belongs to
 * @param omitsNull whether null can be stored only by leaving the field out
 */
public record Field(
    String name,
    DataType type,
    int number,
    Set<String> aliases,
    @Nullable String oneof,
    boolean omitsNull) {
  public Field(String name, DataType type) {
    this(name, type, 0, Set.of(), null, false);
  }
}
