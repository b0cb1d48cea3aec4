package io.milena.connect.copy.sink;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.Databases;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/** The PostgreSQL, MySQL or MariaDB database of a JDBC sink, with Debezium's rules for names. */
public record SinkDatabase(Map<String, String> settings, ClassLoader plugin) {

  private static final Pattern OF_SOURCE = Pattern.compile("\\$\\{source\\.(.*?)}");
  private static final Set<String> NO_TABLE = Set.of("42P01", "42S02");

  /** An ALTER TABLE that waits for a lock also blocks the table's readers. */
  private static final int LOCK_WAIT_SECONDS = 10;

  /** Returns whether the tables and columns of the sink's records can be determined. */
  public boolean isKnown() {
    return settings.getOrDefault("connection.url", "").matches("jdbc:(postgresql|mysql|mariadb):.*")
        && settings.keySet().stream().noneMatch(setting -> setting.endsWith(".naming.strategy"));
  }

  public boolean isPostgres() {
    return settings.getOrDefault("connection.url", "").startsWith("jdbc:postgresql:");
  }

  /**
   * Returns whether the sink writes instants as text in UTC. The drivers for MySQL and MariaDB
   * would write them in the worker's time zone, and the server would read them in its own.
   */
  boolean needsUtcText() {
    return isKnown()
        && !isPostgres()
        && !settings.containsKey("use.time.zone")
        && !settings.containsKey("database.time_zone")
        && !settings
            .getOrDefault("connection.url", "")
            .matches("(?i).*(timezone|sessionVariables)=.*");
  }

  /** Returns the settings for Debezium's task. Without a strict mode, MySQL clamps values. */
  Map<String, String> taskSettings() {
    Map<String, String> all = new HashMap<>(settings);
    if (needsUtcText()) {
      // One of the drivers would decode a plus sign as a space.
      all.computeIfPresent(
          "connection.url",
          (_, url) ->
              url
                  + (url.contains("?") ? "&" : "?")
                  + "sessionVariables=time_zone='-00:00',sql_mode='STRICT_ALL_TABLES'");
    }
    return all;
  }

  /** Opens a connection whose time zone is UTC. */
  public Connection connect() throws SQLException {
    Connection connection =
        Databases.ofSink(settings, plugin)
            .orElseThrow(() -> new SQLException("no driver accepts the connection.url"));
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          isPostgres()
              ? "SET TIME ZONE 'UTC'; SET lock_timeout = '%ds'".formatted(LOCK_WAIT_SECONDS)
              : "SET time_zone = '+00:00', lock_wait_timeout = " + LOCK_WAIT_SECONDS);
      return connection;
    } catch (SQLException failure) {
      connection.close();
      throw failure;
    }
  }

  /** Returns the quoted name of a record's table, or null if the record does not determine it. */
  public @Nullable String tableOf(SinkRecord record) {
    String name =
        settings
            .getOrDefault(
                "collection.name.format", settings.getOrDefault("table.name.format", "${topic}"))
            .replace("${topic}", record.topic().replace('.', '_'));
    if (name.contains("${source.")) {
      ChangeEvent event = ChangeEvent.of(record.value());
      if (event == null) {
        return null;
      }
      name =
          OF_SOURCE
              .matcher(name)
              .replaceAll(field -> Matcher.quoteReplacement(event.source(field.group(1))));
    }
    return Stream.of((isPostgres() ? folded(name) : name).split("\\.", -1))
        .map(this::quoted)
        .collect(Collectors.joining("."));
  }

  /** Returns the name of a field's column. */
  public String folded(String name) {
    return Boolean.parseBoolean(settings.get("quote.identifiers"))
        ? name
        : name.toLowerCase(Locale.ROOT);
  }

  public String quoted(String name) {
    String quote = isPostgres() ? "\"" : "`";
    return quote + name.replace(quote, quote + quote) + quote;
  }

  /** Returns the columns of a table by their {@link #folded} names; empty if it does not exist. */
  public Map<String, Column> columns(Connection connection, String table) throws SQLException {
    Map<String, Column> columns = new LinkedHashMap<>();
    try (Statement statement = connection.createStatement();
        ResultSet none = statement.executeQuery("SELECT * FROM " + table + " WHERE 1 = 0")) {
      ResultSetMetaData types = none.getMetaData();
      for (int i = 1; i <= types.getColumnCount(); i++) {
        columns.put(
            folded(types.getColumnName(i)),
            new Column(
                types.getColumnName(i),
                Column.Kind.of(types.getColumnType(i), types.getColumnTypeName(i)),
                types.getColumnTypeName(i),
                types.getPrecision(i),
                types.getScale(i)));
      }
    } catch (SQLException failure) {
      if (!NO_TABLE.contains(String.valueOf(failure.getSQLState()))) {
        throw failure;
      }
    }
    return columns;
  }

  /** Returns the {@link #folded} names of the primary key's columns of an existing table. */
  public List<String> primaryKey(Connection connection, String table) throws SQLException {
    List<String> names = new ArrayList<>();
    try (PreparedStatement query =
        connection.prepareStatement(
            isPostgres()
                ? "SELECT attname AS column_name FROM pg_index JOIN pg_attribute ON attrelid ="
                    + " indrelid AND attnum = ANY (indkey) WHERE indisprimary AND indrelid ="
                    + " ?::regclass"
                : "SHOW KEYS FROM " + table + " WHERE Key_name = ?")) {
      query.setString(1, isPostgres() ? table : "PRIMARY");
      try (ResultSet row = query.executeQuery()) {
        while (row.next()) {
          names.add(folded(row.getString("column_name")));
        }
      }
    }
    return names.stream().sorted().toList();
  }

  /** Returns the statement that changes the type of a column, and nothing else about it. */
  String alteration(String table, Column column, String type) throws SQLException {
    String name = quoted(column.name());
    if (isPostgres()) {
      return "ALTER TABLE %s ALTER COLUMN %s TYPE %s".formatted(table, name, type);
    }
    // MODIFY replaces the whole definition, including the default and the collation.
    try (Connection connection = connect();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("SHOW CREATE TABLE " + table)) {
      Matcher definition =
          Pattern.compile(
                  "(?m)^  "
                      + Pattern.quote(name)
                      + " \\w+(?:\\([\\d,]+\\))?(?: unsigned)?(?: zerofill)?(.*?),?$")
              .matcher(row.next() ? row.getString(2) : "");
      if (!definition.find()) {
        throw new SQLException(
            "cannot read the definition of column %s: change its type to %s".formatted(name, type));
      }
      return "ALTER TABLE %s MODIFY %s %s%s".formatted(table, name, type, definition.group(1));
    }
  }
}
