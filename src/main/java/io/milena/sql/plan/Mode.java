package io.milena.sql.plan;

/** The ways to run a query. */
public enum Mode {
  /** Reads the records that exist, in Flink's batch mode, and returns the final rows. */
  ONE_SHOT,
  /** Returns rows and their updates to a client until the query is canceled. */
  PUSH,
  /** Writes rows and their updates to a topic. */
  PERSISTENT
}
