package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.share.TestShareGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets groups write every type of record, and loads the internal topics into Apache Kafka's own
 * coordinators; see {@code LoadWithKafka.java}.
 */
@Tag("clients")
class GroupRecordFormatsIT {

  private static final String TOPIC = "orders";
  private static final int RECORDS = 40;
  private static final String QUEUE = "jobs";

  @TempDir Path directory;
  private TestNode node;
  private Admin admin;

  @Test
  void kafkaLoadsTheStateOfGroups() throws Exception {
    ForeignClient.installed("kafka-tests");
    Map<String, String> settings = new HashMap<>(TestShareGroup.NODE_SETTINGS);
    settings.put("offsets.topic.num.partitions", "1");
    try (TestNode started = TestNode.start(directory, settings);
        Admin created = started.admin()) {
      node = started;
      admin = created;
      admin.createTopics(List.of(new NewTopic(TOPIC, 2, (short) 1))).all().get();
      migrateBackAndForth();
      createAndDeleteGroups();
      try (var consumer = patternConsumer("billing");
          var worker = workerWithGaps(QUEUE)) {
        String source = ForeignClient.SCRIPTS.resolve("groups/LoadWithKafka.java").toString();
        String port = node.bootstrap().split(":")[1];
        check(ForeignClient.run(ForeignClient.java("kafka-tests", source, port, QUEUE)));
      }
    }
  }

  private static void check(String output) {
    // State 0 is available, and 2 is acknowledged.
    List<String> ranges =
        IntStream.range(0, RECORDS)
            .mapToObj(i -> i + "-" + i + (i % 2 == 0 ? " state 0 count 1" : " state 2 count 0"))
            .toList();
    assertThat(output)
        .contains("complete state from 0: " + ranges, "compacted state from 0: " + ranges);
    assertThat(output.lines().filter(line -> line.startsWith("group ")))
        .containsExactlyInAnyOrder(
            "group billing consumer Stable",
            "group jobs share Stable",
            "group migrated classic Empty");
    for (String key :
        List.of(
            "OffsetCommitKey",
            "GroupMetadataKey",
            "ConsumerGroupMetadataKey",
            "ConsumerGroupMemberMetadataKey",
            "ConsumerGroupTargetAssignmentMetadataKey",
            "ConsumerGroupTargetAssignmentMemberKey",
            "ConsumerGroupCurrentMemberAssignmentKey",
            "ConsumerGroupRegularExpressionKey",
            "ShareGroupMetadataKey",
            "ShareGroupMemberMetadataKey",
            "ShareGroupTargetAssignmentMetadataKey",
            "ShareGroupTargetAssignmentMemberKey",
            "ShareGroupCurrentMemberAssignmentKey",
            "ShareGroupStatePartitionMetadataKey")) {
      assertThat(output).contains("record " + key, "tombstone " + key);
    }
    assertThat(output)
        .contains("record ShareSnapshotKey", "record ShareUpdateKey", "tombstone ShareSnapshotKey");
  }

  private KafkaConsumer<String, String> patternConsumer(String group) {
    var consumer =
        node.consumer(
            Map.of(
                "group.id", group,
                "group.protocol", "consumer",
                "group.instance.id", "instance",
                "client.rack", "rack"));
    consumer.subscribe(new SubscriptionPattern("ord.*"));
    awaitPartitions(2, consumer);
    consumer.commitSync();
    return consumer;
  }

  private static void awaitPartitions(int each, Consumer<?, ?>... consumers) {
    Await.until(
        () -> {
          List.of(consumers).forEach(consumer -> consumer.poll(Duration.ofMillis(20)));
          return List.of(consumers).stream().allMatch(it -> it.assignment().size() == each);
        },
        "the assignment");
    for (Consumer<?, ?> consumer : consumers) {
      consumer.assignment().forEach(consumer::position);
    }
  }

  private void migrateBackAndForth() {
    try (var classic = node.consumer(Map.of("group.id", "migrated"))) {
      classic.subscribe(List.of(TOPIC));
      awaitPartitions(2, classic);
      try (var modern =
          node.consumer(Map.of("group.id", "migrated", "group.protocol", "consumer"))) {
        modern.subscribe(List.of(TOPIC));
        awaitPartitions(1, classic, modern);
      }
      awaitPartitions(2, classic);
    }
  }

  private void createAndDeleteGroups() throws Exception {
    try (var consumer =
        node.consumer(Map.of("group.id", "deleted", "group.protocol", "consumer"))) {
      consumer.subscribe(new SubscriptionPattern("ord.*"));
      awaitPartitions(2, consumer);
      consumer.commitSync();
    }
    admin.deleteConsumerGroups(List.of("deleted")).all().get();

    workerWithGaps("deleted-topic").close();
    admin.deleteTopics(List.of("deleted-topic")).all().get();
    admin.deleteShareGroups(List.of("deleted-topic")).all().get();
  }

  /**
   * Accepts the odd offsets, one at a time, and releases the even ones, which then wait for their
   * backoff. The state has so many ranges that later changes are stored as updates.
   */
  private KafkaShareConsumer<String, String> workerWithGaps(String name) throws Exception {
    TestShareGroup queue =
        TestShareGroup.create(
            node,
            admin,
            name,
            Map.of("share.retry.backoff.ms", "600000", "share.retry.backoff.max.ms", "600000"));
    queue.produce(queue.jobs(RECORDS));
    var worker = queue.consumer(Map.of());
    for (var job : TestShareGroup.take(worker)) {
      worker.acknowledge(
          job, job.offset() % 2 == 1 ? AcknowledgeType.ACCEPT : AcknowledgeType.RELEASE);
      assertThat(worker.commitSync().values()).containsOnly(Optional.empty());
    }
    return worker;
  }
}
