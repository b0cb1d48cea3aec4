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

  /**
   * Counts partitions that a user is about to create or delete (KIP-599).
   *
   * @return false, and they are not counted, where the user has to wait
   */
  public boolean admitsMutations(String user, int partitions) {
    return !manager.isLimited()
        || told(
                QuotaType.CONTROLLER_MUTATION_RATE,
                usage(null, user).recordMutations(partitions, true, nowMs()))
            == 0;
  }

  /** Counts a new connection (KIP-612); false where its address has opened too many. */
  boolean admitsConnection(InetAddress address) {
    return !manager.isLimited()
        || told(QuotaType.CONNECTION_CREATION_RATE, manager.connected(address, 0, nowMs())) == 0;
  }

  /** Counts bytes, and says for how many milliseconds their user has to wait. */
  int count(ClientUsage usage, QuotaType type, long bytes) {
    return told(type, usage.record(type, (double) bytes, nowMs()));
  }

  ClientUsage usage(@Nullable ClientUsage known, String user) {
    return manager.usage(known, user, CLIENT_ID, nowMs());
  }

  long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
  }

  private int told(QuotaType type, int waitMs) {
    if (waitMs > 0) {
      waits.accept(type, waitMs);
    }
    return waitMs;
  }
}
