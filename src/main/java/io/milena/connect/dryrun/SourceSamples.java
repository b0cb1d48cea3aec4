package io.milena.connect.dryrun;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.common.metrics.internals.PluginMetricsImpl;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceConnectorContext;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.apache.kafka.connect.storage.OffsetStorageReader;
import org.jspecify.annotations.Nullable;

/**
 * Runs a source task from the beginning until it has returned a few records, without committing
 * anything.
 */
final class SourceSamples
    implements SourceTaskContext, SourceConnectorContext, OffsetStorageReader {

  /** The setting that specifies whether a dry run may read from the source. */
  static final String ALLOWED = "milena.sample";

  private static final Duration FIRST_RECORD_WAIT = Duration.ofSeconds(20);
  private static final Duration NEXT_RECORD_WAIT = Duration.ofSeconds(2);
  private static final Duration POLL_PAUSE = Duration.ofMillis(20);

  private final PipelineDryRun dryRun;
  private final Map<String, String> settings;
  private final PluginMetrics metrics =
      new PluginMetricsImpl(new org.apache.kafka.common.metrics.Metrics(), Map.of());

  SourceSamples(PipelineDryRun dryRun) {
    this.dryRun = dryRun;
    settings = new HashMap<>(dryRun.settings);
    if (dryRun.isDebeziumSource()) {
      disableDebeziumSideEffects();
    }
  }

  /**
   * Returns whether reading is known to have no side effects. Other sources may remove messages
   * from a queue, and MirrorMaker creates topics.
   */
  static boolean isHarmless(PipelineDryRun dryRun) {
    return dryRun.settings.containsKey(ALLOWED)
        ? Boolean.parseBoolean(dryRun.setting(ALLOWED))
        : dryRun.isDebeziumSource()
            || dryRun
                .connector()
                .getClass()
                .getSimpleName()
                .matches("(FileStream|Mongo)SourceConnector");
  }

  /**
   * Configures a snapshot that uses no locks, history, slot or signals, because the real connector
   * may be running.
   */
  private void disableDebeziumSideEffects() {
    String unique = "dry_run_" + Long.toHexString(ThreadLocalRandom.current().nextLong());
    settings.keySet().removeIf(setting -> setting.matches("(heartbeat|signal|notification)\\..*"));
    settings.put("snapshot.mode", "initial_only");
    settings.put("snapshot.locking.mode", "none");
    settings.put("schema.history.internal", "io.debezium.relational.history.MemorySchemaHistory");
    settings.put("include.schema.changes", "false");
    settings.put("slot.name", unique);
    settings.put("slot.drop.on.stop", "true");
    settings.put("publication.autocreate.mode", "disabled");
    settings.put("custom.metric.tags", "trial=" + unique);
    settings.put("errors.max.retries", "0");
    settings.put("max.batch.size", "16");
    settings.put("max.queue.size", "64");
  }

  List<SourceRecord> read(int count) throws InterruptedException {
    Connector connector = dryRun.connector();
    connector.initialize(this);
    try {
      connector.start(settings);
      List<Map<String, String>> tasks = connector.taskConfigs(1);
      if (tasks.isEmpty()) {
        return List.of();
      }
      SourceTask task = (SourceTask) dryRun.worker.plugins().newTask(connector.taskClass());
      task.initialize(this);
      try {
        task.start(tasks.getFirst());
        return poll(task, count);
      } finally {
        Utils.closeQuietly(task::stop, "the task of a dry run");
      }
    } finally {
      connector.stop();
    }
  }

  private static List<SourceRecord> poll(SourceTask task, int count) throws InterruptedException {
    List<SourceRecord> records = new ArrayList<>();
    long deadlineNanos = System.nanoTime() + FIRST_RECORD_WAIT.toNanos();
    while (records.size() < count && System.nanoTime() - deadlineNanos < 0) {
      List<SourceRecord> more = task.poll();
      if (more == null || more.isEmpty()) {
        Thread.sleep(POLL_PAUSE);
      } else {
        records.addAll(more);
        deadlineNanos = System.nanoTime() + NEXT_RECORD_WAIT.toNanos();
      }
    }
    return records.stream().limit(count).toList();
  }

  @Override
  public Map<String, String> configs() {
    return settings;
  }

  @Override
  public OffsetStorageReader offsetStorageReader() {
    return this;
  }

  @Override
  public <T> @Nullable Map<String, Object> offset(Map<String, T> partition) {
    return null;
  }

  @Override
  public <T> Map<Map<String, T>, Map<String, Object>> offsets(
      Collection<Map<String, T>> partitions) {
    return new HashMap<>();
  }

  @Override
  public PluginMetrics pluginMetrics() {
    return metrics;
  }

  @Override
  public void requestTaskReconfiguration() {}

  @Override
  public void raiseError(Exception failure) {
    throw new ConnectException(failure);
  }
}
