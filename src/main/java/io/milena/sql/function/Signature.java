package io.milena.sql.function;

import io.milena.sql.expression.Casts;
import io.milena.sql.expression.Term;
import io.milena.sql.expression.Types;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.ArrayOf;
import io.milena.sql.model.SqlType.MapOf;
import io.milena.sql.model.SqlType.Primitive;
import io.milena.sql.syntax.Parser;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parameters and the result of a function, parsed from the text that the reference shows, such
 * as {@code SLICE(array ARRAY<T>, from INTEGER, [to INTEGER]) ARRAY<T>}.
 *
 * <p>Brackets mark an optional parameter, and {@code ...} one that repeats. A single letter is a
 * type variable: N is a number, C is a type with an order, and the others are any type. Each ANY
 * can be another type. UNIT is a keyword such as MINUTES. A lambda has the type {@code (T,U)=>R}.
 */
record Signature(String name, List<Parameter> parameters, String result) {
  private static final Pattern CALL = Pattern.compile("(\\w+)\\((.*)\\) (.+)");
  private static final Pattern PARAMETER = Pattern.compile("(\\[)?(\\w+) (.+?)(\\.\\.\\.)?]?");

  record Parameter(String name, String type, boolean optional, boolean repeats) {}

  /** The arguments of a call, converted to the types of the parameters, and its result type. */
  record Match(List<Term> arguments, SqlType result) {}

  static Signature parse(String text) {
    Matcher call = require(CALL, text);
    List<Parameter> parameters = new ArrayList<>();
    for (String part : call.group(2).isEmpty() ? new String[0] : call.group(2).split(", ")) {
      Matcher m = require(PARAMETER, part);
      parameters.add(new Parameter(m.group(2), m.group(3), m.group(1) != null, m.group(4) != null));
    }
    return new Signature(call.group(1), parameters, call.group(3));
  }

  private static Matcher require(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("Invalid signature: " + text);
    }
    return matcher;
  }

  Parameter parameter(int index) {
    return parameters.get(Math.min(index, parameters.size() - 1));
  }

  /** Returns the arguments of a call if they fit this signature, or else null. */
  @Nullable Match match(CallSite call) {
    long required = parameters.stream().filter(parameter -> !parameter.optional).count();
    boolean repeats = parameters.stream().anyMatch(Parameter::repeats);
    if (call.size() < required || (call.size() > parameters.size() && !repeats)) {
      return null;
    }
    Map<String, SqlType> variables = new HashMap<>();
    List<Term> arguments = new ArrayList<>();
    for (int i = 0; i < call.size(); i++) {
      Term argument = argument(call, i, variables);
      if (argument == null) {
        return null;
      }
      arguments.add(argument);
    }
    for (int i = 0; i < call.size(); i++) {
      String type = parameter(i).type;
      if (!type.contains("=>") && !type.equals("ANY")) {
        arguments.set(i, Casts.cast(arguments.get(i), resolve(type, variables)));
      }
    }
    return new Match(arguments, resolve(result, variables));
  }

  private @Nullable Term argument(CallSite call, int index, Map<String, SqlType> variables) {
    String type = parameter(index).type;
    if (type.equals("UNIT")) {
      String unit = call.keyword(index);
      return unit == null ? null : Term.literal(unit, Primitive.STRING);
    } else if (!type.contains("=>")) {
      Term term = call.argument(index);
      return term != null && accepts(type, term.type(), variables) ? term : null;
    }
    String[] inputs = type.substring(1, type.indexOf(')')).split(",");
    String output = type.substring(type.indexOf("=>") + 2);
    Term lambda =
        call.lambda(index, Arrays.stream(inputs).map(t -> resolve(t, variables)).toList());
    if (lambda != null && output.length() == 1) {
      variables.putIfAbsent(output, lambda.type());
    }
    return lambda != null && lambda.type().equals(resolve(output, variables)) ? lambda : null;
  }

  private static boolean accepts(String pattern, SqlType type, Map<String, SqlType> variables) {
    if (type == Primitive.NULL || pattern.equals("ANY")) {
      return true;
    } else if (pattern.startsWith("ARRAY<")) {
      return type instanceof ArrayOf array && accepts(inner(pattern), array.element(), variables);
    } else if (pattern.startsWith("MAP<")) {
      String[] parts = inner(pattern).split(",");
      return type instanceof MapOf map
          && accepts(parts[0], map.key(), variables)
          && accepts(parts[1], map.value(), variables);
    } else if (pattern.length() > 1) {
      SqlType expected = resolve(pattern, variables);
      return expected.equals(Types.common(expected, type.withoutZones()))
          || (Types.isTemporal(expected) && type == Primitive.STRING);
    }
    SqlType common = common(variables.getOrDefault(pattern, type), type);
    if (common == null) {
      return false;
    }
    variables.put(pattern, common);
    return pattern.equals("N") ? common.isNumeric() : !pattern.equals("C") || common.isOrdered();
  }

  /** As in a comparison, a string adopts the type of a date or a time. */
  private static @Nullable SqlType common(SqlType a, SqlType b) {
    if (a == Primitive.STRING && Types.isTemporal(b)) {
      return b;
    }
    return b == Primitive.STRING && Types.isTemporal(a) ? a : Types.common(a, b);
  }

  private static SqlType resolve(String pattern, Map<String, SqlType> variables) {
    if (pattern.startsWith("ARRAY<")) {
      return new ArrayOf(resolve(inner(pattern), variables));
    } else if (pattern.startsWith("MAP<")) {
      String[] parts = inner(pattern).split(",");
      return new MapOf(resolve(parts[0], variables), resolve(parts[1], variables));
    } else if (pattern.length() == 1) {
      return variables.getOrDefault(
          pattern, pattern.equals("N") ? Primitive.INTEGER : Primitive.NULL);
    } else if (pattern.startsWith("STRUCT<")) {
      // The function computes the type of its fields.
      return Primitive.NULL;
    }
    return pattern.equals("UNIT") ? Primitive.STRING : Parser.parseType(pattern);
  }

  private static String inner(String pattern) {
    return pattern.substring(pattern.indexOf('<') + 1, pattern.length() - 1);
  }
}
