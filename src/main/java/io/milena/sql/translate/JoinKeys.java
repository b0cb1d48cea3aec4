package io.milena.sql.translate;

import static io.milena.sql.translate.Grouping.concat;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.syntax.Query.JoinType;
import io.milena.sql.translate.JoinCondition.Equality;
import io.milena.sql.translate.Relation.KeyColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Determines the key of the joined rows of a continuous query. */
record JoinKeys(Plan plan, JoinType type, Relation left, Relation right, JoinCondition condition) {
  private static final String SYNTHETIC = "ROWKEY";

  /**
   * A stream gets the join expressions as its key, and so do two tables that are joined by their
   * keys. Otherwise, a table's row is identified by the key of the side that has only one match, or
   * by the keys of both sides.
   */
  List<KeyColumn> keys() {
    List<Equality> all = condition.equalities();
    if (!left.isTable()) {
      return of(all);
    }
    List<Equality> onKeys =
        all.stream()
            .filter(e -> find(left, e.left()) != null && find(right, e.right()) != null)
            .toList();
    if (covers(onKeys, Equality::left, left) && covers(onKeys, Equality::right, right)) {
      return of(onKeys);
    } else if (covers(all, Equality::right, right)
        && (type == JoinType.INNER || type == JoinType.LEFT)) {
      return left.keys();
    } else if (covers(all, Equality::left, left)
        && (type == JoinType.INNER || type == JoinType.RIGHT)) {
      return right.keys();
    }
    return concat(left.keys(), right.keys());
  }

  /** Returns whether the {@link #keys} are the expressions of all equalities. */
  boolean areEqualities() {
    List<Equality> all = condition.equalities();
    return !left.isTable()
        || (all.stream()
                .allMatch(e -> find(left, e.left()) != null && find(right, e.right()) != null)
            && covers(all, Equality::left, left)
            && covers(all, Equality::right, right));
  }

  private boolean covers(List<Equality> equalities, Function<Equality, Term> side, Relation table) {
    return table.keys().stream()
        .allMatch(key -> equalities.stream().anyMatch(e -> key.equals(find(table, side.apply(e)))));
  }

  /**
   * Returns the key column that has the value of the term. After a join, the column of its other
   * side also qualifies, unless this join can have rows without a left side.
   */
  private @Nullable KeyColumn find(Relation relation, Term term) {
    return relation.keys().stream()
        .filter(key ->
            key.slot().equals(term.slot())
                || (keepsEarlierKey() && key.fingerprints().contains(term.fingerprint())))
        .findFirst()
        .orElse(null);
  }

  private boolean keepsEarlierKey() {
    return type == JoinType.INNER || type == JoinType.LEFT;
  }

  /** Returns a key column for each equality. */
  List<KeyColumn> of(List<Equality> equalities) {
    List<KeyColumn> keys = new ArrayList<>();
    equalities.forEach(equality -> keys.add(of(equality, keys.size())));
    return keys;
  }

  private KeyColumn of(Equality equality, int index) {
    KeyColumn kept = keepsEarlierKey() ? find(left, equality.left()) : null;
    if (kept != null && !kept.synthetic() && kept.name() != null) {
      return new KeyColumn(
          kept.slot(),
          kept.exact(),
          concat(
              kept.fingerprints(),
              List.of(equality.left().fingerprint(), equality.right().fingerprint())),
          kept.name(),
          false);
    }
    List<Term> sides = List.of(equality.left(), equality.right());
    List<Term> preferred = type == JoinType.RIGHT ? sides.reversed() : sides;
    Term value =
        type == JoinType.FULL ? Casts.storable(Operators.coalesce(sides)) : preferred.getFirst();
    List<String> fingerprints = new ArrayList<>(List.of(value.fingerprint()));
    if (type == JoinType.RIGHT) {
      // If both sides are selected, ksqlDB names the key after the left one.
      fingerprints.addFirst(equality.left().fingerprint());
    }
    List<Slot> columns = new ArrayList<>();
    for (Term side : type == JoinType.FULL ? List.<Term>of() : preferred) {
      fingerprints.add(side.fingerprint());
      KeyColumn earlier = find(left, side);
      fingerprints.addAll(earlier == null ? List.of() : earlier.fingerprints());
      if (side.slot() != null) {
        columns.add(side.slot());
      }
    }
    if (!columns.isEmpty()) {
      return new KeyColumn(
          left.stage().compute("KEY", value),
          value.fingerprint(),
          fingerprints,
          columns.getFirst().name(),
          false);
    }
    Slot slot = left.stage().compute(SYNTHETIC, value);
    fingerprints.add(Term.of(slot).fingerprint());
    return new KeyColumn(
        slot,
        value.fingerprint(),
        fingerprints,
        index == 0 ? SYNTHETIC : SYNTHETIC + "_" + index,
        true);
  }
}
