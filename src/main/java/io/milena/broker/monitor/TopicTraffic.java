package io.milena.broker.monitor;

import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/**
 * The counters of client traffic by topic, which correspond to Kafka's BrokerTopicMetrics. They
 * never decrease: a topic keeps its counters until it is deleted, and they then remain part of the
 * node's totals. This class is thread-safe.
 */
public final class TopicTraffic {

  /**
   * A quantity that is counted for each topic. A request counts once for each of its partitions.
   */
  public enum Measure {
    RECORDS_IN,
    BYTES_IN,
    BYTES_OUT,
    /** The bytes of batches that were too large. */
    BYTES_REJECTED,
    PRODUCES,
    FAILED_PRODUCES,
    FETCHES,
    FAILED_FETCHES
  }

  /** The counters of one topic. */
  public static final class Counters {
    private final LongAdder[] adders = new LongAdder[Measure.values().length];

    private Counters() {
      Arrays.setAll(adders, _ -> new LongAdder());
    }

    public void add(Measure measure, long amount) {
      adder(measure).add(amount);
    }

    public long get(Measure measure) {
      return adder(measure).sum();
    }

    // An EnumMap would add type checks to every Produce and Fetch request.
    @SuppressWarnings("EnumOrdinal")
    private LongAdder adder(Measure measure) {
      return adders[measure.ordinal()];
    }
  }

  private final Map<String, Counters> byTopic = new ConcurrentHashMap<>();
  private final Counters ofDeletedTopics = new Counters();

  /**
   * Returns the counters of a topic. To bound their number, the topic must have a local replica.
   */
  public Counters of(String topic) {
    Counters counters = byTopic.get(topic);
    return counters != null ? counters : byTopic.computeIfAbsent(topic, _ -> new Counters());
  }

  /** Returns a live view of the counters of every topic that has had traffic. */
  public Map<String, Counters> byTopic() {
    return Collections.unmodifiableMap(byTopic);
  }

  /** Returns the sum over all topics since startup. */
  public synchronized long total(Measure measure) {
    long total = ofDeletedTopics.get(measure);
    for (Counters counters : byTopic.values()) {
      total += counters.get(measure);
    }
    return total;
  }

  /** Removes the counters of the topics that no longer exist. */
  public synchronized void retain(Predicate<String> exists) {
    byTopic.forEach((topic, counters) -> {
      if (!exists.test(topic)) {
        byTopic.remove(topic);
        for (Measure measure : Measure.values()) {
          ofDeletedTopics.add(measure, counters.get(measure));
        }
      }
    });
  }
}
