package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.share.TestShareGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Kafka's command-line tools for groups. */
@Tag("clients")
class GroupToolsIT {

  @TempDir static Path data;
  private static TestNode node;
  private static Admin admin;

  @BeforeAll
  static void start() {
    ForeignClient.installed("kafka");
    node = TestNode.start(data, TestShareGroup.NODE_SETTINGS);
    admin = node.admin();
  }

  @AfterAll
  static void stop() {
    if (node != null) {
      admin.close();
      node.close();
    }
  }

  @Test
  void kafkaConsumerGroups() throws Exception {
    String tool = "consumer.group.ConsumerGroupCommand";
    TestShareGroup topic = TestShareGroup.create(node, admin, "orders", Map.of());
    topic.produce(topic.jobs(5));
    try (var consumer =
        node.consumer(
            Map.of(
                "group.id",
                "billing",
                "group.protocol",
                "consumer",
                "client.id",
                "biller",
                "enable.auto.commit",
                "false"))) {
      consumer.subscribe(List.of("orders"));
      Await.until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty(), "records");
      consumer.commitSync(Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(3)));

      expect(tool, "--list --type consumer --state stable", "billing Consumer Stable");
      expect(tool, "--describe --group billing", "billing orders 0 3 5 2 \\S+ /127.0.0.1 biller");
      expect(
          tool, "--describe --group billing --members --verbose", "biller 1 2 orders:0 2 orders:0");
      expect(tool, "--describe --group billing --state --verbose", "uniform Stable 2 2 1");
      expect(tool, "--delete --group billing", "GroupNotEmptyException");
      expect(tool, "--delete-offsets --group billing --topic orders", "actively subscribed");
    }
    expect(
        tool,
        "--reset-offsets --group billing --topic orders --shift-by -2 --execute",
        "billing orders 0 1");
    expect(tool, "--describe --group billing", "billing orders 0 1 5 4");
    expect(tool, "--delete-offsets --group billing --topic orders", "orders 0 Successful");
    expect(tool, "--delete --group billing", "'billing'\\) was successful");
  }

  @Test
  void kafkaShareGroups() throws Exception {
    String tool = "consumer.group.ShareGroupCommand";
    TestShareGroup queue = TestShareGroup.create(node, admin, "jobs", Map.of());
    queue.produce(queue.jobs(3));
    try (var worker = queue.consumer(Map.of("client.id", "worker"))) {
      TestShareGroup.accept(worker, 3);
      queue.produce(queue.jobs(2));

      expect(tool, "--list --state", "jobs Stable");
      expect("GroupsCommand", "--list --share", "jobs Share share");
      expect(tool, "--describe --group jobs", "jobs jobs 0 3 2");
      expect(tool, "--describe --group jobs --members", "/127.0.0.1 worker 1 jobs:0");
      expect(tool, "--describe --group jobs --state", "Stable 1");
    }
    expect(
        tool, "--reset-offsets --group jobs --topic jobs --to-earliest --execute", "jobs jobs 0 0");
    try (var worker = queue.consumer(Map.of())) {
      assertThat(TestShareGroup.accept(worker, 5)).containsExactly("0", "1", "2", "0", "1");
    }
    expect(tool, "--delete-offsets --group jobs --topic jobs", "jobs Successful");
    expect(tool, "--delete --group jobs", "'jobs'\\) was successful");
  }

  @Test
  void kafkaStreamsGroups(@TempDir Path directory) throws Exception {
    String tool = "streams.StreamsGroupCommand";
    TestShareGroup lines = TestShareGroup.create(node, admin, "lines-test", Map.of());
    lines.produce(lines.jobs(5));
    Process application = startCounter(directory);
    try {
      Await.until(() -> committedOffsets("counter") == 2, "offsets of both input topics");

      expect(tool, "--list --state", "counter Stable");
      expect("GroupsCommand", "--list --streams", "counter Streams streams");
      expect(tool, "--describe --group counter --verbose", "counter lines-test 0 5 \\S+ 5 0");
      expect(
          tool,
          "--describe --group counter --members --verbose",
          "one-StreamThread.* ACTIVE: 1:\\[0\\]");
      expect(tool, "--describe --group counter --state --verbose", "counter .* Stable \\d+ \\d+ 2");
      expect(tool, "--delete --group counter", "not EMPTY");
    } finally {
      application.destroy();
      application.waitFor();
    }
    Await.until(
        () ->
            admin
                .describeStreamsGroups(List.of("counter"))
                .all()
                .get()
                .get("counter")
                .members()
                .isEmpty(),
        "an empty group");
    expect(
        tool,
        "--reset-offsets --group counter --input-topic lines-test --shift-by -2 --execute",
        "counter lines-test 0 3");
    expect(
        tool,
        "--delete-offsets --group counter --input-topic lines-test",
        "lines-test 0 Successful");
    assertThat(committedOffsets("counter")).isOne();

    assertThat(admin.listTopics().names().get())
        .contains("counter-counts-repartition", "counter-counts-changelog");
    expect(
        tool,
        "--delete --group counter --delete-all-internal-topics",
        "'counter'\\) was successful");
    assertThat(admin.listTopics().names().get())
        .contains("lines-test")
        .noneMatch(topic -> topic.startsWith("counter-"));
    assertThat(admin.listGroups().all().get())
        .noneMatch(group -> group.groupId().equals("counter"));
  }

  /** Starts a Kafka Streams application with two threads, a repartition topic and a store. */
  private static Process startCounter(Path directory) throws IOException {
    String[] command =
        ForeignClient.java(
            "kafka-tests",
            ForeignClient.SCRIPTS.resolve("StandbyCounter.java").toString(),
            ClientAccess.open(node.bootstrap())
                .write(directory.resolve("client.properties"))
                .toString(),
            directory.resolve("state").toString(),
            "one",
            "streams");
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(directory.resolve("output.txt").toFile())
        .start();
  }

  private static int committedOffsets(String group) throws Exception {
    return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().size();
  }

  @Test
  void kafkaConfigs() throws Exception {
    String tool = "ConfigCommand";
    String group = "--entity-type groups --entity-name tuned ";
    String settings = "consumer.session.timeout.ms=50000,share.retry.backoff.ms=250";
    expect(tool, group + "--alter --add-config " + settings, "Completed updating config");
    expect(tool, group + "--describe", "consumer.session.timeout.ms=50000 sensitive=false");
    expect(tool, "--entity-type groups --describe", "share.retry.backoff.ms=250");
    expect(tool, group + "--alter --delete-config consumer.session.timeout.ms", "Completed");
    expect(tool, group + "--describe --all", "consumer.session.timeout.ms=45000");
  }

  /** Checks a tool's output, in which each run of white space is replaced by one space. */
  private static void expect(String tool, String arguments, String pattern) throws Exception {
    String output = ForeignClient.runKafkaTool("tools." + tool, node.bootstrap(), arguments);
    assertThat(output.replaceAll("\\s+", " ")).as(arguments).containsPattern(pattern);
  }
}
