package io.milena.connect.dryrun;

import static io.milena.pipeline.Finding.Step.LOGIN;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.pipeline.Causes;
import io.milena.pipeline.Finding.Severity;
import io.milena.pipeline.KnownConnector;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/**
 * Part of step 4: whether a database will tell Debezium of its changes. As installed, most do not,
 * and neither the login nor a snapshot shows that.
 */
final class ChangeLogCheck {

  /** What is said unless {@code holds}, an expression of SQL, is true. */
  private record Condition(String holds, Severity severity, String text) {}

  private static final List<Condition> POSTGRES =
      List.of(
          new Condition(
              "current_setting('wal_level') = 'logical'",
              Severity.FAULT,
              "PostgreSQL does not log changes of rows: ALTER SYSTEM SET wal_level = logical, and"
                  + " restart it"),
          // Hosted databases give this right by roles of their own.
          new Condition(
              "(SELECT rolreplication OR rolsuper FROM pg_roles WHERE rolname = current_user)",
              Severity.WARNING,
              "the user seems to lack the right to read changes: ALTER ROLE ... REPLICATION"),
          new Condition(
              "has_database_privilege(current_database(), 'CREATE') OR EXISTS (SELECT FROM"
                  + " pg_publication)",
              Severity.WARNING,
              "the user cannot make a publication: make one, name it in publication.name and set"
                  + " publication.autocreate.mode = disabled"));

  private static final List<Condition> BINLOG =
      List.of(
          new Condition(
              "@@log_bin AND @@global.binlog_format = 'ROW' AND @@global.binlog_row_image = 'FULL'",
              Severity.FAULT,
              "the server does not log changes of rows: start it with log_bin, binlog_format = ROW"
                  + " and binlog_row_image = FULL"),
          new Condition(
              "@@binlog_expire_logs_seconds NOT BETWEEN 1 AND 86400",
              Severity.WARNING,
              "the server keeps its binlog for a day at most, and a pipeline that stands longer"
                  + " must copy everything anew: raise binlog_expire_logs_seconds"));

  /** By the packages of Debezium's connectors, which are also the schemes of JDBC. */
  private static final Map<String, List<Condition>> CONDITIONS =
      Map.of("postgresql", POSTGRES, "mysql", BINLOG, "mariadb", BINLOG);

  private ChangeLogCheck() {}

  static void run(Trial trial) throws InterruptedException {
    String scheme = KnownConnector.simpleName(trial.connector().getClass().getPackageName());
    List<Condition> conditions = CONDITIONS.get(scheme);
    if (conditions == null || trial.setting("snapshot.mode").equals("initial_only")) {
      return;
    }
    // The password must not go by a connection that is less safe than the connector's own.
    if (trial.settings.keySet().stream()
        .anyMatch(setting -> setting.matches("(?i)driver\\..*|database\\..*(ssl|tls).*"))) {
      trial.add(
          LOGIN,
          Severity.NOTE,
          "",
          "with settings for TLS or the driver, it is not checked whether the database logs its"
              + " changes");
      return;
    }
    String port = trial.setting("database.port");
    String url =
        "jdbc:%s://%s%s/%s"
            .formatted(
                scheme,
                trial.setting("database.hostname"),
                port.isEmpty() ? "" : ":" + port,
                URLEncoder.encode(trial.setting("database.dbname"), UTF_8));
    try {
      trial
          .inConnector(() -> unmet(trial, url, conditions))
          .forEach(each -> trial.add(LOGIN, each.severity, "database.hostname", each.text));
    } catch (ExecutionException failure) {
      trial.add(
          LOGIN,
          Severity.NOTE,
          "",
          "it is not known whether the database logs its changes: " + Causes.sentence(failure));
    }
  }

  private static List<Condition> unmet(Trial trial, String url, List<Condition> conditions)
      throws SQLException {
    List<Condition> unmet = new ArrayList<>();
    try (Connection connection =
            Jdbc.connect(trial, url, "database.")
                .orElseThrow(() -> new SQLException("no driver takes " + url));
        Statement statement = connection.createStatement()) {
      for (Condition condition : conditions) {
        try (ResultSet row = statement.executeQuery("SELECT " + condition.holds)) {
          if (row.next() && !row.getBoolean(1)) {
            unmet.add(condition);
          }
        }
      }
    }
    return unmet;
  }
}
