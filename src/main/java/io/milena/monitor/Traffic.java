package io.milena.monitor;

import io.milena.common.Clock;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * What clients write to and read from the topics at this node, by Produce and Fetch. Any thread may
 * count. Of more than {@value #USES_MAX} pairs of client and topic, the further ones are only in
 * the node's sums.
 */
public final class Traffic {

  static final int USES_MAX = 20_000;

  private static final int CLIENT_ID_MAX = 100;
  private static final long REMEMBERED_MS = 3_600_000;
  private static final long REMEMBERED_IN_A_CROWD_MS = 60_000;

  /** A client that writes to a topic, or else reads it. */
  public record User(
      String topic, boolean writes, String clientId, String principal, InetAddress host) {}

  /**
   * @param bytes of batches as they are stored, since the client was first seen
   * @param lastMs when it was last seen, in milliseconds since 1970
   */
  public record Use(User user, long bytes, long lastMs) {}

  private static final class Counter {
    final LongAdder bytes = new LongAdder();
    volatile long lastMs;
  }

  private final Clock clock;
  private final Map<User, Counter> counters = new ConcurrentHashMap<>();
  private final LongAdder recordsIn = new LongAdder();
  private final LongAdder bytesIn = new LongAdder();
  private final LongAdder bytesOut = new LongAdder();

  public Traffic(Clock clock) {
    this.clock = clock;
  }

  /** Records of a client were appended. */
  public void written(
      String topic, String clientId, String principal, InetAddress host, long records, int bytes) {
    recordsIn.add(records);
    bytesIn.add(bytes);
    count(new User(topic, true, cut(clientId), principal, host), bytes);
  }

  /** A client was sent records. */
  public void read(String topic, String clientId, String principal, InetAddress host, int bytes) {
    bytesOut.add(bytes);
    count(new User(topic, false, cut(clientId), principal, host), bytes);
  }

  private static String cut(String clientId) {
    return clientId.substring(0, Math.min(clientId.length(), CLIENT_ID_MAX));
  }

  private void count(User user, int bytes) {
    Counter counter = counters.get(user);
    if (counter == null) {
      if (counters.size() >= USES_MAX) {
        return;
      }
      counter = counters.computeIfAbsent(user, _ -> new Counter());
    }
    counter.lastMs = clock.wallClockMs();
    counter.bytes.add(bytes);
  }

  /** Forgets who was not seen for an hour; for a minute, where room is getting scarce. */
  public void forgetIdle() {
    long sinceMs =
        clock.wallClockMs()
            - (counters.size() > USES_MAX / 2 ? REMEMBERED_IN_A_CROWD_MS : REMEMBERED_MS);
    counters.values().removeIf(counter -> counter.lastMs < sinceMs);
  }

  /** Of all who are remembered. */
  public List<Use> uses() {
    List<Use> uses = new ArrayList<>(counters.size());
    counters.forEach(
        (user, counter) -> uses.add(new Use(user, counter.bytes.sum(), counter.lastMs)));
    return uses;
  }

  /** The node's counters now, with those that are not counted here. */
  public Sample sample(long cpuMs, long logBytes) {
    return new Sample(
        clock.wallClockMs(), cpuMs, recordsIn.sum(), bytesIn.sum(), bytesOut.sum(), logBytes);
  }
}
