package io.milena.faults;

import static io.milena.faults.FaultCase.PARTITIONS;

import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.InvariantViolation;
import io.milena.faults.CopierProcess.Client;
import io.milena.faults.JobWorker.Protocol;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;

/**
 * The clients of {@link SoakIT}: an idempotent producer whose records are read by a consumer and by
 * a group of each protocol, a chain of transactions, and a share group. Their rates are low, so
 * that two cores suffice for them and five nodes.
 */
final class SoakLoad implements AutoCloseable {

  private static final LoadRate RATE = new LoadRate(400, 100);
  private static final Duration TRANSACTION_PAUSE = Duration.ofMillis(100);

  /** The time for which a partition may acknowledge nothing, in addition to the recovery time. */
  private static final Duration OUTAGE = Duration.ofSeconds(15);

  /** A power failure resets no connection, so clients notice it only by these timeouts. */
  private static final Map<String, String> TIMEOUTS =
      Map.of(
          "request.timeout.ms", "3000",
          "socket.connection.setup.timeout.ms", "2000",
          "socket.connection.setup.timeout.max.ms", "2000");

  private final String name;
  private final FaultCluster cluster;
  private final List<AutoCloseable> started = new ArrayList<>();
  private final List<GroupReaders> groups = new ArrayList<>();
  private final List<CommittedOffsetsProbe> probes = new ArrayList<>();
  private FaultCase records;
  private ExactlyOnceCase transactions;
  private JobCase jobs;

  /**
   * @param name the name of the run in the report
   */
  SoakLoad(String name, FaultCluster cluster) {
    this.name = name;
    this.cluster = cluster;
  }

  /** Creates the topics, starts all clients, and waits until they make progress. */
  void start() throws Exception {
    records = track(FaultCase.begin(name, cluster, 1, RATE, timeoutsAnd("linger.ms", "100")));
    for (String protocol : List.of("classic", "consumer")) {
      String group = protocol + "-group";
      Map<String, String> settings = timeoutsAnd("group.protocol", protocol);
      groups.add(
          track(new GroupReaders(cluster.access(), group, records.topic(), PARTITIONS, settings)));
      probes.add(track(new CommittedOffsetsProbe(cluster.admin(), group)));
    }
    transactions =
        track(ExactlyOnceCase.begin(name, cluster, 2, List.of(Client.JAVA), TRANSACTION_PAUSE));
    jobs = track(new JobCase(name + ": share group", cluster));
    jobs.start(Protocol.SHARE);
    // Without frequent rolls, no segment would be sealed or compacted at these rates.
    for (String topic : allTopics()) {
      cluster.configure(ConfigResource.Type.TOPIC, topic, Map.of("segment.ms", "20000"));
    }
    awaitProgress();
  }

  private static Map<String, String> timeoutsAnd(String setting, String value) {
    Map<String, String> settings = new HashMap<>(TIMEOUTS);
    settings.put(setting, value);
    return settings;
  }

  private <T extends AutoCloseable> T track(T client) {
    started.add(client);
    return client;
  }

  /** Returns the topics that the clients write to. None of them is compacted. */
  List<String> topics() {
    return List.of(records.topic(), transactions.input(), transactions.output(), jobs.topic());
  }

  /** Returns the topics of the clients and of their coordinators. */
  List<String> allTopics() {
    List<String> topics = new ArrayList<>(topics());
    topics.add(Topic.GROUP_METADATA_TOPIC_NAME);
    topics.add(Topic.TRANSACTION_STATE_TOPIC_NAME);
    topics.add(Topic.SHARE_GROUP_STATE_TOPIC_NAME);
    return topics;
  }

  /** Returns the partitions of any of {@link #allTopics}, which all have the same number. */
  static List<TopicPartition> partitions(String topic) {
    return IntStream.range(0, PARTITIONS)
        .mapToObj(each -> new TopicPartition(topic, each))
        .toList();
  }

  /** Waits until every client has made progress in every partition. */
  void awaitProgress() throws Exception {
    records.awaitProgress();
    records.awaitReader();
    for (GroupReaders group : groups) {
      group.awaitProgress();
    }
    transactions.awaitProgress();
    jobs.awaitProgress();
  }

  /** Stops the clients, and verifies everything that they have written and read. */
  void finish() throws Exception {
    records.finish(OUTAGE);
    List<String> violations = new ArrayList<>();
    for (GroupReaders group : groups) {
      violations.addAll(group.violations(records.load()));
    }
    probes.forEach(probe -> violations.addAll(probe.violations()));
    InvariantViolation.assertNone(name, violations);
    transactions.finish();
    jobs.finish();
  }

  @Override
  public void close() throws Exception {
    for (AutoCloseable client : started.reversed()) {
      client.close();
    }
  }
}
