package io.milena.node;

import io.milena.common.files.OsError;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Checks at the beginning of startup that the node can bind all of its addresses, so that a user
 * who starts a second node on a machine sees all conflicts at once. A port that is taken after this
 * check causes an error when its listener starts.
 */
final class PortCheck {

  /** The number of subsequent ports that are searched for a free one to suggest. */
  private static final int SUGGESTIONS_MAX = 200;

  /**
   * An address that cannot be bound.
   *
   * @param line a message with the address, its purpose, the cause and the setting that controls it
   */
  private record BindFailure(String line, boolean isInUse, BindException cause) {}

  private final NodeConfig config;
  private final List<BindFailure> failures = new ArrayList<>();

  /** The addresses checked so far, with the purpose of each. */
  private final Map<HostPort, String> purposes = new LinkedHashMap<>();

  private PortCheck(NodeConfig config) {
    this.config = config;
  }

  /**
   * Tries to bind every address.
   *
   * @throws StartupException if any cannot be bound; the message lists them with their settings,
   *     and suggests free ports
   */
  static void run(NodeConfig config) {
    new PortCheck(config).run();
  }

  private void run() {
    for (KafkaListener listener : config.listeners().all()) {
      check("Kafka clients", "--kafka HOST:PORT, or listeners", listener.bind());
    }
    check(
        "the other nodes",
        "--cluster HOST:PORT, or milena.cluster.port; unless set, the Kafka port plus "
            + ClusterSettings.PORT_OFFSET,
        cluster(config.cluster().address().port()));
    if (config.http().port() >= 0 && !config.isHttpAutomatic()) {
      check("HTTP", "--http HOST:PORT, or milena.http", config.http());
    }
    if (failures.isEmpty()) {
      return;
    }
    StringBuilder text = new StringBuilder("cannot listen on ");
    text.append(failures.size() == 1 ? "this address:" : "these addresses:");
    failures.forEach(each -> text.append("\n  ").append(each.line()));
    if (failures.stream().noneMatch(BindFailure::isInUse)) {
      text.append("\nSpecify addresses of this machine that this user is allowed to listen on.");
      throw StartupException.wrongConfiguration(text.toString(), failures.getFirst().cause());
    }
    text.append("\nStop the processes that use them, or choose other addresses")
        .append(suggestion().isEmpty() ? "." : ", such as: " + suggestion());
    throw StartupException.inUse(text.toString(), failures.getFirst().cause());
  }

  private HostPort cluster(int port) {
    return new HostPort(config.cluster().bindHost(), port);
  }

  private void check(String purpose, String setBy, HostPort address) {
    try {
      rejectOwnPort(address);
      tryListening(address);
      purposes.put(address, purpose);
    } catch (BindException failure) {
      String reason = String.valueOf(failure.getMessage());
      boolean isInUse = OsError.of(failure) == OsError.EADDRINUSE;
      String location = address.host().isEmpty() ? "port " + address.port() : address.toString();
      failures.add(
          new BindFailure(
              "%s for %s is %s; set by %s"
                  .formatted(
                      location,
                      purpose,
                      isInUse ? "in use" : "unavailable (" + reason + ")",
                      setBy),
              isInUse,
              failure));
    }
  }

  /** Fails if another listener of this node is configured with the same port. */
  private void rejectOwnPort(HostPort address) throws BindException {
    for (Map.Entry<HostPort, String> own : purposes.entrySet()) {
      HostPort other = own.getKey();
      boolean isSameHost =
          other.host().equals(address.host()) || other.host().isEmpty() || address.host().isEmpty();
      if (address.port() != 0 && other.port() == address.port() && isSameHost) {
        throw new BindException("this node already uses it for " + own.getValue());
      }
    }
  }

  private static void tryListening(HostPort address) throws BindException {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(
          address.host().isEmpty()
              ? new InetSocketAddress(address.port())
              : new InetSocketAddress(InetAddress.getByName(address.host()), address.port()),
          1);
    } catch (UnknownHostException unknown) {
      BindException failure = new BindException("the host is unknown");
      failure.initCause(unknown);
      throw failure;
    } catch (BindException failure) {
      throw failure;
    } catch (IOException other) {
      BindException failure = new BindException(String.valueOf(other.getMessage()));
      failure.initCause(other);
      throw failure;
    }
  }

  /**
   * Returns command-line options with free ports, or an empty string if there are several listeners
   * or no port is free.
   */
  private String suggestion() {
    if (config.listeners().all().size() != 1) {
      return "";
    }
    HostPort kafka = config.listeners().betweenNodes().bind();
    int clusterPort = config.cluster().address().port();
    boolean follows = clusterPort == ClusterSettings.defaultPort(kafka.port());
    OptionalInt port =
        firstFree(kafka, next -> !follows || isFree(cluster(ClusterSettings.defaultPort(next))));
    if (port.isEmpty()) {
      return "";
    }
    StringBuilder options =
        new StringBuilder("--kafka ").append(new HostPort(host(kafka), port.getAsInt()));
    if (!follows && !isFree(cluster(clusterPort))) {
      firstFree(cluster(clusterPort), _ -> true)
          .ifPresent(free ->
              options.append(" --cluster ").append(config.cluster().address().withPort(free)));
    }
    if (config.http().port() > 0 && !config.isHttpAutomatic() && !isFree(config.http())) {
      firstFree(config.http(), next -> next != port.getAsInt())
          .ifPresent(
              free -> options.append(" --http ").append(new HostPort(host(config.http()), free)));
    }
    return options.toString();
  }

  private static String host(HostPort address) {
    return address.host().isEmpty() ? "0.0.0.0" : address.host();
  }

  /** Returns the first free port, starting at the port of the address. */
  private static OptionalInt firstFree(HostPort address, java.util.function.IntPredicate further) {
    int last = Math.min(65_535, address.port() + SUGGESTIONS_MAX);
    for (int port = address.port(); port <= last; port++) {
      if (isFree(address.withPort(port)) && further.test(port)) {
        return OptionalInt.of(port);
      }
    }
    return OptionalInt.empty();
  }

  private static boolean isFree(HostPort address) {
    try {
      tryListening(address);
      return true;
    } catch (BindException inUse) {
      return false;
    }
  }
}
