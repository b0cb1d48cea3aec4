package io.milena.faults;

import io.milena.AcknowledgedRecords;
import io.milena.ClientAccess;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Three standard Kafka consumers in one group that read a topic during faults and commit after each
 * poll. Delivering a record twice without a rebalance in between is a violation.
 */
public final class GroupReaders implements AutoCloseable {

  static final int MEMBERS = 3;

  private final String group;
  private final List<Processed> processed = new ArrayList<>();
  private final List<String> violations = new ArrayList<>();
  private final List<Thread> members = new ArrayList<>();
  private volatile boolean stopped;

  /** The group's progress in one partition. Guarded by its own monitor. */
  private static final class Processed {
    /** The group's generation in which each record was processed last, by offset. */
    final Map<Long, Integer> generations = new HashMap<>();

    long commits;
    long lastNanos = System.nanoTime();
    long longestGapNanos;

    /** Returns whether the record was delivered twice in one generation. */
    synchronized boolean isRepeated(long offset, int generation) {
      Integer before = generations.put(offset, generation);
      return before != null && before == generation;
    }

    synchronized void committed() {
      long now = System.nanoTime();
      commits++;
      longestGapNanos = Math.max(longestGapNanos, now - lastNanos);
      lastNanos = now;
    }

    synchronized long commits() {
      return commits;
    }
  }

  /**
   * @param settings additional consumer settings
   */
  public GroupReaders(
      ClientAccess access,
      String group,
      String topic,
      int partitionCount,
      Map<String, String> settings) {
    this.group = group;
    for (int i = 0; i < partitionCount; i++) {
      processed.add(new Processed());
    }
    Properties properties = new Properties();
    properties.putAll(access.settings());
    properties.put("group.id", group);
    properties.put("auto.offset.reset", "earliest");
    properties.put("enable.auto.commit", "false");
    properties.putAll(ClientAccess.SHORT_BACKOFFS);
    properties.putAll(settings);
    for (int i = 1; i <= MEMBERS; i++) {
      Thread member = new Thread(() -> read(properties, topic), group + "-" + i);
      members.add(member);
      member.start();
    }
  }

  private void read(Properties properties, String topic) {
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (!stopped) {
        readOnce(consumer);
      }
    } catch (KafkaException failure) {
      violation("a member of %s stopped: %s".formatted(group, failure));
    }
  }

  private void readOnce(KafkaConsumer<String, String> consumer) {
    try {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
      if (records.isEmpty()) {
        return;
      }
      int generation = consumer.groupMetadata().generationId();
      for (ConsumerRecord<String, String> record : records) {
        if (processed.get(record.partition()).isRepeated(record.offset(), generation)) {
          violation(
              "%s: offset %d of partition %d twice in generation %d"
                  .formatted(group, record.offset(), record.partition(), generation));
        }
      }
      consumer.commitSync();
      for (TopicPartition partition : records.partitions()) {
        processed.get(partition.partition()).committed();
      }
    } catch (CommitFailedException | RebalanceInProgressException | RetriableException passing) {
      // Either another member receives the records again, or this one continues later.
    }
  }

  private void violation(String description) {
    synchronized (violations) {
      violations.add(description);
    }
  }

  /** Waits until the committed offset of each partition has advanced twice. */
  public void awaitProgress() throws Exception {
    List<Long> before = processed.stream().map(Processed::commits).toList();
    for (int i = 0; i < before.size(); i++) {
      Processed partition = processed.get(i);
      long target = before.get(i) + 2;
      Await.until(
          () -> partition.commits() >= target, "progress of " + group + " in partition " + i);
    }
  }

  /** Resets the longest gap. A gap that is in progress is measured from its start. */
  public void measureGaps() {
    for (Processed partition : processed) {
      synchronized (partition) {
        partition.longestGapNanos = 0;
      }
    }
  }

  /** Returns the longest time between two commits of one partition. */
  public Duration longestGap() {
    long longest = 0;
    for (Processed partition : processed) {
      synchronized (partition) {
        longest = Math.max(longest, partition.longestGapNanos);
      }
    }
    return Duration.ofNanos(longest);
  }

  /** Waits until all acknowledged records have been processed, and returns the violations. */
  public List<String> violations(AcknowledgedRecords load) throws Exception {
    for (int i = 0; i < processed.size(); i++) {
      Set<Long> acknowledged = new HashSet<>(load.acknowledgedIn(i).keySet());
      Processed partition = processed.get(i);
      Await.until(
          () -> {
            synchronized (partition) {
              return partition.generations.keySet().containsAll(acknowledged);
            }
          },
          group + " has processed everything acknowledged in partition " + i);
    }
    synchronized (violations) {
      return List.copyOf(violations);
    }
  }

  @Override
  public void close() throws InterruptedException {
    stopped = true;
    for (Thread member : members) {
      member.join();
    }
  }
}
