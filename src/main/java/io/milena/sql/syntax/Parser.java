package io.milena.sql.syntax;

import io.milena.sql.model.Column;
import io.milena.sql.model.Definition;
import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.SqlType;
import io.milena.sql.syntax.Statement.IfExists;
import io.milena.sql.syntax.Statement.Listing;
import io.milena.sql.syntax.Statement.QueryAction;
import io.milena.sql.syntax.Token.Kind;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** A recursive descent parser for the statements of ksqlDB's dialect. */
public final class Parser {
  private static final List<String> FIRST_WORDS =
      List.of(
          "SELECT",
          "CREATE",
          "INSERT",
          "DROP",
          "SHOW",
          "DESCRIBE",
          "EXPLAIN",
          "PRINT",
          "TERMINATE",
          "SET",
          "UNSET",
          "DEFINE",
          "UNDEFINE",
          "LIST",
          "PAUSE",
          "RESUME",
          "RUN");

  private final Tokens tokens;
  private final TypeParser types;
  private final QueryParser queries;

  private Parser(Script.Entry entry, Map<String, SqlType> customTypes) {
    tokens = new Tokens(entry);
    types = new TypeParser(tokens, customTypes);
    queries = new QueryParser(tokens, types);
  }

  /**
   * Parses one statement, whose variables are {@linkplain Script#substitute substituted} already.
   *
   * @param customTypes the types from CREATE TYPE, by their exact names
   * @throws SqlException if the statement is invalid or unsupported
   */
  public static Statement parse(Script.Entry entry, Map<String, SqlType> customTypes) {
    return new Parser(entry, customTypes).all(Parser::statement);
  }

  /** Parses a type, such as the result of {@code SqlType.toString()}. */
  public static SqlType parseType(String text) {
    return new Parser(Script.Entry.of(text), Map.of()).all(parser -> parser.types.type());
  }

  /** Parses a length of time, such as {@code 5 MINUTES}, and returns it in milliseconds. */
  public static long parseDuration(Script.Entry entry) {
    return new Parser(entry, Map.of()).all(parser -> parser.queries.duration());
  }

  private <T> T all(Function<Parser, T> rule) {
    T result = rule.apply(this);
    tokens.accept(";");
    if (tokens.peek().kind() != Kind.END) {
      throw tokens.error(
          "Expected the end of the statement, but found " + tokens.peek().describe() + ".",
          "Check the order of the clauses, and end each statement with a semicolon.");
    }
    return result;
  }

  private Statement statement() {
    Position position = tokens.position();
    if (tokens.at("ALTER", "QUERY")) {
      tokens.expect("ALTER", "QUERY");
      Identifier id = looseName();
      tokens.expect("SET");
      return new Statement.AlterQuery(position, id, tokens.string(), assignedValue());
    }
    rejectUnsupported();
    if (tokens.atQuery() || tokens.atSubquery()) {
      return new Statement.Select(position, queries.query());
    }
    if (FIRST_WORDS.stream().noneMatch(tokens::at)) {
      throw tokens.unexpected(FIRST_WORDS);
    }
    String verb = tokens.next().upperCase();
    return switch (verb) {
      case "CREATE" -> tokens.accept("TYPE") ? createType(position) : create(position);
      case "INSERT" -> insert(position);
      case "DROP" -> drop(position);
      case "SHOW", "LIST" -> show(position);
      case "DESCRIBE" -> describe(position);
      case "EXPLAIN" -> explain(position);
      case "PRINT" -> print(position);
      case "SET" -> new Statement.SetProperty(position, tokens.string(), assignedValue());
      case "UNSET" -> new Statement.SetProperty(position, tokens.string(), null);
      case "DEFINE" -> new Statement.Define(position, variableName(), assignedValue());
      case "UNDEFINE" -> new Statement.Define(position, variableName(), null);
      case "RUN" -> runScript(position);
      default ->
          new Statement.ControlQuery(
              position, QueryAction.valueOf(verb), tokens.accept("ALL") ? null : looseName());
    };
  }

  private void rejectUnsupported() {
    if (tokens.at("CREATE", "SOURCE", "CONNECTOR")
        || tokens.at("CREATE", "SINK", "CONNECTOR")
        || tokens.at("DROP", "CONNECTOR")
        || (tokens.at("DESCRIBE", "CONNECTOR") && tokens.peek(2).kind() != Kind.END)
        || List.of("SHOW", "LIST").stream()
            .anyMatch(verb ->
                tokens.at(verb)
                    && (tokens.peek(1).is("CONNECTORS") || tokens.peek(2).is("CONNECTORS")))) {
      throw tokens.error("SQL does not manage connectors.", "Use bin/milena connect.");
    } else if (tokens.at("ASSERT")) {
      throw tokens.error(
          "ASSERT is not supported.", "Use SHOW TOPICS or bin/milena schemas to check the state.");
    } else if (tokens.at("ALTER")) {
      throw tokens.error("ALTER is not supported.", "Use CREATE OR REPLACE, SET, or ALTER QUERY.");
    } else if (tokens.at("UPDATE") || tokens.at("DELETE")) {
      throw tokens.error(
          "The records of a topic cannot be changed.",
          "Use INSERT INTO to replace the row of a table.");
    }
  }

  private Statement create(Position position) {
    boolean replace = tokens.accept("OR", "REPLACE");
    boolean readOnly = tokens.accept("SOURCE");
    Definition.Kind kind = tokens.expect(Definition.Kind.values());
    boolean ignore = !replace && tokens.accept("IF", "NOT", "EXISTS");
    IfExists ifExists = replace ? IfExists.REPLACE : ignore ? IfExists.IGNORE : IfExists.FAIL;
    Identifier name = tokens.identifier();
    List<Statement.ColumnDeclaration> columns =
        tokens.at("(") ? tokens.list("(", () -> column(kind), ")") : List.of();
    List<Statement.Property> properties = properties();
    if (!tokens.at("AS")) {
      return new Statement.Create(position, kind, name, ifExists, readOnly, columns, properties);
    }
    if (readOnly || !columns.isEmpty()) {
      throw tokens.error(
          "CREATE ... AS SELECT accepts neither SOURCE nor a list of columns.",
          "Name the columns with aliases in the SELECT.");
    }
    tokens.expect("AS");
    return new Statement.CreateAs(position, kind, name, ifExists, properties, queries.query());
  }

  private Statement.ColumnDeclaration column(Definition.Kind kind) {
    Identifier name = tokens.identifier();
    SqlType type = types.type();
    boolean isTable = kind == Definition.Kind.TABLE;
    if (tokens.at(isTable ? "KEY" : "PRIMARY")) {
      throw tokens.error(
          "A table has a PRIMARY KEY, and a stream has a KEY.",
          "Write " + (isTable ? "PRIMARY KEY." : "KEY."));
    }
    Column column = Column.value(name.name(), type);
    if (tokens.accept("KEY") || tokens.accept("PRIMARY", "KEY")) {
      column = Column.key(name.name(), type);
    } else if (tokens.accept("HEADERS")) {
      column = new Column(name.name(), type, Column.Role.HEADERS, null);
    } else if (tokens.accept("HEADER", "(")) {
      column = new Column(name.name(), type, Column.Role.HEADER, tokens.string());
      tokens.expect(")");
    }
    return new Statement.ColumnDeclaration(name.position(), column);
  }

  private List<Statement.Property> properties() {
    return tokens.accept("WITH") ? tokens.list("(", this::property, ")") : List.of();
  }

  private Statement.Property property() {
    Token name = tokens.peek();
    if (name.kind() == Kind.STRING) {
      tokens.next();
    } else {
      tokens.anyIdentifier();
    }
    return new Statement.Property(name.position(), name.upperCase(), assignedValue());
  }

  private String assignedValue() {
    tokens.expect("=");
    String sign = tokens.peek(1).kind() == Kind.NUMBER && tokens.accept("-") ? "-" : "";
    if (tokens.peek().kind() == Kind.NUMBER || tokens.at("TRUE") || tokens.at("FALSE")) {
      return sign + tokens.next().text();
    }
    return tokens.string();
  }

  private Statement createType(Position position) {
    boolean ifNotExists = tokens.accept("IF", "NOT", "EXISTS");
    Identifier name = tokens.identifier();
    tokens.expect("AS");
    return new Statement.CreateType(position, name, ifNotExists, types.type());
  }

  private Statement insert(Position position) {
    tokens.expect("INTO");
    Identifier target = tokens.identifier();
    boolean hasColumns = tokens.at("(") && !tokens.atSubquery();
    List<Identifier> columns =
        hasColumns ? tokens.list("(", tokens::anyIdentifier, ")") : List.of();
    if (tokens.accept("VALUES")) {
      List<List<Expression>> rows = tokens.list(() -> tokens.list("(", queries::expression, ")"));
      return new Statement.InsertValues(position, target, columns, rows);
    }
    if (hasColumns) {
      throw tokens.error(
          "Expected VALUES after the list of columns, but found " + tokens.peek().describe() + ".",
          "For INSERT ... SELECT, name the columns with aliases in the SELECT.");
    }
    String queryId = null;
    if (tokens.accept("WITH", "(")) {
      tokens.expect("QUERY_ID", "=");
      queryId = tokens.string();
      tokens.expect(")");
    }
    return new Statement.InsertSelect(position, target, queryId, queries.query());
  }

  private Statement drop(Position position) {
    if (tokens.accept("TYPE")) {
      boolean ifExists = tokens.accept("IF", "EXISTS");
      return new Statement.DropType(position, tokens.identifier(), ifExists);
    }
    Definition.Kind kind = tokens.expect(Definition.Kind.values());
    boolean ifExists = tokens.accept("IF", "EXISTS");
    Identifier name = tokens.identifier();
    return new Statement.Drop(position, kind, name, ifExists, tokens.accept("DELETE", "TOPIC"));
  }

  private Statement show(Position position) {
    boolean all = tokens.accept("ALL");
    Listing listing = tokens.expect(Listing.values());
    return new Statement.Show(position, listing, all, tokens.accept("EXTENDED"));
  }

  private Statement describe(Position position) {
    if (tokens.peek(1).kind() == Kind.WORD && tokens.accept("FUNCTION")) {
      return new Statement.DescribeFunction(position, tokens.anyIdentifier());
    }
    if (tokens.at("STREAMS") || tokens.at("TABLES")) {
      Listing listing = tokens.expect(Listing.values());
      tokens.accept("EXTENDED");
      return new Statement.Show(position, listing, false, true);
    }
    boolean extended = tokens.accept("EXTENDED");
    Identifier name = tokens.identifier();
    return new Statement.Describe(position, name, tokens.accept("EXTENDED") || extended);
  }

  private Statement explain(Position position) {
    if (!tokens.atQuery() && !tokens.at("CREATE") && !tokens.at("INSERT")) {
      return new Statement.ExplainQuery(position, looseName());
    }
    Statement statement = statement();
    if (statement instanceof Statement.Select
        || statement instanceof Statement.CreateAs
        || statement instanceof Statement.InsertSelect) {
      return new Statement.Explain(position, statement);
    }
    throw new SqlException(
        statement.position(),
        "This statement has no query to explain.",
        "Explain a SELECT, or a CREATE or INSERT that contains one.");
  }

  private Statement print(Position position) {
    Identifier topic = looseName();
    boolean fromBeginning = tokens.accept("FROM", "BEGINNING");
    long interval = 1;
    Long limit = null;
    while (!tokens.atEnd()) {
      if (tokens.accept("INTERVAL") || tokens.accept("SAMPLE")) {
        interval = Math.max(1, tokens.integer());
      } else if (tokens.accept("LIMIT")) {
        limit = tokens.integer();
      } else {
        throw tokens.unexpected("FROM BEGINNING, INTERVAL or LIMIT");
      }
    }
    return new Statement.Print(position, topic, fromBeginning, interval, limit);
  }

  /** Parses a topic name or a query ID. Without quotes, it extends to the next blank. */
  private Identifier looseName() {
    Token first = tokens.peek();
    if (first.kind() == Kind.STRING || first.kind() == Kind.QUOTED_IDENTIFIER) {
      return new Identifier(first.position(), tokens.next().text(), true);
    }
    StringBuilder name = new StringBuilder();
    while (!tokens.atEnd() && tokens.peek().offset() == first.offset() + name.length()) {
      name.append(tokens.next().text());
    }
    if (name.isEmpty()) {
      throw tokens.unexpected("a name");
    }
    return new Identifier(first.position(), name.toString(), false);
  }

  private String variableName() {
    return tokens.anyIdentifier().text();
  }

  private Statement runScript(Position position) {
    tokens.expect("SCRIPT");
    return new Statement.RunScript(position, tokens.string());
  }
}
