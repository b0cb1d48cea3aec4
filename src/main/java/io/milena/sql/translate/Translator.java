package io.milena.sql.translate;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.TimestampColumn;
import io.milena.sql.plan.ChangeTime;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Statement;
import io.milena.sql.translate.QueryPlanner.Planned;
import io.milena.sql.translate.Relation.KeyColumn;
import io.milena.sql.translate.SelectList.Item;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Translates the statements that contain a query. Each method throws {@link SqlException} if the
 * statement is invalid, or if its result could not be computed correctly.
 */
public final class Translator {
  private final Plan plan;
  private final QueryPlanner planner;
  private final Query query;
  private final Planned planned;
  private final Relation rows;

  private Translator(Query query, Mode mode, PlanVersion version, Catalog catalog) {
    this.query = query;
    plan = new Plan(mode, version);
    planner = new QueryPlanner(plan, catalog);
    planned = planner.plan(query);
    rows = planned.rows();
  }

  /** Translates a SELECT. It is a push query if it has EMIT, and otherwise a one-shot query. */
  public static Translation select(Query query, Catalog catalog) {
    Mode mode = query.emit() == Query.Emit.NONE ? Mode.ONE_SHOT : Mode.PUSH;
    return new Translator(query, mode, PlanVersion.LATEST, catalog).toClient();
  }

  /** Translates CREATE ... AS SELECT. The sink is the new stream or table. */
  public static Translation createAs(
      Statement.CreateAs statement, PlanVersion version, Catalog catalog) {
    return new Translator(statement.query(), Mode.PERSISTENT, version, catalog)
        .toNewSink(statement);
  }

  /** Translates INSERT INTO ... SELECT. The sink is the existing stream. */
  public static Translation insertInto(
      Statement.InsertSelect statement, PlanVersion version, Catalog catalog) {
    Definition target = find(statement.target(), catalog);
    return new Translator(statement.query(), Mode.PERSISTENT, version, catalog)
        .toStream(statement.target(), target);
  }

  /** Returns the stream, table or topic with this name, or rejects the name. */
  public static Definition find(Identifier name, Catalog catalog) {
    return catalog
        .find(name)
        .orElseThrow(() ->
            new SqlException(
                name.position(),
                "There is no stream, table or topic " + name + ".",
                Names.closest(name.text(), catalog.names())
                    .map(similar -> "Did you mean " + Names.quote(similar) + "?")
                    .orElse("SHOW STREAMS, SHOW TABLES and SHOW TOPICS list them.")));
  }

  private Translation toClient() {
    List<Item> items = new ArrayList<>();
    planned.items().forEach(item -> append(items, item.position(), item.name(), typed(item)));
    int visible = items.size();
    boolean updating = plan.isContinuous() && rows.isTable();
    List<Integer> key = new ArrayList<>();
    if (updating) {
      for (Slot slot : rows.identity()) {
        int index = items.stream().map(item -> item.term().slot()).toList().indexOf(slot);
        key.add(index >= 0 ? index : append(items, query.position(), slot.name(), Term.of(slot)));
      }
      // Flink omits an update that changes no selected column, but ksqlDB emits one for each
      // record.
      append(items, query.position(), Column.ROWTIME.name(), Term.of(rows.time().rowtime()));
      append(items, query.position(), Column.ROWOFFSET.name(), Term.of(rows.time().offset()));
    }
    List<Column> columns =
        items.stream().map(i -> Column.value(i.name(), i.term().type())).toList();
    Translation.Output output =
        new Translation.Output(
            columns, visible, updating, key, query.limit(), plan.buffering(), ChangeTime.OWN);
    return plan.finish(
        sql(items.stream().map(Item::term).toList()), output, null, planned.direct());
  }

  /** Adds a column under a name that is not taken, and returns its index. */
  private static int append(List<Item> items, Position position, @Nullable String name, Term term) {
    items.add(new Item(position, SelectList.unique(name, names(items)), term));
    return items.size() - 1;
  }

  private static Set<String> names(List<Item> items) {
    return new HashSet<>(items.stream().map(Item::name).toList());
  }

  private Translation toNewSink(Statement.CreateAs statement) {
    if (statement.kind() != rows.kind()) {
      throw new SqlException(
          statement.position(),
          "The result of this query is a " + rows.kind() + ".",
          rows.isTable()
              ? "Use CREATE TABLE. To get its changes as a stream, declare a stream on its topic."
              : "Use CREATE STREAM, or add GROUP BY to get a table.");
    } else if (rows.isTable() && rows.keys().isEmpty()) {
      throw new SqlException(
          query.position(), "A table needs a key.", "Add GROUP BY, with a constant if necessary.");
    } else if (rows.identity().stream().anyMatch(plan::isNullableKey)) {
      throw new SqlException(
          query.position(),
          "The key of this outer join can be NULL, so a table cannot store its rows.",
          "Join on the PRIMARY KEY of the optional side, or use an inner join.");
    }
    List<Item> items = storedItems();
    List<Column> columns = new ArrayList<>();
    for (Item item : items) {
      SqlType type = typed(item).type();
      boolean isKey = columns.size() < rows.keys().size();
      columns.add(isKey ? Column.key(item.name(), type) : Column.value(item.name(), type));
    }
    if (items.size() == rows.keys().size()) {
      throw new SqlException(
          query.position(),
          "The query selects only key columns.",
          "Select another column, or AS_VALUE(key).");
    }
    Relation.Bounds bounds = rows.window();
    Translation.Sink sink =
        Declarations.derive(
            statement,
            columns,
            planner.firstSource().definition(),
            bounds == null ? null : bounds.window(),
            plan);
    return toSink(sink, items.stream().map(Item::term).toList(), sink.definition().timestamp());
  }

  /** Returns the key columns, including those that are not selected, and then the values. */
  private List<Item> storedItems() {
    List<Item> values = new ArrayList<>(planned.items());
    values.removeIf(this::isWindowBound);
    Set<String> names = new HashSet<>();
    for (Item item : values) {
      Declarations.checkName(item.position(), item.name(), names);
    }
    List<Item> keys = new ArrayList<>();
    for (KeyColumn key : rows.keys()) {
      Item selected =
          key.fingerprints().stream()
              .flatMap(wanted -> values.stream().filter(i -> i.term().fingerprint().equals(wanted)))
              .findFirst()
              .orElse(null);
      values.remove(selected);
      String name =
          selected == null ? SelectList.unique(unreserved(key.name()), names) : selected.name();
      names.add(name);
      keys.add(new Item(query.position(), name, Term.of(key.slot())));
    }
    return Grouping.concat(keys, values);
  }

  private static @Nullable String unreserved(@Nullable String name) {
    return name == null || Declarations.isReserved(name) ? null : name;
  }

  /** The bounds of a window are stored in the key of the record, so they are not columns. */
  private boolean isWindowBound(Item item) {
    Slot slot = item.term().slot();
    return rows.window() != null
        && List.of(Column.WINDOWSTART.name(), Column.WINDOWEND.name()).contains(item.name())
        && slot != null
        && slot.name().equals(item.name());
  }

  private Translation toStream(Identifier name, Definition target) {
    Relation.Bounds bounds = rows.window();
    if (target.kind() != Definition.Kind.STREAM || rows.isTable()) {
      throw new SqlException(
          name.position(),
          "INSERT INTO ... SELECT can only append a stream to a stream.",
          "Use CREATE TABLE AS.");
    } else if (target.window() != null
        && (bounds == null || !bounds.window().equals(target.window()))) {
      throw new SqlException(
          name.position(),
          "The query does not have the window of " + name + ".",
          "Use CREATE STREAM AS.");
    }
    List<Item> stored = storedItems();
    List<Item> unused = new ArrayList<>(planned.items());
    List<Term> terms = new ArrayList<>();
    for (Column column : target.columns()) {
      Item item = supplier(column, stored, name);
      unused.removeIf(other -> other.name().equals(item.name()) || isWindowBound(other));
      terms.add(Binder.checked(item.position(), () -> Casts.assign(item.term(), column.type())));
    }
    if (!unused.isEmpty()) {
      throw new SqlException(
          unused.getFirst().position(),
          name + " has no column " + Names.quote(unused.getFirst().name()) + ".",
          "Remove it, or rename it with AS.");
    }
    return toSink(new Translation.Sink(target, null, null, null), terms, null);
  }

  private Item supplier(Column column, List<Item> items, Identifier target) {
    if (column.role() != Column.Role.KEY && column.role() != Column.Role.VALUE) {
      return new Item(query.position(), "", Term.literal(null, column.type()));
    }
    return new Identifier(query.position(), column.name(), false)
        .select(items, Item::name).stream()
            .findFirst()
            .orElseThrow(() ->
                new SqlException(
                    query.position(),
                    "The query has no value for the column "
                        + Names.quote(column.name())
                        + " of "
                        + target
                        + ".",
                    "Select one with AS " + Names.quote(column.name()) + "."));
  }

  private Translation toSink(
      Translation.Sink sink, List<Term> values, @Nullable TimestampColumn timestamp) {
    Definition definition = sink.definition();
    List<Term> terms = new ArrayList<>(values);
    if (definition.window() != null) {
      Objects.requireNonNull(rows.window()).slots().forEach(slot -> terms.add(Term.of(slot)));
    }
    Source source = planner.firstSource();
    Slot absent =
        rows.isTable() || plan.scanCount() > 1 || plan.sortsByTime() ? null : source.absent();
    if (absent != null) {
      source.keepTombstones();
    }
    terms.add(
        Term.of(
            timestamp == null
                ? rows.time().rowtime()
                : rowtime(timestamp, definition, terms, absent)));
    List<Column> columns = new ArrayList<>(definition.writtenColumns());
    List<Integer> key =
        IntStream.range(0, columns.size() - 1)
            .filter(i -> i >= values.size() || columns.get(i).role() == Column.Role.KEY)
            .boxed()
            .toList();
    if (absent != null) {
      terms.add(Term.of(absentParts(absent, key.stream().map(terms::get).toList())));
      columns.add(Column.value(Scan.ABSENT, absent.type()));
    }
    Translation.Output output =
        new Translation.Output(
            columns,
            values.size(),
            rows.isTable(),
            key,
            null,
            plan.buffering(),
            timestamp == null ? changeTime() : ChangeTime.OWN);
    return plan.finish(sql(terms), output, sink, null);
  }

  /**
   * Returns the parts that the written record lacks. A key that is computed from an absent value is
   * absent too, because the record would otherwise delete an unrelated row.
   */
  private Slot absentParts(Slot absent, List<Term> key) {
    if (key.stream().map(Term::slot).toList().equals(planner.firstSource().relation().identity())) {
      return absent;
    }
    int ofTombstone = Scan.NO_VALUE + (key.stream().anyMatch(plan::readsValue) ? Scan.NO_KEY : 0);
    return rows.stage()
        .add(
            "ABSENT",
            absent.type(),
            "CASE WHEN "
                + plan.sql(absent)
                + " >= "
                + Scan.NO_VALUE
                + " THEN "
                + ofTombstone
                + " ELSE 0 END");
  }

  private ChangeTime changeTime() {
    Relation source = planner.firstSource().relation();
    if (rows.time().equals(source.time()) && !plan.combinesTables()) {
      return ChangeTime.OWN;
    }
    return plan.combinesTables() ? ChangeTime.LATEST_OF_TABLES : ChangeTime.LATEST_OF_STREAM;
  }

  /**
   * Computes the record timestamp from a column. A row without a valid one cannot be written, but a
   * record without a value keeps its time.
   */
  private Slot rowtime(
      TimestampColumn timestamp, Definition definition, List<Term> terms, @Nullable Slot absent) {
    int index = definition.columns().stream().map(Column::name).toList().indexOf(timestamp.name());
    plan.markUsed(terms.get(index).inputs());
    terms.set(index, Term.of(rows.stage().compute(timestamp.name(), terms.get(index))));
    Term millis =
        Term.lenient(
            "ROWTIME",
            SqlType.Primitive.BIGINT,
            absent == null
                ? List.of(terms.get(index))
                : List.of(terms.get(index), Term.of(absent), Term.of(rows.time().rowtime())),
            a ->
                (a.integer(1, 0) & Scan.NO_VALUE) != 0
                    ? a.bigint(2)
                    : timestamp.rowtime(a.nullable(0)));
    Slot rowtime = rows.stage().compute(Column.ROWTIME.name(), millis);
    rows.stage().filter(plan.sql(rowtime) + " IS NOT NULL");
    return rowtime;
  }

  private static Term typed(Item item) {
    if (Types.isIncomplete(item.term().type())) {
      throw new SqlException(
          item.position(),
          "The type of the column " + Names.quote(item.name()) + " is unknown.",
          "Specify it, as in CAST(NULL AS STRING).");
    }
    return item.term();
  }

  private String sql(List<Term> terms) {
    terms.forEach(term -> plan.markUsed(term.inputs()));
    List<@Nullable Slot> selected = terms.stream().map(Term::slot).toList();
    rows.stage().identifyBy(rows.identity().stream().filter(selected::contains).toList());
    return rows.stage().select(terms) + planned.suffix();
  }
}
