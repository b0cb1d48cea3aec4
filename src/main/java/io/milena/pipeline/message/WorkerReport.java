package io.milena.pipeline.message;

import java.time.Duration;
import java.util.List;

/**
 * What a worker says every {@link #INTERVAL}: all pipelines of its group, with rates and causes for
 * the parts that it runs itself.
 *
 * @param worker its id, HOST:PORT of its REST API
 * @param leaving whether this is its last word
 * @param connectors simple names of the classes that it has
 */
public record WorkerReport(
    String worker,
    boolean standalone,
    boolean leaving,
    List<String> connectors,
    List<PipelineStatus> pipelines) {

  /** Between two reports of a worker. */
  public static final Duration INTERVAL = Duration.ofSeconds(2);

  /** A worker that has said nothing for so long counts as gone. */
  public static final Duration LIFETIME = Duration.ofSeconds(10);
}
