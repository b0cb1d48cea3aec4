package io.milena.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.HttpApi;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Tests the operations of {@link MilenaCluster} on nodes of this build. */
class MilenaClusterIT {
  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  static MilenaCluster cluster(int size) {
    return MilenaCluster.nodes(size).withJvm(NodeProcesses::thisBuild);
  }

  @Test
  @Tag("extended")
  @EnabledIfSystemProperty(named = "milena.nodes.cache", matches = "true")
  void buildHasAStartupCache() throws Exception {
    assertThat(NodeProcesses.thisBuild().flags())
        .anyMatch(flag -> flag.startsWith("-XX:AOTCache="));
  }

  /** The first node is the only voter at first, so its loss is the hardest to survive. */
  @Test
  @Tag("extended")
  void survivesTheCrashOfTheFirstNodeRightAfterTheStart() throws Exception {
    try (MilenaCluster cluster =
        cluster(3).withTopic(ORDERS.topic(), 1, Map.of("retention.ms", "987654321")).start()) {
      MilenaNode first = cluster.node(1);
      first.kill();

      assertThat(first.isRunning()).isFalse();
      assertThatThrownBy(first::kill).hasMessageEndingWith("it is not running");
      assertThat(cluster.leaderOf(ORDERS.topic(), 0)).isNotSameAs(first);
      send(cluster, "a");

      first.start();
      TopicPartitionInfo partition = describe(cluster);
      assertThat(partition.isr()).hasSize(3);
      assertThat(read(cluster, 1)).containsExactly("a");
      assertThat(HttpApi.unsecured().get(first.httpUrl() + "/topics/orders").body())
          .contains("987654321");
      assertThatThrownBy(() -> cluster.leaderOf("nope", 0))
          .hasMessageContaining("no partition nope-0");
    }
  }

  @Test
  @Tag("extended")
  void securedClusterSurvivesAPauseAShutdownAndTheCrashOfAllNodes() throws Exception {
    try (MilenaCluster cluster =
        cluster(3)
            .withSecurity()
            .withSetting("super.users", "User:alice")
            .withSetting("sasl.enabled.mechanisms", "SCRAM-SHA-256")
            .withTopic(ORDERS.topic(), 1)
            .start()) {
      String subjects = cluster.schemaRegistryUrl().split(",")[2] + "/subjects";
      Path ca = cluster.caCertificate();
      assertThat(HttpApi.secured(ca, "admin", cluster.adminPassword()).get(subjects).body())
          .isEqualTo("[]");
      assertThat(HttpApi.secured(ca, "admin", "wrong").get(subjects).status()).isEqualTo(401);
      send(cluster, "a");

      MilenaNode paused = cluster.leaderOf(ORDERS.topic(), 0);
      paused.pause();
      assertThat(paused.isPaused()).isTrue();
      assertThat(cluster.leaderOf(ORDERS.topic(), 0)).isNotSameAs(paused);
      paused.resume();
      assertThat(describe(cluster).isr()).hasSize(3);

      MilenaNode stopped = cluster.leaderOf(ORDERS.topic(), 0);
      stopped.stop();
      assertThat(stopped.dataDirectory().resolve("milena.ready")).doesNotExist();
      send(cluster, "b");

      cluster.nodes().stream().filter(MilenaNode::isRunning).forEach(MilenaNode::kill);
      assertThatThrownBy(() -> cluster.leaderOf(ORDERS.topic(), 0))
          .hasMessageContaining("all nodes are stopped");
      cluster.nodes().forEach(MilenaNode::start);
      assertThat(read(cluster, 2)).containsExactly("a", "b");
    }
  }

  @Test
  @Tag("extended")
  void fiveNodesSurviveTheLossOfTwo() throws Exception {
    try (MilenaCluster cluster = cluster(5).start();
        Admin admin = Admin.create(cluster.clientProperties())) {
      cluster.node(1).kill();
      cluster.node(2).kill();

      assertThat(admin.describeMetadataQuorum().quorumInfo().get().voters()).hasSize(5);
    }
  }

  @Test
  void failedStartShowsTheLogOfTheNode() {
    try (MilenaCluster cluster = cluster(1).withSetting("num.partitions", "many")) {
      assertThatThrownBy(cluster::start)
          .hasMessageContainingAll("exited with code 2", "num.partitions");
    }
  }

  @Test
  @Tag("extended")
  void unknownSettingFailsTheStart() {
    try (MilenaCluster cluster = cluster(1).withSetting("auto.create.topic.enable", "false")) {
      assertThatThrownBy(cluster::start).hasMessageContaining("mean auto.create.topics.enable?");
    }
  }

  @Test
  void rejectsMisuseWithoutStartingANode() {
    MilenaCluster cluster = MilenaCluster.nodes(1);
    assertThatThrownBy(() -> MilenaCluster.nodes(0)).hasMessageContaining("at least one node");
    assertThatThrownBy(() -> cluster.withSetting("listeners", "PLAINTEXT://:9092"))
        .hasMessageContaining("cannot be set");
    assertThatThrownBy(() -> cluster.withTopic("a/b", 1)).hasMessageContaining("does not match");
    assertThatThrownBy(() -> cluster.node(2)).hasMessageContaining("the IDs are 1 to 1");
    assertThatThrownBy(cluster::adminPassword).hasMessageContaining("withSecurity()");
    assertThatThrownBy(cluster.withSetting("authorizer.class.name", "Any")::start)
        .hasMessageContaining("would deny all requests");
    cluster.close();
    assertThatThrownBy(cluster::bootstrapServers).hasMessageContaining("has been closed");
  }

  private static TopicPartitionInfo describe(MilenaCluster cluster)
      throws ExecutionException, InterruptedException {
    try (Admin admin = Admin.create(cluster.clientProperties())) {
      return admin
          .describeTopics(List.of(ORDERS.topic()))
          .allTopicNames()
          .get()
          .get(ORDERS.topic())
          .partitions()
          .getFirst();
    }
  }

  private static void send(MilenaCluster cluster, String value) throws Exception {
    Map<String, Object> settings = cluster.clientProperties();
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(ORDERS.topic(), value)).get();
    }
  }

  private static List<String> read(MilenaCluster cluster, int count) throws Exception {
    Map<String, Object> settings = cluster.clientProperties();
    settings.put("auto.offset.reset", "earliest");
    List<String> values = new ArrayList<>();
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(ORDERS));
      Await.until(
          () -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            return values.size() >= count;
          },
          count + " records");
    }
    return values;
  }
}
