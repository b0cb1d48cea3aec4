package io.milena.sql.plan;

/**
 * The rules by which a statement is translated. A persistent query keeps the version with which it
 * was created, because its checkpoints and the layout of its records depend on it.
 */
public enum PlanVersion {
  /** The rules of release 0.2.0. */
  V0,

  /**
   * Forwards absent keys and values, applies the stream time to joins and EMIT FINAL, has exact
   * sums, counts NULL groups, and has ksqlDB's columns after PARTITION BY and joins.
   */
  V1;

  /** The version of new queries. */
  public static final PlanVersion LATEST = V1;
}
