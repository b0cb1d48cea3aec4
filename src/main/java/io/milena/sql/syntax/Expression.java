package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlType;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An expression whose names and types are not resolved yet. */
public sealed interface Expression {

  /** Returns the position of the operator, or else of the first token. */
  Position position();

  /** Returns the direct subexpressions, excluding those in a subquery. */
  default List<Expression> operands() {
    return List.of();
  }

  /** A constant, with a value of the Java class that its type names. */
  record Literal(Position position, @Nullable Object value, SqlType type) implements Expression {}

  /** A column or a lambda parameter, optionally qualified by the alias of a source. */
  record Reference(Position position, @Nullable Identifier source, Identifier name)
      implements Expression {}

  /** An operator with its operands. */
  record Operation(Position position, Operator operator, List<Expression> operands)
      implements Expression {}

  /** A function call. {@code COUNT(*)} has no operands. */
  record Call(Position position, String name, boolean distinct, List<Expression> operands)
      implements Expression {}

  /**
   * {@code call OVER (...)}, which has a value for each row.
   *
   * @param isRange whether the frame also has the later rows that ORDER BY ranks equally
   * @param preceding the rows or, in a range, the milliseconds by which the frame begins before the
   *     row, or null if it begins with the partition
   */
  record Over(
      Position position,
      Call call,
      List<Expression> partitionBy,
      List<Query.Order> orderBy,
      boolean isRange,
      @Nullable Long preceding,
      @Nullable Long graceMs)
      implements Expression {
    @Override
    public List<Expression> operands() {
      return Stream.of(
              call.operands(), partitionBy, orderBy.stream().map(Query.Order::expression).toList())
          .flatMap(List::stream)
          .toList();
    }
  }

  /** {@code CAST(operand AS type)}, or {@code TRY_CAST}. */
  record Cast(Position position, Expression operand, SqlType type, boolean isTry)
      implements Expression {
    @Override
    public List<Expression> operands() {
      return List.of(operand);
    }
  }

  /** {@code struct->field}. */
  record FieldAccess(Position position, Expression struct, Identifier field) implements Expression {
    @Override
    public List<Expression> operands() {
      return List.of(struct);
    }
  }

  /** {@code STRUCT(field := operand, ...)}. */
  record StructConstructor(Position position, List<Identifier> fields, List<Expression> operands)
      implements Expression {}

  /** {@code (parameter, ...) => body}. */
  record Lambda(Position position, List<Identifier> parameters, Expression body)
      implements Expression {
    @Override
    public List<Expression> operands() {
      return List.of(body);
    }
  }

  /** {@code EXISTS (query)}. */
  record Exists(Position position, Query query) implements Expression {}

  /** {@code operand IN (query)}, or a query with a single value if there is no operand. */
  record Subquery(Position position, @Nullable Expression operand, Query query)
      implements Expression {
    @Override
    public List<Expression> operands() {
      return operand == null ? List.of() : List.of(operand);
    }
  }

  /** The operators. The parser represents a negated form, such as NOT LIKE, with {@link #NOT}. */
  enum Operator {
    OR("OR"),
    AND("AND"),
    NOT("NOT"),
    EQUAL("="),
    NOT_EQUAL("<>"),
    LESS("<"),
    LESS_OR_EQUAL("<="),
    GREATER(">"),
    GREATER_OR_EQUAL(">="),
    IS_NULL("IS NULL"),
    IS_DISTINCT("IS DISTINCT FROM"),
    /** The operands are the value, the lower bound and the upper bound. */
    BETWEEN("BETWEEN"),
    /** The operands are the value and its candidates. */
    IN("IN"),
    /** The operands are the value, the pattern and optionally the escape character. */
    LIKE("LIKE"),
    ADD("+"),
    SUBTRACT("-"),
    MULTIPLY("*"),
    DIVIDE("/"),
    MODULO("%"),
    NEGATE("-"),
    CONCATENATE("||"),
    SUBSCRIPT("[]"),
    /** The operands are pairs of a condition and a result, and then the default result. */
    CASE("CASE"),
    ARRAY("ARRAY"),
    /** The operands are pairs of a key and a value. */
    MAP("MAP");

    private final String symbol;

    Operator(String symbol) {
      this.symbol = symbol;
    }

    /** Returns the operator as a statement spells it. */
    public String symbol() {
      return symbol;
    }
  }
}
