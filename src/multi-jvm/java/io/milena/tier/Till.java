package io.milena.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.node.Await;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Writes numbered transactions until it is closed, and aborts every fifth. Each writes to all
 * partitions of a tiered, an ordinary and a compacted topic, and commits offsets just after its own
 * orders for the group with the till's name. Their metadata is its number.
 */
final class Till implements AutoCloseable {
  static final String ORDERS = "shop-orders";
  static final String AUDIT = "shop-audit";
  static final String TOTALS = "shop-totals";
  static final List<String> TOPICS = List.of(ORDERS, AUDIT, TOTALS);
  static final int PARTITIONS = 3;

  private static final String PADDING = "x".repeat(20_000);

  /** A record with everything that a restore must preserve. Its key is the name of its till. */
  record Written(
      TopicPartition partition, long offset, long timestamp, String till, int valueHash) {}

  private final String name;
  private final ClientAccess access;
  private final NavigableMap<Integer, List<Written>> committed = new ConcurrentSkipListMap<>();
  private final CompletableFuture<Void> writing;
  private volatile boolean isClosed;

  Till(String name, ClientAccess access) {
    this.name = name;
    this.access = access;
    writing = CompletableFuture.runAsync(this::run, Thread.ofPlatform().daemon().name(name)::start);
  }

  private void run() {
    Map<String, Object> settings =
        access.with(
            Map.of(
                "transactional.id",
                name,
                "group.id",
                name,
                "transaction.timeout.ms",
                300_000,
                "max.block.ms",
                120_000,
                "linger.ms",
                100));
    try (var producer =
            new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        var consumer =
            new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      producer.initTransactions();
      for (int number = 1; !isClosed; number++) {
        producer.beginTransaction();
        List<Written> records = send(producer, number);
        producer.sendOffsetsToTransaction(offsets(number, records), consumer.groupMetadata());
        if (number % 5 == 0) {
          producer.abortTransaction();
        } else {
          producer.commitTransaction();
          committed.put(number, records);
        }
      }
    } catch (InterruptedException | ExecutionException failure) {
      throw new CompletionException(failure);
    }
  }

  private List<Written> send(KafkaProducer<String, String> producer, int number)
      throws InterruptedException, ExecutionException {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (String topic : TOPICS) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        sent.add(producer.send(new ProducerRecord<>(topic, partition, name, value(topic, number))));
      }
    }
    List<Written> records = new ArrayList<>();
    for (Future<RecordMetadata> future : sent) {
      RecordMetadata at = future.get();
      records.add(
          new Written(
              new TopicPartition(at.topic(), at.partition()),
              at.offset(),
              at.timestamp(),
              name,
              value(at.topic(), number).hashCode()));
    }
    return records;
  }

  private static String value(String topic, int number) {
    return number + (topic.equals(ORDERS) ? PADDING : "");
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(int number, List<Written> records) {
    return records.stream()
        .filter(record -> record.partition().topic().equals(ORDERS))
        .collect(
            Collectors.toMap(
                Written::partition,
                record -> new OffsetAndMetadata(record.offset() + 1, Integer.toString(number))));
  }

  String name() {
    return name;
  }

  int lastCommitted() {
    return committed.lastKey();
  }

  /** Waits until several more transactions have been committed. */
  void awaitProgress() {
    int count = committed.size() + 5;
    Await.until(
        () -> writing.isDone() || committed.size() >= count,
        name + " commits",
        TimeUnit.MINUTES.toNanos(3));
    assertThat(writing).isNotDone();
  }

  /**
   * Checks that a cluster has exactly the committed transactions up to the one that the group's
   * offsets name, and returns its number.
   *
   * @param records the committed records of all tills
   */
  int verify(List<Written> records, Map<TopicPartition, OffsetAndMetadata> offsets) {
    assertThat(offsets).hasSize(PARTITIONS);
    int last = Integer.parseInt(offsets.values().iterator().next().metadata());
    assertThat(committed.keySet()).contains(last);
    assertThat(offsets).isEqualTo(offsets(last, committed.get(last)));

    Set<Written> missing = new HashSet<>();
    committed.headMap(last, true).values().forEach(missing::addAll);
    assertThat(
            records.stream()
                .filter(record -> record.till().equals(name) && !missing.remove(record))
                .toList())
        .as("unexpected records")
        .isEmpty();
    // Compaction may remove all totals but the last.
    missing.removeIf(record ->
        record.partition().topic().equals(TOTALS) && !committed.get(last).contains(record));
    assertThat(missing).as("missing records up to transaction %d", last).isEmpty();
    return last;
  }

  @Override
  public void close() {
    isClosed = true;
    writing.join();
  }
}
