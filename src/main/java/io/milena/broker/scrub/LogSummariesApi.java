package io.milena.broker.scrub;

import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.comparison.LogSummaries;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;

/** LOG_SUMMARIES: describes the logs of local replicas to the node that runs their election. */
public final class LogSummariesApi
    extends RpcHandler<LogSummariesApi.Request, LogSummariesApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.LOG_SUMMARIES,
          "LOG_SUMMARIES",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  /** A node responds from memory, and an election must not wait long for one that hangs. */
  private static final int TIMEOUT_MS = 3_000;

  record Request(int leaderEpoch, List<TopicPartitions> partitions) {}

  record Response(List<LogSummaries.Response> replicas) {}

  private final LocalReplicas replicas;

  public LogSummariesApi(LocalReplicas replicas) {
    super(RPC);
    this.replicas = replicas;
  }

  /** Returns a client of this API, which opens a connection for each request. */
  public static LogSummaries client(PrivateClient client, Supplier<MetadataImage> images) {
    return (nodeId, leaderEpoch, partitions) ->
        RPC.call(client, images.get(), nodeId, new Request(leaderEpoch, partitions), TIMEOUT_MS)
            .replicas();
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    try {
      return CompletableFuture.completedStage(
          new Response(replicas.summarize(request.leaderEpoch(), request.partitions())));
    } catch (IOException notReady) {
      throw new ReplicaNotAvailableException(notReady.getMessage(), notReady);
    }
  }
}
