package io.milena.sql.translate;

import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.Window;
import io.milena.sql.plan.Scan;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.translate.Relation.Bounds;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A stream or a table in FROM or JOIN, with a slot for each of its scanned columns. */
final class Source {
  private final Definition definition;
  private final String table;
  private final Map<Column, Slot> slots = new LinkedHashMap<>();
  private final Relation relation;
  private final Plan plan;
  private final @Nullable Slot absent;
  private boolean isFiltered;

  Source(
      Plan plan,
      Definition definition,
      Identifier alias,
      Scan.Kind kind,
      @Nullable Long watermarkDelayMs) {
    this.plan = plan;
    this.definition = definition;
    boolean isStream = kind == Scan.Kind.RECORDS;
    table = plan.scan(definition, kind, isStream ? watermarkDelayMs : null);
    definition.scannedColumns().forEach(c -> slots.put(c, plan.slot(c.name(), c.type())));
    plan.bindScan(table, slots());
    String columns = renamedColumns(plan);
    Slot attribute = null;
    if (isStream && watermarkDelayMs != null) {
      attribute = plan.slot("EVENT_TIME", SqlType.Primitive.TIMESTAMP);
      columns += ", " + Names.quote(Scan.EVENT_TIME) + " AS " + plan.sql(attribute);
    }
    Slot rowtime = slot(Column.ROWTIME);
    Slot streamTime = rowtime;
    if (isStream) {
      plan.select(new Scan.Selection(slots(), null, false));
      streamTime = plan.slot("STREAM_TIME", SqlType.Primitive.BIGINT);
      columns += ", " + Names.quote(Scan.STREAM_TIME) + " AS " + plan.sql(streamTime);
    }
    absent = isStream ? plan.slot("ABSENT", SqlType.Primitive.INTEGER) : null;
    if (absent != null) {
      columns += ", " + Names.quote(Scan.ABSENT) + " AS " + plan.sql(absent);
    }
    definition.columns(Column.Role.VALUE).forEach(column -> plan.markValue(slot(column)));
    Stage stage = new Stage(plan, "SELECT " + columns + " FROM " + table);
    Relation.Time time =
        new Relation.Time(rowtime, streamTime, slot(Column.ROWOFFSET), attribute, 0);
    relation = new Relation(stage, definition.kind(), fields(alias), keys(), bounds(), time);
    if (kind == Scan.Kind.CHANGELOG) {
      stage.identifyBy(relation.identity());
    }
  }

  Definition definition() {
    return definition;
  }

  Relation relation() {
    return relation;
  }

  /**
   * Applies a condition to the only source of a SELECT. If possible, the scan evaluates it, so that
   * a record that is filtered out closes no window.
   */
  void filter(Term condition) {
    if (relation.isTable() || !slots().containsAll(condition.inputs())) {
      relation.stage().filter(condition);
    } else {
      plan.select(new Scan.Selection(slots(), condition.evaluator(), false));
    }
    isFiltered = true;
  }

  /** Returns the column {@link Scan#ABSENT}, if the query can use it. */
  @Nullable Slot absent() {
    return absent;
  }

  /** Makes the only scan of a query read records without a value, unless a clause ignores them. */
  void keepTombstones() {
    if (!isFiltered && relation.stage().isProjection()) {
      plan.select(new Scan.Selection(slots(), null, true));
    }
  }

  /** Returns the name of the scan in the SQL. */
  String table() {
    return table;
  }

  /** Returns the slots in the order of the scanned columns. */
  List<Slot> slots() {
    return List.copyOf(slots.values());
  }

  /** Returns the SQL for a slot in the SELECT that reads {@link #table}. */
  String column(Slot slot) {
    return table + "." + Scan.column(slots().indexOf(slot));
  }

  /** Returns the select list that gives each column the name of its slot. */
  String renamedColumns(Plan plan) {
    return slots().stream().map(s -> column(s) + " AS " + plan.sql(s)).collect(joining(", "));
  }

  private Slot slot(Column column) {
    return Objects.requireNonNull(slots.get(column));
  }

  private List<KeyColumn> keys() {
    return definition.columns(Column.Role.KEY).stream()
        .map(column -> KeyColumn.of(slot(column), Term.of(slot(column)), column.name()))
        .toList();
  }

  private @Nullable Bounds bounds() {
    Window window = definition.window();
    return window == null
        ? null
        : new Bounds(window, slot(Column.WINDOWSTART), slot(Column.WINDOWEND));
  }

  /** Returns the key columns, the bounds of the window, and then the other columns. */
  private List<Field> fields(Identifier alias) {
    List<Column> ordered = new ArrayList<>(definition.columns(Column.Role.KEY));
    if (definition.window() != null) {
      ordered.addAll(List.of(Column.WINDOWSTART, Column.WINDOWEND));
    }
    List<Column> leading = List.copyOf(ordered);
    slots.keySet().stream().filter(column -> !leading.contains(column)).forEach(ordered::add);
    return ordered.stream()
        .map(c ->
            new Field(
                alias, c.name(), slot(c), c.role() == Column.Role.SYSTEM && !leading.contains(c)))
        .toList();
  }
}
