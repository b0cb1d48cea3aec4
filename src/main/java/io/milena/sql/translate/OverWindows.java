package io.milena.sql.translate;

import static io.milena.sql.translate.Grouping.concat;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.function.Functions;
import io.milena.sql.function.Lag;
import io.milena.sql.function.Rank;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.Lateness;
import io.milena.sql.state.OrderedFrames;
import io.milena.sql.state.OrderedFrames.Frame;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Expression.Over;
import io.milena.sql.syntax.Query;
import io.milena.sql.translate.Relation.KeyColumn;
import io.milena.sql.translate.Relation.Time;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the OVER clauses of one SELECT list, and then adds a column for each. A one-shot query
 * uses Flink's OVER. A continuous one is either Flink's top-N, whose result is a table, or {@link
 * OrderedFrames} of a stream.
 */
final class OverWindows implements Binder.Extension {
  static final String ROW_NUMBER = "ROW_NUMBER";
  private static final String LEAD = "LEAD";
  private static final List<String> RANKS = List.of("RANK", "DENSE_RANK");
  private static final int LAG_MAX = 1000;

  private final Plan plan;
  private final Relation input;
  private final Stage stage;
  private final Binder binder;
  private final @Nullable TopN limit;
  private final List<Column> columns = new ArrayList<>();

  /** An OVER clause with its bound expressions. */
  private record Clause(Over over, List<Term> partition, List<Term> order) {}

  /** A column to add. One call, such as AVG, can need several. */
  private record Column(Clause clause, Frame frame, Term argument, Slot result) {}

  /**
   * @param binder binds the expressions inside a call and its clause
   * @param limit the rows that the enclosing query uses, if it limits their numbers
   */
  OverWindows(Plan plan, Relation input, Binder binder, @Nullable TopN limit) {
    this.plan = plan;
    this.input = input;
    this.stage = input.stage();
    this.binder = binder;
    this.limit = limit;
  }

  /** Returns the grace periods of the OVER clauses in an expression. */
  static Stream<Long> gracePeriods(Expression expression) {
    return expression instanceof Over over
        ? Stream.ofNullable(over.graceMs())
        : expression.operands().stream().flatMap(OverWindows::gracePeriods);
  }

  boolean isEmpty() {
    return columns.isEmpty();
  }

  @Override
  public @Nullable Term bind(Expression expression) {
    if (!(expression instanceof Over over)) {
      return null;
    }
    Clause clause = clause(over);
    Expression.Call call = over.call();
    if (call.name().equals(LEAD) && plan.isContinuous()) {
      throw new InvalidCallException(
          "A continuous query cannot have LEAD, because the next row may never arrive.",
          "Use LAG, which gives the later row the values of the earlier one, or a one-shot query.");
    } else if (call.name().equals("LAG") || call.name().equals(LEAD)) {
      return lag(clause);
    } else if (RANKS.contains(call.name()) && call.operands().isEmpty()) {
      return peerRank(clause);
    } else if (call.name().equals(ROW_NUMBER) && call.operands().isEmpty()) {
      return aggregate(
          new Expression.Call(call.position(), "COUNT", false, List.of()), clause, false, null);
    } else if (!Functions.isAggregate(call.name())) {
      throw new InvalidCallException(
          call.name() + " with these arguments cannot have OVER.",
          "Use an aggregate function, RANK(), DENSE_RANK(), LEAD, LAG or ROW_NUMBER().");
    }
    return aggregate(call, clause, over.isRange(), over.preceding());
  }

  private Clause clause(Over over) {
    Clause clause =
        new Clause(
            over,
            over.partitionBy().stream()
                .map(each -> bind(each, QueryPlanner::requireComparable))
                .toList(),
            over.orderBy().stream()
                .map(each -> bind(each.expression(), QueryPlanner::requireOrdered))
                .toList());
    if ((over.graceMs() != null || (over.isRange() && over.preceding() != null))
        && !isByTime(clause)) {
      throw new InvalidCallException(
          "A duration applies only to the time of the rows.", "Write ORDER BY ROWTIME.");
    } else if (over.graceMs() != null && input.isTable()) {
      throw new InvalidCallException(
          "The rows of a table have no grace period.",
          "Remove it, or declare the topic as a stream.");
    } else if (!over.isRange() && requireNonNullElse(over.preceding(), 0L) > Integer.MAX_VALUE) {
      throw new InvalidCallException("The frame has too many rows.", "Use UNBOUNDED PRECEDING.");
    }
    return clause;
  }

  private Term bind(Expression expression, BiConsumer<Position, Term> check) {
    Term term = plan.repeatable(input, expression.position(), binder.bind(expression));
    check.accept(expression.position(), term);
    return term;
  }

  private boolean isByTime(Clause clause) {
    return clause.order().size() == 1
        && input.time().rowtime().equals(clause.order().getFirst().slot())
        && !clause.over().orderBy().getFirst().descending();
  }

  private Term peerRank(Clause clause) {
    String name = clause.over().call().name();
    if (clause.order().isEmpty()) {
      throw new InvalidCallException(name + " needs an order.", "Add ORDER BY to its OVER.");
    } else if (plan.isContinuous() && clause.over().graceMs() == null) {
      throw new InvalidCallException(
          "A continuous query can apply " + name + " only to the time of a stream.",
          "Use ROW_NUMBER() for a top-N, or write ORDER BY ROWTIME GRACE PERIOD 1 MINUTE.");
    }
    Term order = Operators.tuple(clause.order());
    return add(clause, new Frame(new Rank(order.type(), !name.equals("RANK")), false, null), order);
  }

  /** LEAD is LAG in the reverse order. */
  private Term lag(Clause clause) {
    String name = clause.over().call().name();
    List<Term> arguments = clause.over().call().operands().stream().map(binder::bind).toList();
    Object given = arguments.size() > 1 ? arguments.get(1).constant() : Integer.valueOf(1);
    if (arguments.isEmpty()
        || arguments.size() > 2
        || clause.over().call().distinct()
        || !(given instanceof Integer distance)
        || distance < 0
        || distance > LAG_MAX) {
      throw new InvalidCallException(
          name + " takes a value, and optionally a constant number of up to " + LAG_MAX + " rows.",
          "Write " + name + "(value, 2), and use COALESCE for a default.");
    }
    Term value = arguments.getFirst();
    return add(
        clause,
        new Frame(new Lag(value.type(), distance), false, null),
        Operators.tuple(List.of(value)));
  }

  private Term aggregate(
      Expression.Call call, Clause clause, boolean isRange, @Nullable Long preceding) {
    return binder.aggregate(
        call,
        binder,
        new Aggregates() {
          @Override
          public Term add(Position position, Aggregator aggregator, Term argument) {
            return OverWindows.this.add(
                clause, new Frame(aggregator, isRange, preceding), argument);
          }

          @Override
          public List<Term> arrivalOrder() {
            return isRange
                ? List.of(Term.of(input.time().streamTime()), Term.of(input.time().offset()))
                : Aggregates.super.arrivalOrder();
          }

          // The peers in a range have no order, and only exact sums do not depend on it.
          @Override
          public boolean retractsRows() {
            return isRange;
          }
        });
  }

  private Term add(Clause clause, Frame frame, Term argument) {
    columns.add(
        new Column(clause, frame, argument, plan.slot("OVER", frame.aggregator().resultType())));
    return Term.of(columns.getLast().result());
  }

  /**
   * Returns the rows with the added columns.
   *
   * @param firstScan the index of the first scan that the rows come from
   */
  Relation apply(int firstScan) {
    if (isEmpty()) {
      return input;
    }
    columns.stream()
        .flatMap(column -> Stream.ofNullable(column.clause().over().graceMs()))
        .min(Long::compare)
        .ifPresent(graceMs -> plan.reportLateRecords(firstScan, new Lateness(0, 0, graceMs)));
    if (plan.isContinuous()) {
      return limit == null ? sortByTime() : rank(limit);
    }
    List<String> calls = columns.stream().map(this::call).toList();
    var _ = stage.from();
    List<Slot> values = new ArrayList<>();
    calls.forEach(
        call -> values.add(stage.add("OVER", columns.get(values.size()).result().type(), call)));
    copyToResults(values);
    return limit == null
        ? input
        : new Relation(
            stage,
            Definition.Kind.TABLE,
            input.fields(),
            List.of(),
            null,
            Time.of(input.time().rowtime()));
  }

  private String call(Column column) {
    String function =
        isRowNumber(column)
            ? "ROW_NUMBER()"
            : plan.routineCall(
                column.frame().aggregator(), stage.compute("ARGUMENT", column.argument()));
    return function + " OVER (" + window(column, compute(column.clause().partition())) + ")";
  }

  /**
   * Hides Flink's own columns behind a table function. It fails to plan a top-N whose row number
   * another condition reads, and an OVER whose input has the columns of an earlier one.
   */
  private void copyToResults(List<Slot> values) {
    Term row = Operators.tuple(values.stream().map(Term::of).toList());
    stage.flatten(
        Operators.apply(Operator.ARRAY, List.of(row)),
        columns.stream().map(Column::result).toList());
  }

  private static boolean isRowNumber(Column column) {
    return column.clause().over().call().name().equals(ROW_NUMBER);
  }

  private List<Slot> compute(List<Term> terms) {
    return terms.stream().map(term -> stage.compute("KEY", term)).toList();
  }

  private void select(String sql, Slot slot) {
    stage.replace("SELECT *, " + sql + " AS " + plan.sql(slot) + " FROM " + stage.from());
  }

  /** Returns the text between the parentheses of Flink's OVER. */
  private String window(Column column, List<Slot> partition) {
    List<Query.Order> items = column.clause().over().orderBy();
    List<Slot> slots = compute(column.clause().order());
    Map<Slot, String> order = new LinkedHashMap<>();
    boolean isReversed = column.clause().over().call().name().equals(LEAD);
    for (int i = 0; i < slots.size(); i++) {
      order.putIfAbsent(
          slots.get(i),
          direction(
              items.get(i).descending() != isReversed, items.get(i).nullsFirst() != isReversed));
    }
    Frame frame = column.frame();
    if (!frame.isRange()) {
      boolean isDescending = !items.isEmpty() && items.getLast().descending();
      input
          .tieBreakers()
          .forEach(
              slot -> order.putIfAbsent(slot, direction(isDescending != isReversed, isReversed)));
    }
    partition.forEach(order::remove);
    if (order.isEmpty() && !frame.isRange()) {
      order.put(input.time().rowtime(), isReversed ? " DESC" : "");
    }
    String sql =
        partition.isEmpty()
            ? ""
            : "PARTITION BY " + plan.sql(partition.stream().distinct().toList());
    if (order.isEmpty()) {
      return sql;
    }
    sql +=
        order.entrySet().stream()
            .map(item -> plan.sql(item.getKey()) + item.getValue())
            .collect(joining(", ", " ORDER BY ", ""));
    return isRowNumber(column)
        ? sql
        : "%s %s BETWEEN %s PRECEDING AND CURRENT ROW"
            .formatted(
                sql,
                frame.isRange() ? "RANGE" : "ROWS",
                Objects.toString(frame.preceding(), "UNBOUNDED"));
  }

  static String direction(boolean isDescending, boolean hasNullsFirst) {
    return (isDescending ? " DESC" : "") + (hasNullsFirst ? " NULLS FIRST" : " NULLS LAST");
  }

  /**
   * Keeps the first rows of each partition, as a table whose key is the partition and the row
   * number.
   */
  private Relation rank(TopN top) {
    long rows = top.rows();
    Column column = columns.getFirst();
    if (columns.size() > 1) {
      throw new SqlException(
          columns.getLast().clause().over().position(),
          "A continuous ranking cannot have another OVER in the same SELECT.",
          "Compute it in a subquery in FROM.");
    }
    List<Term> terms = column.clause().partition();
    List<Slot> partition = compute(terms);
    Slot number = plan.slot(ROW_NUMBER, Primitive.BIGINT);
    select("ROW_NUMBER() OVER (" + window(column, partition) + ")", number);
    stage.filter(plan.sql(number) + " <= " + rows);

    if (rows == 1 || !top.needsNumbers()) {
      select(plan.sql(Term.literal(1L, Primitive.BIGINT)), column.result());
    } else {
      copyToResults(List.of(number));
    }
    Map<String, KeyColumn> keys = new LinkedHashMap<>();
    for (int i = 0; i < terms.size(); i++) {
      Slot slot = terms.get(i).slot();
      keys.putIfAbsent(
          terms.get(i).fingerprint(),
          KeyColumn.of(partition.get(i), terms.get(i), slot == null ? null : slot.name()));
    }
    if (rows > 1 || keys.isEmpty()) {
      keys.put(ROW_NUMBER, KeyColumn.of(column.result(), Term.of(column.result()), ROW_NUMBER));
    }
    Relation ranked =
        new Relation(
            stage,
            Definition.Kind.TABLE,
            input.fields(),
            List.copyOf(keys.values()),
            null,
            Time.of(input.time().rowtime()));
    plan.markStateful(ranked);
    plan.markGroups();
    if (input.isTable()) {
      plan.markTransientRows();
    }
    return ranked;
  }

  private Relation sortByTime() {
    Clause clause = columns.getFirst().clause();
    columns.forEach(column -> requireSortable(column, clause));
    var _ = input.requireTimeAttribute(clause.over().position(), "OVER");
    Time time = input.time();
    List<Slot> sorted = input.tieBreakers();
    List<Slot> carried = Stream.concat(sorted.stream(), input.slots().stream()).distinct().toList();
    List<Term> key =
        clause.partition().isEmpty()
            ? List.of(Term.literal(0, Primitive.INTEGER))
            : clause.partition();
    List<Slot> arguments = compute(columns.stream().map(Column::argument).toList());
    List<Slot> row = concat(carried, arguments);
    String sql =
        stage.select(
            concat(key, concat(List.of(time.streamTime()), row).stream().map(Term::of).toList()));
    stage.replace(
        plan.process(
            sql,
            Plan.types(row),
            key.stream().map(term -> plan.slot("KEY", term.type())).toList(),
            new OrderedFrames(
                Plan.types(carried),
                Plan.types(arguments),
                sorted.size(),
                columns.stream().map(Column::frame).toList(),
                requireNonNull(clause.over().graceMs())),
            concat(carried, columns.stream().map(Column::result).toList()),
            false));
    plan.markSortsByTime();
    return new Relation(
        stage,
        input.kind(),
        input.fields(),
        input.keys(),
        input.window(),
        new Time(time.rowtime(), time.streamTime(), time.offset(), null, 0));
  }

  private void requireSortable(Column column, Clause first) {
    Clause clause = column.clause();
    Over over = clause.over();
    if (isRowNumber(column) && over.graceMs() == null) {
      throw new SqlException(
          over.position(),
          "A continuous query can number only the first rows of each partition, or a stream by its"
              + " time.",
          "Select ROW_NUMBER() ... AS n in a subquery, and filter it with WHERE n <= 3. For a"
              + " stream, write ORDER BY ROWTIME GRACE PERIOD 1 MINUTE.");
    } else if (input.isTable()) {
      throw new SqlException(
          over.position(),
          "A continuous query cannot follow the updates of a table with OVER.",
          "Use GROUP BY or a one-shot query, or declare the topic as a stream.");
    } else if (over.graceMs() == null) {
      throw new SqlException(
          over.position(),
          "A continuous OVER needs to know how long to wait for records that are out of order.",
          "Sort it with ORDER BY ROWTIME, and end it with a clause such as GRACE PERIOD 1 MINUTE.");
    } else if (!over.graceMs().equals(first.over().graceMs())
        || !fingerprints(clause).equals(fingerprints(first))) {
      throw new SqlException(
          over.position(),
          "The OVER clauses of a continuous query can differ only in their frames.",
          "Write the first result to a stream with CREATE STREAM AS.");
    }
  }

  private static List<String> fingerprints(Clause clause) {
    return clause.partition().stream().map(Term::fingerprint).toList();
  }
}
