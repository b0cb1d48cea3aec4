package io.milena.faults;

import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;

/**
 * Four clients that write records, run transactions, commit offsets and acknowledge jobs. They keep
 * running while nodes fail, and compare what the cluster has acknowledged with what it has later.
 */
final class AcknowledgedLoad implements AutoCloseable {

  private static final String RECORDS = "records";
  private static final String TRANSACTIONS = "transactions";
  private static final int PARTITIONS = 3;
  private static final int RECORDS_PER_BURST = 6;

  /** The commits rotate among groups, so that the next one does not hide the loss of the last. */
  private static final int GROUPS = 20;

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(180);

  private record Position(int partition, long offset) {}

  private final FaultCluster cluster;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> clients = new ArrayList<>();
  private final List<String> violations = new CopyOnWriteArrayList<>();
  private final Map<Position, Integer> records = new ConcurrentHashMap<>();
  private final Set<Integer> transactions = ConcurrentHashMap.newKeySet();
  private final AtomicInteger commits = new AtomicInteger();
  private final Set<Integer> deliveredJobs = ConcurrentHashMap.newKeySet();
  private final Set<Integer> acknowledgedJobs = ConcurrentHashMap.newKeySet();
  private volatile boolean isWriting = true;
  private volatile boolean isWorking = true;

  /** Creates the topics without a replication factor, and starts the clients. */
  AcknowledgedLoad(FaultCluster cluster) throws Exception {
    this.cluster = cluster;
    for (String topic : List.of(RECORDS, TRANSACTIONS)) {
      cluster.create(new NewTopic(topic, Optional.of(PARTITIONS), Optional.empty()));
      cluster.awaitHealed(topic);
    }
    // This only makes the worker begin with the first record.
    cluster.configureGroup("workers", Map.of("share.auto.offset.reset", "earliest"));
    clients.add(threads.submit(this::writeRecords));
    clients.add(threads.submit(this::runTransactions));
    clients.add(threads.submit(this::commitOffsets));
    clients.add(threads.submit(this::work));
  }

  /** Waits until each client has received a number of further acknowledgements. */
  void awaitProgress(int count) {
    List<Integer> before = counts();
    Await.until(
        () -> {
          for (Future<?> client : clients) {
            if (client.isDone()) {
              client.get();
            }
          }
          return IntStream.range(0, before.size())
              .allMatch(i -> counts().get(i) >= before.get(i) + count);
        },
        "all clients make progress after " + this,
        TIMEOUT_NANOS);
  }

  private List<Integer> counts() {
    return List.of(records.size(), transactions.size(), commits.get(), acknowledgedJobs.size());
  }

  private Map<String, Object> settings(Map<String, String> own) {
    Map<String, Object> settings = cluster.access().with(own);
    settings.put("reconnect.backoff.max.ms", "200");
    settings.put("retry.backoff.max.ms", "200");
    return settings;
  }

  private KafkaProducer<Integer, Integer> producer(Map<String, String> own) {
    return new KafkaProducer<>(settings(own), new IntegerSerializer(), new IntegerSerializer());
  }

  private Void writeRecords() throws Exception {
    try (var producer = producer(Map.of("delivery.timeout.ms", "300000"))) {
      for (int first = 0; isWriting; first += RECORDS_PER_BURST) {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int number = first; number < first + RECORDS_PER_BURST; number++) {
          sent.add(producer.send(new ProducerRecord<>(RECORDS, number % PARTITIONS, null, number)));
        }
        for (int i = 0; i < sent.size(); i++) {
          RecordMetadata stored = sent.get(i).get();
          if (records.put(new Position(stored.partition(), stored.offset()), first + i) != null) {
            violations.add(stored + " was acknowledged twice");
          }
        }
      }
    }
    return null;
  }

  /** Every fifth transaction is aborted, and writes a negative number. */
  private void runTransactions() {
    int number = 0;
    while (isWriting) {
      var producer = producer(Map.of("transactional.id", TRANSACTIONS));
      try {
        producer.initTransactions();
        while (isWriting) {
          int value = ++number % 5 == 0 ? -number : number;
          producer.beginTransaction();
          for (int partition = 0; partition < PARTITIONS; partition++) {
            producer.send(new ProducerRecord<>(TRANSACTIONS, partition, null, value));
          }
          producer.flush();
          if (value < 0) {
            producer.abortTransaction();
          } else {
            producer.commitTransaction();
            transactions.add(value);
          }
        }
      } catch (KafkaException unknownOutcome) {
        System.out.println("Transaction " + number + " has failed: " + unknownOutcome);
      } finally {
        producer.close(Duration.ZERO);
      }
    }
  }

  private Void commitOffsets() throws Exception {
    TopicPartition partition = new TopicPartition(RECORDS, 0);
    Map<String, Long> acknowledged = new HashMap<>();
    for (long offset = 1; isWriting; offset++) {
      String group = "group-" + offset % GROUPS;
      long stored = cluster.committedOffsets(group).getOrDefault(partition, 0L);
      if (stored < acknowledged.getOrDefault(group, 0L)) {
        violations.add("%s fell from %d to %d".formatted(group, acknowledged.get(group), stored));
      }
      try {
        var commit = Map.of(partition, new OffsetAndMetadata(offset));
        cluster.admin().alterConsumerGroupOffsets(group, commit).all().get();
        acknowledged.put(group, offset);
        commits.incrementAndGet();
      } catch (ExecutionException unknownOutcome) {
        System.out.println("A commit of " + group + " has failed: " + unknownOutcome);
      }
    }
    return null;
  }

  private void work() {
    var settings = Map.of("group.id", "workers", "share.acknowledgement.mode", "explicit");
    try (var worker =
        new KafkaShareConsumer<>(
            settings(settings), new IntegerDeserializer(), new IntegerDeserializer())) {
      worker.subscribe(List.of(RECORDS));
      while (isWorking) {
        List<ConsumerRecord<Integer, Integer>> jobs = new ArrayList<>();
        worker.poll(Duration.ofMillis(100)).forEach(jobs::add);
        for (ConsumerRecord<Integer, Integer> job : jobs) {
          deliveredJobs.add(job.value());
          if (acknowledgedJobs.contains(job.value())) {
            violations.add("Job " + job.value() + " was delivered after its acknowledgement");
          }
          worker.acknowledge(job);
        }
        worker
            .commitSync()
            .forEach((partition, failure) ->
                jobs.stream()
                    .filter(job -> failure.isEmpty() && job.partition() == partition.partition())
                    .forEach(job -> acknowledgedJobs.add(job.value())));
      }
    }
  }

  /** Stops the clients, reads the topics, and returns everything that was lost or repeated. */
  List<String> finish() throws Exception {
    isWriting = false;
    for (Future<?> writer : clients.subList(0, clients.size() - 1)) {
      writer.get(TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    }
    Map<Position, Integer> stored = new HashMap<>();
    read(RECORDS).forEach(it -> stored.put(new Position(it.partition(), it.offset()), it.value()));
    if (!stored.equals(records)) {
      violations.add(
          "The %d stored records are not the %d acknowledged ones"
              .formatted(stored.size(), records.size()));
    }
    checkTransactions(read(TRANSACTIONS));
    Await.until(
        () -> deliveredJobs.containsAll(stored.values()), "all jobs are delivered", TIMEOUT_NANOS);
    return violations;
  }

  private void checkTransactions(List<ConsumerRecord<Integer, Integer>> visible) {
    Set<List<Integer>> histories = new HashSet<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      int index = partition;
      List<Integer> numbers =
          visible.stream().filter(it -> it.partition() == index).map(it -> it.value()).toList();
      histories.add(numbers);
      if (!new HashSet<>(numbers).containsAll(transactions)) {
        violations.add("Partition " + partition + " lacks committed transactions");
      }
      if (!numbers.equals(numbers.stream().filter(it -> it > 0).sorted().distinct().toList())) {
        violations.add("Partition " + partition + " shows aborted or repeated transactions");
      }
    }
    if (histories.size() > 1) {
      violations.add("A transaction is committed in only some of its partitions");
    }
  }

  private List<ConsumerRecord<Integer, Integer>> read(String topic) throws Exception {
    Map<TopicPartition, Long> ends = cluster.awaitNothingOpen(topic);
    List<ConsumerRecord<Integer, Integer>> found = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(
            settings(Map.of("isolation.level", "read_committed")),
            new IntegerDeserializer(),
            new IntegerDeserializer())) {
      consumer.assign(ends.keySet());
      ends.keySet().forEach(partition -> consumer.seek(partition, 0));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(50)).forEach(found::add);
            return ends.keySet().stream().allMatch(it -> consumer.position(it) >= ends.get(it));
          },
          "the consumer reaches the end of " + topic,
          TIMEOUT_NANOS);
    }
    return found;
  }

  @Override
  public String toString() {
    return "%d records, %d transactions, %d offset commits and %d jobs"
        .formatted(counts().toArray());
  }

  @Override
  public void close() {
    isWriting = false;
    isWorking = false;
    threads.shutdownNow();
  }
}
