package io.milena.cli.cluster;

import io.milena.cli.Connection;
import io.milena.security.CertificateAuthority;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.Node;

/**
 * Finds the nodes that lack the operator's certificate although others have one, as a node does
 * after it was added or replaced.
 */
final class CertificateReport {

  private static final int HANDSHAKE_TIMEOUT_MS = 5_000;

  private CertificateReport() {}

  /** Returns a warning about such nodes. Nodes that do not respond are not considered. */
  static Optional<String> warning(Connection connection, List<Node> nodes) {
    if (nodes.size() < 2 || !connection.usesTls()) {
      return Optional.empty();
    }
    Map<Integer, Boolean> isGenerated = new ConcurrentSkipListMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Node node : nodes) {
        threads.execute(() ->
            isGenerated(connection, node).ifPresent(value -> isGenerated.put(node.id(), value)));
      }
    }
    if (!isGenerated.containsValue(true) || !isGenerated.containsValue(false)) {
      return Optional.empty();
    }
    isGenerated.values().removeIf(value -> !value);
    return Optional.of(
        "nodes %s present a certificate from the cluster's CA, but the others present your own. Clients that trust only your CA reject these nodes: run 'bin/milena certs use' on them"
            .formatted(isGenerated.keySet()));
  }

  private static Optional<Boolean> isGenerated(Connection connection, Node node) {
    try {
      InetSocketAddress address = new InetSocketAddress(node.host(), node.port());
      X509Certificate presented = connection.certificates(address, HANDSHAKE_TIMEOUT_MS).getFirst();
      String subject = presented.getSubjectX500Principal().getName();
      return Optional.of(subject.equals("CN=" + CertificateAuthority.NODE_NAME));
    } catch (IOException unresponsive) {
      return Optional.empty();
    }
  }
}
