package io.milena.node;

import akka.actor.typed.ActorSystem;
import io.milena.http.HttpNode;
import io.milena.http.port.HttpPort;
import io.milena.http.transport.ListeningSocket;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.HttpPortSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP port of a node, while it has one, and where clients reach that. It listens from the
 * start, but what serves it is loaded when the first client connects: most nodes never have one.
 */
final class HttpListener {

  private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);

  private final NodeConfig config;
  private volatile @Nullable ListeningSocket socket;
  private volatile String address = "";

  /** Makes the port; null before the socket is bound, and once it was made or is not wanted. */
  private @Nullable Callable<HttpPort> opening;

  private Optional<HttpPort> port = Optional.empty();

  HttpListener(NodeConfig config) {
    this.config = config;
  }

  /**
   * Listens.
   *
   * @param kafkaHost by which clients reach the Kafka listeners
   * @throws StartupException when the address cannot be listened on
   */
  synchronized void bind(ActorSystem<?> system, HttpNode node, String kafkaHost) {
    ListeningSocket bound = listen(config.http());
    socket = bound;
    opening = () -> HttpPort.open(system, bound, HttpPortSettings.of(config), node);
    address =
        HttpPortSettings.advertised(config)
            .or(() -> reachedAt(bound, kafkaHost))
            .map(at -> config.security().http() == null ? at : "https://" + at)
            .orElse("");
    Thread.ofPlatform().daemon().name("milena-http-unused").start(() -> awaitClient(bound));
  }

  private ListeningSocket listen(HostPort http) {
    try {
      InetSocketAddress wanted =
          new InetSocketAddress(
              http.host().isEmpty() ? null : InetAddress.getByName(http.host()), http.port());
      return config.isHttpAutomatic() ? ListeningSocket.near(wanted) : ListeningSocket.at(wanted);
    } catch (IOException failure) {
      throw StartupException.inUse(
          "HTTP port "
              + http
              + " cannot be listened on: stop what uses it or choose another with --http HOST:PORT",
          failure);
    }
  }

  /**
   * A node that listens on every interface is reached by HTTP where it is by the Kafka protocol.
   * Nodes on other machines must not send their clients to a loopback that nobody has asked for.
   */
  private Optional<String> reachedAt(ListeningSocket bound, String kafkaHost) {
    String host = config.http().isEveryInterface() ? kafkaHost : config.http().host();
    return config.isHttpAutomatic() && !Exposure.isOfThisMachine(kafkaHost)
        ? Optional.empty()
        : Optional.of(new HostPort(host, bound.address().getPort()).toString());
  }

  private void awaitClient(ListeningSocket bound) {
    try {
      if (bound.awaitClient()) {
        var _ = port();
      }
    } catch (IOException failure) {
      fail(failure);
    }
  }

  /** What serves the socket, loaded now if it was not; empty where the node has none. */
  synchronized Optional<HttpPort> port() {
    if (opening != null) {
      try {
        port = Optional.of(opening.call());
      } catch (Exception | LinkageError failure) {
        fail(failure);
      }
      opening = null;
    }
    return port;
  }

  private void fail(Throwable failure) {
    LOG.error("the HTTP port cannot be served, and is closed until the node starts again", failure);
    stop();
  }

  /** {@code HOST:PORT} by which clients reach it; empty unless they do. Any thread. */
  String address() {
    return address;
  }

  /** Where it listens, with the port it got; empty where the node has none. */
  Optional<InetSocketAddress> bound() {
    return Optional.ofNullable(socket).map(ListeningSocket::address);
  }

  /** {@code http} or {@code https}. */
  String scheme() {
    return config.security().http() == null ? "http" : "https";
  }

  /** Stops listening, and ends the connections. */
  synchronized void stop() {
    opening = null;
    address = "";
    port.ifPresent(HttpPort::stop);
    Utils.closeQuietly(socket, "the HTTP port");
  }
}
