package io.milena.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.ConfigChange;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataDelta;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.MetadataReplay;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.NodeMode;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/**
 * Applies random commands. After each one, the fixture checks all invariants and that no state
 * regresses, and this test checks that a snapshot restores the same image.
 */
@Seeded
class MetadataPropertyTest {

  private static final List<Long> SEEDS = Seeds.range(150);
  private static final int STEPS = 80;
  private static final int NODES = 5;

  @Test
  void randomCommandsKeepTheInvariantsAndSnapshotsRestoreTheImage() {
    for (long seed : SEEDS) {
      try {
        run(seed);
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
  }

  private static void run(long seed) {
    Random random = new Random(seed);
    MetadataFixture group =
        new MetadataFixture()
            .withPassiveNodes()
            .withNodeConfig(Map.of("min.insync.replicas", "" + (1 + random.nextInt(3))));
    for (int step = 0; step < STEPS; step++) {
      MetadataImage before = group.image();
      Optional<MetadataCommand<?>> ofNodes = HealthyNodes.nextCommand(before);
      if (ofNodes.isPresent() && random.nextBoolean()) {
        group.submit(ofNodes.get());
      } else if (random.nextInt(4) > 0 || !catchUp(random, group)) {
        group.submit(command(random, group));
      }
      if (!group.lastRecords().isEmpty()) {
        MetadataReplay.Applied again =
            MetadataReplay.apply(before, before.appliedIndex() + 1, group.lastRecords());
        assertThat(again.image()).isEqualTo(group.image());
        checkDelta(before, again);
      }
      if (random.nextInt(8) == 0) {
        MetadataImage image = group.image();
        byte[] snapshot = MetadataRecordCodec.encodeImage(image);
        MetadataImage restored = MetadataRecordCodec.decodeImage(snapshot);
        assertThat(restored).isEqualTo(image);
        assertThat(MetadataRecordCodec.encodeImage(restored)).isEqualTo(snapshot);
      }
    }
  }

  /** Checks that everything the delta does not list is unchanged. */
  private static void checkDelta(MetadataImage before, MetadataReplay.Applied applied) {
    MetadataImage after = applied.image();
    MetadataDelta delta = applied.delta();
    assertThat(after.topicsById().minusAll(delta.topics()))
        .isEqualTo(before.topicsById().minusAll(delta.topics()));
    assertThat(after.replicaSets().minusAll(delta.replicaSets()))
        .isEqualTo(before.replicaSets().minusAll(delta.replicaSets()));
    assertThat(after.nodes().minusAll(delta.nodes()))
        .isEqualTo(before.nodes().minusAll(delta.nodes()));
    assertThat(after.configs().minusAll(delta.configs()))
        .isEqualTo(before.configs().minusAll(delta.configs()));
  }

  private static MetadataCommand<?> command(Random random, MetadataFixture group) {
    int node = random.nextInt(NODES);
    NodeImage known = group.image().nodes().get(node);
    String topic = "topic" + random.nextInt(6);
    return switch (random.nextInt(21)) {
      case 0 ->
          MetadataFixture.registration(
              node,
              new org.apache.kafka.common.Uuid(random.nextLong(), random.nextLong()),
              random.nextBoolean() ? Optional.of("rack" + node % 2) : Optional.empty(),
              random.nextInt(3) == 0,
              random.nextBoolean());
      case 1, 2 -> new MetadataCommand.UnfenceNode(node, known == null ? 0 : known.nodeEpoch());
      case 3 -> new MetadataCommand.FenceNode(node, known == null ? 0 : known.nodeEpoch());
      case 4 ->
          new MetadataCommand.CreateTopics(
              List.of(
                  new MetadataCommand.NewTopic(
                      topic,
                      1 + random.nextInt(7),
                      1 + random.nextInt(4),
                      Map.of(),
                      random.nextBoolean() ? Map.of() : Map.of("min.insync.replicas", "3"),
                      false)),
              false);
      case 5 ->
          new MetadataCommand.CreateTopics(
              List.of(
                  MetadataFixture.topic(
                      topic, Map.of(0, List.of(node, (node + 1) % NODES, (node + 3) % NODES)))),
              random.nextInt(4) == 0);
      case 6 ->
          new MetadataCommand.DeleteTopics(
              List.of(new TopicReference(Optional.of(topic), Optional.empty())));
      case 7 ->
          new MetadataCommand.CreatePartitions(
              List.of(new MorePartitions(topic, 1 + random.nextInt(12), List.of())), false);
      case 8 -> alter(random, topic);
      case 10 ->
          new MetadataCommand.ElectLeaders(
              random.nextBoolean(),
              random.nextBoolean()
                  ? Optional.empty()
                  : Optional.of(List.of(new TopicPartition(topic, random.nextInt(4)))));
      case 9 -> reportOffline(random, group, node);
      case 13 -> new MetadataCommand.UnregisterNode(node, random.nextBoolean());
      case 19 -> new MetadataCommand.ChangeNodeMode(node, NodeMode.values()[random.nextInt(3)]);
      case 14 ->
          new MetadataCommand.UpdateFeatures(
              List.of(
                  new MetadataCommand.FeatureUpdate(
                      ClusterFeatures.ELIGIBLE_LEADER_REPLICAS,
                      (short) random.nextInt(3),
                      random.nextBoolean())),
              random.nextBoolean());
      case 11, 12 -> reassign(random, topic);
      case 15, 16 -> changeIsr(random, group);
      case 17, 18 -> placeLeader(random, group);
      default ->
          new MetadataCommand.AllocateProducerIds(node, known == null ? 0 : known.nodeEpoch());
    };
  }

  private static MetadataCommand<?> reportOffline(Random random, MetadataFixture group, int node) {
    List<TopicPartitions> offline = new ArrayList<>();
    for (TopicImage topic :
        group.image().topicsById().values().stream()
            .sorted(Comparator.comparing(TopicImage::name))
            .toList()) {
      List<Integer> partitions =
          IntStream.range(-1, topic.partitions().size() + 1)
              .filter(_ -> random.nextInt(3) == 0)
              .boxed()
              .toList();
      offline.add(new TopicPartitions(topic.id(), partitions));
    }
    return random.nextBoolean()
        ? new MetadataCommand.ReportOffline(node, epoch(group, node), offline, random.nextBoolean())
        : new MetadataCommand.ReportUsable(node, epoch(group, node), offline);
  }

  /** Returns an ISR change as a leader would propose it, occasionally with invalid values. */
  private static MetadataCommand<?> changeIsr(Random random, MetadataFixture group) {
    int setId = random.nextInt(Math.max(1, group.image().next().replicaSetId()));
    ReplicaSetImage set = group.image().replicaSets().get(setId);
    if (set == null) {
      return new MetadataCommand.ChangeInSyncReplicas(setId, 0, 0, 0, 0, List.of());
    }
    List<MetadataCommand.InSyncReplica> isr = new ArrayList<>();
    for (int replica : set.replicas()) {
      if (replica == set.leader() || random.nextBoolean()) {
        isr.add(new MetadataCommand.InSyncReplica(replica, epoch(group, replica)));
      }
    }
    return new MetadataCommand.ChangeInSyncReplicas(
        setId,
        set.leader(),
        epoch(group, set.leader()),
        set.leaderEpoch(),
        set.partitionEpoch() - (random.nextInt(8) == 0 ? 1 : 0),
        isr);
  }

  /**
   * Returns a leader placement as the planner would request it, occasionally with invalid values.
   */
  private static MetadataCommand<?> placeLeader(Random random, MetadataFixture group) {
    int setId = random.nextInt(Math.max(1, group.image().next().replicaSetId()));
    ReplicaSetImage set = group.image().replicaSets().get(setId);
    return set == null
        ? new MetadataCommand.PlaceLeader(setId, 0, 0, 0)
        : new MetadataCommand.PlaceLeader(
            setId,
            random.nextInt(4) == 0 ? ReplicaSetImage.NO_LEADER : random.nextInt(NODES),
            set.leaderEpoch() - (random.nextInt(8) == 0 ? 1 : 0),
            set.partitionEpoch() - (random.nextInt(8) == 0 ? 1 : 0));
  }

  private static long epoch(MetadataFixture group, int node) {
    NodeImage known = group.image().nodes().get(node);
    return known == null ? 0 : known.nodeEpoch();
  }

  private static MetadataCommand<?> reassign(Random random, String topic) {
    List<Integer> nodes = new ArrayList<>(IntStream.range(0, NODES).boxed().toList());
    Collections.shuffle(nodes, random);
    List<Integer> target = nodes.subList(0, 1 + random.nextInt(3));
    Optional<List<Integer>> wanted =
        random.nextInt(4) == 0 ? Optional.empty() : Optional.of(target);
    List<MetadataCommand.Reassignment> partitions = new ArrayList<>();
    for (int i = 0; i < 1 + random.nextInt(4); i++) {
      partitions.add(new MetadataCommand.Reassignment(new TopicPartition(topic, i), wanted));
    }
    return new MetadataCommand.AlterReassignments(partitions, random.nextInt(3) > 0);
  }

  /** Lets the live replicas of some set catch up. Returns false if no replica was lagging. */
  private static boolean catchUp(Random random, MetadataFixture group) {
    List<ReplicaSetImage> sets =
        group.image().replicaSets().values().stream()
            .filter(set -> set.leader() != ReplicaSetImage.NO_LEADER)
            .sorted(Comparator.comparingInt(ReplicaSetImage::id))
            .toList();
    if (sets.isEmpty()) {
      return false;
    }
    ReplicaSetImage set = sets.get(random.nextInt(sets.size()));
    Integer[] late =
        set.replicas().stream()
            .filter(node -> !set.isr().contains(node) && !set.offline().contains(node))
            .filter(node -> group.image().canLead(node))
            .filter(_ -> random.nextInt(3) > 0)
            .toArray(Integer[]::new);
    if (late.length > 0) {
      group.catchUp(set, late);
    }
    return late.length > 0;
  }

  private static MetadataCommand<?> alter(Random random, String topic) {
    boolean ofTopic = random.nextBoolean();
    ConfigResource resource =
        ofTopic ? MetadataFixture.topicResource(topic) : MetadataFixture.nodeResource("");
    ConfigChange change =
        switch (random.nextInt(6)) {
          case 0 ->
              new ConfigChange(
                  "min.insync.replicas", ConfigChange.Operation.DELETE, Optional.empty());
          case 1 ->
              MetadataFixture.set("unclean.leader.election.enable", "" + random.nextBoolean());
          case 2 ->
              MetadataFixture.set(
                  ofTopic ? "durability" : "log.durability",
                  random.nextBoolean() ? "fsync" : "replicated");
          default -> MetadataFixture.set("min.insync.replicas", "" + (1 + random.nextInt(4)));
        };
    return new MetadataCommand.AlterConfigs(
        List.of(new MetadataCommand.ConfigChanges(resource, List.of(change), false)), false);
  }
}
