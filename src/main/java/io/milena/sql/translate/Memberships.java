package io.milena.sql.translate;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Query;
import io.milena.sql.translate.JoinCondition.Equality;
import io.milena.sql.translate.SelectList.Item;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Translates the tests of one WHERE clause that check whether a subquery has a row: EXISTS, and in
 * a continuous query also IN. Each is a left join in which a row has at most one match, so the rows
 * keep their number, their key and their time. A stream looks up the key of a table, and other rows
 * are joined with the distinct values of the subquery.
 */
final class Memberships implements Binder.Extension {
  private final Plan plan;
  private final QueryPlanner planner;
  private final Relation outer;
  private final Definition leftmost;
  private final IdentityHashMap<Expression, Term> tests = new IdentityHashMap<>();

  /** Joins the subqueries of a condition to rows whose time comes from {@code leftmost}. */
  Memberships(
      Plan plan, QueryPlanner planner, Relation outer, Definition leftmost, Expression condition) {
    this.plan = plan;
    this.planner = planner;
    this.outer = outer;
    this.leftmost = leftmost;
    collect(condition, false);
  }

  boolean isEmpty() {
    return tests.isEmpty();
  }

  @Override
  public @Nullable Term bind(Expression expression) {
    return tests.get(expression);
  }

  /** A join makes IN false where it should be NULL, which matters only after NOT. */
  private void collect(Expression condition, boolean isNegated) {
    switch (condition) {
      case Expression.Exists(Position position, Query query) ->
          tests.put(condition, Binder.checked(position, () -> join(position, query, null)));
      case Expression.Subquery(Position position, Expression operand, Query query)
          when operand != null && plan.isContinuous() && !isNegated ->
          tests.put(condition, Binder.checked(position, () -> join(position, query, operand)));
      case Expression.Operation(_, Operator operator, List<Expression> operands)
          when List.of(Operator.AND, Operator.OR, Operator.NOT).contains(operator) ->
          operands.forEach(operand -> collect(operand, isNegated != (operator == Operator.NOT)));
      default -> {}
    }
  }

  private Term join(Position position, Query query, @Nullable Expression operand) {
    boolean isLookup = plan.isContinuous() && !outer.isTable();
    Source table = isLookup ? lookedUp(query) : null;
    Relation inner;
    List<Item> items;
    JoinCondition condition;
    if (table == null && operand != null) {
      QueryPlanner.Planned planned = planner.nested(query);
      inner = planned.rows();
      items = planned.items();
      condition = new JoinCondition(List.of(), List.of());
    } else {
      requireFilterOnly(query);
      inner = table == null ? planner.from(query, null) : table.relation();
      Binder binder = binder(inner, operand == null);
      items = SelectList.bind(selected(query, operand == null), binder);
      Expression where = query.where();
      condition =
          JoinCondition.of(where == null ? List.of() : Binder.conjuncts(where), binder, inner);
    }
    if (operand != null) {
      Term value = QueryPlanner.onlyColumn(items);
      plan.markUsed(value.inputs());
      Term tested = planner.binder(outer).bind(operand);
      QueryPlanner.requireComparable(position, tested);
      condition = condition.and(tested, value);
    }
    condition.equalities().forEach(each -> plan.repeatable(outer, position, each.test()));
    // All rows are joined, so an error must wait until AND and OR have reached this test.
    JoinCondition quiet = condition.withoutLeftErrors();
    Slot found =
        table == null ? joinValues(inner, quiet, position) : lookUp(table, quiet, position);
    List<Term> operands = new ArrayList<>(List.of(Term.of(found)));
    condition.equalities().stream()
        .map(Equality::left)
        .filter(tested -> tested.slot() == null)
        .forEach(operands::add);
    return Term.lenient(
        "HAS_MATCH", Primitive.BOOLEAN, operands, arguments -> arguments.nullable(0) != null);
  }

  /** The columns of EXISTS are bound only to report their errors. */
  private static List<Query.Item> selected(Query query, boolean isExists) {
    return query.select().stream()
        .filter(item -> !(isExists && item instanceof Query.AllColumns))
        .toList();
  }

  /** In EXISTS, a name that the subquery lacks refers to the outer query. */
  private Binder binder(Relation inner, boolean isCorrelated) {
    Scope own = new Scope(inner.fields());
    Scope enclosing = new Scope(outer.fields());
    return planner
        .binder(inner)
        .with(expression ->
            isCorrelated
                    && expression instanceof Expression.Reference name
                    && !own.covers(name)
                    && enclosing.covers(name)
                ? planner.binder(outer).bind(name)
                : null);
  }

  private static void requireFilterOnly(Query query) {
    if (QueryPlanner.aggregates(query)
        || query.window() != null
        || query.having() != null
        || query.limit() != null
        || query.emit() != Query.Emit.NONE
        || !query.partitionBy().isEmpty()) {
      throw new InvalidCallException(
          "This subquery can have only SELECT, FROM and WHERE.",
          "Store its rows with CREATE TABLE AS, and select from that table.");
    }
  }

  private Source lookedUp(Query query) {
    if (query.from() instanceof Query.Named named && query.joins().isEmpty()) {
      Source source = planner.source(named, true, null);
      if (source.relation().isTable()) {
        return source;
      }
    }
    throw new InvalidCallException(
        "A stream can look up only one table in a subquery.",
        "Store its rows with CREATE TABLE AS, or use a JOIN with WITHIN for two streams.");
  }

  /** Returns a column that is NULL unless a row has a match. */
  private Slot lookUp(Source table, JoinCondition condition, Position position) {
    List<Slot> key = table.relation().identity();
    if (!key.stream()
        .allMatch(
            slot -> condition.equalities().stream().anyMatch(e -> slot.equals(e.right().slot())))) {
      throw new SqlException(
          position,
          "A stream can look up the table of a subquery only by its whole PRIMARY KEY.",
          "Group the table by the compared columns with CREATE TABLE AS, and look up that one.");
    }
    new Lookup(plan, outer, table, leftmost).join(Query.JoinType.LEFT, condition, position);
    return table.relation().time().rowtime();
  }

  /** Like {@link #lookUp}, but the outer rows follow the changes of the subquery. */
  private Slot joinValues(Relation inner, JoinCondition condition, Position position) {
    List<Slot> outerSlots = outer.slots();
    if (condition.equalities().isEmpty()
        || condition.others().stream()
            .anyMatch(test -> test.inputs().stream().anyMatch(outerSlots::contains))) {
      throw new SqlException(
          position,
          "EXISTS must refer to the outer query, and only in equalities that AND combines.",
          "Write WHERE inner.x = outer.y in it, and use a JOIN for other comparisons.");
    }
    condition
        .others()
        .forEach(test -> inner.stage().filter(plan.repeatable(inner, position, test)));
    List<Slot> values = new ArrayList<>();
    List<String> columns = new ArrayList<>();
    List<String> equalities = new ArrayList<>();
    for (Equality equality : condition.equalities()) {
      List<Term> sides = equality.unified();
      Slot value = plan.slot("MEMBER", sides.getLast().type());
      values.add(value);
      columns.add(
          plan.sql(plan.repeatable(inner, position, sides.getLast())) + " AS " + plan.sql(value));
      equalities.add(
          plan.sql(outer.stage().compute("TESTED", sides.getFirst())) + " = " + plan.sql(value));
    }
    outer
        .stage()
        .replace(
            "SELECT * FROM %s LEFT JOIN (SELECT DISTINCT %s FROM %s) ON %s"
                .formatted(
                    outer.stage().from(),
                    String.join(", ", columns),
                    inner.stage().from(),
                    String.join(" AND ", equalities)));
    plan.markStateful(outer);
    plan.markTransientRows();
    return values.getFirst();
  }
}
