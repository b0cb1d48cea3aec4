package io.milena.metadata;

import static io.milena.metadata.MetadataFixture.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.command.MetadataCommand.DeleteTopics;
import io.milena.metadata.command.MetadataCommand.TopicReference;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeadLetterRulesTest {

  private final MetadataFixture cluster = MetadataFixture.withNodes(1);

  @Test
  void automaticTopicIsInternalAndKeepsAnyJobWhoeverCreatesIt() {
    cluster.create(topic("jobs", 1, 1));
    cluster.create(topic("__dlq.jobs", Map.of("retention.ms", "5"), 1));

    assertThat(cluster.image().topic("__dlq.jobs").internal()).isTrue();
    assertThat(cluster.image().overrides(MetadataFixture.topicResource("__dlq.jobs")))
        .containsEntry("errors.deadletterqueue.group.enable", "true")
        .containsEntry("cleanup.policy", "delete")
        .containsEntry("retention.ms", "5");
  }

  @Test
  void nameCannotBeTakenBeforeItsSourceExists() {
    assertThat(cluster.create(topic("__dlq.jobs", 1, 1)).message())
        .contains("reserved for the dead letters of topic jobs");
    assertThat(cluster.image().topic("__dlq.jobs")).isNull();
  }

  @ParameterizedTest
  @ValueSource(strings = {"jobs", "jobs __dlq.jobs", "__dlq.jobs jobs"})
  void lettersAreDeletedWithTheirSource(String names) {
    Stream.of("jobs", "__dlq.jobs", "__dlq.__dlq.jobs", "other", "__dlq.other")
        .forEach(name -> cluster.create(topic(name, 1, 1)));

    var reply =
        cluster.submit(
            new DeleteTopics(
                Stream.of(names.split(" "))
                    .map(name -> new TopicReference(Optional.of(name), Optional.empty()))
                    .toList()));

    assertThat(reply.topics()).allMatch(each -> each.error() == Errors.NONE);
    assertThat(cluster.image().topicsByName()).containsOnlyKeys("other", "__dlq.other");
  }
}
