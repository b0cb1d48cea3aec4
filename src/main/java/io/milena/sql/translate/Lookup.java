package io.milena.sql.translate;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.Scan;
import io.milena.sql.syntax.Query.JoinType;
import io.milena.sql.translate.JoinCondition.Equality;
import java.util.ArrayList;
import java.util.List;

/**
 * Joins each row of a stream with the rows that a table has at its time.
 *
 * @param leftmost the source that gives the rows of the stream their time
 */
record Lookup(Plan plan, Relation stream, Source table, Definition leftmost) {
  /** The time in a column cannot be compared with the time at which a record was written. */
  boolean hasComparableTimes() {
    return (leftmost.timestamp() == null) == (table.definition().timestamp() == null);
  }

  /** Adds the columns of the table to the stage of the stream. */
  void join(JoinType type, JoinCondition condition, Position position) {
    Stage stage = stream.stage();
    List<String> tests = new ArrayList<>();
    List<Term> others = new ArrayList<>(condition.others());
    List<Slot> looked = new ArrayList<>();
    for (Equality equality : condition.equalities()) {
      Slot column = equality.right().slot();
      if (column == null || looked.contains(column)) {
        others.add(equality.test());
      } else {
        Term value = Binder.checked(position, () -> Casts.asKey(equality.left(), column.type()));
        tests.add(plan.sql(stage.compute("LOOKUP_KEY", value)) + " = " + table.column(column));
        looked.add(column);
      }
    }
    if (tests.isEmpty()) {
      throw new SqlException(
          position,
          "A table can be looked up only by its columns.",
          "Compare an expression of the stream with a plain column of the table.");
    }
    if (hasComparableTimes()) {
      tests.add(
          plan.sql(stream.time().rowtime())
              + " = "
              + table.table()
              + "."
              + Names.quote(Scan.AS_OF));
    }
    table.slots().forEach(slot -> plan.define(slot, table.column(slot)));
    others.forEach(test -> tests.add(plan.sql(test)));
    table.slots().forEach(slot -> plan.define(slot, null));
    Slot now = stage.add("ARRIVAL", Primitive.TIMESTAMP, "PROCTIME()");
    stage.replace(
        "SELECT probe.*, %s FROM %s AS probe %s JOIN %s FOR SYSTEM_TIME AS OF probe.%s ON %s"
            .formatted(
                table.renamedColumns(plan),
                stage.from(),
                type,
                table.table(),
                plan.sql(now),
                String.join(" AND ", tests)));
  }
}
