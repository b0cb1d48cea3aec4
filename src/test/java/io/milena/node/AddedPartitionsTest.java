package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class AddedPartitionsTest {

  @Test
  void aClassicGroupReadsWhatWasProducedBeforeItLearnedOfAPartition(@TempDir Path data)
      throws Exception {
    try (TestNode node = TestNode.start(data);
        Admin admin = node.admin();
        var producer = node.producer(Map.of());
        var consumer =
            node.consumer(
                Map.of(
                    "group.id",
                    "reader",
                    "group.protocol",
                    "classic",
                    "auto.offset.reset",
                    "latest"))) {
      TestNode.createTopics(
          admin,
          List.of(node),
          List.of(new NewTopic("t", 2, (short) 1), new NewTopic("u", 1, (short) 1)));
      commit(admin, "reader", "t");
      commit(admin, "other", "u");

      admin.createPartitions(Map.of("t", NewPartitions.increaseTo(3))).all().get();
      producer.send(new ProducerRecord<>("t", 1, "", "of a partition without a commit")).get();
      producer.send(new ProducerRecord<>("t", 2, "", "early")).get();
      Await.until(() -> offsets(admin, "reader").size() > 1, "the group has another offset");

      assertThat(offsets(admin, "reader"))
          .containsOnlyKeys(new TopicPartition("t", 0), new TopicPartition("t", 2));
      assertThat(offsets(admin, "other")).containsOnlyKeys(new TopicPartition("u", 0));
      consumer.subscribe(List.of("t"));
      List<String> values = new ArrayList<>();
      while (values.isEmpty()) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
      assertThat(values).containsExactly("early");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"classic", "consumer"})
  void aGroupThatHasNotCommittedYetSkipsNothingEither(String protocol, @TempDir Path data)
      throws Exception {
    try (TestNode node = TestNode.start(data);
        Admin admin = node.admin();
        var consumer =
            node.consumer(
                Map.of(
                    "group.id",
                    "new",
                    "group.protocol",
                    protocol,
                    "enable.auto.commit",
                    "false"))) {
      TestNode.createTopics(
          admin,
          List.of(node),
          List.of(new NewTopic("t", 1, (short) 1), new NewTopic("u", 1, (short) 1)));
      consumer.subscribe(List.of("t"));
      while (consumer.assignment().isEmpty()) {
        var _ = consumer.poll(Duration.ofMillis(100));
      }

      for (String topic : List.of("u", "t")) {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(2))).all().get();
      }

      Await.until(() -> !offsets(admin, "new").isEmpty(), "the group has an offset");
      assertThat(offsets(admin, "new"))
          .isEqualTo(Map.of(new TopicPartition("t", 1), new OffsetAndMetadata(0)));
    }
  }

  private static void commit(Admin admin, String group, String topic) throws Exception {
    admin
        .alterConsumerGroupOffsets(
            group, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)))
        .all()
        .get();
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(Admin admin, String group)
      throws Exception {
    return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
  }
}
