package io.milena.node;

import akka.actor.typed.ActorSystem;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.StandIns;
import io.milena.cluster.fencing.NodeWatch;
import io.milena.http.port.HttpPort;
import io.milena.metadata.image.NodeImage;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.settings.DataLocation;
import io.milena.node.settings.HostPort;
import io.milena.node.settings.ListenerSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.replication.actor.LocalReplicas;
import io.milena.security.ServerPlugins;
import io.milena.wire.KafkaServer;
import io.milena.wire.handler.ApiHandler;
import io.milena.wire.peer.PeerCalls;
import io.milena.wire.schema.SchemaRegistry;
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
 * One running node: an actor system that is a member of a cluster, the metadata group, the
 * partition replicas, the group coordinator and the Kafka listeners. {@link NodeStarter} puts it
 * together.
 */
public final class Node {

  private static final Logger LOG = LoggerFactory.getLogger(Node.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private static final long DRAIN_TIMEOUT_MS = 3_000;
  private static final Duration RESTART_INTERVAL = Duration.ofSeconds(2);

  /**
   * What one life of a node consists of.
   *
   * @param self the node and this life of it
   * @param nodeEpoch of its registration
   * @param apis that clients may ask
   * @param listeners for the Kafka protocol, with the ports they got
   * @param clusterAddress where the other nodes reach it, with the port it got
   * @param threads to end last
   * @param givenUp completes with the reason once the cluster has given this life up
   * @param disksFailed completes with the reason once what the node needs cannot be used any more
   */
  record Parts(
      MemberIdentity self,
      long nodeEpoch,
      ActorSystem<?> system,
      MetadataMember metadata,
      NodeWatch watch,
      OtherNodes others,
      StandIns standIns,
      ReplicaSetLeaders leaders,
      LocalReplicas replicas,
      Replication replication,
      PeerCalls peers,
      SchemaRegistry schemas,
      List<ApiHandler> apis,
      KafkaServer server,
      ListenerSettings listeners,
      NodeImage.ClusterAddress clusterAddress,
      HttpListener http,
      NodeThreads threads,
      ServerPlugins plugins,
      CompletionStage<String> givenUp,
      CompletionStage<String> disksFailed) {}

  private final NodeConfig config;
  private final DataDirectory data;

  /** Held while the node starts anew or stops. */
  private final Object lives = new Object();

  private final CompletableFuture<String> failed = new CompletableFuture<>();
  private volatile Parts parts;

  /** Whether there is one: not while the node starts anew. Guarded by {@link #lives}. */
  private boolean isAlive = true;

  private volatile boolean stopped;
  private volatile @Nullable Thread restarting;

  private Node(NodeConfig config, DataDirectory data, Parts parts) {
    this.data = data;
    this.parts = parts;
    // Clients and nodes find it where it was, whatever the configuration left open.
    this.config = config.at(parts.listeners(), parts.clusterAddress());
  }

  /**
   * Starts a node and returns once it serves.
   *
   * @throws StartupException when it cannot, with what is wrong and what to do
   */
  public static Node start(NodeConfig config) {
    DataLocation.checkOwnership(config.dataDirectory(), config.kafka());
    SettingsCheck.check(config);
    PortCheck.run(config);
    boolean hasServed = DataDirectory.hasServed(config.dataDirectory());
    DataDirectory data = DataDirectory.open(config.dataDirectory(), config.logDirs());
    try {
      if (config.isSecured()) {
        data.closeToOthers();
      }
      Node node = new Node(config, data, NodeStarter.start(config, data));
      node.watchOverLife();
      return node;
    } catch (NodeIdTakenException taken) {
      data.close();
      throw hasServed ? unregistered(data, taken) : taken;
    } catch (RuntimeException failure) {
      data.close();
      throw failure;
    }
  }

  /** Only for a node that was unregistered does another directory get its id. */
  private static StartupException unregistered(DataDirectory data, NodeIdTakenException taken) {
    return StartupException.wrongConfiguration(
        "the node of data directory "
            + data.root()
            + " was unregistered, and another has its id now: start with an empty --data directory"
            + " and --join; what this one holds is of no use to the cluster any more ("
            + taken.getMessage()
            + ")",
        taken);
  }

  /** Where clients on this machine reach the Kafka listeners, first the one that is for clients. */
  public List<HostPort> kafkaAddresses() {
    return KafkaListeners.onThisMachine(parts.listeners());
  }

  /** Whether the node has set up itself how clients log in. */
  boolean isSecured() {
    return config.isSecured();
  }

  /** Whether clients need more than the address of the first of them. */
  boolean isEncrypted() {
    return parts.listeners().ofClients().protocol() != SecurityProtocol.PLAINTEXT;
  }

  /** Where HTTP is served, if it is. */
  public Optional<String> httpAddress() {
    return parts
        .http()
        .bound()
        .map(address -> new HostPort(address.getHostString(), address.getPort()).toString());
  }

  /** The same as the beginning of a URL. */
  public Optional<String> httpUrl() {
    return httpAddress().map(at -> parts.http().scheme() + "://" + at);
  }

  /** What the HTTP port serves, each as {@code METHOD /path}; nothing without one. */
  public List<String> httpEndpoints() {
    return parts.http().port().map(HttpPort::served).orElse(List.of());
  }

  /** This node's id. */
  public int nodeId() {
    return parts.self().nodeId();
  }

  /** The data directory. */
  public Path dataDirectory() {
    return data.root();
  }

  /** Identifies this life of the node: another once it has started anew. */
  Uuid incarnation() {
    return parts.self().incarnation();
  }

  /** This node's member of the metadata group. */
  MetadataMember metadata() {
    return parts.metadata();
  }

  /** Every API that it serves to clients. */
  List<ApiHandler> apis() {
    return parts.apis();
  }

  /**
   * Completes with the reason, for people, once the node is of no use any more and should be
   * stopped: its metadata, or every log directory, is on a disk that failed.
   */
  public CompletionStage<String> failed() {
    return failed.minimalCompletionStage();
  }

  private void watchOverLife() {
    var _ = parts.disksFailed().thenAccept(failed::complete);
    var _ =
        parts
            .givenUp()
            .thenAccept(reason -> {
              if (!stopped) {
                // The process lives by it while there is no actor system.
                restarting =
                    Thread.ofPlatform()
                        .daemon(false)
                        .name("milena-restart")
                        .start(() -> startAnew(reason));
              }
            });
  }

  /**
   * The cluster goes on without this life of the node: ends it, and begins another on the same
   * directory and ports, which catches up before it serves.
   */
  private void startAnew(String reason) {
    synchronized (lives) {
      if (stopped) {
        return;
      }
      LOG.warn("Node {} starts anew: {}", parts.self().nodeId(), reason);
      isAlive = false;
      abandon(parts);
      while (!stopped) {
        try {
          parts = NodeStarter.start(config, data);
          isAlive = true;
          LOG.info("Node {} serves again", parts.self().nodeId());
          watchOverLife();
          return;
        } catch (DisksFailedException failure) {
          failed.complete(String.valueOf(failure.getMessage()));
          return;
        } catch (RuntimeException failure) {
          if (stopped) {
            return;
          }
          LOG.warn(
              "Node {} cannot start anew yet, and tries again in {} s: {}",
              parts.self().nodeId(),
              RESTART_INTERVAL.toSeconds(),
              String.valueOf(failure.getMessage()));
          pause();
        }
      }
    }
  }

  private static void pause() {
    try {
      Thread.sleep(RESTART_INTERVAL.toMillis());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends a life that nobody in the cluster waits for: nothing is handed over. */
  private static void abandon(Parts life) {
    life.watch().close();
    life.replication().close();
    life.peers().close();
    life.schemas().close();
    life.http().stop();
    await(life.server().stop(0), "closing connections");
    life.replicas().close((closed, of) -> LOG.debug("closed {} of {} logs", closed, of));
    life.system().terminate();
    await(life.system().getWhenTerminated(), "stopping actors");
    life.plugins().close();
    life.threads().shutdown();
  }

  /**
   * Stops cleanly: hands what it leads over to other nodes, answers what was asked, closes every
   * log, leaves the cluster. Does nothing the second time.
   */
  public void stop() {
    if (stopped) {
      return;
    }
    stopped = true;
    Thread starting = restarting;
    if (starting != null) {
      starting.interrupt();
    }
    synchronized (lives) {
      if (isAlive) {
        stop(parts);
      }
      data.close();
    }
  }

  private static void stop(Parts life) {
    Departure.leave(life);
    life.watch().close();
    life.http().stop();
    life.replication().close();
    life.peers().close();
    life.schemas().close();
    await(life.server().stop(DRAIN_TIMEOUT_MS), "closing connections");
    life.replicas().close((closed, of) -> LOG.debug("closed {} of {} logs", closed, of));
    life.system().terminate();
    await(life.system().getWhenTerminated(), "stopping actors");
    life.plugins().close();
    life.threads().shutdown();
  }

  private static void await(CompletionStage<?> stage, String doing) {
    try {
      stage.toCompletableFuture().get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException late) {
      LOG.warn("{} took longer than {} s; going on without it", doing, STOP_TIMEOUT.toSeconds());
    } catch (ExecutionException failure) {
      LOG.warn("{} failed: {}", doing, String.valueOf(failure.getCause()));
    }
  }
}
