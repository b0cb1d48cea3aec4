package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.BalanceImage;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.NodeRole;
import io.milena.metadata.membership.MembershipPlan;
import io.milena.metadata.raft.Membership;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Verifies the metadata rules for nodes that are only controllers or only brokers. */
class NodeRolesTest {

  private static final Map<String, String> CONTROLLER = Map.of(NodeRole.CONFIG, "controller");
  private static final Map<String, String> BROKER = Map.of(NodeRole.CONFIG, "broker");

  /** Returns controllers 0 to 2, one of which decides, and brokers 3 and 4. */
  private static MetadataFixture cluster(Map<String, String> brokerConfig) {
    MetadataFixture cluster = MetadataFixture.withNodes(3, CONTROLLER);
    cluster.startWith(3, brokerConfig);
    cluster.startWith(4, brokerConfig);
    return cluster;
  }

  private static Set<Integer> finalVoters(MetadataImage image, Integer... initial) {
    Membership now = new Membership(Set.of(initial), Set.of());
    for (int step = 0; step < 20; step++) {
      now =
          MembershipPlan.next(image, now, initial[0], image.members().keySet(), 3)
              .map(now::with)
              .orElse(now);
      assertThat(now.voters()).hasSizeGreaterThanOrEqualTo(initial.length);
    }
    return now.voters();
  }

  @Test
  void controllersReceiveNoReplicas() {
    MetadataFixture cluster = cluster(BROKER);
    cluster.create(topic("placed", 10, 2));
    assertThat(cluster.replicasOf("placed"))
        .allSatisfy(replicas -> assertThat(replicas).containsOnly(3, 4));
    assertThat(cluster.create(topic("wide", 1, 3)).error())
        .isEqualTo(Errors.INVALID_REPLICATION_FACTOR);
    assertThat(cluster.create(topic("manual", Map.of(0, List.of(3, 0)))).error())
        .isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
    var move =
        new MetadataCommand.Reassignment(
            new TopicPartition("placed", 0), Optional.of(List.of(3, 0)));
    assertThat(
            cluster
                .submit(new MetadataCommand.AlterReassignments(List.of(move), true))
                .results()
                .getFirst()
                .error())
        .isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
  }

  @Test
  void aNewControllerCausesNoRebalance() {
    MetadataFixture cluster = cluster(BROKER);
    cluster.create(topic("placed", 10, 2));
    BalanceImage before = cluster.image().balance();
    cluster.startWith(5, CONTROLLER);
    assertThat(cluster.image().balance()).isEqualTo(before);
  }

  @Test
  void rolesSurviveASnapshot() {
    MetadataImage image = cluster(BROKER).image();
    assertThat(
            MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(image)).registrations())
        .isEqualTo(image.registrations());
  }

  @Test
  void aControllerUsesTheSettingsOfBrokersUnlessItHasItsOwn() {
    MetadataFixture cluster =
        cluster(
            Map.of(
                "num.partitions",
                "5",
                "default.replication.factor",
                "2",
                "min.insync.replicas",
                "2"));
    cluster.create(topic("first", -1, -1));
    assertThat(cluster.replicasOf("first")).hasSize(5).allMatch(replicas -> replicas.size() == 2);
    assertThat(cluster.image().overrides(EffectiveConfigs.nodeDefault()))
        .containsEntry("min.insync.replicas", "2");

    cluster
        .withNodeConfig(Map.of(NodeRole.CONFIG, "controller", "num.partitions", "7"))
        .create(topic("second", -1, -1));
    assertThat(cluster.replicasOf("second")).hasSize(7);
  }

  @Test
  void aNodeIdCannotChangeBetweenBrokerAndController() {
    MetadataFixture cluster = cluster(BROKER);
    assertThat(cluster.startWith(0, BROKER).message())
        .contains("belongs to a controller-only node");
    assertThat(cluster.startWith(3, CONTROLLER).message()).contains("belongs to a broker");

    cluster.create(topic("placed", 1, 2));
    cluster.fence(3);
    assertThat(cluster.submit(new MetadataCommand.UnregisterNode(3, true)).error())
        .isEqualTo(Errors.NONE);
    assertThat(cluster.startWith(3, CONTROLLER).message()).contains("belongs to a broker");
  }

  @Test
  void brokersDoNotTakeTheVotesOfAbsentControllers() {
    MetadataFixture cluster = cluster(BROKER);
    assertThat(finalVoters(cluster.image(), 0)).containsOnly(0, 1, 2);
    cluster.fence(1);
    cluster.fence(2);
    assertThat(finalVoters(cluster.image(), 0)).containsOnly(0);
  }

  @Test
  void brokersVoteUntilControllersReplaceThem() {
    MetadataFixture cluster = MetadataFixture.withNodes(3, BROKER);
    assertThat(finalVoters(cluster.image(), 0)).containsOnly(0, 1, 2);
    cluster.startWith(3, CONTROLLER);
    assertThat(finalVoters(cluster.image(), 0, 1, 2)).containsOnly(1, 2, 3);
    cluster.startWith(4, CONTROLLER);
    cluster.startWith(5, CONTROLLER);
    assertThat(finalVoters(cluster.image(), 1, 2, 3)).containsOnly(3, 4, 5);
  }
}
