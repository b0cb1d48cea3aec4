package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.share.TestShareGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ShareGroupDescription;
import org.apache.kafka.clients.admin.ShareMemberDescription;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Stops the coordinator of a share group in a cluster of three nodes. */
@Tag("extended")
class ShareGroupFailoverTest {

  private static final String NAME = "jobs";

  @TempDir Path directory;

  @Test
  void memberAndOffsetsSurviveCoordinatorFailover() throws Exception {
    List<TestNode> nodes = new ArrayList<>();
    try {
      Map<String, String> settings = new HashMap<>();
      settings.put("share.coordinator.state.topic.num.partitions", "3");
      for (int id = 1; id <= 3; id++) {
        nodes.add(TestNode.start(directory.resolve("node" + id), settings));
        settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
      }
      String bootstrap = String.join(",", nodes.stream().map(TestNode::bootstrap).toList());
      Map<String, Object> client = Map.of("bootstrap.servers", bootstrap, "group.id", NAME);
      try (Admin admin = Admin.create(client);
          var consumer =
              new KafkaShareConsumer<>(
                  client, new StringDeserializer(), new StringDeserializer())) {
        Await.until(
            () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == 3,
            "three voters");
        TestNode.createTopics(admin, nodes, List.of(new NewTopic(NAME, 3, (short) 3)));
        try (var producer = nodes.getFirst().producer(Map.of())) {
          for (int partition = 0; partition < 3; partition++) {
            producer.send(new ProducerRecord<>(NAME, partition, null, "old")).get();
          }
        }
        TestShareGroup.configure(
            admin, ConfigResource.Type.GROUP, NAME, Map.of("share.auto.offset.reset", "latest"));
        TestNode.awaitSameMetadata(nodes);
        consumer.subscribe(List.of(NAME));
        ShareGroupDescription before = awaitAssignment(admin, consumer, 3);

        String address = before.coordinator().host() + ":" + before.coordinator().port();
        TestNode coordinator =
            nodes.stream().filter(it -> it.bootstrap().equals(address)).findFirst().orElseThrow();
        admin.createPartitions(Map.of(NAME, NewPartitions.increaseTo(4))).all().get();
        nodes.remove(coordinator);
        coordinator.close();

        ShareGroupDescription after = awaitAssignment(admin, consumer, 4);
        assertThat(after.coordinator()).isNotEqualTo(before.coordinator());
        assertThat(after.members())
            .map(ShareMemberDescription::consumerId)
            .containsExactly(before.members().iterator().next().consumerId());
        assertThat(
                admin
                    .listShareGroupOffsets(Map.of(NAME, new ListShareGroupOffsetsSpec()))
                    .partitionsToOffsetInfo(NAME)
                    .get())
            .hasSize(4)
            .allSatisfy((partition, info) ->
                assertThat(info.startOffset()).isEqualTo(partition.partition() < 3 ? 1 : 0));
      }
    } finally {
      TestNode.closeAll(nodes);
    }
  }

  private static ShareGroupDescription awaitAssignment(
      Admin admin, KafkaShareConsumer<String, String> consumer, int partitions) {
    List<ShareGroupDescription> seen = new ArrayList<>();
    Await.until(
        () -> {
          consumer.poll(Duration.ofMillis(100));
          admin
              .describeShareGroups(List.of(NAME))
              .all()
              .toCompletionStage()
              .handle((groups, _) -> groups != null && seen.add(groups.get(NAME)))
              .toCompletableFuture()
              .join();
          return !seen.isEmpty()
              && seen.getLast().members().stream()
                  .anyMatch(it -> it.assignment().topicPartitions().size() == partitions);
        },
        "the assignment of " + partitions + " partitions");
    return seen.getLast();
  }
}
