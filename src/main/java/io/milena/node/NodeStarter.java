package io.milena.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.typed.Cluster;
import akka.cluster.typed.Join;
import akka.remote.RemoteTransportException;
import io.milena.api.LeaderLookup;
import io.milena.api.NodeIdentity;
import io.milena.api.Policies;
import io.milena.api.balance.BalanceApi;
import io.milena.api.balance.BalanceContext;
import io.milena.api.balance.BalanceMetrics;
import io.milena.api.balance.BalanceOperations;
import io.milena.api.balance.DirectoryBalancer;
import io.milena.api.balance.ReplicaUsageApi;
import io.milena.api.nodes.QuarantinedLogsApi;
import io.milena.api.nodes.QuotaUtilizationApi;
import io.milena.api.peer.PeerCalls;
import io.milena.api.records.FetchSessions;
import io.milena.api.scrub.ReplicaBatchesApi;
import io.milena.api.scrub.ScrubApi;
import io.milena.api.share.ExpiredMembers;
import io.milena.api.share.group.LeaderOffsets;
import io.milena.api.share.group.StateTaskRunner;
import io.milena.api.share.jobs.JobApi;
import io.milena.api.share.state.ShareStateClient;
import io.milena.api.telemetry.ClientMetrics;
import io.milena.cluster.ClusterJoiner;
import io.milena.cluster.ClusterLoad;
import io.milena.cluster.ClusterMetadata;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.KnownNodesUpdater;
import io.milena.cluster.LoadBalancer;
import io.milena.cluster.LoadInfo;
import io.milena.cluster.MemberIdentity;
import io.milena.cluster.MetadataMember;
import io.milena.cluster.NodeAddressInfo;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.ShutdownIsrCheck;
import io.milena.cluster.fencing.PeerCrashDetector;
import io.milena.cluster.fencing.SelfFencingDetector;
import io.milena.common.Clock;
import io.milena.coordinator.actor.Coordinator;
import io.milena.group.actor.GroupCoordinator;
import io.milena.group.share.ReleaseLocks;
import io.milena.group.share.StateTask;
import io.milena.http.HttpNode;
import io.milena.http.sql.SqlRelayApi;
import io.milena.http.transport.HttpQuotas;
import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.metadata.balance.BalanceObserver;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.CordonedDirs;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.metadata.membership.PeerActivityTracker;
import io.milena.metadata.placement.LeaderBalance;
import io.milena.monitor.Sample;
import io.milena.monitor.broker.BrokerMetrics;
import io.milena.monitor.report.NodeReporter;
import io.milena.monitor.report.QueueReader;
import io.milena.network.KafkaServer;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.network.peer.PrivateClient;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.node.caching.WarmUp;
import io.milena.node.certificates.CertificateCheck;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.disks.JournalWatch;
import io.milena.node.disks.LogRecovery;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.disks.StartingFile;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.joining.InitialUsers;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.joining.QuorumContactProbe;
import io.milena.node.joining.Registration;
import io.milena.node.monitoring.Jmx;
import io.milena.node.settings.ClusterSettings;
import io.milena.node.settings.DynamicSettings;
import io.milena.node.settings.HttpPortSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.StaticConfig;
import io.milena.node.settings.component.AuthorizerSettings;
import io.milena.node.settings.component.GroupSettings;
import io.milena.node.settings.component.LeadershipSettings;
import io.milena.node.settings.component.ReplicaSettings;
import io.milena.node.settings.component.SaslSettings;
import io.milena.node.settings.component.ScrubbingSettings;
import io.milena.node.settings.component.TransactionSettings;
import io.milena.replication.actor.IsrProposalContext;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.LogDirectories;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.schema.store.SchemaRegistry;
import io.milena.security.Authorizer;
import io.milena.security.ServerPlugins;
import io.milena.share.actor.SharePartitions;
import io.milena.share.state.ShareStateKind;
import io.milena.transaction.actor.ProducerIds;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the components of a node in dependency order: actor system and cluster membership,
 * metadata quorum, replicas, coordinators, listeners (bound, so that their ports are known),
 * registration, and recovery of all logs. Only then do the listeners begin to serve requests.
 */
final class NodeStarter {

  private static final Logger LOG = LoggerFactory.getLogger(NodeStarter.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(10);

  private final NodeConfig config;
  private final DataDirectory data;
  private final Clock clock = Clock.system();
  private final ClusterIdentity clusterIdentity;
  private final StartingFile starting;
  private final int nodeId;
  private final LogDirectories directories;
  private final MemberIdentity self;
  private final NodeIdentity identity;

  /** The effective configuration of this node without dynamic overrides. */
  private final Map<String, String> fixedValues;

  private final NodeThreads threads;
  private final ServerPlugins plugins;
  private final ClusterLoad clusterLoad = new ClusterLoad();
  private final PeerActivityTracker peerActivity = new PeerActivityTracker();
  private final AtomicBoolean ready = new AtomicBoolean();

  /** Completes with a human-readable reason when this node can no longer use its storage. */
  private final CompletableFuture<String> disksFailed = new CompletableFuture<>();

  private NodeStarter(NodeConfig config, DataDirectory data, ClusterIdentity clusterIdentity) {
    this.config = config;
    this.data = data;
    this.clusterIdentity = clusterIdentity;
    this.starting = new StartingFile(data.root());
    this.nodeId = clusterIdentity.nodeId();
    this.directories = data.logDirectories(clusterIdentity.clusterId().toString(), nodeId);
    this.self = new MemberIdentity(nodeId, Uuid.randomUuid());
    this.identity = new NodeIdentity(nodeId, StaticConfig.of(config, nodeId, directories));
    this.fixedValues =
        EffectiveConfigs.effectiveNodeConfig(MetadataImage.EMPTY, identity.staticConfig());
    directories.cordon(CordonedDirs.parse(fixedValues.get(CordonedDirs.CONFIG)));
    this.plugins = config.plugins();
    this.threads = NodeThreads.of(NodeSettings.recoveryThreads(fixedValues));
  }

  /**
   * Starts a node whose settings have been validated, and returns when it is ready.
   *
   * @throws StartupException if it cannot start
   */
  static Node.Parts start(NodeConfig config, DataDirectory data) {
    ClusterIdentity identity = ClusterIdentity.of(config, data);
    SecuritySetup.prepare(config, identity.clusterId().toString(), !identity.hasOthers());
    while (true) {
      try {
        return new NodeStarter(config, data, identity).start();
      } catch (NodeIdTakenException taken) {
        if (!identity.isIdChosen()) {
          throw taken;
        }
        identity = identity.withAnotherId(config, data);
      }
    }
  }

  private Node.Parts start() {
    Optional<ClusterAddress> inUse =
        clusterIdentity.lastAddress().filter(DuplicateNodeCheck::isInUse);
    ActorSystem<Void> system = createSystem();
    try {
      inUse.ifPresent(address -> rejectDuplicate(address, system));
      Node.Parts parts = start(system);
      starting.end();
      return parts;
    } catch (RuntimeException failure) {
      RuntimeException reason =
          disksFailed.isDone() ? new DisksFailedException(disksFailed.join(), failure) : failure;
      if (reason instanceof ConfigException invalid) {
        reason = StartupException.wrongConfiguration(String.valueOf(invalid.getMessage()), invalid);
      }
      starting.end();
      plugins.close();
      // Everything must stop writing to the directory before another node may use it.
      threads.shutdownNow();
      system.terminate();
      try {
        system
            .getWhenTerminated()
            .toCompletableFuture()
            .get(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      } catch (InterruptedException interrupted) {
        Thread.currentThread().interrupt();
      } catch (ExecutionException | TimeoutException late) {
        LOG.warn("The actor system did not stop in time: {}", late.toString());
      }
      throw reason;
    }
  }

  private ActorSystem<Void> createSystem() {
    try {
      return ActorSystem.create(
          Behaviors.empty(),
          clusterIdentity.secret().systemName(),
          AkkaSettings.of(config, data, self));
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
  private void rejectDuplicate(ClusterAddress address, ActorSystem<Void> system) {
    if (DuplicateNodeCheck.runsAt(address, nodeId, system)) {
      throw StartupException.inUse(
          "node %d is already running at %s: data directory %s is a copy of that node's directory, or dates from before the node was unregistered. To use this copy, stop that node first. If the cluster has moved, update the old addresses in milena.cluster.join. To add a node, start with an empty --data directory and --join. To run a copy of the whole cluster alongside the original, start all nodes of the copy with -o %s=%s"
              .formatted(nodeId, address, data.root(), ClusterSettings.COPY, suggestedCopy()));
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

  private boolean isAlone() {
    return clusterIdentity.founder() && !clusterIdentity.hasOthers();
  }

  private Node.Parts start(ActorSystem<Void> system) {
    // A single node joins itself at once, so that the cluster forms while the rest starts.
    if (isAlone()) {
      Cluster cluster = Cluster.get(system);
      cluster.manager().tell(Join.create(cluster.selfMember().address()));
    }
    watchDisks(system);
    Services services = services(system);
    MetadataService metadata = services.metadata();
    Authorizer authorizer =
        AuthorizerSettings.create(identity.staticConfig(), config.listeners(), plugins, clock);
    NodeAccess access =
        NodeAccess.of(config, fixedValues, authorizer, clusterIdentity.secret(), metadata, clock);
    Policies policies = new Policies(metadata, identity, plugins);
    SharePartitions sharePartitions =
        ShareDelivery.partitions(system, identity, services, policies, authorizer, clock);
    QueueReader queues =
        new QueueReader(
            nodeId,
            services.lookup(),
            services.replicas(),
            sharePartitions,
            services.transactions().peers());
    List<ApiHandler> apis =
        Handlers.clientApis(
            config,
            identity,
            clusterIdentity.clusterId(),
            services,
            access.tokens(),
            new CertificateCheck(
                config.security(), metadata, identity.staticConfig(), threads.io()),
            policies,
            sharePartitions,
            clock);
    services.schemas().readBy(apis);
    HttpListener http = new HttpListener(config);
    Jmx jmx = new Jmx(config);
    PeerDiscovery rollCall = peerDiscovery(system, services);
    List<PrivateApi> apisOfNodes =
        Handlers.interNodeApis(
            nodeId,
            services,
            clusterLoad,
            http::address,
            rollCall,
            new QuotaUtilizationApi(access.guard().quotas(), clock),
            sharePartitions,
            queues);
    apisOfNodes.add(new QuarantinedLogsApi(directories::quarantined, threads.io()));
    apisOfNodes.add(new ReplicaBatchesApi(services.replicas(), threads.io()));
    apisOfNodes.add(new ScrubApi(services.replicas().scrubber()));
    JobApi jobs = ShareDelivery.jobs(system, sharePartitions, identity, services, clock);
    apisOfNodes.add(jobs);
    SqlRelayApi sqlRelay = new SqlRelayApi();
    apisOfNodes.add(sqlRelay);
    ReplicaUsageApi usage =
        new ReplicaUsageApi(
            services.replicas(),
            services.directories(),
            services.transactions().peers(),
            system.dispatchers().lookup(DispatcherSelector.blocking()));
    BalanceContext balance = balance(services, usage);
    BalanceOperations balanceOperations = new BalanceOperations(balance);
    apisOfNodes.addAll(List.of(usage, new BalanceApi(balanceOperations)));
    apisOfNodes.addAll(access.joinApis(config, metadata, clock, threads.io()));
    KafkaListeners kafka =
        KafkaListeners.bind(
            config,
            fixedValues,
            apis,
            apisOfNodes,
            access.guard(),
            access.credentials(),
            plugins,
            clock);
    KafkaServer server = kafka.server();
    OtherNodes others = new OtherNodes(nodeId, metadata);
    ShutdownIsrCheck isrCheck = new ShutdownIsrCheck(nodeId, metadata);
    PeerCrashDetector watch = nodeWatch(services, others);
    try {
      metadata.subscribe(
          new KnownNodesUpdater(
              nodeId,
              clusterIdentity.founder(),
              clusterIdentity.copyOf(),
              data.metadata(),
              threads.io()));
      metadata.subscribe(watch);
      metadata.subscribe(others);
      metadata.subscribe(isrCheck);
      metadata.subscribe(services.replicas());
      metadata.subscribe(dynamicSettings(services.replicas(), services.replication(), server));
      NodeAccess.watchCertificates(config, system, threads.io());
      access.startAuthorizer(clusterIdentity.clusterId().toString(), nodeId, kafka.settings());
      server.accept();
      register(system, services.registration(), rollCall, kafka);
      BrokerMetrics metrics = brokerMetrics(services, server);
      RequestAuthenticator users =
          config.http().port() >= 0 || jmx.hasPort()
              ? SaslSettings.ofHttp(
                  config, !authorizer.equals(Authorizer.NONE), access.credentials(), plugins)
              : null;
      if (config.http().port() >= 0) {
        http.bind(
            system,
            httpNode(
                services, jobs, sqlRelay, balanceOperations, queues, access, users, apis, metrics),
            kafka.settings().clientListener().connectAddress().host());
      }
      jmx.start(metrics, users, authorizer, clock);
      serve(system, services, server);
      metrics.start();
      CompletableFuture<String> givenUp = watchSelf(system, services);
      ReplicaSetLeaders leaders = joinSharding(system, services, kafka);
      startBalancers(system, services, balance);
      return new Node.Parts(
          self,
          services.registration().nodeEpoch(),
          system,
          services.member(),
          watch,
          others,
          isrCheck,
          leaders,
          services.replicas(),
          services.replication(),
          services.transactions().peers(),
          services.shareState(),
          jobs,
          services.schemas(),
          apis,
          server,
          kafka.settings(),
          clusterAddress(system),
          http,
          jmx,
          threads,
          plugins,
          givenUp,
          disksFailed);
    } catch (RuntimeException failure) {
      watch.close();
      http.stop(); // frees the port for the next attempt
      jmx.close();
      services.replication().close();
      services.shareState().close();
      services.transactions().peers().close();
      services.schemas().close();
      server.stop(0).join();
      services.replicas().abandon();
      throw failure;
    }
  }

  private Services services(ActorSystem<Void> system) {
    MetadataMember member = metadata(system);
    MetadataService metadata = member.service();
    ClusterMetadata.get(system).provide(metadata);
    Registration registration =
        new Registration(
            member, clusterIdentity, self, identity.staticConfig(), disksFailed, starting);
    PrivateClient nodes =
        PrivateClient.ofNode(config.security().betweenNodes(), clusterIdentity.secret());
    LocalReplicas replicas = replicas(system, metadata, registration, nodes);
    NodeLogDirectories used = new NodeLogDirectories(directories, replicas);
    ProducerIds producerIds = new ProducerIds(metadata, nodeId, registration::nodeEpoch);
    Duration isolationTimeout = MetadataSettings.isolationTimeout(config);
    LeaderLookup lookup =
        new LeaderLookup(
            nodeId, metadata, replicas, () -> member.isDisconnectedFor(isolationTimeout));
    PeerCalls peers = new PeerCalls(metadata, nodes);
    ShareStateClient shareState =
        new ShareStateClient(nodeId, shareStateCoordinator(replicas, metadata), metadata, peers);
    StateTaskRunner shareTasks =
        new StateTaskRunner(shareState, new LeaderOffsets(nodeId, metadata, lookup, peers), clock);
    ExpiredMembers expiredMembers = new ExpiredMembers(nodeId, metadata, peers);
    GroupCoordinator groups =
        new GroupCoordinator(
            nodeId,
            GroupSettings.of(fixedValues),
            new GroupConfigCache(metadata::image, identity.staticConfig()),
            replicas,
            metadata,
            clock,
            task ->
                task instanceof ReleaseLocks expiry
                    ? expiredMembers.announce(expiry)
                    : shareTasks.run((StateTask) task));
    Transactions transactions =
        Transactions.of(
            nodeId,
            TransactionSettings.of(fixedValues),
            lookup,
            replicas,
            metadata,
            groups,
            producerIds,
            peers,
            clock);
    return new Services(
        member,
        registration,
        replicas,
        used,
        replication(metadata, replicas),
        lookup,
        groups,
        producerIds,
        transactions,
        shareState,
        expiredMembers,
        new SchemaRegistry(nodeId, metadata, replicas, nodes, clock),
        new FetchSessions(
            config.kafkaInt(
                "max.incremental.fetch.session.cache.slots", FetchSessions.DEFAULT_SLOTS),
            clock,
            new SecureRandom()),
        new ClientMetrics(clock),
        new NodeReporter(nodeId, metadata, replicas, used, groups, lookup, clock),
        nodes);
  }

  private Coordinator shareStateCoordinator(LocalReplicas replicas, MetadataService metadata) {
    ShareStateKind kind =
        new ShareStateKind(
            ShareStateKind.settingsOf(name -> identity.config(metadata.image(), name)),
            metadata::image);
    return new Coordinator(nodeId, kind, replicas, metadata, clock);
  }

  private BalanceContext balance(Services services, ReplicaUsageApi usage) {
    return new BalanceContext(
        identity,
        services.metadata(),
        usage,
        () -> services.member().status().thenApply(status -> status.membership().voters()),
        new BalanceObserver(),
        new AtomicReference<>(BalanceMetrics.NONE),
        clock);
  }

  private void startBalancers(ActorSystem<Void> system, Services services, BalanceContext balance) {
    Duration interval = config.cluster().balance().interval();
    balance.startBalancer(system, interval);
    if (directories.paths().size() > 1) {
      new DirectoryBalancer(balance, services.replicas(), services.directories())
          .start(system, interval);
    }
  }

  private PeerDiscovery peerDiscovery(ActorSystem<Void> system, Services services) {
    return new PeerDiscovery(
        new NodeAddressInfo(clusterIdentity.clusterId(), nodeId, clusterAddress(system)),
        config.cluster().join(),
        services.member(),
        services.nodes(),
        (address, other) ->
            DuplicateNodeCheck.isInUse(address)
                && DuplicateNodeCheck.runsAt(address, other, system));
  }

  private PeerCrashDetector nodeWatch(Services services, OtherNodes others) {
    return new PeerCrashDetector(
        nodeId,
        services.nodes()::awaitClose,
        (gone, nodeEpoch) -> {
          services.member().reportExit(gone, nodeEpoch);
          others.gone(gone, nodeEpoch);
        });
  }

  private void register(
      ActorSystem<Void> system,
      Registration registration,
      PeerDiscovery rollCall,
      KafkaListeners kafka) {
    // A node that chose its own ID may share it with another node, and it already knows its peers.
    if (!clusterIdentity.isIdChosen()) {
      rollCall.begin();
    }
    try (rollCall) {
      registration.register(
          KafkaListeners.endpoints(kafka.settings(), config.cluster().address().host()),
          clusterAddress(system),
          directories.mayHaveLostRecords(),
          directories.hasLostDirectory(),
          data.root());
      registration.addUsers(() -> InitialUsers.of(config));
    }
  }

  private void serve(ActorSystem<Void> system, Services services, KafkaServer server) {
    LogRecovery.run(services.replicas(), data, starting);
    threads.onLogsRecovered();
    services.producerIds().exclude(services.replicas().unallocatedProducerIds());
    // Coordinators must not append until the clean shutdown marker has been removed.
    spawn(system, services.groups().behavior(), "groups");
    spawn(system, services.transactions().coordinator().behavior(), "transactions");
    spawn(system, services.shareState().coordinator().behavior(), "share-state");
    services.registration().unfence();
    services.producerIds().prefetch();
    server.start();
    services.replication().start(server, services.registration()::nodeEpoch);
    ready.set(true);
    var _ =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                Duration.ofMillis(Sample.STEP_MS),
                () -> services.reporter().sample(server.metrics().connectionsOpen()),
                system.executionContext());
  }

  /**
   * Returns a future that completes with the reason when the cluster has removed this incarnation.
   */
  private CompletableFuture<String> watchSelf(ActorSystem<Void> system, Services services) {
    CompletableFuture<String> givenUp =
        SelfFencingDetector.start(system, self, services.metadata());
    QuorumContactProbe.watch(
        system,
        services.member(),
        services.nodes(),
        nodeId,
        services.registration().nodeEpoch(),
        MetadataSettings.isolationTimeout(config),
        services.replicas()::onIsolated,
        givenUp);
    return givenUp;
  }

  private ReplicaSetLeaders joinSharding(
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
            new LeaderBalance(LeadershipSettings.preferred(config), clusterLoad::hasLongJobs));
    LoadBalancer.start(
        system,
        nodeId,
        metadata,
        services.replicas(),
        LeadershipSettings.byLoad(config),
        clusterLoad);
    return leaders;
  }

  private BrokerMetrics brokerMetrics(Services services, KafkaServer server) {
    return new BrokerMetrics(
        new BrokerMetrics.Sources(
            identity,
            services.metadata(),
            services.member()::status,
            services.replicas(),
            services.directories(),
            server,
            services.lookup().traffic().topics(),
            services.fetchSessions(),
            config.security()::expiries),
        threads.io());
  }

  private HttpNode httpNode(
      Services services,
      JobApi jobs,
      SqlRelayApi sqlRelay,
      BalanceOperations balance,
      QueueReader queues,
      NodeAccess access,
      @Nullable RequestAuthenticator users,
      List<ApiHandler> apis,
      BrokerMetrics metrics) {
    KafkaServer server = metrics.sources().server();
    Authorizer authorizer = access.guard().authorizer();
    return new HttpNode(
        clusterIdentity.clusterId().toString(),
        identity,
        config.listeners().clientListener().name(),
        services.metadata(),
        services.replicas(),
        apis,
        authorizer,
        new HttpQuotas(access.guard().quotas(), clock, server::countThrottle),
        users,
        SaslSettings.isAuthenticationRequired(config),
        HttpPortSettings.advertised(config),
        () -> {
          LocalReplicas.Progress progress = services.replicas().openingProgress();
          return new HttpNode.Readiness(ready.get(), progress.opened(), progress.all());
        },
        server::metrics,
        metrics,
        services.clientMetrics(),
        () -> LoadInfo.of(services.metadata().image(), clusterLoad.bySet()),
        () -> services.member().leaderStatus().thenApply(leader -> leader.status()),
        services.schemas()::store,
        services.reporter(),
        queues,
        services.nodes(),
        jobs,
        sqlRelay,
        services.replicas().scrubber()::status,
        balance,
        clock);
  }

  private void watchDisks(ActorSystem<Void> system) {
    var _ = JournalWatch.start(system).thenAccept(disksFailed::complete);
    var _ =
        directories
            .allFailed()
            .thenAccept(_ ->
                disksFailed.complete(
                    "all of its log directories have failed: repair the disks, then restart the"
                        + " node"));
  }

  private MetadataMember metadata(ActorSystem<Void> system) {
    MetadataQuorumSettings settings =
        MetadataSettings.of(
            config, clusterIdentity, identity.staticConfig(), peerActivity, clusterLoad::bySet);
    return MetadataMember.start(
        system, settings, clusterIdentity.known(), settings.submitTimeout());
  }

  private static <T> ActorRef<T> spawn(
      ActorSystem<Void> system, Behavior<T> behavior, String name) {
    return system.systemActorOf(behavior, name, Props.empty());
  }

  private LocalReplicas replicas(
      ActorSystem<Void> system,
      MetadataService metadata,
      Registration registration,
      PrivateClient nodes) {
    LocalReplicas replicas =
        new LocalReplicas(
            nodeId,
            self.incarnation(),
            directories,
            (image, topic) -> ReplicaSettings.ofTopic(image, identity.staticConfig(), topic),
            ReplicaSettings.intervals(config),
            NodeSettings.cleaner(fixedValues),
            NodeSettings.rates(fixedValues).moving(),
            clock,
            threads.openers(),
            threads.io(),
            threads.flushers());
    replicas.start(
        new LocalReplicas.Spawner() {
          @Override
          public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
            return NodeStarter.spawn(system, behavior, name);
          }
        },
        new IsrProposalContext(metadata, registration::nodeEpoch, ReplicaSettings.lagMax(config)),
        new ScrubContext(
            ScrubbingSettings.of(config),
            data.scrubCursor(),
            ReplicaBatchesApi.client(nodes, metadata::image)));
    return replicas;
  }

  private Replication replication(MetadataService metadata, LocalReplicas replicas) {
    Replication replication =
        new Replication(
            nodeId,
            clusterIdentity.clusterId(),
            metadata,
            replicas,
            Replication.settings(config),
            peerActivity::recordActivity,
            clock);
    replication.limit(NodeSettings.rates(fixedValues));
    return replication;
  }

  private DynamicSettings dynamicSettings(
      LocalReplicas replicas, Replication replication, KafkaServer server) {
    return new DynamicSettings(
        identity.staticConfig(),
        new DynamicSettings.Parts(
            replicas::reconfigureCleaner,
            threads::resizeOpeners,
            rates -> {
              replication.limit(rates);
              replicas.moveBytesPerSecond(rates.moving());
            },
            server::limit,
            directories::cordon,
            config.security()::change),
        threads.io());
  }

  private ClusterAddress clusterAddress(ActorSystem<Void> system) {
    return new ClusterAddress(
        config.cluster().address().host(), system.address().getPort().orElseThrow());
  }
}
