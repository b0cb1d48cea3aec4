package io.milena.broker.nodes;

import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.quota.QuotaUtilization;
import io.milena.security.quota.QuotaManager;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@link PrivateApiKeys#QUOTA_UTILIZATION}, which lists the clients with the highest quota
 * utilization on this node.
 */
public final class QuotaUtilizationApi extends SingleVersionApi {

  /** The only version. */
  public static final short VERSION = 0;

  private final QuotaManager quotas;
  private final Clock clock;

  public QuotaUtilizationApi(QuotaManager quotas, Clock clock) {
    super(PrivateApiKeys.QUOTA_UTILIZATION, "QUOTA_UTILIZATION", VERSION, AccessLevel.CLIENT);
    this.quotas = quotas;
    this.clock = clock;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateResponse.of(
            QuotaUtilization.encode(
                quotas.mostUsed(TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos())))));
  }
}
