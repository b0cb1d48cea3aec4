package io.milena.sql.translate;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.InvalidCallException;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.syntax.Identifier;
import io.milena.sql.translate.QueryPlanner.Planned;
import io.milena.sql.translate.Relation.Field;
import io.milena.sql.translate.Relation.KeyColumn;
import io.milena.sql.translate.Relation.Time;
import io.milena.sql.translate.SelectList.Item;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Translates UNION ALL. Its columns are matched by position, and named by the first branch. */
record Union(Plan plan, List<Planned> branches) {
  private static final String BRANCH = "ROWBRANCH";

  Relation apply(Identifier alias) {
    List<Item> first = branches.getFirst().items();
    branches.forEach(branch -> validate(branch, alias.position()));
    List<List<Term>> columns = new ArrayList<>();
    List<Slot> slots = new ArrayList<>();
    List<Field> fields = new ArrayList<>();
    for (Item item : first) {
      columns.add(unified(columns.size()));
      slots.add(plan.slot(item.name(), columns.getLast().getFirst().type()));
      plan.markCopy(
          slots.getLast(),
          columns.getLast().stream().flatMap(term -> term.inputs().stream()).toList());
      fields.add(new Field(alias, item.name(), slots.getLast(), false));
    }
    boolean hasTable = branches.stream().anyMatch(branch -> branch.rows().isTable());
    boolean isUpdated = hasTable && plan.isContinuous();
    List<KeyColumn> keys = isUpdated ? tableKeys(columns, slots, alias.position()) : keys(slots);
    Time time = time(columns, slots);
    if (first.stream().noneMatch(item -> item.name().equals(Column.ROWTIME.name()))) {
      fields.add(new Field(alias, Column.ROWTIME.name(), time.rowtime(), true));
    }
    String all =
        IntStream.range(0, branches.size())
            .mapToObj(i -> select(i, columns))
            .collect(joining(" UNION ALL "));
    Stage stage = new Stage(plan, "");
    stage.replace(
        IntStream.range(0, slots.size())
            .mapToObj(i -> "f" + i + " AS " + plan.sql(slots.get(i)))
            .collect(joining(", ", "SELECT ", " FROM (" + all + ")")));
    Relation rows =
        new Relation(
            stage,
            hasTable ? Definition.Kind.TABLE : Definition.Kind.STREAM,
            fields,
            keys,
            null,
            time);
    if (isUpdated) {
      plan.markStateful(rows);
      // The rows of another branch can come between a retraction and its new row.
      plan.markTransientRows();
    }
    return rows;
  }

  private void validate(Planned branch, Position union) {
    Position position = branch.items().isEmpty() ? union : branch.items().getFirst().position();
    int count = branches.getFirst().items().size();
    if (branch.items().size() != count) {
      throw new SqlException(
          position,
          "This SELECT has %d columns, but the first has %d."
              .formatted(branch.items().size(), count),
          "Select NULL for a column that one source lacks.");
    } else if (plan.isContinuous() && !keyTypes(branch).equals(keyTypes(branches.getFirst()))) {
      throw new SqlException(
          position,
          "A continuous UNION ALL needs only streams, or only tables whose keys have the same"
              + " types.",
          "Use a FULL JOIN or a one-shot query, or GROUP BY the same types in each SELECT.");
    }
  }

  /** Returns the types that identify the rows of a table, or nothing for a stream. */
  private static Optional<List<SqlType>> keyTypes(Planned branch) {
    return Optional.of(Plan.types(branch.rows().identity())).filter(_ -> branch.rows().isTable());
  }

  /** Several tables can have the same key, so the number of the branch completes it. */
  private List<KeyColumn> tableKeys(List<List<Term>> columns, List<Slot> slots, Position union) {
    if (branches.stream().anyMatch(branch -> branch.rows().window() != null)) {
      throw new SqlException(
          union,
          "A continuous UNION ALL cannot have a table with windows.",
          "Combine the streams with UNION ALL first, and apply the WINDOW to the result.");
    }
    List<Slot> key = new ArrayList<>();
    for (int i = 0; i < branches.getFirst().rows().keys().size(); i++) {
      int index = i;
      List<Slot> parts = branches.stream().map(b -> b.rows().keys().get(index).slot()).toList();
      List<Integer> positions =
          branches.stream().map(branch -> keyPositions(branch).get(index)).distinct().toList();
      if (positions.size() == 1 && positions.getFirst() >= 0) {
        key.add(slots.get(positions.getFirst()));
      } else {
        key.add(append(parts, columns, slots));
        plan.markCopy(key.getLast(), parts);
      }
      if (parts.stream().anyMatch(plan::isNullableKey)) {
        plan.markNullable(List.of(key.getLast()));
      }
    }
    columns.add(
        IntStream.rangeClosed(1, branches.size())
            .mapToObj(number -> Term.literal(number, SqlType.Primitive.INTEGER))
            .toList());
    slots.add(plan.slot(BRANCH, SqlType.Primitive.INTEGER));
    key.add(slots.getLast());
    return key.stream().map(slot -> KeyColumn.of(slot, Term.of(slot), slot.name())).toList();
  }

  /** Returns the column that has these values of the branches, and adds it if there is none. */
  private Slot append(List<Slot> parts, List<List<Term>> columns, List<Slot> slots) {
    List<Term> terms = parts.stream().map(Term::of).toList();
    int index = columns.stream().map(Union::fingerprints).toList().indexOf(fingerprints(terms));
    if (index >= 0) {
      return slots.get(index);
    }
    columns.add(terms);
    slots.add(plan.slot(parts.getFirst().name(), parts.getFirst().type()));
    return slots.getLast();
  }

  private List<Term> unified(int index) {
    List<Term> terms = branches.stream().map(branch -> branch.items().get(index).term()).toList();
    try {
      return Casts.unify(terms, "UNION ALL").stream().map(Casts::storable).toList();
    } catch (InvalidCallException mismatch) {
      throw mismatch.at(branches.getLast().items().get(index).position());
    }
  }

  /** The rows keep their key if every branch selects its key at the same positions. */
  private List<KeyColumn> keys(List<Slot> slots) {
    List<List<Integer>> positions = branches.stream().map(Union::keyPositions).distinct().toList();
    return !plan.isContinuous() || positions.size() > 1 || positions.getFirst().contains(-1)
        ? List.of()
        : positions.getFirst().stream()
            .map(slots::get)
            .map(slot -> KeyColumn.of(slot, Term.of(slot), slot.name()))
            .toList();
  }

  private static List<Integer> keyPositions(Planned branch) {
    List<String> selected = branch.items().stream().map(item -> item.term().fingerprint()).toList();
    return branch.rows().keys().stream().map(key -> selected.indexOf(key.exact())).toList();
  }

  /** Appends the columns with the times of a row, and returns their slots. */
  private Time time(List<List<Term>> columns, List<Slot> slots) {
    List<Time> times = branches.stream().map(branch -> branch.rows().time()).toList();
    Function<Function<Time, Slot>, Slot> append =
        part -> append(times.stream().map(part).toList(), columns, slots);

    boolean hasAttribute = times.stream().allMatch(time -> time.attribute() != null);
    return new Time(
        append.apply(Time::rowtime),
        append.apply(Time::streamTime),
        append.apply(Time::offset),
        hasAttribute ? append.apply(time -> requireNonNull(time.attribute())) : null,
        times.stream().mapToLong(Time::attributeLagMs).max().orElseThrow());
  }

  private static List<String> fingerprints(List<Term> terms) {
    return terms.stream().map(Term::fingerprint).toList();
  }

  private String select(int index, List<List<Term>> columns) {
    Planned branch = branches.get(index);
    return "("
        + branch.rows().stage().select(columns.stream().map(column -> column.get(index)).toList())
        + branch.suffix()
        + ")";
  }
}
