package io.milena.sql.translate;

import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.SqlType;
import java.util.ArrayList;
import java.util.List;

/**
 * The SQL that produces the rows of a query so far. Each operation wraps the SQL in another SELECT
 * that keeps all columns. Flink merges these, and removes the columns that nothing reads.
 */
final class Stage {
  private final Plan plan;
  private final List<String> pendingColumns = new ArrayList<>();
  private final List<Slot> pendingSlots = new ArrayList<>();
  private String query;
  private List<Slot> key = List.of();
  private boolean isProjection = true;

  Stage(Plan plan, String query) {
    this.plan = plan;
    this.query = query;
  }

  /** Returns the SQL as an item of a FROM clause. */
  String from() {
    if (!pendingColumns.isEmpty()) {
      query = "SELECT *, " + String.join(", ", pendingColumns) + " FROM (\n" + query + ")";
      pendingColumns.clear();
      pendingSlots.clear();
    }
    return "(\n" + query + ")";
  }

  /** Replaces the SQL with a query that reads {@link #from}. */
  void replace(String outer) {
    query = outer;
    key = List.of();
    isProjection = false;
  }

  /** Sets the key with which a failed expression is reported, until the rows are replaced. */
  void identifyBy(List<Slot> columns) {
    key = columns;
  }

  /** Returns whether the SQL only adds columns to the rows of its scan. */
  boolean isProjection() {
    return isProjection;
  }

  /** Returns a column with the value of a term, and adds it unless the term is a column. */
  Slot compute(String name, Term term) {
    Slot slot = term.slot();
    if (slot != null && plan.isColumn(slot)) {
      return slot;
    }
    if (term.inputs().stream()
        .anyMatch(input -> pendingSlots.contains(input) || !plan.isColumn(input))) {
      from();
    }
    Slot added = add(name, term.type(), plan.sql(term, key));
    if (plan.readsValue(term)) {
      plan.markValue(added);
    }
    return added;
  }

  /** Adds a column that a Flink expression computes from the columns of {@link #from}. */
  Slot add(String name, SqlType type, String sql) {
    Slot slot = plan.slot(name, type);
    pendingSlots.add(slot);
    pendingColumns.add(sql + " AS " + plan.sql(slot));
    return slot;
  }

  void filter(Term condition) {
    filter(plan.sql(condition, key));
  }

  void filter(String condition) {
    query = "SELECT * FROM " + from() + " WHERE " + condition;
    isProjection = false;
  }

  /** Returns a SELECT of the values of terms, which are named by their position. */
  String select(List<Term> terms) {
    List<String> columns = new ArrayList<>();
    terms.forEach(term -> columns.add(plan.sql(term, key) + " AS f" + columns.size()));
    return "SELECT " + String.join(", ", columns) + " FROM " + from();
  }

  /** Repeats each row for each struct of an array, whose fields become the given columns. */
  void flatten(Term structs, List<Slot> columns) {
    replace(
        "SELECT * FROM %s, LATERAL TABLE(%s) AS elements(%s)"
            .formatted(from(), plan.tableCall(structs), plan.sql(columns)));
  }
}
