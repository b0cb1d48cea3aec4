package io.milena.broker.nodes;

import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Handles UNREACHABLE_VOTERS, which shows whether the voters could replace their leader. */
public final class UnreachableVotersApi extends RpcHandler<Empty, UnreachableVotersApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.UNREACHABLE_VOTERS,
          "UNREACHABLE_VOTERS",
          AccessLevel.NODE,
          Empty.class,
          Response.class);

  /** The IDs of the live voters that did not respond to the node's last probe. */
  public record Response(List<Integer> voters) {}

  private final Supplier<List<Integer>> unreachable;

  public UnreachableVotersApi(Supplier<List<Integer>> unreachable) {
    super(RPC);
    this.unreachable = unreachable;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(new Response(unreachable.get()));
  }
}
