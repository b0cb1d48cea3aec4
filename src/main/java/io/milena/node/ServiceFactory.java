package io.milena.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import io.milena.broker.LeaderLookup;
import io.milena.broker.NodeIdentity;
import io.milena.broker.balance.DrainLeadersApi;
import io.milena.broker.group.GroupProtocol;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.peer.PeerCalls;
import io.milena.broker.records.FetchSessions;
import io.milena.broker.scrub.LogSummariesApi;
import io.milena.broker.scrub.ReplicaBatchesApi;
import io.milena.broker.telemetry.ClientMetrics;
import io.milena.broker.transaction.actor.ProducerIds;
import io.milena.cluster.MetadataMember;
import io.milena.common.Clock;
import io.milena.common.TaskFailures;
import io.milena.common.budget.HeapPart;
import io.milena.metadata.actor.LeaderDrainer;
import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.membership.MembershipEvents;
import io.milena.network.peer.PrivateClient;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.joining.Registration;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.component.GroupSettings;
import io.milena.node.settings.component.ReplicaSettings;
import io.milena.node.settings.component.ScrubbingSettings;
import io.milena.node.settings.component.TransactionSettings;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.ReplicaContext;
import io.milena.replication.actor.ReplicaThreads;
import io.milena.replication.actor.comparison.ElectionContext;
import io.milena.replication.actor.proposals.IsrProposalContext;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.replication.liveness.PeerLinks;
import io.milena.schema.store.SchemaRegistry;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the {@link Services} of a node: its member of the metadata quorum, its replicas and its
 * coordinators.
 */
final class ServiceFactory {

  private static final Logger LOG = LoggerFactory.getLogger(ServiceFactory.class);

  private final ShutdownStack stack;
  private final Incarnation incarnation;
  private final NodeConfig config;
  private final NodeIdentity identity;
  private final int nodeId;
  private final Clock clock;
  private final TaskFailures failures;

  ServiceFactory(Incarnation incarnation, ShutdownStack stack) {
    this.stack = stack;
    this.incarnation = incarnation;
    this.config = incarnation.config();
    this.identity = incarnation.identity();
    this.nodeId = incarnation.nodeId();
    this.clock = incarnation.clock();
    this.failures = new TaskFailures(clock);
  }

  Services create(ActorSystem<Void> system, List<GroupProtocol.Factory> groupTypes) {
    PrivateClient nodes =
        PrivateClient.ofNode(
            config.security().betweenNodes(), incarnation.clusterIdentity().secret());
    CompletableFuture<LocalReplicas> started = new CompletableFuture<>();
    MetadataMember member = metadata(system, DrainLeadersApi.client(nodeId, nodes, started, clock));
    MetadataService metadata = member.service();
    Registration registration =
        new Registration(
            member,
            incarnation.clusterIdentity(),
            incarnation.self(),
            identity.staticConfig(),
            incarnation.memory().plan(),
            incarnation
                .disksFailed()
                .applyToEither(incarnation.metadataDiscarded(), reason -> reason),
            incarnation.starting());
    PeerLinks links = new PeerLinks(config.cluster().sessionTimeout());
    LocalReplicas replicas = replicas(system, member, registration, nodes, links);
    started.complete(replicas);
    NodeLogDirectories used = new NodeLogDirectories(incarnation.directories(), replicas);
    ProducerIds producerIds = new ProducerIds(metadata, nodeId, registration::nodeEpoch);
    Duration isolationTimeout = MetadataSettings.isolationTimeout(config);
    LeaderLookup lookup =
        new LeaderLookup(
            nodeId, metadata, replicas, () -> member.isDisconnectedFor(isolationTimeout), clock);
    PeerCalls peers = new PeerCalls(metadata, nodes);
    GroupCoordinator groups =
        new GroupCoordinator(
            nodeId,
            groupTypes,
            GroupSettings.of(incarnation.fixedValues()),
            new GroupConfigCache(metadata::image, identity.staticConfig()),
            replicas,
            metadata,
            incarnation.memory(),
            clock);
    Transactions transactions =
        Transactions.of(
            nodeId,
            TransactionSettings.of(incarnation.fixedValues()),
            lookup,
            replicas,
            metadata,
            groups,
            producerIds,
            peers,
            incarnation.memory(),
            clock);
    return new Services(
        member,
        registration,
        replicas,
        used,
        replication(metadata, replicas, links),
        lookup,
        groups,
        producerIds,
        transactions,
        peers,
        new SchemaRegistry(nodeId, metadata, replicas, nodes, incarnation.memory(), clock),
        new FetchSessions(
            config.kafkaInt(
                "max.incremental.fetch.session.cache.slots", FetchSessions.DEFAULT_SLOTS),
            incarnation.memory().budget(HeapPart.FETCH_SESSIONS),
            clock,
            new SecureRandom()),
        new ClientMetrics(clock),
        new NodeReporter(
            nodeId, metadata, replicas, used, groups, lookup, incarnation.memory().plan(), clock),
        failures,
        nodes);
  }

  private MetadataMember metadata(ActorSystem<Void> system, LeaderDrainer drainer) {
    MetadataQuorumSettings settings =
        MetadataSettings.of(
            config,
            incarnation.nodeId(),
            incarnation.metadataStorage(),
            identity.staticConfig(),
            new MembershipEvents(),
            incarnation.clusterLoad()::bySet,
            drainer);
    return MetadataMember.start(
        system, settings, incarnation.clusterIdentity().known(), settings.submitTimeout());
  }

  private LocalReplicas replicas(
      ActorSystem<Void> system,
      MetadataMember member,
      Registration registration,
      PrivateClient nodes,
      PeerLinks links) {
    MetadataService metadata = member.service();
    Duration absentWait = ReplicaSettings.absentReplicaWait(config);
    LocalReplicas replicas =
        LocalReplicas.start(
            new ReplicaContext(
                nodeId,
                incarnation.self().incarnation(),
                incarnation.directories(),
                (image, topic) -> ReplicaSettings.ofTopic(image, identity.staticConfig(), topic),
                ReplicaSettings.intervals(config),
                NodeSettings.cleaner(incarnation.fixedValues()),
                NodeSettings.rates(incarnation.fixedValues()).moving(),
                clock,
                ReplicaThreads.of(
                    incarnation.threads().openers(),
                    incarnation.threads().io(),
                    incarnation.threads().flushers(),
                    clock),
                incarnation.memory().openState("producers and segments"),
                failures),
            new LocalReplicas.Spawner() {
              @Override
              public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
                return system.systemActorOf(behavior, name, Props.empty());
              }
            },
            new IsrProposalContext(
                metadata, registration::nodeEpoch, ReplicaSettings.lagMax(config), links),
            new ScrubContext(
                ScrubbingSettings.of(config),
                incarnation.data().scrubCursor(),
                ReplicaBatchesApi.client(nodes, metadata::image)),
            new ElectionContext(
                LogSummariesApi.client(nodes, metadata::image),
                () -> absentWait.minus(member.absentVoterWait())));
    stack.push(
        "the replicas",
        reason -> {
          if (reason == ShutdownStack.Reason.FAILED_STARTUP) {
            replicas.abandon();
          } else {
            replicas.close((closed, total) -> LOG.debug("Closed {} of {} logs", closed, total));
          }
        });
    return replicas;
  }

  private Replication replication(
      MetadataService metadata, LocalReplicas replicas, PeerLinks links) {
    Replication replication =
        new Replication(
            nodeId,
            incarnation.clusterIdentity().clusterId(),
            metadata,
            replicas,
            Replication.settings(config),
            links,
            clock);
    replication.limit(NodeSettings.rates(incarnation.fixedValues()));
    return replication;
  }
}
