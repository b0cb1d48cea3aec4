package io.milena.sql.plan;

import java.util.Set;

/**
 * Where the job of a persistent query runs. Its results and its checkpoints do not depend on this.
 *
 * @param isOnCluster whether it runs on a Flink cluster, as opposed to the server's process
 * @param parallelism the most tasks that a stage has
 */
public record Placement(boolean isOnCluster, int parallelism) {

  public static final String ENGINE = "engine";
  public static final String PARALLELISM = "parallelism";

  /** The session properties that select a placement. */
  public static final Set<String> PROPERTIES = Set.of(ENGINE, PARALLELISM);

  /** The number of key groups that Flink gives the state of a query, which can never change. */
  public static final int PARALLELISM_MAX = 128;

  /** Returns the value of the property {@link #ENGINE}. */
  public String engine() {
    return isOnCluster ? "cluster" : "embedded";
  }
}
