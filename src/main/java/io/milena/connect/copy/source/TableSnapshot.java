package io.milena.connect.copy.source;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.DetachedSource;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.ExactCopy;
import io.milena.connect.pipeline.Pipeline;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Reads the rows of captured tables as the source would, beside the running source. */
public final class TableSnapshot implements AutoCloseable {

  private final DetachedSource source;
  private final String endTopic;
  private final UnaryOperator<SourceRecord> dates;
  private boolean isStarted;
  private boolean isDone;

  /**
   * The thread that uses the instance must have the connector's class loader.
   *
   * @param tables each as SCHEMA.TABLE; empty for all captured tables
   */
  public TableSnapshot(WorkerRuntime worker, Map<String, String> pipeline, Set<String> tables) {
    Map<String, String> settings =
        DetachedSource.withoutSideEffects(ZeroDates.settingsFor(pipeline));
    settings.remove("topic.heartbeat.name");
    settings.remove("snapshot.include.collection.list");
    // Debezium ends each snapshot with a heartbeat, even if the tables are empty.
    settings.put("heartbeat.interval.ms", Integer.toString(Integer.MAX_VALUE));
    settings.put("topic.heartbeat.prefix", ExactCopy.HEARTBEATS);
    if (!tables.isEmpty()) {
      settings.put(
          "snapshot.include.collection.list",
          tables.stream()
              .map(table -> table.replaceAll("\\p{Punct}", "\\\\$0"))
              .collect(Collectors.joining(",")));
    }
    endTopic = ExactCopy.heartbeatTopic(settings);
    dates = ZeroDates.of(pipeline);
    source =
        new DetachedSource(
            worker.herder().plugins().newConnector(settings.get(Pipeline.CONNECTOR)), settings);
  }

  /** Returns the next change events, which may be none, or null at the end. */
  public @Nullable List<SourceRecord> next() throws InterruptedException {
    if (!isStarted) {
      isStarted = true;
      if (!source.start()) {
        throw new ConnectException("the connector has no task with which to read its tables");
      }
    }
    if (isDone) {
      return null;
    }
    List<SourceRecord> records = source.poll();
    isDone = records.stream().anyMatch(record -> endTopic.equals(record.topic()));
    return records.stream()
        .filter(record -> ChangeEvent.of(record.value()) != null)
        .map(dates)
        .toList();
  }

  @Override
  public void close() {
    if (isStarted) {
      isStarted = false;
      source.close();
    }
  }
}
