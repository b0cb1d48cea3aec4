package io.milena.sql.flink;

/**
 * The persistent queries that compute the tables which a job looks up. Implementations are
 * thread-safe.
 */
public interface TableWriters {

  /**
   * Returns whether a lookup must wait for a query that writes the topic. This method does not
   * block.
   */
  boolean mustAwait(String topic);

  /**
   * Waits until the topic reflects all input that was committed before this call.
   *
   * @throws io.milena.sql.kafka.StatementException if a query makes no progress
   */
  void await(String topic) throws InterruptedException;
}
