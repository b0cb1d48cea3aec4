package io.milena.sql.plan;

/**
 * The rules by which a query is translated. A persistent query keeps the version with which it was
 * created, because its checkpoints and the columns of its topic depend on it.
 */
public enum PlanVersion {
  /**
   * Times have milliseconds, an error makes its value NULL, a sum of INTEGER values is an INTEGER,
   * collecting functions keep 1000 values, and a continuous query drops the group NULL.
   */
  V2,

  /** A table cannot store the group NULL, whose updates are dead letters. */
  V3,
  V4;

  /** The version of new queries. */
  public static final PlanVersion LATEST = V4;
}
