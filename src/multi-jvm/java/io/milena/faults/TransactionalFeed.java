package io.milena.faults;

import io.milena.ClientAccess;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes numbered transactions while faults happen, each with the same records to every partition
 * of a topic: {@code NUMBER:0}, {@code NUMBER:1} and so on. One in {@value #ABORTED_EVERY} is
 * aborted.
 */
public final class TransactionalFeed implements AutoCloseable {

  private static final int RECORDS = 3;
  private static final int ABORTED_EVERY = 5;

  private final Map<String, Object> settings;
  private final String topic;
  private final int partitions;
  private final Duration pause;
  private final Set<Integer> committed = new ConcurrentSkipListSet<>();
  private final Set<Integer> aborted = new ConcurrentSkipListSet<>();
  private final Thread thread = new Thread(this::feed, "feed");
  private volatile boolean stopped;
  private volatile long longestGapNanos;
  private long lastEndNanos = System.nanoTime();
  private volatile int restarts;

  /**
   * @param pause the time between two transactions
   */
  public TransactionalFeed(ClientAccess access, String topic, int partitions, Duration pause) {
    this.pause = pause;
    this.topic = topic;
    this.partitions = partitions;
    settings =
        access.with(
            Map.of(
                "transactional.id", "feed-of-" + topic,
                "transaction.timeout.ms", "10000",
                "request.timeout.ms", "2000",
                "delivery.timeout.ms", "20000",
                "linger.ms", "0"));
    thread.start();
  }

  private void feed() {
    int number = 0;
    while (!stopped) {
      KafkaProducer<String, String> producer =
          new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
      try {
        producer.initTransactions();
        while (!stopped) {
          number++;
          write(producer, number);
          LockSupport.parkNanos(pause.toNanos());
        }
      } catch (KafkaException failure) {
        restarts++;
        System.out.println("restarting the feed after transaction " + number + ": " + failure);
      } finally {
        producer.close(Duration.ofSeconds(stopped ? 5 : 0));
      }
    }
  }

  private void write(KafkaProducer<String, String> producer, int number) {
    boolean toCommit = number % ABORTED_EVERY != 0;
    producer.beginTransaction();
    try {
      for (int record = 0; record < RECORDS; record++) {
        for (int partition = 0; partition < partitions; partition++) {
          producer.send(new ProducerRecord<>(topic, partition, null, number + ":" + record));
        }
      }
      if (toCommit) {
        Copier.commit(producer);
        committed.add(number);
      } else {
        producer.flush();
      }
    } catch (KafkaException failure) {
      System.out.println("the feed aborts transaction " + number + ": " + failure);
      toCommit = false;
    }
    if (!toCommit) {
      producer.abortTransaction(); // After a fatal error, this fails too.
      aborted.add(number);
    }
    long now = System.nanoTime();
    longestGapNanos = Math.max(longestGapNanos, now - lastEndNanos);
    lastEndNanos = now;
  }

  /** Resets the longest gap. */
  void measureGaps() {
    longestGapNanos = 0;
  }

  /** Returns the longest time between the ends of two transactions. */
  public Duration longestGap() {
    return Duration.ofNanos(longestGapNanos);
  }

  public int committedCount() {
    return committed.size();
  }

  /** Returns how often the producer was replaced after a fatal error. */
  int restarts() {
    return restarts;
  }

  /** Waits until {@code count} more transactions are committed. */
  void awaitAnother(int count) throws Exception {
    int until = committed.size() + count;
    Await.until(() -> committed.size() >= until, count + " further transactions are committed");
  }

  /**
   * Compares the values in a partition with those written. A transaction whose outcome the producer
   * never learned may be present, but only in full.
   */
  public List<String> violations(String location, List<String> values) {
    List<String> violations = new ArrayList<>();
    Set<Integer> seen = new TreeSet<>();
    values.forEach(value -> seen.add(Integer.parseInt(value.substring(0, value.indexOf(':')))));
    List<String> expected = new ArrayList<>();
    for (int number : seen) {
      for (int record = 0; record < RECORDS; record++) {
        expected.add(number + ":" + record);
      }
    }
    if (!values.equals(expected)) {
      violations.add(location + ": " + firstDifference(expected, values));
    }
    Set<Integer> lost = new TreeSet<>(committed);
    lost.removeAll(seen);
    if (!lost.isEmpty()) {
      violations.add(location + " lacks committed transactions " + lost);
    }
    Set<Integer> undead = new TreeSet<>(aborted);
    undead.retainAll(seen);
    if (!undead.isEmpty()) {
      violations.add(location + " has aborted transactions " + undead);
    }
    return violations;
  }

  /** Describes the first difference between two lists, with the elements that follow in each. */
  static String firstDifference(List<String> expected, List<String> values) {
    int at = 0;
    while (at < Math.min(expected.size(), values.size())
        && expected.get(at).equals(values.get(at))) {
      at++;
    }
    return "%d records instead of %d; from record %d on %s instead of %s"
        .formatted(
            values.size(),
            expected.size(),
            at,
            values.subList(at, Math.min(at + 10, values.size())),
            expected.subList(at, Math.min(at + 10, expected.size())));
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    thread.join();
  }
}
