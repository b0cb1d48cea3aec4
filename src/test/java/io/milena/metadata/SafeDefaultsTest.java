package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.nodeResource;
import static io.milena.metadata.MetadataFixture.set;
import static io.milena.metadata.MetadataFixture.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.balance.BalancePlanner;
import io.milena.metadata.balance.BalancePolicy;
import io.milena.metadata.balance.ClusterUsage;
import io.milena.metadata.balance.GrowthStep;
import io.milena.metadata.balance.Outages;
import io.milena.metadata.balance.Volume;
import io.milena.metadata.command.MetadataCommand.AlterConfigs;
import io.milena.metadata.command.MetadataCommand.AlterReassignments;
import io.milena.metadata.command.MetadataCommand.ConfigChanges;
import io.milena.metadata.command.MetadataCommand.CreatePartitions;
import io.milena.metadata.command.MetadataCommand.FeatureUpdate;
import io.milena.metadata.command.MetadataCommand.GrowReplicas;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.command.MetadataCommand.MoveReplicas;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataCommand.Reassignment;
import io.milena.metadata.command.MetadataCommand.ReplicaMove;
import io.milena.metadata.command.MetadataCommand.UpdateFeatures;
import io.milena.metadata.config.EffectiveConfigs;
import io.milena.metadata.config.RegisteredSettings;
import io.milena.metadata.config.ReplicaSetConfigs;
import io.milena.metadata.image.ClusterFeatures;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.MetadataRecordCodec;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SafeDefaultsTest {

  private static final String FACTOR = "default.replication.factor";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String CONTROLLER = "process.roles=controller";

  private static final long GIB = 1L << 30;

  private final MetadataFixture cluster = new MetadataFixture();
  private final Map<Integer, Long> diskBytes = new HashMap<>();
  private Map<String, String> firstConfig = Map.of();

  private void bootstrap(int nodes, String settings) {
    start(0, RegisteredSettings.BOOTSTRAP_NODES + "=" + nodes + " " + settings);
  }

  private void start(int id, String settings) {
    Map<String, String> config = new HashMap<>();
    for (String each : settings.trim().split(" +", -1)) {
      if (!each.isEmpty()) {
        config.put(each.split("=", 2)[0], each.split("=", 2)[1]);
      }
    }
    if (id == 0) {
      cluster.withNodeConfig(config);
      firstConfig = config;
    }
    assertThat(cluster.startWith(id, config).error()).isEqualTo(Errors.NONE);
    grow();
  }

  /** Plans a step of the balancer, with 1 GiB in each replica. */
  private GrowthStep planGrowth() {
    MetadataImage image = cluster.image();
    ClusterUsage usage = new ClusterUsage(image);
    Map<Integer, Long> used = new HashMap<>();
    for (TopicImage topic : image.topicsByName().values()) {
      for (PartitionImage partition : topic.partitions()) {
        for (int node : image.replicaSetOf(partition).isr()) {
          usage.addReplica(node, topic.id(), partition.partition(), GIB, false);
          used.merge(node, GIB, Long::sum);
        }
      }
    }
    for (int node : image.nodes().keySet()) {
      long total = diskBytes.getOrDefault(node, 1_000 * GIB);
      usage.addNode(node, List.of(new Volume(total, used.getOrDefault(node, 0L))));
    }
    return GrowthStep.plan(
        usage,
        BalancePolicy.of(image, firstConfig),
        new BalancePlanner.Goals(Set.of(), false, new Outages(Map.of(), Set.of())),
        SafeDefaults.replicationFactor(image, firstConfig));
  }

  private void grow() {
    assertThat(cluster.submit(new GrowReplicas(planGrowth().moves())).results())
        .allMatch(result -> result.isDone());
  }

  private String defaults() {
    return EffectiveConfigs.effectiveNodeValue(cluster.image(), Map.of(), FACTOR)
        + "/"
        + EffectiveConfigs.effectiveNodeValue(cluster.image(), Map.of(), MIN_ISR);
  }

  private int minIsr(String topic) {
    ReplicaSetImage set = cluster.setOf(topic, 0);
    return set.minInSyncReplicas(ReplicaSetConfigs.minIsr(cluster.image(), set));
  }

  private List<Integer> sizes(String topic) {
    return cluster.replicasOf(topic).stream().map(List::size).toList();
  }

  private void upgrade() {
    var update = new FeatureUpdate(ClusterFeatures.FORMATS, (short) 11, false);
    assertThat(cluster.submit(new UpdateFeatures(List.of(update), false)).results())
        .allMatch(result -> result.isDone());
  }

  /** Lets new replicas catch up until no reassignment remains. */
  private void settle() {
    grow();
    cluster.image().replicaSets().values().stream()
        .filter(set -> !set.addingReplicas().isEmpty())
        .findFirst()
        .ifPresent(set -> {
          cluster.catchUp(set, set.addingReplicas().toArray(Integer[]::new));
          settle();
        });
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', 3/2",
    "default.replication.factor=1, '', 1/2",
    "'', min.insync.replicas=1, 3/1",
    "default.replication.factor=3, '', 3/2",
    "default.replication.factor=2, '', 2/1",
    "offsets.topic.replication.factor=2, '', 3/1",
    "'', default.replication.factor=4 min.insync.replicas=3, 4/3",
    // A Helm release or a local cluster that grows from one node
    "default.replication.factor=1 min.insync.replicas=1,"
        + " default.replication.factor=3 min.insync.replicas=2, 3/2"
  })
  void theThirdBrokerRaisesWhatNobodyHasSet(String first, String third, String expected) {
    bootstrap(1, first);
    start(1, "");
    start(2, third);

    assertThat(defaults()).isEqualTo(expected);
    assertThat(cluster.image().overrides(RegisteredSettings.PENDING_DEFAULTS)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "'', 3/2",
    "default.replication.factor=3, 3/2",
    "default.replication.factor=2, 2/1",
    "default.replication.factor=1 min.insync.replicas=1, 1/1"
  })
  void aClusterOfAnEarlierReleaseGetsTheDefaultsWhenItsUpgradeIsFinalized(
      String settings, String expected) {
    start(0, settings);
    cluster.atFormatLevel(10);
    start(1, settings);
    start(2, settings);
    cluster.create(topic("one", 1, 1));
    cluster.create(topic("two", 1, 2));
    assertThat(defaults()).endsWith("/1");

    upgrade();

    assertThat(defaults()).isEqualTo(expected);
    assertThat(sizes("one")).containsOnly(1);
    assertThat(sizes("two")).containsOnly(2);
    assertThat(minIsr("two")).isEqualTo(1);
  }

  @Test
  void theTopicsOfAnUpgradedSingleNodeGrow() {
    start(0, "");
    cluster.atFormatLevel(10);
    cluster.create(topic("old", 2, -1));
    cluster.create(topic("placed", Map.of(0, List.of(0))));
    assertThat(cluster.image().balance().growingTopics()).isEmpty();

    upgrade();
    start(1, "");
    start(2, "");
    settle();

    assertThat(defaults()).isEqualTo("3/2");
    assertThat(sizes("old")).containsOnly(3);
    assertThat(minIsr("old")).isEqualTo(2);
    assertThat(sizes("placed")).containsOnly(1);
  }

  @Test
  void aTopicThatRequestedNoFactorGrowsAsBrokersJoin() {
    bootstrap(1, "");
    cluster.create(topic("first", 2 * GrowthStep.PARTITIONS_MAX + 1, -1));
    cluster.create(topic("explicit", 2, 1));
    start(1, "");
    cluster.create(topic("second", 2, -1));
    assertThat(sizes("second")).containsOnly(2);
    assertThat(sizes("first")).filteredOn(size -> size == 2).hasSize(GrowthStep.PARTITIONS_MAX);
    settle();
    assertThat(sizes("first")).containsOnly(2);

    start(2, "");
    cluster.submit(
        new CreatePartitions(List.of(new MorePartitions("second", 3, List.of())), false));
    assertThat(cluster.setOf("second", 2).isr()).hasSize(3);
    settle();
    start(3, "");

    assertThat(sizes("first")).containsOnly(3);
    assertThat(sizes("second")).containsOnly(3);
    assertThat(sizes("explicit")).containsOnly(1);
    assertThat(cluster.image().balance().growingTopics()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", Topic.GROUP_METADATA_TOPIC_NAME, Topic.TRANSACTION_STATE_TOPIC_NAME})
  void theMinimumOfTwoAppliesOnceTheThirdReplicaIsInSync(String name) {
    bootstrap(1, "");
    boolean hasOwnMinimum = name.equals(Topic.TRANSACTION_STATE_TOPIC_NAME);
    cluster.create(
        new NewTopic(
            name, 1, -1, Map.of(), hasOwnMinimum ? Map.of(MIN_ISR, "2") : Map.of(), false));
    start(1, "");
    settle();
    assertThat(minIsr(name)).isEqualTo(1);

    start(2, "");
    assertThat(cluster.setOf(name, 0).addingReplicas()).containsExactly(2);
    assertThat(cluster.setOf(name, 0).isrSizeToCommit(2)).isEqualTo(1);
    cluster.alter(MetadataFixture.topicResource(name), set("segment.ms", "100000"));
    assertThat(minIsr(name)).isEqualTo(1);

    settle();
    assertThat(cluster.setOf(name, 0).isrSizeToCommit(2)).isEqualTo(2);
    assertThat(minIsr(name)).isEqualTo(2);
  }

  @Test
  void aChosenMinimumAppliesDuringTheGrowth() {
    bootstrap(1, "");
    start(1, "");
    cluster.create(new NewTopic("created", 1, -1, Map.of(), Map.of(MIN_ISR, "2"), false));
    cluster.create(topic("altered", 1, -1));
    start(2, "");
    cluster.alter(MetadataFixture.topicResource("altered"), set(MIN_ISR, "2"));

    assertThat(minIsr("created")).isEqualTo(2);
    assertThat(minIsr("altered")).isEqualTo(2);
  }

  @Test
  void aLaterChoiceOfTheReplicasStays() {
    bootstrap(1, "");
    List.of("reassigned", "lowered", "confirmed")
        .forEach(name -> cluster.create(topic(name, 2, -1)));
    cluster.submit(
        new MoveReplicas(
            List.of(new ReplicaMove(new TopicPartition("confirmed", 0), List.of(0), List.of(0)))));
    start(1, "");
    settle();
    cluster.submit(
        new MoveReplicas(
            List.of(new ReplicaMove(new TopicPartition("lowered", 0), List.of(0, 1), List.of(0)))));
    cluster.submit(
        new AlterReassignments(
            List.of(
                new Reassignment(new TopicPartition("reassigned", 0), Optional.of(List.of(1, 0)))),
            true));
    start(2, "");
    settle();

    assertThat(sizes("confirmed")).containsExactly(1, 1);
    assertThat(sizes("lowered")).containsExactly(1, 2);
    assertThat(sizes("reassigned")).containsExactly(2, 3);
    assertThat(minIsr("reassigned")).isEqualTo(1);
  }

  @Test
  void aBrokerGainsOnlyTheReplicasForWhichItHasRoom() {
    bootstrap(1, "");
    cluster.create(topic("t", 20, -1));
    diskBytes.put(1, 10 * GIB);
    start(1, "");
    settle();
    assertThat(sizes("t")).as("75 % of the disk").filteredOn(size -> size == 2).hasSize(7);
    assertThat(planGrowth().blocker()).get().asString().contains("no other active broker has room");

    start(2, "");
    settle();
    assertThat(sizes("t")).containsOnly(2, 3).filteredOn(size -> size == 3).hasSize(7);

    diskBytes.put(1, 100 * GIB);
    settle();
    assertThat(sizes("t")).containsOnly(3);
    assertThat(planGrowth().blocker()).isEmpty();
  }

  @Test
  void aStepDoesNotOverrideAChoiceThatFollowedItsPlan() {
    bootstrap(1, "");
    cluster.create(topic("t", 1, -1));
    assertThat(cluster.startWith(1, Map.of()).error()).isEqualTo(Errors.NONE);
    List<ReplicaMove> planned = planGrowth().moves();
    cluster.submit(
        new MoveReplicas(
            List.of(new ReplicaMove(new TopicPartition("t", 0), List.of(0), List.of(0)))));

    assertThat(cluster.submit(new GrowReplicas(planned)).results())
        .singleElement()
        .matches(result -> !result.isDone());
    assertThat(sizes("t")).containsOnly(1);
  }

  @Test
  void aChosenDefaultOfOneStays() {
    bootstrap(1, "default.replication.factor=1");
    cluster.create(topic("t", 1, -1));
    start(1, "");
    start(2, "");

    assertThat(sizes("t")).containsOnly(1);
  }

  @Test
  void aSnapshotKeepsTheGrowingTopics() {
    bootstrap(1, "");
    Uuid id = cluster.create(topic("t", 1, -1)).topicId().orElseThrow();

    assertThat(
            MetadataRecordCodec.decodeImage(MetadataRecordCodec.encodeImage(cluster.image()))
                .balance()
                .growingTopics())
        .containsExactly(id);
  }

  @Test
  void aDynamicValueOfOneIsKept() {
    bootstrap(1, "");
    cluster.alter(nodeResource(""), set(MIN_ISR, "1"));
    start(1, "");
    start(2, "");
    assertThat(defaults()).isEqualTo("3/1");

    cluster.alter(nodeResource(""), set(FACTOR, "1"));
    start(3, "");
    assertThat(defaults()).isEqualTo("1/1");
  }

  @Test
  void replacingAllDefaultsKeepsTheSafeOnes() {
    bootstrap(1, "");
    start(1, "");
    start(2, "");
    var changes = new ConfigChanges(nodeResource(""), List.of(set("num.partitions", "2")), true);

    cluster.submit(new AlterConfigs(List.of(changes), false));

    assertThat(defaults()).isEqualTo("3/2");
  }

  @Test
  void aSettingOfAControllerIsExplicit() {
    bootstrap(1, CONTROLLER + " min.insync.replicas=1");
    List.of(1, 2, 3).forEach(id -> start(id, ""));

    assertThat(defaults()).isEqualTo("3/1");
  }

  @Test
  void controllersDoNotCount() {
    bootstrap(3, CONTROLLER);
    start(1, CONTROLLER);
    start(2, CONTROLLER);
    start(3, "");
    start(4, "");
    assertThat(cluster.create(topic("early", 1, -1)).error()).isEqualTo(Errors.NONE);
    assertThat(defaults()).isEqualTo("1/1");

    start(5, "");
    assertThat(defaults()).isEqualTo("3/2");
  }

  @Test
  void existingTopicsStayAsWritableAsTheyWere() {
    bootstrap(1, "");
    start(1, "");
    cluster.create(topic("one", 1, -1));
    cluster.create(topic("two", 1, 2));
    start(2, "");
    cluster.fence(2);
    cluster.create(topic("three", 1, -1));

    assertThat(minIsr("one")).isEqualTo(1);
    assertThat(minIsr("two")).isEqualTo(1);
    assertThat(minIsr("three")).isEqualTo(2);
    assertThat(cluster.setOf("three", 0).replicas()).hasSize(3);
    assertThat(cluster.setOf("three", 0).isr()).hasSize(2);
  }

  @Test
  void noTopicGetsOneReplicaByDefaultWhileAJoinListIsRegistering() {
    bootstrap(3, "");
    start(1, "");
    assertThat(cluster.create(topic("t", 1, -1)).message()).contains("Only 2 of the 3 nodes");
    assertThat(cluster.create(topic("explicit", 1, 1)).error()).isEqualTo(Errors.NONE);

    start(2, CONTROLLER);
    assertThat(cluster.create(topic("t", 1, -1)).error()).isEqualTo(Errors.NONE);
  }
}
