package io.milena.sql.flink;

import io.milena.sql.kafka.Cluster;
import io.milena.sql.kafka.Credentials;
import io.milena.sql.kafka.RegistrySchemas;
import io.milena.sql.kafka.SkippedRecords;
import io.milena.sql.kafka.StatementException;
import io.milena.sql.kafka.TableCache;
import io.milena.sql.recovery.JobReport;
import io.milena.sql.recovery.RunDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.CommonClientConfigs;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link JobContext} of a job in one TaskManager of a remote cluster. It communicates with
 * the server only through the run's directory, so the server needs no port that Flink can reach.
 */
final class RemoteContext implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RemoteContext.class);
  private static final Duration REPORT_INTERVAL = Duration.ofMillis(250);

  /** The tables of one job can take this fraction of the heap, which it shares with other jobs. */
  private static final int TABLES_HEAP_DIVISOR = 4;

  private final RunDirectory run;
  private final Runnable onFenced;
  private final Cluster cluster;
  private final TableCache tables =
      new TableCache(Runtime.getRuntime().maxMemory() / TABLES_HEAP_DIVISOR);
  private final JobContext context;
  private final String reporter = UUID.randomUUID().toString();

  /** The refresh of a table can block, and must not delay the check of the lease. */
  private final ScheduledExecutorService timers =
      Executors.newScheduledThreadPool(
          2, Thread.ofPlatform().name("milena-sql-job").daemon().factory());

  private JobReport reported = JobReport.NONE;

  /** Creates the clients. {@code onFenced} must close this object. */
  RemoteContext(RunDirectory run, Runnable onFenced) {
    this.run = run;
    this.onFenced = onFenced;
    Map<String, String> settings = run.readAccess().settings();
    this.cluster =
        new Cluster(
            settings,
            new RegistrySchemas(
                settings.getOrDefault(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, ""),
                () -> Credentials.privateClient(currentSettings(run))));
    this.context = new JobContext(cluster, tables, new SkippedRecords(cluster.deadLetters(), true));
    long intervalMs = REPORT_INTERVAL.toMillis();
    timers.scheduleWithFixedDelay(this::check, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
    timers.scheduleWithFixedDelay(this::maintain, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
  }

  private static Map<String, String> currentSettings(RunDirectory run) {
    RunDirectory.Access access = run.readAccess();
    return access.token() == null
        ? access.settings()
        : Credentials.withToken(access.settings(), access.token());
  }

  JobContext context() {
    return context;
  }

  private void check() {
    try {
      run.requireLease();
      report();
    } catch (StatementException fenced) {
      context.progress().fence(fenced);
      onFenced.run();
    }
  }

  private synchronized void report() {
    JobReport report = context.report();
    try {
      if (!report.equals(reported)) {
        run.writeReport(reporter, report);
        reported = report;
      }
    } catch (IOException failure) {
      LOG.debug("Cannot report the progress in {}", run.path(), failure);
    }
  }

  private void maintain() {
    try {
      tables.maintain();
    } catch (RuntimeException failure) {
      LOG.debug("Cannot refresh a table. Its next lookup tries again.", failure);
    }
  }

  @Override
  public void close() {
    timers.shutdown();
    report();
    tables.close();
    cluster.close();
  }
}
