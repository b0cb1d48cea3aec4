package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.MetadataInvariants;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.storage.segment.LogView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that planned leader changes lose no record that was acknowledged with {@code acks=1}, even
 * if the successor lags.
 */
@Tag("slow")
class HandoverSimulationTest {

  private static final int CHANGES_MS = 20_000;
  private static final int CATCH_UP_MS = 180_000;

  private record Acknowledged(TopicPartition partition, RecordBatch batch) {}

  @Test
  @Seeded
  void plannedLeaderChangesLoseNoAcknowledgedRecord() {
    simulate(4, Scenario::run);
  }

  /** The followers return in time, after the node has given up, or after they were fenced. */
  @ParameterizedTest
  @CsvSource({"3000, false", "28000, false", "3000, true"})
  @Seeded
  void stopWithoutACaughtUpSuccessorLosesNoAcknowledgedRecord(int lagMs, boolean areFenced) {
    simulate(3, scenario -> scenario.stopWhileFollowersLag(lagMs, areFenced));
  }

  @Test
  @Seeded
  void changeThatIsDecidedAfterThePauseLosesNoAcknowledgedRecord() {
    simulate(3, Scenario::decideLate);
  }

  @Test
  @Seeded
  void leaderDoesNotWaitForFollowersAfterAnAbandonedChange() {
    simulate(3, Scenario::abandonChange);
  }

  private static void simulate(int seeds, Consumer<Scenario> scenario) {
    for (long seed : Seeds.range(seeds)) {
      ClusterSimulation cluster =
          new ClusterSimulation(seed, PlantedBug.NONE, it -> it.withDefaultTimeouts(2));
      assertThatCode(() -> cluster.run(() -> scenario.accept(new Scenario(cluster))))
          .as("Replay with -Dmilena.seed=%d", seed)
          .doesNotThrowAnyException();
    }
  }

  private static final class Scenario {
    private final ClusterSimulation cluster;
    private final Timeline time;
    private final List<Acknowledged> acknowledged = new ArrayList<>();
    private int leaderChanges;
    private int lastLeader;

    Scenario(ClusterSimulation cluster) {
      this.cluster = cluster;
      this.time = cluster.time;
    }

    void run() {
      long endMs = time.nowMs() + CHANGES_MS;
      time.every(
          60,
          () -> {
            if (time.nowMs() < endMs) {
              produce();
            }
          });
      while (time.nowMs() < endMs) {
        changeLeader();
        time.run(time.random.nextInt(600));
      }
      // A new replica may copy only one batch in each round trip, because fetch sizes are random.
      do {
        time.run(10_000);
      } while (isReassigning() && time.nowMs() < endMs + CATCH_UP_MS);
      MetadataInvariants.check(cluster.quorum.image());
      assertThat(cluster.quorum.image().replicaSets().values())
          .noneMatch(ReplicaSetImage::isReassigning);
      SimulatedBroker stopping = cluster.node(set(anyPartition()).leader());
      cluster.settings.allPartitions().forEach(partition -> produce(stopping, partition));
      stopping.serving().process.after(0, () -> stopping.serving().shutDown(stopping::kill));
      time.run(5_000);

      assertThat(leaderChanges).isGreaterThan(2);
      assertThat(acknowledged.size()).isGreaterThan(100);
      assertNoneIsLost();
    }

    void stopWhileFollowersLag(int lagMs, boolean areFenced) {
      TopicPartition partition = settledPartition();
      SimulatedBroker leader = cluster.node(set(partition).leader());
      List<SimulatedBroker> followers = pauseFollowers(partition, lagMs);
      if (areFenced) {
        followers.forEach(node ->
            cluster.quorum.decide(
                new MetadataCommand.FenceNode(node.id, node.serving().nodeEpoch)));
      }
      produceFor(leader, partition, 500);
      assertThat(acknowledged).isNotEmpty();
      long nodeEpoch = leader.serving().nodeEpoch;
      leader
          .serving()
          .process
          .after(
              0,
              () ->
                  leader
                      .serving()
                      .shutDown(() -> {
                        leader.kill();
                        cluster.quorum.decide(new MetadataCommand.FenceNode(leader.id, nodeEpoch));
                      }));
      time.run(40_000);

      assertThat(leader.running()).as("the stop has a deadline").isNull();
      assertThat(set(partition).leader() == ReplicaSetImage.NO_LEADER)
          .as("the partition waits only if no successor has caught up")
          .isEqualTo(areFenced || lagMs > 20_000);
      leader.start();
      time.run(20_000);
      assertNoneIsLost();
    }

    void decideLate() {
      TopicPartition partition = settledPartition();
      SimulatedBroker leader = cluster.node(set(partition).leader());
      cluster.quorum.decisionDelayMs = 6_500;
      produceFor(leader, partition, 200);
      resign(set(partition));
      cluster.quorum.isDown = true; // Nothing else is decided meanwhile.
      time.run(2_000);
      var _ = pauseFollowers(partition, 6_000);
      produceFor(leader, partition, 5_000);
      cluster.quorum.isDown = false;
      time.run(10_000);

      assertThat(set(partition).leader()).isNotEqualTo(leader.id);
      assertNoneIsLost();
    }

    void abandonChange() {
      TopicPartition partition = settledPartition();
      SimulatedBroker leader = cluster.node(set(partition).leader());
      cluster.quorum.decisionDelayMs = 60_000;
      resign(set(partition));
      time.run(12_000);
      var _ = pauseFollowers(partition, 3_000);
      produceFor(leader, partition, 1_000);

      assertThat(acknowledged).isNotEmpty();
      time.run(60_000);
      assertNoneIsLost();
    }

    private TopicPartition settledPartition() {
      time.run(5_000);
      TopicPartition partition = anyPartition();
      assertThat(set(partition).isr()).hasSize(3);
      return partition;
    }

    private List<SimulatedBroker> pauseFollowers(TopicPartition partition, int millis) {
      ReplicaSetImage set = set(partition);
      List<SimulatedBroker> followers =
          set.replicas().stream().filter(id -> id != set.leader()).map(cluster::node).toList();
      for (SimulatedBroker node : followers) {
        node.serving().process.pause(millis);
        cluster.network.partition(set.leader(), node.id, millis);
      }
      return followers;
    }

    private void produceFor(SimulatedBroker node, TopicPartition partition, int millis) {
      for (int elapsed = 0; elapsed < millis; elapsed += 100) {
        produce(node, partition);
        time.run(100);
      }
    }

    private void resign(ReplicaSetImage set) {
      cluster.quorum.decide(
          new MetadataCommand.ResignLeadership(
              set.id(),
              set.leader(),
              cluster.node(set.leader()).serving().nodeEpoch,
              set.leaderEpoch()));
    }

    private void assertNoneIsLost() {
      assertThat(
              acknowledged.stream()
                  .filter(this::isLost)
                  .map(it -> it.partition() + "@" + it.batch().baseOffset()))
          .isEmpty();
    }

    private boolean isReassigning() {
      return cluster.quorum.image().replicaSets().values().stream()
          .anyMatch(ReplicaSetImage::isReassigning);
    }

    /** Reads the leader's log, because two replicas commit nothing after the shutdown of one. */
    private boolean isLost(Acknowledged record) {
      LogView log =
          cluster
              .node(set(record.partition()).leader())
              .serving()
              .replica(record.partition())
              .view()
              .log();
      return record.batch().lastOffset() >= log.logEndOffset()
          || log.epochAt(record.batch().lastOffset()) != record.batch().partitionLeaderEpoch();
    }

    private TopicPartition anyPartition() {
      return time.anyOf(cluster.settings.allPartitions());
    }

    private ReplicaSetImage set(TopicPartition partition) {
      return cluster.setOf(cluster.quorum.image(), partition);
    }

    /** Sends to every node, because a client can have old metadata. */
    private void produce() {
      TopicPartition partition = anyPartition();
      cluster.nodes.forEach(node -> produce(node, partition));
      int leader = set(cluster.settings.allPartitions().getFirst()).leader();
      leaderChanges += leader == lastLeader ? 0 : 1;
      lastLeader = leader;
    }

    private void produce(SimulatedBroker node, TopicPartition partition) {
      cluster.clients.produce(
          node,
          partition,
          () -> (short) 1,
          batch -> acknowledged.add(new Acknowledged(partition, batch)));
    }

    private void changeLeader() {
      TopicPartition partition = anyPartition();
      ReplicaSetImage set = set(partition);
      SimulatedBroker node = cluster.node(time.anyOf(set.replicas()));
      if (node.id != set.leader() && time.random.nextInt(8) == 0) {
        node.serving().process.pause(time.random.nextInt(1_500));
      }
      switch (time.random.nextInt(8)) {
        case 0 -> cluster.clients.reassign(partition);
        case 1 ->
            cluster.quorum.decide(
                new MetadataCommand.ChangeNodeMode(
                    node.id, time.random.nextInt(3) == 0 ? NodeMode.MAINTENANCE : NodeMode.ACTIVE));
        case 2, 3 ->
            cluster.quorum.decide(
                new MetadataCommand.ElectLeaders(false, Optional.of(List.of(partition))));
        case 4 -> resign(set);
        default -> cluster.clients.claimLeadership(node, partition);
      }
    }
  }
}
