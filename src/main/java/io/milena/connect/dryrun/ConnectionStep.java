package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Severity.SKIPPED;
import static io.milena.connect.pipeline.Finding.Step.CONNECTION;

import io.milena.connect.copy.Databases;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.search.SearchSinkConnector;
import java.net.URL;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/**
 * Step 4: connects and authenticates to the external system. Many connectors do so during
 * validation, and attribute any failure to the host setting. JDBC connectors do not, so this step
 * connects for them.
 */
final class ConnectionStep {

  private static final String URL = "connection.url";
  private static final Pattern DENIED =
      Pattern.compile("(?i)access denied|authentication failed|login failed|invalid credentials");
  private static final Pattern UNREACHED =
      Pattern.compile(
          "(?i)(unable|failed) to connect|could not connect|connection.* (refused|failed)|while"
              + " validating connector config");
  private static final Pattern CONNECTION_SETTINGS =
      Pattern.compile(
          "(database|connection)\\.(hostname|port|user|username|password|dbname|ur[il]|api\\.key)|mongodb\\.(connection\\.string|user|password)");

  private final PipelineDryRun dryRun;

  ConnectionStep(PipelineDryRun dryRun) {
    this.dryRun = dryRun;
  }

  static boolean isConnectionError(String problem) {
    return DENIED.matcher(problem).find() || UNREACHED.matcher(problem).find();
  }

  static boolean isConnectionSetting(String setting) {
    return CONNECTION_SETTINGS.matcher(setting).matches();
  }

  /** Reports a connection or authentication failure at the setting that is most likely wrong. */
  static void reportFailure(PipelineDryRun dryRun, String culprit, String problem) {
    String message =
        Causes.summary(
            problem.replaceAll("\\s+", " ").replaceFirst("^Error [^:]*validat[^:]*: ", ""));
    if (DENIED.matcher(problem).find()) {
      String secret =
          dryRun.pipeline.settings().keySet().stream()
              .filter(Pipeline::isSecret)
              .findFirst()
              .orElse(culprit);
      dryRun.fault(
          CONNECTION,
          secret,
          "%s: check the user and %s"
              .formatted(message, secret.equals(culprit) ? "the password" : secret));
    } else if (problem.matches("(?s).*MySQL version \\S*MariaDB.*")) {
      dryRun.fault(
          CONNECTION,
          Pipeline.CONNECTOR,
          "the server is MariaDB, which has its own connector since Debezium 2.7: set"
              + " connector.class = io.debezium.connector.mariadb.MariaDbConnector and run"
              + " 'bin/milena connect install debezium-mariadb'");
    } else if (problem.contains("PKIX path building failed")) {
      dryRun.fault(
          CONNECTION,
          culprit,
          "the worker does not trust the certificate of the external system: specify its CA"
              + " certificate in "
              + (dryRun.connector() instanceof SearchSinkConnector
                  ? "connection.ca.file"
                  : "the connector's trust store"));
    } else {
      dryRun.fault(
          CONNECTION,
          culprit,
          message + ": check the address and the database, and that the worker can reach them");
    }
  }

  void run() throws InterruptedException {
    if (dryRun.hasFault(CONNECTION)) {
      return;
    }
    if (dryRun.isFaulty(ConnectionStep::isConnectionSetting)) {
      dryRun.add(CONNECTION, SKIPPED, "", "a setting that this step needs is invalid");
    } else if (dryRun.setting(URL).startsWith("jdbc:")) {
      try {
        if (!dryRun.inConnector(this::connectByJdbc)) {
          dryRun.fault(
              CONNECTION,
              URL,
              "no driver accepts this connection.url: add one with 'bin/milena connect install jdbc"
                  + " --with GROUP:ARTIFACT:VERSION'");
        }
      } catch (ExecutionException failure) {
        reportFailure(dryRun, URL, Causes.summary(failure));
      }
    } else if (!dryRun.isDebeziumSource() && !(dryRun.connector() instanceof SearchSinkConnector)) {
      dryRun.add(
          CONNECTION,
          SKIPPED,
          "",
          "checked only to the extent that this connector's own validation does");
    } else if (dryRun.hasFault(Finding.Step.VALUES)) {
      dryRun.add(CONNECTION, SKIPPED, "", "not fully checked, because some values are invalid");
    } else if (dryRun.isDebeziumSource()) {
      ChangeLogCheck.run(dryRun);
      AddedTablesCheck.run(dryRun);
    }
  }

  /** Connects through JDBC, and returns false if no driver accepts the URL. */
  private boolean connectByJdbc() throws SQLException {
    Optional<java.sql.Connection> connection = Databases.ofSink(dryRun.settings, dryRun.loader());
    if (connection.isPresent()) {
      connection.get().close();
    }
    return connection.isPresent();
  }
}
