package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.nodeResource;
import static io.milena.metadata.MetadataFixture.set;
import static io.milena.metadata.MetadataFixture.topicResource;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class NodeRulesTest {

  @Test
  void delayedRegistrationOfADeadProcessIsRejected() {
    MetadataFixture group = new MetadataFixture();
    var first = withHistory(1, -1);
    long firstEpoch = group.submit(first).nodeEpoch();
    var undelivered = withHistory(2, firstEpoch);
    long thirdEpoch =
        group.submit(withHistory(3, firstEpoch, undelivered.incarnation())).nodeEpoch();
    var current = withHistory(4, thirdEpoch);
    long currentEpoch = group.submit(current).nodeEpoch();

    assertThat(group.submit(undelivered).error()).isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(group.submit(first).error()).isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(group.submit(current).nodeEpoch()).isEqualTo(currentEpoch);
  }

  private static MetadataCommand.RegisterNode withHistory(
      int incarnation, long nodeEpoch, Uuid... attempts) {
    var usual = MetadataFixture.registration(0, new Uuid(1, incarnation), Optional.empty());
    return new MetadataCommand.RegisterNode(
        0,
        usual.incarnation(),
        usual.clusterId(),
        usual.endpoints(),
        usual.clusterAddress(),
        usual.rack(),
        usual.logDirs(),
        false,
        false,
        usual.features(),
        0,
        Map.of(),
        new MetadataCommand.RegistrationHistory(nodeEpoch, List.of(attempts)),
        false);
  }

  @Test
  void firstRegistrationSetsClusterIdAndIsFenced() {
    MetadataFixture group = new MetadataFixture();
    long epoch = group.register(0, Optional.of("rack-a"));
    NodeImage node = group.image().nodes().get(0);
    assertThat(group.image().clusterId()).contains(MetadataFixture.CLUSTER);
    assertThat(node.fenced()).isTrue();
    assertThat(node.nodeEpoch()).isEqualTo(epoch);
    assertThat(node.rack()).contains("rack-a");
  }

  /**
   * The rules and the partition leader must use the same minimum. Otherwise the leader could commit
   * records that an eligible replica does not have.
   */
  @Test
  void clusterMinIsrOverridesStaticNodeConfig() {
    Map<String, String> one = Map.of("node.id", "0", "min.insync.replicas", "2");
    Map<String, String> other = Map.of("node.id", "1", "min.insync.replicas", "1");
    MetadataFixture group = new MetadataFixture().withNodeConfig(one);
    group.start(0, Optional.empty());
    group.withNodeConfig(other).start(1, Optional.empty());
    group.create(MetadataFixture.topic("t", 1, 2));

    assertThat(minimum(group, one)).isEqualTo("2");
    assertThat(minimum(group, other)).isEqualTo("2");
    group.fence(0);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0);

    assertThat(
            group
                .alter(
                    MetadataFixture.nodeResource("1"),
                    MetadataFixture.set("min.insync.replicas", "1"))
                .error())
        .isEqualTo(Errors.INVALID_CONFIG);
    group.alter(MetadataFixture.nodeResource(""), MetadataFixture.set("min.insync.replicas", "1"));
    assertThat(minimum(group, one)).isEqualTo("1");
    assertThat(group.setOf("t", 0).elr()).isEmpty();
  }

  @Test
  void nodeThatJoinedLaterUsesClusterReplicationFactor() {
    MetadataFixture group =
        new MetadataFixture().withNodeConfig(Map.of("default.replication.factor", "2"));
    group.start(0, Optional.empty());
    group.start(1, Optional.empty());
    group.withNodeConfig(Map.of()).start(2, Optional.empty());
    group.create(MetadataFixture.topic("t", 1, -1));
    assertThat(group.setOf("t", 0).replicas()).hasSize(2);
    assertThat(
            group
                .alter(
                    MetadataFixture.nodeResource("1"),
                    MetadataFixture.set("default.replication.factor", "1"))
                .error())
        .isEqualTo(Errors.INVALID_CONFIG);
    group.alter(
        MetadataFixture.nodeResource(""), MetadataFixture.set("default.replication.factor", "3"));
    group.create(MetadataFixture.topic("u", 1, -1));
    assertThat(group.setOf("u", 0).replicas()).hasSize(3);
  }

  private static String minimum(MetadataFixture group, Map<String, String> file) {
    return EffectiveConfigs.effectiveTopicValue(group.image(), file, "t", "min.insync.replicas");
  }

  @Test
  void rejectsNodeOfAnotherCluster() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    MetadataReply.NodeRegistered reply =
        group.submit(registration(1, new Uuid(8, 8), new Uuid(3, 1)));
    assertThat(reply.error()).isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
    assertThat(group.image().nodes()).doesNotContainKey(1);
    assertThat(group.image().clusterId()).contains(MetadataFixture.CLUSTER);
  }

  @Test
  void rejectsNodeIdOfAnotherDirectoryEvenIfThatNodeIsStopped() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    var command = registration(1, MetadataFixture.CLUSTER, new Uuid(66, 66));
    assertThat(group.submit(command).error()).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    group.submit(new MetadataCommand.FenceNode(1, group.image().nodes().get(1).nodeEpoch()));
    assertThat(group.submit(command).error()).isEqualTo(Errors.DUPLICATE_BROKER_REGISTRATION);
    assertThat(group.submit(command).message()).contains("unregister");
    assertThat(group.submit(registration(1, MetadataFixture.CLUSTER, new Uuid(3, 1))).error())
        .isEqualTo(Errors.NONE);
  }

  private static MetadataCommand.RegisterNode registration(
      int nodeId, Uuid clusterId, Uuid directory) {
    return new MetadataCommand.RegisterNode(
        nodeId,
        new Uuid(11, 11),
        clusterId,
        List.of(new NodeImage.Endpoint("PLAINTEXT", "h", 1, "PLAINTEXT")),
        MetadataFixture.clusterAddress(nodeId),
        Optional.empty(),
        List.of(directory),
        false,
        false,
        ClusterFeatures.ofThisRelease(),
        0,
        Map.of(),
        null,
        false);
  }

  @Test
  void repeatedRegistrationOfOneIncarnationGetsTheSameEpoch() {
    MetadataFixture group = new MetadataFixture();
    var command = MetadataFixture.registration(4, new Uuid(1, 1), Optional.empty());
    long first = group.submit(command).nodeEpoch();
    long second = group.submit(command).nodeEpoch();
    assertThat(second).isEqualTo(first);
    assertThat(group.lastRecords()).isEmpty();
  }

  @Test
  void newIncarnationGetsAHigherEpochAndIsFencedFirst() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    long before = group.image().nodes().get(0).nodeEpoch();
    long after = group.register(0, Optional.empty());
    assertThat(after).isGreaterThan(before);
    assertThat(group.image().nodes().get(0).fenced()).isTrue();
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.leader()).isEqualTo(1);
    assertThat(set.leaderEpoch()).isEqualTo(1);
    assertThat(set.isr()).containsExactly(1);
  }

  @Test
  void rejectsRegistrationWithoutListenerOrWithNegativeId() {
    MetadataFixture group = new MetadataFixture();
    var noListener =
        new MetadataCommand.RegisterNode(
            0,
            new Uuid(1, 1),
            MetadataFixture.CLUSTER,
            List.of(),
            MetadataFixture.clusterAddress(0),
            Optional.empty(),
            List.of(),
            false,
            false,
            ClusterFeatures.ofThisRelease(),
            0,
            Map.of(),
            null,
            false);
    assertThat(group.submit(noListener).error()).isEqualTo(Errors.INVALID_REGISTRATION);
    var negative = MetadataFixture.registration(-1, new Uuid(1, 1), Optional.empty());
    assertThat(group.submit(negative).message()).contains("-1");
    assertThat(group.image()).isEqualTo(MetadataImage.EMPTY);
  }

  @Test
  void staleNodeEpochIsFenced() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    long stale = group.image().nodes().get(0).nodeEpoch();
    group.start(0, Optional.empty());
    assertThat(group.submit(new MetadataCommand.FenceNode(0, stale)).error())
        .isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(group.submit(new MetadataCommand.UnfenceNode(0, stale)).error())
        .isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(group.submit(new MetadataCommand.AllocateProducerIds(0, stale)).error())
        .isEqualTo(Errors.STALE_BROKER_EPOCH);
    assertThat(group.image().nodes().get(0).fenced()).isFalse();
  }

  @Test
  void rejectsUnknownNode() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    assertThat(group.submit(new MetadataCommand.FenceNode(5, 0)).error())
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
  }

  @Test
  void producerIdBlocksDoNotOverlap() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    var first =
        group.submit(
            new MetadataCommand.AllocateProducerIds(0, group.image().nodes().get(0).nodeEpoch()));
    var second =
        group.submit(
            new MetadataCommand.AllocateProducerIds(1, group.image().nodes().get(1).nodeEpoch()));
    assertThat(first).isEqualTo(new MetadataReply.ProducerIdBlock(Errors.NONE, 0, 1000));
    assertThat(second).isEqualTo(new MetadataReply.ProducerIdBlock(Errors.NONE, 1000, 1000));
  }

  @Test
  void lastInSyncReplicaStaysEligibleAndLeadsAgainWithANewEpoch() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.create(MetadataFixture.topic("t", 1, 1));
    group.fence(0);
    ReplicaSetImage fenced = group.setOf("t", 0);
    assertThat(fenced.leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(fenced.isr()).isEmpty();
    assertThat(fenced.elr()).containsExactly(0);
    group.unfence(0);
    ReplicaSetImage back = group.setOf("t", 0);
    assertThat(back.leader()).isEqualTo(0);
    assertThat(back.leaderEpoch()).isEqualTo(1);
    assertThat(back.isr()).containsExactly(0);
    assertThat(back.elr()).isEmpty();
  }

  @Test
  void leadershipPassesToTheNextLiveInSyncReplicaInOrderOfAssignment() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(2, 0, 1))));
    group.fence(2);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(0);
    group.fence(0);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.leader()).isEqualTo(1);
    assertThat(set.leaderEpoch()).isEqualTo(2);
    assertThat(set.isr()).containsExactly(1);
  }

  @Test
  void withMinIsrOneANodeThatLeftIsNotEligible() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    group.fence(1);
    group.fence(0);
    group.unfence(1);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(set.elr()).containsExactly(0);
  }

  @Test
  void replicaLeavingBelowMinIsrStaysEligibleAndMayLead() {
    MetadataFixture group = MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2"));
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2))));
    group.fence(2);
    assertThat(group.setOf("t", 0).elr()).isEmpty();
    group.fence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(1);
    group.fence(0);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0, 1);
    group.unfence(2);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    group.unfence(1);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.leader()).isEqualTo(1);
    assertThat(set.isr()).containsExactly(1);
    assertThat(set.elr()).containsExactly(0);
  }

  @Test
  void loweringMinIsrClearsEligibleReplicas() {
    MetadataFixture group = MetadataFixture.withNodes(2, Map.of("min.insync.replicas", "2"));
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    group.fence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(1);
    group.alter(
        MetadataFixture.topicResource("t"), MetadataFixture.set("min.insync.replicas", "1"));
    assertThat(group.setOf("t", 0).elr()).isEmpty();
  }

  @Test
  void fencingTwiceChangesNothing() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    group.fence(1);
    assertThat(group.fence(1).error()).isEqualTo(Errors.NONE);
    assertThat(group.lastRecords()).isEmpty();
  }

  @Test
  void onlyANodeThatIsNotRunningIsUnregistered() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    assertThat(group.submit(new MetadataCommand.UnregisterNode(7, true)).error())
        .isEqualTo(Errors.BROKER_ID_NOT_REGISTERED);
    MetadataReply.Done running = group.submit(new MetadataCommand.UnregisterNode(1, true));
    assertThat(running.error()).isEqualTo(Errors.INVALID_REQUEST);
    assertThat(running.message()).contains("stop it");
    group.fence(1);
    assertThat(group.submit(new MetadataCommand.UnregisterNode(1, true)).error())
        .isEqualTo(Errors.NONE);
    assertThat(group.image().nodes()).containsOnlyKeys(0);
    assertThat(group.setOf("t", 0).replicas()).as("moved off by hand").containsExactly(0, 1);
    group.start(1, Optional.empty());
    assertThat(group.image().nodes()).containsOnlyKeys(0, 1);
  }

  @Test
  void stoppingNodeHandsOverOnlySetsThatOthersCanLead() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1), 1, List.of(1, 0))));
    group.create(MetadataFixture.topic("alone", Map.of(0, List.of(0))));
    var command = new MetadataCommand.BeginShutdown(0, group.image().nodes().get(0).nodeEpoch());
    assertThat(group.submit(command).error()).isEqualTo(Errors.NONE);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(1);
    assertThat(group.setOf("t", 0).leaderEpoch()).isEqualTo(1);
    assertThat(group.setOf("t", 0).isr()).containsExactly(1);
    assertThat(group.setOf("t", 1).leaderEpoch()).isZero();
    assertThat(group.setOf("t", 1).isr()).containsExactly(1);
    assertThat(group.setOf("alone", 0).leader()).isZero();
    assertThat(group.image().nodes().get(0).controlledShutdown()).isTrue();
    assertThat(group.image().nodes().get(0).fenced()).isFalse();
    group.submit(command);
    assertThat(group.lastRecords()).isEmpty();
    var stale = new MetadataCommand.BeginShutdown(1, -5);
    assertThat(group.submit(stale).error()).isEqualTo(Errors.STALE_BROKER_EPOCH);
  }

  @Test
  void stoppingNodeKeepsLeadingIfRestartedReplicaIsNotInSync() {
    MetadataFixture group = MetadataFixture.withNodes(2);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    group.fence(1);
    group.submit(new MetadataCommand.BeginShutdown(0, group.image().nodes().get(0).nodeEpoch()));
    group.unfence(1);
    assertThat(group.setOf("t", 0).leader()).isZero();
    assertThat(group.setOf("t", 0).isr()).containsExactly(0);
  }

  @Test
  void replicaThatLacksRecordsOfAStoppingLeaderIsNotElected() {
    MetadataFixture group = MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2"));
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2))));
    long nodeEpoch = group.image().nodes().get(0).nodeEpoch();
    group.fence(2);
    group.fence(1);
    group.submit(new MetadataCommand.BeginShutdown(0, nodeEpoch));
    group.unfence(1);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.elr()).containsExactly(1);
    assertThat(set.leader()).as("the returning node has not been drained").isZero();

    var stale = new MetadataCommand.LaggingReplica(set.id(), set.leaderEpoch() - 1, 1);
    assertThat(
            group.submit(new MetadataCommand.BeginShutdown(0, nodeEpoch, List.of(stale))).error())
        .isEqualTo(Errors.FENCED_LEADER_EPOCH);
    var lagging = new MetadataCommand.LaggingReplica(set.id(), set.leaderEpoch(), 1);
    group.submit(new MetadataCommand.BeginShutdown(0, nodeEpoch, List.of(lagging)));
    group.fence(0);

    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(group.setOf("t", 0).lastKnownElr()).containsExactly(1);
  }

  @Test
  void nodeWithFullDiskLeavesIsrIfEnoughReplicasRemain() {
    MetadataFixture group = MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2"));
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2), 1, List.of(1, 0, 2))));
    group.create(MetadataFixture.topic("two", Map.of(0, List.of(0, 1))));
    var command = new MetadataCommand.LeaveInSync(0, group.image().nodes().get(0).nodeEpoch());
    assertThat(group.submit(command).error()).isEqualTo(Errors.NONE);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(1);
    assertThat(group.setOf("t", 0).leaderEpoch()).isEqualTo(1);
    assertThat(group.setOf("t", 0).isr()).containsExactly(1, 2);
    assertThat(group.setOf("t", 0).elr()).isEmpty();
    assertThat(group.setOf("t", 1).isr()).containsExactly(1, 2);
    assertThat(group.setOf("t", 1).leaderEpoch()).isZero();
    assertThat(group.setOf("two", 0).isr()).as("one would be too few").containsExactly(0, 1);
    assertThat(group.setOf("two", 0).leader()).isZero();
    group.submit(command);
    assertThat(group.lastRecords()).isEmpty();
    var stale = new MetadataCommand.LeaveInSync(1, -5);
    assertThat(group.submit(stale).error()).isEqualTo(Errors.STALE_BROKER_EPOCH);
  }

  @Test
  void nodeWithFullDiskStaysIfNoOtherReplicaIsLive() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "1"));
    group.fence(1);
    group.submit(new MetadataCommand.LeaveInSync(0, group.image().nodes().get(0).nodeEpoch()));
    assertThat(group.setOf("t", 0).leader()).isZero();
    assertThat(group.setOf("t", 0).isr()).containsExactly(0);
  }

  /** Returns the restarted replicas that are not known to have lost records. */
  private static List<Integer> witnesses(MetadataFixture group) {
    ReplicaSetImage set = group.setOf("t", 0);
    return set.replicas().stream()
        .filter(node -> set.state(node) == ReplicaState.RESTARTED)
        .toList();
  }

  private static MetadataFixture twoReplicas(Map<String, String> nodeConfig) {
    MetadataFixture group = MetadataFixture.withNodes(2, nodeConfig);
    group.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1))));
    return group;
  }

  @Test
  void replicaIsAWitnessAfterProcessKillButNotAfterMachineCrash() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.fence(1);
    group.register(1, Optional.empty());
    assertThat(witnesses(group)).containsExactly(1);
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).isEmpty();
    group.unfence(1);
    group.fence(0);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0);
  }

  @Test
  void undetectedMachineCrashRemovesReplicaFromIsr() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.registerAfterCrash(0);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.isr()).containsExactly(1);
    assertThat(set.elr()).isEmpty();
    assertThat(set.leader()).isEqualTo(1);
  }

  @Test
  void electionWaitsForAllEligibleReplicasAfterAllMachinesCrash() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.fence(0);
    group.fence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0, 1);
    group.registerAfterCrash(0);
    assertThat(group.setOf("t", 0).elr()).containsExactly(1);
    group.unfence(0);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    group.registerAfterCrash(1);
    assertThat(group.setOf("t", 0).elr()).isEmpty();
    assertThat(group.setOf("t", 0).lastKnownElr()).containsExactly(0, 1);
    group.unfence(1);
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.isr()).containsExactly(set.leader());
    assertThat(set.lossAcceptedEpoch()).isEqualTo(set.leaderEpoch());
    assertThat(set.lastKnownElr()).isEmpty();
  }

  @Test
  void fsyncDurabilityDoesNotSurviveReplacedDisk() {
    MetadataFixture group =
        twoReplicas(Map.of("min.insync.replicas", "2", "log.durability", "fsync"));
    group.fence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(1);
    group.registerWithEmptyDisk(1);
    assertThat(witnesses(group)).isEmpty();
  }

  @Test
  void nodeWithReplacedDiskNeedsAComparisonUnlessItIsTheOnlyReplica() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "1")).withPassiveNodes();
    group.create(MetadataFixture.topic("single", Map.of(0, List.of(0))));
    group.fence(1);
    group.fence(0);
    group.unfence(1);
    assertThat(group.setOf("t", 0).elr()).containsExactly(0);
    group.registerWithEmptyDisk(0);
    group.unfence(0);
    assertThat(group.setOf("t", 0).leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(group.setOf("single", 0).leader()).isEqualTo(0);
  }

  @Test
  void fsyncDurabilitySurvivesMachineCrash() {
    MetadataFixture group =
        twoReplicas(Map.of("min.insync.replicas", "2", "log.durability", "fsync"));
    group.fence(1);
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).containsExactly(1);
    group.alter(
        MetadataFixture.topicResource("t"), MetadataFixture.set("durability", "replicated"));
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).as("the topic overrides the default").isEmpty();
  }

  /**
   * The static configurations of nodes can differ, at least during a rolling change of the setting.
   */
  @Test
  void durabilityFollowsConfigOfCrashedNode() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.withNodeConfig(Map.of("min.insync.replicas", "2", "log.durability", "fsync"));
    group.fence(1);
    group.registerAfterCrash(1);
    assertThat(witnesses(group))
        .as("its previous incarnation used replicated durability")
        .isEmpty();
  }

  @Test
  void flushAfterEveryRecordCountsAsFsyncFromTheNextIncarnationOn() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.withNodeConfig(Map.of("min.insync.replicas", "2", "log.flush.interval.messages", "1"));
    group.fence(1);
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).as("its previous incarnation did not flush").isEmpty();

    group.unfence(1);
    group.catchUp(group.setOf("t", 0), 1);
    group.fence(1);
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).containsExactly(1);

    group.alter(MetadataFixture.topicResource("t"), MetadataFixture.set("flush.messages", "2"));
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).as("the topic overrides the default").isEmpty();
  }

  @Test
  void durabilityDoesNotApplyRetroactively() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.fence(1);
    var rejected = group.alter(nodeResource(""), set("log.durability", "fsync"));
    assertThat(rejected.error()).isEqualTo(Errors.INVALID_CONFIG);
    assertThat(rejected.message()).startsWith("Node 1 is down");
    assertThat(group.alter(topicResource("t"), set("durability", "fsync")).error())
        .isEqualTo(Errors.INVALID_CONFIG);
    group.registerAfterCrash(1);
    assertThat(witnesses(group)).isEmpty();
    assertThat(group.alter(topicResource("t"), set("durability", "fsync")).error())
        .isEqualTo(Errors.NONE);
  }

  @Test
  void unregisteredNodeRejoinsAsEmpty() {
    MetadataFixture group = twoReplicas(Map.of("min.insync.replicas", "2"));
    group.fence(0);
    group.fence(1);
    group.submit(new MetadataCommand.UnregisterNode(1, true));
    group.start(1, Optional.empty());
    ReplicaSetImage set = group.setOf("t", 0);
    assertThat(set.elr()).containsExactly(0);
    assertThat(set.leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
  }

  /** Every node of a copied cluster requests the new cluster ID. */
  @Test
  void copiedClusterGetsNewIdOnlyOnce() {
    MetadataFixture group = new MetadataFixture();
    group.register(0, Optional.empty());
    Uuid copy = new Uuid(7, 7);
    var rename = new MetadataCommand.RenameCluster(MetadataFixture.CLUSTER, copy);
    for (int node = 0; node < 3; node++) {
      assertThat(group.submit(rename).error()).isEqualTo(Errors.NONE);
      assertThat(group.image().clusterId()).contains(copy);
    }
    assertThat(
            group.submit(new MetadataCommand.RenameCluster(new Uuid(9, 9), new Uuid(8, 8))).error())
        .isEqualTo(Errors.INCONSISTENT_CLUSTER_ID);
    assertThat(group.image().clusterId()).contains(copy);
  }
}
