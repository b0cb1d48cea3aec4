package io.milena.metadata.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class InternalTopicReplicasTest {

  private static final String OFFSETS = "__consumer_offsets";
  private static final String FACTOR = "offsets.topic.replication.factor";

  /** Returns a cluster with only node 0, the offsets topic and one user topic. */
  private static MetadataFixture oneNode(int partitions) {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.create(new NewTopic(OFFSETS, partitions, 1, Map.of(), Map.of(), true));
    group.create(MetadataFixture.topic("t", 4, 1));
    return group;
  }

  private static void join(MetadataFixture group, int node) {
    group.start(node, Optional.empty());
  }

  private static List<ReplicaSetImage> reassigning(MetadataFixture group) {
    return group.image().replicaSets().values().stream()
        .filter(ReplicaSetImage::isReassigning)
        .toList();
  }

  private static long partitionsIn(MetadataFixture group, List<ReplicaSetImage> sets) {
    return group.image().topic(OFFSETS).partitions().stream()
        .filter(partition -> sets.contains(group.image().replicaSetOf(partition)))
        .count();
  }

  /** Lets all live replicas catch up repeatedly until no work remains. */
  private static void settle(MetadataFixture group) {
    for (List<ReplicaSetImage> steps; !(steps = reassigning(group)).isEmpty(); ) {
      assertThat(partitionsIn(group, steps))
          .isBetween(1L, (long) InternalTopicReplicas.STEP_PARTITIONS_MAX);
      steps.forEach(set -> {
        assertThat(set.removingReplicas()).isEmpty();
        List<Integer> missing = new ArrayList<>(set.replicas());
        missing.removeAll(set.isr());
        group.catchUp(set, missing.toArray(Integer[]::new));
      });
    }
  }

  @Test
  void nodesThatJoinGetReplicasOfTheOffsetsTopicStepByStepUntilThereAreThree() {
    MetadataFixture group = oneNode(25);
    join(group, 1);
    settle(group);
    assertThat(group.replicasOf(OFFSETS)).hasSize(25).containsOnly(List.of(0, 1));

    join(group, 2);
    settle(group);
    assertThat(group.replicasOf(OFFSETS)).containsOnly(List.of(0, 1, 2));

    join(group, 3);
    assertThat(reassigning(group)).isEmpty();
    assertThat(group.replicasOf("t")).containsOnly(List.of(0));
  }

  @Test
  void theConfiguredFactorIsReached() {
    MetadataFixture group = oneNode(1).withNodeConfig(Map.of(FACTOR, "2"));
    join(group, 1);
    join(group, 2);
    settle(group);
    assertThat(group.replicasOf(OFFSETS)).containsExactly(List.of(0, 1));
  }

  @Test
  void otherRacksComeFirst() {
    MetadataFixture group = new MetadataFixture();
    group.start(0, Optional.of("a"));
    group.create(new NewTopic(OFFSETS, 6, 1, Map.of(), Map.of(), true));
    group.fence(0);
    for (int node = 1; node < 6; node++) {
      group.start(node, Optional.of(node < 3 ? "a" : node < 5 ? "b" : "c"));
    }
    assertThat(reassigning(group)).as("the partition has no leader").isEmpty();
    group.unfence(0);
    settle(group);
    assertThat(group.replicasOf(OFFSETS))
        .allSatisfy(replicas ->
            assertThat(replicas).hasSize(3).startsWith(0).contains(5).doesNotContain(1, 2));
    assertThat(new HashSet<>(group.replicasOf(OFFSETS)))
        .as("lists that share the partitions of a leader")
        .hasSize(3);
  }

  @Test
  void skipsPartitionThatIsBeingReassigned() {
    MetadataFixture group = oneNode(2).withNodeConfig(Map.of(FACTOR, "1"));
    join(group, 1);
    join(group, 2);
    TopicPartition first = new TopicPartition(OFFSETS, 0);
    group.submit(
        new AlterReassignments(List.of(new Reassignment(first, Optional.of(List.of(2)))), false));
    ReplicaSetImage moving = group.setOf(OFFSETS, 0);

    group.withNodeConfig(Map.of());
    join(group, 3);
    assertThat(group.setOf(OFFSETS, 0)).isEqualTo(moving);
    assertThat(group.replicasOf(OFFSETS).get(1)).as("one step at a time").containsExactly(0);

    group.catchUp(moving, 2);
    settle(group);
    assertThat(group.replicasOf(OFFSETS).get(0)).hasSize(3).startsWith(2);
    assertThat(group.replicasOf(OFFSETS).get(1)).hasSize(3).startsWith(0);
  }

  @Test
  void nodeFailureDuringExpansionDoesNotBlockOtherPartitions() {
    MetadataFixture group = oneNode(InternalTopicReplicas.STEP_PARTITIONS_MAX + 1);
    join(group, 1);
    group.fence(1);
    join(group, 2);
    ReplicaSetImage last = group.setOf(OFFSETS, InternalTopicReplicas.STEP_PARTITIONS_MAX);
    assertThat(last.addingReplicas()).containsExactly(2);
    assertThat(group.setOf(OFFSETS, 0).addingReplicas()).containsExactly(1);
  }

  @Test
  void aNodeThatWasUnregisteredIsReplaced() {
    MetadataFixture group = oneNode(1);
    join(group, 1);
    join(group, 2);
    settle(group);
    group.fence(2);
    join(group, 3);
    assertThat(group.replicasOf(OFFSETS)).containsExactly(List.of(0, 1, 2));
    group.submit(new MetadataCommand.UnregisterNode(2, true));
    ReplicaSetImage set = group.setOf(OFFSETS, 0);
    assertThat(set.targetReplicas()).containsExactly(0, 1, 3);
    group.catchUp(set, 3);
    assertThat(group.replicasOf(OFFSETS)).containsExactly(List.of(0, 1, 3));
  }
}
