package io.milena.broker.monitor.report;

import io.milena.broker.monitor.Backlog;
import io.milena.broker.monitor.Backlog.Position;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.ReplicaDirectory;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles BACKLOGS, which reports consumer group lag in the partitions that this node leads to the
 * node that coordinates the groups.
 */
public final class BacklogApi extends RpcHandler<BacklogApi.Request, BacklogApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(PrivateApiKeys.BACKLOGS, "BACKLOGS", AccessLevel.NODE, Request.class, Response.class);

  /** The entry of a position whose backlog this node does not know. */
  static final Backlog UNKNOWN = new Backlog(-1, Backlog.NONE);

  record Request(List<Position> positions) {}

  /** Has one entry for each position of the request, in order. */
  record Response(List<Backlog> backlogs) {}

  private final BacklogReader reader;

  public BacklogApi(ReplicaDirectory replicas) {
    super(RPC);
    this.reader = new BacklogReader(replicas);
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    // Old batches may have to be read from disk, which must not block the network thread.
    return CompletableFuture.supplyAsync(
        () -> {
          Map<Position, Backlog> known = reader.read(request.positions());
          return new Response(
              request.positions().stream().map(each -> known.getOrDefault(each, UNKNOWN)).toList());
        },
        BacklogReader.THREADS);
  }
}
