package io.milena.connect.dryrun;

import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.WorkerGroup;
import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.AbstractHerder;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.Worker;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.apache.kafka.connect.runtime.rest.entities.ConnectorOffsets;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
import org.apache.kafka.connect.util.FutureCallback;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a worker that a dry run needs.
 *
 * @param settings the worker's configuration
 * @param client the settings with which its clients connect to the cluster
 * @param credentials the names of the client settings that are used for authentication
 */
public record DryRunContext(
    Herder herder,
    WorkerConfig settings,
    WorkerGroup group,
    Admin admin,
    Map<String, Object> client,
    Set<String> credentials) {

  /** Returns the worker ID, which is the HOST:PORT of its REST API. */
  public String id() {
    return herder.connectMetrics().workerId();
  }

  /** Returns whether the worker has a connector of this class name or alias. */
  public boolean hasConnector(String name) {
    return newConnector(name) != null;
  }

  @Nullable Connector newConnector(String name) {
    try {
      return name.isEmpty() ? null : plugins().newConnector(name);
    } catch (ConnectException _) {
      return null;
    }
  }

  /** Reads the offsets that a connector would start with. It need not exist. */
  Future<ConnectorOffsets> offsets(String name, Map<String, String> connectorSettings) {
    FutureCallback<ConnectorOffsets> offsets = new FutureCallback<>();
    try {
      ((Worker) workerField().get(herder)).connectorOffsets(name, connectorSettings, offsets);
    } catch (ReflectiveOperationException failure) {
      offsets.onCompletion(failure, null);
    }
    return offsets;
  }

  /** The herder reads the offsets only of existing connectors, and does not expose its worker. */
  static Field workerField() throws NoSuchFieldException {
    Field field = AbstractHerder.class.getDeclaredField("worker");
    field.setAccessible(true);
    return field;
  }

  Plugins plugins() {
    return herder.plugins();
  }

  /** Creates a read_committed consumer of raw bytes that belongs to no group. */
  KafkaConsumer<byte[], byte[]> consumer() {
    Map<String, Object> all = new HashMap<>(client);
    all.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    all.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    return new KafkaConsumer<>(all, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  /** Creates the config providers for {@code ${name:...}}. The caller must close them. */
  Map<String, ConfigProvider> providers() {
    Map<String, ConfigProvider> providers = new HashMap<>();
    for (String name : settings.getList(WorkerConfig.CONFIG_PROVIDERS_CONFIG)) {
      providers.put(
          name,
          plugins()
              .newConfigProvider(
                  settings,
                  WorkerConfig.CONFIG_PROVIDERS_CONFIG + "." + name,
                  Plugins.ClassLoaderUsage.PLUGINS));
    }
    return providers;
  }

  /**
   * Returns the complete configuration of a pipeline. A standalone worker creates its pipelines at
   * each start, so it cannot assume that one is new.
   *
   * @param running the current configuration, which is empty if the worker does not have the
   *     pipeline
   */
  public Map<String, String> connectorSettings(Pipeline pipeline, Map<String, String> running) {
    boolean isNew = running.isEmpty() && !(settings() instanceof StandaloneConfig);
    return ConnectorSettings.of(pipeline, group(), credentials(), running, isNew);
  }
}
