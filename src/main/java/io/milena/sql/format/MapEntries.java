package io.milena.sql.format;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.Field;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Struct;
import java.util.Comparator;
import java.util.List;

/** Converts between maps and the lists of entries as which ksqlDB and Connect store them. */
final class MapEntries {
  static final String KEY = "key";
  static final String VALUE = "value";

  private MapEntries() {}

  /** Returns the type of one entry of a map. */
  static Struct entry(MapOf map) {
    return new Struct(List.of(new Field(KEY, map.key()), new Field(VALUE, map.value())));
  }

  /** Returns the map that a list of entries with scalar keys represents, or else the same type. */
  static SqlType asMap(SqlType type) {
    if (type instanceof ArrayOf(Struct entry)) {
      List<Field> fields =
          entry.fields().stream().sorted(Comparator.comparing(Field::name)).toList();
      if (fields.stream().map(Field::name).toList().equals(List.of(KEY, VALUE))
          && fields.getFirst().type().isOrdered()) {
        return new MapOf(fields.getFirst().type(), fields.getLast().type());
      }
    }
    return type;
  }

  /** Applies {@link #asMap} to a type and to all types in it. */
  static SqlType withMaps(SqlType type) {
    return switch (asMap(type)) {
      case ArrayOf array -> new ArrayOf(withMaps(array.element()));
      case MapOf map -> new MapOf(map.key(), withMaps(map.value()));
      case Struct struct ->
          new Struct(
              struct.fields().stream()
                  .map(field -> new Field(field.name(), withMaps(field.type())))
                  .toList());
      default -> type;
    };
  }
}
