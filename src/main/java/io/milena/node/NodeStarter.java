package io.milena.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.DispatcherSelector;
import akka.actor.typed.Props;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Policies;
import io.milena.broker.monitor.Sample;
import io.milena.broker.monitor.metrics.BrokerMetrics;
import io.milena.broker.telemetry.MetricReporters;
import io.milena.cluster.DuplicateNodeCheck;
import io.milena.cluster.KnownNodesUpdater;
import io.milena.cluster.LoadInfo;
import io.milena.cluster.OtherNodes;
import io.milena.cluster.ShutdownIsrCheck;
import io.milena.cluster.fencing.PeerCrashDetector;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.budget.HeapPart;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.feature.RetentionService;
import io.milena.http.HttpNode;
import io.milena.http.transport.HttpQuotas;
import io.milena.metadata.actor.RaftStorage;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.network.KafkaServer;
import io.milena.network.handler.ApiHandler;
import io.milena.network.sasl.RequestAuthenticator;
import io.milena.node.ShutdownStack.Reason;
import io.milena.node.certificates.KeySetup;
import io.milena.node.certificates.RevocationFollower;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.disks.DataDirectory;
import io.milena.node.disks.DisksFailedException;
import io.milena.node.disks.JournalWatch;
import io.milena.node.disks.LogRecovery;
import io.milena.node.joining.ClusterIdentity;
import io.milena.node.joining.ClusterSystem;
import io.milena.node.joining.NodeIdTakenException;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.monitoring.ClockMonitor;
import io.milena.node.monitoring.Jmx;
import io.milena.node.monitoring.QuorumLinkMonitor;
import io.milena.node.settings.DynamicSettings;
import io.milena.node.settings.HttpPortSettings;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartupException;
import io.milena.node.settings.component.AuthorizerSettings;
import io.milena.node.settings.component.SaslSettings;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.ReplicaStartup;
import io.milena.security.Authorizer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the components of a node in dependency order: actor systems and cluster membership,
 * metadata quorum, replicas, coordinators, listeners (bound, so that their ports are known),
 * registration, and recovery of all logs. Only then do the listeners begin to serve requests. Each
 * component is pushed on a {@link ShutdownStack} as soon as it holds a thread or a port.
 */
final class NodeStarter {

  private static final Logger LOG = LoggerFactory.getLogger(NodeStarter.class);

  private static final long DRAIN_TIMEOUT_MS = 3_000;

  private final Incarnation incarnation;
  private final NodeConfig config;
  private final NodeIdentity identity;
  private final int nodeId;
  private final NodeThreads threads;
  private final Clock clock;
  private final ClusterMembership membership;
  private final ShutdownStack stack = new ShutdownStack();
  private final AtomicBoolean registered = new AtomicBoolean();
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
  static Node.Parts start(NodeConfig config, DataDirectory data, List<Feature> features) {
    ClusterIdentity identity = ClusterIdentity.of(config, data);
    SecuritySetup.prepare(config, identity.clusterId().toString(), !identity.hasOthers());
    while (true) {
      Incarnation incarnation = Incarnation.of(config, data, identity);
      try {
        return new NodeStarter(incarnation).start(features);
      } catch (NodeIdTakenException taken) {
        if (!identity.isIdChosen()) {
          throw taken;
        }
        identity = identity.withAnotherId(config, data);
      } catch (StartupException aborted) {
        if (!incarnation.metadataDiscarded().isDone()) {
          throw aborted;
        }
      }
    }
  }

  private Node.Parts start(List<Feature> features) {
    try {
      AccessControlMarker marker = new AccessControlMarker(config);
      Node.Parts parts = startComponents(features, marker);
      marker.update();
      return parts;
    } catch (RuntimeException | Error failure) {
      boolean haveDisksFailed = incarnation.disksFailed().isDone();
      // Everything must stop writing to the directory before another node may use it.
      stack.stop(Reason.FAILED_STARTUP);
      if (haveDisksFailed) {
        throw new DisksFailedException(incarnation.disksFailed().join(), failure);
      }
      if (failure instanceof ConfigException invalid) {
        throw StartupException.wrongConfiguration(String.valueOf(invalid.getMessage()), invalid);
      }
      throw failure;
    } finally {
      incarnation.starting().end();
    }
  }

  private Node.Parts startComponents(List<Feature> features, AccessControlMarker marker) {
    stack.push("the metadata files", _ -> discardMetadataIfRequested());
    stack.push("the disk threads", threads::stop);
    stack.add("the plugins", incarnation.plugins());
    Optional<ClusterAddress> inUse =
        incarnation.clusterIdentity().lastAddress().filter(DuplicateNodeCheck::isInUse);
    ClusterSystem cluster = membership.createClusterSystem();
    stack.push("the cluster actors", _ -> ShutdownStack.await(cluster.terminate()));
    ActorSystem<Void> system = membership.createLocalSystem();
    stack.push(
        "the local actors",
        _ -> {
          system.terminate();
          var _ = cluster.terminate(); // The two systems stop concurrently.
          ShutdownStack.await(system.getWhenTerminated());
        });
    inUse.ifPresent(address -> membership.rejectDuplicate(address, cluster.current()));
    membership.joinIfAlone(cluster.current());
    watchDisks(system);

    Services services =
        new ServiceFactory(incarnation, stack).create(system, Features.groupTypes(features));
    marker.watch(services.metadata(), nodeId, incarnation.self().incarnation());
    var revocations = RevocationFollower.start(config, services.metadata(), threads.io());
    cluster.connect(services.member());
    // Requests in flight fail quickly, instead of retrying, once these clients have been closed.
    ShutdownStack listeners = stack.reserve();
    stack.add("the schema registry", services.schemas());
    stack.add("the connections to other nodes", services.peers());
    stack.push("replication", _ -> services.replication().close());
    NodeAccess access = access(services.metadata());
    Policies policies =
        new Policies(services.metadata(), identity, incarnation.plugins(), incarnation.memory());
    List<Feature.Service> extensions = create(features, system, services, access, policies);

    String clusterId = incarnation.clusterIdentity().clusterId().toString();
    var reporters =
        new MetricReporters(
            identity, clusterId, config.listeners().protocols(), incarnation.plugins());
    Jmx jmx =
        stack.add("JMX", new Jmx(config, reporters, incarnation.memory().account(HeapPart.MBEANS)));
    HttpListener http = new HttpListener(config);
    stack.push("the HTTP port", _ -> http.stop());
    PeerDiscovery discovery = membership.peerDiscovery(cluster, services);
    Handlers handlers = new Handlers(incarnation, services, access, extensions);
    List<ApiHandler> apis = handlers.kafkaApis(policies, reporters);
    services.schemas().readBy(apis);
    KafkaListeners kafka =
        KafkaListeners.bind(
            config,
            incarnation.fixedValues(),
            apis,
            handlers.privateApis(http, discovery),
            access.guard(),
            access.credentials(),
            incarnation.plugins(),
            incarnation.memory(),
            clock);
    KafkaServer server = kafka.server();
    listeners.push(
        "the Kafka listeners",
        reason ->
            ShutdownStack.await(server.stop(reason == Reason.REQUESTED ? DRAIN_TIMEOUT_MS : 0)));

    followMetadata(cluster, services, server);
    NodeAccess.watchCertificates(config, system, threads.io());
    access.startAuthorizer(clusterId, nodeId, kafka.settings());
    server.accept();
    membership.register(cluster, services.registration(), discovery, kafka);
    marker.check(services.metadata().image());
    revocations.onRegistered();
    membership.completeRotationStep(services);
    if (marker.beginsSecureMode()) {
      membership.takeOverUsers(services);
    }
    registered.set(true);

    BrokerMetrics metrics = brokerMetrics(services, server);
    RequestAuthenticator users = config.http().port() >= 0 || jmx.hasPort() ? users(access) : null;
    http.bind(
        system,
        httpNode(services, access, users, apis, metrics),
        extensions,
        kafka.settings().clientListener().connectAddress().host());
    jmx.start(
        metrics,
        beans -> extensions.forEach(each -> each.addBeans(beans)),
        users,
        access.guard().authorizer(),
        clock);
    serve(system, services, extensions, server);
    metrics.start();
    CompletableFuture<String> unregistered = membership.watchSelf(system, cluster, services);
    membership.joinSharding(cluster, services, kafka);
    extensions.forEach(Feature.Service::onReady);
    return new Node.Parts(
        incarnation.self(),
        services.member(),
        cluster,
        extensions,
        apis,
        metrics,
        incarnation.memory(),
        kafka.settings(),
        membership.clusterAddress(cluster),
        http,
        jmx,
        stack,
        unregistered.applyToEither(incarnation.metadataDiscarded(), reason -> reason),
        incarnation.disksFailed());
  }

  private void discardMetadataIfRequested() throws IOException {
    if (incarnation.metadataDiscarded().isDone()) {
      Path aside = RaftStorage.discard(incarnation.data().root());
      LOG.warn("Moved the diverged metadata to {} at the request of an operator", aside);
    }
  }

  private NodeAccess access(MetadataService metadata) {
    return NodeAccess.of(
        config,
        incarnation.fixedValues(),
        AuthorizerSettings.create(
            identity.staticConfig(), config.listeners(), incarnation.plugins(), clock),
        incarnation.clusterIdentity().secret(),
        metadata,
        registered::get,
        clock);
  }

  private @Nullable RequestAuthenticator users(NodeAccess access) {
    return SaslSettings.ofHttp(
        config,
        !access.guard().authorizer().equals(Authorizer.NONE),
        access.credentials(),
        incarnation.plugins());
  }

  private List<Feature.Service> create(
      List<Feature> features,
      ActorSystem<Void> system,
      Services services,
      NodeAccess access,
      Policies policies) {
    NodeServices node =
        new NodeServices(
            identity,
            config.akka(),
            config.dataDirectory(),
            system,
            services.member(),
            services.replicas(),
            services.directories(),
            services.lookup(),
            services.groups(),
            services.transactions().coordinator(),
            services.peers(),
            policies,
            access.guard().authorizer(),
            SecuritySetup.seals(config),
            services.reporter(),
            services.failures(),
            incarnation.memory(),
            clock);
    List<Feature.Service> created = new ArrayList<>();
    for (Feature feature : features) {
      created.add(stack.add(feature.getClass().getSimpleName(), feature.create(node)));
    }
    created.add(stack.add("the built-in retention", new RetentionService(node, created)));
    created.add(
        stack.add(
            "the clock monitor",
            new ClockMonitor(
                nodeId,
                incarnation.clock(),
                services.metadata(),
                services.nodes(),
                services.failures())));
    created.add(
        stack.add(
            "the quorum link monitor",
            new QuorumLinkMonitor(
                nodeId,
                services.member(),
                config.cluster().sessionTimeout(),
                services.failures(),
                clock)));
    return List.copyOf(created);
  }

  /** Subscribes the components that react to metadata, including those of a controlled shutdown. */
  private void followMetadata(ClusterSystem cluster, Services services, KafkaServer server) {
    MetadataService metadata = services.metadata();
    OtherNodes others = new OtherNodes(nodeId, metadata);
    ShutdownIsrCheck isrCheck = new ShutdownIsrCheck(nodeId, metadata);
    PeerCrashDetector crashes =
        stack.add("the crash detector", membership.crashDetector(cluster, services, others));
    stack.push(
        "the cluster membership",
        reason -> {
          cluster.stopReplacing();
          if (reason == Reason.REQUESTED) {
            boolean isDrained = config.isSecured() && membership.isDrained(services);
            new ControlledShutdown(nodeId, services, cluster, others, isrCheck).leave();
            if (isDrained) {
              KeySetup.erase(config);
            }
          }
        });
    metadata.subscribe(
        new KnownNodesUpdater(
            nodeId,
            incarnation.clusterIdentity().founder(),
            incarnation.clusterIdentity().copyOf(),
            incarnation.data().metadata(),
            threads.io()));
    metadata.subscribe(new MetadataHeap(nodeId, incarnation.memory()));
    metadata.subscribe(crashes);
    metadata.subscribe(others);
    metadata.subscribe(isrCheck);
    metadata.subscribe(services.replicas().listener());
    metadata.subscribe(dynamicSettings(services.replicas(), services.replication(), server));
  }

  private void serve(
      ActorSystem<Void> system,
      Services services,
      List<Feature.Service> extensions,
      KafkaServer server) {
    LogRecovery.run(
        services.replicas().startup(),
        threads.openers(),
        incarnation.data(),
        incarnation.starting());
    services.producerIds().exclude(services.replicas().startup().unallocatedProducerIds());
    Executor loader = system.dispatchers().lookup(DispatcherSelector.blocking());
    // Coordinators must not append until the clean shutdown marker has been removed.
    spawn(system, services.groups().behavior(services.failures(), loader), "groups");
    spawn(
        system,
        services.transactions().coordinator().behavior(services.failures(), loader),
        "transactions");
    extensions.forEach(Feature.Service::onLogsRecovered);
    services.registration().unfence();
    if (!config.isControllerOnly()) { // A restore is rejected once any producer ID is allocated.
      services.producerIds().prefetch();
    }
    server.start();
    services
        .replicas()
        .onStuckLeader(() ->
            server.disconnect(
                services.lookup()::producesToStuckReplica,
                "it waits for a stalled disk, and another node now leads the partition"));
    services.replication().start(server, services.registration()::nodeEpoch, incarnation.memory());
    ready.set(true);
    Runnable sample =
        () -> {
          incarnation.memory().reportIfFull(services.failures());
          services.reporter().sample(server.metrics().connectionsOpen());
        };
    var _ =
        system
            .scheduler()
            .scheduleWithFixedDelay(
                Duration.ZERO,
                Durations.ofMillis(Sample.STEP_MS),
                () -> services.failures().run("Sampling the load", sample),
                system.executionContext());
  }

  private BrokerMetrics brokerMetrics(Services services, KafkaServer server) {
    return new BrokerMetrics(
        new BrokerMetrics.Sources(
            identity,
            services.metadata(),
            services.member()::status,
            services.member().events(),
            services.replicas(),
            services.directories(),
            server,
            services.lookup().traffic().topics(),
            services.replication().traffic(),
            services.replication().links(),
            services.fetchSessions(),
            config.security()::expiries),
        threads.io(),
        incarnation.clock());
  }

  private HttpNode httpNode(
      Services services,
      NodeAccess access,
      @Nullable RequestAuthenticator users,
      List<ApiHandler> apis,
      BrokerMetrics metrics) {
    KafkaServer server = metrics.sources().server();
    return new HttpNode(
        incarnation.clusterIdentity().clusterId().toString(),
        identity,
        config.listeners().clientListener().name(),
        services.metadata(),
        services.replicas(),
        apis,
        access.guard().authorizer(),
        new HttpQuotas(access.guard().quotas(), clock, server::countThrottle),
        users,
        SaslSettings.isAuthenticationRequired(config),
        HttpPortSettings.advertised(config),
        () -> {
          ReplicaStartup.Progress progress = services.replicas().startup().openingProgress();
          return new HttpNode.Readiness(ready.get(), progress.opened(), progress.all());
        },
        metrics,
        services.clientMetrics(),
        () -> LoadInfo.of(services.metadata().image(), incarnation.clusterLoad().bySet()),
        () -> services.member().leaderStatus().thenApply(leader -> leader.status()),
        services.schemas()::store,
        services.reporter(),
        services.nodes(),
        incarnation.memory(),
        clock,
        access.guard().secret());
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
              replicas.moves().bytesPerSecond(rates.moving());
            },
            server::limit,
            incarnation.directories()::cordon,
            config.security()::change),
        threads.io());
  }
}
