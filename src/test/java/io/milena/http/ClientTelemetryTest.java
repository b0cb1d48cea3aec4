package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporter;
import org.apache.kafka.server.telemetry.ClientTelemetryExporterProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests client metrics (KIP-714) from the subscription to {@code /metrics}. */
@Timeout(120)
class ClientTelemetryTest {

  @Test
  void theRequestedMetricsOfMatchingClientsAreExported(@TempDir Path data) throws Exception {
    String reporters =
        String.join(",", "example.Absent", Failing.class.getName(), Recording.class.getName());
    try (TestNode node =
            TestNode.start(
                data, Map.of("milena.http", "127.0.0.1:0", "metric.reporters", reporters));
        Admin admin = node.admin();
        HttpClients http = new HttpClients(node.http())) {
      ConfigResource subscription = new ConfigResource(ConfigResource.Type.CLIENT_METRICS, "sends");
      admin
          .incrementalAlterConfigs(
              Map.of(
                  subscription,
                  List.of(
                      set("metrics", "org.apache.kafka.producer.record.send."),
                      set("interval.ms", "100"),
                      set("match", "client_id=watched-.*,client_software_name=apache-kafka-java"))))
          .all()
          .get();
      assertThat(
              admin
                  .listConfigResources(
                      Set.of(ConfigResource.Type.CLIENT_METRICS), new ListConfigResourcesOptions())
                  .all()
                  .get())
          .containsExactly(subscription);
      assertThat(
              admin
                  .describeConfigs(List.of(subscription))
                  .values()
                  .get(subscription)
                  .get()
                  .get("interval.ms")
                  .source())
          .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_CLIENT_METRICS_CONFIG);

      try (var ignored = node.producer(Map.of("client.id", "other"));
          var watched = node.producer(Map.of("client.id", "watched-1"))) {
        ignored.send(new ProducerRecord<>("t", "a")).get();
        watched.send(new ProducerRecord<>("t", "b")).get();
        watched.send(new ProducerRecord<>("t", "c")).get();
        String series =
            "kafka_client_producer_record_send_total{client_id=\"watched-1\",client_instance_id=\"%s\",user=\"ANONYMOUS\"} 2.0"
                .formatted(watched.clientInstanceId(Duration.ofSeconds(60)));
        Await.until(() -> http.get("/metrics").body().contains(series), series);

        assertThat(
                http.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith("kafka_client_")))
            .allMatch(line ->
                line.startsWith("kafka_client_producer_record_send_")
                    && line.contains("watched-1"));
        Await.until(() -> !Recording.SENDERS.isEmpty(), "the reporter has received a push");
        assertThat(Recording.SENDERS).containsExactly("watched-1");
        Await.until(
            () ->
                Recording.METRICS.stream()
                    .anyMatch(it ->
                        it.metricName().name().equals("connection-count")
                            && (double) it.metricValue() > 0),
            "the reporter sees the connections");
      }
    }
    assertThat(Recording.METRICS).isEmpty();
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }

  /** Stores what it receives. */
  public static class Recording implements MetricsReporter, ClientTelemetryExporterProvider {
    static final Set<KafkaMetric> METRICS = ConcurrentHashMap.newKeySet();
    static final Set<String> SENDERS = ConcurrentHashMap.newKeySet();

    @Override
    public ClientTelemetryExporter clientTelemetryExporter() {
      return (context, payload) -> {
        assertThat(StandardCharsets.ISO_8859_1.decode(payload.data()).toString())
            .contains("record.send.total");
        SENDERS.add(context.authorizableRequestContext().clientId());
      };
    }

    @Override
    public void metricChange(KafkaMetric metric) {
      METRICS.add(metric);
    }

    @Override
    public void metricRemoval(KafkaMetric metric) {
      METRICS.remove(metric);
    }

    @Override
    public void configure(Map<String, ?> configs) {}

    @Override
    public void init(List<KafkaMetric> metrics) {}

    @Override
    public void close() {}
  }

  /** Behaves like a reporter that needs a class of Kafka's server. */
  public static class Failing extends Recording {
    @Override
    public ClientTelemetryExporter clientTelemetryExporter() {
      return (_, _) -> metricChange(null);
    }

    @Override
    public void metricChange(KafkaMetric metric) {
      throw new NoClassDefFoundError("KafkaYammerMetrics");
    }
  }
}
