package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.set;
import static io.milena.metadata.MetadataFixture.topicResource;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a topic does not depend on the other topics that have the same replicas. */
class TopicIndependenceTest {

  private static final String MIN_ISR = "min.insync.replicas";
  private static final List<Integer> REPLICAS = List.of(0, 1, 2);

  private final MetadataFixture group = MetadataFixture.withNodes(3, Map.of(MIN_ISR, "2"));

  private void create(String name, Map<String, String> configs) {
    var topic = new MetadataCommand.NewTopic(name, -1, -1, Map.of(0, REPLICAS), configs, false);
    assertThat(group.create(topic).error()).isEqualTo(Errors.NONE);
  }

  private ReplicaSetImage setOf(String topic) {
    return group.setOf(topic, 0);
  }

  @Test
  void eachTopicKeepsAsManyEligibleReplicasAsItsMinimum() {
    create("orders", Map.of());
    create("scratch", Map.of(MIN_ISR, "1"));
    REPLICAS.forEach(group::fence);
    assertThat(setOf("orders").elr()).containsExactly(1, 2);
    assertThat(setOf("scratch").elr()).containsExactly(2);
  }

  @Test
  void loweredMinimumEndsEligibilityOnlyForItsTopic() {
    create("orders", Map.of());
    create("scratch", Map.of());
    group.fence(1);
    group.fence(2);
    group.alter(topicResource("scratch"), set(MIN_ISR, "1"));
    assertThat(setOf("orders").elr()).containsExactly(2);
    assertThat(setOf("scratch").elr()).isEmpty();
  }

  @Test
  void loweredDefaultDoesNotAffectTopicThatOverridesIt() {
    create("orders", Map.of(MIN_ISR, "2"));
    create("scratch", Map.of());
    group.fence(1);
    group.fence(2);
    group.alter(MetadataFixture.nodeResource(""), set(MIN_ISR, "1"));
    assertThat(setOf("orders").elr()).containsExactly(2);
    assertThat(setOf("scratch").elr()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"durability, fsync", "flush.messages, 1"})
  void flushedTopicSurvivesMachineCrash(String name, String value) {
    create("orders", Map.of());
    create("scratch", Map.of());
    create("logs", Map.of());
    group.alter(topicResource("orders"), set(name, value));
    REPLICAS.forEach(group::fence);
    assertThat(group.alter(topicResource("scratch"), set(name, value)).error())
        .as("a promise about records that may not have been flushed")
        .isEqualTo(Errors.INVALID_CONFIG);
    group.registerAfterCrash(2);
    assertThat(setOf("orders").state(2)).isEqualTo(ReplicaState.RESTARTED);
    assertThat(setOf("scratch").state(2)).isEqualTo(ReplicaState.RESET);
  }

  @Test
  void followerRejoinsWithoutThrottledTopic() {
    create("orders", Map.of());
    create("archive", Map.of("follower.replication.throttled.replicas", "*"));
    group.fence(2);
    group.unfence(2);
    group.catchUp(setOf("orders"), 2);
    assertThat(setOf("archive").isr()).containsExactly(0, 1);
  }

  @Test
  void settingsWithSameEffectShareOneSetWhileNodeIsDown() {
    for (int i = 3; i < 20; i++) {
      create("t" + i, Map.of("retention.ms", "" + i));
    }
    group.fence(2);
    for (int i = 3; i < 20; i++) {
      group.alter(topicResource("t" + i), set(MIN_ISR, "" + i), set("flush.messages", "" + i));
      assertThat(group.image().replicaSets()).hasSize(i < 19 ? 2 : 1);
    }
  }

  @Test
  void additionalReplicasSeparateTopicsWithDifferentMinimums() {
    List<String> names = List.of("2", "3");
    for (String name : names) {
      group.create(
          new MetadataCommand.NewTopic(
              name, -1, -1, Map.of(0, List.of(0)), Map.of(MIN_ISR, name), false));
    }
    assertThat(group.image().replicaSets()).hasSize(1);
    group.submit(
        new MetadataCommand.AlterReassignments(
            names.stream()
                .map(name ->
                    new MetadataCommand.Reassignment(
                        new TopicPartition(name, 0), Optional.of(REPLICAS)))
                .toList(),
            true));
    names.forEach(name -> group.catchUp(setOf(name), 1, 2));
    group.fence(2);
    assertThat(setOf("2").elr()).isEmpty();
    assertThat(setOf("3").elr()).containsExactly(2);
  }

  @Test
  void newTopicHasLeaderAlthoughOlderOneHasNone() {
    create("old", Map.of());
    REPLICAS.forEach(group::fence);
    group.unfence(0);
    create("new", Map.of());
    assertThat(setOf("old").leader()).isEqualTo(ReplicaSetImage.NO_LEADER);
    assertThat(setOf("new").leader()).isZero();
  }

  @Test
  void newTopicIsWritableWhileFollowerCopiesOlderOne() {
    create("old", Map.of());
    group.fence(1);
    group.fence(2);
    group.unfence(1);
    create("new", Map.of());
    assertThat(setOf("new").isr()).containsExactly(0, 1);
    group.catchUp(setOf("old"), 1);
    assertThat(group.image().replicaSets()).hasSize(1);
  }

  @Test
  void newTopicStartsOnPreferredLeaderAfterFailover() {
    create("old", Map.of());
    group.fence(0);
    group.unfence(0);
    group.catchUp(setOf("old"), 0);
    create("new", Map.of());
    assertThat(setOf("old").leader()).isEqualTo(1);
    assertThat(setOf("new").leader()).isZero();
  }
}
