package io.milena.share.service;

import akka.actor.typed.Props;
import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.broker.monitor.Finding;
import io.milena.broker.retention.ReaderSource;
import io.milena.common.budget.HeapPart;
import io.milena.common.notation.RoutingFilter;
import io.milena.feature.Feature;
import io.milena.feature.NodeServices;
import io.milena.http.Endpoint;
import io.milena.http.live.ViewContext;
import io.milena.http.port.HttpServices;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.group.GroupConfigCache;
import io.milena.metadata.config.group.GroupConfigLookup;
import io.milena.network.handler.ApiHandler;
import io.milena.network.handler.PrivateApi;
import io.milena.share.actor.ShareEnvironment;
import io.milena.share.actor.SharePartitions;
import io.milena.share.api.DeadLetterWriter;
import io.milena.share.api.ExpiredMembers;
import io.milena.share.api.ResendMarksApi;
import io.milena.share.api.ShareHandlers;
import io.milena.share.api.ShareStatusApi;
import io.milena.share.api.UnblockKeyApi;
import io.milena.share.group.ReleaseLocks;
import io.milena.share.group.StateTask;
import io.milena.share.group.api.LeaderOffsets;
import io.milena.share.group.api.ShareGroupHandler;
import io.milena.share.group.api.StateTaskRunner;
import io.milena.share.http.BlockedKeyEndpoints;
import io.milena.share.http.RequestEndpoint;
import io.milena.share.http.ResendEndpoint;
import io.milena.share.http.ShareEndpoints;
import io.milena.share.http.ShareGroupCollector;
import io.milena.share.relay.RelayEnvironment;
import io.milena.share.relay.ShareRelayApi;
import io.milena.share.state.ShareStateKind;
import io.milena.share.state.ShareStateStore;
import io.milena.share.state.api.ShareStateApi;
import io.milena.share.state.api.ShareStateClient;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.util.ArrayList;
import java.util.List;

/** The share coordinator and the share-partitions of one node, and the APIs that lead to them. */
public final class ShareService implements Feature.Service {

  private final NodeServices node;
  private final GroupConfigLookup configs;
  private final ShareStateClient state;
  private final LeaderOffsets offsets;
  private final ExpiredMembers expiredMembers;
  private final SharePartitions partitions;
  private final ShareStatusApi status;
  private final ShareRelayApi relay;
  private final ResendMarksApi resendMarks;

  ShareService(NodeServices node) {
    this.node = node;
    int nodeId = node.nodeId();
    configs = new GroupConfigCache(node.metadata()::image, node.identity().staticConfig());
    state =
        new ShareStateClient(
            nodeId, coordinator(node), node.metadata(), node.peers(), node.clock());
    offsets = new LeaderOffsets(nodeId, node.metadata(), node.lookup(), node.peers());
    expiredMembers = new ExpiredMembers(nodeId, node.metadata(), node.peers());
    partitions =
        new SharePartitions(
            node.system(),
            new ShareEnvironment(
                state,
                configs,
                text -> RoutingFilter.parse(text)::matches,
                topic -> retentionMs(node, topic),
                new DeadLetterWriter(
                    node.policies().forRequests(),
                    node.identity(),
                    node.peers(),
                    node.authorizer(),
                    node.clock()),
                node.memory().budget(HeapPart.SHARE_RECORDS),
                node.failures(),
                node.clock()));
    status = new ShareStatusApi(nodeId, node.lookup(), node.replicas(), partitions, node.peers());
    relay =
        new ShareRelayApi(
            new RelayEnvironment(
                nodeId,
                node.lookup(),
                partitions,
                configs,
                node.groups().offsetsTopic(),
                node.peers(),
                node.blockingExecutor(),
                node.clock()));
    resendMarks = new ResendMarksApi(node.metadata()::image, state, node.clock());
    StateTaskRunner stateTasks = new StateTaskRunner(state, offsets, node.clock());
    node.groups()
        .runTasksWith(task ->
            task instanceof ReleaseLocks expiry
                ? expiredMembers.announce(expiry)
                : stateTasks.run((StateTask) task));
    node.reporter().readShareGroupsWith(status);
  }

  private static Coordinator coordinator(NodeServices node) {
    ShareStateKind kind =
        new ShareStateKind(ShareStateKind.settingsOf(node::config), node.metadata()::image);
    return new Coordinator(
        node.nodeId(), kind, node.replicas(), node.metadata(), node.memory(), node.clock());
  }

  /** Returns the limit that can delete a waiting job, or -1. The built-in retention cannot. */
  private static long retentionMs(NodeServices node, String topic) {
    return EffectiveConfigs.logConfig(
            node.metadata().image(), node.identity().staticConfig(), topic)
        .explicitRetentionMs();
  }

  /** Returns the store of share-partition state. */
  public ShareStateStore state() {
    return state;
  }

  /** Returns the API through which HTTP clients acquire and acknowledge records. */
  public ShareRelayApi relay() {
    return relay;
  }

  @Override
  public List<ApiHandler> kafkaApis() {
    List<ApiHandler> handlers =
        new ArrayList<>(ShareGroupHandler.all(node.groups(), node.metadata(), state, offsets));
    handlers.addAll(
        ShareHandlers.all(
            node.lookup(),
            partitions,
            expiredMembers,
            configs,
            Integer.parseInt(node.config("group.share.max.share.sessions").trim()),
            Integer.parseInt(node.config("fetch.max.bytes").trim()),
            node.memory().budget(HeapPart.SHARE_SESSIONS),
            node.clock()));
    return handlers;
  }

  @Override
  public List<PrivateApi> privateApis() {
    return List.of(
        new ShareStateApi(state.coordinator()),
        expiredMembers,
        status,
        new UnblockKeyApi(node.lookup(), partitions),
        resendMarks,
        relay);
  }

  @Override
  public List<ReaderSource> readers() {
    return List.of(new QueueReaders(state::summary, node.identity().staticConfig()));
  }

  @Override
  public void onLogsRecovered() {
    var _ =
        node.system()
            .systemActorOf(
                state.coordinator().behavior(node.failures(), node.blockingExecutor()),
                "share-state",
                Props.empty());
  }

  @Override
  public List<Endpoint> endpoints(HttpServices http) {
    List<Endpoint> endpoints = new ArrayList<>(new ShareEndpoints(http, relay).endpoints());
    endpoints.addAll(new RequestEndpoint(http).endpoints());
    endpoints.addAll(new ResendEndpoint(http, resendMarks).endpoints());
    endpoints.addAll(
        new BlockedKeyEndpoints(
                http.node(), http.feeds(), http.bodies(), http.records(), resendMarks)
            .endpoints());
    return endpoints;
  }

  @Override
  public List<MultiCollector> metrics(HttpServices http) {
    return List.of(new ShareGroupCollector(http.metrics()::shareGroups));
  }

  /** Returns the most severe finding of each share group. */
  @Override
  public List<Finding> findings(ViewContext view) {
    List<Finding> findings = new ArrayList<>();
    view.forEachShareGroup((group, report) ->
        view.findings(group, report).stream().findFirst().ifPresent(findings::add));
    return findings;
  }

  @Override
  public void close() {
    state.close();
  }
}
