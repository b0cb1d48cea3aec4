package io.milena.broker.nodes;

import io.milena.common.ClusterClock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Handles CLOCK, with which the nodes compare their clocks. */
public final class ClockApi extends RpcHandler<Empty, ClockApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(PrivateApiKeys.CLOCK, "CLOCK", AccessLevel.NODE, Empty.class, Response.class);

  /** The time of a node's machine, in milliseconds since the epoch. */
  public record Response(long timeMs) {}

  private final ClusterClock clock;

  public ClockApi(ClusterClock clock) {
    super(RPC);
    this.clock = clock;
  }

  @Override
  public boolean isServedAtStart() {
    return true;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(new Response(clock.machineTimeMs()));
  }
}
