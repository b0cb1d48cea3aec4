package io.milena.share.state.api;

import io.milena.broker.coordinator.actor.Coordinator;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.share.state.PackedRanges;
import io.milena.share.state.ShareStateRequest;
import io.milena.share.state.ShareStateResponse;
import io.milena.share.state.ShareStateSummary;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles SHARE_STATE, which passes other nodes' requests to this node's share state coordinator.
 * It takes the place of Kafka's APIs 83 to 87, which cannot order retried writes and late
 * deletions.
 */
public final class ShareStateApi extends RpcHandler<ShareStateApi.Request, ShareStateApi.Response> {

  public static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.SHARE_STATE,
          "SHARE_STATE",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  record Request(List<ShareStateRequest> items) {}

  /** Has one result for each item of the request, in order. */
  record Response(List<Result> results) {}

  /** A {@link ShareStateResponse} whose ranges are packed, because there can be millions. */
  @SuppressWarnings("ArrayRecordComponent") // It is only encoded and decoded.
  record Result(Errors error, ShareStateSummary summary, int writerEpoch, byte[] ranges) {
    static Result of(ShareStateResponse response) {
      byte[] ranges = PackedRanges.of(response.ranges()).toBytes();
      return new Result(response.error(), response.summary(), response.writerEpoch(), ranges);
    }

    ShareStateResponse toResponse() {
      return new ShareStateResponse(error, summary, writerEpoch, PackedRanges.read(ranges));
    }
  }

  private final Coordinator coordinator;

  public ShareStateApi(Coordinator coordinator) {
    super(RPC);
    this.coordinator = coordinator;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    List<CompletableFuture<Result>> results =
        request.items().stream()
            .map(item -> coordinator.submit(item).thenApply(Result::of).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> new Response(results.stream().map(CompletableFuture::join).toList()));
  }
}
