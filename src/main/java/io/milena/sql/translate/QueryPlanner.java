package io.milena.sql.translate;

import static java.util.Objects.requireNonNullElse;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.function.Functions;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.plan.DirectQuery;
import io.milena.sql.plan.Lateness;
import io.milena.sql.plan.Scan;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import io.milena.sql.translate.SelectList.Item;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Translates the clauses of a query in the order in which they apply. */
final class QueryPlanner {
  private final Plan plan;
  private final Catalog catalog;
  private final List<Source> sources = new ArrayList<>();

  /**
   * A query whose select list is not yet part of its SQL.
   *
   * @param suffix the ORDER BY and LIMIT clauses, which must follow the outermost SELECT
   */
  record Planned(Relation rows, List<Item> items, String suffix, @Nullable DirectQuery direct) {}

  QueryPlanner(Plan plan, Catalog catalog) {
    this.plan = plan;
    this.catalog = catalog;
  }

  /** Returns the leftmost source of the query that was planned. */
  Source firstSource() {
    return sources.getFirst();
  }

  Planned plan(Query query) {
    return plan(query, null, true, null);
  }

  /**
   * @param outerFilter the WHERE condition of the query whose only source this one is
   */
  private Planned plan(
      Query query,
      @Nullable Long outerWatermarkDelayMs,
      boolean isOutermost,
      @Nullable Expression outerFilter) {
    boolean aggregates = aggregates(query);
    QueryRules.check(query, plan, aggregates, isOutermost);
    if (isOutermost && query.select().stream().anyMatch(Query.AllColumns.class::isInstance)) {
      plan.markSelectsAll();
    }
    int firstScan = plan.scanCount();
    Relation rows = from(query, watermarkDelayMs(query, outerWatermarkDelayMs));
    Query.WindowClause window = query.window();
    if (window != null && (plan.isContinuous() || window.graceMs() != null)) {
      plan.reportLateRecords(firstScan, Windows.lateness(window, query.emit(), plan.mode()));
    }
    QueryRules.check(query, plan.mode(), rows);
    Binder plain = new Binder(plan, new Scope(rows.fields()), this::subquery);
    Expression where = query.where();
    if (where != null && query.joins().isEmpty() && query.from() instanceof Query.Named) {
      Source only = sources.getLast();
      only.filter(plan.repeatable(rows, where.position(), plain.condition(where)));
    } else if (where != null) {
      rows.stage().filter(plan.repeatable(rows, where.position(), plain.condition(where)));
    }
    if (aggregates) {
      return aggregate(
          query, new Aggregation(plan, query, rows, keys(query.groupBy(), plain, rows)));
    }
    if (!query.partitionBy().isEmpty()) {
      List<Expression> by = query.partitionBy().stream().filter(e -> !isNull(e)).toList();
      rows = repartitioned(rows, keys(by, plain, rows));
    }
    Explosion explosion = new Explosion(plan, rows);
    OverWindows windows = new OverWindows(plan, rows, plain, TopN.limit(query, outerFilter));
    List<Item> items =
        SelectList.bind(
            query.select(),
            new Binder(plan, new Scope(rows.fields()), this::subquery, null, explosion)
                .with(windows));
    List<Term> order = order(query, items, plain);
    rows = windows.apply(firstScan);
    if (rows.isTable() && !windows.isEmpty() && !explosion.isEmpty() && plan.isContinuous()) {
      throw new SqlException(
          query.position(),
          "EXPLODE would give the ranking several rows with the same key.",
          "Move it to a subquery in FROM.");
    }
    explosion.apply();
    Planned planned = finish(query, rows, items, order);
    boolean isDirect =
        isOutermost && explosion.isEmpty() && windows.isEmpty() && isPullQuery(query, rows);
    return isDirect
        ? new Planned(
            rows, items, planned.suffix, PullQueries.plan(sources.getFirst(), where, plain, items))
        : planned;
  }

  /** As in ksqlDB, {@code *} has the new key first, and each source's old key after its values. */
  private Relation repartitioned(Relation rows, List<KeyColumn> keys) {
    List<Field> fields = new ArrayList<>(rows.fields());
    List<Slot> newKey = keys.stream().map(KeyColumn::slot).toList();
    List<Slot> oldKeys =
        sources.stream().flatMap(source -> source.relation().identity().stream()).toList();
    List<Identifier> aliases = new Scope(fields).sources();
    fields.sort(
        Comparator.<Field>comparingInt(field ->
                newKey.contains(field.slot()) ? newKey.indexOf(field.slot()) : newKey.size())
            .thenComparingInt(
                field -> field.source() == null ? aliases.size() : aliases.indexOf(field.source()))
            .thenComparing(field -> oldKeys.contains(field.slot())));
    return new Relation(rows.stage(), rows.kind(), fields, keys, null, rows.time());
  }

  private boolean isPullQuery(Query query, Relation rows) {
    return !plan.isContinuous()
        && rows.isTable()
        && query.from() instanceof Query.Named
        && plan.scanCount() == 1
        && query.orderBy().isEmpty()
        && !query.distinct();
  }

  private Planned aggregate(Query query, Aggregation aggregation) {
    Binder binder = new Binder(plan, aggregation.output(), this::subquery, aggregation, null);
    List<Item> items = SelectList.bind(query.select(), binder);
    Expression having = query.having();
    Term condition = having == null ? null : binder.condition(having);
    List<Term> order = order(query, items, binder);
    Relation groups = aggregation.apply();
    groups.stage().identifyBy(groups.identity());
    if (having != null && condition != null) {
      boolean isFinal = query.emit() == Query.Emit.FINAL;
      groups
          .stage()
          .filter(isFinal ? condition : plan.repeatable(groups, having.position(), condition));
    }
    return finish(query, groups, items, order);
  }

  private static boolean aggregates(Query query) {
    return !query.groupBy().isEmpty() || selected(query).anyMatch(QueryPlanner::hasAggregate);
  }

  static Stream<Expression> selected(Query query) {
    return query.select().stream()
        .flatMap(item ->
            switch (item) {
              case Query.Single single -> Stream.of(single.expression());
              case Query.AllFields all -> Stream.of(all.struct());
              case Query.AllColumns _ -> Stream.empty();
            });
  }

  private static boolean hasAggregate(Expression expression) {
    return (expression instanceof Expression.Call call && Functions.isAggregate(call.name()))
        || expression.operands().stream().anyMatch(QueryPlanner::hasAggregate);
  }

  private static boolean isNull(Expression expression) {
    return expression instanceof Expression.Literal literal && literal.value() == null;
  }

  /** Returns the longest delay that any clause needs, or null if none needs watermarks. */
  private @Nullable Long watermarkDelayMs(Query query, @Nullable Long outer) {
    List<Long> delays = new ArrayList<>(Stream.ofNullable(outer).toList());
    for (Query.Join join : query.joins()) {
      Query.Within within = join.within();
      if (within != null) {
        delays.add(within.graceMs() == null ? Windows.DEFAULT_GRACE_MS : within.graceMs());
      }
    }
    Query.WindowClause window = query.window();
    if (window != null && query.emit() == Query.Emit.FINAL) {
      delays.add(Windows.watermarkDelayMs(window, plan.mode()));
    }
    selected(query).flatMap(OverWindows::gracePeriods).forEach(delays::add);
    return plan.isContinuous() ? delays.stream().max(Long::compare).orElse(null) : null;
  }

  private Relation from(Query query, @Nullable Long watermarkDelayMs) {
    int first = sources.size();
    int firstScan = plan.scanCount();
    Relation rows =
        input(
            query.from(), false, watermarkDelayMs, query.joins().isEmpty() ? query.where() : null);
    Definition leftmost = sources.get(first).definition();
    for (Query.Join join : query.joins()) {
      boolean probes = plan.isContinuous() && !rows.isTable();
      Relation right = input(join.source(), probes, watermarkDelayMs, null);
      Join joined = new Join(plan, join, rows, right);
      boolean isLookup =
          !rows.isTable()
              && right.isTable()
              && join.source() instanceof Query.Named
              && (probes || joined.dependsOnTime(sources.getLast(), leftmost));
      if (isLookup && !probes) {
        plan.lookUpLastScan();
      }
      rows = joined.apply(isLookup ? sources.getLast() : null, leftmost);
      Query.Within within = join.within();
      if (within != null && (plan.isContinuous() || within.graceMs() != null)) {
        plan.reportLateRecords(
            firstScan,
            new Lateness(0, 0, requireNonNullElse(within.graceMs(), Windows.DEFAULT_GRACE_MS)));
      }
    }
    return rows;
  }

  private Relation input(
      Query.Source source,
      boolean isProbed,
      @Nullable Long watermarkDelayMs,
      @Nullable Expression filter) {
    return switch (source) {
      case Query.Derived derived ->
          derived(plan(derived.query(), watermarkDelayMs, false, filter), derived.alias());
      case Query.Union union ->
          new Union(
                  plan,
                  union.branches().stream()
                      .map(branch -> plan(branch, watermarkDelayMs, false, null))
                      .toList())
              .apply(union.alias());
      case Query.Match match -> {
        int firstScan = plan.scanCount();
        Relation rows =
            input(match.input(), false, plan.isContinuous() ? match.graceMs() : null, null);
        Binder binder = new Binder(plan, new Scope(rows.fields()), this::subquery);
        yield new PatternMatch(plan, match, rows)
            .apply(keys(match.partitionBy(), binder, rows), firstScan);
      }
      case Query.Named named -> {
        Definition definition = Translator.find(named.name(), catalog);
        Scan.Kind ofTable =
            isProbed
                ? Scan.Kind.LOOKUP
                : plan.isContinuous() ? Scan.Kind.CHANGELOG : Scan.Kind.SNAPSHOT;
        Scan.Kind kind = definition.kind() == Definition.Kind.STREAM ? Scan.Kind.RECORDS : ofTable;
        sources.add(new Source(plan, definition, named.alias(), kind, watermarkDelayMs));
        yield sources.getLast().relation();
      }
    };
  }

  /** Returns the rows of a subquery in FROM. They keep their key, window and time. */
  private Relation derived(Planned inner, Identifier alias) {
    Relation rows = inner.rows;
    List<Field> fields = new ArrayList<>();
    List<KeyColumn> keys = new ArrayList<>(rows.keys());
    for (Item item : inner.items) {
      Slot slot =
          rows.stage().compute(item.name(), plan.repeatable(rows, item.position(), item.term()));
      fields.add(new Field(alias, item.name(), slot, false));
      keys.replaceAll(key ->
          key.exact().equals(item.term().fingerprint())
              ? KeyColumn.of(slot, Term.of(slot), item.name())
              : key);
    }
    Relation.Bounds window = rows.window();
    List<Field> implicit = new ArrayList<>(window == null ? List.of() : window.fields(alias, true));
    implicit.add(new Field(alias, Column.ROWTIME.name(), rows.time().rowtime(), true));
    implicit.removeIf(
        field -> inner.items.stream().anyMatch(item -> item.name().equals(field.name())));
    fields.addAll(implicit);
    if (!inner.suffix.isEmpty()) {
      rows.stage().replace("SELECT * FROM " + rows.stage().from() + inner.suffix);
    }
    return new Relation(rows.stage(), rows.kind(), fields, keys, window, rows.time());
  }

  /** Translates a subquery in an expression to a slot that stands for its SQL. */
  private Term subquery(Expression.Subquery subquery, @Nullable Term operand) {
    if (plan.isContinuous()) {
      throw new InvalidCallException(
          "A continuous query cannot have a subquery in an expression.", "Use a JOIN.");
    }
    Planned inner = plan(subquery.query(), null, false, null);
    if (inner.items.size() != 1) {
      throw new InvalidCallException("The subquery has several columns.", "Select only one.");
    }
    Term value = inner.items.getFirst().term();
    plan.markUsed(value.inputs());
    List<Term> sides = operand == null ? List.of(value) : Casts.equalityKeys(operand, value, "IN");
    String sql =
        "(SELECT "
            + plan.sql(sides.getLast())
            + " FROM "
            + inner.rows.stage().from()
            + inner.suffix
            + ")";
    Slot slot = plan.slot("SUBQUERY", operand == null ? value.type() : Primitive.BOOLEAN);
    plan.define(
        slot, operand == null ? sql : "(" + plan.sql(sides.getFirst()) + " IN " + sql + ")");
    // The operand is listed so that it is checked against GROUP BY like any other input.
    List<Term> inputs = operand == null ? List.of(Term.of(slot)) : List.of(Term.of(slot), operand);
    return new Term(
        slot.type(),
        Term.of(slot).evaluator(),
        inputs.stream().flatMap(t -> t.inputs().stream()).toList(),
        true,
        "#" + slot.index(),
        slot);
  }

  private List<KeyColumn> keys(List<Expression> expressions, Binder binder, Relation rows) {
    List<KeyColumn> keys = new ArrayList<>();
    for (Expression expression : expressions) {
      Term term = plan.repeatable(rows, expression.position(), binder.bind(expression));
      requireComparable(expression.position(), term);
      String name =
          switch (expression) {
            case Expression.Reference column ->
                binder.scope().outputName(binder.scope().resolve(column));
            case Expression.FieldAccess access -> access.field().name();
            default -> null;
          };
      if (keys.stream().noneMatch(key -> key.fingerprints().contains(term.fingerprint()))) {
        keys.add(KeyColumn.of(rows.stage().compute(name == null ? "KEY" : name, term), term, name));
      }
    }
    return keys;
  }

  static void requireComparable(Position position, Term term) {
    if (Types.hasMap(term.type()) || Types.isIncomplete(term.type())) {
      throw new SqlException(
          position,
          "Rows cannot be grouped by " + term.type() + ".",
          "Convert the value with CAST.");
    }
  }

  static void requireOrdered(Position position, Term term) {
    if (!term.type().isOrdered()) {
      throw new SqlException(
          position, term.type() + " has no order.", "Sort by an element or a field.");
    }
  }

  /** Binds ORDER BY, which can also refer to a selected column by its name or its number. */
  private List<Term> order(Query query, List<Item> items, Binder binder) {
    List<Term> terms = new ArrayList<>();
    for (Query.Order order : query.orderBy()) {
      Position position = order.expression().position();
      List<Item> selected =
          switch (order.expression()) {
            case Expression.Reference r when r.source() == null ->
                r.name().select(items, Item::name);
            case Expression.Literal(_, Integer number, _)
                when number >= 1 && number <= items.size() ->
                List.of(items.get(number - 1));
            case Expression.Literal _ ->
                throw new SqlException(
                    position, "No selected column has this number.", "Use a column's name.");
            default -> List.of();
          };
      Term term = selected.isEmpty() ? binder.bind(order.expression()) : selected.getFirst().term();
      requireOrdered(position, term);
      if (query.distinct()
          && items.stream()
              .noneMatch(item -> item.term().fingerprint().equals(term.fingerprint()))) {
        throw new SqlException(
            position,
            "SELECT DISTINCT can be sorted only by its columns.",
            "Select the expression too.");
      }
      plan.markUsed(term.inputs());
      terms.add(term);
    }
    return terms;
  }

  private Planned finish(Query query, Relation rows, List<Item> items, List<Term> order) {
    if (query.distinct()) {
      return distinct(query, rows, items, order);
    }
    return new Planned(rows, items, suffix(query, rows.stage(), order), null);
  }

  private Planned distinct(Query query, Relation rows, List<Item> items, List<Term> order) {
    List<KeyColumn> keys = new ArrayList<>();
    for (Item item : items) {
      requireComparable(item.position(), item.term());
      plan.markUsed(item.term().inputs());
      keys.add(
          KeyColumn.of(rows.stage().compute(item.name(), item.term()), item.term(), item.name()));
    }
    Slot rowtime = plan.slot(Column.ROWTIME.name(), Primitive.BIGINT);
    String columns = plan.sql(keys.stream().map(KeyColumn::slot).distinct().toList());
    rows.stage()
        .replace(
            "SELECT %s, MAX(%s) AS %s FROM %s GROUP BY %s"
                .formatted(
                    columns,
                    plan.sql(rows.time().rowtime()),
                    plan.sql(rowtime),
                    rows.stage().from(),
                    columns));
    List<Item> grouped =
        items.stream().map(i -> new Item(i.position(), i.name(), column(keys, i.term()))).toList();
    Relation result =
        new Relation(
            rows.stage(),
            Definition.Kind.TABLE,
            List.of(),
            List.of(),
            null,
            Relation.Time.of(rowtime));
    return new Planned(
        result,
        grouped,
        suffix(query, rows.stage(), order.stream().map(t -> column(keys, t)).toList()),
        null);
  }

  private static Term column(List<KeyColumn> keys, Term term) {
    return keys.stream()
        .filter(key -> key.fingerprints().contains(term.fingerprint()))
        .map(key -> Term.of(key.slot()))
        .findFirst()
        .orElseThrow();
  }

  private String suffix(Query query, Stage stage, List<Term> terms) {
    List<String> order = new ArrayList<>();
    for (Query.Order item : query.orderBy()) {
      order.add(
          plan.sql(stage.compute("ORDER", terms.get(order.size())))
              + (item.descending() ? " DESC" : "")
              + (item.nullsFirst() ? " NULLS FIRST" : " NULLS LAST"));
    }
    Long limit = query.limit();
    return (order.isEmpty() ? "" : order.stream().collect(joining(", ", " ORDER BY ", "")))
        + (limit == null || limit > Integer.MAX_VALUE || plan.isContinuous()
            ? ""
            : " LIMIT " + limit);
  }
}
