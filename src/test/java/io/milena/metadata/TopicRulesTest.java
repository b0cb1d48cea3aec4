package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.nodeResource;
import static io.milena.metadata.MetadataFixture.set;
import static io.milena.metadata.MetadataFixture.topic;
import static io.milena.metadata.MetadataFixture.topicResource;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.CollidingNames;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataCommand.MorePartitions;
import io.milena.metadata.command.MetadataCommand.NewTopic;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.LoadBalance;
import io.milena.metadata.placement.Placement;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class TopicRulesTest {

  @Test
  void newTopicsPreferNodesWithLessLoadWhereTheyDoNotSpreadEvenly() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(topic("on0", Map.of(0, List.of(0))));
    group.create(topic("on1", Map.of(0, List.of(1))));
    int on0 = group.setOf("on0", 0).id();
    int on1 = group.setOf("on1", 0).id();
    group.load(Map.of(on0, 50 * LoadBalance.FLOOR, on1, 10 * LoadBalance.FLOOR));
    group.create(topic("one", 1, 1));
    assertThat(group.replicasOf("one")).containsExactly(List.of(2));
    group.create(topic("two", 2, 1));
    assertThat(group.replicasOf("two")).containsExactly(List.of(1), List.of(2));
    group.create(topic("three", 3, 1));
    assertThat(group.replicasOf("three"))
        .containsExactlyInAnyOrder(List.of(0), List.of(1), List.of(2));
    // The load is negligible, so placement is round-robin as usual.
    group.load(Map.of(on0, LoadBalance.FLOOR - 1));
    group.create(topic("idle", 1, 1));
    assertThat(group.replicasOf("idle")).containsExactly(List.of(5 % 3));
  }

  static Stream<Arguments> refusedTopics() {
    return Stream.of(
        Arguments.of(topic("", 1, 1), Errors.INVALID_TOPIC_EXCEPTION, "empty"),
        Arguments.of(topic("..", 1, 1), Errors.INVALID_TOPIC_EXCEPTION, "'..'"),
        Arguments.of(topic("a b", 1, 1), Errors.INVALID_TOPIC_EXCEPTION, "a b"),
        Arguments.of(topic("x".repeat(250), 1, 1), Errors.INVALID_TOPIC_EXCEPTION, "249"),
        Arguments.of(topic("__cluster_metadata", 1, 1), Errors.INVALID_REQUEST, "prohibited"),
        Arguments.of(topic("there", 1, 1), Errors.TOPIC_ALREADY_EXISTS, "there"),
        Arguments.of(topic("with_dot", 1, 1), Errors.INVALID_TOPIC_EXCEPTION, "with.dot"),
        Arguments.of(topic("t", 0, 1), Errors.INVALID_PARTITIONS, "non-positive"),
        Arguments.of(topic("t", -2, 1), Errors.INVALID_PARTITIONS, "non-positive"),
        Arguments.of(topic("t", 10_001, 1), Errors.POLICY_VIOLATION, "Excessively large"),
        Arguments.of(
            topic("t", Integer.MAX_VALUE, 1), Errors.POLICY_VIOLATION, "Excessively large"),
        Arguments.of(topic("t", 1, 0), Errors.INVALID_REPLICATION_FACTOR, "0"),
        Arguments.of(topic("t", 1, 4), Errors.INVALID_REPLICATION_FACTOR, "factor of 4"),
        Arguments.of(
            new NewTopic("t", 1, -1, Map.of(0, List.of(0)), Map.of(), false),
            Errors.INVALID_REQUEST,
            "numPartitions"),
        Arguments.of(
            new NewTopic("t", -1, 1, Map.of(0, List.of(0)), Map.of(), false),
            Errors.INVALID_REQUEST,
            "replication factor"),
        Arguments.of(
            topic("t", Map.of(0, List.of(0), 2, List.of(0))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "partition 1 is missing"),
        Arguments.of(
            topic("t", Map.of(0, List.of())), Errors.INVALID_REPLICA_ASSIGNMENT, "empty replica"),
        Arguments.of(
            topic("t", Map.of(0, List.of(1, 1))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "broker 1 more than once"),
        Arguments.of(
            topic("t", Map.of(0, List.of(0, 9))), Errors.INVALID_REPLICA_ASSIGNMENT, "broker 9"),
        Arguments.of(
            topic("t", Map.of(0, List.of(0, 1), 1, List.of(2))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "1 replica(s)"),
        Arguments.of(
            topic("t", Map.of("retention.msec", "1"), 1), Errors.INVALID_CONFIG, "retention.msec"),
        Arguments.of(
            topic("t", Map.of("retention.ms", "soon"), 1), Errors.INVALID_CONFIG, "retention.ms"));
  }

  @ParameterizedTest
  @MethodSource("refusedTopics")
  void rejectedTopicReportsReasonAndChangesNothing(NewTopic topic, Errors error, String part) {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(topic("there", 1, 1));
    group.create(topic("with.dot", 1, 1));
    MetadataReply.TopicCreated rejected = group.create(topic);
    assertThat(rejected.error()).isEqualTo(error);
    assertThat(rejected.message()).contains(part);
    assertThat(rejected.topicId()).isEmpty();
    assertThat(group.lastRecords()).isEmpty();
  }

  @Test
  void createdTopicHasItsConfigsAndDefaults() {
    MetadataFixture group =
        MetadataFixture.withNodes(
            3, Map.of("num.partitions", "6", "default.replication.factor", "2"));
    MetadataReply.TopicCreated created =
        group.create(new NewTopic("t", -1, -1, Map.of(), Map.of("retention.ms", "5"), false));
    assertThat(created.error()).isEqualTo(Errors.NONE);
    assertThat(created.partitionCount()).isEqualTo(6);
    assertThat(created.replicationFactor()).isEqualTo(2);
    assertThat(group.image().topic(created.topicId().orElseThrow()).name()).isEqualTo("t");
    assertThat(group.image().overrides(MetadataFixture.topicResource("t")))
        .containsExactly(Map.entry("retention.ms", "5"));
  }

  @Test
  void rejectedTopicDoesNotPreventCreatingOthers() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    var reply =
        group.submit(
            new MetadataCommand.CreateTopics(
                List.of(topic("a", 1, 1), topic("b", 0, 1), topic("c", 1, 1), topic("c", 2, 1)),
                false));
    assertThat(reply.topics())
        .extracting(MetadataReply.TopicCreated::error)
        .containsExactly(
            Errors.NONE, Errors.INVALID_PARTITIONS, Errors.INVALID_REQUEST, Errors.INVALID_REQUEST);
    assertThat(group.image().topicsByName()).containsOnlyKeys("a");
  }

  @Test
  void rejectsCollidingNamesWithinOneRequest() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.create(topic("old.one", 1, 1));
    var reply =
        group.submit(
            new MetadataCommand.CreateTopics(
                List.of(topic("a.b", 1, 1), topic("a_b", 1, 1), topic("old_one", 1, 1)), false));
    assertThat(reply.topics())
        .extracting(MetadataReply.TopicCreated::error)
        .containsExactly(
            Errors.NONE, Errors.INVALID_TOPIC_EXCEPTION, Errors.INVALID_TOPIC_EXCEPTION);
  }

  @Test
  void limitsTheTopicsWithTheSameHashCode() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    List<String> names = CollidingNames.of(6);
    names.forEach(name -> group.create(topic(name, 1, 1)));
    assertThat(group.image().topicsByName()).hasSize(32);
    assertThat(group.create(topic(names.getLast(), 1, 1)).error())
        .isEqualTo(Errors.INVALID_TOPIC_EXCEPTION);

    var first = new MetadataCommand.TopicReference(Optional.of(names.getFirst()), Optional.empty());
    group.submit(new MetadataCommand.DeleteTopics(List.of(first)));
    assertThat(group.create(topic(names.getLast(), 1, 1)).error()).isEqualTo(Errors.NONE);
  }

  @Test
  void equalHashCodesCannotPreventAnInternalTopic() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    String internal = "__transaction_state";
    for (int variant = 1; variant <= 32; variant++) {
      char[] name = internal.toCharArray();
      for (int bit = 0; bit < 6; bit++) {
        int at = List.of(2, 4, 6, 8, 10, 14).get(bit);
        if ((variant >> bit & 1) == 1) {
          name[at]++;
          name[at + 1] -= 31;
        }
      }
      group.create(topic(new String(name), 1, 1));
    }
    assertThat(group.image().topics().namesByHash()).containsEntry(internal.hashCode(), 32);

    assertThat(group.create(topic(internal, 1, 1)).error()).isEqualTo(Errors.NONE);
  }

  @Test
  void sumOfAddedPartitionsDoesNotOverflow() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.create(topic("a", 1, 1));
    group.create(topic("b", 1, 1));
    var reply =
        group.submit(
            new MetadataCommand.CreatePartitions(
                List.of(
                    new MorePartitions("a", 5, List.of()),
                    new MorePartitions("b", Integer.MAX_VALUE, List.of())),
                false));
    assertThat(reply.results())
        .extracting(MetadataReply.ItemResult::error)
        .containsExactly(Errors.NONE, Errors.POLICY_VIOLATION);
  }

  @Test
  void partitionsOfOneRequestAreBoundedTogether() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    var reply =
        group.submit(
            new MetadataCommand.CreateTopics(
                List.of(topic("a", 9_999, 1), topic("b", 2, 1), topic("c", 1, 1)), false));
    assertThat(reply.topics())
        .extracting(MetadataReply.TopicCreated::error)
        .containsExactly(Errors.NONE, Errors.POLICY_VIOLATION, Errors.NONE);
  }

  @Test
  void validateOnlyDecidesTheSameAndChangesNothing() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    var reply =
        group.submit(
            new MetadataCommand.CreateTopics(List.of(topic("a", 3, 1), topic("b", 0, 1)), true));
    assertThat(reply.topics())
        .extracting(MetadataReply.TopicCreated::error)
        .containsExactly(Errors.NONE, Errors.INVALID_PARTITIONS);
    assertThat(reply.topics().getFirst().topicId()).isEmpty();
    assertThat(group.lastRecords()).isEmpty();
  }

  @Test
  void withEveryNodeFencedNoTopicIsCreated() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.fence(0);
    assertThat(group.create(topic("t", 1, 1)).message()).contains("fenced");
    assertThat(group.create(topic("t", Map.of(0, List.of(0)))).error())
        .isEqualTo(Errors.INVALID_REPLICA_ASSIGNMENT);
  }

  @Test
  void aFencedNodeIsAReplicaOnlyWhereItIsNeededAndNotInSync() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.fence(1);
    group.create(topic("two", 10, 2));
    assertThat(group.replicasOf("two")).noneMatch(replicas -> replicas.contains(1));
    group.create(topic("three", 1, 3));
    ReplicaSetImage set = group.setOf("three", 0);
    assertThat(set.replicas()).hasSize(3).endsWith(1);
    assertThat(set.isr()).containsExactlyInAnyOrder(0, 2);
  }

  @Test
  void onOneNodeEveryPartitionSharesOneSet() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    group.create(topic("a", 50, 1));
    group.create(topic("b", 50, 1));
    group.create(topic("c", Map.of(0, List.of(0))));
    assertThat(group.image().replicaSets()).hasSize(1);
    assertThat(group.setOf("c", 0).replicas()).containsExactly(0);
  }

  @Test
  void preferredLeadersRotateOverTheNodesAndSetsStayFew() {
    MetadataFixture group = MetadataFixture.withNodes(12);
    group.create(topic("t", 1_200, 3));
    for (int node = 0; node < 12; node++) {
      int leader = node;
      assertThat(group.replicasOf("t")).filteredOn(r -> r.getFirst() == leader).hasSize(100);
    }
    assertThat(group.image().replicaSets()).hasSize(12 * Placement.SETS_PER_LEADER_MAX);
    group.create(topic("u", 600, 3));
    assertThat(group.image().replicaSets()).hasSize(12 * Placement.SETS_PER_LEADER_MAX);
  }

  @Test
  void theFollowersOfALeaderDifferSoThatItsLoadIsSpreadWhenItDies() {
    MetadataFixture group = MetadataFixture.withNodes(4);
    group.create(topic("t", 12, 2));
    group.fence(0);
    List<Integer> successors =
        group.image().replicaSets().values().stream()
            .filter(set -> set.replicas().getFirst() == 0)
            .map(ReplicaSetImage::leader)
            .toList();
    assertThat(successors).containsExactlyInAnyOrder(1, 2, 3);
  }

  @ParameterizedTest
  @CsvSource({
    // racks, partitions per topic, successors, copysets
    "1, 288, 8, 96",
    "1, 12, 8, 96",
    "1, 1, 8, 96",
    "2, 288, 6, 60",
    "3, 288, 8, 60",
    "3, 12, 8, 60",
    "4, 288, 8, 84"
  })
  void leadersOfFailedNodeSpreadEvenlyOnTwelveNodes(
      int racks, int partitions, int successors, int copysets) {
    MetadataFixture group = new MetadataFixture();
    for (int node = 0; node < 12; node++) {
      group.start(node, racks == 1 ? Optional.empty() : Optional.of("rack-" + node % racks));
    }
    for (int i = 0; i < 288 / partitions; i++) {
      group.create(topic("t" + i, partitions, 3));
    }
    group.fence(5);
    Map<Integer, Integer> gained = new HashMap<>();
    Collection<ReplicaSetImage> sets = group.image().replicaSets().values();
    sets.stream()
        .filter(set -> set.replicas().getFirst() == 5)
        .forEach(set ->
            gained.merge(set.leader(), ReplicaSets.size(group.image(), set.id()), Integer::sum));
    assertThat(gained.values()).hasSize(successors).allMatch(count -> count <= 24 / successors + 1);
    assertThat(sets).hasSize(12 * successors);
    assertThat(sets.stream().map(set -> new HashSet<>(set.replicas())).distinct().count())
        .isEqualTo(copysets);
    for (int node : group.image().nodes().keySet()) {
      assertThat(sets).filteredOn(set -> set.replicas().contains(node)).hasSize(3 * successors);
    }
  }

  @Test
  void replicasSpreadOverRacks() {
    MetadataFixture group = new MetadataFixture();
    for (int node = 0; node < 6; node++) {
      group.start(node, Optional.of("rack-" + node / 2));
    }
    group.create(topic("t", 60, 3));
    assertThat(group.replicasOf("t"))
        .allSatisfy(replicas ->
            assertThat(new HashSet<>(replicas.stream().map(node -> node / 2).toList())).hasSize(3));
  }

  @Test
  void keepsManualAssignment() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(topic("t", Map.of(0, List.of(2, 0), 1, List.of(0, 2), 2, List.of(2, 0))));
    assertThat(group.replicasOf("t")).containsExactly(List.of(2, 0), List.of(0, 2), List.of(2, 0));
    assertThat(group.setOf("t", 0).id()).isEqualTo(group.setOf("t", 2).id());
    assertThat(group.setOf("t", 0).leader()).isEqualTo(2);
  }

  @Test
  void addedPartitionsContinueRotation() {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(topic("t", 2, 2));
    var reply = more(group, new MorePartitions("t", 6, List.of()));
    assertThat(reply.error()).isEqualTo(Errors.NONE);
    assertThat(group.replicasOf("t")).hasSize(6);
    for (int node = 0; node < 3; node++) {
      int leader = node;
      assertThat(group.replicasOf("t")).filteredOn(r -> r.getFirst() == leader).hasSize(2);
    }
  }

  static Stream<Arguments> refusedPartitions() {
    return Stream.of(
        Arguments.of(
            new MorePartitions("none", 3, List.of()),
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            "does not host"),
        Arguments.of(new MorePartitions("t", 2, List.of()), Errors.INVALID_PARTITIONS, "already"),
        Arguments.of(new MorePartitions("t", 1, List.of()), Errors.INVALID_PARTITIONS, "increase"),
        Arguments.of(new MorePartitions("t", 0, List.of()), Errors.INVALID_PARTITIONS, "increase"),
        Arguments.of(
            new MorePartitions("t", 20_000, List.of()),
            Errors.POLICY_VIOLATION,
            "Excessively large"),
        Arguments.of(
            new MorePartitions("t", 4, List.of(List.of(0, 1))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "only 1"),
        Arguments.of(
            new MorePartitions("t", 3, List.of(List.of(0))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "1 replica(s)"),
        Arguments.of(
            new MorePartitions("t", 3, List.of(List.of(0, 7))),
            Errors.INVALID_REPLICA_ASSIGNMENT,
            "broker 7"));
  }

  @ParameterizedTest
  @MethodSource("refusedPartitions")
  void rejectedPartitionsReportReason(MorePartitions topic, Errors error, String part) {
    MetadataFixture group = MetadataFixture.withNodes(3);
    group.create(topic("t", 2, 2));
    var rejected = more(group, topic);
    assertThat(rejected.error()).isEqualTo(error);
    assertThat(rejected.message()).contains(part);
    assertThat(group.lastRecords()).isEmpty();
  }

  private static MetadataReply.ItemResult<String> more(
      MetadataFixture group, MorePartitions topic) {
    return group
        .submit(new MetadataCommand.CreatePartitions(List.of(topic), false))
        .results()
        .getFirst();
  }

  @Test
  void deletingTopicDeletesItsConfigs() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    var before = group.image().configs();
    Uuid id = group.create(topic("t", Map.of("retention.ms", "5"), 3)).topicId().orElseThrow();
    var deleted = delete(group, byId(id));
    assertThat(deleted).extracting(MetadataReply.TopicDeleted::error).containsExactly(Errors.NONE);
    assertThat(deleted.getFirst().name()).contains("t");
    assertThat(group.image().topicsByName()).isEmpty();
    assertThat(group.image().configs()).isEqualTo(before);
  }

  @Test
  void unknownOrRepeatedTopicsAreNotDeleted() {
    MetadataFixture group = MetadataFixture.withNodes(1);
    Uuid id = group.create(topic("t", 1, 1)).topicId().orElseThrow();
    group.create(topic("u", 1, 1));
    assertThat(
            delete(
                group,
                byName("none"),
                byId(new Uuid(1, 1)),
                byName("u"),
                byName("u"),
                byName("t"),
                byId(id),
                new TopicReference(Optional.empty(), Optional.empty())))
        .extracting(MetadataReply.TopicDeleted::error)
        .containsExactly(
            Errors.UNKNOWN_TOPIC_OR_PARTITION,
            Errors.UNKNOWN_TOPIC_ID,
            Errors.INVALID_REQUEST,
            Errors.INVALID_REQUEST,
            Errors.NONE,
            Errors.INVALID_REQUEST,
            Errors.INVALID_REQUEST);
    assertThat(group.image().topicsByName()).containsOnlyKeys("u");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"__consumer_offsets", "__transaction_state", "__share_group_state", "_schemas"})
  void topicWithClusterStateIsProtectedUnlessASettingAllowsTheChange(String name) {
    MetadataFixture group = MetadataFixture.withNodes(1);
    Uuid id = group.create(topic(name, 1, 1)).topicId().orElseThrow();
    var resource = topicResource(name);
    assertThat(group.alter(resource, set("segment.ms", "60000")).error()).isEqualTo(Errors.NONE);
    assertThat(group.alter(resource, set("cleanup.policy", "compact")).error())
        .isEqualTo(Errors.NONE);
    var resetAll =
        new MetadataCommand.AlterConfigs(
            List.of(new MetadataCommand.ConfigChanges(resource, List.of(), true)), false);
    Supplier<List<Errors>> changes =
        () ->
            List.of(
                group.alter(resource, set("cleanup.policy", "compact,delete")).error(),
                group.submit(resetAll).results().getFirst().error(),
                more(group, new MorePartitions(name, 2, List.of())).error(),
                delete(group, byId(id)).getFirst().error());

    assertThat(changes.get()).containsOnly(Errors.POLICY_VIOLATION);
    group.alter(nodeResource(""), set("internal.topic.protection.enable", "false"));
    assertThat(changes.get()).containsOnly(Errors.NONE);
  }

  @Test
  void deletionCanBeDisabled() {
    MetadataFixture group = MetadataFixture.withNodes(1, Map.of("delete.topic.enable", "false"));
    group.create(topic("t", 1, 1));
    assertThat(delete(group, byName("t")).getFirst().error())
        .isEqualTo(Errors.TOPIC_DELETION_DISABLED);
  }

  @Test
  void emptySetsAreKeptWhileFewAndRemovedWhenMany() {
    MetadataFixture group = MetadataFixture.withNodes(9);
    group.create(topic("few", Map.of(0, List.of(0, 1))));
    delete(group, byName("few"));
    assertThat(group.image().replicaSets()).hasSize(1);
    Map<Integer, List<Integer>> pairs =
        IntStream.range(0, 81)
            .filter(i -> i / 9 != i % 9)
            .mapToObj(i -> List.of(i / 9, i % 9))
            .collect(java.util.HashMap::new, (map, pair) -> map.put(map.size(), pair), Map::putAll);
    group.create(topic("many", pairs));
    assertThat(group.image().replicaSets()).hasSize(72);
    delete(group, byName("many"));
    assertThat(group.image().replicaSets()).isEmpty();
    group.create(topic("again", 1, 1));
    assertThat(group.setOf("again", 0).id()).isEqualTo(72);
  }

  private static TopicReference byName(String name) {
    return new TopicReference(Optional.of(name), Optional.empty());
  }

  private static TopicReference byId(Uuid id) {
    return new TopicReference(Optional.empty(), Optional.of(id));
  }

  private static List<MetadataReply.TopicDeleted> delete(
      MetadataFixture group, TopicReference... topics) {
    return group.submit(new MetadataCommand.DeleteTopics(List.of(topics))).topics();
  }
}
