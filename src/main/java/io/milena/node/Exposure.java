package io.milena.node;

import io.milena.node.settings.HostPort;
import io.milena.node.settings.NodeConfig;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Whether other machines reach a node that lets everybody do everything. */
final class Exposure {

  private Exposure() {}

  /** A line for its owner, where that is so. */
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
            .filter(address -> !isOfThisMachine(address.host()))
            .toList();
    return reached.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "everybody who reaches %s may read, write and change everything: start a new node with --secure, or see docs/security.md"
                .formatted(
                    reached.stream()
                        .map(address ->
                            address.host().isEmpty()
                                ? "port " + address.port()
                                : address.toString())
                        .collect(Collectors.joining(" or "))));
  }

  static boolean isOfThisMachine(String host) {
    return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
  }
}
