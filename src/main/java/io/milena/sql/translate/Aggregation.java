package io.milena.sql.translate;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.syntax.Query;
import io.milena.sql.translate.Grouping.Measure;
import io.milena.sql.translate.Relation.Bounds;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Collects the aggregate calls of a query while its clauses are bound, and then groups its rows.
 */
final class Aggregation implements Aggregates {
  private final Plan plan;
  private final Query query;
  private final Relation input;
  private final List<KeyColumn> keys;
  private final @Nullable Bounds bounds;
  private final Map<String, Measure> measures = new LinkedHashMap<>();

  /** The columns that exist after the rows are grouped. */
  private final Set<Slot> available = new HashSet<>();

  Aggregation(Plan plan, Query query, Relation input, List<KeyColumn> keys) {
    this.plan = plan;
    this.query = query;
    this.input = input;
    this.keys = keys;
    Query.WindowClause window = query.window();
    bounds =
        window == null
            ? null
            : new Bounds(
                Windows.model(window),
                bound(plan, Column.WINDOWSTART),
                bound(plan, Column.WINDOWEND));
    keys.forEach(key -> available.add(key.slot()));
    available.addAll(bounds == null ? List.of() : bounds.slots());
  }

  private static Slot bound(Plan plan, Column column) {
    return plan.slot(column.name(), column.type());
  }

  /** Returns the scope of the arguments of aggregate functions. */
  Scope input() {
    return new Scope(input.fields());
  }

  /** Returns the scope of SELECT, HAVING and ORDER BY. */
  Scope output() {
    List<Field> fields = new ArrayList<>(input.fields());
    if (bounds != null) {
      fields.addAll(bounds.fields(null, true));
      input().sources().stream()
          .filter(source -> input.window() == null && input().sources().size() == 1)
          .forEach(source -> fields.addAll(bounds.fields(source, true)));
    }
    return new Scope(fields);
  }

  /** Returns the column of the key if the term is an expression of GROUP BY, or else the term. */
  Term replaceKey(Term term) {
    for (KeyColumn key : keys) {
      if (key.fingerprints().contains(term.fingerprint()) && !term.isConstant()) {
        return Term.of(key.slot()).withFingerprint(term.fingerprint());
      }
    }
    return term;
  }

  /** Rejects a term that reads a column of the ungrouped rows. */
  void verify(Position position, Term term) {
    for (Slot slot : term.inputs()) {
      if (!available.contains(slot) && plan.isColumn(slot)) {
        throw new SqlException(
            position,
            "The column " + Names.quote(slot.name()) + " has several values in a group.",
            "Add it to GROUP BY, or pass it to an aggregate function such as LATEST_BY_OFFSET.");
      }
    }
  }

  @Override
  public boolean retractsRows() {
    return input.isTable() && plan.isContinuous();
  }

  @Override
  public Term add(Position position, Aggregator aggregator, Term argument) {
    return add(aggregator, plan.repeatable(input, position, argument));
  }

  private Term add(Aggregator aggregator, Term argument) {
    boolean canRetract =
        aggregator.flinkCall() != null || aggregator instanceof Aggregator.Retractable;
    if (retractsRows() && !canRetract) {
      throw new InvalidCallException(
          "This function cannot follow the updates and deletions of a table.",
          "Declare the topic as a stream, or omit EMIT CHANGES.");
    }
    Measure measure =
        measures.computeIfAbsent(
            aggregator + argument.fingerprint(),
            _ ->
                new Measure(aggregator, argument, plan.slot("AGGREGATE", aggregator.resultType())));
    available.add(measure.result());
    verifyDistinct();
    return Term.of(measure.result());
  }

  /** Flink's batch plan for COUNT(DISTINCT) applies MIN to the results of the other aggregates. */
  private void verifyDistinct() {
    if (plan.isContinuous() || (bounds != null && bounds.window().type() == Window.Type.SESSION)) {
      return;
    }
    List<Aggregator> all = measures.values().stream().map(Measure::aggregator).toList();
    if (all.stream().anyMatch(Aggregator.Distinct.class::isInstance)
        && all.stream()
            .filter(each -> !(each instanceof Updates))
            .map(Aggregator::resultType)
            .anyMatch(type -> !(type instanceof Primitive || type instanceof SqlType.Decimal))) {
      throw new InvalidCallException(
          "A one-shot query cannot combine COUNT(DISTINCT) with a function that keeps values, such"
              + " as LATEST_BY_OFFSET, COLLECT_LIST or TOPK.",
          "Count the distinct values in a separate query, or use CREATE TABLE AS.");
    }
  }

  /** Flink sorts the rows of a one-shot query by key, and merges partial windows in any order. */
  @Override
  public List<Term> arrivalOrder() {
    boolean merges =
        query.emit() == Query.Emit.FINAL
            || (bounds != null && bounds.window().type() == Window.Type.SESSION);

    return plan.isContinuous() && !merges
        ? Aggregates.super.arrivalOrder()
        : List.of(Term.of(input.time().streamTime()), Term.of(input.time().offset()));
  }

  /** Groups the rows. No more aggregate calls can be added afterward. */
  Relation apply() {
    Term updates = add(new Updates(), Term.of(input.time().rowtime()));
    Stage stage = input.stage();
    List<Slot> keySlots = keys.stream().map(KeyColumn::slot).toList();

    List<String> hasKey = keySlots.stream().map(key -> plan.sql(key) + " IS NOT NULL").toList();
    if (plan.version() == PlanVersion.V2 && !hasKey.isEmpty()) {
      stage.filter(plan.orSkip(String.join(" AND ", hasKey)));
    }
    Grouping grouping = new Grouping(plan, input, keySlots, List.copyOf(measures.values()));
    Query.WindowClause window = query.window();
    if (window == null || bounds == null) {
      grouping.byKey();
    } else {
      grouping.byWindow(window, query.emit(), bounds);
    }
    plan.markStateful(input);
    plan.markGroups();
    Slot rowtime = stage.compute(Column.ROWTIME.name(), Operators.field(updates, 0));
    return new Relation(
        stage, Definition.Kind.TABLE, output().fields(), keys, bounds, Relation.Time.of(rowtime));
  }

  /**
   * Computes the latest rowtime of a group and the number of its updates. Flink emits a row only if
   * an aggregate has changed, and the number makes it emit one for each record, as ksqlDB does.
   */
  private record Updates() implements Aggregator.Retractable {
    @Override
    public SqlType stateType() {
      return Types.tuple(List.of(Primitive.BIGINT, Primitive.BIGINT));
    }

    @Override
    public Object add(@Nullable Object state, Object rowtime) {
      List<Object> single = List.of(rowtime, 1L);
      return state == null ? single : merge(state, single);
    }

    @Override
    public Object remove(Object state, Object rowtime) {
      return state;
    }

    @Override
    public Object merge(Object first, Object second) {
      List<?> a = (List<?>) first;
      List<?> b = (List<?>) second;
      return List.of(
          Math.max((Long) a.getFirst(), (Long) b.getFirst()),
          (Long) a.getLast() + (Long) b.getLast());
    }
  }
}
