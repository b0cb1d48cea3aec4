package io.milena.node.settings;

import io.milena.metadata.image.NodeRole;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka listeners of a node, according to Kafka's settings and rules: {@code listeners}, {@code
 * advertised.listeners}, {@code listener.security.protocol.map}, and {@code
 * inter.broker.listener.name} or {@code security.inter.broker.protocol}. The listeners in {@code
 * controller.listener.names} are omitted, because the metadata quorum has its own port, unless they
 * serve as join addresses ({@link ControllerQuorum}). A controller-only node has no other
 * listeners.
 *
 * @param all at least one listener, in the order of {@code listeners}
 * @param betweenNodes the inter-node listener
 * @param isChosen whether the inter-node listener was configured explicitly
 */
public record ListenerSettings(
    List<KafkaListener> all, KafkaListener betweenNodes, boolean isChosen) {

  /** The default port of the Kafka listener. */
  public static final int DEFAULT_PORT = 9092;

  static final String LISTENERS = "listeners";
  static final String ADVERTISED = "advertised.listeners";
  static final String PROTOCOLS = "listener.security.protocol.map";
  static final String BETWEEN_NODES = "inter.broker.listener.name";
  static final String PROTOCOL_BETWEEN_NODES = "security.inter.broker.protocol";
  static final String OF_CONTROLLERS = "controller.listener.names";

  public ListenerSettings {
    all = List.copyOf(all);
  }

  /**
   * Reads the settings.
   *
   * @param kafka the settings under Kafka's names
   * @param address the value of {@code --kafka}, which replaces {@code listeners} with a single
   *     listener
   * @throws StartupException if the settings are inconsistent or unsupported
   */
  static ListenerSettings of(Map<String, String> kafka, Optional<String> address) {
    String listeners =
        address
            .map(given -> "PLAINTEXT://" + HostPort.parse("--kafka", given))
            .orElseGet(
                () -> kafka.getOrDefault(LISTENERS, "PLAINTEXT://127.0.0.1:" + DEFAULT_PORT));
    Set<String> ofControllers = controllerNames(kafka);
    Map<String, HostPort> bound = addresses(LISTENERS, listeners);
    if (NodeRole.of(kafka) == NodeRole.CONTROLLER) {
      return ofController(kafka, bound);
    }
    Map<String, HostPort> controllers = new LinkedHashMap<>(bound);
    controllers.keySet().retainAll(ofControllers);
    bound.keySet().removeAll(ofControllers);
    if (bound.isEmpty()) {
      throw StartupException.wrongConfiguration(
          "%s is %s, which contains only listeners from %s, but this node also serves clients. Add a listener for them, such as PLAINTEXT://:9092, or set process.roles=controller"
              .formatted(LISTENERS, listeners, OF_CONTROLLERS));
    }
    rejectDuplicatePorts(bound);
    Map<String, HostPort> advertised =
        kafka.containsKey(ADVERTISED)
            ? advertised(kafka.get(ADVERTISED), bound, ofControllers)
            : bound;
    Map<String, SecurityProtocol> protocols = protocols(kafka);
    List<KafkaListener> all = new ArrayList<>();
    bound.forEach((name, bind) ->
        all.add(
            new KafkaListener(
                name, protocol(name, protocols), bind, Optional.ofNullable(advertised.get(name)))));
    KafkaListener betweenNodes = betweenNodes(kafka, all);
    if (ControllerQuorum.isCombinedWithOthers(kafka)) {
      controllers
          .keySet()
          .forEach(name -> checkNotWeakened(name, protocols.get(name), betweenNodes));
      controllers.forEach((name, bind) ->
          all.add(new KafkaListener(name, betweenNodes.protocol(), bind, Optional.empty())));
    }
    return new ListenerSettings(
        all,
        betweenNodes,
        kafka.containsKey(BETWEEN_NODES) || kafka.containsKey(PROTOCOL_BETWEEN_NODES));
  }

  /**
   * Reads the listeners of a controller-only node. Other nodes connect to the first controller
   * listener.
   */
  private static ListenerSettings ofController(
      Map<String, String> kafka, Map<String, HostPort> bound) {
    String first = firstControllerName(kafka);
    if (!bound.containsKey(first) || !controllerNames(kafka).containsAll(bound.keySet())) {
      throw StartupException.wrongConfiguration(
          "%s has %s, but a node with process.roles=controller has only the listeners in %s: set %1$s=%s://HOST:9093"
              .formatted(LISTENERS, String.join(", ", bound.keySet()), OF_CONTROLLERS, first));
    }
    rejectDuplicatePorts(bound);
    Map<String, HostPort> advertised = new HashMap<>(bound);
    ControllerQuorum.ownAddress(kafka).ifPresent(address -> advertised.put(first, address));
    if (kafka.containsKey(ADVERTISED)) {
      advertised.putAll(advertised(kafka.get(ADVERTISED), bound, Set.of()));
    }
    Map<String, KafkaListener> all = new LinkedHashMap<>();
    bound.forEach((name, bind) ->
        all.put(
            name,
            new KafkaListener(
                name,
                controllerProtocol(kafka, name),
                bind,
                Optional.ofNullable(advertised.get(name)))));
    return new ListenerSettings(
        List.copyOf(all.values()), Objects.requireNonNull(all.get(first)), true);
  }

  static String firstControllerName(Map<String, String> kafka) {
    return names(kafka.getOrDefault(OF_CONTROLLERS, ""))
        .findFirst()
        .orElseThrow(() ->
            StartupException.wrongConfiguration(
                "process.roles=%s requires %s: set it to the name of the controllers' listener, such as CONTROLLER"
                    .formatted(kafka.get(NodeRole.CONFIG), OF_CONTROLLERS)));
  }

  /** As in Kafka, a controller listener is PLAINTEXT by default if there is no protocol map. */
  static SecurityProtocol controllerProtocol(Map<String, String> kafka, String name) {
    return kafka.containsKey(PROTOCOLS)
        ? protocol(name, protocols(kafka))
        : protocols(kafka).getOrDefault(name, SecurityProtocol.PLAINTEXT);
  }

  /** A controller listener uses the protocol of the inter-broker listener, not its own. */
  private static void checkNotWeakened(
      String name, @Nullable SecurityProtocol configured, KafkaListener betweenNodes) {
    SecurityProtocol used = betweenNodes.protocol();
    if (configured != null
        && configured != used
        && configured != SecurityProtocol.PLAINTEXT
        && used != SecurityProtocol.SASL_SSL) {
      throw StartupException.wrongConfiguration(
          "controller listener %s is configured as %s, but it would use %s, the protocol of the inter-broker listener %s: give both the same protocol in %s"
              .formatted(name, configured, used, betweenNodes.name(), PROTOCOLS));
    }
  }

  /** Returns a copy with the ports that were actually bound, given by listener name. */
  public ListenerSettings at(Map<String, Integer> ports) {
    List<KafkaListener> fixed =
        all.stream()
            .map(each -> each.at(ports.getOrDefault(each.name(), each.bind().port())))
            .toList();
    return new ListenerSettings(
        fixed,
        betweenNodes.at(ports.getOrDefault(betweenNodes.name(), betweenNodes.bind().port())),
        isChosen);
  }

  /**
   * Returns the client listener: the first advertised one other than the inter-node listener, or
   * else that one. Its addresses are given to clients that connect in another way, such as over
   * HTTP.
   */
  public KafkaListener clientListener() {
    return all.stream()
        .filter(each -> each.advertised().isPresent() && !each.equals(betweenNodes))
        .findFirst()
        .orElse(betweenNodes);
  }

  /** Returns the effective listener settings under Kafka's names. */
  Map<String, String> described() {
    return Map.of(
        LISTENERS,
        all.stream()
            .map(each -> each.name() + "://" + each.bind())
            .collect(Collectors.joining(",")),
        ADVERTISED,
        all.stream()
            .filter(each -> each.advertised().isPresent())
            .map(each -> each.name() + "://" + each.connectAddress())
            .collect(Collectors.joining(",")),
        BETWEEN_NODES,
        betweenNodes.name());
  }

  /** Returns {@code controller.listener.names} in upper case. */
  public static Set<String> controllerNames(Map<String, String> kafka) {
    return names(kafka.getOrDefault(OF_CONTROLLERS, "")).collect(Collectors.toSet());
  }

  private static Stream<String> names(String value) {
    return Stream.of(value.split(",", -1))
        .map(ListenerSettings::name)
        .filter(name -> !name.isEmpty());
  }

  private static String name(String text) {
    return text.trim().toUpperCase(Locale.ROOT);
  }

  /** Parses {@code NAME://HOST:PORT,...}, preserving the order. */
  private static Map<String, HostPort> addresses(String setting, String value) {
    Map<String, HostPort> addresses = new LinkedHashMap<>();
    for (String part : value.split(",", -1)) {
      String entry = part.trim();
      int scheme = entry.indexOf("://");
      if (scheme <= 0) {
        throw StartupException.wrongConfiguration(
            "%s has '%s': write it as NAME://HOST:PORT, such as PLAINTEXT://127.0.0.1:9092"
                .formatted(setting, entry));
      }
      String name = name(entry.substring(0, scheme));
      if (addresses.put(name, HostPort.parse(setting, entry.substring(scheme + 3))) != null) {
        throw StartupException.wrongConfiguration(
            "%s has listener %s twice: each listener must have a different name"
                .formatted(setting, name));
      }
    }
    return addresses;
  }

  /** Rejects duplicate ports. As in Kafka, an IPv4 and an IPv6 address may share one. */
  private static void rejectDuplicatePorts(Map<String, HostPort> bound) {
    Map<Integer, Map.Entry<String, HostPort>> byPort = new TreeMap<>();
    for (Map.Entry<String, HostPort> each : bound.entrySet()) {
      int port = each.getValue().port();
      Map.Entry<String, HostPort> other = port == 0 ? null : byPort.put(port, each);
      if (other != null && !areOfTwoFamilies(each.getValue().host(), other.getValue().host())) {
        throw StartupException.wrongConfiguration(
            "%s has port %d for both %s and %s: each listener must have a different port, unless one has an IPv4 and the other an IPv6 address"
                .formatted(LISTENERS, port, other.getKey(), each.getKey()));
      }
    }
  }

  private static boolean areOfTwoFamilies(String one, String other) {
    return one.contains(":") != other.contains(":") && isIpv4(one) != isIpv4(other);
  }

  private static boolean isIpv4(String host) {
    return host.matches("[0-9]+(\\.[0-9]+){3}");
  }

  private static Map<String, HostPort> advertised(
      String value, Map<String, HostPort> bound, Set<String> ofControllers) {
    Map<String, HostPort> advertised = addresses(ADVERTISED, value);
    advertised.keySet().removeAll(ofControllers);
    advertised.forEach((name, address) -> {
      if (!bound.containsKey(name)) {
        throw StartupException.wrongConfiguration(
            "%s includes listener %s, which is not among the listeners (%s): advertise only those"
                .formatted(ADVERTISED, name, String.join(", ", bound.keySet())));
      }
      if (address.host().equals("0.0.0.0")) {
        throw StartupException.wrongConfiguration(
            "%s has %s://%s: clients cannot connect to 0.0.0.0, which is the wildcard address. Specify an address at which they can reach this node"
                .formatted(ADVERTISED, name, address));
      }
    });
    return advertised;
  }

  private static Map<String, SecurityProtocol> protocols(Map<String, String> kafka) {
    Map<String, SecurityProtocol> protocols = new TreeMap<>();
    String value = kafka.get(PROTOCOLS);
    if (value == null) {
      for (SecurityProtocol each : SecurityProtocol.values()) {
        protocols.put(each.name, each);
      }
      return protocols;
    }
    for (String entry : value.split(",", -1)) {
      int colon = entry.lastIndexOf(':');
      String protocol = name(entry.substring(colon + 1));
      if (colon <= 0 || !SecurityProtocol.names().contains(protocol)) {
        throw StartupException.wrongConfiguration(
            "%s has '%s': write it as NAME:PROTOCOL, with one of %s"
                .formatted(PROTOCOLS, entry.trim(), String.join(", ", SecurityProtocol.names())));
      }
      protocols.put(name(entry.substring(0, colon)), SecurityProtocol.forName(protocol));
    }
    return protocols;
  }

  private static SecurityProtocol protocol(String name, Map<String, SecurityProtocol> protocols) {
    SecurityProtocol protocol = protocols.get(name);
    if (protocol == null) {
      throw StartupException.wrongConfiguration(
          "%s has listener %s, for which %s has no protocol: add %s:PLAINTEXT there"
              .formatted(LISTENERS, name, PROTOCOLS, name));
    }
    return protocol;
  }

  private static KafkaListener betweenNodes(Map<String, String> kafka, List<KafkaListener> all) {
    String named = kafka.get(BETWEEN_NODES);
    String protocol = kafka.get(PROTOCOL_BETWEEN_NODES);
    if (named != null && protocol != null) {
      throw StartupException.wrongConfiguration(
          "only one of %s and %s can be set: remove one"
              .formatted(BETWEEN_NODES, PROTOCOL_BETWEEN_NODES));
    }
    List<KafkaListener> reached =
        all.stream().filter(each -> each.advertised().isPresent()).toList();
    if (named == null && protocol == null && reached.size() == 1) {
      return reached.getFirst();
    }
    String wanted = name(named != null ? named : protocol != null ? protocol : "PLAINTEXT");
    return reached.stream()
        .filter(each -> each.name().equals(wanted))
        .findFirst()
        .orElseThrow(() ->
            StartupException.wrongConfiguration(
                "the inter-node listener %s has no advertised address: set %s to one of %s"
                    .formatted(
                        wanted,
                        BETWEEN_NODES,
                        reached.stream()
                            .map(KafkaListener::name)
                            .collect(Collectors.joining(", ")))));
  }

  /** Returns the security protocol of each listener, by name. */
  public Map<String, SecurityProtocol> protocols() {
    return all().stream().collect(Collectors.toMap(KafkaListener::name, KafkaListener::protocol));
  }
}
