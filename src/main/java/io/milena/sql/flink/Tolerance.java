package io.milena.sql.flink;

import java.io.Serializable;
import java.time.Duration;

/**
 * The losses of input that a job may continue after.
 *
 * @param isTotal whether the user has chosen to skip whatever cannot be processed
 * @param acceptsDowntime whether the user has accepted what was lost before this job started
 * @param downtime the age of the checkpoint from which the job resumes, or zero
 */
public record Tolerance(boolean isTotal, boolean acceptsDowntime, Duration downtime)
    implements Serializable {
  /** Returns the tolerance of a job that has no checkpoints. */
  public static Tolerance of(boolean isTotal) {
    return new Tolerance(isTotal, false, Duration.ZERO);
  }
}
