package io.milena.sql.flink;

import io.milena.sql.plan.Translation;
import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.util.Optional;

/**
 * A Flink cluster that runs persistent queries. Its methods throw {@link
 * io.milena.sql.kafka.StatementException} if it rejects a job or is unreachable.
 */
public interface JobHost {

  /**
   * One run of a persistent query.
   *
   * @param owner the user whose permissions it has, or an empty string for the operator
   */
  record Run(String owner, RunDirectory directory) {}

  /** Plans a job for this cluster, without side effects. */
  PlannedJob plan(
      Translation translation, JobContext context, Offsets offsets, RunSettings runSettings);

  /** Submits a job whose directory has a lease. */
  RunningJob submit(PlannedJob job, Run run) throws IOException;

  /**
   * Returns the job of a run if it is still running, which it can be after a crash of the server.
   */
  Optional<RunningJob> find(Run run);
}
