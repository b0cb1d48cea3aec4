package io.milena.node.settings;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.network.ListenerName;

/**
 * Derives join addresses from Kafka's settings. If every node is also a controller, they are the
 * controller listeners in {@code controller.quorum.voters} or {@code
 * controller.quorum.bootstrap.servers}.
 */
final class ControllerQuorum {

  private ControllerQuorum() {}

  /**
   * Returns the {@code HOST:PORT} of every controller. The list is empty if there is only one, or
   * if this node is not a controller.
   */
  static List<String> names(Map<String, String> kafka) {
    if (!kafka.getOrDefault("process.roles", "controller").contains("controller")) {
      return List.of();
    }
    String voters = kafka.getOrDefault("controller.quorum.voters", "");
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
    return names.size() > 1 ? names : List.of();
  }

  /**
   * Returns the settings with those of the inter-broker listener applied to the controller
   * listeners, because new nodes connect there with the inter-broker protocol and credentials. The
   * SASL settings are replaced, and a controller listener's own TLS settings take precedence.
   */
  static Map<String, String> withListenerSecurity(
      Map<String, String> kafka, ListenerSettings listeners) {
    if (names(kafka).isEmpty()) {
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
