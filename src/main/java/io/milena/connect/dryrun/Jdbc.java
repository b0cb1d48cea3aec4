package io.milena.connect.dryrun;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.pipeline.KnownConnector;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceLoader;
import org.apache.kafka.common.utils.Utils;

/** Opens database connections with the JDBC drivers in a connector's plugin. */
final class Jdbc {

  private Jdbc() {}

  /**
   * Opens a connection. Returns empty if no driver accepts the URL.
   *
   * @param prefix the prefix of the user and password settings
   */
  static Optional<Connection> connect(PipelineDryRun dryRun, String url, String prefix)
      throws SQLException {
    return connect(dryRun, url, prefix, new Properties());
  }

  /** Returns the last part of the package of a Debezium source, which is also its JDBC scheme. */
  static String scheme(PipelineDryRun dryRun) {
    return KnownConnector.simpleName(dryRun.connector().getClass().getPackageName());
  }

  /** Connects to the database of a Debezium source for PostgreSQL, MySQL or MariaDB. */
  static Connection connectToSource(PipelineDryRun dryRun) throws SQLException {
    Properties options = new Properties();
    if (scheme(dryRun).equals("postgresql")) {
      // Debezium passes these to the driver unchanged, including the TLS settings.
      options.putAll(Utils.entriesWithPrefix(dryRun.settings, "database."));
      options.putAll(Utils.entriesWithPrefix(dryRun.settings, "driver."));
    } else if (!scheme(dryRun).matches("mysql|mariadb")) {
      throw new SQLException("this kind of database is not queried");
    } else if (dryRun.settings.keySet().stream()
        .anyMatch(
            setting -> setting.matches("(?i)driver\\..*|database\\.(?!history).*(ssl|tls).*"))) {
      // The password must not cross a connection that is less secure than the connector's own.
      throw new SQLException("a database with TLS or driver settings is not queried");
    }
    String port = dryRun.setting("database.port");
    String url =
        "jdbc:%s://%s%s/%s"
            .formatted(
                scheme(dryRun),
                dryRun.setting("database.hostname"),
                port.isEmpty() ? "" : ":" + port,
                URLEncoder.encode(dryRun.setting("database.dbname"), UTF_8));
    return connect(dryRun, url, "database.", options)
        .orElseThrow(() -> new SQLException("no driver accepts " + url));
  }

  private static Optional<Connection> connect(
      PipelineDryRun dryRun, String url, String prefix, Properties credentials)
      throws SQLException {
    Map.of("user", "user", "username", "user", "password", "password")
        .forEach((setting, property) -> {
          if (dryRun.settings.containsKey(prefix + setting)) {
            credentials.setProperty(property, dryRun.setting(prefix + setting));
          }
        });
    for (Driver driver : ServiceLoader.load(Driver.class, dryRun.loader())) {
      if (driver.acceptsURL(url)) {
        return Optional.of(driver.connect(url, credentials));
      }
    }
    return Optional.empty();
  }
}
