package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Expression.Literal;
import io.milena.sql.syntax.Expression.Operator;
import io.milena.sql.syntax.Token.Kind;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Parses expressions. The methods are in the order of increasing operator precedence. */
final class ExpressionParser {
  private static final List<Operator> COMPARISONS =
      List.of(
          Operator.EQUAL,
          Operator.NOT_EQUAL,
          Operator.LESS,
          Operator.LESS_OR_EQUAL,
          Operator.GREATER,
          Operator.GREATER_OR_EQUAL);

  private final Tokens tokens;
  private final TypeParser types;
  private final QueryParser queries;

  /** A chain such as {@code a + b + c} makes the tree deeper without any recursion. */
  private final IdentityHashMap<Expression, Integer> heights = new IdentityHashMap<>();

  ExpressionParser(Tokens tokens, TypeParser types, QueryParser queries) {
    this.tokens = tokens;
    this.types = types;
    this.queries = queries;
  }

  Expression expression() {
    return tokens.nested(() -> series(this::conjunction, Operator.OR));
  }

  private Expression conjunction() {
    return series(this::negation, Operator.AND);
  }

  private Expression negation() {
    Position position = tokens.position();
    return tokens.accept("NOT")
        ? operation(position, Operator.NOT, tokens.nested(this::negation))
        : predicate();
  }

  private Expression predicate() {
    Expression left = sum();
    Position position = tokens.position();
    Operator comparison = tokens.accept("!=") ? Operator.NOT_EQUAL : accept(COMPARISONS);
    if (comparison != null) {
      return operation(position, comparison, left, sum());
    }
    boolean is = tokens.accept("IS");
    boolean negated = tokens.accept("NOT");
    Expression test = is ? isTest(position, left) : rangeTest(position, left);
    if (test == null && (is || negated)) {
      throw tokens.unexpected(is ? "NULL or DISTINCT FROM" : "BETWEEN, IN or LIKE");
    }
    return test == null ? left : negated ? operation(position, Operator.NOT, test) : test;
  }

  private @Nullable Expression isTest(Position position, Expression left) {
    if (tokens.accept("DISTINCT", "FROM")) {
      return operation(position, Operator.IS_DISTINCT, left, sum());
    }
    return tokens.accept("NULL") ? operation(position, Operator.IS_NULL, left) : null;
  }

  private @Nullable Expression rangeTest(Position position, Expression left) {
    if (tokens.accept("BETWEEN")) {
      Expression low = sum();
      tokens.expect("AND");
      return operation(position, Operator.BETWEEN, left, low, sum());
    }
    if (tokens.accept("LIKE")) {
      Expression pattern = sum();
      return tokens.accept("ESCAPE")
          ? operation(position, Operator.LIKE, left, pattern, sum())
          : operation(position, Operator.LIKE, left, pattern);
    }
    if (!tokens.accept("IN")) {
      return null;
    }
    if (tokens.atSubquery()) {
      return measured(new Expression.Subquery(position, left, queries.parenthesized()));
    }
    List<Expression> operands = new ArrayList<>(List.of(left));
    operands.addAll(tokens.list("(", this::expression, ")"));
    return operation(position, Operator.IN, operands);
  }

  private Expression sum() {
    return chain(this::product, List.of(Operator.ADD, Operator.SUBTRACT, Operator.CONCATENATE));
  }

  private Expression product() {
    return chain(this::signed, List.of(Operator.MULTIPLY, Operator.DIVIDE, Operator.MODULO));
  }

  private Expression signed() {
    Position position = tokens.position();
    if (tokens.accept("-")) {
      return tokens.peek().kind() == Kind.NUMBER
          ? number(position, "-" + tokens.next().text())
          : operation(position, Operator.NEGATE, tokens.nested(this::signed));
    }
    return tokens.accept("+") ? tokens.nested(this::signed) : postfix();
  }

  private Expression postfix() {
    Expression result = primary();
    while (true) {
      Position position = tokens.position();
      if (tokens.accept("[")) {
        result = operation(position, Operator.SUBSCRIPT, result, expression());
        tokens.expect("]");
      } else if (!tokens.at("->", "*") && tokens.accept("->")) {
        result = measured(new Expression.FieldAccess(position, result, tokens.anyIdentifier()));
      } else {
        return result;
      }
    }
  }

  private Expression primary() {
    Position position = tokens.position();
    if (tokens.peek().kind() == Kind.NUMBER) {
      return number(position, tokens.next().text());
    } else if (tokens.peek().kind() == Kind.STRING) {
      return new Literal(position, tokens.string(), Primitive.STRING);
    } else if (tokens.at("TRUE") || tokens.at("FALSE")) {
      return new Literal(position, tokens.next().is("TRUE"), Primitive.BOOLEAN);
    } else if (tokens.accept("NULL")) {
      return new Literal(position, null, Primitive.NULL);
    } else if (tokens.atSubquery()) {
      return new Expression.Subquery(position, null, queries.parenthesized());
    } else if ((tokens.at("EXISTS", "(", "SELECT") || tokens.at("EXISTS", "(", "WITH"))
        && tokens.accept("EXISTS")) {
      return new Expression.Exists(position, queries.parenthesized());
    } else if (tokens.accept("(")) {
      Expression inner = expression();
      tokens.expect(")");
      return inner;
    } else if (tokens.accept("CASE")) {
      return caseExpression(position);
    } else if (tokens.accept("CAST", "(")) {
      return cast(position, false);
    } else if (tokens.accept("TRY_CAST", "(")) {
      return cast(position, true);
    }
    return constructorOrName(position);
  }

  private Expression constructorOrName(Position position) {
    if (tokens.at("ARRAY", "[") && tokens.accept("ARRAY")) {
      return operation(position, Operator.ARRAY, tokens.list("[", this::expression, "]"));
    } else if (tokens.at("MAP", "(") && tokens.accept("MAP")) {
      List<List<Expression>> pairs = tokens.list("(", this::mapEntry, ")");
      return operation(position, Operator.MAP, pairs.stream().flatMap(List::stream).toList());
    } else if (tokens.at("STRUCT", "(") && tokens.accept("STRUCT")) {
      return struct(position);
    } else if (tokens.peek(1).kind() == Kind.STRING
        && (tokens.at("DATE") || tokens.at("TIME") || tokens.at("TIMESTAMP"))) {
      SqlType type = types.type();
      return new Expression.Cast(position, primary(), type, false);
    } else if (!tokens.atIdentifier()) {
      throw tokens.unexpected("an expression");
    }
    Identifier name = tokens.identifier();
    if (tokens.at("(")) {
      return call(name);
    }
    return tokens.accept(".")
        ? new Expression.Reference(position, name, tokens.anyIdentifier())
        : new Expression.Reference(position, null, name);
  }

  private Expression call(Identifier name) {
    tokens.expect("(");
    boolean distinct = tokens.accept("DISTINCT");
    boolean isEmpty = tokens.at(")") || (name.name().equals("COUNT") && tokens.accept("*"));
    List<Expression> arguments = isEmpty ? List.of() : tokens.list(this::argument);
    tokens.expect(")");
    Expression.Call call = new Expression.Call(name.position(), name.name(), distinct, arguments);
    return measured(tokens.accept("OVER", "(") ? queries.over(call) : call);
  }

  private Expression argument() {
    Position position = tokens.position();
    int length = 1;
    while (tokens.at("(") && tokens.peek(length + 1).is(",")) {
      length += 2;
    }
    boolean hasList = tokens.at("(") && tokens.peek(length + 1).is(")");
    if (!tokens.peek(hasList ? length + 2 : 1).is("=>")) {
      return expression();
    }
    List<Identifier> parameters =
        hasList ? tokens.list("(", tokens::identifier, ")") : List.of(tokens.identifier());
    tokens.expect("=>");
    return measured(new Expression.Lambda(position, parameters, expression()));
  }

  private Expression cast(Position position, boolean isTry) {
    Expression operand = expression();
    tokens.expect("AS");
    SqlType type = types.type();
    tokens.expect(")");
    return measured(new Expression.Cast(position, operand, type, isTry));
  }

  private Expression caseExpression(Position position) {
    Expression subject = tokens.at("WHEN") ? null : expression();
    if (subject != null && !subject.operands().isEmpty() && contains(subject, Operator.CASE)) {
      // The subject is repeated for each WHEN, so nested subjects would grow exponentially.
      throw new SqlException(
          position, "The subject of a CASE cannot contain a CASE.", "Write CASE WHEN instead.");
    }
    List<Expression> operands = new ArrayList<>();
    do {
      tokens.expect("WHEN");
      Expression when = expression();
      tokens.expect("THEN");
      operands.add(
          subject == null ? when : operation(when.position(), Operator.EQUAL, subject, when));
      operands.add(expression());
    } while (tokens.at("WHEN"));
    operands.add(
        tokens.accept("ELSE") ? expression() : new Literal(position, null, Primitive.NULL));
    tokens.expect("END");
    return operation(position, Operator.CASE, operands);
  }

  private static boolean contains(Expression expression, Operator operator) {
    return (expression instanceof Expression.Operation found && found.operator() == operator)
        || expression.operands().stream().anyMatch(operand -> contains(operand, operator));
  }

  private List<Expression> mapEntry() {
    Expression key = expression();
    tokens.expect(":=");
    return List.of(key, expression());
  }

  private Expression struct(Position position) {
    List<Map.Entry<Identifier, Expression>> fields = tokens.list("(", this::structField, ")");
    return measured(
        new Expression.StructConstructor(
            position,
            fields.stream().map(Map.Entry::getKey).toList(),
            fields.stream().map(Map.Entry::getValue).toList()));
  }

  private Map.Entry<Identifier, Expression> structField() {
    Identifier name = tokens.anyIdentifier();
    tokens.expect(":=");
    return Map.entry(name, expression());
  }

  /** A number with an exponent is a DOUBLE, and any other number with a point is a DECIMAL. */
  private static Literal number(Position position, String text) {
    if (text.contains("e") || text.contains("E")) {
      double value = Double.parseDouble(text);
      if (Double.isInfinite(value)) {
        throw new SqlException(position, "The number is too large.", "Use a smaller number.");
      }
      return new Literal(position, value, Primitive.DOUBLE);
    }
    // The zero before the point of a fraction is not a digit of its type.
    if (text.replaceFirst("^-?0*", "").replace(".", "").length() > Decimal.MAX_PRECISION) {
      throw new SqlException(
          position,
          "The number is too large or too precise, because it has more than %d digits."
              .formatted(Decimal.MAX_PRECISION),
          "Use fewer digits, or append e0 for an approximate DOUBLE.");
    }
    BigDecimal value = new BigDecimal(text);
    int bits = text.contains(".") ? Long.SIZE : value.toBigInteger().bitLength();
    if (bits < Integer.SIZE) {
      return new Literal(position, value.intValue(), Primitive.INTEGER);
    } else if (bits < Long.SIZE) {
      return new Literal(position, value.longValue(), Primitive.BIGINT);
    }
    int precision = Math.min(Math.max(value.precision(), value.scale() + 1), Decimal.MAX_PRECISION);
    return new Literal(position, value, new Decimal(precision, value.scale()));
  }

  /** Parses any number of conditions into one operation, so that they do not add to the depth. */
  private Expression series(Supplier<Expression> operand, Operator operator) {
    List<Expression> operands = new ArrayList<>(List.of(operand.get()));
    Position position = tokens.position();
    while (tokens.accept(operator.symbol())) {
      operands.add(operand.get());
    }
    return operands.size() == 1 ? operands.getFirst() : operation(position, operator, operands);
  }

  /** Parses operands that are joined by left-associative operators. */
  private Expression chain(Supplier<Expression> operand, List<Operator> operators) {
    Expression left = operand.get();
    while (true) {
      Position position = tokens.position();
      Operator operator = accept(operators);
      if (operator == null) {
        return left;
      }
      left = operation(position, operator, left, operand.get());
    }
  }

  private @Nullable Operator accept(List<Operator> operators) {
    for (Operator operator : operators) {
      if (tokens.accept(operator.symbol())) {
        return operator;
      }
    }
    return null;
  }

  private Expression operation(Position position, Operator operator, Expression... operands) {
    return operation(position, operator, List.of(operands));
  }

  private Expression operation(Position position, Operator operator, List<Expression> operands) {
    return measured(new Expression.Operation(position, operator, List.copyOf(operands)));
  }

  private Expression measured(Expression expression) {
    int height = 1;
    for (Expression operand : expression.operands()) {
      height = Math.max(height, heights.getOrDefault(operand, 0) + 1);
    }
    if (height > Tokens.MAX_DEPTH) {
      throw Tokens.tooDeep(expression.position());
    }
    heights.put(expression, height);
    return expression;
  }
}
