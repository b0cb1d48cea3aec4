package io.milena.sql.format;

import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.Field;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Struct;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts between maps and the lists of entries as which ksqlDB and Connect store them. */
final class MapEntries {
  static final String KEY = "key";
  static final String VALUE = "value";

  private MapEntries() {}

  /** Returns the type of one entry of a map. */
  static Struct entry(MapOf map) {
    return new Struct(List.of(new Field(KEY, map.key()), new Field(VALUE, map.value())));
  }

  /**
   * Returns the map of some lists of a key and a value. A repeated key is rejected, because a value
   * would be lost.
   */
  static Map<Object, @Nullable Object> toMap(List<?> entries) {
    Map<Object, @Nullable Object> map = new LinkedHashMap<>();
    for (Object each : entries) {
      if (!(each instanceof List<?> entry)
          || entry.getFirst() == null
          || map.containsKey(entry.getFirst())) {
        throw new InvalidPayloadException(
            "a key of the map is NULL or repeated: declare it as an ARRAY of STRUCT");
      }
      map.put(entry.getFirst(), entry.getLast());
    }
    return map;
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
    return type.rewrite(MapEntries::asMap);
  }

  /** Returns a type in which the keys of all maps are strings, as Avro and JSON require. */
  static SqlType withStringKeys(SqlType type) {
    return type.rewrite(each ->
        each instanceof MapOf map ? new MapOf(SqlType.Primitive.STRING, map.value()) : each);
  }
}
