package io.milena.http.metrics;

import io.milena.http.HttpNode;
import io.milena.network.NetworkMetrics;
import io.milena.security.quota.QuotaUtilization;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import org.apache.kafka.common.quota.ClientQuotaEntity;

/** Collects the metrics of the Kafka listeners. */
final class NetworkCollector implements MultiCollector {

  private final HttpNode node;

  NetworkCollector(HttpNode node) {
    this.node = node;
  }

  @Override
  public MetricSnapshots collect() {
    NetworkMetrics.Snapshot now = node.broker().sources().server().metrics();
    Samples requests = new Samples("milena_kafka_requests", "Kafka protocol requests started");
    now.requests().forEach((api, count) -> requests.add(count, Labels.of("api", api.name)));
    Samples throttled =
        new Samples("milena_throttled", "Requests and connections that exceeded a client quota");
    Samples throttleSeconds =
        new Samples("milena_throttle_seconds", "Time for which clients were throttled by quotas");
    now.throttled()
        .forEach((type, each) -> {
          throttled.add(each.count(), Labels.of("quota", type.key()));
          throttleSeconds.add(each.seconds(), Labels.of("quota", type.key()));
        });
    Samples quotas =
        new Samples(
            "milena_quota_usage_ratio",
            "Fraction of a client quota in use, for the 100 highest; 1 is the limit");
    for (QuotaUtilization use : now.quotas()) {
      quotas.add(
          use.ratio(),
          Labels.of(
              "quota", use.quota(),
              "user", use.names().getOrDefault(ClientQuotaEntity.USER, ""),
              "client_id", use.names().getOrDefault(ClientQuotaEntity.CLIENT_ID, ""),
              "ip", use.names().getOrDefault(ClientQuotaEntity.IP, "")));
    }
    return MetricSnapshots.of(
        requests.counter(),
        throttled.counter(),
        throttleSeconds.counter(),
        quotas.gauge(),
        Samples.histogram(
            "milena_kafka_request_seconds",
            "Time from reading a request to its response; a Fetch may wait for records",
            NetworkMetrics.LATENCY_BOUNDS_SECONDS,
            now.latencies().entrySet().stream()
                .map(each ->
                    new Samples.Observations(
                        Labels.of("api", each.getKey().name),
                        each.getValue().counts(),
                        each.getValue().sumSeconds()))
                .toList()),
        new Samples("milena_kafka_received_bytes", "Bytes received by the Kafka listeners")
            .add(now.bytesIn())
            .counter(),
        new Samples("milena_kafka_sent_bytes", "Bytes sent by the Kafka listeners")
            .add(now.bytesOut())
            .counter(),
        new Samples("milena_kafka_connections", "Connections to the Kafka listeners that are open")
            .add(now.connectionsOpen())
            .gauge(),
        new Samples("milena_kafka_connections_accepted", "Connections that were accepted")
            .add(now.connectionsAccepted())
            .counter(),
        new Samples(
                "milena_kafka_connections_refused",
                "Connections closed at once because of max.connections.per.ip")
            .add(now.connectionsRefused())
            .counter(),
        new Samples(
                "milena_kafka_connections_malformed",
                "Connections closed because of a malformed request")
            .add(now.malformed())
            .counter(),
        new Samples("milena_kafka_request_memory_bytes", "Memory held by Kafka protocol requests")
            .add(now.bufferBytesUsed())
            .gauge());
  }
}
