package io.milena.broker.scrub;

import io.milena.metadata.image.MetadataImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.scrub.PeerReader;
import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ReplicaNotAvailableException;

/**
 * REPLICA_BATCHES: verifies batches of a local replica, whether it is the leader or not, for
 * another node that is repairing its own.
 */
public final class ReplicaBatchesApi
    extends RpcHandler<ReplicaBatchesApi.Request, ReplicaBatchesApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.REPLICA_BATCHES,
          "REPLICA_BATCHES",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  private static final int TIMEOUT_MS = 10_000;

  record Request(Uuid topicId, TopicPartition partition, long offset, boolean withBytes) {}

  record Response(VerifiedBatches batches) {}

  private final LocalReplicas replicas;
  private final Executor io;

  /**
   * Creates the handler.
   *
   * @param io runs the reads
   */
  public ReplicaBatchesApi(LocalReplicas replicas, Executor io) {
    super(RPC);
    this.replicas = replicas;
    this.io = io;
  }

  /** Returns a client of this API, which opens a connection for each request. */
  public static PeerReader client(PrivateClient client, Supplier<MetadataImage> images) {
    return (nodeId, topicId, partition, offset, withBytes) -> {
      Request request = new Request(topicId, partition, offset, withBytes);
      return RPC.call(client, images.get(), nodeId, request, TIMEOUT_MS).batches();
    };
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return CompletableFuture.supplyAsync(() -> read(request), io);
  }

  private Response read(Request request) {
    try {
      return new Response(
          replicas.readForPeer(
              request.topicId(), request.partition(), request.offset(), request.withBytes()));
    } catch (IOException failure) {
      throw new ReplicaNotAvailableException(failure.toString(), failure);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new ReplicaNotAvailableException("the node is stopping", interrupted);
    }
  }
}
