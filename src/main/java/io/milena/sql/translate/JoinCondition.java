package io.milena.sql.translate;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Operators;
import io.milena.sql.expression.Slot;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.syntax.Expression;
import java.util.ArrayList;
import java.util.List;

/**
 * An ON clause, split into the equalities by which Flink can partition or look up rows, and the
 * remaining conditions.
 */
record JoinCondition(List<Equality> equalities, List<Term> others) {

  /**
   * An expression of the left rows that equals one of the right rows.
   *
   * @param test the whole comparison
   */
  record Equality(Term left, Term right, Term test) {
    /** Returns both sides as keys of the same type. */
    List<Term> unified() {
      return Casts.equalityKeys(left, right, "=");
    }
  }

  static JoinCondition of(List<Expression> conjuncts, Binder binder, Relation right) {
    List<Slot> rightSlots = right.fields().stream().map(Relation.Field::slot).toList();
    List<Equality> equalities = new ArrayList<>();
    List<Term> others = new ArrayList<>();
    for (Expression conjunct : conjuncts) {
      Term test = binder.condition(conjunct);
      List<Term> sides =
          Binder.isEquality(conjunct)
              ? conjunct.operands().stream().map(binder::bind).toList()
              : List.of();
      List<Term> lefts = sides.stream().filter(side -> reads(side, rightSlots, false)).toList();
      List<Term> rights = sides.stream().filter(side -> reads(side, rightSlots, true)).toList();
      if (lefts.size() == 1 && rights.size() == 1) {
        equalities.add(new Equality(lefts.getFirst(), rights.getFirst(), test));
      } else {
        others.add(test);
      }
    }
    return new JoinCondition(equalities, others);
  }

  /** Returns a copy with a further equality. */
  JoinCondition and(Term left, Term right) {
    Term test = Operators.apply(Expression.Operator.EQUAL, List.of(left, right));
    return new JoinCondition(
        Grouping.concat(equalities, List.of(new Equality(left, right, test))), others);
  }

  /** Returns a copy in which a left row has no match if its side of an equality fails. */
  JoinCondition withoutLeftErrors() {
    return new JoinCondition(
        equalities.stream()
            .map(each ->
                each.left().slot() != null
                    ? each
                    : new Equality(each.left().orNull(), each.right(), each.test()))
            .toList(),
        others);
  }

  private static boolean reads(Term side, List<Slot> rightSlots, boolean right) {
    return !side.inputs().isEmpty()
        && !Types.hasMap(side.type())
        && side.inputs().stream().allMatch(slot -> rightSlots.contains(slot) == right);
  }
}
