package io.milena.connect.copy;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.kafka.common.metrics.Metrics;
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

/** Runs a source from its beginning beside the real one, without storing any offsets. */
public final class DetachedSource implements AutoCloseable {

  private final Connector connector;
  private final Context context;
  private @Nullable SourceTask task;

  /** The thread that uses the instance must have the connector's class loader. */
  public DetachedSource(Connector connector, Map<String, String> settings) {
    this.connector = connector;
    context = new Context(settings, new PluginMetricsImpl(new Metrics(), Map.of()));
  }

  /**
   * Returns the settings for a snapshot of a Debezium source that uses no locks, history, slot or
   * signals, because the real connector may be running.
   */
  public static Map<String, String> withoutSideEffects(Map<String, String> debezium) {
    Map<String, String> settings = new HashMap<>(debezium);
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
    return settings;
  }

  /** Starts the connector and its first task, and returns false if it has none. */
  public boolean start() {
    connector.initialize(context);
    connector.start(context.configs);
    List<Map<String, String>> tasks = connector.taskConfigs(1);
    if (tasks.isEmpty()) {
      return false;
    }
    task = (SourceTask) Utils.newInstance(connector.taskClass());
    task.initialize(context);
    task.start(tasks.getFirst());
    return true;
  }

  /** Returns the next records, which may be none. */
  public List<SourceRecord> poll() throws InterruptedException {
    return requireNonNullElse(requireNonNull(task).poll(), List.of());
  }

  @Override
  public void close() {
    if (task != null) {
      Utils.closeQuietly(task::stop, "a detached task");
    }
    connector.stop();
  }

  private record Context(Map<String, String> configs, PluginMetrics pluginMetrics)
      implements SourceTaskContext, SourceConnectorContext, OffsetStorageReader {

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
    public void requestTaskReconfiguration() {}

    @Override
    public void raiseError(Exception failure) {
      throw new ConnectException(failure);
    }
  }
}
