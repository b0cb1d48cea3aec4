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
    moved(0); // Other connections may have used it up.
  }

  /** The connection has had its turn, with bytes that nobody else counts. */
  void moved(long bytes) {
    if (quotas.manager().isLimited()) {
      long nowMs = quotas.nowMs();
      if (bytes > 0) {
        var _ = quotas.told(type, usage().borrow(type, bytes, nowMs));
      }
      waitsUntilMs = nowMs + usage().debtMs(type, nowMs);
    }
  }

  /** Whether the next bytes have to wait, with the quota as it is now. */
  boolean holds() {
    long nowMs = quotas.nowMs();
    return nowMs < waitsUntilMs && usage().debtMs(type, nowMs) > 0;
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
