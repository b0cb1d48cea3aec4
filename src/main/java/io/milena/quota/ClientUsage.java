package io.milena.quota;

import java.util.Map;

/**
 * The quotas that hold for one client, and what it has used of them together with those who share
 * them. Any thread; time is monotonic, in milliseconds.
 */
public final class ClientUsage {

  final String user;
  final String clientId;
  final long generation;

  /** Without those types that have no limit. */
  private final Map<QuotaType, Usage> usages;

  ClientUsage(String user, String clientId, long generation, Map<QuotaType, Usage> usages) {
    this.user = user;
    this.clientId = clientId;
    this.generation = generation;
    this.usages = usages;
  }

  /** Whether there is a limit of this type. */
  public boolean isLimited(QuotaType type) {
    return usages.containsKey(type);
  }

  /**
   * Counts what was used.
   *
   * @return for how many milliseconds the client has to wait; 0 while it keeps the limit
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
   * As {@link #record}, for a client without a connection that could be held: {@link #debtMs} tells
   * what is left of its wait.
   */
  public int borrow(QuotaType type, long amount, long nowMs) {
    Usage usage = usages.get(type);
    return usage == null ? 0 : usage.borrow((double) amount, nowMs);
  }

  /** For how many milliseconds more it has to wait; 0 once the limit is another. */
  public long debtMs(QuotaType type, long nowMs) {
    Usage usage = usages.get(type);
    return usage == null ? 0 : usage.debtMs(nowMs);
  }

  /**
   * Counts partitions that are to be created or deleted, as KIP-599 has it.
   *
   * @param isStrict whether they are refused, and not counted, where the client has to wait
   * @return for how many milliseconds it has to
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

  /** Bytes that an answer to Fetch may have, for which nobody has to wait long. */
  public int fetchBytesMax() {
    Usage usage = usages.get(QuotaType.CONSUMER_BYTE_RATE);
    return usage == null ? Integer.MAX_VALUE : (int) usage.ofSample();
  }

  /** Whether a limit is exceeded. */
  boolean isOver(long nowMs) {
    for (Usage usage : usages.values()) {
      if (usage.throttleMs(nowMs) > 0) {
        return true;
      }
    }
    return false;
  }
}
