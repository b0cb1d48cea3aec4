package io.milena.http.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.telemetry.ClientInstance;
import io.milena.broker.telemetry.ClientSample;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class ClientCollectorTest {

  private static final ClientInstance CLIENT = new ClientInstance(new Uuid(1, 2), "alice", "app");
  private static final List<String> FRAGMENTS =
      List.of(
          "",
          "a",
          ".",
          "_",
          "__",
          "9",
          "total",
          ".total",
          ".created",
          ".bucket",
          ".info",
          "le",
          "user",
          "é\n\"");

  private static String scrape(List<ClientSample> samples) throws IOException {
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    new PrometheusTextFormatWriter(false)
        .write(text, new MetricSnapshots(ClientCollector.translate(Map.of(CLIENT, samples))));
    return text.toString(StandardCharsets.UTF_8);
  }

  @Test
  void aClientCannotOverrideTheLabelsThatIdentifyIt() throws IOException {
    ClientSample sample =
        new ClientSample(
            "org.apache.kafka.producer.x.total",
            true,
            Map.of("user", "admin", "client.id", "other"),
            3);

    assertThat(scrape(List.of(sample)))
        .contains(
            "kafka_client_producer_x_total{client_id=\"app\",client_instance_id=\""
                + CLIENT.id()
                + "\",user=\"alice\"} 3.0");
  }

  @Test
  void hostileNamesYieldOnlyValidAndDistinctSeries() throws IOException {
    List<ClientSample> samples = new ArrayList<>();
    for (String first : FRAGMENTS) {
      for (String second : FRAGMENTS) {
        samples.add(
            new ClientSample(
                first + second, samples.size() % 3 == 0, Map.of(second + first, "v"), 1));
        samples.add(
            new ClientSample(
                second + first, samples.size() % 3 == 0, Map.of(first, ""), Double.NaN));
      }
    }

    assertThat(
            scrape(samples)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .map(line -> line.substring(0, line.lastIndexOf(' '))))
        .isNotEmpty()
        .doesNotHaveDuplicates()
        .allMatch(series -> series.matches("kafka_client\\w*\\{([a-zA-Z]\\w*=\"[^\"]+\",?)+}"));
  }
}
