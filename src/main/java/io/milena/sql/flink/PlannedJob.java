package io.milena.sql.flink;

import io.milena.sql.recovery.Location;
import org.apache.flink.runtime.jobgraph.JobGraph;
import org.apache.flink.runtime.jobgraph.SavepointRestoreSettings;

/** A job that is ready to be submitted. Planning has no side effects, so it can be discarded. */
public record PlannedJob(JobGraph graph, JobContext context) {

  /** Makes the job begin with the state of a checkpoint or a savepoint. */
  public void resumeFrom(Location checkpoint) {
    graph.setSavepointRestoreSettings(SavepointRestoreSettings.forPath(checkpoint.url()));
  }

  /** Returns the most tasks that a stage has, which is the number of slots that the job needs. */
  public int parallelism() {
    return Math.max(1, graph.getMaximumParallelism());
  }
}
