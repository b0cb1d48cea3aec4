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
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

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
    for (long seed : Seeds.range(4)) {
      ClusterSimulation cluster =
          new ClusterSimulation(seed, PlantedBug.NONE, it -> it.withDefaultTimeouts(2));
      assertThatCode(() -> cluster.run(new Scenario(cluster)::run))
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
        case 4 ->
            cluster.quorum.decide(
                new MetadataCommand.ResignLeadership(
                    set.id(),
                    set.leader(),
                    cluster.node(set.leader()).serving().nodeEpoch,
                    set.leaderEpoch()));
        default -> cluster.clients.claimLeadership(node, partition);
      }
    }
  }
}
