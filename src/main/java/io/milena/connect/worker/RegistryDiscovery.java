package io.milena.connect.worker;

import io.milena.http.peer.HttpAddressApi;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the schema registry of a worker's cluster: the HTTP ports of its live nodes.
 *
 * @param admin a client that outlives the bootstrap servers, because it has learned of the others
 * @param workerSettings the worker's settings, with variables resolved
 */
record RegistryDiscovery(Admin admin, Map<String, String> workerSettings) {
  private static final Logger LOG = LoggerFactory.getLogger(RegistryDiscovery.class);
  private static final int TIMEOUT_MS = 5_000;

  /** Returns the URLs. A failure yields none, which the converter that needs them reports. */
  List<String> urls() {
    try {
      PrivateClient client = PrivateClient.ofClientSettings(workerSettings);
      return admin
          .describeCluster(new DescribeClusterOptions().timeoutMs(TIMEOUT_MS))
          .nodes()
          .get()
          .stream()
          .flatMap(node -> url(client, node).stream())
          .distinct()
          .toList();
    } catch (ExecutionException | KafkaException failure) {
      LOG.warn("Cannot find the schema registry: {}", failure.toString());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    return List.of();
  }

  private static Optional<String> url(PrivateClient client, Node node) {
    try {
      return HttpAddressApi.request(
          client, new InetSocketAddress(node.host(), node.port()), TIMEOUT_MS);
    } catch (IOException failure) {
      LOG.warn("Cannot get the HTTP address of node {}: {}", node.id(), failure.toString());
      return Optional.empty();
    }
  }
}
