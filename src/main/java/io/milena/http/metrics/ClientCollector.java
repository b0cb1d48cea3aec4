package io.milena.http.metrics;

import io.milena.broker.telemetry.ClientInstance;
import io.milena.broker.telemetry.ClientMetrics;
import io.milena.broker.telemetry.ClientSample;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * Exports the metrics that clients have pushed (KIP-714). Their names and labels are untrusted, so
 * they get their own prefix, and no combination of them can make a scrape invalid.
 */
final class ClientCollector implements MultiCollector {

  private static final String PREFIX = "kafka_client_";
  private static final String KAFKA_NAMESPACE = "org.apache.kafka.";
  private static final Pattern INVALID = Pattern.compile("[^a-zA-Z0-9]+");

  /** The suffixes that the exposition formats reserve, and that the client library rejects. */
  private static final Pattern RESERVED_SUFFIXES =
      Pattern.compile("(?:_(?:total|created|bucket|info))++$");

  /** The series of one metric. The first sample determines the type. */
  private record Family(boolean isCounter, Map<Labels, Double> values) {}

  private final ClientMetrics metrics;

  ClientCollector(ClientMetrics metrics) {
    this.metrics = metrics;
  }

  @Override
  public MetricSnapshots collect() {
    Map<ClientInstance, List<ClientSample>> clients = metrics.samples();
    List<MetricSnapshot> snapshots = translate(clients);
    snapshots.add(
        new Samples(
                "milena_client_metrics_instances", "Clients that push their metrics to this node")
            .add(clients.size())
            .gauge());
    snapshots.add(
        new Samples(
                "milena_client_metrics_dropped",
                "Pushed values that exceeded a limit or had an unsupported type")
            .add(metrics.dropped())
            .counter());
    return new MetricSnapshots(snapshots);
  }

  /** Groups the samples of all clients into Prometheus metrics. */
  static List<MetricSnapshot> translate(Map<ClientInstance, List<ClientSample>> clients) {
    Map<String, Family> families = new HashMap<>();
    clients.forEach((client, samples) -> {
      for (ClientSample sample : samples) {
        Family family =
            families.computeIfAbsent(
                nameOf(sample), _ -> new Family(sample.isCounter(), new HashMap<>()));
        if (family.isCounter() == sample.isCounter()) {
          family.values().put(labelsOf(client, sample), sample.value());
        }
      }
    });
    List<MetricSnapshot> snapshots = new ArrayList<>();
    families.forEach((name, family) -> {
      Samples samples = new Samples(name, "Pushed by clients");
      family.values().forEach((labels, value) -> samples.add(value, labels));
      snapshots.add(family.isCounter() ? samples.counter() : samples.gauge());
    });
    return snapshots;
  }

  private static String nameOf(ClientSample sample) {
    String name =
        sample.name().startsWith(KAFKA_NAMESPACE)
            ? sample.name().substring(KAFKA_NAMESPACE.length())
            : sample.name();
    return RESERVED_SUFFIXES
        .matcher(PREFIX + INVALID.matcher(name).replaceAll("_"))
        .replaceFirst("");
  }

  private static Labels labelsOf(ClientInstance client, ClientSample sample) {
    Map<String, String> labels = new TreeMap<>();
    sample
        .labels()
        .forEach((key, value) -> {
          String name = INVALID.matcher(key).replaceAll("_");
          if (!value.isEmpty()) {
            labels.put(
                !name.isEmpty() && Character.isLetter(name.charAt(0)) ? name : "label_" + name,
                value);
          }
        });
    labels.put("client_id", client.clientId());
    labels.put("client_instance_id", client.id().toString());
    labels.put("user", client.user());
    return Labels.of(List.copyOf(labels.keySet()), List.copyOf(labels.values()));
  }
}
