package io.milena.security.quota;

import java.util.Map;

/**
 * The quotas that apply to one client, and their usage, which includes that of other clients that
 * share them. This class is thread-safe. Times are monotonic and in milliseconds.
 */
public final class ClientUsage {

  final String user;
  final String clientId;
  final long generation;

  /** The usage by quota type. Types without a limit are absent. */
  private final Map<QuotaType, Usage> usages;

  ClientUsage(String user, String clientId, long generation, Map<QuotaType, Usage> usages) {
    this.user = user;
    this.clientId = clientId;
    this.generation = generation;
    this.usages = usages;
  }

  /** Returns whether the client has a quota of this type. */
  public boolean isLimited(QuotaType type) {
    return usages.containsKey(type);
  }

  /**
   * Records usage.
   *
   * @return the throttle time in milliseconds, or 0 if the client is within its quota
   */
  public int record(QuotaType type, double amount, long nowMs) {
    Usage usage = usages.get(type);
    if (usage == null) {
      return 0;
    }
    usage.record(amount, nowMs);
    return usage.throttleMs(nowMs);
  }

  /**
   * Records usage like {@link #record}, for a client that has no connection that could be muted.
   * {@link #debtMs} returns its remaining throttle time.
   */
  public int borrow(QuotaType type, long amount, long nowMs) {
    Usage usage = usages.get(type);
    return usage == null ? 0 : usage.borrow((double) amount, nowMs);
  }

  /**
   * Returns the remaining throttle time in milliseconds. It is reset to 0 when the quota changes.
   */
  public long debtMs(QuotaType type, long nowMs) {
    Usage usage = usages.get(type);
    return usage == null ? 0 : usage.debtMs(nowMs);
  }

  /**
   * Records the creation or deletion of partitions (KIP-599).
   *
   * @param isStrict whether the mutations are rejected, and not recorded, if the client is already
   *     throttled
   * @return the throttle time in milliseconds
   */
  public int recordMutations(int partitions, boolean isStrict, long nowMs) {
    Usage usage = usages.get(QuotaType.CONTROLLER_MUTATION_RATE);
    if (usage == null) {
      return 0;
    }
    int waitMs = isStrict ? usage.throttleMs(nowMs) : 0;
    if (waitMs > 0) {
      return waitMs;
    }
    usage.record(partitions, nowMs);
    return isStrict ? 0 : usage.throttleMs(nowMs);
  }

  /**
   * Returns the maximum size in bytes of a Fetch response that does not cause a long throttle time.
   */
  public int fetchBytesMax() {
    Usage usage = usages.get(QuotaType.CONSUMER_BYTE_RATE);
    return usage == null ? Integer.MAX_VALUE : (int) usage.limitPerSample();
  }

  /** Returns whether any quota is exceeded. */
  boolean isExceeded(long nowMs) {
    for (Usage usage : usages.values()) {
      if (usage.throttleMs(nowMs) > 0) {
        return true;
      }
    }
    return false;
  }
}
