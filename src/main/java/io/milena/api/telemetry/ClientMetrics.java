package io.milena.api.telemetry;

import io.milena.common.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The latest metrics of the clients that push to this node. A client's metrics expire when it has
 * missed three pushes. The store is bounded, and counts what it drops. This class is thread-safe.
 */
public final class ClientMetrics {

  /** The limit for the samples of all clients. Each client also counts as one sample. */
  static final int SAMPLES_MAX = 10_000;

  static final int SAMPLES_PER_CLIENT_MAX = 1_000;

  /** The minimum retention, so that the last push of a client is still scraped. */
  private static final long RETENTION_MS_MIN = 60_000;

  private record Entry(
      List<ClientSample> samples, long pushedMs, int subscriptionId, long expiresMs) {
    int size() {
      return samples.size() + 1;
    }
  }

  private final Clock clock;
  private final Map<ClientInstance, Entry> clients = new HashMap<>();
  private int size;
  private long dropped;

  public ClientMetrics(Clock clock) {
    this.clock = clock;
  }

  /** Returns whether a client pushes the same subscription again within half of its interval. */
  synchronized boolean isEarly(ClientInstance client, int subscriptionId, int intervalMs) {
    Entry last = clients.get(client);
    return last != null
        && last.subscriptionId() == subscriptionId
        && nowMs() - last.pushedMs() < intervalMs / 2;
  }

  /**
   * Replaces the metrics of a client. If the store is full, the samples that do not fit are
   * dropped.
   *
   * @param intervalMs the time until its next push, or 0 if the client is terminating
   */
  synchronized void put(
      ClientInstance client, int subscriptionId, int intervalMs, ClientSample.Push push) {
    Entry previous = clients.remove(client);
    size -= previous == null ? 0 : previous.size();
    if (size + push.samples().size() >= SAMPLES_MAX) {
      removeExpired();
    }
    int kept = Math.clamp(SAMPLES_MAX - size - 1, 0, push.samples().size());
    dropped += push.dropped() + push.samples().size() - kept;
    if (size < SAMPLES_MAX) {
      long nowMs = nowMs();
      Entry entry =
          new Entry(
              List.copyOf(push.samples().subList(0, kept)),
              nowMs,
              subscriptionId,
              nowMs + Math.max(RETENTION_MS_MIN, 3L * intervalMs));
      clients.put(client, entry);
      size += entry.size();
    }
  }

  /** Returns the current samples of each client. */
  public synchronized Map<ClientInstance, List<ClientSample>> samples() {
    removeExpired();
    Map<ClientInstance, List<ClientSample>> samples = new HashMap<>();
    clients.forEach((client, entry) -> samples.put(client, entry.samples()));
    return samples;
  }

  /** Returns the number of requested values that were pushed but not stored. */
  public synchronized long dropped() {
    return dropped;
  }

  private void removeExpired() {
    long nowMs = nowMs();
    clients.values().removeIf(entry -> entry.expiresMs() <= nowMs);
    size = clients.values().stream().mapToInt(Entry::size).sum();
  }

  private long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(clock.monotonicNanos());
  }
}
