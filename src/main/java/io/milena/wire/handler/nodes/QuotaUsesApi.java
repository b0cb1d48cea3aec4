package io.milena.wire.handler.nodes;

import io.milena.common.Clock;
import io.milena.quota.QuotaManager;
import io.milena.quota.QuotaUse;
import io.milena.wire.handler.ConnectionContext;
import io.milena.wire.handler.PrivateAnswer;
import io.milena.wire.handler.PrivateApi;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Handles {@link PrivateApi#QUOTA_USES}, which lists the clients with the highest quota utilization
 * on this node.
 */
public final class QuotaUsesApi implements PrivateApi {

  /** The only version. */
  public static final short VERSION = 0;

  private final QuotaManager quotas;
  private final Clock clock;

  public QuotaUsesApi(QuotaManager quotas, Clock clock) {
    this.quotas = quotas;
    this.clock = clock;
  }

  @Override
  public short key() {
    return QUOTA_USES;
  }

  @Override
  public String name() {
    return "QUOTA_UTILIZATION";
  }

  @Override
  public Asker askedBy() {
    return Asker.CLIENT;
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
  public CompletionStage<? extends PrivateAnswer> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    return CompletableFuture.completedStage(
        PrivateAnswer.of(
            QuotaUse.encode(
                quotas.mostUsed(TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos())))));
  }
}
