package io.milena.http.transport;

import io.milena.common.Clock;
import io.milena.quota.ClientUsage;
import io.milena.quota.QuotaManager;
import io.milena.quota.QuotaType;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The node's client quotas, as they hold at the HTTP port: what a user does here and at the Kafka
 * listeners counts together. Any thread.
 *
 * @param waits is told when somebody has to wait, and for how many milliseconds
 */
public record HttpQuotas(QuotaManager manager, Clock clock, ObjIntConsumer<QuotaType> waits) {

  /** The client id of everybody who comes by HTTP. */
  public static final String CLIENT_ID = "milena-http";

  /** Counts bytes of records that a user has sent or got. */
  public void count(String user, QuotaType type, long bytes) {
    if (manager.isLimited()) {
      var _ = told(type, usage(null, user).borrow(type, bytes, nowMs()));
    }
  }

  /** For how many milliseconds more a user has to wait for what was counted. */
  public long debtMs(String user, QuotaType type) {
    return manager.isLimited() ? usage(null, user).debtMs(type, nowMs()) : 0;
  }

  /**
   * Counts partitions that a user is about to create or delete (KIP-599).
   *
   * @param isStrict whether they are refused, and not counted, where the user has to wait
   * @return false if they are refused
   */
  public boolean admitsMutations(String user, int partitions, boolean isStrict) {
    int waitMs =
        manager.isLimited() ? usage(null, user).recordMutations(partitions, isStrict, nowMs()) : 0;
    return !isStrict || told(QuotaType.CONTROLLER_MUTATION_RATE, waitMs) == 0;
  }

  /** Counts a new connection (KIP-612); false where its address has opened too many. */
  boolean admitsConnection(InetAddress address) {
    return !manager.isLimited()
        || told(QuotaType.CONNECTION_CREATION_RATE, manager.connected(address, 0, nowMs())) == 0;
  }

  ClientUsage usage(@Nullable ClientUsage known, String user) {
    return manager.usage(known, user, CLIENT_ID, nowMs());
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
  }

  /** Has a wait show in the metrics, and returns it. */
  int told(QuotaType type, int waitMs) {
    if (waitMs > 0) {
      waits.accept(type, waitMs);
    }
    return waitMs;
  }
}
