package io.milena.node;

import io.milena.common.Clock;
import io.milena.metadata.image.NodeImage.Endpoint;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SaslSettings;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.WireSettings;
import io.milena.security.ServerPlugins;
import io.milena.wire.Guard;
import io.milena.wire.KafkaServer;
import io.milena.wire.ListenAddress;
import io.milena.wire.handler.ApiHandler;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.login.Credentials;
import java.io.IOException;
import java.net.BindException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The Kafka listeners of a node, bound, and where they are reached. They serve once their server is
 * started.
 *
 * @param settings with the ports they got
 */
record KafkaListeners(ListenerSettings settings, KafkaServer server) {

  /**
   * Binds them, so that their ports are known.
   *
   * @param values what holds on the node before anything dynamic, by Kafka's names
   * @param apis for clients
   * @param ofNodes for the other nodes
   * @param guard judges who asks
   * @param credentials of those who may log in
   * @throws StartupException when one cannot be listened on
   */
  static KafkaListeners bind(
      NodeConfig config,
      Map<String, String> values,
      List<ApiHandler> apis,
      List<PrivateApi> ofNodes,
      Guard guard,
      Credentials credentials,
      ServerPlugins plugins,
      Clock clock) {
    List<ListenAddress> addresses =
        config.listeners().all().stream()
            .map(each -> SaslSettings.address(config, each, credentials, plugins))
            .toList();
    try {
      KafkaServer server =
          KafkaServer.bind(
              addresses,
              apis,
              ofNodes,
              guard,
              config.security().betweenNodes(),
              WireSettings.of(config, values),
              clock);
      return new KafkaListeners(config.listeners().at(server.ports()), server);
    } catch (BindException failure) {
      throw StartupException.inUse(String.valueOf(failure.getMessage()), failure);
    } catch (IOException failure) {
      throw StartupException.wrongConfiguration(String.valueOf(failure.getMessage()), failure);
    }
  }

  /** Where they are reached from this machine: first the one that is meant for clients. */
  static List<HostPort> onThisMachine(ListenerSettings settings) {
    return Stream.concat(Stream.of(settings.ofClients()), settings.all().stream())
        .distinct()
        .map(KafkaListener::bind)
        .map(bind -> bind.host().isEmpty() ? new HostPort("localhost", bind.port()) : bind)
        .toList();
  }

  /**
   * Where the node is reached, for its registration: first by the other nodes, then by clients.
   *
   * @param settings with the ports that the listeners got
   * @param clusterHost where the other nodes reach its actor system
   */
  static List<Endpoint> endpoints(ListenerSettings settings, String clusterHost) {
    KafkaListener betweenNodes = settings.betweenNodes();
    List<Endpoint> endpoints = new ArrayList<>();
    endpoints.add(endpoint(betweenNodes));
    settings.all().stream()
        .filter(each -> each.advertised().isPresent() && !each.equals(betweenNodes))
        .forEach(each -> endpoints.add(endpoint(each)));
    if (!settings.isChosen() && isOnlyForClients(betweenNodes, clusterHost)) {
      endpoints.addFirst(
          new Endpoint(
              Endpoint.OF_NODES,
              clusterHost,
              betweenNodes.bind().port(),
              betweenNodes.protocol().name));
    }
    return endpoints;
  }

  /**
   * What is advertised may be a name that clients alone can resolve, or a port that a container's
   * host forwards. Other nodes do without it where the listener is on the host that they know.
   */
  private static boolean isOnlyForClients(KafkaListener listener, String clusterHost) {
    return !listener.reached().host().equals(clusterHost)
        && (listener.bind().isEveryInterface() || listener.bind().host().equals(clusterHost));
  }

  private static Endpoint endpoint(KafkaListener listener) {
    HostPort reached = listener.reached();
    return new Endpoint(listener.name(), reached.host(), reached.port(), listener.protocol().name);
  }
}
