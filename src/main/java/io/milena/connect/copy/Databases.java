package io.milena.connect.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.milena.connect.pipeline.DebeziumSettings;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.ServiceLoader;
import org.apache.kafka.common.utils.Utils;

/** Opens database connections with the JDBC drivers in a connector's plugin. */
public final class Databases {

  /** The limit for connecting, and for a statement that only reads a catalog. */
  public static final int TIMEOUT_SECONDS = 20;

  private Databases() {}

  /** Connects to the database of a JDBC sink. Returns empty if no driver accepts its URL. */
  public static Optional<Connection> ofSink(Map<String, String> settings, ClassLoader plugin)
      throws SQLException {
    return connect(
        settings,
        plugin,
        settings.getOrDefault("connection.url", ""),
        "connection.",
        new Properties());
  }

  /** Connects to the database of a Debezium source for PostgreSQL, MySQL or MariaDB. */
  public static Connection ofSource(Map<String, String> settings, ClassLoader plugin)
      throws SQLException {
    Properties options = new Properties();
    String scheme =
        DebeziumSettings.isPostgresSource(settings)
            ? "postgresql"
            : DebeziumSettings.database(settings).orElse("").toLowerCase(Locale.ROOT);
    if (scheme.equals("postgresql")) {
      options.setProperty("loginTimeout", Integer.toString(TIMEOUT_SECONDS));
      options.setProperty("socketTimeout", Integer.toString(2 * TIMEOUT_SECONDS));
      // Debezium passes these to the driver unchanged, including the TLS settings.
      options.putAll(Utils.entriesWithPrefix(settings, "database."));
      options.putAll(Utils.entriesWithPrefix(settings, "driver."));
    } else if (!scheme.matches("mysql|mariadb")) {
      throw new SQLException("this kind of database is not queried");
    } else if (settings.keySet().stream()
        .anyMatch(
            setting -> setting.matches("(?i)driver\\..*|database\\.(?!history).*(ssl|tls).*"))) {
      // The password must not cross a connection that is less secure than the connector's own.
      throw new SQLException("a database with TLS or driver settings is not queried");
    }
    String port = settings.getOrDefault("database.port", "");
    String url =
        "jdbc:%s://%s%s/%s"
            .formatted(
                scheme,
                settings.getOrDefault("database.hostname", ""),
                port.isEmpty() ? "" : ":" + port,
                URLEncoder.encode(settings.getOrDefault("database.dbname", ""), UTF_8));
    return connect(settings, plugin, url, "database.", options)
        .orElseThrow(() -> new SQLException("no driver accepts " + url));
  }

  private static Optional<Connection> connect(
      Map<String, String> settings,
      ClassLoader plugin,
      String url,
      String prefix,
      Properties credentials)
      throws SQLException {
    Map.of("user", "user", "username", "user", "password", "password")
        .forEach((setting, property) -> {
          if (settings.containsKey(prefix + setting)) {
            credentials.setProperty(property, settings.get(prefix + setting));
          }
        });
    for (Driver driver : ServiceLoader.load(Driver.class, plugin)) {
      if (driver.acceptsURL(url)) {
        return Optional.of(driver.connect(url, credentials));
      }
    }
    return Optional.empty();
  }
}
