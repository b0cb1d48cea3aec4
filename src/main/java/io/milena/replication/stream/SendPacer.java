package io.milena.replication.stream;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.InvalidRequestException;

/**
 * Decides when a connection to a follower sends its next records, and measures its round-trip time.
 * This class is not thread-safe.
 *
 * <p>Every response costs both nodes a few system calls. Records are sent at once while the earlier
 * responses can still be on their way. If one has been unacknowledged for longer than a round trip,
 * the follower is busy and would not read new records anyway, so they are combined with later ones.
 * This is Nagle's algorithm (RFC 896) without its cost of a round trip.
 */
public final class SendPacer {

  /** The longest time for which records wait for a busy follower. */
  static final long BUSY_INTERVAL_MS = 5;

  /** With this many responses in flight, at most one more is sent in each millisecond. */
  static final int BURST_RESPONSES = 8;

  /** With this many responses in flight, nothing more is sent. */
  static final int IN_FLIGHT_MAX = 4096;

  /** Combining responses of this size saves nothing. */
  static final int LARGE_RESPONSE_BYTES = 128 * 1024;

  /** The round-trip time is the minimum of the current period and the previous one. */
  static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The times at which the unacknowledged responses were sent. */
  private final ArrayDeque<Long> inFlight = new ArrayDeque<>();

  private long acknowledged;
  private boolean wasLarge;
  private long periodStartNanos;
  private long periodMinNanos;
  private long roundTripNanos;

  /** Records a response. */
  public void onSent(int recordsBytes, long nowNanos) {
    inFlight.add(nowNanos);
    wasLarge = recordsBytes >= LARGE_RESPONSE_BYTES;
  }

  /**
   * Records how many responses the follower has received in total.
   *
   * @throws InvalidRequestException if fewer were sent
   */
  public void onAcknowledged(long responses, long nowNanos) {
    if (responses > acknowledged + inFlight.size()) {
      throw new InvalidRequestException(
          "the follower acknowledges %d responses, but %d were sent"
              .formatted(responses, acknowledged + inFlight.size()));
    }
    for (; acknowledged < responses; acknowledged++) {
      long sample = nowNanos - inFlight.remove();
      if (acknowledged == 0 || nowNanos - periodStartNanos >= PERIOD_NANOS) {
        roundTripNanos = acknowledged == 0 ? sample : periodMinNanos;
        periodStartNanos = nowNanos;
        periodMinNanos = sample;
      }
      periodMinNanos = Math.min(periodMinNanos, sample);
      roundTripNanos = Math.min(roundTripNanos, sample);
    }
  }

  /** Returns the shortest recent time from a response to its acknowledgement, or 0 if unknown. */
  public long roundTripNanos() {
    return roundTripNanos;
  }

  /** Returns whether nothing may be sent before the next acknowledgement. */
  public boolean isBlocked() {
    return inFlight.size() >= IN_FLIGHT_MAX;
  }

  /** Returns how long new records should wait unless an acknowledgement arrives, or 0. */
  public long delayMs(long nowNanos) {
    if (inFlight.isEmpty() || wasLarge) {
      return 0;
    }
    // A quarter is allowed for jitter, and for the append on the follower.
    boolean isBusy = nowNanos - inFlight.getFirst() > roundTripNanos + roundTripNanos / 4;
    long intervalMs = isBusy ? BUSY_INTERVAL_MS : inFlight.size() >= BURST_RESPONSES ? 1 : 0;
    return Math.max(0, intervalMs - TimeUnit.NANOSECONDS.toMillis(nowNanos - inFlight.getLast()));
  }
}
