package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests a consumer group (KIP-848) with 300 members and 3,000 partitions in a rolling restart. Six
 * members are Java consumers, and the others are {@link ProtocolMembers}. Each member subscribes to
 * two topics, so the subscriptions differ but overlap.
 */
@Tag(WHOLE_LIST)
@Timeout(900)
@Isolated
class LargeGroupIT {

  @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.large(3, 512);

  private static final String GROUP = "large";
  private static final int MEMBERS = 300;
  private static final int CONSUMERS = 6;
  private static final int PROTOCOL_THREADS = 7;
  private static final int TOPICS = 30;
  private static final int PARTITIONS = 3_000;

  private final List<Thread> threads = new ArrayList<>();
  private final Map<TopicPartition, Integer> owners = new ConcurrentHashMap<>();
  private final AtomicInteger assignments = new AtomicInteger();
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();

  /** The number of records in each partition. */
  private volatile int rounds;

  private volatile boolean isStopped;

  @AfterEach
  void stop() throws InterruptedException {
    isStopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }

  @Test
  void rollingRestartCausesNoRebalance() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    for (String topic : topics()) {
      cluster.createTopic(topic, PARTITIONS / TOPICS);
    }
    startMembers(cluster);
    int epoch = cluster.stableGroup(GROUP, MEMBERS).groupEpoch().orElseThrow();
    await(() -> owners.size() == PARTITIONS, "an owner for each partition");
    runRound(cluster);
    int assignmentsBefore = assignments.get();

    Duration longest = Duration.ZERO;
    for (int node = 1; node <= cluster.size(); node++) {
      cluster.awaitInternalTopicsHealed();
      assertThat(cluster.node(node).terminate()).isIn(0, 143);
      Duration round = runRound(cluster);
      longest = round.compareTo(longest) > 0 ? round : longest;
      cluster.start(node);
      for (String topic : topics()) {
        cluster.awaitHealed(topic);
      }
    }
    runRound(cluster);

    assertThat(cluster.stableGroup(GROUP, MEMBERS).groupEpoch()).contains(epoch);
    assertThat(assignments).as("assigned partitions").hasValue(assignmentsBefore);
    FaultReport.add(
        "300 members, rolling restart: a record and a commit in each of 3,000 partitions",
        longest,
        (long) rounds * PARTITIONS,
        0);
  }

  private static String topic(int index) {
    return "large-" + index % TOPICS;
  }

  private static List<String> topics() {
    return IntStream.range(0, TOPICS).mapToObj(LargeGroupIT::topic).toList();
  }

  private static List<String> subscription(int member) {
    return List.of(topic(member), topic(member + 1));
  }

  /** Writes a record to every partition, waits for its commit, and returns how long that took. */
  private Duration runRound(FaultCluster cluster) throws Exception {
    long startNanos = System.nanoTime();
    if (rounds > 0) {
      assertThat(committed(cluster)).as("the commits of the last round").isEqualTo(PARTITIONS);
    }
    List<Future<RecordMetadata>> results = new ArrayList<>();
    try (var producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of("batch.size", 128, "linger.ms", 200)),
            new IntegerSerializer(),
            new IntegerSerializer())) {
      for (int i = 0; i < PARTITIONS; i++) {
        results.add(producer.send(new ProducerRecord<>(topic(i), i / TOPICS, null, rounds)));
      }
    }
    for (Future<RecordMetadata> result : results) {
      assertThat(result.get().offset()).isEqualTo(rounds);
    }
    rounds++;
    await(() -> committed(cluster) == PARTITIONS, "the commits of round " + rounds);
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Returns the number of partitions whose latest record is committed. */
  private long committed(FaultCluster cluster) throws Exception {
    return cluster.committedOffsets(GROUP).values().stream()
        .filter(offset -> offset == rounds)
        .count();
  }

  /** Polls slowly, because each check covers all partitions. */
  private void await(Callable<Boolean> condition, String description) {
    Await.await(description)
        .pollInterval(Duration.ofMillis(250))
        .atMost(Duration.ofMinutes(3))
        .until(() -> !violations.isEmpty() || condition.call());
    InvariantViolation.assertNone(GROUP, List.copyOf(violations));
  }

  private void startMembers(FaultCluster cluster) throws Exception {
    Map<Uuid, String> names = new HashMap<>();
    cluster
        .admin()
        .describeTopics(topics())
        .allTopicNames()
        .get(60, TimeUnit.SECONDS)
        .forEach((name, topic) -> names.put(topic.topicId(), name));
    for (int member = 0; member < CONSUMERS; member++) {
      int id = member;
      start("consumer-" + id, () -> consume(cluster, id));
    }
    for (int thread = 0; thread < PROTOCOL_THREADS; thread++) {
      ProtocolMembers members = new ProtocolMembers(cluster.access(), GROUP, names);
      for (int id = CONSUMERS + thread; id < MEMBERS; id += PROTOCOL_THREADS) {
        members.add(subscription(id), new Ownership(id));
      }
      start("protocol-members-" + thread, () -> poll(members));
    }
  }

  private void start(String name, Executable member) {
    threads.add(
        Thread.ofPlatform()
            .name(name)
            .start(() -> {
              try {
                member.execute();
              } catch (Throwable failure) {
                violations.add(name + " failed: " + failure);
              }
            }));
  }

  private void poll(ProtocolMembers members) throws InterruptedException {
    try (members) {
      while (!isStopped) {
        members.poll(rounds);
      }
    }
  }

  private void consume(FaultCluster cluster, int id) {
    Map<String, Object> settings = cluster.access().with(Map.of("group.id", GROUP));
    settings.put("group.protocol", "consumer");
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", false);
    var consumer =
        new KafkaConsumer<>(settings, new IntegerDeserializer(), new IntegerDeserializer());
    Map<TopicPartition, Integer> counts = new HashMap<>();
    try {
      consumer.subscribe(subscription(id), new Ownership(id));
      while (!isStopped) {
        ConsumerRecords<Integer, Integer> records = consumer.poll(Duration.ofMillis(500));
        for (var record : records) {
          var partition = new TopicPartition(record.topic(), record.partition());
          assertThat(record.value())
              .as("the next record of %s", partition)
              .isEqualTo(counts.merge(partition, 1, Integer::sum) - 1);
        }
        if (!records.isEmpty()) {
          consumer.commitSync(records.nextOffsets());
        }
      }
    } finally {
      consumer.close(CloseOptions.timeout(Duration.ZERO));
    }
  }

  /** Checks that no partition has two owners. */
  private final class Ownership implements ConsumerRebalanceListener {
    private final int id;

    Ownership(int id) {
      this.id = id;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
      assignments.addAndGet(partitions.size());
      for (TopicPartition partition : partitions) {
        Integer other = owners.put(partition, id);
        if (other != null) {
          violations.add("Members %d and %d both own %s".formatted(other, id, partition));
        }
      }
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
      partitions.forEach(partition -> owners.remove(partition, id));
    }
  }
}
