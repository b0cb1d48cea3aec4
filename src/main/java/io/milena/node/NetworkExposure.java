package io.milena.node;

import io.milena.node.settings.HostPort;
import io.milena.node.settings.NodeConfig;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Detects a node that other machines can reach without authentication or authorization. */
final class NetworkExposure {

  private NetworkExposure() {}

  /** Returns a warning for the operator if the node is exposed. */
  static Optional<String> warning(NodeConfig config) {
    if (!config.kafka("authorizer.class.name", "").isBlank()) {
      return Optional.empty();
    }
    List<HostPort> reached =
        Stream.concat(
                config.listeners().all().stream()
                    .filter(listener -> !listener.isSasl())
                    .map(listener -> listener.bind()),
                Stream.of(config.http()).filter(http -> http.port() >= 0))
            .filter(address -> !address.isLoopback())
            .toList();
    return reached.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Anyone who can reach %s can read, write and change everything: start a new node with --secure, or see docs/operations/security.md"
                .formatted(
                    reached.stream()
                        .map(address ->
                            address.host().isEmpty()
                                ? "port " + address.port()
                                : address.toString())
                        .collect(Collectors.joining(" or "))));
  }

  static boolean isLoopback(String host) {
    return new HostPort(host, 0).isLoopback();
  }
}
