package io.milena.upgrade;

import io.milena.AcknowledgedRecords;
import io.milena.AcknowledgedRecords.LoadRate;
import io.milena.ClientAccess;
import io.milena.InvariantViolation;
import io.milena.clients.ForeignClient;
import io.milena.faults.ContinuousReader;
import io.milena.faults.GroupReaders;
import io.milena.faults.TransactionalLoad;
import io.milena.node.Await;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Uses the features of a secured cluster at once: idempotent producers, transactions, groups of
 * both protocols, a queue, a tiered topic, and a link to and from a peer cluster.
 */
final class MixedLoad {

  private static final int PARTITIONS = 3;
  private static final String ORDERS = "orders";
  private static final String TIERED = "history";
  private static final String MIRRORED = "from-peer";
  private static final String QUEUE = "workers";

  /**
   * The settings with which a consumer receives and commits records twice per second. A commit of
   * each single record would leave too little of two cores for a node that has restarted.
   */
  private static final Map<String, String> BATCHING =
      Map.of("fetch.min.bytes", "100000", "fetch.max.wait.ms", "500");

  private final ClientAccess cluster;
  private final ClientAccess peer;
  private final Admin admin;
  private final TransactionalLoad transactions;
  private final AcknowledgedRecords orders;
  private final AcknowledgedRecords tiered;
  private final AcknowledgedRecords peerRecords;
  private final List<GroupReaders> groups = new ArrayList<>();
  private final QueueWorker queue;

  /**
   * Creates the topics and the links, and starts the clients.
   *
   * @param credentials the administrator's client.properties
   * @param milena the command of the release that both clusters run
   */
  MixedLoad(String bootstrap, Path credentials, String peerBootstrap, Path milena)
      throws Exception {
    cluster = ClientAccess.administrator(bootstrap, credentials.getParent());
    peer = ClientAccess.open(peerBootstrap);
    admin = cluster.admin();
    createTopics();
    String link = milena + " link create %s -b %s --from %s --topics %s --%s-config " + credentials;
    run(link.formatted("in", bootstrap, peerBootstrap, MIRRORED, "command"));
    run(link.formatted("out", peerBootstrap, bootstrap, ORDERS, "source"));

    transactions = new TransactionalLoad(cluster, "payments");
    orders = produce(cluster, ORDERS, new LoadRate(100, 100));
    tiered = produce(cluster, TIERED, new LoadRate(60, 5_000));
    peerRecords = produce(peer, MIRRORED, new LoadRate(30, 100));
    for (String protocol : List.of("classic", "consumer")) {
      Map<String, String> settings = new HashMap<>(BATCHING);
      settings.put("group.protocol", protocol);
      groups.add(new GroupReaders(cluster, protocol, ORDERS, PARTITIONS, settings));
    }
    queue = new QueueWorker(cluster, QUEUE, ORDERS, BATCHING);
  }

  private static void run(String words) throws Exception {
    ForeignClient.run(words.split(" "));
  }

  private static AcknowledgedRecords produce(ClientAccess access, String topic, LoadRate rate) {
    return new AcknowledgedRecords(access, topic, PARTITIONS, rate, Map.of());
  }

  private void createTopics() throws Exception {
    Map<String, String> tiering =
        Map.of(
            "remote.storage.enable", "true",
            "segment.bytes", "1048576",
            "local.retention.ms", "1000");
    admin
        .createTopics(
            List.of(
                new NewTopic(ORDERS, PARTITIONS, (short) 3),
                new NewTopic(TIERED, PARTITIONS, (short) 3).configs(tiering)))
        .all()
        .get();
    var fromTheStart = new ConfigEntry("share.auto.offset.reset", "earliest");
    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.GROUP, QUEUE),
                List.of(new AlterConfigOp(fromTheStart, AlterConfigOp.OpType.SET))))
        .all()
        .get();
    try (Admin peerAdmin = peer.admin()) {
      peerAdmin.createTopics(List.of(new NewTopic(MIRRORED, PARTITIONS, (short) 1))).all().get();
    }
  }

  /**
   * Asserts that every client makes progress, that the tiered topic moves further records to the
   * bucket, and that all records so far can be read in their topics and in the mirrors.
   *
   * @return the longest time for which a partition has acknowledged no write since the last call
   */
  Duration verifyProgress() throws Exception {
    transactions.awaitCommits();
    for (GroupReaders group : groups) {
      group.awaitProgress();
      InvariantViolation.assertNone("a group", group.violations(orders));
    }
    for (int partition = 0; partition < PARTITIONS; partition++) {
      queue.awaitRecords(orders, partition);
    }
    awaitFurtherTiering();
    verifyRecords(tiered, cluster, TIERED);
    verifyRecords(orders, cluster, ORDERS);
    verifyRecords(orders, peer, ORDERS);
    verifyRecords(peerRecords, cluster, MIRRORED);

    Duration gap = Collections.max(List.of(orders.longestGap(), tiered.longestGap()));
    System.out.printf(
        "longest gaps: writes %s, commits of the groups %s%n",
        gap, groups.stream().map(GroupReaders::longestGap).toList());
    orders.measureGaps();
    tiered.measureGaps();
    groups.forEach(GroupReaders::measureGaps);
    return gap;
  }

  /** Waits until records that are produced from now on are only in the bucket. */
  private void awaitFurtherTiering() throws Exception {
    TopicPartition partition = new TopicPartition(TIERED, 0);
    long end = offset(partition, OffsetSpec.latest());
    Await.await("the local log of " + partition + " starts after offset " + end)
        .pollInterval(Duration.ofSeconds(1))
        .atMost(Duration.ofMinutes(2))
        .until(() -> offset(partition, OffsetSpec.earliestLocal()) > end);
  }

  private long offset(TopicPartition partition, OffsetSpec spec) throws Exception {
    return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get().offset();
  }

  /** Asserts that a topic has the records that were acknowledged so far, at the same offsets. */
  private static void verifyRecords(AcknowledgedRecords load, ClientAccess access, String topic)
      throws Exception {
    load.awaitAnotherInEach(1);
    try (Admin reader = access.admin()) {
      Await.until(() -> reader.listTopics().names().get().contains(topic), topic + " exists");
    }
    try (ContinuousReader reader = new ContinuousReader(access, topic, PARTITIONS)) {
      for (int partition = 0; partition < PARTITIONS; partition++) {
        Map<Long, Long> acknowledged = load.acknowledgedIn(partition);
        var seen = reader.seen().get(partition);
        Await.until(() -> seen.count() >= acknowledged.size(), "the records of " + topic);
        InvariantViolation.assertNone(topic, seen.violations(acknowledged, "acknowledged"));
      }
    }
  }

  /** Stops the producers, and asserts that no write has failed and that none is lost. */
  void finish() throws Exception {
    transactions.stopAndVerify();
    for (AcknowledgedRecords load : List.of(orders, tiered)) {
      load.close();
      load.verify();
    }
  }
}
