package io.milena.sql.expression;

import static java.util.stream.Collectors.joining;

import io.milena.sql.model.Names;
import io.milena.sql.model.SqlType;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An expression whose names and types are resolved, with the code that evaluates it. Terms are
 * built from the leaves up: {@code price * 2} is a {@link #strict} operation on the term {@link
 * #of} the slot of {@code price} and on a {@link #literal}.
 *
 * @param inputs the distinct slots that the evaluator reads
 * @param deterministic whether the same inputs always give the same value
 * @param fingerprint a text that is equal for terms with the same structure, by which a query
 *     recognizes its keys
 * @param slot the slot if this term is a plain column or lambda parameter, and otherwise null
 */
public record Term(
    SqlType type,
    Evaluator evaluator,
    List<Slot> inputs,
    boolean deterministic,
    String fingerprint,
    @Nullable Slot slot) {

  /** An operation on the values of operands. */
  @FunctionalInterface
  public interface Body extends Serializable {
    @Nullable Object apply(Arguments arguments);
  }

  /** Returns the term that reads a slot. */
  public static Term of(Slot slot) {
    int index = slot.index();
    return new Term(slot.type(), frame -> frame[index], List.of(slot), true, "#" + index, slot);
  }

  /** Returns a constant, whose value must be serializable. */
  public static Term literal(@Nullable Object value, SqlType type) {
    return new Term(type, _ -> value, List.of(), true, type + Names.quote("" + value), null);
  }

  /** Returns an operation whose result is NULL if any operand is NULL. */
  public static Term strict(String name, SqlType type, List<Term> operands, Body body) {
    return lenient(
        name, type, operands, arguments -> arguments.hasNull() ? null : body.apply(arguments));
  }

  /**
   * Returns an operation that handles NULL operands itself. If its body fails, only its own result
   * is NULL, and the enclosing operations continue.
   */
  public static Term lenient(String name, SqlType type, List<Term> operands, Body body) {
    Evaluator[] evaluators = evaluators(operands);
    return lazy(
        name,
        type,
        operands,
        frame -> {
          @Nullable Object[] values = new Object[evaluators.length];
          for (int i = 0; i < values.length; i++) {
            values[i] = evaluators[i].evaluate(frame);
          }
          try {
            return Budget.charge(frame, body.apply(new Arguments(values)));
          } catch (RuntimeException | StackOverflowError error) {
            // A regular expression can overflow the stack on a long value.
            ErrorListener errors = Budget.chargeError(frame);
            if (errors == null) {
              throw error;
            }
            errors.onError(error);
            return null;
          }
        });
  }

  /** Returns an operation whose evaluator decides which operands to evaluate. */
  public static Term lazy(String name, SqlType type, List<Term> operands, Evaluator evaluator) {
    List<Slot> inputs = operands.stream().flatMap(t -> t.inputs.stream()).distinct().toList();
    boolean deterministic = operands.stream().allMatch(Term::deterministic);
    String fingerprint =
        operands.stream().map(Term::fingerprint).collect(joining(",", name + "(", ")"));
    Evaluator code = inputs.isEmpty() && deterministic ? new Memoized(evaluator) : evaluator;
    return new Term(type, code, inputs, deterministic, fingerprint, null);
  }

  /** Returns a term of the body's type that evaluates to a {@link Arguments.Lambda}. */
  public static Term lambda(List<Slot> parameters, Term body) {
    int[] indexes = parameters.stream().mapToInt(Slot::index).toArray();
    Evaluator code = body.evaluator;
    int size = Arrays.stream(indexes).max().orElse(0) + 1;
    Evaluator closure =
        frame -> {
          @Nullable Object[] extended = Budget.enterLambda(frame, size);
          return (Arguments.Lambda)
              values -> {
                for (int i = 0; i < indexes.length; i++) {
                  extended[indexes[i]] = values[i];
                }
                return code.evaluate(extended);
              };
        };
    List<Slot> free = new ArrayList<>(body.inputs);
    free.removeAll(parameters);
    return new Term(body.type, closure, free, body.deterministic, "=>" + body.fingerprint, null);
  }

  static Evaluator[] evaluators(List<Term> terms) {
    return terms.stream().map(Term::evaluator).toArray(Evaluator[]::new);
  }

  /** Returns whether the value is the same for every row. */
  public boolean isConstant() {
    return inputs.isEmpty() && deterministic;
  }

  /** Returns the value if this is a constant, or else null. */
  public @Nullable Object constant() {
    return isConstant() ? evaluator.evaluate(new Object[0]) : null;
  }

  /**
   * Returns this term.
   *
   * @throws InvalidCallException if it is a constant that cannot be evaluated
   */
  public Term validated() {
    try {
      var _ = constant();
      return this;
    } catch (RuntimeException | StackOverflowError e) {
      throw new InvalidCallException(
          "The constant cannot be evaluated as " + type + " (" + e.getMessage() + ").",
          "Correct the value.");
    }
  }

  /** Returns a term that is NULL, and reports nothing, where this one fails. */
  public Term orNull() {
    Evaluator code = evaluator;
    return lazy(
        "OR_NULL",
        type,
        List.of(this),
        frame -> {
          @Nullable Object[] unobserved = Arrays.copyOf(frame, Math.max(1, frame.length));
          unobserved[0] = null;
          try {
            return code.evaluate(unobserved);
          } catch (RuntimeException | StackOverflowError _) {
            return null;
          }
        });
  }

  /** Returns this term with the fingerprint of an equivalent one. */
  public Term withFingerprint(String other) {
    return new Term(type, evaluator, inputs, deterministic, other, slot);
  }

  /** Evaluates a constant once. The value is not serialized, because BYTES cannot be. */
  private static final class Memoized implements Evaluator {
    private final Evaluator source;
    private transient @Nullable Object value;

    Memoized(Evaluator source) {
      this.source = source;
    }

    @Override
    public @Nullable Object evaluate(@Nullable Object[] frame) {
      if (value == null) {
        value = source.evaluate(frame);
      }
      return value;
    }
  }
}
