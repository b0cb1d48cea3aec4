package io.milena.broker.group.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.StreamsInvalidTopologyException;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.CopartitionGroup;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TopicInfo;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse.Status;
import org.junit.jupiter.api.Test;

/** Tests the validation of topologies, and the topics and tasks that result from them. */
class TopicLayoutTest {

  private final StreamsDriver driver = new StreamsDriver();
  private final StreamsGroupHeartbeatRequestData.Topology topology = StreamsDriver.topology();
  private final Subtopology first = topology.subtopologies().getFirst();
  private final Subtopology second = topology.subtopologies().getLast();

  private TopicLayout layout() {
    return new TopicLayout(TopologyParser.parse(topology), driver.image);
  }

  private void joinWithTable() {
    driver.topic("in", 3);
    driver.topic("table", 5);
    second
        .setSourceTopics(List.of("table"))
        .setCopartitionGroups(
            List.of(
                new CopartitionGroup()
                    .setSourceTopics(List.of((short) 0))
                    .setRepartitionSourceTopics(List.of((short) 0))));
  }

  @Test
  void internalTopicsAreAsLargeAsTheLargestInput() {
    first.setSourceTopics(List.of("in", "more"));
    driver.topic("in", 3);
    assertThat(layout().problem())
        .isEqualTo(
            new TopicLayout.Problem(
                Status.MISSING_SOURCE_TOPICS, "Source topics more are missing."));
    assertThat(layout().missingTopics()).isEmpty();

    driver.topic("more", 4);
    assertThat(layout().problem().status()).isEqualTo(Status.MISSING_INTERNAL_TOPICS);
    assertThat(Topology.names(layout().missingTopics()))
        .containsExactly("repartition", "changelog");
    assertThat(layout().tasks()).isEmpty();

    driver.topic("repartition", 4);
    driver.topic("changelog", 4);
    assertThat(layout().tasks()).hasSize(8);
    assertThat(layout().inputsOf(Task.active("0", 3)))
        .map(Object::toString)
        .containsExactly("more-3");
  }

  @Test
  void sizeIsDerivedThroughAChainOfRepartitionTopicsInAnyOrder() {
    driver.topic("in", 3);
    second.setRepartitionSinkTopics(List.of("next"));
    Subtopology third =
        new Subtopology()
            .setSubtopologyId("2")
            .setRepartitionSourceTopics(List.of(new TopicInfo().setName("next")));
    topology.setSubtopologies(List.of(third, second, first));
    assertThat(layout().partitions("next")).isEqualTo(3);
    second.repartitionSourceTopics().getFirst().setPartitions(7);
    assertThat(layout().partitions("next")).isEqualTo(7);
  }

  @Test
  void repartitionTopicFollowsTheTopicThatItIsJoinedWith() {
    joinWithTable();
    assertThat(layout().partitions("repartition")).isEqualTo(5);
    assertThat(layout().partitions("changelog")).isEqualTo(5);
  }

  @Test
  void joinedTopicsWithDifferentFixedSizesAreReported() {
    joinWithTable();
    second.repartitionSourceTopics().getFirst().setPartitions(2);
    assertThat(layout().problem().status()).isEqualTo(Status.INCORRECTLY_PARTITIONED_TOPICS);
    assertThat(layout().problem().detail()).contains("repartition (2), table (5)");
    assertThat(layout().missingTopics()).isEmpty();
  }

  @Test
  void internalTopicOfTheWrongSizeIsReported() {
    driver.topics(3);
    driver.topic("in", 4);
    assertThat(layout().problem().status()).isEqualTo(Status.INCORRECTLY_PARTITIONED_TOPICS);
    assertThat(layout().problem().detail()).contains("repartition has 3 partitions", "requires 4");
  }

  @Test
  void sourceTopicThatServesAsChangelogMayBeSmallerThanOtherInputs() {
    driver.topics(3);
    driver.topic("table", 1);
    first
        .setSourceTopics(List.of("in", "table"))
        .setStateChangelogTopics(List.of(new TopicInfo().setName("table")));
    assertThat(layout().problem()).isNull();
  }

  @Test
  void invalidTopologiesAreRejected() {
    assertInvalid("internal topic", it -> it.setSourceTopics(List.of("__consumer_offsets")));
    assertInvalid("is invalid", it -> it.setSourceTopics(List.of("a b")));
    assertInvalid("no source topics", it -> it.setSourceTopics(List.of()));
    assertInvalid("more than once", it -> it.setSourceTopics(List.of("repartition")));
    assertInvalid("Two subtopologies", it -> it.setSubtopologyId("1"));
    assertInvalid("no input to derive", it -> it.setRepartitionSinkTopics(List.of()));
    assertInvalid(
        "undefined partition count",
        it -> it.setStateChangelogTopics(List.of(new TopicInfo().setName("c").setPartitions(1))));
    assertInvalid(
        "refers to no topic",
        it ->
            it.setCopartitionGroups(
                List.of(new CopartitionGroup().setSourceTopics(List.of((short) 1)))));
    assertInvalid(
        "Split the application",
        it -> it.setRepartitionSinkTopics(Collections.nCopies(3_000, "x".repeat(200))));
  }

  private static void assertInvalid(String message, Consumer<Subtopology> change) {
    var invalid = StreamsDriver.topology();
    change.accept(invalid.subtopologies().getFirst());
    assertThatThrownBy(() -> TopologyParser.parse(invalid))
        .isInstanceOf(StreamsInvalidTopologyException.class)
        .hasMessageContaining(message);
  }
}
