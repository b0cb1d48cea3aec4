package io.milena.sql.translate;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Format;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Scan;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The columns that {@code CREATE OR REPLACE ... AS} may change. The old records stay in the topic,
 * in a table until they are compacted, so the new definition must be able to read them.
 */
public final class Replacements {

  private Replacements() {}

  /**
   * Checks that the replacement of a stream only adds value columns, unless it has another topic.
   *
   * @throws SqlException otherwise
   */
  public static void requireCompatible(Definition old, Definition replacement, Position position) {
    if (!old.topic().equals(replacement.topic())) {
      return;
    }
    String remedy = "Only add columns at the end, or create a STREAM with another name.";
    if (!old.columns(Column.Role.KEY).equals(replacement.columns(Column.Role.KEY))
        || !Objects.equals(old.window(), replacement.window())) {
      throw rejection(old, "its key", remedy, position);
    }
    requireSameFormats(old, replacement, position);
    var before = old.columns(Column.Role.VALUE);
    var after = replacement.columns(Column.Role.VALUE);
    for (int i = 0; i < before.size(); i++) {
      if (i == after.size() || !before.get(i).equals(after.get(i))) {
        throw rejection(
            old,
            "the name, type or position of its column " + before.get(i).name(),
            remedy,
            position);
      }
    }
  }

  /**
   * Checks that a rebuild can replace the rows in a table's topic. It may add, remove and widen
   * value columns. The keys must keep their encoding: a row's tombstone and its new version could
   * otherwise be in different partitions, and a sink could apply them in the wrong order.
   *
   * @throws SqlException otherwise
   */
  public static void requireRebuildable(Definition old, Definition replacement, Position position) {
    if (!keyEncoding(old).equals(keyEncoding(replacement))) {
      throw rejection(
          old,
          "its key",
          "Keep the names and the types of the key columns, or choose another KAFKA_TOPIC and let"
              + " its sinks write to empty targets.",
          position);
    }
    requireSameFormats(old, replacement, position);
    List<Column> before = old.columns(Column.Role.VALUE);
    List<Column> after = replacement.columns(Column.Role.VALUE);
    if (isPositional(old) && before.size() != after.size()) {
      throw rejection(
          old,
          "the number of its columns",
          "Choose another KAFKA_TOPIC, because the values of this one have no field names.",
          position);
    }
    for (int i = 0; i < before.size(); i++) {
      Column column = before.get(i);
      SqlType type =
          isPositional(old)
              ? after.get(i).type()
              : named(after, column).map(Column::type).orElse(column.type());
      if (!type.equals(column.type())
          && (old.valueFormat() == Format.KAFKA || !widens(column.type(), type))) {
        throw rejection(
            old,
            "its column %s from %s to %s".formatted(column.name(), column.type(), type),
            "CAST the column to its old type, give it another name, or choose another KAFKA_TOPIC.",
            position);
      }
    }
  }

  /** Returns a column that a query reads from a table, and that a rebuild removes or changes. */
  public static Optional<Column> conflict(Scan reader, Definition old, Definition replacement) {
    if (!Objects.equals(old.window(), replacement.window())) {
      return Optional.of(Column.WINDOWEND);
    }
    List<Column> scanned = reader.definition().scannedColumns();
    List<Column> used =
        reader.used().stream().filter(index -> index >= 0).map(scanned::get).toList();
    List<Column> before = old.columns(Column.Role.VALUE);
    List<Column> after = replacement.columns(Column.Role.VALUE);
    return before.stream()
        .filter(column ->
            isPositional(old)
                ? !after.get(before.indexOf(column)).equals(column)
                : named(used, column).isPresent()
                    && named(after, column)
                        .filter(kept -> kept.type().equals(column.type()))
                        .isEmpty())
        .findFirst();
  }

  private static Optional<Column> named(List<Column> columns, Column wanted) {
    return columns.stream()
        .filter(column -> Names.folded(column.name()).equals(Names.folded(wanted.name())))
        .findFirst();
  }

  private static boolean isPositional(Definition definition) {
    return definition.valueFormat() == Format.DELIMITED
        || definition.valueFormat() == Format.KAFKA
        || ResultFormats.isUnwrapped(definition.formatOptions());
  }

  /** Returns what determines the bytes of a key, apart from its format. */
  private static List<?> keyEncoding(Definition table) {
    List<Column> key = table.columns(Column.Role.KEY);
    boolean hasNames =
        key.size() > 1
            || table.keyFormat() == Format.PROTOBUF
            || Boolean.parseBoolean(table.formatOptions().get(Definition.WRAP_KEY));
    return List.of(
        hasNames ? key : key.stream().map(Column::type).toList(),
        Optional.ofNullable(table.window()).map(window -> window.type() == Window.Type.SESSION));
  }

  /** Returns whether a type reads the values that were written with another one. */
  private static boolean widens(SqlType from, SqlType to) {
    if (!from.isNumeric() || from == Primitive.DOUBLE) {
      return from.isTimestamp() && to.isTimestamp();
    }
    return switch (to) {
      case Primitive.DOUBLE, Primitive.DECIMAL -> true;
      case Primitive.BIGINT -> from == Primitive.INTEGER;
      case SqlType.Decimal(int precision, int scale) when from instanceof SqlType.Decimal old ->
          precision >= old.precision() && scale >= old.scale();
      case SqlType.Decimal(int precision, int scale) ->
          (from == Primitive.INTEGER && precision - scale >= 10)
              || (from == Primitive.BIGINT && precision - scale >= 19);
      default -> false;
    };
  }

  private static void requireSameFormats(
      Definition old, Definition replacement, Position position) {
    if (old.keyFormat() != replacement.keyFormat()
        || old.valueFormat() != replacement.valueFormat()
        || !ResultFormats.writeOptions(old).equals(ResultFormats.writeOptions(replacement))) {
      throw rejection(
          old,
          "its format",
          "Keep the key format %s, the value format %s and their options, or choose another name."
              .formatted(old.keyFormat(), old.valueFormat()),
          position);
    }
  }

  private static SqlException rejection(
      Definition old, String change, String remedy, Position position) {
    return new SqlException(
        position,
        "%s cannot be replaced by a query that changes %s, because its existing records would be misread."
            .formatted(old.name(), change),
        remedy);
  }
}
