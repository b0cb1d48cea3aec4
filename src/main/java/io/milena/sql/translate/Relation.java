package io.milena.sql.translate;

import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.Window;
import io.milena.sql.syntax.Identifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows at some point of a query: their SQL, and the meaning of its columns.
 *
 * @param fields the columns that the next clause can name, in the order of {@code *}
 * @param keys the key of a record, which also identifies the row of a table within its window
 */
record Relation(
    Stage stage,
    Definition.Kind kind,
    List<Field> fields,
    List<KeyColumn> keys,
    @Nullable Bounds window,
    Time time) {

  /**
   * A column that a query can name.
   *
   * @param source the alias that qualifies it, or null if the query itself generates it
   * @param hidden whether {@code *} omits it
   */
  record Field(@Nullable Identifier source, String name, Slot slot, boolean hidden) {}

  /**
   * A column of the key.
   *
   * @param exact the fingerprint of the expression that always has the key's value
   * @param fingerprints the expressions that select this key, in the order of preference. Unlike
   *     the exact one, they can be NULL in an outer join.
   * @param name the name of the column if the query does not select it, or null to generate one
   * @param synthetic whether a join adds the key as a column, because neither side has it
   */
  record KeyColumn(
      Slot slot,
      String exact,
      List<String> fingerprints,
      @Nullable String name,
      boolean synthetic) {
    static KeyColumn of(Slot slot, Term term, @Nullable String name) {
      return new KeyColumn(slot, term.fingerprint(), List.of(term.fingerprint()), name, false);
    }
  }

  /** The window of each row, in milliseconds since the epoch. */
  record Bounds(Window window, Slot start, Slot end) {
    List<Slot> slots() {
      return List.of(start, end);
    }

    List<Field> fields(@Nullable Identifier source, boolean hidden) {
      return List.of(
          new Field(source, Column.WINDOWSTART.name(), start, hidden),
          new Field(source, Column.WINDOWEND.name(), end, hidden));
    }
  }

  /**
   * The times of a row.
   *
   * @param rowtime the event time, which becomes the timestamp of the written record
   * @param streamTime the latest event time in the row's partition, up to and including this row
   * @param offset a number that orders rows with the same stream time
   * @param attribute Flink's event time attribute, if the query has watermarks
   * @param attributeLagMs the most by which the attribute is before the rowtime, after a join
   */
  record Time(
      Slot rowtime, Slot streamTime, Slot offset, @Nullable Slot attribute, long attributeLagMs) {

    /** Returns the times of a row that is computed from several records. */
    static Time of(Slot rowtime) {
      return new Time(rowtime, rowtime, rowtime, null, 0);
    }
  }

  /**
   * Returns Flink's time attribute, by which a clause of a continuous query sorts the rows.
   *
   * @throws SqlException if the watermarks do not apply to the time of the rows
   */
  Slot requireTimeAttribute(Position position, String clause) {
    Slot attribute = time.attribute();
    if (attribute == null || time.attributeLagMs() > 0) {
      throw new SqlException(
          position,
          clause + " cannot follow a join of two streams, OVER or MATCH_RECOGNIZE.",
          "Write those rows to a stream with CREATE STREAM AS, and read that stream.");
    }
    return attribute;
  }

  boolean isTable() {
    return kind == Definition.Kind.TABLE;
  }

  /** Returns the columns of the key and the window. */
  List<Slot> identity() {
    List<Slot> slots = new ArrayList<>(keys.stream().map(KeyColumn::slot).toList());
    if (window != null) {
      slots.addAll(window.slots());
    }
    return slots;
  }

  /**
   * Returns the columns that order the rows which a query ranks equally. They are the same in all
   * forms of the query, which the time of a table's row is not.
   */
  List<Slot> tieBreakers() {
    Set<String> positions =
        Set.of(Column.ROWTIME.name(), Column.ROWPARTITION.name(), Column.ROWOFFSET.name());
    return Stream.concat(
            isTable() ? Stream.empty() : Stream.of(time.rowtime(), time.offset()),
            fields.stream()
                .filter(field -> field.source() != null && field.slot().type().isOrdered())
                .filter(field -> !(isTable() && field.hidden() && positions.contains(field.name())))
                .map(Field::slot))
        .distinct()
        .toList();
  }

  /** Returns the columns that later clauses can read. */
  List<Slot> slots() {
    return Stream.of(
            fields.stream().map(Field::slot).toList(),
            identity(),
            List.of(time.rowtime(), time.streamTime(), time.offset()))
        .flatMap(List::stream)
        .distinct()
        .toList();
  }
}
