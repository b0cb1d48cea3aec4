package io.milena.broker.scrub;

import io.milena.api.peer.JsonFrames;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.network.peer.PrivateClient;
import io.milena.replication.actor.LocalReplicas;
import io.milena.replication.actor.scrub.PeerReader;
import io.milena.storage.scrub.VerifiedBatches;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * REPLICA_BATCHES: verifies batches of a local replica, whether it is the leader or not, for
 * another node that is repairing its own. A node of release 0.1.0 closes the connection instead,
 * and is then not used as a source.
 */
public final class ReplicaBatchesApi extends SingleVersionApi {

  private static final short VERSION = 0;
  private static final int TIMEOUT_MS = 10_000;

  private record Request(
      long topicIdHigh,
      long topicIdLow,
      String topic,
      int partition,
      long offset,
      boolean withBytes) {}

  /** Has either the batches, or the reason why the replica is unavailable. */
  private record Response(@Nullable VerifiedBatches batches, @Nullable String error) {}

  private final LocalReplicas replicas;
  private final Executor io;

  /**
   * Creates the handler.
   *
   * @param io runs the reads
   */
  public ReplicaBatchesApi(LocalReplicas replicas, Executor io) {
    super(PrivateApiKeys.REPLICA_BATCHES, "REPLICA_BATCHES", VERSION, AccessLevel.NODE);
    this.replicas = replicas;
    this.io = io;
  }

  /** Returns a client of this API, which opens a connection for each request. */
  public static PeerReader client(PrivateClient client, Supplier<MetadataImage> images) {
    return (nodeId, topicId, partition, offset, withBytes) -> {
      NodeImage node = images.get().nodes().get(nodeId);
      if (node == null || node.fenced()) {
        throw new IOException("node " + nodeId + " is not running");
      }
      Request request =
          new Request(
              topicId.getMostSignificantBits(),
              topicId.getLeastSignificantBits(),
              partition.topic(),
              partition.partition(),
              offset,
              withBytes);
      return call(client, node.endpointForNodes(), request);
    };
  }

  private static VerifiedBatches call(
      PrivateClient client, NodeImage.Endpoint endpoint, Request request) throws IOException {
    ByteBuffer body =
        client.call(
            new InetSocketAddress(endpoint.host(), endpoint.port()),
            PrivateApiKeys.REPLICA_BATCHES,
            VERSION,
            ByteBuffer.wrap(JsonFrames.encode(request)),
            TIMEOUT_MS);
    Response response = JsonFrames.response(body, Response.class);
    VerifiedBatches batches = response.batches();
    if (batches == null) {
      throw new IOException(response.error());
    }
    return batches;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    Request request = JsonFrames.request(body, Request.class);
    return CompletableFuture.supplyAsync(
        () -> PrivateResponse.of(JsonFrames.encode(respond(request))), io);
  }

  private Response respond(Request request) {
    try {
      return new Response(
          replicas.readForPeer(
              new Uuid(request.topicIdHigh(), request.topicIdLow()),
              new TopicPartition(request.topic(), request.partition()),
              request.offset(),
              request.withBytes()),
          null);
    } catch (IOException failure) {
      return new Response(null, failure.toString());
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      return new Response(null, "the node is stopping");
    }
  }
}
