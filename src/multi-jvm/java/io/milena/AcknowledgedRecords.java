package io.milena;

import io.milena.node.Await;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A load generator that numbers its records and remembers the partition and offset at which each
 * was acknowledged. It can verify that all of them are read back exactly once, in order, at those
 * offsets.
 */
public final class AcknowledgedRecords implements AutoCloseable {

  /**
   * The rate and record size of the load.
   *
   * @param recordsPerSecond the total rate over all partitions
   * @param padding the number of characters that a record has in addition to its number
   */
  public record LoadRate(int recordsPerSecond, int padding) {}

  private static final LoadRate FAST = new LoadRate(50_000, 0);

  private static final Duration TIMEOUT = Duration.ofSeconds(240);

  private final ClientAccess access;
  private final String topic;
  private final int partitions;
  private final LoadRate pace;
  private final String padding;
  private final KafkaProducer<String, String> producer;
  private final Thread thread;
  private final AtomicBoolean stopped = new AtomicBoolean();
  private final AtomicLong acknowledgedCount = new AtomicLong();
  private final List<Exception> failures = Collections.synchronizedList(new ArrayList<>());
  private final List<Acknowledged> acknowledged = new ArrayList<>();

  /** The acknowledged records of one partition. Guarded by its own monitor. */
  private static final class Acknowledged {
    final TreeMap<Long, Long> numbers = new TreeMap<>();

    /** The numbers of records that were acknowledged without an offset after a retry. */
    final Set<Long> somewhere = new HashSet<>();

    final List<String> violations = new ArrayList<>();
    long lastNanos = System.nanoTime();
    long longestGapNanos;

    /**
     * Records an acknowledgement. Acknowledgements may arrive out of order during a leader change,
     * but their offsets must follow the order of the record numbers.
     *
     * @param offset the record's offset, or -1 if it is in the log at an unknown offset
     * @return the time since the previous acknowledgement
     */
    synchronized Duration add(long offset, long number) {
      if (offset < 0) {
        somewhere.add(number);
      } else {
        Map.Entry<Long, Long> before = numbers.floorEntry(offset);
        Map.Entry<Long, Long> after = numbers.higherEntry(offset);
        if ((before != null && before.getValue() >= number)
            || (after != null && after.getValue() <= number)) {
          violations.add(
              "acknowledged out of order: record %d at %d between %s and %s"
                  .formatted(number, offset, before, after));
        }
        numbers.put(offset, number);
      }
      long now = System.nanoTime();
      long gapNanos = now - lastNanos;
      longestGapNanos = Math.max(longestGapNanos, gapNanos);
      lastNanos = now;
      return Duration.ofNanos(gapNanos);
    }

    synchronized int count() {
      return numbers.size() + somewhere.size();
    }
  }

  public AcknowledgedRecords(
      ClientAccess access, String topic, int partitions, Map<String, String> settings) {
    this(access, topic, partitions, FAST, settings);
  }

  public AcknowledgedRecords(
      ClientAccess access,
      String topic,
      int partitions,
      LoadRate pace,
      Map<String, String> settings) {
    this.access = access;
    this.topic = topic;
    this.partitions = partitions;
    this.pace = pace;
    padding = "-" + "x".repeat(pace.padding());
    for (int i = 0; i < partitions; i++) {
      acknowledged.add(new Acknowledged());
    }
    Properties properties = new Properties();
    properties.putAll(access.settings());
    properties.put("acks", "all");
    properties.put("delivery.timeout.ms", "240000");
    properties.put("request.timeout.ms", "5000");
    properties.putAll(ClientAccess.SHORT_BACKOFFS);
    properties.put("max.block.ms", "60000");
    properties.putAll(settings);
    producer = new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer());
    thread = new Thread(this::produce, "load");
    thread.start();
  }

  private void produce() {
    try {
      sendUntilStopped();
    } catch (KafkaException failure) {
      if (!stopped.get()) {
        failures.add(failure);
      }
    }
  }

  private void sendUntilStopped() {
    long startedAt = System.nanoTime();
    long number = 0;
    while (!stopped.get()) {
      long current = number++;
      int partition = (int) (current % partitions);
      producer.send(
          new ProducerRecord<>(topic, partition, null, current + padding),
          (metadata, failure) -> {
            if (failure != null) {
              failures.add(failure);
              return;
            }
            Duration gap = acknowledged.get(partition).add(metadata.offset(), current);
            if (gap.toSeconds() > 0) { // The time helps to find the cause in the nodes' logs.
              System.out.printf(
                  "%s %s-%d had no acknowledgement for %d ms%n",
                  Instant.now(), topic, partition, gap.toMillis());
            }
            acknowledgedCount.incrementAndGet();
          });
      long ahead =
          startedAt + number * 1_000_000_000L / pace.recordsPerSecond() - System.nanoTime();
      if (ahead > 1_000_000) {
        LockSupport.parkNanos(ahead);
      }
    }
    producer.flush();
  }

  /** Returns the number of the generated record with the given value. */
  public static long numberOf(String value) {
    return Long.parseLong(value.substring(0, value.indexOf('-')));
  }

  public long acknowledgedCount() {
    return acknowledgedCount.get();
  }

  /** Waits until {@code count} more records have been acknowledged. */
  public void awaitAnother(long count) {
    long target = acknowledgedCount.get() + count;
    awaitAcknowledged("all partitions", acknowledgedCount::get, target);
  }

  /** Waits until {@code count} more records have been acknowledged in each partition. */
  public void awaitAnotherInEach(long count) {
    List<Long> targets = new ArrayList<>();
    for (int partition = 0; partition < partitions; partition++) {
      targets.add(acknowledged.get(partition).count() + count);
    }
    for (int partition = 0; partition < partitions; partition++) {
      awaitAcknowledged(
          "partition " + partition, acknowledged.get(partition)::count, targets.get(partition));
    }
  }

  private void awaitAcknowledged(String scope, LongSupplier count, long target) {
    try {
      Await.await(scope)
          .pollInterval(Duration.ofMillis(1))
          .atMost(TIMEOUT)
          .until(() -> count.getAsLong() >= target);
    } catch (ConditionTimeoutException timeout) {
      throw new AssertionError(
          "%s: only %d of %d records acknowledged in time; failures: %s; partitions: %s"
              .formatted(
                  scope,
                  count.getAsLong(),
                  target,
                  failures.stream().limit(3).toList(),
                  describePartitions()),
          timeout);
    }
  }

  /** Returns the leaders and ISRs that a new client sees, which may differ from the producer's. */
  private String describePartitions() {
    try (Admin admin = access.admin()) {
      return admin
          .describeTopics(List.of(topic))
          .allTopicNames()
          .toCompletionStage()
          .handle((topics, failure) -> String.valueOf(failure == null ? topics : failure))
          .toCompletableFuture()
          .join();
    }
  }

  /** Returns the numbers of the acknowledged records of a partition, by offset. */
  public Map<Long, Long> acknowledgedIn(int partition) {
    Acknowledged one = acknowledged.get(partition);
    synchronized (one) {
      return new TreeMap<>(one.numbers);
    }
  }

  /** Resets the longest gap. A gap that is in progress is measured from its start. */
  public void measureGaps() {
    for (Acknowledged partition : acknowledged) {
      synchronized (partition) {
        partition.longestGapNanos = 0;
      }
    }
  }

  /** Returns the longest time between two acknowledgements in one partition. */
  public Duration longestGap() {
    long longest = 0;
    for (Acknowledged partition : acknowledged) {
      synchronized (partition) {
        longest = Math.max(longest, partition.longestGapNanos);
      }
    }
    return Duration.ofNanos(longest);
  }

  /** Returns the number of the producer's internal retries, which the application does not see. */
  public long retries() {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("record-retry-total"))
        .filter(metric -> metric.metricName().group().equals("producer-metrics"))
        .mapToLong(metric -> (long) (double) metric.metricValue())
        .sum();
  }

  /** Stops producing and waits for the last acknowledgements. */
  @Override
  public void close() {
    stopped.set(true);
    try {
      thread.join();
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
    producer.close();
  }

  /** Stops without waiting for acknowledgements, for use after the test has failed. */
  public void abandon() {
    stopped.set(true);
    producer.close(Duration.ZERO);
  }

  /**
   * Reads the topic and asserts that no acknowledged record is lost, moved, duplicated or
   * reordered.
   */
  public void verify() {
    InvariantViolation.assertNone(topic, violations(List.of()));
  }

  /**
   * Reads the topic and compares it with the acknowledged records and with an earlier read.
   *
   * @param earlier the records that another reader has seen, by partition; may be empty
   * @return a description of each violation
   */
  public List<String> violations(List<SeenRecords> earlier) {
    List<String> violations = new ArrayList<>();
    synchronized (failures) {
      failures.stream().limit(5).forEach(failure -> violations.add("send failed: " + failure));
    }
    for (int partition = 0; partition < partitions; partition++) {
      SeenRecords seen = readAll(partition);
      violations.addAll(violationsIn(partition, seen));
      if (!earlier.isEmpty()) {
        SeenRecords before = earlier.get(partition);
        violations.addAll(before.violations(Map.of(), ""));
        violations.addAll(seen.violations(before.numbers(), "read before"));
      }
    }
    return violations;
  }

  /** Reads one partition, compares it with the acknowledged records and returns the violations. */
  public List<String> violationsIn(int partition) {
    return violationsIn(partition, readAll(partition));
  }

  private List<String> violationsIn(int partition, SeenRecords seen) {
    Acknowledged expected = acknowledged.get(partition);
    synchronized (expected) {
      List<String> violations = new ArrayList<>();
      violations.addAll(expected.violations.stream().limit(5).toList());
      violations.addAll(seen.violations(expected.numbers, "acknowledged"));
      Set<Long> missing = new HashSet<>(expected.somewhere);
      missing.removeAll(seen.numbers().values());
      if (!missing.isEmpty()) {
        violations.add("acknowledged and nowhere in partition " + partition + ": " + missing);
      }
      return violations;
    }
  }

  private SeenRecords readAll(int number) {
    TopicPartition partition = new TopicPartition(topic, number);
    SeenRecords records = new SeenRecords("final reader of " + partition);
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(
            access.with(Map.of()), new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      // The consumer's poll does the waiting.
      Await.await("the end of " + partition)
          .pollInterval(Duration.ZERO)
          .atMost(TIMEOUT)
          .until(() -> {
            for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(200))) {
              records.see(record.offset(), numberOf(record.value()));
            }
            return consumer.position(partition) >= end;
          });
    }
    return records;
  }
}
