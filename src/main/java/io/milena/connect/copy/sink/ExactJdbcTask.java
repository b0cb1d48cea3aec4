package io.milena.connect.copy.sink;

import io.milena.connect.pipeline.ExactCopy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.ErrantRecordReporter;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.sink.SinkTaskContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Surrounds the task of Debezium's JDBC sink. With {@link ExactCopy}, it checks each value against
 * its column before the database can round it, and widens the column or stops.
 */
public final class ExactJdbcTask extends SinkTask {

  private static final Logger LOG = LoggerFactory.getLogger(ExactJdbcTask.class);

  /** Others may alter a table too, so its columns are read again after this time. */
  private static final Duration COLUMNS_LIFETIME = Duration.ofSeconds(10);

  private final SinkTask debezium;
  private final Map<String, Map<String, Column>> tables = new HashMap<>();
  private final List<SinkRecord> checked = new ArrayList<>();

  /** The offset after the last record of each partition that Debezium was given. */
  private final Map<TopicPartition, Long> given = new HashMap<>();

  private SinkDatabase database;
  private SinkRows rows = new SinkRows(Map.of());
  private boolean isExact;
  private boolean isKnown;
  private boolean evolves;
  private boolean upserts;
  private long columnsReadNanos;

  public ExactJdbcTask(SinkTask debezium) {
    this.debezium = debezium;
    database = new SinkDatabase(Map.of(), debezium.getClass().getClassLoader());
  }

  @Override
  public String version() {
    return debezium.version();
  }

  @Override
  public void initialize(SinkTaskContext taskContext) {
    super.initialize(taskContext);
    debezium.initialize(taskContext);
  }

  @Override
  public void start(Map<String, String> settings) {
    isExact = ExactCopy.isEnabled(settings);
    evolves = "basic".equalsIgnoreCase(settings.get("schema.evolution"));
    upserts = "upsert".equalsIgnoreCase(settings.get("insert.mode"));
    database = new SinkDatabase(settings, database.plugin());
    isKnown = database.isKnown();
    rows = new SinkRows(settings);
    debezium.start(isExact ? database.taskSettings() : settings);
  }

  @Override
  public void put(Collection<SinkRecord> records) {
    if (!isExact) {
      debezium.put(records);
      return;
    }
    if (System.nanoTime() - columnsReadNanos > COLUMNS_LIFETIME.toNanos()) {
      columnsReadNanos = System.nanoTime();
      tables.clear();
    }
    checked.clear();
    for (SinkRecord record : records) {
      try {
        check(record);
      } catch (DataException rejected) {
        write();
        ErrantRecordReporter reporter = context.errantRecordReporter();
        if (reporter == null) {
          throw rejected;
        }
        var _ = reporter.report(record, rejected);
      } catch (SQLException failure) {
        throw new ConnectException("cannot prepare the table for " + record.topic(), failure);
      }
    }
    write();
  }

  private void write() {
    for (SinkRecord record : checked) {
      given.put(
          new TopicPartition(record.originalTopic(), record.originalKafkaPartition()),
          record.originalKafkaOffset() + 1);
    }
    debezium.put(List.copyOf(checked));
    checked.clear();
    // Debezium reports a failure only in the next call.
    debezium.put(List.of());
  }

  private void check(SinkRecord original) throws SQLException {
    String table = isKnown ? database.tableOf(original) : null;
    if (table == null) {
      checked.add(rows.of(original, _ -> true));
      return;
    }
    Map<String, Column> columns = columns(table);
    SinkRecord record = rows.of(original, name -> columns.containsKey(database.folded(name)));
    if (SinkRows.rowOf(record) == null) {
      // Debezium would create a table from the key alone.
      if (!columns.isEmpty()) {
        checked.add(record);
      }
      return;
    }
    if (upserts) {
      rows.requireCompleteKey(record);
    }
    List<Field> missing = missing(record, columns);
    if (evolves && !missing.isEmpty()) {
      write();
      addColumns(table, record, missing);
    }
    widen(table, record);
    checked.add(record);
    if (evolves && !missing.isEmpty()) {
      write();
      tables.remove(table);
    }
  }

  private List<Field> missing(SinkRecord record, Map<String, Column> columns) {
    Map<String, Field> missing = new LinkedHashMap<>();
    for (Struct part : rows.partsOf(record)) {
      for (Field field : part.schema().fields()) {
        String column = database.folded(field.name());
        if (!columns.containsKey(column) && rows.writes(record.topic(), field.name())) {
          missing.put(column, field);
        }
      }
    }
    return List.copyOf(missing.values());
  }

  /** Creates the columns for which {@link Column#ownType} has a type. Debezium adds the others. */
  private void addColumns(String table, SinkRecord record, List<Field> missing)
      throws SQLException {
    boolean isNew = columns(table).isEmpty();
    // An update of a table that has only its key would log an error.
    boolean isOnlyKey =
        missing.size() == rows.keyFieldsOf(record).size()
            && missing.stream().allMatch(field -> field.schema().name() == null);
    if (isNew
        && !isOnlyKey
        && !"none".equalsIgnoreCase(database.settings().getOrDefault("primary.key.mode", "none"))) {
      createWithoutRows(record);
      tables.remove(table);
      if (columns(table).isEmpty()) {
        return; // The real task reports why.
      }
    }
    for (Field field : missing) {
      String type = Column.ownType(field.schema(), database.isPostgres());
      if (type == null) {
        continue;
      }
      String definition = database.quoted(database.folded(field.name())) + " " + type;
      Column column = columns(table).get(database.folded(field.name()));
      if (columns(table).isEmpty()) {
        alter(table, "CREATE TABLE %s (%s)".formatted(table, definition));
      } else if (column == null) {
        alter(table, "ALTER TABLE %s ADD COLUMN %s".formatted(table, definition));
      } else if (isNew
          && !type.equals("numeric(%d, %d)".formatted(column.precision(), column.scale()))) {
        alter(table, database.alteration(table, column, type));
      }
    }
  }

  /** Lets Debezium create a record's table. An update writes nothing to an empty table. */
  private void createWithoutRows(SinkRecord record) {
    Map<String, String> settings = database.taskSettings();
    settings.put("insert.mode", "update");
    SinkTask creator = Utils.newInstance(debezium.getClass());
    creator.initialize(context);
    try {
      creator.start(settings);
      creator.put(List.of(record));
    } finally {
      creator.stop();
    }
  }

  private void widen(String table, SinkRecord record) throws SQLException {
    boolean isPostgres = database.isPostgres();
    for (Struct part : rows.partsOf(record)) {
      for (Field field : part.schema().fields()) {
        Column column = columns(table).get(database.folded(field.name()));
        Object value = part.getWithoutDefault(field.name());
        if (column != null
            && value != null
            && column.typeFor(field.schema(), value, isPostgres) != null
            && rows.writes(record.topic(), field.name())) {
          widen(table, field, value);
        }
      }
    }
  }

  private void widen(String table, Field field, Object value) throws SQLException {
    // Another task may have widened the column further.
    tables.remove(table);
    Column column = columns(table).get(database.folded(field.name()));
    String type =
        column == null ? null : column.typeFor(field.schema(), value, database.isPostgres());
    if (column == null || type == null) {
      return;
    }
    write();
    String statement = database.alteration(table, column, type);
    if (!evolves) {
      throw new ConnectException(
          "column %s of %s would change a value: set schema.evolution = basic, or run %s"
              .formatted(column.name(), table, statement));
    }
    alter(table, statement);
  }

  private void alter(String table, String sql) {
    LOG.info("Running {}", sql);
    tables.remove(table);
    try (Connection connection = database.connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException failure) {
      throw new ConnectException(
          "the sink cannot store a value exactly until this succeeds: %s. It failed with: %s"
              .formatted(sql, String.valueOf(failure.getMessage()).replace('\n', ' ')));
    }
  }

  private Map<String, Column> columns(String table) throws SQLException {
    Map<String, Column> columns = tables.get(table);
    if (columns == null) {
      try (Connection connection = database.connect()) {
        columns = database.columns(connection, table);
      }
      tables.put(table, columns);
    }
    return columns;
  }

  @Override
  public Map<TopicPartition, OffsetAndMetadata> preCommit(
      Map<TopicPartition, OffsetAndMetadata> current) {
    Map<TopicPartition, OffsetAndMetadata> written = debezium.preCommit(current);
    if (!isExact) {
      return written;
    }
    // Once Debezium has written what it was given, the records that it was not given are done too.
    Map<TopicPartition, OffsetAndMetadata> done = new HashMap<>(written);
    done.replaceAll((partition, offset) ->
        offset.offset() >= given.getOrDefault(partition, 0L)
            ? current.getOrDefault(partition, offset)
            : offset);
    return done;
  }

  @Override
  public void open(Collection<TopicPartition> partitions) {
    debezium.open(partitions);
  }

  @Override
  public void close(Collection<TopicPartition> partitions) {
    given.keySet().removeAll(partitions);
    debezium.close(partitions);
  }

  @Override
  public void stop() {
    debezium.stop();
  }
}
