package io.milena.faults;

import io.milena.InvariantViolation;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * A chain of transactional clients that runs during faults: one writes transactions, two copy the
 * committed records to another topic, and one reads both topics.
 */
final class ExactlyOnceCase implements AutoCloseable {

  private static final int PARTITIONS = 4;
  private static final int WARM_UP_TRANSACTIONS = 50;
  private static final AtomicInteger COUNT = new AtomicInteger();

  private final String name;
  private final FaultCluster cluster;
  private final String input = "input-" + COUNT.incrementAndGet();
  private final String output = input + "-copied";
  private final TransactionalFeed feed;
  private final List<CopierProcess> copiers = new ArrayList<>();
  private final CommittedReader reader;

  private ExactlyOnceCase(
      String name,
      FaultCluster cluster,
      int leader,
      List<CopierProcess.Client> clients,
      Duration pause)
      throws Exception {
    this.name = name;
    this.cluster = cluster;
    cluster.createTopic(input, PARTITIONS, leader, Map.of());
    cluster.createTopic(output, PARTITIONS, leader, Map.of());
    for (int i = 1; i <= clients.size(); i++) {
      copiers.add(
          new CopierProcess(
              clients.get(i - 1),
              cluster.access(),
              input,
              output,
              "copier-" + i,
              FaultReport.DIRECTORY.resolve(input + "-copier-" + i + ".txt")));
    }
    feed = new TransactionalFeed(cluster.access(), input, PARTITIONS, pause);
    reader =
        new CommittedReader(
            cluster.access(), Stream.concat(partitions(input), partitions(output)).toList());
  }

  /**
   * Starts the clients and waits for the first copied records.
   *
   * @param name the name of the fault in the report
   * @param leader the node that leads both topics
   * @param clients the copying clients, one process each
   */
  static ExactlyOnceCase begin(
      String name, FaultCluster cluster, int leader, List<CopierProcess.Client> clients)
      throws Exception {
    return begin(name, cluster, leader, clients, Duration.ofMillis(10));
  }

  /** Starts the clients with the given pause between two transactions of the input. */
  static ExactlyOnceCase begin(
      String name,
      FaultCluster cluster,
      int leader,
      List<CopierProcess.Client> clients,
      Duration pause)
      throws Exception {
    ExactlyOnceCase started = new ExactlyOnceCase(name, cluster, leader, clients, pause);
    try {
      started.feed.awaitAnother(WARM_UP_TRANSACTIONS);
      started.awaitProgress();
      started.feed.measureGaps();
      return started;
    } catch (AssertionError failure) {
      started.close();
      throw failure;
    }
  }

  private static Stream<TopicPartition> partitions(String topic) {
    return IntStream.range(0, PARTITIONS).mapToObj(each -> new TopicPartition(topic, each));
  }

  String input() {
    return input;
  }

  String output() {
    return output;
  }

  CopierProcess copier(int index) {
    return copiers.get(index);
  }

  /** Returns the transaction coordinator of the producer that writes the input. */
  int coordinator() throws Exception {
    String transactionalId = "feed-of-" + input;
    return cluster
        .admin()
        .describeTransactions(List.of(transactionalId))
        .description(transactionalId)
        .get(20, TimeUnit.SECONDS)
        .coordinatorId();
  }

  /** Waits until all copiers have joined their streams group, and returns its coordinator. */
  int streamsGroupCoordinator() throws Exception {
    return cluster.coordinatorOfStableStreamsGroup("streams-of-" + input, copiers.size());
  }

  /** Waits until more transactions are committed and copied in every partition. */
  void awaitProgress() throws Exception {
    feed.awaitAnother(10);
    for (TopicPartition each : partitions(output).toList()) {
      int before = reader.values(each).size();
      Await.until(() -> reader.values(each).size() > before, "further copies in " + each);
    }
  }

  /**
   * Stops writing and waits for the last copies. Verifies that committed transactions are complete,
   * in order and copied exactly once, and that no transaction is left open.
   */
  void finish() throws Exception {
    awaitProgress();
    feed.close();
    awaitReadToEnd(input);
    Await.until(
        () -> partitions(output).allMatch(each -> reader.values(each).size() >= read(each).size()),
        "all committed records are copied");
    for (CopierProcess copier : copiers) {
      copier.close();
    }
    awaitReadToEnd(output);
    cluster.awaitNothingOpen(Topic.GROUP_METADATA_TOPIC_NAME);
    reader.close();
    List<String> violations = new ArrayList<>(reader.violations());
    for (TopicPartition each : partitions(output).toList()) {
      violations.addAll(feed.violations(input + "-" + each.partition(), read(each)));
      if (!reader.values(each).equals(read(each))) {
        violations.add(
            each + ": " + TransactionalFeed.firstDifference(read(each), reader.values(each)));
      }
    }
    InvariantViolation.assertNone(name, violations);
    FaultReport.add(
        name + ": transactions", feed.longestGap(), feed.committedCount(), feed.restarts());
  }

  /** Returns the input values that should have been copied to the given partition. */
  private List<String> read(TopicPartition copy) {
    return reader.values(new TopicPartition(input, copy.partition()));
  }

  private void awaitReadToEnd(String topic) throws Exception {
    Map<TopicPartition, Long> ends = cluster.awaitNothingOpen(topic);
    Await.until(
        () -> ends.entrySet().stream().allMatch(end -> reader.isAt(end.getKey(), end.getValue())),
        "all of " + topic + " was read");
  }

  @Override
  public void close() throws InterruptedException {
    feed.close();
    for (CopierProcess copier : copiers) {
      copier.close();
    }
    reader.close();
  }
}
