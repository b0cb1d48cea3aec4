package io.milena.node;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import akka.remote.RemoteTransportException;
import io.milena.cluster.ClusterJoiner;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.LoadBalancer;
import io.milena.cluster.NodeAddressInfo;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.fencing.PeerCrashDetector;
import io.milena.cluster.fencing.SelfFencingDetector;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.placement.LeaderBalance;
import io.milena.node.caching.WarmUp;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.joining.InitialUsers;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.joining.QuorumContactProbe;
import io.milena.node.joining.Registration;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.component.LeadershipSettings;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/**
 * The steps that make a starting node a member of the cluster: creating its actor system, finding
 * its peers, registering, and detecting that a peer has crashed or that this node was removed.
 */
final class ClusterMembership {

  private final Incarnation incarnation;
  private final NodeConfig config;
  private final ClusterIdentity clusterIdentity;
  private final int nodeId;

  ClusterMembership(Incarnation incarnation) {
    this.incarnation = incarnation;
    this.config = incarnation.config();
    this.clusterIdentity = incarnation.clusterIdentity();
    this.nodeId = incarnation.nodeId();
  }

  ActorSystem<Void> createSystem() {
    try {
      return ActorSystem.create(
          Behaviors.empty(),
          clusterIdentity.secret().systemName(),
          AkkaSettings.of(config, incarnation.data(), incarnation.self()));
    } catch (RemoteTransportException failure) {
      throw StartupException.inUse(
          "cannot listen on cluster port "
              + config.cluster().address()
              + " ("
              + failure.getMessage()
              + "): stop the process that uses it, or choose another with milena.cluster.port",
          failure);
    }
  }

  /**
   * Fails if this node is already running elsewhere. Registering a copy would make the cluster drop
   * the running node.
   */
  void rejectDuplicate(ClusterAddress address, ActorSystem<Void> system) {
    if (DuplicateNodeCheck.runsAt(address, nodeId, system)) {
      throw StartupException.inUse(
          "node %d is already running at %s: data directory %s is a copy of that node's directory, or dates from before the node was unregistered. To use this copy, stop that node first. If the cluster has moved, update the old addresses in milena.cluster.join. To add a node, start with an empty --data directory and --join. To run a copy of the whole cluster alongside the original, start all nodes of the copy with -o %s=%s"
              .formatted(
                  nodeId,
                  address,
                  incarnation.data().root(),
                  ClusterSettings.COPY,
                  suggestedCopy()));
    }
  }

  /**
   * Derives a cluster ID to suggest for a copy. It is deterministic, so that all nodes suggest the
   * same one.
   */
  private Uuid suggestedCopy() {
    Uuid id = clusterIdentity.clusterId();
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits() + 1);
  }

  /** A single node joins itself at once, so that the cluster forms while the rest starts. */
  void joinIfAlone(ActorSystem<Void> system) {
    if (isAlone()) {
      Cluster cluster = Cluster.get(system);
      cluster.manager().tell(Join.create(cluster.selfMember().address()));
    }
  }

  private boolean isAlone() {
    return clusterIdentity.founder() && !clusterIdentity.hasOthers();
  }

  PeerDiscovery peerDiscovery(ActorSystem<Void> system, Services services) {
    return new PeerDiscovery(
        new NodeAddressInfo(clusterIdentity.clusterId(), nodeId, clusterAddress(system)),
        config.cluster().join(),
        services.member(),
        services.nodes(),
        (address, other) ->
            DuplicateNodeCheck.isInUse(address)
                && DuplicateNodeCheck.runsAt(address, other, system));
  }

  PeerCrashDetector crashDetector(Services services, OtherNodes others) {
    return new PeerCrashDetector(
        nodeId,
        services.nodes()::awaitClose,
        (gone, nodeEpoch) -> {
          services.member().reportExit(gone, nodeEpoch);
          others.gone(gone, nodeEpoch);
        });
  }

  void register(
      ActorSystem<Void> system,
      Registration registration,
      PeerDiscovery discovery,
      KafkaListeners kafka) {
    // A node that chose its own ID may share it with another node, and it already knows its peers.
    if (!clusterIdentity.isIdChosen()) {
      discovery.begin();
    }
    try (discovery) {
      registration.register(
          KafkaListeners.endpoints(kafka.settings(), config.cluster().address().host()),
          clusterAddress(system),
          incarnation.directories().mayHaveLostRecords(),
          incarnation.directories().hasLostDirectory(),
          incarnation.data().root());
      registration.addUsers(() -> InitialUsers.of(config));
    }
  }

  /**
   * Returns a future that completes with the reason when the cluster has removed this incarnation.
   */
  CompletableFuture<String> watchSelf(ActorSystem<Void> system, Services services) {
    CompletableFuture<String> removed =
        SelfFencingDetector.start(system, incarnation.self(), services.metadata());
    QuorumContactProbe.watch(
        system,
        services.member(),
        services.nodes(),
        nodeId,
        services.registration().nodeEpoch(),
        MetadataSettings.isolationTimeout(config),
        services.replicas()::onIsolated,
        removed);
    return removed;
  }

  ReplicaSetLeaders joinSharding(
      ActorSystem<Void> system, Services services, KafkaListeners kafka) {
    MetadataService metadata = services.metadata();
    if (!isAlone()) {
      WarmUp.begin(kafka.settings().betweenNodes(), services.nodes());
      ClusterJoiner.start(system, nodeId, metadata);
    }
    ReplicaSetLeaders leaders =
        ReplicaSetLeaders.start(
            system,
            nodeId,
            services.registration()::nodeEpoch,
            metadata,
            new LeaderBalance(
                LeadershipSettings.preferred(config), incarnation.clusterLoad()::hasLongJobs));
    LoadBalancer.start(
        system,
        nodeId,
        metadata,
        services.replicas(),
        LeadershipSettings.byLoad(config),
        incarnation.clusterLoad());
    return leaders;
  }

  ClusterAddress clusterAddress(ActorSystem<Void> system) {
    return new ClusterAddress(
        config.cluster().address().host(), system.address().getPort().orElseThrow());
  }
}
