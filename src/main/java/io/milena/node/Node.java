package io.milena.node;

import akka.actor.typed.ActorSystem;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.common.Clock;
import io.milena.common.budget.NodeMemory;
import io.milena.common.threads.Threads;
import io.milena.feature.Feature;
import io.milena.http.port.HttpPort;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.ApiHandler;
import io.milena.node.disks.AbsentDisks;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.joining.ClusterSystem;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.monitoring.Jmx;
import io.milena.node.settings.DataLocation;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. It consists of a member of the Akka cluster, a member of the metadata quorum, the
 * partition replicas, the group coordinator and the Kafka listeners. {@link NodeStarter} assembles
 * it.
 */
public final class Node {

  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private static final Duration RESTART_INTERVAL = Duration.ofSeconds(2);

  /**
   * The components of one incarnation of a node.
   *
   * @param self the node ID and incarnation ID
   * @param services the services of the features
   * @param apis the handlers of the Kafka APIs
   * @param listeners the Kafka listeners, with the ports that were actually bound
   * @param clusterAddress the address at which other nodes reach it, with the port that was
   *     actually bound
   * @param stack stops all components
   * @param unregistered completes with the reason when its registration was removed or replaced, or
   *     its metadata was discarded
   * @param disksFailed completes with the reason when storage that the node depends on has failed
   */
  record Parts(
      MemberIdentity self,
      MetadataMember metadata,
      ClusterSystem cluster,
      List<Feature.Service> services,
      List<ApiHandler> apis,
      BrokerMetrics metrics,
      NodeMemory memory,
      ListenerSettings listeners,
      NodeImage.ClusterAddress clusterAddress,
      HttpListener http,
      Jmx jmx,
      ShutdownStack stack,
      CompletionStage<String> unregistered,
      CompletionStage<String> disksFailed) {}

  private final NodeConfig config;
  private volatile DataDirectory data;
  private final List<Feature> features;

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

  private Node(NodeConfig config, DataDirectory data, List<Feature> features, Parts parts) {
    this.data = data;
    this.features = features;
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
    return start(config, Features.ALL);
  }

  static Node start(NodeConfig config, List<Feature> features) {
    AbsentDisks.await(config.dataDirectory(), config.logDirs(), Clock.system());
    DataLocation.checkOwnership(config.dataDirectory(), config.kafka());
    new AccessControlMarker(config).check();
    SettingsCheck.check(config);
    HttpListener.checkDefaultTls(config);
    PortCheck.run(config);
    boolean hasServed = DataDirectory.hasServed(config.dataDirectory());
    DataDirectory data = openData(config);
    try {
      Node node = new Node(config, data, features, NodeStarter.start(config, data, features));
      node.watchIncarnation();
      return node;
    } catch (NodeIdTakenException taken) {
      data.close();
      throw hasServed ? unregistered(data, taken) : taken;
    } catch (RuntimeException | Error failure) {
      data.close();
      throw failure;
    }
  }

  private static DataDirectory openData(NodeConfig config) {
    DataDirectory data = DataDirectory.open(config.dataDirectory(), config.logDirs());
    if (config.isSecured()) {
      data.restrictToOwner();
    }
    return data;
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

  /** Returns the addresses that clients connect to, in the order of {@link #kafkaAddresses}. */
  List<HostPort> advertisedKafkaAddresses() {
    return KafkaListeners.advertised(parts.listeners());
  }

  /** Returns the URL at which clients reach the HTTP port, or empty if HTTP is disabled. */
  Optional<String> advertisedHttpUrl() {
    String address = parts.http().address();
    return address.isEmpty()
        ? httpUrl()
        : Optional.of(address.contains("://") ? address : "http://" + address);
  }

  boolean isControllerOnly() {
    return config.isControllerOnly();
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

  /** Returns the actor system that is currently this node's member of the Akka cluster. */
  ActorSystem<Void> clusterSystem() {
    return parts.cluster().current();
  }

  /** Returns the service of a feature. */
  <T extends Feature.Service> T service(Class<T> type) {
    return parts.services().stream()
        .filter(type::isInstance)
        .map(type::cast)
        .findAny()
        .orElseThrow();
  }

  /** Returns the handlers of all Kafka APIs that the node serves. */
  List<ApiHandler> apis() {
    return parts.apis();
  }

  NodeMemory memory() {
    return parts.memory();
  }

  BrokerMetrics metrics() {
    return parts.metrics();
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
    Parts watched = parts;
    var _ =
        watched
            .unregistered()
            .thenAccept(reason -> beginRestart(watched, reason, ShutdownStack.Reason.REMOVED));
    if (data.lacksDisks()) {
      Threads.virtual("milena-absent-disks").start(() -> restartForLateDisk(watched));
    }
  }

  /** The logs of a late disk need a registration, which states what they may have lost. */
  private void restartForLateDisk(Parts watched) {
    while (!stopped && isCurrent(watched)) {
      if (data.hasLateDisk()) {
        beginRestart(
            watched, "the disk of a log directory was mounted", ShutdownStack.Reason.REQUESTED);
        return;
      }
      Clock.system().sleep(AbsentDisks.POLL_INTERVAL);
    }
  }

  private boolean isCurrent(Parts incarnation) {
    return incarnation.self().incarnation().equals(incarnation());
  }

  private void beginRestart(Parts ending, String cause, ShutdownStack.Reason reason) {
    if (!stopped) {
      // This non-daemon thread keeps the process alive while there is no actor system.
      Thread.ofPlatform()
          .daemon(false)
          .name("milena-restart")
          .start(() -> restart(ending, cause, reason));
    }
  }

  /**
   * Restarts the node after its registration was removed or replaced, or to use a late disk. The
   * new incarnation uses the same directory and ports, and catches up before it serves requests.
   */
  private void restart(Parts ending, String cause, ShutdownStack.Reason reason) {
    synchronized (lifecycleLock) {
      restartThread = Thread.currentThread();
      if (stopped || !isCurrent(ending)) {
        return;
      }
      LOG.warn("Node {} is restarting: {}", parts.self().nodeId(), cause);
      isRunning = false;
      parts.stack().stop(reason);
      while (!stopped) {
        try {
          if (data.hasLateDisk()) {
            DataLocation.checkOwnership(config.dataDirectory(), config.kafka());
            data.close();
            data = openData(config);
          }
          parts = NodeStarter.start(config, data, features);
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
          Clock.system().sleep(RESTART_INTERVAL);
        }
      }
    }
  }

  /**
   * Shuts the node down cleanly: hands its leaderships over to other nodes, leaves the cluster,
   * completes requests in flight and closes all logs. Further calls have no effect.
   */
  public void stop() {
    stop(ShutdownStack.Reason.REQUESTED);
  }

  void stop(ShutdownStack.Reason reason) {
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
        parts.stack().stop(reason);
      }
      data.close();
    }
  }
}
