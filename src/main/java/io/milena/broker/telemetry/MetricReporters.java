package io.milena.broker.telemetry;

import io.milena.broker.NodeIdentity;
import io.milena.network.handler.RequestContext;
import io.milena.security.PluginRequestContext;
import io.milena.security.ServerPlugins;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.apache.kafka.common.ClusterResource;
import org.apache.kafka.common.ClusterResourceListener;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.message.PushTelemetryRequestData;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.KafkaMetricsContext;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.telemetry.ClientTelemetryContext;
import org.apache.kafka.server.telemetry.ClientTelemetryExporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporterProvider;
import org.apache.kafka.server.telemetry.ClientTelemetryPayload;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The plugins in {@code metric.reporters}. They receive metrics of this node, and those that
 * clients push (KIP-714). The failure of a reporter affects neither the node nor the other
 * reporters. This class is thread-safe.
 */
public final class MetricReporters {

  private static final Logger LOG = LoggerFactory.getLogger(MetricReporters.class);
  private static final String CONFIG = "metric.reporters";
  private static final String LABEL_PREFIX = "metrics.context.";

  private record Sender(int pushIntervalMs, AuthorizableRequestContext authorizableRequestContext)
      implements ClientTelemetryContext {}

  private record Payload(
      Uuid clientInstanceId, boolean isTerminating, String contentType, ByteBuffer data)
      implements ClientTelemetryPayload {}

  private final ServerPlugins plugins;
  private final Map<String, SecurityProtocol> protocols;
  private final List<MetricsReporter> reporters = new ArrayList<>();
  private final Map<MetricsReporter, ClientTelemetryExporter> exporters = new LinkedHashMap<>();

  /** The plugins whose failure has been logged. */
  private final Set<MetricsReporter> failed = ConcurrentHashMap.newKeySet();

  /**
   * Starts the reporters, which are closed with the other plugins.
   *
   * @param protocols the security protocol of each listener
   */
  public MetricReporters(
      NodeIdentity node,
      String clusterId,
      Map<String, SecurityProtocol> protocols,
      ServerPlugins plugins) {
    this.plugins = plugins;
    this.protocols = protocols;
    for (String name :
        node.staticConfig().getOrDefault(CONFIG, "").strip().split("\\s*,\\s*", -1)) {
      if (name.isEmpty() || name.equals(JmxReporter.class.getName())) {
        continue; // The node registers its own MBeans.
      }
      try {
        reporters.add(
            plugins.create(CONFIG, name, MetricsReporter.class, it -> start(it, node, clusterId)));
      } catch (ConfigException failure) {
        LOG.warn("The node runs without one of its metric reporters: {}", failure.getMessage());
      }
    }
  }

  private void start(MetricsReporter reporter, NodeIdentity node, String clusterId) {
    String nodeId = Integer.toString(node.nodeId());
    Map<String, String> settings = new HashMap<>(node.staticConfig());
    settings.put("broker.id", nodeId);
    settings.putIfAbsent("process.roles", "broker,controller");
    Map<String, String> labels =
        new HashMap<>(Map.of("kafka.cluster.id", clusterId, "kafka.node.id", nodeId));
    settings.forEach((name, value) -> {
      if (name.startsWith(LABEL_PREFIX)) {
        labels.put(name.substring(LABEL_PREFIX.length()), value);
      }
    });
    reporter.configure(settings);
    reporter.contextChange(new KafkaMetricsContext("kafka.server", labels));
    reporter.init(new ArrayList<>());
    if (reporter instanceof ClusterResourceListener listener) {
      listener.onUpdate(new ClusterResource(clusterId));
    }
    ClientTelemetryExporter exporter = exporterOf(reporter);
    if (exporter != null) {
      exporters.put(reporter, exporter);
    }
  }

  @SuppressWarnings({"deprecation", "removal"}) // Existing plugins implement the older interface.
  private static @Nullable ClientTelemetryExporter exporterOf(MetricsReporter reporter) {
    return switch (reporter) {
      case ClientTelemetryExporterProvider provider -> provider.clientTelemetryExporter();
      case org.apache.kafka.server.telemetry.ClientTelemetry provider -> {
        var receiver = provider.clientReceiver();
        yield (sender, payload) ->
            receiver.exportMetrics(sender.authorizableRequestContext(), payload);
      }
      default -> null;
    };
  }

  public boolean isEmpty() {
    return reporters.isEmpty();
  }

  /** Returns whether a reporter receives the metrics of clients. */
  public boolean hasExporters() {
    return !exporters.isEmpty();
  }

  /** Calls each reporter. This method blocks for as long as they do. */
  public void forEach(Consumer<MetricsReporter> action) {
    reporters.forEach(reporter -> call(reporter, () -> action.accept(reporter)));
  }

  /** Returns the task that passes a push to the reporters. Must be called on its network thread. */
  Runnable export(RequestContext context, PushTelemetryRequestData push, int intervalMs) {
    var request =
        new PluginRequestContext(
            context.listenerName(),
            protocols.getOrDefault(context.listenerName(), SecurityProtocol.PLAINTEXT),
            context.principal(),
            context.clientAddress().getAddress(),
            context.header());
    return () ->
        exporters.forEach((reporter, exporter) -> {
          // A plugin may keep the payload, but the request's buffer is reused.
          ByteBuffer data =
              ByteBuffer.allocate(push.metrics().remaining())
                  .put(push.metrics().duplicate())
                  .flip();
          var payload = new Payload(push.clientInstanceId(), push.terminating(), "OTLP", data);
          call(reporter, () -> exporter.exportMetrics(new Sender(intervalMs, request), payload));
        });
  }

  private void call(MetricsReporter plugin, Runnable code) {
    try {
      var _ = plugins.call(Executors.callable(code));
    } catch (KafkaException failure) {
      if (failed.add(plugin)) {
        LOG.warn(
            "The metric reporter {} failed. Its further failures are not logged",
            plugin.getClass().getName(),
            failure);
      }
    }
  }
}
