package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.faults.JobJournal.Event;
import io.milena.faults.JobJournal.Job;
import io.milena.faults.JobJournal.Type;
import io.milena.faults.JobWorker.Protocol;
import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.IntegerSerializer;

/** A producer of keyed jobs and a group of {@link JobWorker} processes that run during faults. */
final class JobCase implements AutoCloseable {

  static final int WORKERS = 3;

  private static final int PARTITIONS = 4;
  private static final int KEYS = 100;
  private static final long INTERVAL_MS = 500;

  /** The initial backlog of key 0, which exceeds what a share group queues in memory. */
  private static final int HOT_JOBS = 300;

  private static final AtomicInteger COUNT = new AtomicInteger();

  private final String name;
  private final FaultCluster cluster;
  private final String topic = "jobs-" + COUNT.incrementAndGet();
  private final JobJournal journal;
  private final List<ClientProcess> workers = new ArrayList<>();
  private final KafkaProducer<Integer, Integer> producer;
  private final ScheduledExecutorService feed = Executors.newSingleThreadScheduledExecutor();
  private final int[] positions = new int[KEYS];
  private final Set<Job> produced = ConcurrentHashMap.newKeySet();
  private final Queue<Exception> producerErrors = new ConcurrentLinkedQueue<>();

  /**
   * @param name the name of the fault in the report
   */
  JobCase(String name, FaultCluster cluster) throws IOException {
    this.name = name;
    this.cluster = cluster;
    journal = new JobJournal(Files.writeString(file("journal.txt"), ""));
    producer =
        new KafkaProducer<>(
            cluster
                .access()
                .with(
                    Map.of(
                        "request.timeout.ms",
                        "3000",
                        "socket.connection.setup.timeout.ms",
                        "2000")),
            new IntegerSerializer(),
            new IntegerSerializer());
  }

  private Path file(String suffix) {
    return FaultReport.DIRECTORY.resolve(topic + "-" + suffix);
  }

  /** Starts the clients, and waits until every worker has jobs. Node 1 leads the topic. */
  void start(Protocol protocol) throws Exception {
    cluster.createTopic(topic, PARTITIONS, 1, Map.of());
    // Locks outlast the test, so only the end of a session can release those of a paused worker.
    cluster.configureGroup(
        topic,
        Map.of(
            "share.order", "key",
            "share.auto.offset.reset", "earliest",
            "share.retry.backoff.ms", "0",
            "share.delivery.count.limit", "1000",
            "share.record.lock.duration.ms", "3600000",
            "share.session.timeout.ms", "10000",
            "consumer.session.timeout.ms", "10000"));
    String settings = cluster.access().write(file("client.properties")).toString();
    for (int i = 0; i < WORKERS; i++) {
      List<String> command =
          new ArrayList<>(
              ClientProcess.java(
                  FaultReport.DIRECTORY,
                  System.getProperty("java.class.path"),
                  JobWorker.class.getName()));
      command.addAll(
          List.of(settings, protocol.name(), topic, journal.file().toString(), "worker-" + i));
      workers.add(new ClientProcess(command, file("worker-" + i + ".txt")));
    }
    for (int i = 0; i < HOT_JOBS; i++) {
      produce(0);
    }
    var _ =
        feed.scheduleWithFixedDelay(this::produceForEachKey, 0, INTERVAL_MS, TimeUnit.MILLISECONDS);
    awaitEveryWorker();
  }

  private void produceForEachKey() {
    for (int key = 0; key < KEYS; key++) {
      produce(key);
    }
  }

  private void produce(int key) {
    Job job = new Job(key, positions[key]++);
    produced.add(job);
    var _ =
        producer.send(
            new ProducerRecord<>(topic, key % PARTITIONS, key, job.position()),
            (_, failure) -> {
              if (failure != null) {
                producerErrors.add(failure);
              }
            });
  }

  String topic() {
    return topic;
  }

  ClientProcess worker(int index) {
    return workers.get(index);
  }

  /** Waits until every key except the hot one has processed a job that was not yet produced. */
  void awaitProgress() {
    Map<Integer, Integer> next = new HashMap<>();
    produced.forEach(job -> next.merge(job.key(), job.position() + 1, Math::max));
    next.remove(0);
    List<Job> jobs =
        next.entrySet().stream().map(it -> new Job(it.getKey(), it.getValue())).toList();
    await(() -> journal.accepted().containsAll(jobs), "progress of every key");
  }

  /** Waits until every worker has completed another job. */
  void awaitEveryWorker() throws IOException {
    int before = journal.read().size();
    await(
        () ->
            journal.read().stream()
                    .skip(before)
                    .filter(event -> event.type() == Type.CONFIRMED)
                    .map(Event::worker)
                    .distinct()
                    .count()
                == WORKERS,
        "progress of every worker");
  }

  /** Stops producing, waits for every job, and checks the journal. */
  void finish() throws Exception {
    awaitEveryWorker();
    feed.close();
    producer.flush();
    assertThat(producerErrors).isEmpty();
    await(() -> journal.accepted().containsAll(produced), "every job");
    cluster.awaitHealed(topic);
    InvariantViolation.assertNone(name, journal.violations());
    List<Event> events = journal.read();
    long runs = events.stream().filter(event -> event.type() == Type.ACCEPTING).count();
    FaultReport.add(name, longestGap(events), produced.size(), runs - produced.size());
  }

  /** Polls slowly, because each check reads the whole journal. */
  private static void await(Callable<Boolean> condition, String description) {
    Await.await(description)
        .pollInterval(Duration.ofMillis(500))
        .atMost(Duration.ofMinutes(2))
        .until(condition);
  }

  /** Returns the longest time between two confirmations in one partition. */
  private static Duration longestGap(List<Event> events) {
    Map<Integer, Long> lastMs = new HashMap<>();
    long longestMs = 0;
    for (Event event : events) {
      if (event.type() == Type.CONFIRMED) {
        Long previousMs = lastMs.put(event.job().key() % PARTITIONS, event.timeMs());
        longestMs = Math.max(longestMs, previousMs == null ? 0 : event.timeMs() - previousMs);
      }
    }
    return Duration.ofMillis(longestMs);
  }

  @Override
  public void close() throws InterruptedException {
    feed.shutdownNow();
    producer.close(Duration.ZERO);
    for (ClientProcess worker : workers) {
      worker.close();
    }
  }
}
