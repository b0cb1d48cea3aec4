package io.milena.connect.dryrun;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.WorkerGroup;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.connect.connector.Connector;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.apache.kafka.connect.runtime.standalone.StandaloneConfig;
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

  /** Returns access to the worker's plugins, offsets and cluster. */
  public WorkerRuntime runtime() {
    return new WorkerRuntime(herder, settings, client);
  }

  Plugins plugins() {
    return herder.plugins();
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
