package io.milena.connect.copy.sink;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.Databases;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.LinkedHashMap;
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
                types.getScale(i),
                types.isNullable(i) != ResultSetMetaData.columnNoNulls));
      }
    } catch (SQLException failure) {
      if (!NO_TABLE.contains(String.valueOf(failure.getSQLState()))) {
        throw failure;
      }
    }
    return columns;
  }

  /** Returns the statement that changes the type of a column. */
  String alteration(String table, Column column, String type) {
    return isPostgres()
        ? "ALTER TABLE %s ALTER COLUMN %s TYPE %s".formatted(table, quoted(column.name()), type)
        : "ALTER TABLE %s MODIFY %s %s %s"
            .formatted(
                table, quoted(column.name()), type, column.isNullable() ? "NULL" : "NOT NULL");
  }
}
