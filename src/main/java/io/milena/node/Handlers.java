package io.milena.node;

import io.milena.broker.LeaderLookup;
import io.milena.broker.NodeIdentity;
import io.milena.broker.Policies;
import io.milena.broker.balance.DrainLeadersApi;
import io.milena.broker.configs.AlterConfigsHandler;
import io.milena.broker.configs.ConfigCheck;
import io.milena.broker.configs.DescribeConfigsHandler;
import io.milena.broker.configs.GroupConfigBudget;
import io.milena.broker.configs.IncrementalAlterConfigsHandler;
import io.milena.broker.configs.ListConfigResourcesHandler;
import io.milena.broker.configs.LogLevelAlteration;
import io.milena.broker.configs.NodeConfigCheck;
import io.milena.broker.group.actor.GroupCoordinator;
import io.milena.broker.group.api.FindCoordinatorHandler;
import io.milena.broker.group.api.GroupHandlers;
import io.milena.broker.monitor.ClusterEnvironment;
import io.milena.broker.monitor.NodeReport;
import io.milena.broker.monitor.report.BacklogApi;
import io.milena.broker.monitor.report.FindingsApi;
import io.milena.broker.monitor.report.GroupReportApi;
import io.milena.broker.monitor.report.NodeEnvironmentApi;
import io.milena.broker.monitor.report.TopicClientsApi;
import io.milena.broker.nodes.AlterReplicaLogDirsHandler;
import io.milena.broker.nodes.ApiVersionsHandler;
import io.milena.broker.nodes.ChangeVoterHandlers;
import io.milena.broker.nodes.ClusterLoadApi;
import io.milena.broker.nodes.ControllersApi;
import io.milena.broker.nodes.DescribeClusterHandler;
import io.milena.broker.nodes.DescribeLogDirsHandler;
import io.milena.broker.nodes.DescribeQuorumHandler;
import io.milena.broker.nodes.DivergedMetadataApi;
import io.milena.broker.nodes.DivergedNodesApi;
import io.milena.broker.nodes.NodeAddressApi;
import io.milena.broker.nodes.QuarantinedLogsApi;
import io.milena.broker.nodes.QuotaUtilizationApi;
import io.milena.broker.nodes.RejectedApiHandler;
import io.milena.broker.nodes.ReplicaStallsApi;
import io.milena.broker.nodes.TaskFailuresApi;
import io.milena.broker.nodes.UnregisterBrokerHandler;
import io.milena.broker.nodes.UnregisterControllerHandler;
import io.milena.broker.nodes.UpdateFeaturesHandler;
import io.milena.broker.records.ClosestReplica;
import io.milena.broker.records.DeleteRecordsHandler;
import io.milena.broker.records.DescribeProducersHandler;
import io.milena.broker.records.FetchHandler;
import io.milena.broker.records.ListOffsetsHandler;
import io.milena.broker.records.OffsetForLeaderEpochHandler;
import io.milena.broker.records.ProduceHandler;
import io.milena.broker.scrub.LogSummariesApi;
import io.milena.broker.scrub.ReplicaBatchesApi;
import io.milena.broker.security.AclHandlers;
import io.milena.broker.security.IdentityApi;
import io.milena.broker.security.QuotaHandlers;
import io.milena.broker.security.SaslHandlers;
import io.milena.broker.security.TokenHandlers;
import io.milena.broker.security.UserHandlers;
import io.milena.broker.telemetry.GetTelemetrySubscriptionsHandler;
import io.milena.broker.telemetry.MetricReporters;
import io.milena.broker.telemetry.PushTelemetryHandler;
import io.milena.broker.telemetry.Subscriptions;
import io.milena.broker.topics.AlterPartitionReassignmentsHandler;
import io.milena.broker.topics.CreatePartitionsHandler;
import io.milena.broker.topics.CreateTopicsHandler;
import io.milena.broker.topics.DeleteTopicsHandler;
import io.milena.broker.topics.DescribeTopicPartitionsHandler;
import io.milena.broker.topics.ElectLeadersHandler;
import io.milena.broker.topics.ElectionPreviewApi;
import io.milena.broker.topics.ListPartitionReassignmentsHandler;
import io.milena.broker.topics.MetadataHandler;
import io.milena.broker.topics.TopicAutoCreation;
import io.milena.common.Clock;
import io.milena.common.files.FileBudget;
import io.milena.feature.Feature;
import io.milena.http.peer.HttpAddressApi;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.raft.RaftStatus;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.network.settings.ListenerSecurity;
import io.milena.node.certificates.CertificateCheck;
import io.milena.node.certificates.KeySetup;
import io.milena.node.certificates.SecuritySetup;
import io.milena.node.joining.PeerDiscovery;
import io.milena.node.joining.Registration;
import io.milena.node.monitoring.LogbackLevels;
import io.milena.node.settings.NodeConfig;
import java.io.File;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;

/** Creates the handlers of all APIs that a node serves on its Kafka listeners. */
final class Handlers {

  /** Kafka's default of {@code fetch.max.bytes}. */
  private static final int FETCH_MAX_BYTES = 55 * 1024 * 1024;

  /** Kafka's default of {@code telemetry.max.bytes}. */
  private static final int TELEMETRY_MAX_BYTES = 1024 * 1024;

  private final Incarnation incarnation;
  private final Services services;
  private final NodeAccess access;
  private final List<Feature.Service> features;

  Handlers(
      Incarnation incarnation,
      Services services,
      NodeAccess access,
      List<Feature.Service> features) {
    this.incarnation = incarnation;
    this.services = services;
    this.access = access;
    this.features = features;
  }

  /** Returns the APIs for other nodes and for the command line. */
  List<PrivateApi> privateApis(HttpListener http, PeerDiscovery discovery) {
    Clock clock = incarnation.clock();
    ExecutorService io = incarnation.threads().io();
    List<PrivateApi> apis = new ArrayList<>(services.replication().apis());
    apis.add(new NodeAddressApi(discovery::respond));
    apis.add(new ClusterLoadApi(services.metadata(), incarnation.clusterLoad()));
    apis.add(new ControllersApi(services.metadata()));
    apis.add(
        new ReplicaStallsApi(
            incarnation.nodeId(),
            services.replicas(),
            services.replication().links(),
            services.metadata()::image));
    apis.add(services.transactions().report());
    apis.add(new HttpAddressApi(http::address));
    apis.add(new IdentityApi());
    apis.add(new FindingsApi(http::findings));
    apis.add(new NodeEnvironmentApi(this::environment));
    apis.add(new BacklogApi(services.replicas()));
    apis.add(new QuotaUtilizationApi(access.guard().quotas(), clock));
    apis.addAll(services.schemas().apis());
    apis.add(services.reporter());
    apis.add(new GroupReportApi(services.reporter()));
    apis.add(
        new TopicClientsApi(services.metadata(), services.reporter(), services.lookup().traffic()));
    apis.add(new QuarantinedLogsApi(incarnation.directories()::quarantined, io));
    apis.add(new TaskFailuresApi(services.failures()));
    apis.add(new ReplicaBatchesApi(services.replicas(), io));
    apis.add(new LogSummariesApi(services.replicas()));
    apis.add(new DrainLeadersApi(services.replicas()));
    apis.add(new ElectionPreviewApi(services.replicas()));
    Registration registration = services.registration();
    apis.add(
        new DivergedNodesApi(
            incarnation.nodeId(),
            services.member(),
            services.nodes(),
            () -> registration.nodeEpoch() >= 0));
    apis.add(
        new DivergedMetadataApi(
            incarnation.nodeId(),
            services.member(),
            () ->
                incarnation
                    .metadataDiscarded()
                    .complete("an operator has discarded its metadata")));
    apis.addAll(access.joinApis(incarnation.config(), services.metadata(), clock, io));
    features.forEach(feature -> apis.addAll(feature.privateApis()));
    return apis;
  }

  private ClusterEnvironment.Node environment() {
    NodeConfig config = incarnation.config();
    File data = config.dataDirectory().toAbsolutePath().toFile();
    NodeReport.Disk disk =
        new NodeReport.Disk(data.getPath(), false, data.getTotalSpace(), data.getUsableSpace());
    return new ClusterEnvironment.Node(
        incarnation.clock().machineTimeMs(),
        FileBudget.ofProcess().limit(),
        NetworkExposure.addresses(config),
        config.security().expiries().entrySet().stream()
            .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().toEpochMilli())),
        disk,
        config
            .files()
            .change()
            .or(config.security()::rejection)
            .or(() -> SecuritySetup.authorityProblem(config))
            .orElse(""),
        KeySetup.isExposed(config));
  }

  /** Returns the handlers of the Kafka APIs. */
  List<ApiHandler> kafkaApis(Policies policies, MetricReporters reporters) {
    NodeConfig config = incarnation.config();
    NodeIdentity identity = incarnation.identity();
    Clock clock = incarnation.clock();
    MetadataService metadata = services.metadata();
    LeaderLookup lookup = services.lookup();
    GroupCoordinator groups = services.groups();
    Transactions transactions = services.transactions();
    ConfigCheck configCheck =
        new NodeConfigCheck(
            metadata,
            identity,
            new CertificateCheck(
                config.security(), metadata, identity.staticConfig(), incarnation.threads().io()));
    int fetchBytesMax = config.kafkaInt("fetch.max.bytes", FETCH_MAX_BYTES);
    List<ApiHandler> handlers = new ArrayList<>();
    handlers.add(
        new ProduceHandler(
            lookup, transactions.gate(), services.schemas().validation(), incarnation.memory()));
    handlers.add(
        new FetchHandler(
            lookup,
            services.fetchSessions(),
            fetchBytesMax,
            new ClosestReplica(identity.staticConfig().get("replica.selector.class"))));
    handlers.add(new ListOffsetsHandler(lookup));
    handlers.add(new DeleteRecordsHandler(lookup));
    handlers.add(new OffsetForLeaderEpochHandler(lookup));
    handlers.add(new DescribeProducersHandler(lookup));
    handlers.addAll(SaslHandlers.all());
    handlers.addAll(AclHandlers.all(metadata));
    handlers.addAll(UserHandlers.all(metadata));
    handlers.addAll(QuotaHandlers.all(metadata));
    handlers.addAll(TokenHandlers.all(metadata, access.tokens(), clock));
    handlers.add(
        new MetadataHandler(
            metadata, identity, new TopicAutoCreation(policies.forAutoCreation(), identity)));
    ApiHandler createTopics = new CreateTopicsHandler(policies.forRequests(), identity);
    handlers.add(createTopics);
    handlers.add(new DeleteTopicsHandler(metadata));
    handlers.add(new CreatePartitionsHandler(metadata));
    handlers.add(new ElectLeadersHandler(metadata, clock));
    handlers.add(new AlterPartitionReassignmentsHandler(metadata));
    handlers.add(new ListPartitionReassignmentsHandler(metadata));
    handlers.add(new UnregisterBrokerHandler(metadata));
    handlers.add(new UnregisterControllerHandler(metadata, this::leaderId));
    handlers.add(new UpdateFeaturesHandler(metadata));
    handlers.add(new DescribeQuorumHandler(metadata, services.member()::leaderStatus, clock));
    handlers.addAll(ChangeVoterHandlers.all(metadata));
    handlers.add(new DescribeConfigsHandler(metadata, identity, LogbackLevels.ofProcess()::levels));
    handlers.add(new ListConfigResourcesHandler(metadata));
    GroupConfigBudget groupConfigs = new GroupConfigBudget(incarnation.memory());
    handlers.add(new AlterConfigsHandler(policies.forRequests(), configCheck, groupConfigs));
    handlers.add(
        new IncrementalAlterConfigsHandler(
            policies.forRequests(),
            configCheck,
            groupConfigs,
            new LogLevelAlteration(identity.nodeId(), LogbackLevels.ofProcess())));
    handlers.add(new DescribeClusterHandler(metadata, identity, this::leaderId));
    handlers.add(new DescribeTopicPartitionsHandler(metadata, identity));
    handlers.add(new DescribeLogDirsHandler(services.replicas(), services.directories()));
    handlers.add(new AlterReplicaLogDirsHandler(metadata, services.directories()));
    handlers.add(
        new FindCoordinatorHandler(
            groups.offsetsTopic(),
            transactions.coordinator().topic(),
            lookup::mayHaveBeenReplaced));
    String protocols = identity.config(metadata.image(), "group.coordinator.rebalance.protocols");
    handlers.addAll(GroupHandlers.all(groups, metadata, protocols));
    handlers.addAll(GroupHandlers.streams(groups, metadata, protocols, createTopics));
    handlers.addAll(transactions.handlers());
    Subscriptions subscriptions = new Subscriptions();
    metadata.subscribe(subscriptions);
    int telemetryBytesMax = config.kafkaInt("telemetry.max.bytes", TELEMETRY_MAX_BYTES);
    handlers.add(new GetTelemetrySubscriptionsHandler(subscriptions, telemetryBytesMax));
    handlers.add(
        new PushTelemetryHandler(
            subscriptions, services.clientMetrics(), reporters, telemetryBytesMax));
    features.forEach(feature -> handlers.addAll(feature.kafkaApis()));
    handlers.add(
        new ApiVersionsHandler(
            handlers,
            identity.isControllerOnly()
                ? Handlers::isOfControllers
                : api -> reporters.hasExporters() || subscriptions.advertises(api),
            () -> UpdateFeaturesHandler.featuresOf(metadata.image()),
            incarnation.clusterIdentity().clusterId().toString(),
            identity.nodeId()));
    handlers.addAll(RejectedApiHandler.all()); // They come last, so that ApiVersions omits them.
    return handlers;
  }

  /** A client that mistakes a controller for a broker then fails at once, as it does with Kafka. */
  private static boolean isOfControllers(short apiKey) {
    return ListenerSecurity.isOfControllers(ApiKeys.forId(apiKey));
  }

  private CompletionStage<Integer> leaderId() {
    return services.member().status().thenApply(RaftStatus::leaderId);
  }
}
