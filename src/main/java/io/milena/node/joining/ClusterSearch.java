package io.milena.node.joining;

import io.milena.broker.nodes.ClusterInfoApi;
import io.milena.cluster.ClusterInfo;
import io.milena.common.Clock;
import io.milena.network.PrivateServer;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.sasl.Credentials;
import io.milena.network.settings.ListenAddress;
import io.milena.node.disks.StartingFile;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.component.SaslSettings;
import io.milena.security.ClusterSecret;
import io.milena.security.ServerPlugins;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.security.sasl.SaslException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers the cluster through the configured join addresses, or bootstraps a new cluster together
 * with the nodes at those addresses.
 */
final class ClusterSearch {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);
  private static final Clock CLOCK = Clock.system();

  private static final int REQUEST_TIMEOUT_MS = 2_000;

  /** This timeout is long, because the token is consumed even if the response arrives too late. */
  static final int JOIN_TIMEOUT_MS = 15_000;

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(200);

  /**
   * For this long, the node only searches for an existing cluster. Most nodes have a cluster to
   * join that is running or starting, and it should not be delayed.
   */
  private static final Duration BOOTSTRAP_DELAY = Duration.ofSeconds(1);

  private static final Duration FIRST_PROGRESS = Duration.ofSeconds(2);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  private final NodeConfig config;
  private final PrivateClient client;

  /** Whether this is a new node that authenticates with the CA of a secured cluster. */
  private final boolean hasAuthority;

  private final StartingFile starting;
  private final List<HostPort> names;
  private final long startNanos = CLOCK.monotonicNanos();

  /** The state that this node reports to other nodes that are also searching for a cluster. */
  private volatile BootstrapCandidate self = BootstrapCandidate.begin();

  /** Why authentication has failed since the last progress report, or an empty string. */
  private String authenticationFailure = "";

  private long nextReportNanos = startNanos + FIRST_PROGRESS.toNanos();

  /** Creates a search for a node without data. */
  ClusterSearch(NodeConfig config) {
    this(
        config,
        PrivateClient.ofNonMember(
            config.security().betweenNodes(), SaslSettings.ofJoiningNode(config)),
        false);
  }

  /** Creates a search for a node without data that has issued its certificates with a given CA. */
  static ClusterSearch withAuthority(NodeConfig config) {
    return new ClusterSearch(
        config, PrivateClient.ofNonMember(config.security().betweenNodes(), null), true);
  }

  /** Creates a search for a node that already belongs to the cluster with this secret. */
  static ClusterSearch ofMember(NodeConfig config, ClusterSecret secret) {
    // In an unsecured cluster, connect without the secret, so that a different cluster reports its
    // ID.
    return config.isSecured()
        ? new ClusterSearch(
            config, PrivateClient.ofNode(config.security().betweenNodes(), secret), false)
        : new ClusterSearch(config);
  }

  private ClusterSearch(NodeConfig config, PrivateClient client, boolean hasAuthority) {
    this.hasAuthority = hasAuthority;
    this.config = config;
    this.client = client;
    this.starting = new StartingFile(config.dataDirectory());
    this.names = config.cluster().join().stream().distinct().toList();
  }

  /** Queries each join address once, and returns the first response. */
  Optional<ClusterInfo> queryOnce(int timeoutMs) {
    for (HostPort name : names) {
      try {
        return Optional.of(cluster(name, timeoutMs));
      } catch (IOException notNow) {
        LOG.debug("{}", notNow.getMessage());
      }
    }
    return Optional.empty();
  }

  /** Queries the join addresses until one responds. */
  ClusterInfo join() {
    while (true) {
      Optional<ClusterInfo> cluster = queryOnce(REQUEST_TIMEOUT_MS);
      if (cluster.isPresent()) {
        return cluster.get();
      }
      report(
          "none of these nodes responds: each address must be the Kafka or controller listener of a"
              + " running node");
      pause();
    }
  }

  /**
   * Joins a secured cluster, retrying until a node responds.
   *
   * @throws StartupException if the cluster rejects this node
   */
  ClusterInfo joinWithToken(JoinClient joinClient) {
    while (true) {
      String blocker = "";
      for (HostPort name : names) {
        try {
          return joinClient.join(name, JOIN_TIMEOUT_MS);
        } catch (IOException notNow) {
          blocker = String.valueOf(notNow.getMessage());
        }
      }
      report(blocker);
      pause();
    }
  }

  /**
   * Searches for the cluster of a node without data, without a timeout.
   *
   * @return the cluster to join, or empty if this node must bootstrap it
   */
  Optional<ClusterInfo> joinOrBootstrap() {
    if (names.isEmpty()) {
      return Optional.empty();
    }
    if (config.controllerListenerToJoin().isPresent()) {
      return Optional.of(join());
    }
    while (CLOCK.monotonicNanos() - startNanos < BOOTSTRAP_DELAY.toNanos()) {
      Optional<ClusterInfo> cluster = queryOnce(REQUEST_TIMEOUT_MS);
      if (cluster.isPresent()) {
        return cluster;
      }
      pause();
    }
    return bootstrapWithCandidates();
  }

  /** Returns the number of nodes, including this one, that have agreed to bootstrap a cluster. */
  int bootstrapNodes() {
    return Math.max(1, self.group().size());
  }

  private Optional<ClusterInfo> bootstrapWithCandidates() {
    try (Listening _ = listen()) {
      while (true) {
        Map<String, Optional<BootstrapCandidate>> responses = new LinkedHashMap<>();
        for (HostPort name : names) {
          try {
            return Optional.of(cluster(name, REQUEST_TIMEOUT_MS));
          } catch (IOException notNow) {
            LOG.debug("{}", notNow.getMessage());
            // A bootstrap candidate closes the connection. A node that keeps it open is starting
            // up.
            boolean mayBeNew = !(notNow.getCause() instanceof SocketTimeoutException);
            responses.put(name.toString(), mayBeNew ? queryCandidate(name) : Optional.empty());
          }
        }
        BootstrapCandidate now = self.after(responses.values());
        self = now;
        if (now.bootstraps(responses.values())) {
          LOG.info("All of {} are new nodes, so this node bootstraps the cluster", names);
          return Optional.empty();
        }
        boolean mayHaveOtherCa = hasAuthority && responses.containsValue(Optional.empty());
        report(now.blocker(responses) + (mayHaveOtherCa ? " (all nodes need the same CA)" : ""));
        pause();
      }
    }
  }

  /**
   * The temporary servers that respond to other candidates. There is one on each listener, because
   * any of them may be a join address.
   */
  private record Listening(List<PrivateServer> servers, ServerPlugins plugins)
      implements AutoCloseable {
    @Override
    public void close() {
      servers.forEach(PrivateServer::close);
      plugins.close();
    }
  }

  private Listening listen() {
    Credentials credentials = InitialUsers.credentials(config);
    Listening listening = new Listening(new ArrayList<>(), config.plugins());
    for (KafkaListener own : config.listeners().all()) {
      ListenAddress address =
          hasAuthority
              ? config.security().addressForNodes(own)
              : SaslSettings.address(config, own, credentials, listening.plugins());
      try {
        listening
            .servers()
            .add(
                PrivateServer.start(
                    address,
                    BootstrapCandidate.RPC.key(),
                    BootstrapCandidate.RPC.version(),
                    () -> BootstrapCandidate.RPC.encodeResponse(self)));
      } catch (IOException failure) {
        listening.close();
        throw StartupException.inUse(
            "cannot listen on %s (%s): stop the process that uses it, or choose another address with --kafka HOST:PORT"
                .formatted(address, failure.getMessage()),
            failure);
      }
    }
    return listening;
  }

  private ClusterInfo cluster(HostPort name, int timeoutMs) throws IOException {
    if (hasAuthority) {
      return JoinClient.joinWithAuthority(config, client, name, timeoutMs);
    }
    return request(name, ClusterInfoApi.RPC, timeoutMs);
  }

  private Optional<BootstrapCandidate> queryCandidate(HostPort name) {
    try {
      return Optional.of(request(name, BootstrapCandidate.RPC, REQUEST_TIMEOUT_MS));
    } catch (IOException notNow) {
      LOG.debug("{}", notNow.getMessage());
      return Optional.empty();
    }
  }

  private <R> R request(HostPort name, Rpc<Empty, R> rpc, int timeoutMs) throws IOException {
    try {
      return rpc.query(
          client, new InetSocketAddress(name.host(), name.port()), Empty.BODY, timeoutMs);
    } catch (IOException failure) {
      if (failure.getCause() instanceof SaslException rejected) {
        authenticationFailure = ". Cannot authenticate to %s: %s".formatted(name, rejected);
      }
      throw failure;
    }
  }

  private void report(String blocker) {
    if (CLOCK.monotonicNanos() - nextReportNanos > 0) {
      String waiting = "waiting for a cluster at " + names + ": " + blocker + authenticationFailure;
      authenticationFailure = "";
      LOG.info("{}", waiting);
      starting.write(StartingFile.Awaits.OTHERS, waiting);
      nextReportNanos = CLOCK.monotonicNanos() + PROGRESS_INTERVAL.toNanos();
    }
  }

  private static void pause() {
    if (!CLOCK.sleep(RETRY_INTERVAL)) {
      throw new StartupException("interrupted while looking for a node to join");
    }
  }
}
