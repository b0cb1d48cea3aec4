package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.http.peer.HttpAddressApi;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;

/** Finds the schema registry of a worker's cluster: the HTTP ports of its bootstrap servers. */
final class RegistryDiscovery {

  private static final int TIMEOUT_MS = 5_000;

  private RegistryDiscovery() {}

  /**
   * Returns the URLs, separated by commas. A failure yields an empty string, because only a
   * converter without {@code schema.registry.url} needs them, and it reports their absence.
   */
  static String urls(Map<String, String> workerSettings) {
    try {
      Map<String, String> settings = WorkerDirectory.resolved(workerSettings);
      PrivateClient client = Connection.privateClient(settings);
      return Connection.parseAll(settings.getOrDefault("bootstrap.servers", "")).stream()
          .flatMap(node -> url(client, node).stream())
          .distinct()
          .collect(Collectors.joining(","));
    } catch (CliException | KafkaException _) {
      return "";
    }
  }

  private static Optional<String> url(PrivateClient client, InetSocketAddress node) {
    try {
      return HttpAddressApi.request(client, node, TIMEOUT_MS);
    } catch (IOException _) {
      return Optional.empty();
    }
  }
}
