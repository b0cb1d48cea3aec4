package io.milena.connect.copy.source;

import static java.util.Objects.requireNonNullElse;

import io.milena.connect.copy.ChangeEvent;
import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.DebeziumSettings;
import io.milena.connect.pipeline.ExactCopy;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.jspecify.annotations.Nullable;

/**
 * Surrounds the task of a Debezium source. It measures the task's delay and, with {@link
 * ExactCopy}, passes its records through a {@link TableCapture}.
 */
public final class CaptureTask extends SourceTask {

  private final SourceTask debezium;
  private final WorkerRuntime worker;
  private final Map<String, SourceGauge> gauges;
  private SourceGauge gauge = new SourceGauge(System.currentTimeMillis());
  private @Nullable TableCapture capture;
  private String heartbeatTopic = "";

  /** Debezium returns no records while it waits to reconnect, as it does when it is idle. */
  private boolean isReconnecting;

  /**
   * @param gauges the gauges of all sources by name; one outlives its task, so that the delay of a
   *     failed source grows
   */
  public CaptureTask(SourceTask debezium, WorkerRuntime worker, Map<String, SourceGauge> gauges) {
    this.debezium = debezium;
    this.worker = worker;
    this.gauges = gauges;
  }

  @Override
  public String version() {
    return debezium.version();
  }

  @Override
  public void initialize(SourceTaskContext taskContext) {
    super.initialize(taskContext);
    debezium.initialize(taskContext);
  }

  @Override
  public void start(Map<String, String> settings) {
    heartbeatTopic = ExactCopy.heartbeatTopic(settings);
    if (ExactCopy.isTableSource(settings)) {
      gauge = gauges.computeIfAbsent(settings.get("name"), _ -> gauge);
      gauge.started(System.currentTimeMillis());
    }
    if (ExactCopy.isEnabled(settings)) {
      TableTopics topics = new TableTopics(worker, settings);
      SourceOutput output = SourceOutput.install(worker, this, settings, topics, gauge);
      if (ExactCopy.isTableSource(settings)) {
        capture =
            new TableCapture(
                worker, settings, topics, output, context.offsetStorageReader(), gauge);
        capture.start();
      }
    }
    Map<String, String> effective = ZeroDates.settingsFor(settings);
    if (capture != null && !DebeziumSettings.isPostgresSource(settings)) {
      effective.put(TableCapture.SCHEMA_CHANGES, "true");
    }
    debezium.start(effective);
  }

  @Override
  public List<SourceRecord> poll() throws InterruptedException {
    if (capture == null) {
      return changes();
    }
    if (capture.isWaiting()) {
      capture.accept(changes());
    }
    try {
      return capture.next();
    } catch (RetriableException | org.apache.kafka.common.errors.RetriableException failure) {
      // Connect would poll again, although records are lost. A restart reads them again.
      throw new ConnectException(failure);
    }
  }

  private List<SourceRecord> changes() throws InterruptedException {
    List<SourceRecord> records;
    try {
      records = requireNonNullElse(debezium.poll(), List.of());
    } catch (RetriableException failure) {
      isReconnecting = true;
      if (capture != null && capture.isInSnapshot()) {
        // The next snapshot must not take the rows of this one for current.
        throw new ConnectException(failure);
      }
      throw failure;
    }
    isReconnecting &= records.isEmpty();
    if (records.isEmpty() && !isReconnecting && (capture == null || !capture.isInSnapshot())) {
      gauge.foundNothing(System.currentTimeMillis());
    }
    return records.stream().filter(record -> !isLogHeartbeat(record)).toList();
  }

  /** Every source of a database receives the messages that any of them writes to its log. */
  private static boolean isLogHeartbeat(SourceRecord record) {
    return record.value() instanceof Struct value
        && value.schema().field("message") != null
        && value.get("message") instanceof Struct message
        && message.schema().field("prefix") != null
        && ExactCopy.LOG_MESSAGE.equals(message.get("prefix"));
  }

  @Override
  public void commit() throws InterruptedException {
    debezium.commit();
  }

  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata)
      throws InterruptedException {
    if (metadata != null && !heartbeatTopic.equals(record.topic())) {
      gauge.written();
    }
    if (!TableCapture.isOwn(record.sourcePartition())) {
      ChangeEvent event = ChangeEvent.of(record.value());
      if (event != null
          && event.envelope().getStruct("source").get("ts_ms") instanceof Long madeAtMs) {
        gauge.changed(madeAtMs, System.currentTimeMillis());
      }
      debezium.commitRecord(record, metadata);
    }
  }

  @Override
  public void stop() {
    try (TableCapture _ = capture) {
      debezium.stop();
    }
  }
}
