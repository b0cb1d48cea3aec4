package io.milena.sql.translate;

import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.model.Window;
import io.milena.sql.state.FinalSessions;
import io.milena.sql.state.FixedWindows;
import io.milena.sql.state.Processor;
import io.milena.sql.state.SessionWindows;
import io.milena.sql.state.Sessions;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Query.WindowClause;
import io.milena.sql.translate.Relation.Bounds;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Translates GROUP BY by wrapping the Flink SQL of a {@link Stage} in an aggregation. Afterward,
 * the rows have only the keys, the window bounds and the results of the aggregate functions. Each
 * of these is a {@link Slot}, whose column is named after it and its index. For example, {@code
 * SELECT region, COUNT(*) FROM orders GROUP BY region} has one key and one {@link Measure}, and
 * becomes:
 *
 * <pre>
 * SELECT `REGION_2`, COUNT(1) AS `AGGREGATE_7` FROM (the SQL so far) GROUP BY `REGION_2`
 * </pre>
 *
 * A window adds its bounds to the keys. Where Flink's aggregation cannot emit what ksqlDB does, a
 * {@link Processor} takes the place of GROUP BY.
 */
final class Grouping {
  private final Plan plan;
  private final Relation input;
  private final Stage stage;
  private final List<Slot> keys;
  private final List<Measure> measures;

  /** A call of an aggregator. */
  record Measure(Aggregator aggregator, Term argument, Slot result) {}

  Grouping(Plan plan, Relation input, List<Slot> keys, List<Measure> measures) {
    this.plan = plan;
    this.input = input;
    this.stage = input.stage();
    this.keys = keys.stream().distinct().toList();
    this.measures = measures;
  }

  void byKey() {
    groupBy(keys, calls(measures));
  }

  void byWindow(WindowClause window, Query.Emit emit, Bounds bounds) {
    long graceMs = Windows.graceMs(window, emit, plan.mode());
    if (emit == Query.Emit.FINAL && window.type() != Window.Type.SESSION) {
      closedWindows(window, graceMs, bounds);
    } else if (window.type() == Window.Type.SESSION) {
      sessions(window, emit, graceMs, bounds);
    } else if (plan.isContinuous()) {
      // Flink's windows emit nothing until they close.
      List<Term> arguments = arguments();
      stage.flatten(Windows.open(window, graceMs, input.time()), bounds.slots());
      process(
          new FixedWindows(aggregators(), graceMs),
          concat(keys, bounds.slots()),
          arguments,
          results());
    } else {
      List<String> calls = calls(measures);
      stage.flatten(Windows.open(window, graceMs, input.time()), bounds.slots());
      groupBy(concat(keys, bounds.slots()), calls);
    }
  }

  private List<Aggregator> aggregators() {
    return measures.stream().map(Measure::aggregator).toList();
  }

  private List<Term> arguments() {
    return measures.stream().map(m -> Term.of(stage.compute("ARGUMENT", m.argument()))).toList();
  }

  private List<Slot> results() {
    return measures.stream().map(Measure::result).toList();
  }

  private void process(Processor processor, List<Slot> key, List<Term> row, List<Slot> results) {
    List<Slot> leading = concat(key, List.of(input.time().streamTime()));
    String sql = stage.select(concat(leading.stream().map(Term::of).toList(), row));
    stage.replace(
        plan.process(
            sql,
            row.stream().map(Term::type).toList(),
            key,
            processor,
            results,
            !processor.followsWatermarks()));
  }

  private List<String> calls(List<Measure> called) {
    List<String> calls = new ArrayList<>();
    for (Measure measure : called) {
      String flinkCall = measure.aggregator().flinkCall();
      String call =
          flinkCall != null && measure.argument().constant() instanceof Integer constant
              ? flinkCall.replace("%s", constant.toString())
              : plan.aggregateCall(
                  measure.aggregator(), stage.compute("ARGUMENT", measure.argument()));
      calls.add(call + " AS " + plan.sql(measure.result()));
    }
    return calls;
  }

  private void groupBy(List<Slot> columns, List<String> calls) {
    List<String> selected = concat(columns.stream().map(plan::sql).toList(), calls);
    String groups = columns.isEmpty() ? "" : " GROUP BY " + plan.sql(columns);
    stage.replace("SELECT " + String.join(", ", selected) + " FROM " + stage.from() + groups);
  }

  private void closedWindows(WindowClause window, long graceMs, Bounds bounds) {
    boolean overlaps = window.advanceMs() < window.sizeMs();
    if (!overlaps) {
      dropLate(Windows.tumblingEnd(window, input.time()), graceMs);
    }
    List<String> calls = calls(measures);
    Slot start = plan.slot("START", Primitive.TIMESTAMP);
    Slot end = plan.slot("END", Primitive.TIMESTAMP);
    plan.define(start, "window_start");
    plan.define(end, "window_end");
    stage.replace("SELECT * FROM TABLE(" + windowFunction(window) + ")");
    if (overlaps) {
      dropLate(Windows.millis(Term.of(end)), graceMs);
    }
    groupBy(concat(keys, List.of(start, end)), calls);
    select(bounds.slots(), List.of(Windows.millis(Term.of(start)), Windows.millis(Term.of(end))));
    // Kafka Streams has no windows that start before the epoch.
    stage.filter(plan.sql(bounds.start()) + " >= 0");
  }

  /**
   * Drops the rows whose window has closed in their partition. Flink alone would keep them until
   * all other partitions have caught up. A row that is in order needs no call of a routine.
   */
  private void dropLate(Term windowEnd, long graceMs) {
    Relation.Time time = input.time();
    stage.filter(
        "%s = %s OR %s"
            .formatted(
                plan.sql(time.rowtime()),
                plan.sql(time.streamTime()),
                plan.sql(Windows.isOpen(windowEnd, graceMs, time))));
  }

  private Slot timeAttribute(WindowClause window) {
    return input.requireTimeAttribute(window.position(), "EMIT FINAL");
  }

  private String windowFunction(WindowClause window) {
    Slot attribute = timeAttribute(window);
    if (window.sizeMs() % window.advanceMs() != 0) {
      throw new SqlException(
          window.position(),
          "EMIT FINAL needs a SIZE that is a multiple of ADVANCE BY.",
          "Change one of them, or use EMIT CHANGES.");
    }
    String time = ", DESCRIPTOR(" + plan.sql(attribute) + "), ";
    String size = Plan.interval(window.sizeMs(), window.position());
    String advance = Plan.interval(window.advanceMs(), window.position());
    return window.type() == Window.Type.TUMBLING
        ? "TUMBLE(" + stage.from() + time + size + ")"
        : "HOP(" + stage.from() + time + advance + ", " + size + ")";
  }

  private void sessions(WindowClause window, Query.Emit emit, long graceMs, Bounds bounds) {
    if (!plan.isContinuous() && window.graceMs() != null) {
      throw new SqlException(
          window.position(),
          "A one-shot query cannot apply a grace period to sessions.",
          "Remove GRACE PERIOD, or add EMIT CHANGES.");
    }
    List<Term> row = concat(List.of(Term.of(input.time().rowtime())), arguments());
    List<Slot> results = concat(bounds.slots(), results());
    Sessions sessions = new Sessions(aggregators(), window.sizeMs());
    if (emit == Query.Emit.FINAL) {
      var _ = timeAttribute(window);
      process(new FinalSessions(sessions, graceMs), keys, row, results);
    } else if (plan.isContinuous()) {
      process(new SessionWindows(sessions, graceMs), keys, row, results);
    } else {
      Slot all = plan.slot("SESSIONS", sessions.resultType());
      groupBy(keys, calls(List.of(new Measure(sessions, Operators.tuple(row), all))));
      stage.flatten(Term.of(all), results);
    }
  }

  /** Adds columns for slots that expressions refer to already. */
  private void select(List<Slot> slots, List<Term> values) {
    List<String> columns = new ArrayList<>();
    slots.forEach(
        slot -> columns.add(plan.sql(values.get(columns.size())) + " AS " + plan.sql(slot)));
    stage.replace("SELECT *, " + String.join(", ", columns) + " FROM " + stage.from());
  }

  static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
