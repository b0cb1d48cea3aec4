package io.milena.broker.nodes;

import io.milena.cluster.MetadataMember;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.concurrent.CompletionStage;

/**
 * DIVERGED_METADATA: returns or discards this node's metadata if the quorum's leader lacks some of
 * it. Such a node cannot complete its startup or authorize users, so {@link DivergedNodesApi} on
 * another node sends this request for them.
 */
public final class DivergedMetadataApi
    extends RpcHandler<DivergedMetadataApi.Request, DivergedMetadataApi.Response> {

  static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.DIVERGED_METADATA,
          "DIVERGED_METADATA",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  /** Names the node, because another one may have taken its address. */
  record Request(int nodeId, boolean discard) {}

  /** Contains the encoded image, or no bytes if the node has not diverged. */
  @SuppressWarnings("ArrayRecordComponent") // The bytes are never modified.
  record Response(byte[] image) {}

  private final int nodeId;
  private final MetadataMember member;
  private final Runnable discard;

  /**
   * Creates the handler.
   *
   * @param discard restarts the node without its metadata; must not block
   */
  public DivergedMetadataApi(int nodeId, MetadataMember member, Runnable discard) {
    super(RPC);
    this.nodeId = nodeId;
    this.member = member;
    this.discard = discard;
  }

  @Override
  public boolean isServedAtStart() {
    return true;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    return member
        .divergedImage()
        .thenApplyAsync(image -> {
          if (image.isEmpty() || request.nodeId() != nodeId) {
            return new Response(new byte[0]);
          }
          if (request.discard()) {
            discard.run();
          }
          return new Response(MetadataRecordCodec.encodeImage(image.get()));
        });
  }
}
