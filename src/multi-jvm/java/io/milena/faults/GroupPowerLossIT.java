package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.FaultCluster.Disks;
import io.milena.node.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * All nodes lose power while a group consumes a topic with {@code durability=fsync}, and the other
 * topics have {@code replicated}.
 */
@Tag(WHOLE_LIST)
@Timeout(600)
@Isolated
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GroupPowerLossIT {

  @RegisterExtension
  static final FaultExtension CLUSTER =
      new FaultExtension(3, Disks.LOOP)
          .preparing(node -> node.setting("log.durability=replicated"));

  private static final Map<String, String> FSYNC = Map.of("durability", "fsync");

  private FaultCluster cluster;

  @BeforeEach
  void assumePowerCuts() {
    CLUSTER.assumePowerCuts();
    cluster = CLUSTER.cluster();
  }

  /** This runs first, so that the group's members are not flushed and can be lost. */
  @Test
  @Order(1)
  void acknowledgementsOfAShareGroupSurvive() throws Exception {
    TestJobs jobs = new TestJobs(cluster, "jobs");
    cluster.createTopic(jobs.topic(), 1, 1, FSYNC);
    jobs.produce("accepted first", "released", "rejected", "accepted last");
    try (var worker = jobs.worker()) {
      List<ConsumerRecord<String, String>> taken = TestJobs.take(worker);
      assertThat(taken).hasSize(4);
      worker.acknowledge(taken.get(0));
      worker.acknowledge(taken.get(1), AcknowledgeType.RELEASE);
      worker.acknowledge(taken.get(2), AcknowledgeType.REJECT);
      worker.acknowledge(taken.get(3));
      TestJobs.commit(worker);

      cluster.cutPower();
      // After the restart, it could prefetch the released job, and use up an attempt by closing.
      worker.close(Duration.ZERO);
    }
    restorePower(jobs.topic());

    jobs.produce("new");
    List<String> deliveries = new ArrayList<>();
    try (var worker = jobs.worker()) {
      while (!deliveries.contains("new 1")) {
        for (ConsumerRecord<String, String> job : TestJobs.take(worker)) {
          deliveries.add(job.value() + " " + job.deliveryCount().orElseThrow());
          worker.acknowledge(job);
        }
      }
    }
    assertThat(deliveries).containsExactly("released 2", "new 1");
  }

  @Test
  @Order(2)
  void membersAndOffsetsOfAConsumerGroupSurvive() throws Exception {
    TestJobs orders = new TestJobs(cluster, "orders");
    String group = orders.topic();
    cluster.createTopic(orders.topic(), 1, 1, FSYNC);
    cluster.committedOffsets(group); // This creates the topic of the coordinator.
    cluster.configure(ConfigResource.Type.TOPIC, Topic.GROUP_METADATA_TOPIC_NAME, FSYNC);
    orders.produce("before");
    Map<String, Object> settings = cluster.access().with(Map.of("group.id", group));
    settings.put("group.protocol", "consumer");
    settings.put("auto.offset.reset", "earliest");
    settings.put("enable.auto.commit", false);
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(orders.topic()));
      assertThat(consumeAndCommit(consumer)).containsExactly("before");
      ConsumerGroupDescription before = cluster.stableGroup(group, 1);

      cluster.cutPower();
      restorePower(orders.topic());

      assertThat(cluster.committedOffsets(group))
          .isEqualTo(Map.of(new TopicPartition(orders.topic(), 0), 1L));
      orders.produce("after");
      assertThat(consumeAndCommit(consumer)).containsExactly("after");
      ConsumerGroupDescription after = cluster.stableGroup(group, 1);
      assertThat(after.groupEpoch()).isEqualTo(before.groupEpoch());
      assertThat(after.members()).containsExactlyElementsOf(before.members());
    }
  }

  private void restorePower(String topic) throws Exception {
    cluster.restorePower();
    cluster.startAll();
    cluster.awaitHealed(topic);
    cluster.awaitInternalTopicsHealed();
  }

  private static List<String> consumeAndCommit(KafkaConsumer<String, String> consumer) {
    List<String> values = new ArrayList<>();
    Await.until(
        () -> {
          consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
          return !values.isEmpty();
        },
        "a record");
    consumer.commitSync();
    return values;
  }
}
