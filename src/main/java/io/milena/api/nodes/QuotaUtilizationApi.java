package io.milena.api.nodes;

import io.milena.api.PrivateApiKeys;
import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi;
import io.milena.network.handler.PrivateResponse;
import io.milena.quota.QuotaManager;
import io.milena.quota.QuotaUtilization;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@link PrivateApiKeys#QUOTA_UTILIZATION}, which lists the clients with the highest quota
 * utilization on this node.
 */
public final class QuotaUtilizationApi implements PrivateApi {

  /** The only version. */
  public static final short VERSION = 0;

  private final QuotaManager quotas;
  private final Clock clock;

  public QuotaUtilizationApi(QuotaManager quotas, Clock clock) {
    this.quotas = quotas;
    this.clock = clock;
  }

  @Override
  public short key() {
    return PrivateApiKeys.QUOTA_UTILIZATION;
  }

  @Override
  public String name() {
    return "QUOTA_UTILIZATION";
  }

  @Override
  public AccessLevel accessLevel() {
    return AccessLevel.CLIENT;
  }

  @Override
  public short minVersion() {
    return VERSION;
  }

  @Override
  public short maxVersion() {
    return VERSION;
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
