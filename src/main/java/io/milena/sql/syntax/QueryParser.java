package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.model.Window;
import io.milena.sql.syntax.Query.Emit;
import io.milena.sql.syntax.Query.JoinType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Parses a SELECT. */
final class QueryParser {
  /** The most sources in a statement, including those of its subqueries. */
  private static final int MAX_SOURCES = 32;

  private static final long MAX_DURATION_MS = TimeUnit.DAYS.toMillis(36_500);

  private static final List<TimeUnit> UNITS =
      List.of(
          TimeUnit.MILLISECONDS, TimeUnit.SECONDS, TimeUnit.MINUTES, TimeUnit.HOURS, TimeUnit.DAYS);

  private final Tokens tokens;
  private final ExpressionParser expressions;
  private int sources;

  /** The queries that the enclosing WITH clauses have named, innermost first. */
  private final Deque<NamedQuery> named = new ArrayDeque<>();

  /**
   * @param sources the number of sources that each use of the query adds to the statement
   */
  private record NamedQuery(String name, Query query, int sources) {}

  QueryParser(Tokens tokens, TypeParser types) {
    this.tokens = tokens;
    this.expressions = new ExpressionParser(tokens, types, this);
  }

  Expression expression() {
    return expressions.expression();
  }

  Query query() {
    int outer = named.size();
    if (tokens.accept("WITH")) {
      do {
        namedQuery(named.size() - outer);
      } while (tokens.accept(","));
    }
    Query query = union();
    while (named.size() > outer) {
      named.pop();
    }
    return query;
  }

  /**
   * @param siblings the number of queries that the same WITH has named before
   */
  private void namedQuery(int siblings) {
    if (tokens.at("RECURSIVE") && !tokens.peek(1).is("AS")) {
      throw tokens.error("A query cannot be recursive.", "Remove RECURSIVE.");
    }
    Identifier name = tokens.identifier();
    if (named.stream().limit(siblings).anyMatch(other -> other.name().equals(name.name()))) {
      throw new SqlException(
          name.position(), "Two queries have the name " + name + ".", "Rename one of them.");
    }
    tokens.expect("AS");
    int before = sources;
    Query query = parenthesized();
    named.push(new NamedQuery(name.name(), query, sources - before));
    sources = before;
  }

  private Query union() {
    Position position = tokens.position();
    boolean isParenthesized = tokens.at("(");
    List<Query> branches = new ArrayList<>();
    do {
      branches.add(tokens.at("(") ? parenthesized() : select());
    } while (tokens.accept("UNION", "ALL"));
    if (branches.size() == 1 && isParenthesized && !atSetOperator()) {
      return branches.getFirst();
    }
    List<Query.Order> orderBy = orderBy();
    Emit emit =
        tokens.accept("EMIT") ? tokens.expect(new Emit[] {Emit.CHANGES, Emit.FINAL}) : Emit.NONE;
    Long limit = tokens.accept("LIMIT") ? tokens.integer() : null;
    if (tokens.at("UNION", "ALL")) {
      throw tokens.error(
          "ORDER BY, EMIT and LIMIT cannot precede UNION ALL.",
          "Move them to the end, or put that SELECT in parentheses.");
    } else if (atSetOperator()) {
      throw tokens.error(
          tokens.peek().upperCase() + " is not supported.",
          tokens.at("UNION")
              ? "Use UNION ALL, and remove duplicates with GROUP BY."
              : "Use a JOIN.");
    }
    Query body =
        branches.size() == 1
            ? branches.getFirst()
            : Query.of(
                position,
                new Query.Union(List.copyOf(branches), new Identifier(position, "UNION", false)));
    return body.endedBy(orderBy, emit, limit);
  }

  private boolean atSetOperator() {
    return tokens.at("UNION") || tokens.at("EXCEPT") || tokens.at("INTERSECT");
  }

  private List<Query.Order> orderBy() {
    return tokens.accept("ORDER", "BY") ? tokens.list(this::order) : List.of();
  }

  private List<Expression> partitionBy() {
    return tokens.accept("PARTITION", "BY") ? keys() : List.of();
  }

  private @Nullable Long gracePeriod() {
    return tokens.accept("GRACE", "PERIOD") ? duration() : null;
  }

  private Query select() {
    Position position = tokens.position();
    tokens.expect("SELECT");
    boolean distinct = tokens.accept("DISTINCT");
    List<Query.Item> select = tokens.list(this::item);
    tokens.expect("FROM");
    Query.Source from = source();
    List<Query.Join> joins = joins();
    Query.WindowClause window = tokens.at("WINDOW") ? window() : null;
    Expression where = tokens.accept("WHERE") ? expression() : null;
    List<Expression> groupBy = tokens.accept("GROUP", "BY") ? keys() : List.of();
    List<Expression> partitionBy = partitionBy();
    Expression having = tokens.accept("HAVING") ? expression() : null;
    return new Query(
        position,
        distinct,
        select,
        from,
        joins,
        window,
        where,
        groupBy,
        partitionBy,
        having,
        List.of(),
        Emit.NONE,
        null);
  }

  /** Parses the rest of {@code call OVER (}. */
  Expression over(Expression.Call call) {
    List<Expression> partitionBy = partitionBy();
    List<Query.Order> orderBy = orderBy();
    boolean isRange = !tokens.accept("ROWS");
    Long preceding = null;
    if (!isRange || tokens.accept("RANGE")) {
      boolean hasEnd = tokens.accept("BETWEEN");
      if (!tokens.accept("UNBOUNDED")) {
        preceding = isRange ? duration() : tokens.integer();
      }
      tokens.expect("PRECEDING");
      if (hasEnd && !tokens.accept("AND", "CURRENT", "ROW")) {
        throw tokens.error(
            "A frame must end with the current row.",
            "Write AND CURRENT ROW. For the following rows, reverse the ORDER BY of a one-shot"
                + " query.");
      }
    }
    Long graceMs = gracePeriod();
    tokens.expect(")");
    return new Expression.Over(
        call.position(), call, partitionBy, orderBy, isRange, preceding, graceMs);
  }

  Query parenthesized() {
    tokens.expect("(");
    Query query = tokens.nested(this::query);
    tokens.expect(")");
    return query;
  }

  private Query.Item item() {
    Position position = tokens.position();
    if (tokens.accept("*")) {
      return new Query.AllColumns(position, null);
    }
    if (tokens.peek(1).is(".") && tokens.peek(2).is("*")) {
      Identifier source = tokens.identifier();
      tokens.expect(".", "*");
      return new Query.AllColumns(position, source);
    }
    Expression expression = expression();
    return tokens.accept("->", "*")
        ? new Query.AllFields(expression)
        : new Query.Single(expression, alias());
  }

  private @Nullable Identifier alias() {
    if (tokens.accept("AS")) {
      return tokens.at("FROM") ? tokens.identifier() : tokens.anyIdentifier();
    }
    boolean startsClause = tokens.peek(1).is("BY") || tokens.at("MATCH_RECOGNIZE", "(");
    return tokens.atIdentifier() && !startsClause ? tokens.identifier() : null;
  }

  private void countSources(int added) {
    sources += added;
    if (sources > MAX_SOURCES) {
      throw tokens.error(
          "The statement has more than " + MAX_SOURCES + " sources.",
          "Split it into several statements.");
    }
  }

  private Query.Source source() {
    Query.Source input = plainSource();
    Position position = tokens.position();
    return tokens.accept("MATCH_RECOGNIZE", "(") ? match(position, input) : input;
  }

  private Query.Source match(Position position, Query.Source input) {
    List<Expression> partitionBy = partitionBy();
    tokens.expect("ORDER", "BY");
    Expression orderBy = expression();
    tokens.accept("ASC");
    tokens.expect("MEASURES");
    List<Query.Single> measures = tokens.list(this::measure);
    if (tokens.at("ALL", "ROWS")) {
      throw tokens.error(
          "A match has only one row.", "Use ONE ROW PER MATCH, with COLLECT_LIST in MEASURES.");
    }
    tokens.accept("ONE", "ROW", "PER", "MATCH");
    Query.Skip skip = tokens.accept("AFTER", "MATCH", "SKIP") ? skip() : Query.Skip.PAST_LAST_ROW;
    Identifier skipTo =
        skip == Query.Skip.TO_FIRST || skip == Query.Skip.TO_LAST ? tokens.identifier() : null;
    tokens.expect("PATTERN", "(");
    List<Query.Step> pattern = new ArrayList<>();
    do {
      pattern.add(step());
    } while (!tokens.accept(")"));
    Long withinMs = tokens.accept("WITHIN") ? duration() : null;
    Long graceMs = gracePeriod();
    tokens.expect("DEFINE");
    List<Query.Single> conditions = tokens.list(this::definition);
    tokens.expect(")");
    return new Query.Match(
        position,
        input,
        partitionBy,
        orderBy,
        measures,
        skip,
        skipTo,
        List.copyOf(pattern),
        withinMs,
        graceMs,
        conditions,
        Objects.requireNonNullElse(alias(), input.alias()));
  }

  private Query.Single measure() {
    Expression value = expression();
    tokens.expect("AS");
    return new Query.Single(value, tokens.anyIdentifier());
  }

  private Query.Single definition() {
    Identifier variable = tokens.identifier();
    tokens.expect("AS");
    return new Query.Single(expression(), variable);
  }

  private Query.Skip skip() {
    if (tokens.accept("PAST", "LAST", "ROW")) {
      return Query.Skip.PAST_LAST_ROW;
    }
    tokens.expect("TO");
    if (tokens.accept("NEXT", "ROW")) {
      return Query.Skip.TO_NEXT_ROW;
    }
    return !tokens.accept("LAST") && tokens.accept("FIRST")
        ? Query.Skip.TO_FIRST
        : Query.Skip.TO_LAST;
  }

  private Query.Step step() {
    if (!tokens.atIdentifier()) {
      throw tokens.error(
          "A pattern is a sequence of variables, but has " + tokens.peek().describe() + ".",
          "Write, for example, PATTERN (A B+ C).");
    }
    Identifier variable = tokens.identifier();
    if (tokens.accept("+")) {
      return new Query.Step(variable, 1, null, tokens.accept("?"));
    } else if (tokens.accept("*")) {
      return new Query.Step(variable, 0, null, tokens.accept("?"));
    } else if (tokens.accept("?")) {
      return new Query.Step(variable, 0, 1L, false);
    } else if (!tokens.accept("{")) {
      return new Query.Step(variable, 1, 1L, false);
    }
    long min = tokens.at(",") ? 0 : tokens.integer();
    Long max = min;
    if (tokens.accept(",")) {
      max = tokens.at("}") ? null : tokens.integer();
    }
    tokens.expect("}");
    return new Query.Step(variable, min, max, tokens.accept("?"));
  }

  private Query.Source plainSource() {
    Position position = tokens.position();
    countSources(1);
    if (tokens.at("(")) {
      Query query = parenthesized();
      Identifier alias = alias();
      return new Query.Derived(
          query, alias == null ? new Identifier(position, "SUBQUERY_" + sources, false) : alias);
    }
    Identifier name = tokens.identifier();
    if (tokens.at("-") || tokens.at(".")) {
      throw tokens.error(
          "A name without quotes cannot contain " + tokens.peek().describe() + ".",
          "Put the name in backticks, as in `my-topic`.");
    }
    Identifier alias = Objects.requireNonNullElse(alias(), name);
    List<NamedQuery> found = name.select(List.copyOf(named), NamedQuery::name);
    if (found.isEmpty()) {
      return new Query.Named(name, alias);
    }
    countSources(found.getFirst().sources());
    return new Query.Derived(found.getFirst().query(), alias);
  }

  private List<Query.Join> joins() {
    List<Query.Join> joins = new ArrayList<>();
    while (true) {
      Position position = tokens.position();
      if (tokens.at(",") || tokens.at("CROSS")) {
        throw tokens.error("Cross joins are not supported.", "Use JOIN with an ON condition.");
      }
      Optional<JoinType> type = tokens.accept(JoinType.values());
      boolean outer = tokens.accept("OUTER");
      if (type.isEmpty() && !outer && !tokens.at("JOIN")) {
        return List.copyOf(joins);
      }
      tokens.expect("JOIN");
      Query.Source source = source();
      Query.Within within = tokens.accept("WITHIN") ? within() : null;
      tokens.expect("ON");
      JoinType implied = outer ? JoinType.FULL : JoinType.INNER;
      joins.add(new Query.Join(position, type.orElse(implied), source, within, expression()));
    }
  }

  private Query.Within within() {
    boolean isPair = tokens.accept("(");
    long before = duration();
    long after = isPair && tokens.accept(",") ? duration() : before;
    if (isPair) {
      tokens.expect(")");
    }
    return new Query.Within(before, after, gracePeriod());
  }

  private Query.WindowClause window() {
    Position position = tokens.next().position();
    if (!tokens.peek(1).is("(")) {
      tokens.identifier(); // A window can have a name, which nothing refers to.
    }
    Window.Type type = tokens.expect(Window.Type.values());
    tokens.expect("(");
    if (type != Window.Type.SESSION) {
      tokens.expect("SIZE");
    }
    long size = duration();
    long advance = size;
    if (type == Window.Type.HOPPING) {
      tokens.expect(",", "ADVANCE", "BY");
      advance = duration();
    }
    Long retention = tokens.accept(",", "RETENTION") ? duration() : null;
    Long grace = tokens.accept(",", "GRACE", "PERIOD") ? duration() : null;
    tokens.expect(")");
    return new Query.WindowClause(position, type, size, advance, retention, grace);
  }

  /** Parses a length of time, such as {@code 5 MINUTES}, and returns it in milliseconds. */
  long duration() {
    Position position = tokens.position();
    long amount = tokens.integer();
    for (TimeUnit unit : UNITS) {
      String plural = unit.name();
      if (tokens.accept(plural) || tokens.accept(plural.substring(0, plural.length() - 1))) {
        if (unit.toMillis(amount) > MAX_DURATION_MS) {
          throw new SqlException(position, "The duration is too long.", "Use at most 36500 DAYS.");
        }
        return unit.toMillis(amount);
      }
    }
    throw tokens.unexpected(UNITS.stream().map(TimeUnit::name).toList());
  }

  /** Parses the expressions of GROUP BY or PARTITION BY, which can be a list in parentheses. */
  private List<Expression> keys() {
    return atParenthesizedList()
        ? tokens.list("(", this::expression, ")")
        : tokens.list(this::expression);
  }

  private boolean atParenthesizedList() {
    int open = tokens.at("(") ? 1 : 0;
    for (int ahead = 1; open > 0 && tokens.peek(ahead).kind() != Token.Kind.END; ahead++) {
      Token token = tokens.peek(ahead);
      if (open == 1 && token.is(",")) {
        return true;
      }
      open += token.is("(") || token.is("[") ? 1 : token.is(")") || token.is("]") ? -1 : 0;
    }
    return false;
  }

  private Query.Order order() {
    Expression expression = expression();
    boolean descending = !tokens.accept("ASC") && tokens.accept("DESC");
    boolean nullsFirst = !tokens.accept("NULLS", "LAST") && tokens.accept("NULLS", "FIRST");
    return new Query.Order(expression, descending, nullsFirst);
  }
}
