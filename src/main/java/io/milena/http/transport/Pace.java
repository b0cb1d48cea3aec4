package io.milena.http.transport;

import io.milena.quota.ClientUsage;
import io.milena.quota.QuotaType;
import org.jspecify.annotations.Nullable;

/** Holds one direction of a connection to a user's quota of bytes. Any thread. */
final class Pace {

  private final HttpQuotas quotas;
  private final QuotaType type;
  private final String user;
  private volatile @Nullable ClientUsage usage;

  /** Then it has its turn, also where others keep the quota used up. */
  private volatile long waitsUntilMs = Long.MIN_VALUE;

  Pace(HttpQuotas quotas, QuotaType type, String user) {
    this.quotas = quotas;
    this.type = type;
    this.user = user;
    count(0); // Other connections may have used it up.
  }

  /** Counts bytes that came or went. */
  void count(long bytes) {
    if (quotas.manager().isLimited()) {
      waitsUntilMs = quotas.nowMs() + quotas.count(usage(), type, bytes);
    }
  }

  /** Whether the next bytes have to wait, with the quota as it is now. */
  boolean holds() {
    long nowMs = quotas.nowMs();
    return nowMs < waitsUntilMs && usage().record(type, 0, nowMs) > 0;
  }

  /** How many may be sent at once; {@link Integer#MAX_VALUE} without a limit. */
  int bytesMax() {
    if (!quotas.manager().isLimited()) {
      return Integer.MAX_VALUE;
    }
    return holds() ? 0 : Math.max(1, usage().fetchBytesMax());
  }

  private ClientUsage usage() {
    ClientUsage current = quotas.usage(usage, user);
    usage = current;
    return current;
  }
}
