package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListConfigResourcesOptions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests client metrics (KIP-714) from the subscription to {@code /metrics}. */
@Timeout(120)
class ClientTelemetryTest {

  @Test
  void theRequestedMetricsOfMatchingClientsAreExported(@TempDir Path data) throws Exception {
    try (TestNode node = TestNode.start(data, Map.of("milena.http", "127.0.0.1:0"));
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
      }
    }
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }
}
