package io.milena.node;

import akka.actor.setup.ActorSystemSetup;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.UniqueAddress;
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
import io.milena.cluster.fencing.RejoinActor;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.placement.LeaderBalance;
import io.milena.network.peer.PeerDeadline;
import io.milena.network.transport.TlsContext;
import io.milena.node.certificates.CaRotation;
import io.milena.node.certificates.ClientProperties;
import io.milena.node.certificates.RotationState.Step;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.joining.ClusterSystem;
import io.milena.node.joining.InitialUsers;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.joining.QuorumContactProbe;
import io.milena.node.joining.Registration;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.SecuredDefaults;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.component.LeadershipSettings;
import io.milena.node.warmup.WarmUp;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The steps that make a starting node a member of the cluster: creating its actor systems, finding
 * its peers, registering, and detecting that a peer has crashed or that this node was removed.
 */
final class ClusterMembership {

  private final Incarnation incarnation;
  private final NodeConfig config;
  private final ClusterIdentity clusterIdentity;
  private final int nodeId;

  /** The member that {@link #joinIfAlone} has joined to itself, if any. */
  private volatile @Nullable UniqueAddress selfJoined;

  ClusterMembership(Incarnation incarnation) {
    this.incarnation = incarnation;
    this.config = incarnation.config();
    this.clusterIdentity = incarnation.clusterIdentity();
    this.nodeId = incarnation.nodeId();
  }

  ActorSystem<Void> createLocalSystem() {
    return ActorSystem.create(
        Behaviors.empty(), "milena", AkkaSettings.local(config, incarnation.data()));
  }

  ClusterSystem createClusterSystem() {
    TlsContext tls = config.security().clusterPort(clusterIdentity.secret());
    return new ClusterSystem(
        nodeId,
        createWithRemoting(AkkaSettings.cluster(config, incarnation.self(), tls)),
        port ->
            createWithRemoting(AkkaSettings.replacement(config, incarnation.self(), tls, port)));
  }

  private ActorSystem<Void> createWithRemoting(ActorSystemSetup setup) {
    try {
      return ActorSystem.create(Behaviors.empty(), clusterIdentity.secret().systemName(), setup);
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
      selfJoined = cluster.selfMember().uniqueAddress();
    }
  }

  private boolean isAlone() {
    return clusterIdentity.founder()
        && !clusterIdentity.hasOthers()
        && !incarnation.metadataStorage().hasPeers();
  }

  PeerDiscovery peerDiscovery(ClusterSystem cluster, Services services) {
    return new PeerDiscovery(
        new NodeAddressInfo(clusterIdentity.clusterId(), nodeId, clusterAddress(cluster)),
        config.cluster().join(),
        services.member(),
        services.nodes(),
        (address, other) ->
            DuplicateNodeCheck.isInUse(address)
                && DuplicateNodeCheck.runsAt(address, other, cluster.current()));
  }

  PeerCrashDetector crashDetector(ClusterSystem cluster, Services services, OtherNodes others) {
    return new PeerCrashDetector(
        nodeId,
        new PeerDeadline(config.cluster().sessionTimeout()),
        services.nodes()::awaitClose,
        (gone, nodeEpoch) -> {
          services.member().reportExit(gone, nodeEpoch);
          others.gone(gone, nodeEpoch);
          cluster.reportExit(nodeEpoch);
        },
        services.member()::reportRefusal);
  }

  void register(
      ClusterSystem cluster,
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
          clusterAddress(cluster),
          incarnation.data(),
          incarnation.directories(),
          SecuritySetup.registeredSettings(config));
      registration.addUsers(() -> InitialUsers.of(config));
    }
  }

  /** Completes the part of a CA rotation's step that needs the metadata quorum. */
  void completeRotationStep(Services services) {
    CaRotation rotation = CaRotation.of(config.dataDirectory());
    // Every node repeats this, because the old key can undo it until the last one has retired it.
    if (rotation.isAt(Step.SWITCH, Step.RETIRE, Step.FINISH)
        || (config.isSecured() && config.akka().getBoolean(SecuredDefaults.RESET_ADMIN))) {
      services.registration().revokeCredentials(ClientProperties.password(config.dataDirectory()));
    }
    if (rotation.isAt(Step.FINISH)) {
      rotation.end();
    } else if (rotation.state().isPresent()) {
      rotation.followNodes(services.metadata(), incarnation.threads().io());
    }
  }

  /**
   * Replaces the credentials of administrators, which anyone could have set while the cluster was
   * open. A secured node that already serves has done that, and an operator may have chosen others
   * since.
   */
  void takeOverUsers(Services services) {
    MetadataImage image = services.metadata().image();
    if (image.members().values().stream()
        .filter(node -> !node.fenced())
        .noneMatch(node ->
            RegisteredSettings.of(image, node.id()).containsKey(RegisteredSettings.NODE_KEY))) {
      SecuritySetup.resetLogin(config);
      services.registration().resetUsers(InitialUsers.of(config));
    }
  }

  /** Returns whether the cluster will retire this node once it stops, and can do without it. */
  boolean isDrained(Services services) {
    MetadataImage image = services.metadata().image();
    return image.balance().isDecommissioning(nodeId)
        && !image.hasReplicasOn(nodeId)
        && services
            .member()
            .status()
            .handle((status, _) -> status != null && !status.membership().voters().contains(nodeId))
            .toCompletableFuture()
            .join();
  }

  /**
   * Makes the node rejoin whenever it is fenced.
   *
   * @return a future that completes with the reason when its registration was removed or replaced
   */
  CompletableFuture<String> watchSelf(
      ActorSystem<Void> system, ClusterSystem cluster, Services services) {
    CompletableFuture<String> unregistered =
        RejoinActor.start(system, incarnation.self(), services.member());
    new QuorumContactProbe(
            system,
            cluster,
            services.member(),
            services.nodes(),
            services.replication().traffic(),
            nodeId,
            services.registration().nodeEpoch(),
            MetadataSettings.isolationTimeout(config),
            contact -> {
              services.lookup().onPeerContact(contact);
              if (services.lookup().lacksQuorum()) {
                services.replicas().onIsolated(services.lookup()::mayHaveBeenReplaced);
              }
            },
            unregistered)
        .start();
    return unregistered;
  }

  void joinSharding(ClusterSystem cluster, Services services, KafkaListeners kafka) {
    if (!isAlone()) {
      WarmUp.begin(kafka.settings().betweenNodes(), services.nodes());
    }
    cluster.join((system, metadata) -> {
      if (!Cluster.get(system).selfMember().uniqueAddress().equals(selfJoined)) {
        ClusterJoiner.start(system, nodeId, metadata, services.lookup()::lacksQuorum);
      }
      return startSharding(system, metadata, services);
    });
  }

  private ReplicaSetLeaders startSharding(
      ActorSystem<Void> system, MetadataService metadata, Services services) {
    ReplicaSetLeaders leaders =
        ReplicaSetLeaders.start(
            system,
            nodeId,
            services.registration()::nodeEpoch,
            metadata,
            new LeaderBalance(
                LeadershipSettings.preferred(config), incarnation.clusterLoad()::hasLongLocks));
    LoadBalancer.start(
        system,
        nodeId,
        metadata,
        services.replicas(),
        LeadershipSettings.byLoad(config),
        incarnation.clusterLoad());
    return leaders;
  }

  ClusterAddress clusterAddress(ClusterSystem cluster) {
    return new ClusterAddress(config.cluster().address().host(), cluster.port());
  }
}
