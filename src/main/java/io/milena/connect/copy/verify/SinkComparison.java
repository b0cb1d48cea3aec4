package io.milena.connect.copy.verify;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.copy.sink.Backlog;
import io.milena.connect.copy.sink.SinkDatabase;
import io.milena.connect.copy.sink.SinkRows;
import io.milena.connect.pipeline.message.Comparison;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.sink.SinkRecord;
import org.jspecify.annotations.Nullable;

/** Compares the topics of a JDBC sink, after its transforms, with its tables. */
public final class SinkComparison implements AutoCloseable {

  /** A sink commits its offsets every five seconds by default. */
  private static final Duration PROGRESS_WAIT = Duration.ofSeconds(20);

  private static final Duration PAUSE = Duration.ofMillis(500);

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final SinkDatabase database;
  private final SinkRows rows;
  private final Map<String, TableComparison> tables = new TreeMap<>();
  private long invalidRecords;

  /** The thread that uses the instance must have the connector's class loader. */
  public SinkComparison(WorkerRuntime worker, Map<String, String> settings) {
    this.worker = worker;
    this.settings = settings;
    database = new SinkDatabase(settings, worker.loader(settings));
    rows = new SinkRows(settings);
  }

  /** Waits while the sink is catching up, and returns a result for each table. */
  public List<Comparison> run() throws SQLException, InterruptedException {
    String name = settings.getOrDefault("name", "");
    String topics = settings.getOrDefault("topics", settings.getOrDefault("topics.regex", ""));
    if (!database.isKnown()
        || !settings.getOrDefault("primary.key.mode", "").matches("(?i)record_(key|value)")) {
      return List.of(
          Comparison.unknown(
              topics,
              name,
              "only a sink for PostgreSQL, MySQL or MariaDB is compared, with the default naming"
                  + " strategies and with primary.key.mode = record_key or record_value"));
    }
    Map<TopicPartition, Long> start = worker.ends(settings, Backlog.isReadBy(settings));
    boolean hasCaughtUp;
    try (PipelineReader reader = new PipelineReader(worker, settings)) {
      reader.awaitTransactions(start);
      hasCaughtUp = awaitSink(start);
      reader.readTo(start, record -> add(reader, record, start));
      if (tables.isEmpty()) {
        start
            .keySet()
            .forEach(each ->
                tableOf(new SinkRecord(each.topic(), 0, null, null, null, null, 0), each.topic()));
      }
      for (TableComparison table : tables.values()) {
        table.read();
      }
      reader.readTo(
          worker.ends(settings, Backlog.isReadBy(settings)), record -> add(reader, record, start));
    }
    List<Comparison> results = new ArrayList<>();
    tables.values().forEach(table -> results.add(table.result(name)));
    if (!hasCaughtUp) {
      results.replaceAll(
          each -> each.isEqual() ? each : each.with(each.outcome(), Comparison.STALLED));
    }
    if (invalidRecords > 0) {
      results.add(
          Comparison.unknown(topics, name, invalidRecords + " of the records are not rows"));
    }
    return List.copyOf(results);
  }

  /** Deletes the rows that {@link #run} has not found in the topics. */
  public void deleteExtraRows() throws SQLException {
    for (TableComparison table : tables.values()) {
      table.deleteExtraRows();
    }
  }

  /** Returns whether the sink has reached the offsets, or false once it makes no progress. */
  private boolean awaitSink(Map<TopicPartition, Long> ends) throws InterruptedException {
    try (Backlog backlog = new Backlog(worker, settings)) {
      List<Long> before = List.of();
      for (long progressNanos = System.nanoTime();
          System.nanoTime() - progressNanos < PROGRESS_WAIT.toNanos();
          Thread.sleep(PAUSE)) {
        List<Long> waiting =
            backlog.read().first().stream()
                .filter(record -> !PipelineReader.isFrom(ends, record))
                .map(ConsumerRecord::offset)
                .sorted()
                .toList();
        if (waiting.isEmpty()) {
          return true;
        }
        progressNanos = waiting.equals(before) ? progressNanos : System.nanoTime();
        before = waiting;
      }
      return false;
    }
  }

  private void add(
      PipelineReader reader,
      ConsumerRecord<byte[], byte[]> bytes,
      Map<TopicPartition, Long> start) {
    try {
      SinkRecord record = reader.transformed(reader.decoded(bytes));
      TableComparison table = record == null ? null : tableOf(record, bytes.topic());
      if (record != null && table != null) {
        table.expect(rows.of(record, table::hasColumn), rows, PipelineReader.isFrom(start, bytes));
      }
    } catch (DataException _) {
      invalidRecords++;
    }
  }

  private @Nullable TableComparison tableOf(SinkRecord record, String topic) {
    String name = database.tableOf(record);
    if (name == null) {
      return null;
    }
    TableComparison table =
        tables.computeIfAbsent(
            name,
            _ -> {
              try {
                return new TableComparison(database, name);
              } catch (SQLException failure) {
                throw new ConnectException(failure);
              }
            });
    table.topics.add(topic);
    return table;
  }

  @Override
  public void close() {
    tables.values().forEach(TableComparison::close);
  }
}
