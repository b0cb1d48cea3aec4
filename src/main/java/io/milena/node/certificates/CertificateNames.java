package io.milena.node.certificates;

import io.milena.node.settings.HostPort;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSecurity;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Collects the host names and IP addresses that a node's certificates must be valid for. */
final class CertificateNames {

  private CertificateNames() {}

  static Set<String> of(NodeConfig config) {
    Set<String> names = new TreeSet<>(Set.of("localhost", "127.0.0.1", literal("::1")));
    boolean isEveryInterface = config.http().port() >= 0 && config.http().isWildcard();
    for (KafkaListener listener : config.listeners().all()) {
      add(names, listener.bind());
      add(names, listener.connectAddress());
      isEveryInterface |= listener.bind().isWildcard();
    }
    add(names, config.http());
    Stream.of(config.akka().getString("milena.certificate-hosts").split(","))
        .filter(host -> !host.isBlank())
        .forEach(host -> names.add(literal(host.strip())));
    add(names, config.cluster().address());
    if (isEveryInterface) {
      addInterfaces(names);
    }
    return names;
  }

  /**
   * Returns the advertised hosts of the TLS listeners, which any listener certificate must cover.
   */
  static Set<String> advertised(NodeConfig config) {
    Set<String> names = new TreeSet<>();
    config.listeners().all().stream()
        .filter(listener -> listener.advertised().isPresent())
        .filter(listener -> NodeSecurity.isEncrypted(listener.protocol()))
        .forEach(listener -> add(names, listener.connectAddress()));
    return names;
  }

  private static void add(Set<String> names, HostPort address) {
    if (!address.isWildcard()) {
      names.add(literal(address.host()));
    }
  }

  private static void addInterfaces(Set<String> names) {
    try {
      NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .filter(address -> !address.isLinkLocalAddress())
          .map(InetAddress::getHostAddress)
          .forEach(address -> names.add(literal(address)));
    } catch (SocketException unknown) {
      // Fall back to the configured names.
    }
  }

  /**
   * Normalizes a host to the form used in certificates. An IPv6 address has several textual forms.
   */
  private static String literal(String host) {
    String withoutZone = host.replaceFirst("%.*", "");
    return withoutZone.contains(":")
        ? InetAddress.ofLiteral(withoutZone).getHostAddress()
        : withoutZone.toLowerCase(Locale.ROOT);
  }
}
