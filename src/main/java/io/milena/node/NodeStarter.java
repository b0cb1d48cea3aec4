package io.milena.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import io.milena.api.scrub.ScrubApi;
import io.milena.api.share.jobs.JobApi;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Policies;
import io.milena.broker.balance.BalanceApi;
import io.milena.broker.balance.BalanceContext;
import io.milena.broker.balance.BalanceMetrics;
import io.milena.broker.balance.BalanceOperations;
import io.milena.broker.balance.DirectoryBalancer;
import io.milena.broker.balance.ReplicaUsageApi;
import io.milena.broker.monitor.Sample;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.broker.nodes.QuarantinedLogsApi;
import io.milena.broker.nodes.QuotaUtilizationApi;
import io.milena.broker.scrub.ReplicaBatchesApi;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.KnownNodesUpdater;
import io.milena.cluster.LoadInfo;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ReplicaSetLeaders;
import io.milena.cluster.ShutdownIsrCheck;
import io.milena.cluster.fencing.PeerCrashDetector;
import io.milena.common.Clock;
import io.milena.http.HttpNode;
import io.milena.http.transport.HttpQuotas;
import io.milena.metadata.balance.BalanceObserver;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.monitor.report.QueueReader;
import io.milena.network.KafkaServer;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.node.certificates.CertificateCheck;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.disks.JournalWatch;
import io.milena.node.disks.LogRecovery;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.monitoring.Jmx;
import io.milena.node.settings.DynamicSettings;
import io.milena.node.settings.HttpPortSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.component.AuthorizerSettings;
import io.milena.node.settings.component.SaslSettings;
import io.milena.replication.actor.LocalReplicas;
import io.milena.security.Authorizer;
import io.milena.share.actor.SharePartitions;
import io.milena.sql.http.SqlRelayApi;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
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

  private final Incarnation incarnation;
  private final NodeConfig config;
  private final NodeIdentity identity;
  private final int nodeId;
  private final NodeThreads threads;
  private final Clock clock;
  private final ClusterMembership membership;
  private final AtomicBoolean ready = new AtomicBoolean();

  private NodeStarter(Incarnation incarnation) {
    this.incarnation = incarnation;
    this.config = incarnation.config();
    this.identity = incarnation.identity();
    this.nodeId = incarnation.nodeId();
    this.threads = incarnation.threads();
    this.clock = incarnation.clock();
    this.membership = new ClusterMembership(incarnation);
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
        return new NodeStarter(Incarnation.of(config, data, identity)).start();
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
        incarnation.clusterIdentity().lastAddress().filter(DuplicateNodeCheck::isInUse);
    ActorSystem<Void> system = membership.createSystem();
    try {
      inUse.ifPresent(address -> membership.rejectDuplicate(address, system));
      Node.Parts parts = start(system);
      incarnation.starting().end();
      return parts;
    } catch (RuntimeException failure) {
      RuntimeException reason =
          incarnation.disksFailed().isDone()
              ? new DisksFailedException(incarnation.disksFailed().join(), failure)
              : failure;
      if (reason instanceof ConfigException invalid) {
        reason = StartupException.wrongConfiguration(String.valueOf(invalid.getMessage()), invalid);
      }
      incarnation.starting().end();
      incarnation.plugins().close();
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

  private Node.Parts start(ActorSystem<Void> system) {
    membership.joinIfAlone(system);
    watchDisks(system);
    Services services = new ServiceFactory(incarnation).create(system);
    MetadataService metadata = services.metadata();
    Authorizer authorizer =
        AuthorizerSettings.create(
            identity.staticConfig(), config.listeners(), incarnation.plugins(), clock);
    NodeAccess access =
        NodeAccess.of(
            config,
            incarnation.fixedValues(),
            authorizer,
            incarnation.clusterIdentity().secret(),
            metadata,
            clock);
    Policies policies = new Policies(metadata, identity, incarnation.plugins());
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
            incarnation.clusterIdentity().clusterId(),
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
    PeerDiscovery discovery = membership.peerDiscovery(system, services);
    List<PrivateApi> apisOfNodes =
        Handlers.interNodeApis(
            nodeId,
            services,
            incarnation.clusterLoad(),
            http::address,
            discovery,
            new QuotaUtilizationApi(access.guard().quotas(), clock),
            sharePartitions,
            queues);
    apisOfNodes.add(new QuarantinedLogsApi(incarnation.directories()::quarantined, threads.io()));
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
            incarnation.fixedValues(),
            apis,
            apisOfNodes,
            access.guard(),
            access.credentials(),
            incarnation.plugins(),
            clock);
    KafkaServer server = kafka.server();
    OtherNodes others = new OtherNodes(nodeId, metadata);
    ShutdownIsrCheck isrCheck = new ShutdownIsrCheck(nodeId, metadata);
    PeerCrashDetector watch = membership.crashDetector(services, others);
    try {
      metadata.subscribe(
          new KnownNodesUpdater(
              nodeId,
              incarnation.clusterIdentity().founder(),
              incarnation.clusterIdentity().copyOf(),
              incarnation.data().metadata(),
              threads.io()));
      metadata.subscribe(watch);
      metadata.subscribe(others);
      metadata.subscribe(isrCheck);
      metadata.subscribe(services.replicas());
      metadata.subscribe(dynamicSettings(services.replicas(), services.replication(), server));
      NodeAccess.watchCertificates(config, system, threads.io());
      access.startAuthorizer(
          incarnation.clusterIdentity().clusterId().toString(), nodeId, kafka.settings());
      server.accept();
      membership.register(system, services.registration(), discovery, kafka);
      BrokerMetrics metrics = brokerMetrics(services, server);
      RequestAuthenticator users =
          config.http().port() >= 0 || jmx.hasPort()
              ? SaslSettings.ofHttp(
                  config,
                  !authorizer.equals(Authorizer.NONE),
                  access.credentials(),
                  incarnation.plugins())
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
      CompletableFuture<String> removed = membership.watchSelf(system, services);
      ReplicaSetLeaders leaders = membership.joinSharding(system, services, kafka);
      startBalancers(system, services, balance);
      return new Node.Parts(
          incarnation.self(),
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
          membership.clusterAddress(system),
          http,
          jmx,
          threads,
          incarnation.plugins(),
          removed,
          incarnation.disksFailed());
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
    if (incarnation.directories().paths().size() > 1) {
      new DirectoryBalancer(balance, services.replicas(), services.directories())
          .start(system, interval);
    }
  }

  private void serve(ActorSystem<Void> system, Services services, KafkaServer server) {
    LogRecovery.run(services.replicas(), incarnation.data(), incarnation.starting());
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
        incarnation.clusterIdentity().clusterId().toString(),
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
        () -> LoadInfo.of(services.metadata().image(), incarnation.clusterLoad().bySet()),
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
    var _ = JournalWatch.start(system).thenAccept(incarnation.disksFailed()::complete);
    var _ =
        incarnation
            .directories()
            .allFailed()
            .thenAccept(_ ->
                incarnation
                    .disksFailed()
                    .complete(
                        "all of its log directories have failed: repair the disks, then restart the"
                            + " node"));
  }

  private static <T> ActorRef<T> spawn(
      ActorSystem<Void> system, Behavior<T> behavior, String name) {
    return system.systemActorOf(behavior, name, Props.empty());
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
            incarnation.directories()::cordon,
            config.security()::change),
        threads.io());
  }
}
