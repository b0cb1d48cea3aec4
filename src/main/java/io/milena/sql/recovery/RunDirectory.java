package io.milena.sql.recovery;

import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.io.Serializable;

/**
 * The directory of one run of a persistent query, which corresponds to one Flink job.
 *
 * <p>A job may commit transactions only while its directory has a lease. A later run revokes the
 * lease before it selects its checkpoint, so a job that ignores its cancellation is fenced, and so
 * is the job of a server that has been replaced.
 */
public record RunDirectory(Location path) implements Serializable {

  /** Returns the directory of the query, which contains all of its runs. */
  public Location query() {
    return path.parent();
  }

  private Location lease() {
    return path.resolve("lease");
  }

  /** Creates the directory and its lease. */
  void grantLease() throws IOException {
    lease().write("");
  }

  public boolean hasLease() throws IOException {
    return lease().exists();
  }

  /**
   * Checks that the job of this run may continue.
   *
   * @throws StatementException otherwise
   */
  public void requireLease() throws IOException {
    if (!hasLease()) {
      throw new StatementException(
          "The SQL server has replaced this job: the file %s no longer exists.".formatted(lease()));
    }
  }

  /** Durably fences the job. */
  public void revokeLease() throws IOException {
    lease().delete();
  }
}
