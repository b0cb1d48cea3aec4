package io.milena.sql.format;

import io.milena.schema.data.DataType;
import io.milena.schema.data.Field;
import io.milena.schema.data.InvalidValue;
import io.milena.schema.data.OpenRow;
import io.milena.schema.data.Shape;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the fields of a SQL struct from those with which a record was written. Another version of
 * the schema can have renamed a field, which Protobuf identifies by its number and Avro by its
 * aliases. A field that the record lacks has the default of the newest version that has the field.
 */
final class StructReader implements TypedReader {
  private final Shape.Struct written;
  private final SqlType.Struct type;
  private final Supplier<List<DataType>> versions;
  private final int columnDepth;
  private final List<Function<List<?>, @Nullable Object>> fields;

  /**
   * @throws InvalidPayloadException if no version has any of the columns
   */
  StructReader(
      Shape.Struct written,
      SqlType.Struct type,
      Supplier<List<DataType>> versions,
      int columnDepth) {
    this.written = written;
    this.type = type;
    this.versions = versions;
    this.columnDepth = columnDepth;
    this.fields = type.fields().stream().map(this::reader).toList();
    if (columnDepth == 0
        && !written.isOpen()
        && !written.fields().isEmpty()
        && type.fields().stream()
            .allMatch(
                field -> find(field.name()).isEmpty() && named(known(), field.name()).isEmpty())) {
      throw new InvalidPayloadException("its type " + written.name() + " has none of the columns");
    }
  }

  @Override
  public Object convert(Object value) {
    @Nullable Object[] values = new Object[fields.size()];
    for (int i = 0; i < values.length; i++) {
      try {
        values[i] = fields.get(i).apply((List<?>) value);
      } catch (InvalidPayloadException invalid) {
        String reason = type.fields().get(i).name() + ": " + invalid.getMessage();
        if (columnDepth != 0) {
          throw new InvalidPayloadException(reason);
        }
        values[i] = rejected(type.fields().get(i), (List<?>) value, reason);
      }
    }
    return Arrays.asList(values);
  }

  private Object rejected(SqlType.Field column, List<?> row, String reason) {
    Field source = find(column.name()).orElse(null);
    return source == null
        ? new InvalidValue(reason)
        : OutgrownValue.orInvalid(
            reason, row.get(written.indexOf(source.name())), source.type(), column.type());
  }

  private Function<List<?>, @Nullable Object> reader(SqlType.Field field) {
    Field source = find(field.name()).orElse(null);
    if (source != null) {
      int index = written.indexOf(source.name());
      TypedReader reader =
          TypedReader.of(
              source.type(),
              field.type(),
              () ->
                  known().stream().filter(other -> isSame(other, source)).map(Field::type).toList(),
              columnDepth - 1);
      return row -> reader.read(row.get(index));
    }
    DataType added = named(known(), field.name()).map(Field::type).orElse(DataType.ANY);
    TypedReader ofDefault = TypedReader.of(added, field.type(), List::of, -1);
    TypedReader ofUndeclared = TypedReader.of(DataType.ANY, field.type(), List::of, -1);
    String name = Names.folded(field.name());
    return row -> {
      for (Map.Entry<String, @Nullable Object> other : OpenRow.undeclared(row).entrySet()) {
        if (Names.folded(other.getKey()).equals(name)) {
          return ofUndeclared.read(other.getValue());
        }
      }
      return ofDefault.read(added.defaultValue());
    };
  }

  /** A field that the struct also has under its written name is not read a second time. */
  private Optional<Field> find(String name) {
    return named(written.fields(), name)
        .or(() ->
            written.fields().stream()
                .filter(field ->
                    type.fields().stream().noneMatch(other -> hasName(field, other.name())))
                .filter(field ->
                    names(field).anyMatch(Names.folded(name)::equals)
                        || known().stream()
                            .anyMatch(other -> hasName(other, name) && isSame(other, field)))
                .findFirst());
  }

  private List<Field> known() {
    return versions.get().stream()
        .flatMap(each ->
            each.shape() instanceof Shape.Struct struct ? struct.fields().stream() : Stream.empty())
        .toList();
  }

  /** Returns the first field with the exact name, or else with the name in another case. */
  static Optional<Field> named(List<Field> fields, String name) {
    return fields.stream()
        .filter(field -> hasName(field, name))
        .min(Comparator.comparing(field -> !field.name().equals(name)));
  }

  private static boolean hasName(Field field, String name) {
    return Names.folded(field.name()).equals(Names.folded(name));
  }

  private static boolean isSame(Field first, Field second) {
    return first.number() > 0
        ? first.number() == second.number()
        : names(first).anyMatch(names(second).toList()::contains);
  }

  private static Stream<String> names(Field field) {
    return Stream.concat(Stream.of(field.name()), field.aliases().stream()).map(Names::folded);
  }
}
