package io.milena.network;

import io.milena.security.quota.QuotaType;
import io.milena.security.quota.QuotaUtilization;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.protocol.ApiKeys;

/** Counters of the Kafka listeners. */
public final class NetworkMetrics {
  final LongAdder connectionsAccepted = new LongAdder();
  final LongAdder connectionsClosed = new LongAdder();
  final LongAdder connectionsRejected = new LongAdder();
  final LongAdder bytesIn = new LongAdder();
  final LongAdder bytesOut = new LongAdder();
  final LongAdder malformed = new LongAdder();

  /**
   * The upper bounds of the latency histogram's buckets, in seconds. One more bucket counts higher
   * latencies.
   */
  public static final List<Double> LATENCY_BOUNDS_SECONDS =
      List.of(
          0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0);

  private static final long[] BOUNDS_NANOS =
      LATENCY_BOUNDS_SECONDS.stream().mapToLong(bound -> Math.round(bound * 1e9)).toArray();

  /** The index of follower fetches in the latency arrays, after the IDs of Kafka's APIs. */
  private static final int FOLLOWER_FETCH = Dispatcher.API_ID_MAX + 1;

  /** By API id and version. */
  private final LongAdder[][] requests = addersByVersion();

  /** By API id. */
  private final LongAdder[] latencyNanos = adders(FOLLOWER_FETCH + 1);

  /** By API id and bucket. */
  private final LongAdder[] latencies = adders((FOLLOWER_FETCH + 1) * (BOUNDS_NANOS.length + 1));

  private final Map<QuotaType, LongAdder> throttles = addersByQuota();
  private final Map<QuotaType, LongAdder> throttleMs = addersByQuota();

  private static Map<QuotaType, LongAdder> addersByQuota() {
    Map<QuotaType, LongAdder> adders = new EnumMap<>(QuotaType.class);
    for (QuotaType type : QuotaType.values()) {
      adders.put(type, new LongAdder());
    }
    return adders;
  }

  private static LongAdder[] adders(int count) {
    LongAdder[] adders = new LongAdder[count];
    Arrays.setAll(adders, _ -> new LongAdder());
    return adders;
  }

  private static LongAdder[][] addersByVersion() {
    LongAdder[][] adders = new LongAdder[Dispatcher.API_ID_MAX + 1][0];
    for (ApiKeys api : ApiKeys.values()) {
      adders[api.id] = adders(Math.max(1, api.latestVersion() + 1));
    }
    return adders;
  }

  /** Counts a request. A version that does not exist counts as the nearest one that does. */
  void countRequest(ApiKeys api, short version) {
    LongAdder[] byVersion = requests[api.id];
    byVersion[Math.clamp(version, 0, byVersion.length - 1)].increment();
  }

  /** Records a request's latency, from being read to its response. */
  void countResponse(ApiKeys api, long nanos) {
    countLatency(api.id, nanos);
  }

  /** Records the latency of a follower's fetch, including the time that it waited for records. */
  void countFollowerFetch(long nanos) {
    countLatency(FOLLOWER_FETCH, nanos);
  }

  private void countLatency(int index, long nanos) {
    int bucket = 0;
    while (bucket < BOUNDS_NANOS.length && nanos > BOUNDS_NANOS[bucket]) {
      bucket++;
    }
    latencies[index * (BOUNDS_NANOS.length + 1) + bucket].increment();
    latencyNanos[index].add(nanos);
  }

  /** Records that a client was throttled. */
  void countThrottle(QuotaType type, int waitMs) {
    Objects.requireNonNull(throttles.get(type)).increment();
    Objects.requireNonNull(throttleMs.get(type)).add(waitMs);
  }

  private Latency latency(int index) {
    long[] counts = new long[BOUNDS_NANOS.length + 1];
    Arrays.setAll(counts, i -> latencies[index * counts.length + i].sum());
    return new Latency(Arrays.stream(counts).boxed().toList(), latencyNanos[index].sum() / 1e9);
  }

  Snapshot snapshot(long bufferBytesUsed, List<QuotaUtilization> quotas) {
    Map<ApiKeys, List<Long>> byApi = new EnumMap<>(ApiKeys.class);
    Map<ApiKeys, Latency> latencyByApi = new EnumMap<>(ApiKeys.class);
    for (ApiKeys api : ApiKeys.values()) {
      List<Long> counts = Arrays.stream(requests[api.id]).map(LongAdder::sum).toList();
      if (counts.stream().anyMatch(count -> count > 0)) {
        byApi.put(api, counts);
        latencyByApi.put(api, latency(api.id));
      }
    }
    Map<QuotaType, Throttled> throttled = new EnumMap<>(QuotaType.class);
    throttles.forEach((type, count) ->
        throttled.put(
            type,
            new Throttled(count.sum(), Objects.requireNonNull(throttleMs.get(type)).sum() / 1e3)));
    return new Snapshot(
        connectionsAccepted.sum(),
        connectionsClosed.sum(),
        connectionsRejected.sum(),
        bytesIn.sum(),
        bytesOut.sum(),
        malformed.sum(),
        bufferBytesUsed,
        Map.copyOf(byApi),
        Map.copyOf(latencyByApi),
        latency(FOLLOWER_FETCH),
        Map.copyOf(throttled),
        quotas);
  }

  /**
   * The metrics since startup. The values are not read atomically.
   *
   * @param connectionsAccepted the number of accepted connections, open or closed
   * @param connectionsClosed the number of accepted connections that have closed
   * @param connectionsRefused the number of connections rejected because of {@code
   *     max.connections.per.ip}
   * @param bytesIn the number of bytes received
   * @param bytesOut the number of bytes sent
   * @param malformed the number of connections closed because they sent invalid data
   * @param bufferBytesUsed the node's current request memory usage
   * @param requestsByVersion the number of started requests by API and version, omitting APIs
   *     without any
   * @param latencies the latencies of completed requests, from the loop round that read them to the
   *     response. They include the time that a Fetch waits for records.
   * @param followerFetches the latencies of the completed fetches of followers
   * @param throttled how often and for how long clients were throttled, by quota type
   * @param quotas the clients with the highest current quota utilization
   */
  public record Snapshot(
      long connectionsAccepted,
      long connectionsClosed,
      long connectionsRefused,
      long bytesIn,
      long bytesOut,
      long malformed,
      long bufferBytesUsed,
      Map<ApiKeys, List<Long>> requestsByVersion,
      Map<ApiKeys, Latency> latencies,
      Latency followerFetches,
      Map<QuotaType, Throttled> throttled,
      List<QuotaUtilization> quotas) {

    /** Returns the number of started requests by API, omitting APIs without any. */
    public Map<ApiKeys, Long> requests() {
      Map<ApiKeys, Long> totals = new EnumMap<>(ApiKeys.class);
      requestsByVersion.forEach((api, counts) -> totals.put(api, sum(counts)));
      return totals;
    }

    public long connectionsOpen() {
      return connectionsAccepted - connectionsClosed;
    }
  }

  /**
   * A latency histogram.
   *
   * @param counts the number of requests in each bucket of {@link #LATENCY_BOUNDS_SECONDS}, and in
   *     the overflow bucket
   * @param sumSeconds the sum of all latencies
   */
  public record Latency(List<Long> counts, double sumSeconds) {

    /** The histogram of an API without requests. */
    public static final Latency NONE =
        new Latency(Collections.nCopies(BOUNDS_NANOS.length + 1, 0L), 0);

    /** Returns the number of requests. */
    public long count() {
      return sum(counts);
    }
  }

  private static long sum(List<Long> counts) {
    return counts.stream().mapToLong(Long::longValue).sum();
  }

  /**
   * The throttling caused by one quota type.
   *
   * @param seconds the total throttle time
   */
  public record Throttled(long count, double seconds) {}
}
