package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the endpoints that a node advertises. The inter-node endpoint comes first. */
class KafkaListenersTest {

  private static List<String> endpoints(Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT");
    NodeConfig config =
        NodeConfig.load(
            new StartOptions(
                Path.of("data"),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                List.of(),
                all));
    return KafkaListeners.endpoints(config.listeners(), config.cluster().address().host()).stream()
        .map(each -> each.listener() + "://" + each.host() + ":" + each.port())
        .toList();
  }

  @Test
  void interBrokerListenerComesFirst() {
    assertThat(
            endpoints(
                Map.of(
                    "listeners", "HOST://:9092,PLAINTEXT://:19092",
                    "advertised.listeners", "HOST://localhost:9092,PLAINTEXT://broker:19092")))
        .containsExactly("PLAINTEXT://broker:19092", "HOST://localhost:9092");
  }

  @Test
  void externalAdvertisedAddressIsUsedOnlyForClients() {
    Map<String, String> settings =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:9092",
            "advertised.listeners", "PLAINTEXT://outside.example:31001");
    assertThat(endpoints(settings))
        .containsExactly(
            Endpoint.INTER_NODE + "://127.0.0.1:9092", "PLAINTEXT://outside.example:31001");

    Map<String, String> chosen = new HashMap<>(settings);
    chosen.put("inter.broker.listener.name", "PLAINTEXT");
    assertThat(endpoints(chosen)).containsExactly("PLAINTEXT://outside.example:31001");
  }

  @Test
  void wildcardListenerUsesClusterHostForInterNodeEndpoint() {
    Map<String, String> settings =
        Map.of(
            "listeners", "PLAINTEXT://0.0.0.0:9092",
            "advertised.listeners", "PLAINTEXT://outside.example:31001");
    assertThat(endpoints(settings)).containsExactly("PLAINTEXT://outside.example:31001");

    Map<String, String> named = new HashMap<>(settings);
    named.put("milena.cluster.host", "10.0.0.1");
    assertThat(endpoints(named))
        .containsExactly(
            Endpoint.INTER_NODE + "://10.0.0.1:9092", "PLAINTEXT://outside.example:31001");
  }
}
