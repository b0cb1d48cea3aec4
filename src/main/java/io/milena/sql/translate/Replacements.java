package io.milena.sql.translate;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;

/** The rules for {@code CREATE OR REPLACE ... AS}. */
public final class Replacements {

  private Replacements() {}

  /**
   * Checks that a replacement can read the records that the old query has written. It may only add
   * value columns, unless it has another topic.
   *
   * @throws SqlException otherwise
   */
  public static void requireCompatible(Definition old, Definition replacement, Position position) {
    if (!old.topic().equals(replacement.topic())) {
      return;
    }
    if (!old.columns(Column.Role.KEY).equals(replacement.columns(Column.Role.KEY))
        || !Objects.equals(old.window(), replacement.window())) {
      throw rejection(old, "its key", position);
    }
    if (old.keyFormat() != replacement.keyFormat()
        || old.valueFormat() != replacement.valueFormat()
        || !writeOptions(old).equals(writeOptions(replacement))) {
      throw rejection(old, "its format", position);
    }
    var before = old.columns(Column.Role.VALUE);
    var after = replacement.columns(Column.Role.VALUE);
    for (int i = 0; i < before.size(); i++) {
      if (i == after.size() || !before.get(i).equals(after.get(i))) {
        throw rejection(
            old, "the name, type or position of its column " + before.get(i).name(), position);
      }
    }
  }

  private static Map<String, String> writeOptions(Definition definition) {
    Map<String, String> options = new HashMap<>(definition.formatOptions());
    options
        .keySet()
        .removeIf(
            name -> name.startsWith(Definition.KNOWN_TYPE) || name.equals(Definition.NULLABLE_KEY));
    return options;
  }

  private static SqlException rejection(Definition old, String change, Position position) {
    return new SqlException(
        position,
        "%s cannot be replaced by a query that changes %s, because its existing records would be misread."
            .formatted(old.name(), change),
        "Only add columns at the end, or create a %s with another name.".formatted(old.kind()));
  }
}
