package io.milena.connect.dryrun;

import static io.milena.connect.pipeline.Finding.Step.CONNECTION;

import io.milena.connect.copy.Databases;
import io.milena.connect.copy.source.PostgresSlot;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.cdc.PostgresObjects;
import io.milena.connect.pipeline.cdc.PostgresRules;
import io.milena.connect.pipeline.cdc.Problem;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;

/**
 * Part of step 4: checks that a database logs the changes that Debezium needs. Most do not by
 * default, and neither connecting nor taking a snapshot reveals that.
 */
final class ChangeLogCheck {

  /** A finding that is reported unless the SQL expression {@code holds} is true. */
  private record Condition(String holds, Severity severity, String text) {}

  private static final List<Condition> POSTGRES =
      List.of(
          new Condition(
              "current_setting('wal_level') = 'logical'",
              Severity.ERROR,
              "PostgreSQL does not log row changes: run ALTER SYSTEM SET wal_level = logical, and"
                  + " restart it"),
          // Hosted databases grant this privilege through their own roles.
          new Condition(
              "(SELECT rolreplication OR rolsuper FROM pg_roles WHERE rolname = current_user)",
              Severity.WARNING,
              "the user seems to lack the privilege to read changes: run ALTER ROLE ..."
                  + " REPLICATION"),
          new Condition(
              "has_database_privilege(current_database(), 'CREATE') OR EXISTS (SELECT FROM"
                  + " pg_publication)",
              Severity.WARNING,
              "the user cannot create a publication: create one, specify it in publication.name and"
                  + " set publication.autocreate.mode = disabled"));

  private static final List<Condition> BINLOG =
      List.of(
          new Condition(
              "@@log_bin AND @@global.binlog_format = 'ROW' AND @@global.binlog_row_image = 'FULL'",
              Severity.ERROR,
              "the server does not log row changes: start it with log_bin, binlog_format = ROW and"
                  + " binlog_row_image = FULL"),
          new Condition(
              "@@binlog_expire_logs_seconds NOT BETWEEN 1 AND 86400",
              Severity.WARNING,
              "the server keeps its binlog for a day at most, so a pipeline that is down for longer"
                  + " must copy everything again: raise binlog_expire_logs_seconds"));

  /**
   * The conditions by the package name of the Debezium connector, which is also the JDBC scheme.
   */
  private static final Map<String, List<Condition>> CONDITIONS =
      Map.of("postgresql", POSTGRES, "mysql", BINLOG, "mariadb", BINLOG);

  private ChangeLogCheck() {}

  static void run(PipelineDryRun dryRun) throws InterruptedException {
    String scheme = KnownConnector.simpleName(dryRun.connector().getClass().getPackageName());
    List<Condition> conditions = CONDITIONS.get(scheme);
    if (conditions == null || dryRun.setting("snapshot.mode").equals("initial_only")) {
      return;
    }
    boolean isPostgres = scheme.equals("postgresql");
    try {
      dryRun
          .inConnector(() -> problems(dryRun, conditions, isPostgres))
          .forEach(each -> dryRun.add(CONNECTION, each.severity(), each.setting(), each.text()));
    } catch (ExecutionException failure) {
      if (isPostgres
          && !dryRun.setting("publication.autocreate.mode").equalsIgnoreCase("disabled")) {
        dryRun.fault(
            CONNECTION,
            "database.hostname",
            "cannot check whether the tables can be published safely (%s): create the publication yourself and set publication.autocreate.mode = disabled"
                .formatted(Causes.summary(failure)));
      } else {
        dryRun.add(
            CONNECTION,
            Severity.NOTE,
            "",
            "cannot determine whether the database logs its changes: " + Causes.summary(failure));
      }
    }
  }

  private static List<Problem> problems(
      PipelineDryRun dryRun, List<Condition> conditions, boolean isPostgres) throws SQLException {
    List<Problem> problems = new ArrayList<>();
    try (Connection connection = Databases.ofSource(dryRun.settings, dryRun.loader());
        Statement statement = connection.createStatement()) {
      for (Condition condition : conditions) {
        try (ResultSet row = statement.executeQuery("SELECT " + condition.holds)) {
          if (row.next() && !row.getBoolean(1)) {
            problems.add(new Problem(condition.severity, "database.hostname", condition.text));
          }
        }
      }
      if (isPostgres) {
        String publication = dryRun.setting("publication.name");
        PostgresRules.Publication state = PostgresCatalog.publication(connection, publication);
        problems.addAll(
            PostgresRules.check(
                dryRun.settings,
                dryRun.running,
                state,
                PostgresCatalog.tables(connection, publication)));
        PostgresObjects used = PostgresObjects.usedBy(dryRun.settings);
        dryRun.toCreate =
            new PostgresObjects(
                PostgresSlot.retainedBytes(connection, used.slot()) < 0 ? used.slot() : "",
                state == PostgresRules.Publication.ABSENT
                        && !dryRun
                            .setting("publication.autocreate.mode")
                            .equalsIgnoreCase("disabled")
                    ? used.publication()
                    : "");
      } else {
        rdsRetention(statement).ifPresent(problems::add);
      }
    }
    return problems;
  }

  /** Amazon RDS ignores the server's setting, and by default deletes a binlog as soon as it can. */
  private static Optional<Problem> rdsRetention(Statement statement) throws SQLException {

    String state = "keeps its binlog for a day at most";
    try (ResultSet row = statement.executeQuery("CALL mysql.rds_show_configuration()")) {
      while (row.next()) {
        if (row.getString("name").equals("binlog retention hours") && row.getInt("value") > 24) {
          return Optional.empty();
        }
      }
    } catch (SQLException _) {
      try (ResultSet row = statement.executeQuery("SELECT @@basedir LIKE '/rdsdbbin/%'")) {
        if (!row.next() || !row.getBoolean(1)) {
          return Optional.empty();
        }
      }
      state = "by default keeps no binlog, and this user cannot read the setting";
    }
    return Optional.of(
        new Problem(
            Severity.WARNING,
            "database.hostname",
            "Amazon RDS %s. A pipeline that is down for longer must copy everything again: CALL mysql.rds_set_configuration('binlog retention hours', 168);"
                .formatted(state)));
  }
}
