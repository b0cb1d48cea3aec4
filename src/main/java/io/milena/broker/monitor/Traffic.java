package io.milena.broker.monitor;

import io.milena.broker.monitor.TopicTraffic.Measure;
import io.milena.common.Clock;
import io.milena.common.Principals;
import io.milena.common.budget.SharedBudget;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the bytes that clients produce to and fetch from each topic on this node. At most {@value
 * #USES_MAX} combinations of client and topic are tracked. Further ones of the largest tenants
 * count only toward the totals of their topic. This class is thread-safe.
 */
public final class Traffic {

  private static final Logger LOG = LoggerFactory.getLogger(Traffic.class);

  static final int USES_MAX = 20_000;

  private static final int CLIENT_ID_MAX = 100;
  private static final long IDLE_EXPIRY_MS = 3_600_000;
  private static final long CROWDED_IDLE_EXPIRY_MS = 60_000;

  /** A client that produces to a topic if {@code writes} is true, or otherwise fetches from it. */
  public record User(
      String topic, boolean writes, String clientId, String principal, InetAddress host)
      implements Comparable<User> {
    private static final Comparator<User> ORDER =
        Comparator.comparing(User::topic)
            .thenComparing(User::writes)
            .thenComparing(User::clientId)
            .thenComparing(User::principal)
            .thenComparing(user -> user.host.getHostAddress());

    private String tenant() {
      return Principals.tenant(principal, host);
    }

    @Override
    public int compareTo(User other) {
      return ORDER.compare(this, other);
    }
  }

  /**
   * The traffic of one client and topic.
   *
   * @param bytes the stored size of the batches transferred since the client was first seen
   * @param lastMs when the client was last seen, in milliseconds since the epoch
   * @param rejected the number of its writes to a partition that were rejected for good
   * @param rejection the name of the last such error, or null. Its message could quote a record.
   */
  public record Use(User user, long bytes, long lastMs, long rejected, @Nullable String rejection) {

    /** Returns the sum of this and the same client's traffic on another node. */
    public Use plus(Use other) {
      return new Use(
          user,
          bytes + other.bytes,
          Math.max(lastMs, other.lastMs),
          rejected + other.rejected,
          rejection == null ? other.rejection : rejection);
    }
  }

  private static final class Counter {
    final LongAdder bytes = new LongAdder();
    final AtomicLong rejected = new AtomicLong();
    volatile long lastMs;
    volatile @Nullable String rejection;
  }

  private final Clock clock;
  private final Map<User, Counter> counters = new ConcurrentHashMap<>();
  private final SharedBudget budget =
      new SharedBudget(USES_MAX, "pairs of a client and a topic with byte counters");
  private final TopicTraffic topics = new TopicTraffic();

  public Traffic(Clock clock) {
    this.clock = clock;
  }

  /** Returns the counters by topic, which do not expire. */
  public TopicTraffic topics() {
    return topics;
  }

  /** Counts records that a client has produced. */
  public void written(
      String topic, String clientId, String principal, InetAddress host, long records, int bytes) {
    TopicTraffic.Counters ofTopic = topics.of(topic);
    ofTopic.add(Measure.RECORDS_IN, records);
    ofTopic.add(Measure.BYTES_IN, bytes);
    var _ = count(new User(topic, true, truncate(clientId), principal, host), bytes);
  }

  /** Counts a write that a retry cannot repair, and logs the first one of each client. */
  public void rejected(
      String topic, String clientId, String principal, InetAddress host, Errors error) {
    User user = new User(topic, true, truncate(clientId), principal, host);
    Counter counter = count(user, 0);
    if (counter == null) {
      return;
    }
    counter.rejection = error.name();
    if (counter.rejected.getAndIncrement() == 0) {
      LOG.info(
          "Rejected records for topic {} from client {} of user {} at {} with {}. 'bin/milena"
              + " topics describe' counts further rejections",
          topic,
          user.clientId(),
          principal,
          host.getHostAddress(),
          error.name());
    }
  }

  /** Counts records that were sent to a client. */
  public void read(String topic, String clientId, String principal, InetAddress host, int bytes) {
    topics.of(topic).add(Measure.BYTES_OUT, bytes);
    readByClient(topic, clientId, principal, host, bytes);
  }

  /** Counts records for their reader, but not toward the topic's total of fetched bytes. */
  public void readByClient(
      String topic, String clientId, String principal, InetAddress host, int bytes) {
    var _ = count(new User(topic, false, truncate(clientId), principal, host), bytes);
  }

  private static String truncate(String clientId) {
    return clientId.substring(0, Math.min(clientId.length(), CLIENT_ID_MAX));
  }

  /** Returns the counter of the client, or null if there is no room for it. */
  private @Nullable Counter count(User user, int bytes) {
    Counter counter = counters.get(user);
    if (counter == null) {
      counter =
          counters.computeIfAbsent(
              user, _ -> budget.tryAcquire(user.tenant(), 1) ? new Counter() : null);
      if (counter == null) {
        return null;
      }
    }
    counter.lastMs = clock.wallClockMs();
    counter.bytes.add(bytes);
    return counter;
  }

  /**
   * Removes the clients that have been idle for an hour, or for a minute if the table is more than
   * half full.
   */
  public void forgetIdle() {
    long sinceMs =
        clock.wallClockMs()
            - (counters.size() > USES_MAX / 2 ? CROWDED_IDLE_EXPIRY_MS : IDLE_EXPIRY_MS);
    counters.forEach((user, counter) -> {
      if (counter.lastMs < sinceMs && counters.remove(user, counter)) {
        budget.release(user.tenant(), 1);
      }
    });
  }

  /** Returns the traffic of all tracked clients. */
  public List<Use> uses() {
    List<Use> uses = new ArrayList<>(counters.size());
    counters.forEach((user, counter) ->
        uses.add(
            new Use(
                user,
                counter.bytes.sum(),
                counter.lastMs,
                counter.rejected.get(),
                counter.rejection)));
    return uses;
  }

  /** Returns the node's current counters, combined with the values that are measured elsewhere. */
  public Sample sample(long cpuMs, long logBytes) {
    return new Sample(
        clock.wallClockMs(),
        cpuMs,
        topics.total(Measure.RECORDS_IN),
        topics.total(Measure.BYTES_IN),
        topics.total(Measure.BYTES_OUT),
        logBytes);
  }
}
