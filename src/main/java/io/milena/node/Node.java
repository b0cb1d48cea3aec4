package io.milena.node;

import akka.actor.typed.ActorSystem;
import io.milena.api.share.jobs.JobApi;
import io.milena.broker.peer.PeerCalls;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.ShutdownIsrCheck;
import io.milena.cluster.fencing.PeerCrashDetector;
import io.milena.http.port.HttpPort;
import io.milena.metadata.image.NodeImage;
import io.milena.network.KafkaServer;
import io.milena.network.handler.ApiHandler;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.monitoring.Jmx;
import io.milena.node.settings.DataLocation;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LocalReplicas;
import io.milena.schema.store.SchemaRegistry;
import io.milena.security.ServerPlugins;
import io.milena.share.state.api.ShareStateClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. It consists of an actor system that is a cluster member, a member of the metadata
 * quorum, the partition replicas, the group coordinator and the Kafka listeners. {@link
 * NodeStarter} assembles it.
 */
public final class Node {

  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private static final long DRAIN_TIMEOUT_MS = 3_000;
  private static final Duration RESTART_INTERVAL = Duration.ofSeconds(2);

  /**
   * The components of one incarnation of a node.
   *
   * @param self the node ID and incarnation ID
   * @param nodeEpoch the epoch of its registration
   * @param apis the handlers of the Kafka APIs
   * @param listeners the Kafka listeners, with the ports that were actually bound
   * @param clusterAddress the address at which other nodes reach it, with the port that was
   *     actually bound
   * @param threads the thread pools, which must be shut down last
   * @param removed completes with the reason when the cluster has removed this incarnation
   * @param disksFailed completes with the reason when storage that the node depends on has failed
   */
  record Parts(
      MemberIdentity self,
      long nodeEpoch,
      ActorSystem<?> system,
      MetadataMember metadata,
      PeerCrashDetector watch,
      OtherNodes others,
      ShutdownIsrCheck isrCheck,
      ReplicaSetLeaders leaders,
      LocalReplicas replicas,
      Replication replication,
      PeerCalls peers,
      ShareStateClient shareState,
      JobApi jobs,
      SchemaRegistry schemas,
      List<ApiHandler> apis,
      KafkaServer server,
      ListenerSettings listeners,
      NodeImage.ClusterAddress clusterAddress,
      HttpListener http,
      Jmx jmx,
      NodeThreads threads,
      ServerPlugins plugins,
      CompletionStage<String> removed,
      CompletionStage<String> disksFailed) {}

  private final NodeConfig config;
  private final DataDirectory data;

  /** Held while the node restarts or stops. */
  private final Object lifecycleLock = new Object();

  private final CompletableFuture<String> failed = new CompletableFuture<>();
  private volatile Parts parts;

  /**
   * Whether an incarnation is running; false during a restart. Guarded by {@link #lifecycleLock}.
   */
  private boolean isRunning = true;

  private volatile boolean stopped;
  private volatile @Nullable Thread restartThread;
  private volatile Runnable httpObserver = () -> {};

  /** Returns the store of share-partition state. */
  ShareStateClient shareState() {
    return parts.shareState();
  }

  /** Returns the API through which HTTP workers take jobs. */
  JobApi jobs() {
    return parts.jobs();
  }

  private Node(NodeConfig config, DataDirectory data, Parts parts) {
    this.data = data;
    this.parts = parts;
    // Pin ports that were assigned dynamically, so that the node keeps its addresses on a restart.
    this.config = config.at(parts.listeners(), parts.clusterAddress());
  }

  /**
   * Starts a node and returns when it is ready to serve requests.
   *
   * @throws StartupException if it cannot start; the message names the problem and the remedy
   */
  public static Node start(NodeConfig config) {
    DataLocation.checkOwnership(config.dataDirectory(), config.kafka());
    SettingsCheck.check(config);
    HttpListener.checkDefaultTls(config);
    PortCheck.run(config);
    boolean hasServed = DataDirectory.hasServed(config.dataDirectory());
    DataDirectory data = DataDirectory.open(config.dataDirectory(), config.logDirs());
    try {
      if (config.isSecured()) {
        data.restrictToOwner();
      }
      Node node = new Node(config, data, NodeStarter.start(config, data));
      node.watchIncarnation();
      return node;
    } catch (NodeIdTakenException taken) {
      data.close();
      throw hasServed ? unregistered(data, taken) : taken;
    } catch (RuntimeException failure) {
      data.close();
      throw failure;
    }
  }

  /**
   * Reports that the node was unregistered, which is the only way for its ID to pass to another
   * data directory.
   */
  private static StartupException unregistered(DataDirectory data, NodeIdTakenException taken) {
    return StartupException.wrongConfiguration(
        "the node of data directory "
            + data.root()
            + " was unregistered, and its ID now belongs to another node: start with an empty"
            + " --data directory and --join; the cluster can no longer use the data in this one ("
            + taken.getMessage()
            + ")",
        taken);
  }

  /**
   * Returns the addresses of the Kafka listeners for use on this machine, starting with the client
   * listener.
   */
  public List<HostPort> kafkaAddresses() {
    return KafkaListeners.onThisMachine(parts.listeners());
  }

  /** Returns whether the node manages its own TLS and authentication ({@code milena.secure}). */
  boolean isSecured() {
    return config.isSecured();
  }

  /**
   * Returns whether the client listener uses TLS or SASL, so that clients need more than its
   * address.
   */
  boolean isEncrypted() {
    return parts.listeners().clientListener().protocol() != SecurityProtocol.PLAINTEXT;
  }

  /** Returns the {@code HOST:PORT} of the HTTP listener, or empty if HTTP is disabled. */
  public Optional<String> httpAddress() {
    return parts
        .http()
        .bound()
        .map(address -> new HostPort(address.getHostString(), address.getPort()).toString());
  }

  /** Returns a message if the HTTP server has failed to start, which closes its port. */
  Optional<String> httpFailure() {
    CompletableFuture<String> failure = parts.http().failed();
    return failure.isDone() ? Optional.of(failure.join()) : Optional.empty();
  }

  /**
   * Runs an action now, and again whenever {@link #httpAddress} or {@link #httpFailure} may have
   * changed. The action must be thread-safe.
   */
  void observeHttp(Runnable action) {
    httpObserver = action;
    action.run();
  }

  /** Returns the base URL of the HTTP listener, or empty if HTTP is disabled. */
  public Optional<String> httpUrl() {
    return httpAddress().map(address -> parts.http().scheme() + "://" + address);
  }

  /**
   * Returns the HTTP endpoints, each as {@code METHOD /path}. The list is empty if HTTP is
   * disabled.
   */
  public List<String> httpEndpoints() {
    return parts.http().port().map(HttpPort::served).orElse(List.of());
  }

  /** Returns the JMX port, or empty if it is closed. */
  public Optional<Integer> jmxPort() {
    return parts.jmx().port();
  }

  public int nodeId() {
    return parts.self().nodeId();
  }

  public Path dataDirectory() {
    return data.root();
  }

  /** Returns the incarnation ID, which changes whenever the node restarts. */
  Uuid incarnation() {
    return parts.self().incarnation();
  }

  /** Returns this node's member of the metadata quorum. */
  MetadataMember metadata() {
    return parts.metadata();
  }

  /** Returns the handlers of all Kafka APIs that the node serves. */
  List<ApiHandler> apis() {
    return parts.apis();
  }

  /**
   * Returns a stage that completes with a human-readable reason when the node can no longer work
   * and should be stopped, because its metadata journal or all of its log directories have failed.
   */
  public CompletionStage<String> failed() {
    return failed.minimalCompletionStage();
  }

  private void watchIncarnation() {
    var _ = parts.disksFailed().thenAccept(failed::complete);
    httpObserver.run();
    var _ = parts.http().failed().thenRun(() -> httpObserver.run());
    var _ =
        parts
            .removed()
            .thenAccept(reason -> {
              if (!stopped) {
                // This non-daemon thread keeps the process alive while there is no actor system.
                restartThread =
                    Thread.ofPlatform()
                        .daemon(false)
                        .name("milena-restart")
                        .start(() -> restart(reason));
              }
            });
  }

  /**
   * Restarts the node after the cluster has removed its current incarnation. The new incarnation
   * uses the same directory and ports, and catches up before it serves requests.
   */
  private void restart(String reason) {
    synchronized (lifecycleLock) {
      if (stopped) {
        return;
      }
      LOG.warn("Node {} is restarting: {}", parts.self().nodeId(), reason);
      isRunning = false;
      stopRemovedIncarnation(parts);
      while (!stopped) {
        try {
          parts = NodeStarter.start(config, data);
          isRunning = true;
          LOG.info("Node {} has restarted and is serving requests", parts.self().nodeId());
          watchIncarnation();
          return;
        } catch (DisksFailedException failure) {
          failed.complete(String.valueOf(failure.getMessage()));
          return;
        } catch (RuntimeException failure) {
          if (stopped) {
            return;
          }
          LOG.warn(
              "Node {} failed to restart, and retries in {} s: {}",
              parts.self().nodeId(),
              RESTART_INTERVAL.toSeconds(),
              String.valueOf(failure.getMessage()));
          sleepBeforeRetry();
        }
      }
    }
  }

  private static void sleepBeforeRetry() {
    try {
      Thread.sleep(RESTART_INTERVAL.toMillis());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops an incarnation that the cluster has already removed, without a controlled shutdown. */
  private static void stopRemovedIncarnation(Parts parts) {
    parts.watch().close();
    parts.replication().close();
    parts.shareState().close();
    parts.peers().close();
    parts.schemas().close();
    parts.http().stop();
    parts.jmx().close();
    await(parts.server().stop(0), "Closing connections");
    parts.replicas().close((closed, total) -> LOG.debug("Closed {} of {} logs", closed, total));
    parts.system().terminate();
    await(parts.system().getWhenTerminated(), "Stopping actors");
    parts.plugins().close();
    parts.threads().shutdown();
  }

  /**
   * Shuts the node down cleanly: hands its leaderships over to other nodes, leaves the cluster,
   * completes requests in flight and closes all logs. Further calls have no effect.
   */
  public void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    Thread thread = restartThread;
    if (thread != null) {
      thread.interrupt();
    }
    synchronized (lifecycleLock) {
      if (isRunning) {
        stop(parts);
      }
      data.close();
    }
  }

  private static void stop(Parts parts) {
    ControlledShutdown.leave(parts);
    parts.watch().close();
    parts.http().stop();
    parts.jmx().close();
    parts.replication().close();
    parts.shareState().close();
    parts.peers().close();
    parts.schemas().close();
    await(parts.server().stop(DRAIN_TIMEOUT_MS), "Closing connections");
    parts.replicas().close((closed, total) -> LOG.debug("Closed {} of {} logs", closed, total));
    parts.system().terminate();
    await(parts.system().getWhenTerminated(), "Stopping actors");
    parts.plugins().close();
    parts.threads().shutdown();
  }

  private static void await(CompletionStage<?> stage, String step) {
    try {
      stage.toCompletableFuture().get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException _) {
      LOG.warn("{} took longer than {} s; continuing the shutdown", step, STOP_TIMEOUT.toSeconds());
    } catch (ExecutionException failure) {
      LOG.warn("{} failed: {}", step, String.valueOf(failure.getCause()));
    }
  }
}
