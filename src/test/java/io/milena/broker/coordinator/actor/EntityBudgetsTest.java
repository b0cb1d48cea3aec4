package io.milena.broker.coordinator.actor;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.budget.MemoryPlan;
import io.milena.common.budget.NodeMemory;
import io.milena.common.budget.TestMemory;
import io.milena.metadata.MetadataFixture;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EntityBudgetsTest {

  /** This node and a second one have 512 MiB. */
  @ParameterizedTest
  @CsvSource({"1, 128, 512", "3, 512, 512", "3, 2048, 512", "3, 128, 128"})
  void admitsItsShareOfWhatTheSmallestReplicaCanHold(
      int replicas, long thirdMebibytes, long decisiveMebibytes) {
    MetadataFixture cluster = new MetadataFixture();
    cluster.startWithHeap(0, 512 << 20);
    cluster.startWithHeap(1, 512 << 20);
    cluster.startWithHeap(2, thirdMebibytes << 20);
    var _ = cluster.create(MetadataFixture.topic("state", 3, replicas));
    NodeMemory memory = TestMemory.ofNode();
    EntityBudgets budgets = EntityBudgets.of("state", memory);

    budgets.claimForReplicas(cluster.image(), requireNonNull(cluster.image().topic("state")));

    long shareBytes = MemoryPlan.ofHeap(decisiveMebibytes << 20).admittedStateBytes() / replicas;
    budgets.state().set(shareBytes - 1);
    assertThat(memory.admitsState(0)).isTrue();
    budgets.state().set(shareBytes + 2);
    assertThat(memory.admitsState(0)).isFalse();
  }
}
