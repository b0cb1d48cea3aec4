package io.milena.node.settings;

import io.milena.metadata.image.NodeRole;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Derives join addresses from Kafka's settings. They are the controller listeners in {@code
 * controller.quorum.voters} or {@code controller.quorum.bootstrap.servers}.
 */
final class ControllerQuorum {

  private static final String VOTERS = "controller.quorum.voters";

  private ControllerQuorum() {}

  /** Returns the {@code HOST:PORT} of every controller, or none if this node is the only one. */
  static List<String> names(Map<String, String> kafka) {
    String voters = kafka.getOrDefault(VOTERS, "");
    List<String> names =
        Stream.of(
                (voters.isBlank()
                        ? kafka.getOrDefault("controller.quorum.bootstrap.servers", "")
                        : voters)
                    .split(","))
            .map(voter -> voter.substring(voter.indexOf('@') + 1).strip())
            .filter(name -> !name.isEmpty())
            .distinct()
            .toList();
    return names.size() > 1 || NodeRole.of(kafka) == NodeRole.BROKER ? names : List.of();
  }

  /**
   * Returns whether this node serves clients, and is also a join address at its controller
   * listeners.
   */
  static boolean isCombinedWithOthers(Map<String, String> kafka) {
    return NodeRole.of(kafka) == NodeRole.COMBINED && !names(kafka).isEmpty();
  }

  /** Returns this node's address in {@code controller.quorum.voters}, if it is listed. */
  static Optional<HostPort> ownAddress(Map<String, String> kafka) {
    String prefix = kafka.getOrDefault("node.id", "").strip() + "@";
    return Stream.of(kafka.getOrDefault(VOTERS, "").split(","))
        .map(String::strip)
        .filter(voter -> voter.startsWith(prefix))
        .findFirst()
        .map(voter -> HostPort.parse(VOTERS, voter.substring(prefix.length())));
  }

  /**
   * Returns the controller listener through which a broker joins, or empty if this node has another
   * role or other join addresses.
   *
   * @throws StartupException if only one of that listener and the inter-broker listener uses TLS
   */
  static Optional<KafkaListener> listenerToJoin(
      Map<String, String> kafka, ListenerSettings listeners, List<HostPort> join) {
    if (NodeRole.of(kafka) != NodeRole.BROKER
        || join.isEmpty()
        || !names(kafka).stream()
            .map(name -> HostPort.parse(VOTERS, name))
            .toList()
            .containsAll(join)) {
      return Optional.empty();
    }
    String name = ListenerSettings.firstControllerName(kafka);
    SecurityProtocol protocol = ListenerSettings.controllerProtocol(kafka, name);
    KafkaListener own = listeners.betweenNodes();
    if (NodeSecurity.isEncrypted(protocol) != NodeSecurity.isEncrypted(own.protocol())) {
      throw StartupException.wrongConfiguration(
          "controller listener %s uses %s and inter-broker listener %s uses %s, but controllers also connect to brokers: use TLS for both or for neither in %s"
              .formatted(name, protocol, own.name(), own.protocol(), ListenerSettings.PROTOCOLS));
    }
    return Optional.of(new KafkaListener(name, protocol, join.getFirst(), Optional.empty()));
  }

  /**
   * Returns the settings with those of the inter-broker listener applied to the controller
   * listeners, because new nodes connect there with the inter-broker protocol and credentials. The
   * SASL settings are replaced, and a controller listener's own TLS settings take precedence.
   */
  static Map<String, String> withListenerSecurity(
      Map<String, String> kafka, ListenerSettings listeners) {
    if (!isCombinedWithOthers(kafka)) {
      return kafka;
    }
    Map<String, String> all = new TreeMap<>(kafka);
    String source = new ListenerName(listeners.betweenNodes().name()).configPrefix();
    for (String name : ListenerSettings.controllerNames(kafka)) {
      String target = new ListenerName(name).configPrefix();
      all.keySet().removeIf(key -> key.startsWith(target) && key.contains(".sasl."));
      kafka.forEach((key, value) -> {
        if (key.startsWith(source) && (key.contains(".sasl.") || key.contains(".ssl."))) {
          all.putIfAbsent(target + key.substring(source.length()), value);
        }
      });
    }
    return all;
  }
}
