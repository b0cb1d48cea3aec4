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
