package io.milena.schema.mapping;

import io.milena.schema.data.InvalidValue;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Collects the decoded entries of a map, which is invalid if a repeated key would lose a value. */
final class MapBuilder {
  private final Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
  private int count;

  void put(@Nullable Object key, @Nullable Object value) {
    map.put(key, value);
    count++;
  }

  Object build() {
    return map.size() == count ? map : new InvalidValue("a key of the map is repeated");
  }
}
