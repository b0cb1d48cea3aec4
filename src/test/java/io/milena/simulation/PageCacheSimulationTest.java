package io.milena.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts the faults in which readable bytes are not on the disk. */
class PageCacheSimulationTest {

  private static final TopicPartition PARTITION = new TopicPartition(RunSettings.TOPIC, 0);

  /** Makes a disk keep none of its unflushed bytes. */
  private static final RandomGenerator KEEPS_NOTHING = () -> 0;

  private ClusterSimulation cluster;

  private void run(int replicas, boolean isFsync, Runnable scenario) {
    var settings =
        new RunSettings(
            3, replicas, 1, Math.min(2, replicas), isFsync, false, 1 << 20, false, false, true);
    cluster = new ClusterSimulation(1, PlantedBug.NONE, _ -> settings);
    cluster.run(scenario);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void acknowledgedRecordsSurviveAPowerFailureOfAllNodes(int replicas) {
    run(
        replicas,
        true,
        () -> {
          commit(5);
          assertSurvivesPowerFailure();
        });
  }

  @ParameterizedTest
  @CsvSource({".log, false", ".log, true", "manifest, false", "manifest, true"})
  void recordsAfterAFailedFlushSurviveAPowerFailure(String file, boolean isShutDown) {
    run(
        1,
        true,
        () -> {
          SimulatedBroker node = leader();
          node.disk.failNextFlush(path -> path.endsWith(file));
          await(() -> produceUntil(node.disk.failedFlushes() > 0));
          if (isShutDown) {
            node.running().process.after(0, () -> node.running().shutDown(node::kill));
            await(() -> node.running() == null);
          }
          node.kill();
          node.start();
          commit(5);
          assertSurvivesPowerFailure();
        });
  }

  @Test
  void aRemountedNodeDoesNotLeadBeforeTheCompleteReplicaReturns() {
    run(
        3,
        false,
        () -> {
          commit(5);
          SimulatedBroker remounted = leader();
          List<SimulatedBroker> others =
              cluster.nodes.stream().filter(node -> node != remounted).toList();
          SimulatedBroker behind = others.getFirst();
          SimulatedBroker complete = others.getLast();
          behind.kill();
          await(() -> produceUntil(!set().isr().contains(behind.id)));
          cluster.time.run(7_000);
          remounted.disk.flushAll();
          commit(1);

          complete.kill();
          remounted.kill();
          long epoch = cluster.quorum.image().nodes().get(complete.id).nodeEpoch();
          cluster.quorum.decide(new MetadataCommand.FenceNode(complete.id, epoch));
          remounted.disk.remount(KEEPS_NOTHING);
          cluster.checker.onPowerFailure(remounted.id);
          List.of(remounted, behind).forEach(SimulatedBroker::start);
          cluster.time.run(3 * SimulatedBroker.ABSENT_REPLICA_WAIT.toMillis());
          assertThat(set().leader()).isEqualTo(ReplicaSetImage.NO_LEADER);

          complete.start();
          assertAllReplicasHaveTheCommittedRecords();
        });
  }

  private void assertSurvivesPowerFailure() {
    for (SimulatedBroker node : cluster.nodes) {
      node.kill();
      node.disk.losePower(KEEPS_NOTHING);
      cluster.checker.onPowerFailure(node.id);
    }
    cluster.nodes.forEach(SimulatedBroker::start);
    assertAllReplicasHaveTheCommittedRecords();
  }

  private void assertAllReplicasHaveTheCommittedRecords() {
    long committed = committed();
    cluster.time.run(15_000);
    assertThat(cluster.checker.hasLoss()).isFalse();
    for (int id : set().replicas()) {
      assertThat(cluster.clients.consume(cluster.node(id), PARTITION)).isTrue();
      assertThat(cluster.node(id).serving().replica(PARTITION).view().highWatermark())
          .isGreaterThanOrEqualTo(committed);
    }
  }

  private void commit(int records) {
    long end = committed() + records;
    await(() -> produceUntil(committed() >= end));
  }

  private boolean produceUntil(boolean isDone) {
    if (!isDone && set().leader() != ReplicaSetImage.NO_LEADER) {
      cluster.clients.produce(leader(), PARTITION);
    }
    return isDone;
  }

  private long committed() {
    return cluster.checker.history(PARTITION).endOffset();
  }

  private SimulatedBroker leader() {
    return cluster.node(set().leader());
  }

  private ReplicaSetImage set() {
    return cluster.setOf(cluster.quorum.image(), PARTITION);
  }

  private void await(BooleanSupplier condition) {
    for (int waitedMs = 0; !condition.getAsBoolean(); waitedMs += 50) {
      assertThat(waitedMs).isLessThan(60_000);
      cluster.time.run(50);
    }
  }
}
