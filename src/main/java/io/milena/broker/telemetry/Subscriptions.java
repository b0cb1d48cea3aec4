package io.milena.broker.telemetry;

import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.ClientMetricsSubscription;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.RequestContext;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The client metrics subscriptions of the cluster, as of the latest metadata. This class is
 * thread-safe.
 */
public final class Subscriptions implements MetadataService.MetadataListener {

  /**
   * The combined request of all subscriptions that match one client.
   *
   * @param metrics the prefixes of the requested names, sorted; just {@code *} for all metrics
   */
  record Requested(List<String> metrics, int intervalMs) {

    /**
     * Returns the subscription ID, which is the same on every node and changes with the request.
     */
    int id(Uuid instance) {
      return Objects.hash(metrics, intervalMs, instance);
    }

    boolean includes(String metric) {
      return metrics.stream()
          .anyMatch(
              prefix -> prefix.equals(ClientMetricsSubscription.ALL) || metric.startsWith(prefix));
    }
  }

  private volatile List<ClientMetricsSubscription> all = List.of();

  @Override
  public void onImage(MetadataDelta delta, MetadataImage image) {
    if (delta.configs().stream()
        .anyMatch(resource -> resource.type() == ConfigResource.Type.CLIENT_METRICS)) {
      all =
          ClientMetricsSubscription.resources(image).stream()
              .map(image::overrides)
              .map(ClientMetricsSubscription::parse)
              .toList();
    }
  }

  /**
   * Returns whether ApiVersions lists an API. The telemetry APIs are listed only while there is a
   * subscription, because clients poll them whenever they are.
   */
  public boolean advertises(short apiKey) {
    return (apiKey != ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS.id && apiKey != ApiKeys.PUSH_TELEMETRY.id)
        || !all.isEmpty();
  }

  /** Combines the subscriptions that match a client. Must be called on its network thread. */
  Requested of(RequestContext context, Uuid instance) {
    Map<String, String> client =
        Map.of(
            "client_instance_id", instance.toString(),
            "client_id", ClientInstance.clientId(context),
            "client_software_name", context.clientSoftware().name(),
            "client_software_version", context.clientSoftware().version(),
            "client_source_address", context.clientAddress().getAddress().getHostAddress(),
            "client_source_port", Integer.toString(context.clientAddress().getPort()));
    SortedSet<String> metrics = new TreeSet<>();
    List<ClientMetricsSubscription> matching =
        all.stream().filter(each -> each.matches(client)).toList();
    matching.forEach(each -> metrics.addAll(each.metrics()));
    return new Requested(
        metrics.contains(ClientMetricsSubscription.ALL)
            ? List.of(ClientMetricsSubscription.ALL)
            : List.copyOf(metrics),
        matching.stream()
            .mapToInt(ClientMetricsSubscription::intervalMs)
            .min()
            .orElse(ClientMetricsSubscription.DEFAULT_INTERVAL_MS));
  }
}
