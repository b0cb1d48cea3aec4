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

  Source(
      Plan plan,
      Definition definition,
      Identifier alias,
      Scan.Kind kind,
      @Nullable Long watermarkDelayMs) {
    this.definition = definition;
    boolean isStream = kind == Scan.Kind.RECORDS;
    table = plan.scan(definition, kind, isStream ? watermarkDelayMs : null);
    definition.scannedColumns().forEach(c -> slots.put(c, plan.slot(c.name(), c.type())));
    String columns = renamedColumns(plan);
    Slot attribute = null;
    if (isStream && watermarkDelayMs != null) {
      attribute = plan.slot("EVENT_TIME", SqlType.Primitive.TIMESTAMP);
      columns += ", " + Names.quote(Scan.EVENT_TIME) + " AS " + plan.sql(attribute);
    }
    Stage stage = new Stage(plan, "SELECT " + columns + " FROM " + table);
    Slot rowtime = slot(Column.ROWTIME);
    Slot streamTime =
        isStream
            ? stage.compute("STREAM_TIME", Windows.streamTime(slot(Column.ROWPARTITION), rowtime))
            : rowtime;
    Relation.Time time =
        new Relation.Time(rowtime, streamTime, slot(Column.ROWOFFSET), attribute, 0);
    relation = new Relation(stage, definition.kind(), fields(alias), keys(), bounds(), time);
  }

  Definition definition() {
    return definition;
  }

  Relation relation() {
    return relation;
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
    return table + "." + Names.quote(slot.name());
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
