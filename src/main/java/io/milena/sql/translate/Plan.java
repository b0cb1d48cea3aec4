package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.function.Aggregator;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.plan.DirectQuery;
import io.milena.sql.plan.Lateness;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.plan.Routine;
import io.milena.sql.plan.Scan;
import io.milena.sql.plan.Translation;
import io.milena.sql.state.Processor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Collects the scans and routines of one statement, and writes the SQL for its terms. Each slot is
 * a column with a name that is unique in the statement, so that the generated SQL needs no
 * qualified names.
 */
final class Plan {
  private static final int MAX_NAME_LENGTH = 30;
  private static final int MAX_INTERVAL_DAYS = 999;

  private final Mode mode;
  private final PlanVersion version;
  private final List<Scan> scans = new ArrayList<>();
  private final Map<String, Routine> routines = new LinkedHashMap<>();

  private final Map<Slot, String> definitions = new HashMap<>();
  private final Set<Slot> nullableKeys = new HashSet<>();
  private final Set<Slot> valueSlots = new HashSet<>();
  private final Set<Slot> usedSlots = new HashSet<>();

  /** The slots of the scanned columns, by the name of their scan in the SQL. */
  private final Map<String, List<Slot>> scannedSlots = new HashMap<>();

  private final Origins origins = new Origins();

  /** The slots whose values a slot combines, which are used if it is. */
  private final Map<Slot, List<Slot>> copies = new HashMap<>();

  private boolean selectsAll;
  private boolean sortsByTime;
  private boolean hasGroups;
  private boolean hasFullJoin;
  private int slots;
  private int routineNumbers;
  private boolean stateful;
  private boolean combinesTables;

  /**
   * The columns that must be in the key of the result for that key to determine the last shuffle,
   * or null if it cannot. There are none if the rows have the key by which they were shuffled.
   */
  private @Nullable List<Slot> shuffleKey;

  private Translation.Buffering buffering = Translation.Buffering.NONE;

  Plan(Mode mode, PlanVersion version) {
    this.mode = mode;
    this.version = version;
  }

  PlanVersion version() {
    return version;
  }

  Mode mode() {
    return mode;
  }

  Origins origins() {
    return origins;
  }

  boolean isContinuous() {
    return mode != Mode.ONE_SHOT;
  }

  /**
   * Returns a term that decides which rows exist, or whose value a later clause reads. An update of
   * a table retracts the old row by evaluating such terms again, so they must return the same
   * value.
   *
   * @throws SqlException if the rows can change and the term is not deterministic
   */
  Term repeatable(Relation rows, Position position, Term term) {
    if (isContinuous() && rows.isTable() && !term.deterministic()) {
      throw new SqlException(
          position,
          "The current time or a random value cannot be used here, because it would differ when a"
              + " row of the table is updated or deleted.",
          "Use ROWTIME, store the value in a column with CREATE TABLE AS first, or run a one-shot"
              + " query.");
    }
    return term;
  }

  Slot slot(String name, SqlType type) {
    return new Slot(++slots, name, type);
  }

  /** Makes a slot stand for a SQL expression instead of a column, or for its column again. */
  void define(Slot slot, @Nullable String sql) {
    if (sql == null) {
      definitions.remove(slot);
    } else {
      definitions.put(slot, sql);
    }
  }

  boolean isColumn(Slot slot) {
    return !definitions.containsKey(slot);
  }

  /** Adds a scan, and returns its name in the SQL. */
  String scan(Definition definition, Scan.Kind kind, @Nullable Long watermarkDelayMs) {
    String name = readable(definition.name()) + "_" + scans.size();
    scans.add(new Scan(name, definition, kind, watermarkDelayMs));
    stateful |= kind == Scan.Kind.CHANGELOG;
    if (kind == Scan.Kind.CHANGELOG) {
      shuffleKey = List.of();
    }
    return Names.quote(name);
  }

  /** Makes the scans of streams from an index on report the records that are late by a rule. */
  void reportLateRecords(int firstScan, Lateness rule) {
    scans
        .subList(firstScan, scans.size())
        .replaceAll(scan -> scan.kind() == Scan.Kind.RECORDS ? scan.with(rule) : scan);
  }

  /** Records the slots of a scan's columns. */
  void bindScan(String table, List<Slot> columns) {
    scannedSlots.put(table, columns);
  }

  /** Records that the result depends on some columns. */
  void markUsed(List<Slot> columns) {
    for (Slot column : columns) {
      if (usedSlots.add(column)) {
        markUsed(copies.getOrDefault(column, List.of()));
      }
    }
  }

  /** Records that a new column has the values of others. */
  void markCopy(Slot copy, List<Slot> originals) {
    copies.put(copy, originals);
  }

  /**
   * Records that the rows of a stream are sorted by their time, after which they are no records.
   */
  void markSortsByTime() {
    sortsByTime = true;
    shuffleKey = null;
  }

  boolean sortsByTime() {
    return sortsByTime;
  }

  /** Records that the outermost select list has {@code *}. */
  void markSelectsAll() {
    selectsAll = true;
  }

  /**
   * A continuous query fixes its columns when it starts, so a later field is not missing from it.
   */
  private Scan withUsedColumns(Scan scan) {
    List<Slot> columns = requireNonNull(scannedSlots.get(Names.quote(scan.name())));
    Set<Integer> used = new HashSet<>();
    IntStream.range(0, columns.size())
        .filter(i -> usedSlots.contains(columns.get(i)))
        .forEach(used::add);
    if (selectsAll
        && !isContinuous()
        && columns.stream().filter(valueSlots::contains).allMatch(usedSlots::contains)) {
      used.add(Scan.OTHER_FIELDS);
    }
    return scan.using(Set.copyOf(used));
  }

  /** Turns the most recent scan, which is a snapshot, into a lookup. */
  void lookUpLastScan() {
    Scan last = scans.removeLast();
    scans.add(new Scan(last.name(), last.definition(), Scan.Kind.LOOKUP, null));
  }

  /** Sets the records that the most recent scan reads. */
  void select(Scan.Selection selection) {
    scans.add(scans.removeLast().with(selection));
  }

  /** Records that a column is computed from the value of a record. */
  void markValue(Slot slot) {
    valueSlots.add(slot);
  }

  boolean readsValue(Term term) {
    return term.inputs().stream().anyMatch(valueSlots::contains);
  }

  /** Returns a condition that counts the rows for which another one is false. */
  String orSkip(String condition) {
    return "(" + condition + ") OR " + call("SKIP", new Routine.Skip(), List.of());
  }

  int scanCount() {
    return scans.size();
  }

  /**
   * Records that Flink emits rows that were never true while it updates an outer join or a ranking.
   */
  void markTransientRows() {
    buffering = Translation.Buffering.OUTER_JOIN;
    shuffleKey = null;
  }

  Translation.Buffering buffering() {
    return buffering;
  }

  /** Adds an operator, and returns a SELECT of its result that names the columns after slots. */
  String process(
      String input,
      List<SqlType> inputTypes,
      List<Slot> keys,
      Processor processor,
      List<Slot> results,
      boolean updating) {
    String name = "PROCESSED_" + routineNumbers++;
    routines.put(
        name,
        new Routine.Operator(input, types(keys), inputTypes, processor, types(results), updating));
    stateful = true;
    shuffleKey = null;
    List<String> columns = new ArrayList<>();
    Grouping.concat(keys, results)
        .forEach(slot -> columns.add("f" + columns.size() + " AS " + sql(slot)));
    return "SELECT " + String.join(", ", columns) + " FROM " + name;
  }

  static List<SqlType> types(List<Slot> columns) {
    return columns.stream().map(Slot::type).toList();
  }

  /** Records the key columns of a table that an outer join can leave NULL. */
  void markNullable(List<Slot> keys) {
    nullableKeys.addAll(keys);
  }

  /** Records that some rows have the key of a group, which can be NULL. */
  void markGroups() {
    hasGroups = true;
    shuffleKey = List.of();
  }

  /** Records that a join has shuffled its rows by the key that it gives them. */
  void markShuffledBy(List<Slot> key) {
    shuffleKey = key;
  }

  /** PARTITION BY changes a key without a shuffle, which only the outermost SELECT shows. */
  private boolean isShuffledByKey(String select, Translation.Output output) {
    String columns = select.substring(0, Math.max(0, select.indexOf(" FROM "))) + ",";
    return shuffleKey != null
        && shuffleKey.stream()
            .allMatch(slot ->
                output.key().stream()
                    .anyMatch(i -> columns.contains(" " + sql(slot) + " AS f" + i + ",")));
  }

  /**
   * Records a FULL join of tables, in which the NULL keys of both sides would have the same row.
   */
  void markFullJoin() {
    hasFullJoin = true;
  }

  /** Returns whether the table that the query writes keeps a row whose key has a NULL. */
  boolean storesNullKeys() {
    return version.compareTo(PlanVersion.V4) >= 0
        && !hasFullJoin
        && (hasGroups || scans.stream().anyMatch(scan -> scan.definition().hasNullableKey()));
  }

  boolean isNullableKey(Slot key) {
    return nullableKeys.contains(key);
  }

  /** Records that the query joins or aggregates some rows. */
  void markStateful(Relation input) {
    stateful = true;
    combinesTables |= input.isTable();
    shuffleKey = null;
  }

  boolean combinesTables() {
    return combinesTables;
  }

  String sql(Slot slot) {
    return definitions.getOrDefault(slot, Names.quote(readable(slot.name()) + "_" + slot.index()));
  }

  String sql(List<Slot> columns) {
    return columns.stream().map(this::sql).collect(joining(", "));
  }

  String sql(Term term) {
    return sql(term, List.of());
  }

  /**
   * Returns the SQL for a term whose failure is reported with the key of its row. Flink must need
   * those columns anyway, or else the state of the query would depend on them.
   */
  String sql(Term term, List<Slot> key) {
    Slot slot = term.slot();
    if (slot != null) {
      return sql(slot);
    }
    boolean canReject = isContinuous() && version != PlanVersion.V2 && !term.inputs().isEmpty();
    List<Slot> passed = canReject ? key : List.of();
    return call(
        "EXPRESSION",
        Routine.Scalar.of(term, origins.of(term, passed)),
        Grouping.concat(term.inputs(), passed));
  }

  /** Returns the routine that evaluates a term without the key of its row. */
  Routine.Scalar routine(Term term) {
    return Routine.Scalar.of(term, origins.of(term, List.of()));
  }

  /** Returns the call of a table function that returns the structs of an array as rows. */
  String tableCall(Term rows) {
    return call("ROWS", new Routine.Table(routine(rows)), rows.inputs());
  }

  String aggregateCall(Aggregator aggregator, Slot input) {
    String flinkCall = aggregator.flinkCall();
    if (flinkCall == null) {
      return routineCall(aggregator, input);
    }
    // Flink would keep a state for the distinct value NULL, although it does not count it.
    boolean skipsNull =
        aggregator instanceof Aggregator.Distinct && isContinuous() && version != PlanVersion.V2;
    return (flinkCall + (skipsNull ? " FILTER (WHERE %s IS NOT NULL)" : ""))
        .replace("%s", sql(input));
  }

  /** Returns the call of an aggregator itself, even if Flink has an equivalent function. */
  String routineCall(Aggregator aggregator, Slot input) {
    return call("AGGREGATE", new Routine.Aggregate(input.type(), aggregator), List.of(input));
  }

  private String call(String kind, Routine routine, List<Slot> arguments) {
    String name = kind + "_" + routineNumbers++;
    routines.put(name, routine);
    return name + "(" + sql(arguments) + ")";
  }

  /** Returns the literal for a duration that the clause at the given position implies. */
  static String interval(long millis, Position position) {
    Duration d = Duration.ofMillis(millis);
    if (d.toDays() > MAX_INTERVAL_DAYS) {
      throw new SqlException(
          position, "The duration is too long.", "Use at most " + MAX_INTERVAL_DAYS + " DAYS.");
    }
    return String.format(
        Locale.ROOT,
        "INTERVAL '%d %02d:%02d:%02d.%03d' DAY(3) TO SECOND(3)",
        d.toDays(),
        d.toHoursPart(),
        d.toMinutesPart(),
        d.toSecondsPart(),
        d.toMillisPart());
  }

  Translation finish(
      String sql,
      Translation.Output output,
      Translation.@Nullable Sink sink,
      @Nullable DirectQuery direct) {
    return new Translation(
        mode,
        version,
        sql,
        scans.stream().map(this::withUsedColumns).toList(),
        Collections.unmodifiableMap(routines),
        stateful,
        isShuffledByKey(sql, output),
        output,
        sink,
        direct);
  }

  private static String readable(String name) {
    return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)).replaceAll("\\W", "_");
  }
}
