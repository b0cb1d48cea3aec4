package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.AcknowledgedRecords;
import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.InvariantViolation;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.TopicPartition;

/**
 * A fault scenario under load. It runs an idempotent producer, a consumer and a high watermark
 * probe on a dedicated topic during the fault, and verifies the invariants afterwards.
 */
final class FaultCase implements AutoCloseable {

  static final int PARTITIONS = 4;

  /** The load with which Kafka's reference figures were measured. */
  static final LoadRate PACE = new LoadRate(1_000, 100);

  /** Fills segments of 1 MiB within seconds. */
  static final LoadRate SEGMENTS = new LoadRate(1_000, 1_000);

  /**
   * Short client timeouts. After a silent network partition, the Java producer waits for its
   * in-flight request and for connections to the unreachable node until these expire, whatever the
   * cluster does. The defaults of 30 s and 10 s would dominate the measurements.
   */
  static final Map<String, String> IMPATIENT =
      Map.of(
          "request.timeout.ms", "1000",
          "socket.connection.setup.timeout.ms", "500",
          "socket.connection.setup.timeout.max.ms", "500");

  /**
   * The outage allowed for node startup on a busy machine, when no node is serving in the meantime.
   */
  static final Duration STARTS = Duration.ofSeconds(60);

  /**
   * The maximum recovery time. Measured times are far lower, so a longer one counts as a failure.
   */
  private static final Duration RECOVERY_MAX = Duration.ofSeconds(15);

  private static final int WARM_UP_RECORDS = 500;
  private static final AtomicInteger COUNT = new AtomicInteger();

  private final String name;
  private final FaultCluster cluster;
  private final String topic = "fault-" + COUNT.incrementAndGet();
  private final AcknowledgedRecords load;
  private final ContinuousReader reader;
  private final HighWatermarkProbe probe;

  private FaultCase(
      String name, FaultCluster cluster, int leader, LoadRate pace, Map<String, String> producer)
      throws Exception {
    this.name = name;
    this.cluster = cluster;
    cluster.createTopic(topic, PARTITIONS, leader, Map.of("segment.bytes", "1048576"));
    Map<String, String> settings = new TreeMap<>(producer);
    settings.putIfAbsent("client.id", topic);
    load = new AcknowledgedRecords(cluster.access(), topic, PARTITIONS, pace, settings);
    reader = new ContinuousReader(cluster.access(), topic, PARTITIONS);
    probe = new HighWatermarkProbe(cluster.admin(), topic, PARTITIONS);
  }

  /**
   * Creates the topic, starts the load and waits for it to warm up. Gaps are measured from then on.
   *
   * @param name the name of the fault in the report
   * @param leader the node that leads all partitions
   */
  static FaultCase begin(
      String name, FaultCluster cluster, int leader, LoadRate pace, Map<String, String> producer)
      throws Exception {
    FaultCase started = new FaultCase(name, cluster, leader, pace, producer);
    try {
      started.load.awaitAnotherInEach(WARM_UP_RECORDS);
      started.load.measureGaps();
      return started;
    } catch (AssertionError failure) {
      started.close();
      throw failure;
    }
  }

  static FaultCase begin(String name, FaultCluster cluster, int leader) throws Exception {
    return begin(name, cluster, leader, PACE, Map.of());
  }

  AcknowledgedRecords load() {
    return load;
  }

  String topic() {
    return topic;
  }

  TopicPartition partition(int partition) {
    return new TopicPartition(topic, partition);
  }

  /** Waits until every partition makes progress. */
  void awaitProgress() {
    load.awaitAnotherInEach(100);
  }

  /** Waits until the consumer has read what is acknowledged now, and checks what it has read. */
  void awaitReader() {
    long count = load.acknowledgedCount();
    Await.until(
        () -> reader.count() >= count || !reader.violations().isEmpty(),
        "the reader has seen everything acknowledged");
    InvariantViolation.assertNone(name, reader.violations());
  }

  /** Reads the whole topic from the beginning with a new consumer. */
  void readAgain() throws Exception {
    long count = load.acknowledgedCount();
    try (ContinuousReader another = new ContinuousReader(cluster.access(), topic, PARTITIONS)) {
      Await.until(
          () -> another.count() >= count || !another.violations().isEmpty(),
          "a reader from the beginning has seen everything");
      InvariantViolation.assertNone(name, another.violations());
    }
  }

  /**
   * Stops the load and waits for the cluster to recover. Then compares the acknowledged records,
   * the records read during the fault, the records read now, and the replicas' files.
   */
  void finish() throws Exception {
    finish(Duration.ZERO);
  }

  /**
   * Like {@link #finish()}, for a fault during which no record can be acknowledged.
   *
   * @param outage the maximum duration of the outage
   */
  void finish(Duration outage) throws Exception {
    awaitProgress();
    load.close();
    Duration gap = load.longestGap();
    cluster.awaitHealed(topic);
    awaitReader();
    reader.close();
    probe.close();
    List<String> violations = load.violations(reader.seen());
    violations.addAll(probe.violations());
    violations.addAll(replicaDifferences());
    InvariantViolation.assertNone(name, violations);
    assertThat(gap).as("longest gap of %s", name).isLessThan(outage.plus(RECOVERY_MAX));
    FaultReport.add(name, gap, load);
  }

  private List<String> replicaDifferences() throws Exception {
    List<String> differences = new ArrayList<>();
    for (int i = 0; i < PARTITIONS; i++) {
      TopicPartition partition = partition(i);
      differences.addAll(cluster.replicaDifferences(partition, cluster.highWatermark(partition)));
    }
    return differences;
  }

  @Override
  public void close() throws InterruptedException {
    probe.close();
    reader.close();
    load.abandon();
  }
}
