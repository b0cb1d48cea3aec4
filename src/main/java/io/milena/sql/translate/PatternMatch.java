package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Functions;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.Lateness;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates MATCH_RECOGNIZE to Flink's. Each navigation, such as {@code LAST(a.price, 1)}, and
 * each aggregate is a slot that represents its SQL, so the expressions around them are routines.
 */
final class PatternMatch {
  /** Flink creates a state of its automaton for each counted row. */
  private static final int COUNT_MAX = 1000;

  private final Plan plan;
  private final Query.Match match;
  private final Relation input;
  private final Scope scope;
  private final List<Identifier> variables;

  /** The columns of the input that the expressions read. */
  private final Set<Slot> read = new HashSet<>();

  PatternMatch(Plan plan, Query.Match match, Relation input) {
    this.plan = plan;
    this.match = match;
    this.input = input;
    this.scope = new Scope(input.fields());
    this.variables = match.pattern().stream().map(Query.Step::variable).toList();
  }

  /**
   * Returns a stream with a row for each match.
   *
   * @param firstScan the index of the first scan that the input comes from
   */
  Relation apply(List<KeyColumn> keys, int firstScan) {
    validate();
    Binder binder = binder();
    binder.with(expression -> navigation(binder, expression));
    String conditions = conditions(binder);
    List<Term> measures =
        match.measures().stream().map(measure -> binder.bind(measure.expression())).toList();
    Slot rowtime =
        defined(input.time().rowtime().type(), "LAST(" + plan.sql(input.time().rowtime()) + ")");
    List<Slot> results =
        Stream.concat(Stream.of(rowtime), measures.stream().flatMap(term -> term.inputs().stream()))
            .distinct()
            .toList();
    List<String> selected = new ArrayList<>();
    for (Slot result : results) {
      String sql = plan.sql(result);
      plan.define(result, null);
      selected.add(sql + " AS " + plan.sql(result));
    }
    List<Slot> partition = keys.stream().map(KeyColumn::slot).toList();
    List<Slot> order = sort(partition, firstScan);
    Long withinMs = match.withinMs();
    Identifier skipTo = match.skipTo();
    Stage stage = input.stage();
    stage.replace(
        "SELECT * FROM (SELECT %s FROM %s) MATCH_RECOGNIZE (%s ORDER BY %s MEASURES %s AFTER MATCH SKIP %s %s PATTERN (%s) %s DEFINE %s)"
            .formatted(
                plan.sql(
                    Stream.of(
                            partition,
                            order,
                            input.slots().stream().filter(read::contains).toList())
                        .flatMap(List::stream)
                        .distinct()
                        .toList()),
                stage.from(),
                partition.isEmpty() ? "" : "PARTITION BY " + plan.sql(partition),
                plan.sql(order),
                String.join(", ", selected),
                match.skip().name().replace('_', ' '),
                skipTo == null ? "" : variable(skipTo),
                match.pattern().stream().map(this::step).collect(joining(" ")),
                withinMs == null ? "" : "WITHIN " + Plan.interval(withinMs, match.position()),
                conditions));
    plan.markStateful(input);
    plan.markSortsByTime();
    return new Relation(
        stage,
        Definition.Kind.STREAM,
        fields(keys, measures, rowtime),
        keys.stream()
            .map(key -> KeyColumn.of(key.slot(), Term.of(key.slot()), key.name()))
            .toList(),
        null,
        Relation.Time.of(rowtime));
  }

  private Binder binder() {
    return new Binder(
        plan,
        scope,
        (subquery, _) -> {
          throw new SqlException(
              subquery.position(),
              "MATCH_RECOGNIZE cannot contain a subquery.",
              "Use a JOIN in its source.");
        });
  }

  private void validate() {
    Position position = match.position();
    Query.Step last = match.pattern().getLast();
    if (input.isTable()) {
      throw new SqlException(
          position, "The rows of a table are no sequence.", "Declare its topic as a stream.");
    } else if (!input.time().rowtime().equals(binder().bind(match.orderBy()).slot())) {
      throw new SqlException(
          match.orderBy().position(),
          "A pattern follows the time of the rows.",
          "Write ORDER BY ROWTIME. The property TIMESTAMP of a stream takes it from a column.");
    } else if (plan.isContinuous() && (match.withinMs() == null || match.graceMs() == null)) {
      throw new SqlException(
          position,
          "A continuous pattern needs to know how long a match can take, and how long to wait for"
              + " records that are out of order.",
          "Add clauses such as WITHIN 1 HOUR GRACE PERIOD 1 MINUTE after the pattern.");
    } else if (requireNonNullElse(match.withinMs(), 1L) == 0) {
      throw new SqlException(
          position,
          "No match is complete within this time.",
          "Use a positive duration after WITHIN.");
    } else if (match.pattern().stream().allMatch(step -> step.min() == 0)) {
      throw new SqlException(
          position,
          "The pattern can match no rows at all.",
          "Require a row for one of its variables.");
    } else if (!last.isReluctant() && !Objects.equals(last.max(), last.min())) {
      throw new SqlException(
          last.variable().position(),
          "The pattern could always continue with another row.",
          "End it with a variable for the row that follows, as in PATTERN (A B+ C).");
    }
    Set<String> names = new HashSet<>();
    for (Query.Step step : match.pattern()) {
      long max = requireNonNullElse(step.max(), Math.max(1, step.min()));
      if (!names.add(step.variable().name())) {
        throw new SqlException(
            step.variable().position(),
            "The pattern has this variable twice.",
            "Define a second one with the same condition.");
      } else if (max < Math.max(1, step.min()) || max > COUNT_MAX) {
        throw new SqlException(
            step.variable().position(),
            "The number of rows is invalid.",
            "Use {min,max} with a maximum from 1 to " + COUNT_MAX + ".");
      }
    }
  }

  private String conditions(Binder binder) {
    Map<String, String> conditions = new LinkedHashMap<>();
    for (Query.Single each : match.conditions()) {
      Identifier name = requireNonNull(each.alias());
      if (conditions.put(variable(name), plan.sql(binder.condition(each.expression()))) != null) {
        throw new SqlException(
            name.position(), name + " is defined twice.", "Combine the conditions with AND.");
      }
    }
    return conditions.entrySet().stream()
        .map(each -> each.getKey() + " AS " + each.getValue())
        .collect(joining(", "));
  }

  /** Returns Flink's name for a variable. */
  private String variable(Identifier name) {
    List<Identifier> found = name.select(variables, Identifier::name);
    if (found.isEmpty()) {
      throw new SqlException(
          name.position(),
          "The pattern has no variable " + name + ".",
          Names.suggest(name.text(), variables.stream().map(Identifier::name).toList()));
    }
    return "V" + variables.indexOf(found.getFirst());
  }

  private String step(Query.Step step) {
    String count =
        Objects.equals(step.max(), step.min())
            ? (step.min() == 1 ? "" : "{" + step.min() + "}")
            : "{%d,%s}%s"
                .formatted(
                    step.min(), Objects.toString(step.max(), ""), step.isReluctant() ? "?" : "");
    return variable(step.variable()) + count;
  }

  private @Nullable Term navigation(Binder binder, Expression expression) {
    if (!(expression instanceof Expression.Call call)) {
      return column(expression);
    } else if (Functions.isAggregate(call.name())) {
      if (call.operands().stream().flatMap(this::variablesIn).distinct().count() > 1) {
        throw new InvalidCallException(
            "An aggregate can read only the rows of one variable.",
            "Qualify all its columns alike.");
      }
      return binder.aggregate(
          call,
          binder().with(this::column),
          (_, aggregator, argument) ->
              Term.of(
                  defined(
                      aggregator.resultType(),
                      plan.routineCall(aggregator, defined(argument.type(), plan.sql(argument))))));
    } else if (!List.of("FIRST", "LAST", "PREV", "NEXT").contains(call.name())) {
      return null;
    }
    List<Expression> operands = call.operands();
    Term column = operands.isEmpty() ? null : column(operands.getFirst());
    Object given =
        operands.size() == 2 && operands.getLast() instanceof Expression.Literal literal
            ? literal.value()
            : operands.size() == 1 ? Integer.valueOf(0) : null;
    if (column == null
        || !(given instanceof Integer offset)
        || offset < 0
        || !List.of("FIRST", "LAST").contains(call.name())) {
      throw new InvalidCallException(
          "Only FIRST and LAST find the rows of a match. They take a column and optionally a number"
              + " of rows.",
          "For the previous row, write LAST(column, 1).");
    }
    return Term.of(
        defined(column.type(), "%s(%s, %d)".formatted(call.name(), plan.sql(column), offset)));
  }

  private Stream<String> variablesIn(Expression expression) {
    return expression instanceof Expression.Reference(_, Identifier source, _)
        ? Stream.of(source == null ? "" : variable(source))
        : expression.operands().stream().flatMap(this::variablesIn);
  }

  /** Binds a column of the last row of a variable, or of any variable if it has no qualifier. */
  private @Nullable Term column(Expression expression) {
    if (!(expression
        instanceof Expression.Reference(Position position, Identifier source, Identifier name))) {
      return null;
    }
    Slot slot = scope.resolve(new Expression.Reference(position, null, name)).slot();
    plan.markUsed(List.of(slot));
    read.add(slot);
    Slot column = plan.slot(slot.name(), slot.type());
    plan.define(column, (source == null ? "" : variable(source) + ".") + plan.sql(slot));
    return Term.of(column);
  }

  private Slot defined(SqlType type, String sql) {
    Slot slot = plan.slot("MEASURE", type);
    plan.define(slot, sql);
    return slot;
  }

  /** Drops the late rows, and returns the columns by which Flink sorts the others. */
  private List<Slot> sort(List<Slot> partition, int firstScan) {
    Relation.Time time = input.time();
    Long graceMs = match.graceMs();
    if (graceMs != null) {
      plan.reportLateRecords(firstScan, new Lateness(0, 0, graceMs));
      input
          .stage()
          .filter(
              "%s - %s <= %d"
                  .formatted(plan.sql(time.streamTime()), plan.sql(time.rowtime()), graceMs));
    }
    Slot attribute =
        plan.isContinuous()
            ? input.requireTimeAttribute(match.position(), "MATCH_RECOGNIZE")
            : input
                .stage()
                .compute(
                    "TIME",
                    Term.strict(
                        "TIME",
                        Primitive.TIMESTAMP,
                        List.of(Term.of(time.rowtime())),
                        a -> Instant.ofEpochMilli(a.bigint(0))));
    return Grouping.concat(
            List.of(attribute, time.rowtime(), time.offset()),
            input.tieBreakers().stream()
                .filter(slot -> read.contains(slot) && !partition.contains(slot))
                .toList())
        .stream()
        .distinct()
        .toList();
  }

  private List<Field> fields(List<KeyColumn> keys, List<Term> measures, Slot rowtime) {
    List<Field> fields = new ArrayList<>();
    Set<String> names = new HashSet<>();
    for (KeyColumn key : keys) {
      String name = SelectList.unique(key.name(), names);
      names.add(name);
      fields.add(new Field(match.alias(), name, key.slot(), false));
    }
    for (int i = 0; i < measures.size(); i++) {
      Identifier name = requireNonNull(match.measures().get(i).alias());
      Declarations.checkName(name.position(), name.name(), names);
      fields.add(
          new Field(
              match.alias(),
              name.name(),
              input.stage().compute(name.name(), measures.get(i)),
              false));
    }
    fields.add(new Field(match.alias(), Column.ROWTIME.name(), rowtime, true));
    return fields;
  }
}
