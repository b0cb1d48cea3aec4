package io.milena.connect.dryrun;

import static io.milena.pipeline.Finding.Severity.SKIPPED;
import static io.milena.pipeline.Finding.Step.LOGIN;

import io.milena.connect.search.SearchSinkConnector;
import io.milena.pipeline.Causes;
import io.milena.pipeline.Finding;
import io.milena.pipeline.Pipeline;
import java.net.URL;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.regex.Pattern;

/**
 * Step 4: the login to the other system. Many connectors try it when they validate, and blame the
 * host for whatever goes wrong; for those of JDBC, which do not, it is tried here.
 */
final class LoginStep {

  private static final String URL = "connection.url";
  private static final Pattern DENIED =
      Pattern.compile("(?i)access denied|authentication failed|login failed|invalid credentials");
  private static final Pattern UNREACHED =
      Pattern.compile(
          "(?i)(unable|failed) to connect|could not connect|connection.* (refused|failed)|while"
              + " validating connector config");
  private static final Pattern FOR_LOGIN =
      Pattern.compile(
          "(database|connection)\\.(hostname|port|user|username|password|dbname|ur[il]|api\\.key)|mongodb\\.(connection\\.string|user|password)");

  private final Trial trial;

  LoginStep(Trial trial) {
    this.trial = trial;
  }

  static boolean isAboutLogin(String complaint) {
    return DENIED.matcher(complaint).find() || UNREACHED.matcher(complaint).find();
  }

  static boolean isForLogin(String setting) {
    return FOR_LOGIN.matcher(setting).matches();
  }

  /** Notes a failed login, at the setting that is most likely wrong. */
  static void refused(Trial trial, String blamed, String complaint) {
    String said =
        Causes.sentence(
            complaint.replaceAll("\\s+", " ").replaceFirst("^Error [^:]*validat[^:]*: ", ""));
    if (DENIED.matcher(complaint).find()) {
      String secret =
          trial.pipeline.settings().keySet().stream()
              .filter(Pipeline::isSecret)
              .findFirst()
              .orElse(blamed);
      trial.fault(
          LOGIN,
          secret,
          "%s: check the user and %s"
              .formatted(said, secret.equals(blamed) ? "the password" : secret));
    } else if (complaint.matches("(?s).*MySQL version \\S*MariaDB.*")) {
      trial.fault(
          LOGIN,
          Pipeline.CONNECTOR,
          "the server is MariaDB, which has its own connector since Debezium 2.7: set"
              + " connector.class = io.debezium.connector.mariadb.MariaDbConnector and run"
              + " 'bin/milena connect install debezium-mariadb'");
    } else if (complaint.contains("PKIX path building failed")) {
      trial.fault(
          LOGIN,
          blamed,
          "the worker does not trust the certificate of the other system: name its authority in "
              + (trial.connector() instanceof SearchSinkConnector
                  ? "connection.ca.file"
                  : "the connector's trust store"));
    } else {
      trial.fault(
          LOGIN,
          blamed,
          said + ": check the address and the database, and that the worker can reach them");
    }
  }

  void run() throws InterruptedException {
    if (trial.hasFault(LOGIN)) {
      return;
    }
    if (trial.isFaulty(LoginStep::isForLogin)) {
      trial.add(LOGIN, SKIPPED, "", "a setting that it takes is wrong");
    } else if (trial.setting(URL).startsWith("jdbc:")) {
      try {
        if (!trial.inConnector(this::logInByJdbc)) {
          trial.fault(
              LOGIN,
              URL,
              "no driver takes this connection.url: 'bin/milena connect install jdbc --with"
                  + " GROUP:ARTIFACT:VERSION' adds one");
        }
      } catch (ExecutionException failure) {
        refused(trial, URL, Causes.sentence(failure));
      }
    } else if (!trial.isDebeziumSource() && !(trial.connector() instanceof SearchSinkConnector)) {
      trial.add(
          LOGIN, SKIPPED, "", "tried only as far as this connector does when it checks its values");
    } else if (trial.hasFault(Finding.Step.VALUES)) {
      trial.add(LOGIN, SKIPPED, "", "nothing is known against it, but values are wrong");
    } else if (trial.isDebeziumSource()) {
      ChangeLogCheck.run(trial);
      AddedTablesCheck.run(trial);
    }
  }

  /** Whether there is a driver. */
  private boolean logInByJdbc() throws SQLException {
    Optional<java.sql.Connection> connection =
        Jdbc.connect(trial, trial.setting(URL), "connection.");
    if (connection.isPresent()) {
      connection.get().close();
    }
    return connection.isPresent();
  }
}
