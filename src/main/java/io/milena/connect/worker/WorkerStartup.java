package io.milena.connect.worker;

import io.milena.connect.copy.WorkerRuntime;
import io.milena.connect.copy.sink.ExactJdbcTask;
import io.milena.connect.copy.source.CaptureTask;
import io.milena.connect.copy.source.SourceGauge;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.connect.cli.ConnectDistributed;
import org.apache.kafka.connect.cli.ConnectStandalone;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.connector.policy.ConnectorClientConfigOverridePolicy;
import org.apache.kafka.connect.runtime.Connect;
import org.apache.kafka.connect.runtime.Herder;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.runtime.isolation.Plugins;
import org.apache.kafka.connect.runtime.rest.ConnectRestServer;
import org.apache.kafka.connect.runtime.rest.RestClient;
import org.apache.kafka.connect.runtime.rest.RestServer;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.source.SourceTask;

/**
 * Starts Connect's runtime as its own command line does, but with plugins that surround the tasks
 * of Debezium. Connect has no extension point for tasks.
 */
final class WorkerStartup {

  private final Map<String, String> settings;
  private final Map<String, Object> client;
  private final Map<String, SourceGauge> gauges;
  private final CompletableFuture<WorkerRuntime> runtime = new CompletableFuture<>();

  private interface HerderCreation<C> {
    Herder create(
        C config,
        String workerId,
        Plugins plugins,
        ConnectorClientConfigOverridePolicy policy,
        RestServer server,
        RestClient client);
  }

  WorkerStartup(
      Map<String, String> settings, Map<String, Object> client, Map<String, SourceGauge> gauges) {
    this.settings = settings;
    this.client = client;
    this.gauges = gauges;
  }

  Connect<?> start() {
    return WorkerSettings.isStandalone(settings)
        ? new Standalone().start()
        : new Distributed().start();
  }

  private <C extends WorkerConfig> Connect<?> start(
      Function<Map<String, String>, C> parsing, HerderCreation<C> herders) {
    Plugins plugins = new SurroundingPlugins();
    // The configuration can name classes of plugins.
    plugins.compareAndSwapWithDelegatingLoader();
    C config = parsing.apply(settings);
    RestClient restClient = new RestClient(config);
    ConnectRestServer server =
        new ConnectRestServer(config.rebalanceTimeout(), restClient, config.originals());
    server.initializeServer();
    URI address = server.advertisedUrl();
    Herder herder =
        herders.create(
            config,
            address.getHost() + ":" + address.getPort(),
            plugins,
            plugins.newPlugin(
                config.getString(WorkerConfig.CONNECTOR_CLIENT_POLICY_CLASS_CONFIG),
                config,
                ConnectorClientConfigOverridePolicy.class),
            server,
            restClient);
    StoredErrors.hideInStatuses(herder);
    runtime.complete(new WorkerRuntime(herder, config, client));
    Connect<Herder> connect = new Connect<>(herder, server);
    connect.start();
    return connect;
  }

  private final class Standalone extends ConnectStandalone {
    Connect<?> start() {
      return WorkerStartup.this.start(this::createConfig, this::createHerder);
    }
  }

  private final class Distributed extends ConnectDistributed {
    Connect<?> start() {
      return WorkerStartup.this.start(this::createConfig, this::createHerder);
    }
  }

  private final class SurroundingPlugins extends Plugins {

    SurroundingPlugins() {
      super(settings);
    }

    @Override
    public Task newTask(Class<? extends Task> type) {
      Task task = super.newTask(type);
      if (task instanceof SourceTask source && type.getName().startsWith("io.debezium.")) {
        return new CaptureTask(source, runtime.join(), gauges);
      }
      return task instanceof SinkTask sink
              && type.getName().startsWith("io.debezium.connector.jdbc.")
          ? new ExactJdbcTask(sink)
          : task;
    }
  }
}
