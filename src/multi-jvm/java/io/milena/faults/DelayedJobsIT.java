package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;

import io.milena.InvariantViolation;
import io.milena.node.Await;
import io.milena.share.DeliveryHeaders;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.IntegerSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that a million delayed jobs in one partition survive the loss of its leader. */
@Tag(WHOLE_LIST)
@Timeout(900)
@Isolated
class DelayedJobsIT {

  @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.large(3, 768);

  private static final String TOPIC = "delayed";
  private static final int JOBS = 1_000_000;
  private static final long DELAY_MS = 60_000;
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(240);

  private final BitSet received = new BitSet();
  private final BitSet confirmed = new BitSet();
  private final List<String> violations = new ArrayList<>();
  private long deliveries;

  @Test
  void noJobIsEarlyOrLost() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    cluster.createTopic(TOPIC, 1, 1, Map.of());
    cluster.configureGroup(
        TOPIC, Map.of("share.delay.enable", "true", "share.auto.offset.reset", "earliest"));
    try (var producer =
            new KafkaProducer<>(
                cluster.access().with(Map.of("linger.ms", 50)),
                new IntegerSerializer(),
                new IntegerSerializer());
        var consumer =
            new KafkaShareConsumer<>(
                cluster.access().with(Map.of("group.id", TOPIC, "max.poll.records", 2_000)),
                new IntegerDeserializer(),
                new IntegerDeserializer())) {
      for (int job = 0; job < JOBS; job++) {
        var record = new ProducerRecord<Integer, Integer>(TOPIC, job);
        byte[] delay = Long.toString(delayMs(job)).getBytes(StandardCharsets.UTF_8);
        record.headers().add(DeliveryHeaders.DELIVER_AFTER_MS, delay);
        var _ = producer.send(record);
      }
      consumer.subscribe(List.of(TOPIC));
      // A job without a delay is delivered once the leader has read all others.
      producer.send(new ProducerRecord<>(TOPIC, JOBS)).get();
      consumeUntil(consumer, () -> received.get(JOBS), "the leader to read all jobs");

      int first = killLeader(cluster);
      long killedNanos = System.nanoTime();
      producer.send(new ProducerRecord<>(TOPIC, JOBS + 1)).get();
      consumeUntil(consumer, () -> received.get(JOBS + 1), "the new leader to read all jobs");
      Duration reload = Duration.ofNanos(System.nanoTime() - killedNanos);
      cluster.start(first);
      cluster.awaitHealed(TOPIC);
      cluster.awaitInternalTopicsHealed();

      consumeUntil(consumer, () -> deliveries >= JOBS / 3, "a third of the jobs");
      killLeader(cluster);
      consumeUntil(consumer, () -> received.cardinality() == JOBS + 2, "all jobs");
      FaultReport.add(
          "a million delayed jobs: kill -9 of the leader, twice",
          reload,
          JOBS,
          deliveries - JOBS - 2);
    }
  }

  /** Runs of jobs have different delays, so that they become due out of order. */
  private static long delayMs(int job) {
    return job < JOBS ? DELAY_MS + job / 100 % 10 * 1_000L : 0;
  }

  private static int killLeader(FaultCluster cluster) throws Exception {
    int leader = cluster.leader(new TopicPartition(TOPIC, 0));
    cluster.node(leader).kill();
    return leader;
  }

  private void consumeUntil(
      KafkaShareConsumer<Integer, Integer> consumer, Callable<Boolean> condition, String what) {
    Await.until(
        () -> {
          boolean hasJobs = true;
          while (hasJobs && !condition.call()) {
            hasJobs = consume(consumer);
          }
          return condition.call() || !violations.isEmpty();
        },
        what,
        TIMEOUT_NANOS);
    InvariantViolation.assertNone(TOPIC, violations);
  }

  /** Accepts the jobs of one poll, and returns whether there were any. */
  private boolean consume(KafkaShareConsumer<Integer, Integer> consumer) {
    ConsumerRecords<Integer, Integer> records = consumer.poll(Duration.ofSeconds(1));
    long nowMs = System.currentTimeMillis();
    for (ConsumerRecord<Integer, Integer> record : records) {
      int job = record.value();
      if (nowMs < record.timestamp() + delayMs(job)) {
        violations.add("Job %d was delivered early".formatted(job));
      } else if (confirmed.get(job)) {
        violations.add("Job %d was delivered after its acknowledgement".formatted(job));
      }
      received.set(job);
      deliveries++;
    }
    var results = consumer.commitSync().values();
    if (!results.isEmpty() && results.stream().allMatch(Optional<KafkaException>::isEmpty)) {
      records.forEach(record -> confirmed.set(record.value()));
    }
    return !records.isEmpty();
  }
}
