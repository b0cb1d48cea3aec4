package io.milena.sql.recovery;

import static java.util.Objects.requireNonNull;

import io.milena.common.files.AtomicFileWriter;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The directory of one run of a persistent query, which corresponds to one Flink job.
 *
 * <p>A job may commit transactions only while its directory has a lease. The server revokes the
 * lease before it selects the checkpoint for the next run, so a job that ignores its cancellation
 * is fenced.
 */
public record RunDirectory(Path path) {

  private static final String LEASE = "lease";

  /** Returns the directory of the query, which contains all of its runs. */
  public Path query() {
    return requireNonNull(path.getParent());
  }

  /** Creates the directory and its lease. */
  public void grantLease() throws IOException {
    Files.createDirectories(path);
    AtomicFileWriter.write(path.resolve(LEASE), "");
    AtomicFileWriter.syncDirectory(query());
  }

  public boolean hasLease() {
    return Files.exists(path.resolve(LEASE));
  }

  /**
   * Checks that the job of this run may continue.
   *
   * @throws StatementException otherwise
   */
  public void requireLease() {
    if (!hasLease()) {
      throw new StatementException(
          "The SQL server has replaced this job: the file %s no longer exists."
              .formatted(path.resolve(LEASE)));
    }
  }

  /** Durably fences the job. */
  public void revokeLease() throws IOException {
    Files.deleteIfExists(path.resolve(LEASE));
    AtomicFileWriter.syncDirectory(path);
  }
}
