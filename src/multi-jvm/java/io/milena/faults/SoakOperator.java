package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.NodeProcesses;
import io.milena.broker.balance.BalanceApi;
import io.milena.cli.Commands;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.faults.SoakStep.Corruption;
import io.milena.faults.SoakStep.MoveFaults;
import io.milena.faults.SoakStep.Stop;
import io.milena.faults.SoakStep.Victim;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.balance.BalanceStatus.NodeStatus;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.storage.check.LogCheck;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.PartitionReassignment;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;

/** Performs the steps of {@link SoakIT} with the CLI, and verifies the state of the cluster. */
final class SoakOperator {
  /** The clients authenticate as admin, whose generated password a removal would change. */
  private static final String KEEP_PASSWORD = "milena.cluster.revoke-on-removal=false";

  /** Moves at this rate fall behind the load, so they are still in progress when a node fails. */
  private static final long SLOW_BYTES_PER_SECOND = 8 << 10;

  private static final long FAST_BYTES_PER_SECOND = 50 << 20;
  private static final int REPLICATION_FACTOR = 3;
  private static final int STATUS_TIMEOUT_MS = 30_000;

  private final FaultCluster cluster;
  private final SoakLoad load;
  private final Path clientProperties;
  private final PrivateClient client;

  /** Makes the choices that depend on the state of the cluster, such as the batches to corrupt. */
  private final SplittableRandom random;

  private boolean canBalance;

  SoakOperator(FaultCluster cluster, SoakLoad load, long seed) throws IOException {
    this.cluster = cluster;
    this.load = load;
    clientProperties = cluster.access().write(FaultReport.DIRECTORY.resolve("soak.properties"));
    client = Connection.privateClient(cluster.access().settings());
    random = new SplittableRandom(seed);
  }

  /** Enables automatic balancing, which the nodes of other tests have disabled. */
  static void prepare(NodeProcess node) {
    node.setting("auto.replica.rebalance.enable=true");
  }

  /** Performs a step, and waits until the cluster has recovered and the load makes progress. */
  void perform(SoakStep step) throws Exception {
    switch (step) {
      case SoakStep.Upgrade(int node, Stop stop) -> {
        cluster.node(node).jvm(NodeProcesses.thisBuild());
        cluster.node(node).setting(KEEP_PASSWORD);
        restart(node, stop);
      }
      case SoakStep.RaiseFormatLevel() -> {
        run("features", "--upgrade", ClusterFeatures.FORMATS);
        canBalance = true;
      }
      case SoakStep.Restart(int node, Stop stop) -> restart(node, stop);
      case SoakStep.Maintain(int node, Stop stop) -> maintain(node, stop);
      case SoakStep.Corrupt(Corruption corruption) -> withCorruption(corruption, () -> {});
      case SoakStep.Add(int node, MoveFaults faults) ->
          withCorruption(faults.corruption(), () -> add(node, faults));
      case SoakStep.DecommissionLive(int node, MoveFaults faults) ->
          withCorruption(faults.corruption(), () -> decommissionLive(node, faults));
      case SoakStep.DecommissionDead(int node, Stop stop, Corruption corruption) ->
          withCorruption(corruption, () -> decommissionDead(node, stop));
    }
    awaitStable();
    load.awaitProgress();
  }

  private void restart(int node, Stop stop) throws Exception {
    stop(node, stop);
    if (stop == Stop.POWER_OFF) {
      cluster.restorePower(node);
    }
    cluster.start(node);
  }

  /** Stops a node, and waits until the load makes progress without it. */
  private void stop(int node, Stop stop) throws Exception {
    SoakIT.log("  %s of node %d", stop, node);
    switch (stop) {
      case SHUTDOWN -> assertThat(cluster.node(node).terminate()).isIn(0, 143);
      case KILL -> cluster.node(node).kill();
      case POWER_OFF -> cluster.cutPower(node);
    }
    load.awaitProgress();
    SoakIT.log("  the load progresses without node %d", node);
  }

  private void maintain(int node, Stop stop) throws Exception {
    run("cluster", "maintenance", Integer.toString(node));
    restart(node, stop);
    awaitStable();
    NodeStatus status = status().node(node).orElseThrow();
    assertThat(status.mode()).isEqualTo("maintenance");
    assertThat(status.leads()).as("partitions that node %d leads", node).isZero();
    run("cluster", "maintenance", Integer.toString(node), "--end");
  }

  private void add(int node, MoveFaults faults) throws Exception {
    move(
        faults,
        () ->
            cluster.add(
                node,
                added -> {
                  prepare(added);
                  added.setting(KEEP_PASSWORD);
                }));
    awaitStable();
    assertThat(status().node(node).orElseThrow().replicas())
        .as("replicas on the new node %d", node)
        .isPositive();
  }

  private void decommissionLive(int node, MoveFaults faults) throws Exception {
    move(faults, () -> run("cluster", "decommission", Integer.toString(node), "--no-wait"));
    awaitStatus(
        "node " + node + " is drained",
        status ->
            assertThat(status.node(node).orElseThrow())
                .matches(each -> each.live() && each.replicas() == 0 && !each.voter()));
    stop(node, Stop.SHUTDOWN);
    cluster.remove(node);
  }

  private void decommissionDead(int node, Stop stop) throws Exception {
    stop(node, stop);
    run("cluster", "decommission", Integer.toString(node), "--no-wait");
    awaitStatus(
        "node " + node + " is unregistered", status -> assertThat(status.node(node)).isEmpty());
    cluster.remove(node);
  }

  /** Starts replica moves, and restarts a node while they are in progress. */
  private void move(MoveFaults faults, Action startMoves) throws Exception {
    throttle(SLOW_BYTES_PER_SECOND);
    startMoves.run();
    restart(awaitMoves(faults.victim()), faults.stop());
    throttle(FAST_BYTES_PER_SECOND);
  }

  private void throttle(long bytesPerSecond) throws Exception {
    cluster.configure(
        ConfigResource.Type.BROKER,
        "",
        Map.of("replica.rebalance.throttled.rate", Long.toString(bytesPerSecond)));
  }

  /** Waits until a replica is moving, and returns the node that has a role in that move. */
  private int awaitMoves(Victim victim) throws Exception {
    List<Map.Entry<TopicPartition, PartitionReassignment>> moves = new ArrayList<>();
    cluster.await(
        () ->
            moves.addAll(
                cluster
                    .admin()
                    .listPartitionReassignments()
                    .reassignments()
                    .get(20, TimeUnit.SECONDS)
                    .entrySet()
                    .stream()
                    .filter(move -> !move.getValue().addingReplicas().isEmpty())
                    .toList()),
        "a replica is moving");
    var move = anyOf(moves);
    SoakIT.log("  %d partitions are moving, including %s", moves.size(), move);
    return switch (victim) {
      case CONTROLLER -> cluster.metadataLeader();
      case SOURCE ->
          random.nextBoolean()
              ? cluster.leader(move.getKey())
              : anyOf(move.getValue().removingReplicas());
      case TARGET -> anyOf(move.getValue().addingReplicas());
    };
  }

  /** Corrupts replicas, runs an action, and verifies that scrubbing leaves no corruption. */
  private void withCorruption(Corruption corruption, Action action) throws Exception {
    if (corruption == Corruption.NONE) {
      action.run();
      return;
    }
    List<TopicPartition> partitions =
        load.topics().stream().map(topic -> anyOf(SoakLoad.partitions(topic))).toList();
    for (TopicPartition partition : partitions) {
      List<Integer> replicas = cluster.replicas(partition);
      corrupt(
          partition, corruption == Corruption.ALL_REPLICAS ? replicas : List.of(anyOf(replicas)));
    }
    action.run();
    awaitStable();
    run("scrub", "--start", "--wait");
    assertIdenticalReplicas(partitions);
  }

  /** Corrupts a different batch on each node, in the half of the log that clients have read. */
  private void corrupt(TopicPartition partition, List<Integer> nodes) throws Exception {
    long middle = cluster.highWatermark(partition) / 2;
    List<Long> batches =
        new ArrayList<>(cluster.replica(nodes.getFirst(), partition).baseOffsets(middle));
    Collections.shuffle(batches, random);
    for (int node : nodes) {
      long offset = batches.removeLast();
      cluster.replica(node, partition).corruptBatch(offset);
      SoakIT.log("  corrupted %s at offset %d on node %d", partition, offset, node);
    }
  }

  private void assertIdenticalReplicas(List<TopicPartition> partitions) throws Exception {
    for (TopicPartition partition : partitions) {
      InvariantViolation.assertNone(
          "the replicas of " + partition,
          cluster.replicaDifferences(partition, cluster.highWatermark(partition)));
    }
  }

  /** Waits until only the expected nodes are registered, nothing moves, and all are in sync. */
  private void awaitStable() throws Exception {
    if (canBalance) {
      awaitStatus(
          "the cluster is balanced",
          status -> {
            assertThat(status).matches(each -> !each.rebalancing() && each.moving() == 0);
            assertThat(status.nodes()).map(NodeStatus::node).isEqualTo(cluster.ids());
          });
    }
    for (String topic : load.allTopics()) {
      cluster.awaitHealed(topic);
    }
  }

  /**
   * Verifies the replicas after the load has finished. Then shuts the nodes down, and verifies that
   * each has a valid log for exactly the partitions that are assigned to it.
   */
  void finish() throws Exception {
    awaitStable();
    run("scrub", "--start", "--wait");
    for (String topic : load.topics()) {
      assertIdenticalReplicas(SoakLoad.partitions(topic));
    }
    List<Path> assigned = new ArrayList<>();
    for (String topic : load.allTopics()) {
      for (TopicPartition partition : SoakLoad.partitions(topic)) {
        List<Integer> replicas = cluster.replicas(partition);
        assertThat(replicas)
            .as("replicas of %s", partition)
            .hasSize(REPLICATION_FACTOR)
            .isSubsetOf(cluster.ids());
        replicas.forEach(node -> assigned.add(cluster.replica(node, partition).directory()));
      }
    }
    List<Path> stored = new ArrayList<>();
    for (int node : cluster.ids()) {
      assertThat(cluster.node(node).terminate()).isIn(0, 143);
      stored.addAll(LogCheck.logsIn(cluster.node(node).data().resolve("partitions")));
    }
    assertThat(stored).containsExactlyInAnyOrderElementsOf(assigned);
    assertThat(stored).map(LogCheck::check).filteredOn(log -> !log.isValid()).isEmpty();
  }

  private void awaitStatus(String description, Consumer<BalanceStatus> assertion) {
    Await.await(description)
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertion.accept(status()));
  }

  private BalanceStatus status() throws IOException {
    return BalanceApi.call(
            client,
            Connection.parseAll(runningNodes()).getFirst(),
            new BalanceApi.GetStatus(),
            STATUS_TIMEOUT_MS)
        .orElseThrow();
  }

  private String runningNodes() {
    return cluster.ids().stream()
        .map(cluster::node)
        .filter(NodeProcess::isRunning)
        .map(NodeProcess::bootstrap)
        .collect(Collectors.joining(","));
  }

  /** Runs a command of {@code bin/milena}, which must succeed. */
  private void run(String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.addAll(List.of("--bootstrap", runningNodes(), "--timeout", "60s"));
    arguments.addAll(List.of("--command-config", clientProperties.toString()));
    String output = Commands.run(ExitCode.OK, arguments.toArray(String[]::new));
    SoakIT.log("  milena %s%n%s", String.join(" ", command), output.indent(13).stripTrailing());
  }

  private <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private interface Action {
    void run() throws Exception;
  }
}
