package io.milena.sql.recovery;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.common.files.AtomicFileWriter;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.StatementException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The directory of one run of a persistent query, which corresponds to one Flink job.
 *
 * <p>A job may commit transactions only while its directory has a lease. The server revokes the
 * lease before it selects the checkpoint for the next run, so a job that it cannot reach is fenced.
 * For a job on a remote cluster, the directory also carries the credentials and the progress.
 */
public record RunDirectory(Path path) {

  private static final String LEASE = "lease";
  private static final String ACCESS = "access.json";
  private static final JsonMapper JSON = new JsonMapper();

  /**
   * The means by which a remote job reaches the nodes.
   *
   * @param settings the settings of its clients, which contain no secret
   * @param token the current token of the query's owner, or null if the nodes require none
   */
  public record Access(Map<String, String> settings, Credentials.@Nullable Token token) {}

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
          "Flink cannot see the file %s. Either the SQL server has replaced this job, or the directory is not shared: mount it at the same path on all of Flink's machines, and run Flink as the same user as the SQL server."
              .formatted(path.resolve(LEASE)));
    }
  }

  /** Durably fences the job, and deletes its credentials. */
  public void revokeLease() throws IOException {
    Files.deleteIfExists(path.resolve(ACCESS));
    Files.deleteIfExists(path.resolve(LEASE));
    AtomicFileWriter.syncDirectory(path);
  }

  /** Replaces the credentials, in a file that only its owner can read. */
  public void writeAccess(Access access) throws IOException {
    AtomicFileWriter.writeSecret(path.resolve(ACCESS), JSON.writeValueAsString(access));
  }

  /** Returns the current credentials, if the job may continue. */
  public Access readAccess() {
    requireLease();
    try {
      return JSON.readValue(Files.readAllBytes(path.resolve(ACCESS)), Access.class);
    } catch (IOException failure) {
      throw new StatementException(
          "Flink cannot read %s. Run Flink as the same user as the SQL server."
              .formatted(path.resolve(ACCESS)),
          failure);
    }
  }

  /** Replaces the report of one TaskManager. */
  public void writeReport(String reporter, JobReport report) throws IOException {
    AtomicFileWriter.writeWithoutSync(
        path.resolve("report-" + reporter + ".json"), JSON.writeValueAsString(report));
  }

  /** Returns the sum of the reports of all TaskManagers. */
  public JobReport readReports() {
    List<JobReport> reports = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(path, "report-*.json")) {
      for (Path file : files) {
        reports.add(JSON.readValue(Files.readAllBytes(file), JobReport.class));
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return reports.stream().reduce(JobReport.NONE, JobReport::plus);
  }
}
