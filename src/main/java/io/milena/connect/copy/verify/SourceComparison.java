package io.milena.connect.copy.verify;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.RowText;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.copy.source.TableSnapshot;
import io.milena.connect.copy.source.TableTopics;
import io.milena.connect.pipeline.message.Comparison;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Compares the tables of a Debezium source, after its transforms, with their topics. */
public final class SourceComparison {

  /** The time for the changes that preceded the snapshot to reach the topics. */
  private static final Duration SETTLING = Duration.ofSeconds(3);

  private final WorkerRuntime worker;
  private final Map<String, String> settings;
  private final TableTopics topics;
  private final RowText text = new RowText();
  private final Map<String, Set<String>> tablesByTopic = new TreeMap<>();
  private final Map<String, String> keyless = new TreeMap<>();
  private final Set<String> differing = new TreeSet<>();

  /** The thread that uses the instance must have the connector's class loader. */
  public SourceComparison(WorkerRuntime worker, Map<String, String> settings) {
    this.worker = worker;
    this.settings = settings;
    topics = new TableTopics(worker, settings);
  }

  /** Returns the tables, as SCHEMA.TABLE, in which {@link #run} has found a difference. */
  public Set<String> differingTables() {
    return differing;
  }

  /** Returns a result for each topic. */
  public List<Comparison> run() throws InterruptedException {
    Map<TopicPartition, Long> start = topics.ends(Set.of());
    Map<String, Tally> tallies = new TreeMap<>();
    try (PipelineReader reader = new PipelineReader(worker, settings);
        RowSet source = new RowSet();
        RowSet copy = new RowSet()) {
      reader.awaitTransactions(start);
      readTables(reader, source);
      for (long before = Long.MAX_VALUE; ; Thread.sleep(SETTLING)) {
        reader.readTo(topics.ends(Set.of()), record -> add(reader, record, start, copy));
        tallies.clear();
        differing.clear();
        source.compareWith(copy, result -> count(result, tallies));
        long differences = tallies.values().stream().mapToLong(Tally::differences).sum();
        if (differences == 0 || differences >= before) {
          break;
        }
        before = differences;
      }
    }
    // The topic of an empty table has no row that names it, but its sinks must be compared too.
    int prefixLength = settings.getOrDefault("topic.prefix", "").length() + 1;
    start.keySet().stream()
        .map(TopicPartition::topic)
        .filter(topic -> topics.isNamedAfterTable(topic) && !keyless.containsValue(topic))
        .forEach(topic -> tablesByTopic.putIfAbsent(topic, Set.of(topic.substring(prefixLength))));
    List<Comparison> results = new ArrayList<>();
    tablesByTopic.forEach((topic, tables) ->
        results.add(
            tallies.getOrDefault(topic, new Tally()).result(String.join(", ", tables), topic, "")));
    keyless.forEach((table, topic) ->
        results.add(
            Comparison.unknown(table, topic, "the records' keys do not identify the rows")));
    return results;
  }

  private void readTables(PipelineReader reader, RowSet source) throws InterruptedException {
    try (TableSnapshot snapshot = new TableSnapshot(worker, settings, Set.of())) {
      for (var events = snapshot.next(); events != null; events = snapshot.next()) {
        for (SourceRecord event : events) {
          String table = requireNonNull(ChangeEvent.of(event.value())).table();
          SourceRecord record = reader.transformed(event);
          if (record != null && topics.identifiesRow(event.key(), record.key())) {
            source.add(row(record, table, false));
          } else if (record != null) {
            keyless.put(table, record.topic());
          }
        }
      }
    }
  }

  private void add(
      PipelineReader reader,
      ConsumerRecord<byte[], byte[]> record,
      Map<TopicPartition, Long> start,
      RowSet copy) {
    String table = topics.tableOf(record);
    if (record.key() != null && (table != null || record.value() == null)) {
      copy.add(
          row(
              reader.decoded(record),
              Objects.toString(table, ""),
              PipelineReader.isFrom(start, record)));
    }
  }

  private RowSet.Row row(ConnectRecord<?> record, String table, boolean isRecent) {
    if (!table.isEmpty()) {
      tablesByTopic.computeIfAbsent(record.topic(), _ -> new TreeSet<>()).add(table);
    }
    JsonNode row = RowText.rowOf(text.tree(record.valueSchema(), record.value()));
    Map<String, @Nullable String> columns = new LinkedHashMap<>();
    row.forEachEntry((name, column) -> {
      if (RowText.isColumn(name)) {
        columns.put(name, column.isNull() ? null : RowText.of(column));
      }
    });
    if (row.isValueNode() || row.isArray()) {
      columns.put("value", RowText.of(row));
    }
    return new RowSet.Row(
        record.topic() + " " + RowText.of(text.tree(record.keySchema(), record.key())),
        table,
        isRecent,
        row.isNull() || row.isMissingNode() ? null : columns);
  }

  private void count(RowSet.Result result, Map<String, Tally> tallies) {
    String[] topicAndKey = result.row().key().split(" ", 2);
    if (tallies.computeIfAbsent(topicAndKey[0], _ -> new Tally()).add(result, topicAndKey[1])) {
      differing.add(result.row().origin());
    }
  }
}
