package io.milena.connect.copy.verify;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.connect.copy.RowText;
import io.milena.connect.copy.sink.Column;
import io.milena.connect.copy.sink.SinkDatabase;
import io.milena.connect.copy.sink.SinkRows;
import io.milena.connect.pipeline.message.Comparison;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/** Compares one table of a JDBC sink with the records that are meant for it. */
final class TableComparison implements AutoCloseable {

  private static final int BATCH_ROWS = 500;
  private static final Set<String> PADDED = Set.of("bpchar", "CHAR");

  private final SinkDatabase database;
  private final String table;
  private final Map<String, Column> columns;
  private final RowText text = new RowText();
  private final RowSet expected = new RowSet();
  private final RowSet actual = new RowSet();
  private final Set<String> uncompared = new TreeSet<>();
  final Set<String> topics = new TreeSet<>();
  private List<String> keyColumns = List.of();

  TableComparison(SinkDatabase database, String table) throws SQLException {
    this.database = database;
    this.table = table;
    try (Connection connection = database.connect()) {
      columns = database.columns(connection, table);
    }
  }

  boolean hasColumn(String field) {
    return columns.containsKey(database.folded(field));
  }

  /** Adds a record that {@link SinkRows} has prepared. */
  void expect(SinkRecord record, SinkRows rows, boolean isRecent) {
    Map<String, @Nullable String> values = new LinkedHashMap<>();
    for (Struct part : rows.partsOf(record)) {
      text.tree(part.schema(), part)
          .forEachEntry((field, value) -> {
            if (rows.writes(record.topic(), field)) {
              values.put(database.folded(field), textOf(database.folded(field), value));
            }
          });
    }
    List<String> key = rows.keyFieldsOf(record).stream().map(database::folded).sorted().toList();
    if (!key.isEmpty()) {
      keyColumns = key;
      expected.add(
          new RowSet.Row(
              keyOf(keyColumns, values),
              "",
              isRecent,
              SinkRows.rowOf(record) == null ? null : values));
    }
  }

  private @Nullable String textOf(String name, JsonNode value) {
    Column column = columns.get(name);
    Column.Kind kind = column == null ? Column.Kind.TEXT : column.kind();
    // MySQL sends only six digits of a FLOAT.
    boolean isComparable =
        kind != Column.Kind.OTHER && (kind != Column.Kind.FLOAT || database.isPostgres());
    if (!isComparable && !keyColumns.contains(name)) {
      uncompared.add(name);
    }
    String comparable = ColumnText.of(kind, value);
    return comparable != null && column != null && PADDED.contains(column.typeName())
        ? comparable.stripTrailing()
        : comparable;
  }

  private static String keyOf(List<String> key, Map<String, @Nullable String> values) {
    return key.stream()
        .map(name -> name + "=" + RowText.quoted(String.valueOf(values.get(name))))
        .collect(Collectors.joining(", "));
  }

  /** Reads the table. The records that have been added show which columns form its key. */
  void read() throws SQLException {
    if (columns.isEmpty()) {
      return;
    }
    try (Connection connection = database.connect();
        Statement statement = connection.createStatement()) {
      // A topic without records shows no key. The table's own key then names the rows.
      List<String> key = keyColumns.isEmpty() ? database.primaryKey(connection, table) : keyColumns;
      // The drivers would otherwise load the whole table.
      connection.setAutoCommit(false);
      boolean isMySql =
          database.settings().getOrDefault("connection.url", "").startsWith("jdbc:mysql");
      statement.setFetchSize(
          isMySql && !connection.getMetaData().getDriverName().contains("MariaDB")
              ? Integer.MIN_VALUE
              : BATCH_ROWS);
      String names =
          columns.values().stream()
              .map(column -> database.quoted(column.name()))
              .collect(Collectors.joining(", "));
      try (ResultSet row = statement.executeQuery("SELECT " + names + " FROM " + table)) {
        for (long number = 0; row.next(); number++) {
          add(row, key, number);
        }
      }
    }
  }

  private void add(ResultSet row, List<String> names, long number) throws SQLException {
    Map<String, @Nullable String> values = new LinkedHashMap<>();
    ObjectNode key = JsonNodeFactory.instance.objectNode();
    int index = 0;
    for (Map.Entry<String, Column> column : columns.entrySet()) {
      JsonNode value = ColumnText.read(column.getValue().kind(), row, ++index);
      values.put(column.getKey(), textOf(column.getKey(), value));
      if (keyColumns.contains(column.getKey())) {
        key.set(column.getKey(), value);
      }
    }
    actual.add(
        new RowSet.Row(
            names.isEmpty() ? "row " + number : keyOf(names, values),
            key.toString(),
            false,
            values));
  }

  Comparison result(String name) {
    Tally tally = new Tally();
    compare(result -> {
      var _ = tally.add(result, result.row().key());
    });
    uncompared.removeAll(keyColumns);
    return tally.result(
        String.join(", ", topics),
        name + ": " + table.replaceAll("[\"`]", ""),
        uncompared.isEmpty()
            ? ""
            : "the types of these columns are not compared: " + String.join(", ", uncompared));
  }

  private void compare(Consumer<RowSet.Result> results) {
    boolean deletes = Boolean.parseBoolean(database.settings().get("delete.enabled"));
    expected.compareWith(
        actual,
        result -> {
          List<String> differing =
              result.columns().stream().filter(name -> !uncompared.contains(name)).toList();
          if (!result.columns().isEmpty() && differing.isEmpty()) {
            results.accept(new RowSet.Result(RowSet.Match.EQUAL, result.row(), true, differing));
          } else if (deletes || result.isInSource()) {
            results.accept(
                new RowSet.Result(result.match(), result.row(), result.isInSource(), differing));
          }
        });
  }

  /** Deletes the rows that the topics do not have. */
  void deleteExtraRows() throws SQLException {
    if (keyColumns.isEmpty() || !columns.keySet().containsAll(keyColumns)) {
      return;
    }
    String condition =
        keyColumns.stream()
            .map(name -> database.quoted(requireNonNull(columns.get(name)).name()) + " = ?")
            .collect(Collectors.joining(" AND "));
    try (Connection connection = database.connect();
        PreparedStatement delete =
            connection.prepareStatement("DELETE FROM " + table + " WHERE " + condition)) {
      AtomicLong rows = new AtomicLong();
      compare(result -> {
        if (result.match() == RowSet.Match.EXTRA) {
          try {
            bind(delete, RowText.parse(result.row().origin()));
            if (rows.incrementAndGet() % BATCH_ROWS == 0) {
              delete.executeBatch();
            }
          } catch (SQLException failure) {
            throw new ConnectException(failure);
          }
        }
      });
      delete.executeBatch();
    }
  }

  private void bind(PreparedStatement delete, JsonNode key) throws SQLException {
    int index = 0;
    for (String name : keyColumns) {
      String value = key.path(name).asText();
      switch (requireNonNull(columns.get(name)).kind()) {
        case BYTES -> delete.setBytes(++index, Base64.getDecoder().decode(value));
        case BOOLEAN -> delete.setBoolean(++index, Boolean.parseBoolean(value));
        // MySQL would compare text with a number as a double.
        case INTEGER, DECIMAL ->
            delete.setObject(
                ++index,
                database.isPostgres() ? value : new BigDecimal(value),
                database.isPostgres() ? Types.OTHER : Types.DECIMAL);
        default ->
            delete.setObject(++index, value, database.isPostgres() ? Types.OTHER : Types.VARCHAR);
      }
    }
    delete.addBatch();
  }

  @Override
  public void close() {
    expected.close();
    actual.close();
  }
}
