package io.milena.share.state.api;

import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.common.UnreadableBytesException;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.MalformedFrameException;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.share.state.ShareStateRequest;
import io.milena.share.state.ShareStateResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles SHARE_STATE, which passes other nodes' requests to this node's share state coordinator.
 * It takes the place of Kafka's APIs 83 to 87, which cannot order retried writes and late
 * deletions.
 */
public record ShareStateApi(Coordinator coordinator) implements PrivateApi {

  @Override
  public short key() {
    return PrivateApiKeys.SHARE_STATE;
  }

  @Override
  public String name() {
    return "SHARE_STATE";
  }

  @Override
  public short minVersion() {
    return ShareStateFrames.VERSION_MIN;
  }

  @Override
  public short maxVersion() {
    return ShareStateFrames.VERSION_MAX;
  }

  @Override
  public CompletionStage<PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) throws MalformedFrameException {
    List<ShareStateRequest> requests;
    try {
      requests = ShareStateFrames.decodeRequests(body, version);
    } catch (UnreadableBytesException malformed) {
      throw new MalformedFrameException(String.valueOf(malformed.getMessage()));
    }
    List<CompletableFuture<ShareStateResponse>> responses =
        requests.stream()
            .map(request -> coordinator.submit(request).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ ->
            PrivateResponse.of(
                ShareStateFrames.encodeResponses(
                    responses.stream().map(CompletableFuture::join).toList(), version)));
  }
}
