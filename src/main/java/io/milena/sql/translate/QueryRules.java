package io.milena.sql.translate;

import io.milena.sql.model.Position;
import io.milena.sql.model.SqlException;
import io.milena.sql.plan.Mode;
import io.milena.sql.plan.PlanVersion;
import io.milena.sql.syntax.Expression;
import io.milena.sql.syntax.Query;

/** Rejects the combinations of clauses that have no meaningful result. */
final class QueryRules {
  private QueryRules() {}

  static void check(Query query, Plan plan, boolean aggregates, boolean isOutermost) {
    Mode mode = plan.mode();
    Position start = query.position();
    Query.WindowClause window = query.window();
    Expression having = query.having();
    if (window != null) {
      Windows.validate(window);
      require(aggregates, window.position(), "A window needs an aggregation.", "Add GROUP BY.");
    }
    if (having != null) {
      require(aggregates, having.position(), "HAVING needs an aggregation.", "Use WHERE.");
    }
    require(
        query.partitionBy().isEmpty() || !aggregates,
        start,
        "PARTITION BY cannot be combined with an aggregation.",
        "Remove it. The key of the result is its GROUP BY.");
    require(
        query.emit() != Query.Emit.FINAL || window != null,
        start,
        "EMIT FINAL needs a window.",
        "Add a WINDOW clause, or use EMIT CHANGES.");
    if (window != null && query.emit() == Query.Emit.FINAL && plan.version() != PlanVersion.V2) {
      require(
          window.graceMs() != null,
          window.position(),
          "EMIT FINAL needs to know how long to wait for records that are out of order.",
          "Add a clause such as GRACE PERIOD 1 MINUTE to the window.");
    }
    if (mode == Mode.ONE_SHOT) {
      require(
          query.emit() == Query.Emit.NONE,
          start,
          "A subquery of a one-shot query cannot have EMIT.",
          "Move EMIT CHANGES to the end of the statement.");
    } else {
      checkContinuous(query, mode == Mode.PUSH && isOutermost);
    }
  }

  private static void checkContinuous(Query query, boolean returnsRows) {
    if (!query.orderBy().isEmpty()) {
      throw new SqlException(
          query.orderBy().getFirst().expression().position(),
          "A query that never ends cannot be sorted.",
          "Use a SELECT without EMIT CHANGES, or TOPK.");
    }
    require(
        !query.distinct(),
        query.position(),
        "A continuous query cannot have DISTINCT.",
        "Use GROUP BY with HAVING COUNT(*) = 1.");
    require(
        query.limit() == null || returnsRows,
        query.position(),
        "Only the outermost SELECT of a push query can have a LIMIT.",
        "Remove the LIMIT.");
  }

  /** Checks the clauses that depend on whether the input is a stream or a table. */
  static void check(Query query, Mode mode, Relation input) {
    if (mode == Mode.ONE_SHOT || !input.isTable()) {
      return;
    }
    Query.WindowClause window = query.window();
    require(
        window == null,
        window == null ? query.position() : window.position(),
        "The rows of a table cannot be assigned to windows.",
        "Declare its topic as a stream.");
    require(
        query.partitionBy().isEmpty(),
        query.position(),
        "PARTITION BY cannot change the key of a table.",
        "Use GROUP BY, or declare its topic as a stream.");
  }

  private static void require(boolean isMet, Position position, String problem, String suggestion) {
    if (!isMet) {
      throw new SqlException(position, problem, suggestion);
    }
  }
}
