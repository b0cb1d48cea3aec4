package io.milena.node.joining;

import akka.actor.ActorRef;
import akka.actor.PoisonPill;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.eventstream.EventStream;
import akka.cluster.Member;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Leave;
import akka.io.Tcp;
import io.milena.cluster.ClusterMetadata;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.fencing.ProcessExited;
import io.milena.cluster.fencing.RemovalDetector;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The actor system in which a node runs remoting, cluster membership and sharding. Akka never
 * readmits a system that it has removed, so this one holds no state that matters, and is replaced
 * after a removal. The node's registration, its member of the metadata quorum, its replicas and its
 * connections are not affected. This class is thread-safe.
 */
public final class ClusterSystem {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterSystem.class);

  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(3);

  /** Starts the cluster services in an actor system. */
  @FunctionalInterface
  public interface Joiner {
    /** Joins the Akka cluster and starts sharding, without waiting for either. */
    ReplicaSetLeaders join(ActorSystem<Void> system, MetadataService metadata);
  }

  /** An actor system that carries the quorum's messages. */
  private record Connected(
      ActorSystem<Void> system, MetadataService metadata, CompletionStage<String> removed) {}

  private final int nodeId;
  private final int port;
  private final IntFunction<ActorSystem<Void>> replacements;

  // These fields are guarded by this.
  private ActorSystem<Void> system;
  private @Nullable Function<ActorSystem<Void>, MetadataService> connector;
  private @Nullable Joiner joiner;

  /** Null until {@link #connect}, and while the system is being replaced. */
  private @Nullable Connected connected;

  /** Null until the node has started, and while the system is being replaced. */
  private @Nullable ReplicaSetLeaders leaders;

  private boolean isStopping;

  /**
   * Takes ownership of an actor system.
   *
   * @param replacements creates another system that listens on the given port
   */
  public ClusterSystem(
      int nodeId, ActorSystem<Void> first, IntFunction<ActorSystem<Void>> replacements) {
    this.nodeId = nodeId;
    this.system = first;
    this.port = first.address().getPort().orElseThrow();
    this.replacements = replacements;
  }

  /** Returns the port of Akka's remoting, which is the same for all replacements. */
  public int port() {
    return port;
  }

  /** Returns the current actor system, which may be terminating. */
  public synchronized ActorSystem<Void> current() {
    return system;
  }

  /** Carries the messages of a quorum member in this system and in all replacements. */
  public synchronized void connect(MetadataMember member) {
    connector = member::connect;
    connectCurrent();
  }

  /**
   * Connects the current system, and monitors it from now on. Another node can quarantine a system
   * that has not joined yet, which would prevent this node from ever registering.
   */
  private void connectCurrent() {
    MetadataService metadata = Objects.requireNonNull(connector).apply(system);
    ClusterMetadata.get(system).provide(metadata);
    Connected now = new Connected(system, metadata, RemovalDetector.start(system));
    connected = now;
    var _ = now.removed().thenAcceptAsync(reason -> replace(now.system(), reason));
  }

  /** Joins the Akka cluster with this system and all replacements. Follows {@link #connect}. */
  public synchronized void join(Joiner steps) {
    joiner = steps;
    joinIfReady();
  }

  private void joinIfReady() {
    if (joiner != null && connected != null) {
      leaders = joiner.join(system, connected.metadata());
    }
  }

  /** Reports that the process with this registration has exited, so that its member is removed. */
  public void reportExit(long nodeEpoch) {
    current().eventStream().tell(new EventStream.Publish<>(new ProcessExited(nodeEpoch)));
  }

  /**
   * Replaces an actor system in the background, unless it has already been replaced or the node is
   * stopping.
   *
   * @param reason a human-readable explanation
   */
  @SuppressWarnings("ReferenceEquality") // Actor systems are compared by identity.
  synchronized void replace(ActorSystem<Void> removed, String reason) {
    if (isStopping || connected == null || removed != system) {
      return;
    }
    connected = null;
    leaders = null;
    LOG.info(
        "Node {} reconnects to the other nodes and rejoins the Akka cluster: {}", nodeId, reason);
    Thread.ofPlatform()
        .daemon(false)
        .name("milena-cluster-reconnect")
        .start(() -> {
          var _ = stop(removed).toCompletableFuture().join();
          startReplacement();
        });
  }

  private synchronized void startReplacement() {
    while (!isStopping) {
      try {
        system = replacements.apply(port);
        connectCurrent();
        joinIfReady();
        return;
      } catch (RuntimeException failure) {
        connected = null;
        var _ = stop(system);
        LOG.warn(
            "Node {} cannot reconnect to the other nodes, and retries in {} s: {}",
            nodeId,
            RETRY_INTERVAL.toSeconds(),
            String.valueOf(failure.getMessage()));
      }
      try {
        wait(RETRY_INTERVAL.toMillis());
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /** Prevents further replacements, because the node is stopping. */
  public synchronized void stopReplacing() {
    isStopping = true;
    notifyAll();
  }

  /** Hands the sharded entities over to other nodes. Follows {@link #stopReplacing}. */
  public synchronized CompletionStage<?> handOver(Duration timeout) {
    return connected != null && leaders != null && canConverge(connected)
        ? leaders.handOver(timeout)
        : CompletableFuture.completedStage(null);
  }

  /** Leaves the Akka cluster. Follows {@link #stopReplacing}. */
  public synchronized CompletionStage<?> leave() {
    if (connected == null || leaders == null || !canConverge(connected)) {
      return CompletableFuture.completedStage(null);
    }
    Cluster cluster = Cluster.get(system);
    cluster.manager().tell(Leave.create(cluster.selfMember().address()));
    return connected.removed();
  }

  /**
   * Returns whether no node is fenced but still a member. Akka would wait for it. The others
   * instead remove this node when its process has exited.
   */
  private static boolean canConverge(Connected connected) {
    for (Member member : Cluster.get(connected.system()).state().getMembers()) {
      if (MemberIdentity.of(member.getRoles())
          .map(identity -> connected.metadata().image().members().get(identity.nodeId()))
          .filter(NodeImage::fenced)
          .isPresent()) {
        return false;
      }
    }
    return true;
  }

  /** Terminates the actor system, and returns a stage that completes when its port is closed. */
  public synchronized CompletionStage<?> terminate() {
    stopReplacing();
    return stop(system);
  }

  /**
   * Terminates a system, and closes its connections if that takes too long. Artery waits for its
   * streams without a timeout, and a TLS stream occasionally ends only when its connection does.
   */
  private static CompletionStage<?> stop(ActorSystem<Void> system) {
    try {
      ActorRef connections = Tcp.get(system).manager();
      system
          .scheduler()
          .scheduleOnce(
              CLOSE_TIMEOUT,
              () -> connections.tell(PoisonPill.getInstance(), ActorRef.noSender()),
              system.executionContext());
    } catch (IllegalStateException _) {
      // The system has already terminated.
    }
    system.terminate();
    return system.getWhenTerminated();
  }
}
