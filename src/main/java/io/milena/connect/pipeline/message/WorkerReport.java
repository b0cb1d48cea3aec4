package io.milena.connect.pipeline.message;

import java.time.Duration;
import java.util.List;

/**
 * The report that a worker publishes every {@link #INTERVAL}. It lists all pipelines of the group,
 * with rates and errors for the connectors and tasks that this worker runs.
 *
 * @param worker the worker ID, which is the HOST:PORT of its REST API
 * @param leaving whether this is the worker's last report before it stops
 * @param connectors the simple names of the installed connector classes
 */
public record WorkerReport(
    String worker,
    boolean standalone,
    boolean leaving,
    List<String> connectors,
    List<PipelineStatus> pipelines) {

  /** The interval between a worker's reports. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A worker that has not reported for this long is considered dead. */
  public static final Duration LIFETIME = Duration.ofSeconds(10);
}
