package io.milena.sql.flink;

import io.milena.sql.kafka.Credentials;
import java.util.Map;
import java.util.function.Supplier;

/** A Flink cluster that runs persistent queries. Implementations are thread-safe. */
public interface FlinkCluster {

  /**
   * Returns the parallelism that a job can have now.
   *
   * @param wanted the parallelism that the user has set, or else the partitions of the sources
   * @param held the slots that the query has already
   */
  int parallelism(int wanted, boolean isExplicit, int held);

  /** Adapts a job to this cluster before it is planned, and returns further settings for Flink. */
  Map<String, String> prepare(JobContext job);

  /**
   * Submits a job with checkpoints.
   *
   * @param tokens supplies a delegation token of the query's owner
   */
  RunningJob submitPersistent(PlannedJob job, Supplier<Credentials.Token> tokens);
}
