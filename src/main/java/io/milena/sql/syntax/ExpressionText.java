package io.milena.sql.syntax;

import static java.util.stream.Collectors.joining;

import io.milena.sql.syntax.Expression.Operator;
import java.util.List;
import java.util.stream.IntStream;

/** Prints an expression for a message, in which its author must recognize it. */
public final class ExpressionText {

  private ExpressionText() {}

  /** Returns the expression in SQL, in which a subquery is abbreviated. */
  public static String of(Expression expression) {
    List<Expression> operands = expression.operands();
    return switch (expression) {
      case Expression.Literal literal ->
          switch (literal.value()) {
            case null -> "NULL";
            case String text -> "'" + text.replace("'", "''") + "'";
            case Object other -> other.toString();
          };
      case Expression.Reference(_, Identifier source, Identifier name) ->
          source == null ? name.toString() : source + "." + name;
      case Expression.Operation operation -> operation(operation.operator(), operands);
      case Expression.Call call ->
          call.name()
              + (call.distinct() ? "(DISTINCT " : "(")
              + (operands.isEmpty() && call.name().equals("COUNT") ? "*" : list(operands))
              + ")";
      case Expression.Over over -> of(over.call()) + " OVER (...)";
      case Expression.Cast cast ->
          "%sCAST(%s AS %s)".formatted(cast.isTry() ? "TRY_" : "", of(cast.operand()), cast.type());
      case Expression.FieldAccess access -> operand(access.struct()) + "->" + access.field();
      case Expression.StructConstructor struct ->
          IntStream.range(0, operands.size())
              .mapToObj(i -> struct.fields().get(i) + " := " + of(operands.get(i)))
              .collect(joining(", ", "STRUCT(", ")"));
      case Expression.Lambda lambda ->
          lambda.parameters().stream()
                  .map(Identifier::toString)
                  .collect(joining(", ", "(", ") => "))
              + of(lambda.body());
      case Expression.Exists _ -> "EXISTS (SELECT ...)";
      case Expression.Subquery _ ->
          operands.isEmpty() ? "(SELECT ...)" : operand(operands.getFirst()) + " IN (SELECT ...)";
    };
  }

  private static String operation(Operator operator, List<Expression> operands) {
    List<String> texts = operands.stream().map(ExpressionText::operand).toList();
    return switch (operator) {
      case NOT -> "NOT " + texts.getFirst();
      case NEGATE -> "-" + texts.getFirst();
      case IS_NULL -> texts.getFirst() + " IS NULL";
      case SUBSCRIPT -> texts.getFirst() + "[" + texts.getLast() + "]";
      case ARRAY -> "ARRAY[" + String.join(", ", texts) + "]";
      case MAP -> "MAP(" + pairs(texts, "%s := %s", ", ") + ")";
      case CASE ->
          "CASE %s ELSE %s END".formatted(pairs(texts, "WHEN %s THEN %s", " "), texts.getLast());
      case IN ->
          texts.getFirst() + " IN (" + String.join(", ", texts.subList(1, texts.size())) + ")";
      case BETWEEN -> texts.getFirst() + " BETWEEN " + texts.get(1) + " AND " + texts.getLast();
      case LIKE ->
          texts.getFirst() + " LIKE " + String.join(" ESCAPE ", texts.subList(1, texts.size()));
      default -> String.join(" " + operator.symbol() + " ", texts);
    };
  }

  private static String pairs(List<String> texts, String format, String separator) {
    return IntStream.range(0, texts.size() / 2)
        .mapToObj(i -> String.format(format, texts.get(2 * i), texts.get(2 * i + 1)))
        .collect(joining(separator));
  }

  private static String operand(Expression expression) {
    return expression instanceof Expression.Operation ? "(" + of(expression) + ")" : of(expression);
  }

  private static String list(List<Expression> expressions) {
    return expressions.stream().map(ExpressionText::of).collect(joining(", "));
  }
}
