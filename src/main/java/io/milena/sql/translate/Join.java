package io.milena.sql.translate;

import static io.milena.sql.translate.Grouping.concat;
import static java.util.Objects.requireNonNull;

import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.state.EagerJoin;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Query;
import io.milena.sql.syntax.Query.JoinType;
import io.milena.sql.translate.JoinCondition.Equality;
import io.milena.sql.translate.Relation.Bounds;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import io.milena.sql.translate.Relation.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Translates one JOIN. In a continuous query, a stream looks up the rows of a table, two streams
 * are an interval join, and two tables are a regular join. A one-shot join is regular, unless
 * {@link #dependsOnTime} makes it a lookup.
 */
final class Join {
  private final Plan plan;
  private final Query.Join clause;
  private final Relation left;
  private final Relation right;
  private final Stage stage;
  private final JoinCondition condition;

  Join(Plan plan, Query.Join clause, Relation left, Relation right) {
    this.plan = plan;
    this.clause = clause;
    this.left = left;
    this.right = right;
    this.stage = left.stage();
    String alias = clause.source().alias().name();
    if (new Scope(left.fields()).sources().stream().anyMatch(s -> s.name().equals(alias))) {
      throw error("Two sources have the name " + alias + ".", "Give each of them its own alias.");
    }
    Binder.Subqueries none =
        (subquery, _) -> {
          throw new SqlException(
              subquery.position(), "ON cannot contain a subquery.", "Move it to WHERE.");
        };
    Binder binder = new Binder(plan, new Scope(concat(left.fields(), right.fields())), none);
    condition = JoinCondition.of(Binder.conjuncts(clause.on()), binder, right);
    var _ = plan.repeatable(left, clause.on().position(), binder.condition(clause.on()));
  }

  /**
   * Joins the rows.
   *
   * @param lookup the right source, if its scan is a lookup
   * @param leftmost the source that gives the left rows their time
   */
  Relation apply(@Nullable Source lookup, Definition leftmost) {
    validate(lookup != null);
    if (lookup != null) {
      new Lookup(plan, left, lookup, leftmost)
          .join(
              clause.type(),
              new JoinCondition(equalities(), condition.others()),
              clause.position());
    } else if (isEager()) {
      joinEagerly(requireNonNull(clause.within()));
    } else {
      joinRows();
    }
    Bounds bounds = bounds();
    JoinKeys joinKeys = new JoinKeys(plan, clause.type(), left, right, condition);
    List<KeyColumn> keys = plan.isContinuous() ? joinKeys.keys() : List.of();
    if (lookup == null && plan.isContinuous() && joinKeys.areEqualities()) {
      plan.markShuffledBy(keys.stream().map(KeyColumn::slot).toList());
    }
    Time time = lookup == null ? time() : left.time();
    boolean isTable = left.isTable() && right.isTable();
    if (isTable
        && clause.type() != JoinType.INNER
        && keys.equals(concat(left.keys(), right.keys()))) {
      plan.markNullable(keys.stream().map(KeyColumn::slot).toList());
    }
    if (isTable && clause.type() != JoinType.INNER) {
      plan.markTransientRows();
    }
    if (isTable && clause.type() == JoinType.FULL) {
      plan.markFullJoin();
    }
    Definition.Kind kind = isTable ? Definition.Kind.TABLE : Definition.Kind.STREAM;
    return new Relation(stage, kind, fields(keys, bounds, time), keys, bounds, time);
  }

  /**
   * Returns whether the continuous form of this join would look up the rows that a table had at the
   * time of each record. The one-shot form must then do the same, to have the same result.
   */
  boolean dependsOnTime(Source table, Definition leftmost) {
    return keepsLeft()
        && left.window() == null
        && right.window() == null
        && new Lookup(plan, left, table, leftmost).hasComparableTimes()
        && condition.equalities().stream().anyMatch(each -> each.right().slot() != null);
  }

  private void validate(boolean isLookup) {
    Query.Within within = clause.within();
    boolean bothStreams = !left.isTable() && !right.isTable();
    if (within != null && !bothStreams) {
      throw error("WITHIN applies only to a join of two streams.", "Remove it.");
    } else if (!plan.isContinuous()) {
      return;
    } else if (condition.equalities().isEmpty()) {
      throw error("A continuous join needs an equality of its two sides.", "Write ON a.x = b.y.");
    } else if ((left.window() == null) != (right.window() == null)) {
      throw error(
          "Only one side of the join is windowed.",
          "Declare the windowed topic as a stream, and use PARTITION BY to remove the window.");
    } else if (left.isTable() && !right.isTable()) {
      throw error("A table cannot be joined with a stream on its right.", "Put the stream first.");
    } else if (!left.isTable() && right.isTable() && !isLookup) {
      throw error(
          "A stream cannot look up the rows of a subquery.", "Store them with CREATE TABLE AS.");
    } else if (isLookup && clause.type() != JoinType.INNER && clause.type() != JoinType.LEFT) {
      throw error(
          "The rows of a table cannot trigger a join with a stream.", "Use JOIN or LEFT JOIN.");
    } else if (bothStreams && within == null) {
      throw error(
          "A continuous join of two streams needs a time limit.",
          "Add a clause such as WITHIN 1 HOUR, or declare the right topic with CREATE TABLE.");
    }
  }

  /**
   * Returns whether a join of two streams cannot be Flink's interval join, which needs watermarks
   * and waits for them before it emits a row without a match.
   */
  private boolean isEager() {
    Query.Within within = clause.within();
    if (within == null || !plan.isContinuous()) {
      return false;
    }
    return clause.type() == JoinType.INNER
        ? left.time().attribute() == null || right.time().attribute() == null
        : within.graceMs() == null;
  }

  private void joinEagerly(Query.Within within) {
    boolean isFull = clause.type() == JoinType.FULL;
    EagerJoin.Side a = new EagerJoin.Side(left.slots(), isFull || clause.type() == JoinType.LEFT);
    EagerJoin.Side b = new EagerJoin.Side(right.slots(), isFull || clause.type() == JoinType.RIGHT);
    List<List<Term>> keys = equalities().stream().map(Equality::unified).toList();
    String input =
        eagerInput(
                left,
                keys.stream().map(List::getFirst).toList(),
                struct(a),
                Term.literal(null, b.type()))
            + " UNION ALL "
            + eagerInput(
                right,
                keys.stream().map(List::getLast).toList(),
                Term.literal(null, a.type()),
                struct(b));
    Term test =
        Operators.apply(Operator.AND, concat(List.of(isWithin(within)), condition.others()));
    long graceMs = Objects.requireNonNullElse(within.graceMs(), Windows.DEFAULT_GRACE_MS);
    long retentionMs = Math.max(within.beforeMs(), within.afterMs()) + graceMs + 1;
    stage.replace(
        plan.process(
            input,
            List.of(Primitive.BIGINT, a.type(), b.type()),
            keys.stream().map(sides -> plan.slot("KEY", sides.getFirst().type())).toList(),
            new EagerJoin(a, b, test.evaluator(), retentionMs, graceMs),
            concat(a.slots(), b.slots()),
            false));
  }

  private static Term struct(EagerJoin.Side side) {
    return Operators.tuple(side.slots().stream().map(Term::of).toList());
  }

  private static String eagerInput(Relation side, List<Term> keys, Term left, Term right) {
    Time time = side.time();
    return side.stage()
        .select(
            concat(
                keys, List.of(Term.of(time.streamTime()), Term.of(time.rowtime()), left, right)));
  }

  /**
   * Each row has a window for its matches. As in an aggregation, the other row misses that window
   * if it has closed in the other row's partition. No watermark is ahead of a partition that is not
   * idle, so whether two rows match does not depend on when Flink discards them.
   */
  private Term isWithin(Query.Within within) {
    long before = within.beforeMs();
    long after = within.afterMs();
    long grace =
        Objects.requireNonNullElse(
            within.graceMs(), plan.isContinuous() ? Windows.DEFAULT_GRACE_MS : Long.MAX_VALUE);
    List<Term> times =
        Stream.of(
                left.time().rowtime(),
                right.time().rowtime(),
                left.time().streamTime(),
                right.time().streamTime())
            .map(Term::of)
            .toList();
    return Term.strict(
        "WITHIN",
        Primitive.BOOLEAN,
        times,
        a -> {
          long leftEnd = a.bigint(0) + after;
          long rightEnd = a.bigint(1) + before;
          return a.bigint(0) <= rightEnd
              && a.bigint(1) <= leftEnd
              && a.bigint(2) - rightEnd <= grace
              && a.bigint(3) - leftEnd <= grace;
        });
  }

  private void joinRows() {
    List<String> tests = new ArrayList<>();
    for (Equality equality : equalities()) {
      List<Term> sides = equality.unified();
      Slot leftKey = stage.compute("LEFT_KEY", sides.getFirst());
      tests.add(
          plan.sql(leftKey)
              + " = "
              + plan.sql(right.stage().compute("RIGHT_KEY", sides.getLast())));
    }
    condition.others().forEach(test -> tests.add(plan.sql(test)));
    Query.Within within = clause.within();
    if (within != null) {
      tests.addAll(timeTests(within));
    }
    plan.markStateful(left);
    stage.replace(
        "SELECT * FROM %s %s JOIN %s ON %s"
            .formatted(
                stage.from(), clause.type(), right.stage().from(), String.join(" AND ", tests)));
  }

  /** Returns the equalities of ON. A continuous join also matches the windows of its sides. */
  private List<Equality> equalities() {
    List<Equality> all = new ArrayList<>(condition.equalities());
    Bounds a = left.window();
    Bounds b = right.window();
    for (int i = 0; plan.isContinuous() && a != null && b != null && i < 2; i++) {
      if (!a.window().equals(b.window())) {
        throw error("The two sides have different windows.", "Use the same WINDOW for both.");
      }
      List<Term> sides = List.of(Term.of(a.slots().get(i)), Term.of(b.slots().get(i)));
      all.add(
          new Equality(sides.getFirst(), sides.getLast(), Operators.apply(Operator.EQUAL, sides)));
    }
    return all;
  }

  /** The bounds on the time attributes let Flink discard old rows. The other test is exact. */
  private List<String> timeTests(Query.Within within) {
    long before = within.beforeMs();
    long after = within.afterMs();
    Term exact = isWithin(within);
    if (!plan.isContinuous()) {
      return List.of(plan.sql(exact));
    }
    Slot a = left.time().attribute();
    Slot b = right.time().attribute();
    if (a == null || b == null) {
      throw error(
          "An outer join with GRACE PERIOD cannot follow a RIGHT or FULL join, or an outer join"
              + " without one.",
          "Write the first join to a stream with CREATE STREAM AS.");
    }
    String lower = Plan.interval(before + right.time().attributeLagMs(), clause.position());
    String upper = Plan.interval(after + left.time().attributeLagMs(), clause.position());
    String bounds =
        plan.sql(b)
            + " BETWEEN "
            + plan.sql(a)
            + " - "
            + lower
            + " AND "
            + plan.sql(a)
            + " + "
            + upper;
    return List.of(bounds, plan.sql(exact));
  }

  private @Nullable Bounds bounds() {
    Bounds a = left.window();
    Bounds b = right.window();
    return a == null || b == null || !plan.isContinuous()
        ? null
        : new Bounds(a.window(), either(a.start(), b.start()), either(a.end(), b.end()));
  }

  private Time time() {
    Time a = left.time();
    Time b = right.time();

    Query.Within within = clause.within();
    return new Time(
        later(a.rowtime(), b.rowtime()),
        within == null
            ? either(a.streamTime(), b.streamTime())
            : later(a.streamTime(), b.streamTime()),
        either(a.offset(), b.offset()),
        keepsLeft() && !isEager() ? a.attribute() : null,
        a.attributeLagMs() + (within == null ? 0 : within.afterMs()));
  }

  /** Returns whether each result has a left row. */
  private boolean keepsLeft() {
    return clause.type() == JoinType.INNER || clause.type() == JoinType.LEFT;
  }

  private Slot later(Slot a, Slot b) {
    return stage.compute(a.name(), Operators.extreme(List.of(Term.of(a), Term.of(b)), 1));
  }

  private Slot either(Slot a, Slot b) {
    return keepsLeft()
        ? a
        : stage.compute(a.name(), Operators.coalesce(List.of(Term.of(a), Term.of(b))));
  }

  /** Returns the fields of both sides, and those that the join adds without a qualifier. */
  private List<Field> fields(List<KeyColumn> keys, @Nullable Bounds bounds, Time time) {
    List<Field> fields = new ArrayList<>();
    for (KeyColumn key : keys) {
      if (key.synthetic()) {
        fields.add(new Field(null, Objects.requireNonNull(key.name()), key.slot(), false));
      }
    }
    if (!plan.isContinuous() && clause.type() == JoinType.FULL) {
      // The rows of a one-shot join have no key, so ROWKEY can be selected only by name.
      JoinKeys joinKeys = new JoinKeys(plan, clause.type(), left, right, condition);
      for (KeyColumn key : joinKeys.of(condition.equalities())) {
        fields.add(new Field(null, requireNonNull(key.name()), key.slot(), true));
      }
    }
    left.fields().stream().filter(field -> field.source() != null).forEach(fields::add);
    fields.addAll(right.fields());
    fields.addAll(bounds == null ? List.of() : bounds.fields(null, true));
    fields.add(new Field(null, Column.ROWTIME.name(), time.rowtime(), true));
    return fields;
  }

  private SqlException error(String problem, String suggestion) {
    return new SqlException(clause.position(), problem, suggestion);
  }
}
