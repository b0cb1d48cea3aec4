package io.milena.node;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import io.milena.broker.LeaderLookup;
import io.milena.broker.NodeIdentity;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.share.ReleaseLocks;
import io.milena.broker.group.share.StateTask;
import io.milena.broker.monitor.report.NodeReporter;
import io.milena.broker.peer.PeerCalls;
import io.milena.broker.records.FetchSessions;
import io.milena.broker.scrub.ReplicaBatchesApi;
import io.milena.broker.telemetry.ClientMetrics;
import io.milena.broker.transaction.actor.ProducerIds;
import io.milena.cluster.ClusterMetadata;
import io.milena.cluster.MetadataMember;
import io.milena.common.Clock;
import io.milena.metadata.actor.MetadataQuorumSettings;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.membership.PeerActivityTracker;
import io.milena.network.peer.PrivateClient;
import io.milena.node.disks.NodeLogDirectories;
import io.milena.node.joining.Registration;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.NodeSettings;
import io.milena.node.settings.component.GroupSettings;
import io.milena.node.settings.component.ReplicaSettings;
import io.milena.node.settings.component.ScrubbingSettings;
import io.milena.node.settings.component.TransactionSettings;
import io.milena.replication.actor.IsrProposalContext;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.scrub.ScrubContext;
import io.milena.schema.store.SchemaRegistry;
import io.milena.share.api.ExpiredMembers;
import io.milena.share.group.LeaderOffsets;
import io.milena.share.group.StateTaskRunner;
import io.milena.share.state.ShareStateKind;
import io.milena.share.state.api.ShareStateClient;
import java.security.SecureRandom;
import java.time.Duration;

/**
 * Creates the {@link Services} of a node: its member of the metadata quorum, its replicas and its
 * coordinators.
 */
final class ServiceFactory {

  private final Incarnation incarnation;
  private final NodeConfig config;
  private final NodeIdentity identity;
  private final int nodeId;
  private final Clock clock;
  private final PeerActivityTracker peerActivity = new PeerActivityTracker();

  ServiceFactory(Incarnation incarnation) {
    this.incarnation = incarnation;
    this.config = incarnation.config();
    this.identity = incarnation.identity();
    this.nodeId = incarnation.nodeId();
    this.clock = incarnation.clock();
  }

  Services create(ActorSystem<Void> system) {
    MetadataMember member = metadata(system);
    MetadataService metadata = member.service();
    ClusterMetadata.get(system).provide(metadata);
    Registration registration =
        new Registration(
            member,
            incarnation.clusterIdentity(),
            incarnation.self(),
            identity.staticConfig(),
            incarnation.disksFailed(),
            incarnation.starting());
    PrivateClient nodes =
        PrivateClient.ofNode(
            config.security().betweenNodes(), incarnation.clusterIdentity().secret());
    LocalReplicas replicas = replicas(system, metadata, registration, nodes);
    NodeLogDirectories used = new NodeLogDirectories(incarnation.directories(), replicas);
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
            GroupSettings.of(incarnation.fixedValues()),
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
            TransactionSettings.of(incarnation.fixedValues()),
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

  private MetadataMember metadata(ActorSystem<Void> system) {
    MetadataQuorumSettings settings =
        MetadataSettings.of(
            config,
            incarnation.clusterIdentity(),
            identity.staticConfig(),
            peerActivity,
            incarnation.clusterLoad()::bySet);
    return MetadataMember.start(
        system, settings, incarnation.clusterIdentity().known(), settings.submitTimeout());
  }

  private LocalReplicas replicas(
      ActorSystem<Void> system,
      MetadataService metadata,
      Registration registration,
      PrivateClient nodes) {
    LocalReplicas replicas =
        new LocalReplicas(
            nodeId,
            incarnation.self().incarnation(),
            incarnation.directories(),
            (image, topic) -> ReplicaSettings.ofTopic(image, identity.staticConfig(), topic),
            ReplicaSettings.intervals(config),
            NodeSettings.cleaner(incarnation.fixedValues()),
            NodeSettings.rates(incarnation.fixedValues()).moving(),
            clock,
            incarnation.threads().openers(),
            incarnation.threads().io(),
            incarnation.threads().flushers());
    replicas.start(
        new LocalReplicas.Spawner() {
          @Override
          public <T> ActorRef<T> spawn(Behavior<T> behavior, String name) {
            return system.systemActorOf(behavior, name, Props.empty());
          }
        },
        new IsrProposalContext(metadata, registration::nodeEpoch, ReplicaSettings.lagMax(config)),
        new ScrubContext(
            ScrubbingSettings.of(config),
            incarnation.data().scrubCursor(),
            ReplicaBatchesApi.client(nodes, metadata::image)));
    return replicas;
  }

  private Replication replication(MetadataService metadata, LocalReplicas replicas) {
    Replication replication =
        new Replication(
            nodeId,
            incarnation.clusterIdentity().clusterId(),
            metadata,
            replicas,
            Replication.settings(config),
            peerActivity::recordActivity,
            clock);
    replication.limit(NodeSettings.rates(incarnation.fixedValues()));
    return replication;
  }

  private Coordinator shareStateCoordinator(LocalReplicas replicas, MetadataService metadata) {
    ShareStateKind kind =
        new ShareStateKind(
            ShareStateKind.settingsOf(name -> identity.config(metadata.image(), name)),
            metadata::image);
    return new Coordinator(nodeId, kind, replicas, metadata, clock);
  }
}
