package io.milena.metadata.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which changes of the metadata during a drain require another drain. */
class HandoverGateTest {

  private static final List<Integer> REPLICAS = List.of(0, 1, 2);
  private static final int SUCCESSOR = 1;

  private final MetadataFixture cluster = MetadataFixture.withNodes(3);
  private final HandoverGate gate = HandoverGate.closed();

  @BeforeEach
  void createSet() {
    create("first", REPLICAS);
  }

  @Test
  void newTopicInTheSetRequiresAnotherDrain() {
    drainWhile(() -> create("second", REPLICAS));
    assertThat(cluster.setOf("second", 0)).isEqualTo(set());

    drainWhile(() -> {});

    assertThat(isAllowed()).isTrue();
  }

  @Test
  void mergeIntoTheSetRequiresAnotherDrain() {
    create("second", List.of(0, 1));
    // A higher epoch absorbs that of the joining partition, so the merge does not change it.
    for (int round = 0; round < 3; round++) {
      claim(SUCCESSOR);
      claim(0);
    }
    var partition = new TopicPartition("second", 0);
    cluster.submit(
        new MetadataCommand.AlterReassignments(
            List.of(new MetadataCommand.Reassignment(partition, Optional.of(REPLICAS))), true));
    int leaderEpoch = set().leaderEpoch();

    drainWhile(() -> cluster.catchUp(cluster.setOf("second", 0), 0, 1, 2));
    assertThat(cluster.setOf("second", 0)).isEqualTo(set());
    assertThat(set().leaderEpoch()).isEqualTo(leaderEpoch);
    drainWhile(() -> {});

    assertThat(isAllowed()).isTrue();
  }

  @Test
  void newTopicInAnotherSetRequiresNoOtherDrain() {
    drainWhile(() -> create("second", List.of(2, 1, 0)));

    assertThat(isAllowed()).isTrue();
  }

  /** Asserts that the gate requests a drain, which succeeds after a change of the metadata. */
  private void drainWhile(Runnable change) {
    assertThat(isAllowed()).isFalse();
    MetadataImage atStart = cluster.image();
    List<Handover> awaited = gate.takeAwaited();
    assertThat(awaited).hasSize(1);
    change.run();
    gate.onDrained(atStart, awaited, Set.copyOf(awaited));
  }

  private boolean isAllowed() {
    return gate.allows(cluster.image(), set(), SUCCESSOR, List.of());
  }

  private void claim(int nodeId) {
    long nodeEpoch = cluster.image().nodes().get(nodeId).nodeEpoch();
    cluster.submit(
        new MetadataCommand.ClaimLeadership(
            set().id(), nodeId, nodeEpoch, set().leaderEpoch(), false));
  }

  private void create(String topic, List<Integer> replicas) {
    cluster.create(MetadataFixture.topic(topic, Map.of(0, replicas)));
  }

  private ReplicaSetImage set() {
    return cluster.setOf("first", 0);
  }
}
