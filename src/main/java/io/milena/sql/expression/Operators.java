package io.milena.sql.expression;

import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression.Operator;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The operators. Conditions follow the three-valued logic of standard SQL. */
public final class Operators {
  private Operators() {}

  /**
   * Applies an operator to the operands that {@link Operator} describes.
   *
   * @throws InvalidCallException if the operator does not accept their types
   */
  public static Term apply(Operator operator, List<Term> operands) {
    String name = operator.name();
    return switch (operator) {
      case AND, OR -> connective(operator, operands);
      case NOT ->
          Term.strict(name, Primitive.BOOLEAN, conditions(operands), a -> !(Boolean) a.get(0));
      case EQUAL, NOT_EQUAL, LESS, LESS_OR_EQUAL, GREATER, GREATER_OR_EQUAL ->
          comparison(operator, operands);
      case IS_NULL -> Term.lenient(name, Primitive.BOOLEAN, operands, Arguments::hasNull);
      case IS_DISTINCT ->
          Term.lenient(
              name,
              Primitive.BOOLEAN,
              Casts.unify(operands, operator.symbol()),
              a -> !Values.same(a.nullable(0), a.nullable(1)));
      case BETWEEN ->
          Term.lenient(name, Primitive.BOOLEAN, ordered(operator, operands), Operators::between);
      case IN -> Term.lenient(name, Primitive.BOOLEAN, Casts.unify(operands, name), Operators::in);
      case LIKE -> like(strings(operands));
      case CONCATENATE -> concatenation(operands);
      case ADD, SUBTRACT, MULTIPLY, DIVIDE, MODULO ->
          operator == Operator.ADD && operands.stream().allMatch(t -> t.type() == Primitive.STRING)
              ? concatenation(operands)
              : Arithmetic.binary(operator, operands.getFirst(), operands.getLast());
      case NEGATE -> Arithmetic.negate(operands.getFirst());
      case SUBSCRIPT -> subscript(operands.getFirst(), operands.getLast());
      case CASE -> choice(operands);
      case ARRAY -> array(Casts.unify(operands, name));
      case MAP -> map(operands);
    };
  }

  /** Returns a term that must be a condition as a BOOLEAN. */
  public static Term condition(Term term) {
    if (term.type() != Primitive.BOOLEAN && term.type() != Primitive.NULL) {
      throw new InvalidCallException(
          "Expected a condition, but found " + term.type() + ".",
          "Compare the value with another.");
    }
    return Casts.cast(term, Primitive.BOOLEAN);
  }

  /** Returns a field of a struct. */
  public static Term field(Term struct, int index) {
    SqlType type = struct.type().components().get(index);
    return Term.strict("->" + index, type, List.of(struct), a -> a.list(0).get(index));
  }

  /** Returns a struct whose fields have the types of the values. */
  public static Term struct(SqlType.Struct type, List<Term> values) {
    return Term.lenient(type.toString(), type, values, Arguments::all);
  }

  /** Returns a struct for internal use, whose field names do not matter. */
  public static Term tuple(List<Term> values) {
    return struct(Types.tuple(values.stream().map(Term::type).toList()), values);
  }

  /** Returns the first of the values that is not NULL. Later ones are not evaluated. */
  public static Term coalesce(List<Term> values) {
    List<Term> unified = Casts.unify(values, "COALESCE");
    Evaluator[] evaluators = Term.evaluators(unified);
    return Term.lazy(
        "COALESCE",
        unified.getFirst().type(),
        unified,
        frame -> {
          Object value = null;
          for (int i = 0; value == null && i < evaluators.length; i++) {
            value = evaluators[i].evaluate(frame);
          }
          return value;
        });
  }

  /** Returns the greatest (sign 1) or least (sign -1) of values of one type, ignoring NULL. */
  public static Term extreme(List<Term> values, int sign) {
    return Term.lenient(
        "EXTREME" + sign, values.getFirst().type(), values, a -> extremeOf(a.all(), sign));
  }

  /** Returns the greatest (sign 1) or least (sign -1) value that is not NULL. */
  public static @Nullable Object extremeOf(List<@Nullable Object> values, int sign) {
    Object best = null;
    for (Object value : values) {
      if (value != null && (best == null || Integer.signum(Values.compare(value, best)) == sign)) {
        best = value;
      }
    }
    return best;
  }

  private static List<Term> conditions(List<Term> operands) {
    return operands.stream().map(Operators::condition).toList();
  }

  private static List<Term> strings(List<Term> operands) {
    return operands.stream().map(term -> Casts.assign(term, Primitive.STRING)).toList();
  }

  private static Term connective(Operator operator, List<Term> operands) {
    Evaluator[] evaluators = Term.evaluators(conditions(operands));
    boolean decisive = operator == Operator.OR;
    return Term.lazy(
        operator.name(),
        Primitive.BOOLEAN,
        operands,
        frame -> {
          boolean unknown = false;
          for (Evaluator evaluator : evaluators) {
            Object value = evaluator.evaluate(frame);
            if (value instanceof Boolean known && known == decisive) {
              return decisive;
            }
            unknown |= value == null;
          }
          return unknown ? null : !decisive;
        });
  }

  private static Term comparison(Operator operator, List<Term> operands) {
    if (operator == Operator.EQUAL || operator == Operator.NOT_EQUAL) {
      return Term.strict(
          operator.name(),
          Primitive.BOOLEAN,
          Casts.unify(operands, operator.symbol()),
          a -> Values.same(a.get(0), a.get(1)) == (operator == Operator.EQUAL));
    }
    return Term.strict(
        operator.name(),
        Primitive.BOOLEAN,
        ordered(operator, operands),
        a -> {
          int order = Values.compare(a.get(0), a.get(1));
          return switch (operator) {
            case LESS -> order < 0;
            case LESS_OR_EQUAL -> order <= 0;
            case GREATER -> order > 0;
            default -> order >= 0;
          };
        });
  }

  private static List<Term> ordered(Operator operator, List<Term> operands) {
    List<Term> unified = Casts.unify(operands, operator.symbol());
    if (!unified.getFirst().type().isOrdered()) {
      throw new InvalidCallException(
          unified.getFirst().type() + " has no order.", "Compare its elements or fields.");
    }
    return unified;
  }

  private static @Nullable Object between(Arguments a) {
    Object value = a.nullable(0);
    Object low = a.nullable(1);
    Object high = a.nullable(2);
    if (value != null
        && ((low != null && Values.compare(value, low) < 0)
            || (high != null && Values.compare(value, high) > 0))) {
      return false;
    }
    return a.hasNull() ? null : true;
  }

  private static @Nullable Object in(Arguments a) {
    Object value = a.nullable(0);
    for (int i = 1; value != null && a.has(i); i++) {
      if (Values.same(value, a.nullable(i))) {
        return true;
      }
    }
    return a.hasNull() ? null : false;
  }

  private static Term like(List<Term> operands) {
    if (operands.size() > 2
        && operands.get(2).constant() instanceof String escape
        && escape.length() > 1) {
      throw new InvalidCallException(
          "The ESCAPE '" + escape + "' is invalid.", "Use one character.");
    }
    return Term.strict(
        "LIKE",
        Primitive.BOOLEAN,
        operands,
        a -> Patterns.like(a.string(0), a.string(1), a.string(2, "")));
  }

  private static Term concatenation(List<Term> operands) {
    return Term.strict("||", Primitive.STRING, strings(operands), a -> a.string(0) + a.string(1));
  }

  private static Term subscript(Term container, Term index) {
    if (container.type() instanceof MapOf map) {
      List<Term> operands = List.of(container, Casts.assign(index, map.key()));
      return Term.strict("[]", map.value(), operands, a -> a.map(0).get(a.get(1)));
    }
    if (!(container.type() instanceof ArrayOf array)) {
      throw new InvalidCallException(
          container.type() + " has no elements.",
          "Use [] with an array or a map, and -> with a struct.");
    }
    return Term.strict(
        "[]",
        array.element(),
        List.of(container, Casts.assign(index, Primitive.BIGINT)),
        a -> {
          int size = a.list(0).size();
          long offset = a.bigint(1) < 0 ? size + a.bigint(1) : a.bigint(1) - 1;
          return offset < 0 || offset >= size ? null : a.list(0).get((int) offset);
        });
  }

  private static Term choice(List<Term> operands) {
    List<Term> pairs = operands.subList(0, operands.size() - 1);
    List<Term> results = new ArrayList<>(everyOther(pairs, 1));
    results.add(operands.getLast());
    List<Term> unified = Casts.unify(results, "CASE");
    Evaluator[] tests = Term.evaluators(conditions(everyOther(pairs, 0)));
    Evaluator[] values = Term.evaluators(unified);
    return Term.lazy(
        "CASE",
        unified.getFirst().type(),
        operands,
        frame -> {
          int chosen = 0;
          while (chosen < tests.length && !Boolean.TRUE.equals(tests[chosen].evaluate(frame))) {
            chosen++;
          }
          return values[chosen].evaluate(frame);
        });
  }

  private static Term array(List<Term> elements) {
    SqlType element = elements.isEmpty() ? Primitive.NULL : elements.getFirst().type();
    return Term.lenient("ARRAY", new ArrayOf(element), elements, Arguments::all);
  }

  private static Term map(List<Term> operands) {
    Term keys = array(Casts.unify(everyOther(operands, 0), "MAP"));
    Term values = array(Casts.unify(everyOther(operands, 1), "MAP"));
    SqlType type =
        new MapOf(((ArrayOf) keys.type()).element(), ((ArrayOf) values.type()).element());
    return Term.strict("MAP", type, List.of(keys, values), a -> zip(a.list(0), a.list(1)));
  }

  /** Returns a map of keys to the values at the same positions. A key can be NULL. */
  public static Map<@Nullable Object, @Nullable Object> zip(
      List<@Nullable Object> keys, List<@Nullable Object> values) {
    Map<@Nullable Object, @Nullable Object> map = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      map.put(keys.get(i), i < values.size() ? values.get(i) : null);
    }
    return map;
  }

  private static List<Term> everyOther(List<Term> terms, int first) {
    return IntStream.range(0, terms.size() / 2).mapToObj(i -> terms.get(2 * i + first)).toList();
  }
}
