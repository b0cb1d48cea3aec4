package io.milena.sql.syntax;

import io.milena.sql.model.Position;
import io.milena.sql.model.Window;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A SELECT. A clause that is absent is null or an empty list. */
public record Query(
    Position position,
    boolean distinct,
    List<Item> select,
    Source from,
    List<Join> joins,
    @Nullable WindowClause window,
    @Nullable Expression where,
    List<Expression> groupBy,
    List<Expression> partitionBy,
    @Nullable Expression having,
    List<Order> orderBy,
    Emit emit,
    @Nullable Long limit) {

  /** Returns {@code SELECT * FROM source}. */
  static Query of(Position position, Source source) {
    return new Query(
        position,
        false,
        List.of(new AllColumns(position, null)),
        source,
        List.of(),
        null,
        null,
        List.of(),
        List.of(),
        null,
        List.of(),
        Emit.NONE,
        null);
  }

  /** Returns a copy with the clauses that can also follow UNION ALL. */
  Query endedBy(List<Order> order, Emit emission, @Nullable Long rows) {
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
        order,
        emission,
        rows);
  }

  /** The EMIT clause. */
  public enum Emit {
    NONE,
    CHANGES,
    FINAL
  }

  /** An item of the select list. */
  public sealed interface Item {}

  /** {@code *} or {@code source.*}. */
  public record AllColumns(Position position, @Nullable Identifier source) implements Item {}

  /** {@code struct->*}. */
  public record AllFields(Expression struct) implements Item {}

  /** {@code expression [AS alias]}. */
  public record Single(Expression expression, @Nullable Identifier alias) implements Item {}

  /** An input of a query. */
  public sealed interface Source {
    /** Returns the name that qualifies the columns of this input. */
    Identifier alias();
  }

  /** A stream, a table or a topic. Without an explicit alias, the alias is its name. */
  public record Named(Identifier name, Identifier alias) implements Source {}

  /** A subquery in FROM or JOIN. */
  public record Derived(Query query, Identifier alias) implements Source {}

  /** The rows of several queries, which UNION ALL combines. */
  public record Union(List<Query> branches, Identifier alias) implements Source {}

  /**
   * A source with MATCH_RECOGNIZE, which has a row for each match of a pattern.
   *
   * @param skipTo the variable of {@link Skip#TO_FIRST} and {@link Skip#TO_LAST}
   * @param withinMs the time within which a match must be complete
   * @param conditions the conditions of DEFINE, each with its variable as the alias
   */
  public record Match(
      Position position,
      Source input,
      List<Expression> partitionBy,
      Expression orderBy,
      List<Single> measures,
      Skip skip,
      @Nullable Identifier skipTo,
      List<Step> pattern,
      @Nullable Long withinMs,
      @Nullable Long graceMs,
      List<Single> conditions,
      Identifier alias)
      implements Source {}

  /** The rows at which the search continues after a match. */
  public enum Skip {
    PAST_LAST_ROW,
    TO_NEXT_ROW,
    TO_FIRST,
    TO_LAST
  }

  /**
   * A variable of a pattern, and how many consecutive rows it matches.
   *
   * @param max the most rows, or null for any number
   * @param isReluctant whether it matches as few rows as possible
   */
  public record Step(Identifier variable, long min, @Nullable Long max, boolean isReluctant) {}

  /** A JOIN clause. */
  public record Join(
      Position position, JoinType type, Source source, @Nullable Within within, Expression on) {}

  /** The kinds of joins. */
  public enum JoinType {
    INNER,
    LEFT,
    RIGHT,
    FULL
  }

  /**
   * The WITHIN clause of a join of two streams.
   *
   * @param beforeMs how much older than the left record the right record can be
   * @param afterMs how much newer than the left record the right record can be
   */
  public record Within(long beforeMs, long afterMs, @Nullable Long graceMs) {}

  /**
   * The WINDOW clause.
   *
   * @param sizeMs the length of a window, or the inactivity gap of a session
   * @param advanceMs the distance between the starts of hopping windows, otherwise {@code sizeMs}
   */
  public record WindowClause(
      Position position,
      Window.Type type,
      long sizeMs,
      long advanceMs,
      @Nullable Long retentionMs,
      @Nullable Long graceMs) {}

  /** An item of ORDER BY. */
  public record Order(Expression expression, boolean descending, boolean nullsFirst) {}
}
