package io.milena.sql.translate;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Column;
import io.milena.sql.model.Column.Role;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.TimestampColumn;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Statement;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Evaluates INSERT ... VALUES. */
public final class Inserts {
  private Inserts() {}

  /**
   * Returns the rows to write, with a value for each of the target's {@link
   * Definition#writtenColumns}. A column that the statement omits is NULL.
   *
   * @param nowMs the ROWTIME of a row that does not specify one
   * @throws SqlException if any row is invalid
   */
  public static List<List<@Nullable Object>> rows(
      Statement.InsertValues statement, Definition target, long nowMs) {
    if (target.window() != null) {
      throw new SqlException(
          statement.target().position(),
          "A row cannot be inserted without its window.",
          "Insert into the source of " + statement.target() + ".");
    }
    List<Column> columns = columns(statement, target);
    List<List<@Nullable Object>> rows = new ArrayList<>();
    for (List<Expression> values : statement.rows()) {
      Position position = values.isEmpty() ? statement.position() : values.getFirst().position();
      if (values.size() != columns.size()) {
        throw new SqlException(
            position,
            "Expected " + columns.size() + " values, but found " + values.size() + ".",
            "Give a value for each of " + columns.stream().map(Column::name).toList() + ".");
      }
      Map<Column, @Nullable Object> row = new HashMap<>();
      for (int i = 0; i < columns.size(); i++) {
        row.put(columns.get(i), evaluate(values.get(i), columns.get(i)));
      }
      row.putIfAbsent(Column.ROWTIME, nowMs);
      check(position, row, target);
      rows.add(target.writtenColumns().stream().<@Nullable Object>map(row::get).toList());
    }
    return rows;
  }

  private static List<Column> columns(Statement.InsertValues statement, Definition target) {
    List<Column> writable =
        target.columns().stream()
            .filter(c -> c.role() == Role.KEY || c.role() == Role.VALUE)
            .toList();
    List<Column> known = Grouping.concat(writable, List.of(Column.ROWTIME));
    List<Column> columns = new ArrayList<>();
    for (Identifier name : statement.columns()) {
      List<Column> found = name.select(known, Column::name);
      if (found.size() != 1) {
        throw new SqlException(
            name.position(),
            statement.target() + " has no writable column " + name + ".",
            Names.suggest(name.text(), known.stream().map(Column::name).toList()));
      } else if (columns.contains(found.getFirst())) {
        throw new SqlException(
            name.position(), "The column " + name + " is listed twice.", "Remove one of them.");
      }
      columns.add(found.getFirst());
    }
    return columns.isEmpty() ? writable : columns;
  }

  private static @Nullable Object evaluate(Expression expression, Column column) {
    Binder.Subqueries none =
        (_, _) -> {
          throw new InvalidCallException(
              "VALUES cannot contain a subquery.", "Use INSERT INTO ... SELECT.");
        };
    Term value =
        new Binder(new Plan(Mode.ONE_SHOT, PlanVersion.LATEST), new Scope(List.of()), none)
            .bind(expression);
    // Marking the term as constant evaluates a call such as UUID() once, and reports its errors.
    Term once =
        new Term(value.type(), value.evaluator(), List.of(), true, value.fingerprint(), null);
    Term fixed = Term.lenient("VALUE", value.type(), List.of(once), a -> a.nullable(0));
    return Binder.checked(expression.position(), () -> Casts.assign(fixed, column.type()))
        .constant();
  }

  /** Rejects a row that no query could read. */
  private static void check(
      Position position, Map<Column, @Nullable Object> row, Definition target) {
    if (target.kind() == Definition.Kind.TABLE
        && target.columns(Role.KEY).stream().allMatch(key -> row.get(key) == null)) {
      throw new SqlException(position, "The row has no key.", "Give a value for the PRIMARY KEY.");
    } else if (row.get(Column.ROWTIME) instanceof Long rowtime && rowtime < 0) {
      throw new SqlException(position, "ROWTIME is negative.", "Use milliseconds since 1970.");
    }
    TimestampColumn timestamp = target.timestamp();
    for (Column column : target.columns()) {
      try {
        if (timestamp != null && column.name().equals(timestamp.name())) {
          timestamp.rowtime(row.get(column));
        }
      } catch (DateTimeException e) {
        throw new SqlException(
            position,
            e.getMessage() + ".",
            "Give a valid time for " + Names.quote(column.name()) + ".");
      }
    }
  }
}
