package io.milena.node.joining;

import io.milena.cluster.ClusterInfo;
import io.milena.node.disks.StartingFile;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.KafkaListener;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SaslSettings;
import io.milena.node.settings.StartupException;
import io.milena.security.ClusterSecret;
import io.milena.security.ServerPlugins;
import io.milena.wire.ListenAddress;
import io.milena.wire.PrivateClient;
import io.milena.wire.PrivateServer;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.login.Credentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the nodes that a node is to join for their cluster, or founds one together with them. */
final class ClusterSearch {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterSearch.class);

  static final short CLUSTER_INFO_VERSION = 0;

  private static final int ASK_TIMEOUT_MS = 2_000;

  /** An answer that comes too late has used the token up. */
  private static final int ENTER_TIMEOUT_MS = 15_000;

  private static final Duration ASK_INTERVAL = Duration.ofMillis(200);

  /**
   * For so long only a cluster is looked for. Most nodes that start have one to join, or one that
   * is starting too: it should not be held up.
   */
  private static final Duration NEWCOMERS_AFTER = Duration.ofSeconds(1);

  private static final Duration FIRST_PROGRESS = Duration.ofSeconds(2);
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(10);

  private final NodeConfig config;
  private final PrivateClient client;
  private final StartingFile starting;
  private final List<HostPort> names;
  private final long begunNanos = System.nanoTime();

  /** What other nodes hear that look for a cluster too. */
  private volatile Newcomer self = Newcomer.begin();

  private long nextReportNanos = begunNanos + FIRST_PROGRESS.toNanos();

  /** For a node without data. */
  ClusterSearch(NodeConfig config) {
    this(
        config,
        PrivateClient.ofStranger(
            config.security().betweenNodes(), SaslSettings.ofNewcomer(config)));
  }

  /** For a node of a cluster that has this secret. */
  static ClusterSearch ofMember(NodeConfig config, ClusterSecret secret) {
    // Where nodes are not let in by a token, another cluster is to say that it is another.
    return config.isSecured()
        ? new ClusterSearch(config, PrivateClient.ofNode(config.security().betweenNodes(), secret))
        : new ClusterSearch(config);
  }

  private ClusterSearch(NodeConfig config, PrivateClient client) {
    this.config = config;
    this.client = client;
    this.starting = new StartingFile(config.dataDirectory());
    this.names = config.cluster().join().stream().distinct().toList();
  }

  /** Asks each of them for its cluster, until one answers; gives up after the last. */
  Optional<ClusterInfo> askOnce(int timeoutMs) {
    for (HostPort name : names) {
      try {
        return Optional.of(cluster(name, timeoutMs));
      } catch (IOException notNow) {
        LOG.debug("{}", notNow.getMessage());
      }
    }
    return Optional.empty();
  }

  /** Asks for the cluster for as long as it takes. */
  ClusterInfo join() {
    while (true) {
      Optional<ClusterInfo> cluster = askOnce(ASK_TIMEOUT_MS);
      if (cluster.isPresent()) {
        return cluster.get();
      }
      report("none of these nodes answers: it must be the Kafka listener of a running one");
      pause();
    }
  }

  /**
   * Has a secured cluster let this node in, for as long as it takes.
   *
   * @throws StartupException when it does not
   */
  ClusterInfo enter(Entrance entrance) {
    while (true) {
      String obstacle = "";
      for (HostPort name : names) {
        try {
          return entrance.enter(name, ENTER_TIMEOUT_MS);
        } catch (IOException notNow) {
          obstacle = String.valueOf(notNow.getMessage());
        }
      }
      report(obstacle);
      pause();
    }
  }

  /**
   * Finds the cluster, for as long as it takes; for a node without data.
   *
   * @return the cluster to join; empty when this node founds it
   */
  Optional<ClusterInfo> joinOrFound() {
    if (names.isEmpty()) {
      return Optional.empty();
    }
    while (System.nanoTime() - begunNanos < NEWCOMERS_AFTER.toNanos()) {
      Optional<ClusterInfo> cluster = askOnce(ASK_TIMEOUT_MS);
      if (cluster.isPresent()) {
        return cluster;
      }
      pause();
    }
    return amongNewcomers();
  }

  private Optional<ClusterInfo> amongNewcomers() {
    try (Listening _ = listen()) {
      while (true) {
        Map<String, Optional<Newcomer>> answers = new LinkedHashMap<>();
        for (HostPort name : names) {
          try {
            return Optional.of(cluster(name, ASK_TIMEOUT_MS));
          } catch (IOException notNow) {
            LOG.debug("{}", notNow.getMessage());
            // A newcomer closes the connection. Who keeps it is a node that will serve.
            boolean mayBeNew = !(notNow.getCause() instanceof SocketTimeoutException);
            answers.put(name.toString(), mayBeNew ? newcomer(name) : Optional.empty());
          }
        }
        Newcomer now = self.after(answers.values());
        self = now;
        if (now.founds(answers.values())) {
          LOG.info("all of {} are new: this node founds their cluster", names);
          return Optional.empty();
        }
        report(now.obstacle(answers));
        pause();
      }
    }
  }

  /** What answers others at each listener, as any of them may be a name to join. */
  private record Listening(List<PrivateServer> servers, ServerPlugins plugins)
      implements AutoCloseable {
    @Override
    public void close() {
      servers.forEach(PrivateServer::close);
      plugins.close();
    }
  }

  private Listening listen() {
    Credentials credentials = FirstUsers.credentials(config);
    Listening listening = new Listening(new ArrayList<>(), config.plugins());
    for (KafkaListener own : config.listeners().all()) {
      ListenAddress address = SaslSettings.address(config, own, credentials, listening.plugins());
      try {
        listening
            .servers()
            .add(
                PrivateServer.start(
                    address, PrivateApi.NEWCOMER, Newcomer.VERSION, () -> self.encode()));
      } catch (IOException failure) {
        listening.close();
        throw StartupException.inUse(
            "cannot listen on %s (%s): stop what uses it, or choose another address with --kafka HOST:PORT"
                .formatted(address, failure.getMessage()),
            failure);
      }
    }
    return listening;
  }

  private ClusterInfo cluster(HostPort name, int timeoutMs) throws IOException {
    return ClusterInfo.decode(ask(name, PrivateApi.CLUSTER_INFO, CLUSTER_INFO_VERSION, timeoutMs));
  }

  private Optional<Newcomer> newcomer(HostPort name) {
    try {
      return Optional.of(
          Newcomer.decode(ask(name, PrivateApi.NEWCOMER, Newcomer.VERSION, ASK_TIMEOUT_MS)));
    } catch (IOException notNow) {
      LOG.debug("{}", notNow.getMessage());
      return Optional.empty();
    }
  }

  private ByteBuffer ask(HostPort name, short key, short version, int timeoutMs)
      throws IOException {
    return client.ask(
        new InetSocketAddress(name.host(), name.port()),
        key,
        version,
        ByteBuffer.allocate(0),
        timeoutMs);
  }

  private void report(String obstacle) {
    if (System.nanoTime() - nextReportNanos > 0) {
      String waiting = "waiting for a cluster at " + names + ": " + obstacle;
      LOG.info("{}", waiting);
      starting.write(StartingFile.Awaits.OTHERS, waiting);
      nextReportNanos = System.nanoTime() + PROGRESS_INTERVAL.toNanos();
    }
  }

  private static void pause() {
    try {
      Thread.sleep(ASK_INTERVAL.toMillis());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new StartupException("interrupted while looking for a node to join", interrupted);
    }
  }
}
