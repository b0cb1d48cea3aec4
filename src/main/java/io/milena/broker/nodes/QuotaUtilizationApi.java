package io.milena.broker.nodes;

import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.security.quota.QuotaManager;
import io.milena.security.quota.QuotaUtilization;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@link PrivateApiKeys#QUOTA_UTILIZATION}, which lists the clients with the highest quota
 * utilization on this node.
 */
public final class QuotaUtilizationApi extends RpcHandler<Empty, QuotaUtilizationApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.QUOTA_UTILIZATION,
          "QUOTA_UTILIZATION",
          AccessLevel.CLIENT,
          Empty.class,
          Response.class);

  public record Response(List<QuotaUtilization> quotas) {}

  private final QuotaManager quotas;
  private final Clock clock;

  public QuotaUtilizationApi(QuotaManager quotas, Clock clock) {
    super(RPC);
    this.quotas = quotas;
    this.clock = clock;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    return CompletableFuture.completedStage(
        new Response(quotas.mostUsed(TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos()))));
  }
}
