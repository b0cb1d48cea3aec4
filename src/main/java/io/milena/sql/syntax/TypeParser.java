package io.milena.sql.syntax;

import static java.util.Map.entry;

import io.milena.sql.model.Names;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.model.SqlType.Decimal;
import io.milena.sql.model.SqlType.Primitive;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Parses types, and replaces the name of a custom type with its definition. */
final class TypeParser {
  /** Custom types can refer to each other, so a short text can describe a huge type. */
  private static final int MAX_COMPONENTS = 10_000;

  private static final Map<String, SqlType> PRIMITIVES =
      Map.ofEntries(
          entry("BOOLEAN", Primitive.BOOLEAN),
          entry("INT", Primitive.INTEGER),
          entry("INTEGER", Primitive.INTEGER),
          entry("BIGINT", Primitive.BIGINT),
          entry("DOUBLE", Primitive.DOUBLE),
          entry("STRING", Primitive.STRING),
          entry("VARCHAR", Primitive.STRING),
          entry("BYTES", Primitive.BYTES),
          entry("DATE", Primitive.DATE),
          entry("TIME", Primitive.TIME),
          entry("TIMESTAMP", Primitive.TIMESTAMP));

  private final Tokens tokens;
  private final Map<String, SqlType> customTypes;
  private int components;

  TypeParser(Tokens tokens, Map<String, SqlType> customTypes) {
    this.tokens = tokens;
    this.customTypes = customTypes;
  }

  SqlType type() {
    Position position = tokens.position();
    SqlType type = component();
    checkSize(type, 0, position);
    return type;
  }

  private void checkSize(SqlType type, int depth, Position position) {
    if (++components > MAX_COMPONENTS || depth > Tokens.MAX_DEPTH) {
      throw new SqlException(
          position, "The types of this statement are too large.", "Declare fewer fields.");
    }
    type.components().forEach(component -> checkSize(component, depth + 1, position));
  }

  private SqlType component() {
    return tokens.nested(() -> {
      if (tokens.accept("ARRAY")) {
        return new SqlType.ArrayOf(parameters(1).getFirst());
      }
      if (tokens.accept("MAP")) {
        List<SqlType> parameters = parameters(2);
        return new SqlType.MapOf(parameters.getFirst(), parameters.getLast());
      }
      if (tokens.accept("STRUCT")) {
        return struct();
      }
      return tokens.accept("DECIMAL") ? decimal() : named();
    });
  }

  private List<SqlType> parameters(int count) {
    Position position = tokens.position();
    List<SqlType> parameters = tokens.list("<", this::component, ">");
    if (parameters.size() != count) {
      throw new SqlException(
          position,
          "The type has the wrong number of parameters.",
          "Write ARRAY<element> or MAP<key, value>.");
    }
    return parameters;
  }

  private SqlType struct() {
    Set<String> names = new HashSet<>();
    if (tokens.at("<>") || tokens.at("<", ">")) {
      throw tokens.error("The struct has no fields.", "Declare at least one field.");
    }
    return new SqlType.Struct(tokens.list("<", () -> field(names), ">"));
  }

  private SqlType.Field field(Set<String> names) {
    Identifier name = tokens.anyIdentifier();
    if (!names.add(name.name())) {
      throw new SqlException(
          name.position(), "The field " + name + " is declared twice.", "Rename one of them.");
    }
    return new SqlType.Field(name.name(), component());
  }

  private SqlType decimal() {
    if (!tokens.at("(")) {
      return Primitive.DECIMAL;
    }
    Position position = tokens.position();
    List<Long> numbers = tokens.list("(", tokens::integer, ")");
    long precision = numbers.isEmpty() || numbers.size() > 2 ? 0 : numbers.getFirst();
    long scale = numbers.size() == 2 ? numbers.getLast() : 0;
    if (precision < 1 || precision > Decimal.MAX_PRECISION || scale > precision) {
      throw new SqlException(
          position,
          "DECIMAL needs a precision from 1 to 38, and a scale that does not exceed it.",
          "Write, for example, DECIMAL(10, 2), or DECIMAL for numbers of any size.");
    }
    return new Decimal((int) precision, (int) scale);
  }

  private SqlType named() {
    Identifier name = tokens.anyIdentifier();
    SqlType type = PRIMITIVES.getOrDefault(name.name(), customTypes.get(name.name()));
    if (type == null && name.name().equals(Primitive.TIMESTAMPTZ.name())) {
      return Primitive.TIMESTAMPTZ; // ksqlDB lacks it, so a custom type can have this name.
    } else if (type == null) {
      Set<String> known = new TreeSet<>(PRIMITIVES.keySet());
      known.addAll(customTypes.keySet());
      throw new SqlException(
          name.position(), "The type " + name + " is unknown.", Names.suggest(name.name(), known));
    }
    if (type == Primitive.STRING) {
      // DESCRIBE in ksqlDB prints this spelling, and users copy it.
      tokens.accept("(", "STRING", ")");
    }
    return type;
  }
}
