package io.milena.sql.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.schema.payload.InvalidPayloadException;
import io.milena.sql.format.JsonValues;
import io.milena.sql.model.Column;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts the rows of {@code /inserts-stream} to INSERT ... VALUES. */
final class JsonInserts {

  /** The line of the first row in the request, which follows the target. */
  private static final int FIRST_LINE = 2;

  private JsonInserts() {}

  /**
   * Returns the statement that inserts the rows. A column that a row omits is NULL.
   *
   * @throws SqlException if a row has an unknown column or a value of the wrong type
   */
  static Statement.InsertValues statement(Request request, String target, List<JsonNode> rows) {
    Identifier name = identifier(Position.START, target);
    List<Column> columns =
        request.definition(name).columns().stream()
            .filter(
                column -> column.role() == Column.Role.KEY || column.role() == Column.Role.VALUE)
            .toList();
    List<List<Expression>> values = new ArrayList<>();
    for (JsonNode row : rows) {
      values.add(values(new Position(FIRST_LINE + values.size(), 1), row, columns));
    }
    return new Statement.InsertValues(Position.START, name, List.of(), values);
  }

  private static List<Expression> values(Position position, JsonNode row, List<Column> columns) {
    if (!row.isObject()) {
      throw new SqlException(
          position, "The row is not a JSON object.", "Give it a field for each column.");
    }
    Map<Column, @Nullable Object> values = new HashMap<>();
    row.forEachEntry((name, json) -> {
      List<Column> found = identifier(position, name).select(columns, Column::name);
      if (found.size() != 1) {
        throw new SqlException(
            position,
            "There is no writable column " + Names.quote(name) + ".",
            Names.suggest(name, columns.stream().map(Column::name).toList()));
      }
      values.put(found.getFirst(), value(position, json, found.getFirst()));
    });
    return columns.stream()
        .<Expression>map(
            column -> new Expression.Literal(position, values.get(column), column.type()))
        .toList();
  }

  private static @Nullable Object value(Position position, JsonNode json, Column column) {
    try {
      return JsonValues.fromJson(json, column.type());
    } catch (InvalidPayloadException invalid) {
      throw new SqlException(
          position,
          "The value of %s is invalid: %s."
              .formatted(Names.quote(column.name()), invalid.getMessage()),
          "Give a value of type " + column.type() + ".");
    }
  }

  private static Identifier identifier(Position position, String text) {
    boolean isQuoted = text.length() > 2 && text.startsWith("`") && text.endsWith("`");
    return new Identifier(
        position, isQuoted ? text.substring(1, text.length() - 1) : text, isQuoted);
  }
}
