package io.milena.broker.balance;

import io.milena.broker.Stages;
import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.common.threads.Threads;
import io.milena.metadata.actor.LeaderDrainer;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.placement.Handover;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Drain;
import io.milena.replication.actor.LocalReplicas;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * DRAIN_LEADERS: runs a {@link Drain} for each handover that the metadata quorum is about to
 * decide.
 */
public final class DrainLeadersApi
    extends RpcHandler<DrainLeadersApi.Request, DrainLeadersApi.Response> {

  private static final Logger LOG = LoggerFactory.getLogger(DrainLeadersApi.class);

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.DRAIN_LEADERS,
          "DRAIN_LEADERS",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  private static final int CALL_TIMEOUT_MS = Drain.TIMEOUT_MS + 900;
  private static final Executor THREADS = Threads.perTask("drain");

  /** Each handover lists its partitions, because the leader's image may be older. */
  record Request(List<Handover> handovers) {}

  /** The results are in the order of the request. */
  record Response(List<Boolean> drained) {}

  private final LocalReplicas replicas;

  public DrainLeadersApi(LocalReplicas replicas) {
    super(RPC);
    this.replicas = replicas;
  }

  @Override
  protected boolean hasLargeRequests() {
    return true;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return drain(replicas, request);
  }

  private static CompletionStage<Response> drain(LocalReplicas replicas, Request request) {
    return Stages.all(request.handovers().stream().map(replicas.drains()::drain).toList())
        .thenApply(Response::new);
  }

  /**
   * Returns a client of this API, which calls all leaders in parallel.
   *
   * @param local the replicas of this node, once they have started
   */
  public static LeaderDrainer client(
      int nodeId, PrivateClient nodes, CompletionStage<LocalReplicas> local, Clock clock) {
    return (image, handovers) -> {
      List<CompletableFuture<List<Handover>>> calls =
          handovers.stream().collect(Collectors.groupingBy(Handover::leader)).values().stream()
              .map(ofLeader ->
                  CompletableFuture.supplyAsync(
                          () ->
                              new Request(
                                  ofLeader.stream().map(it -> it.withPartitions(image)).toList()),
                          THREADS)
                      .thenComposeAsync(
                          request ->
                              ofLeader.getFirst().leader() == nodeId
                                  ? local.thenCompose(replicas -> drain(replicas, request))
                                  : CompletableFuture.completedStage(call(nodes, image, request)),
                          THREADS)
                      .thenApply(response -> drained(ofLeader, response)))
              .map(call ->
                  clock.completeOnTimeout(call, List.of(), Durations.ofMillis(CALL_TIMEOUT_MS)))
              .toList();
      return Stages.all(calls)
          .thenApply(all -> Set.copyOf(all.stream().flatMap(List::stream).toList()));
    };
  }

  private static List<Handover> drained(List<Handover> requested, Response response) {
    return IntStream.range(0, requested.size())
        .filter(response.drained()::get)
        .mapToObj(requested::get)
        .toList();
  }

  private static Response call(PrivateClient nodes, MetadataImage image, Request request) {
    int leader = request.handovers().getFirst().leader();
    try {
      return RPC.call(nodes, image, leader, request, CALL_TIMEOUT_MS);
    } catch (IOException failure) {
      LOG.warn(
          "The leaders on node {} cannot be drained, so their planned changes are cancelled: {}",
          leader,
          failure.getMessage());
      return new Response(request.handovers().stream().map(_ -> false).toList());
    }
  }
}
