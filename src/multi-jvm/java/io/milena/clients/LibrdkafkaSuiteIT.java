package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs librdkafka's own tests of consumers, with the consumer protocol (KIP-848), and of share
 * consumers, each against new nodes. A test is named by its number, or by NUMBER:PART for its
 * subtests whose names contain PART. {@code -Dmilena.librdkafka.tests=0170,0171} selects tests.
 */
@Timeout(1_300)
@Execution(ExecutionMode.CONCURRENT)
@Tag("clients")
class LibrdkafkaSuiteIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(20);

  /**
   * Four subtests of 0045 are left out. One expects the topics of a pattern to be assigned later
   * than those subscribed by name, whereas Milena assigns them together. The two that delete and
   * enlarge a topic expect an eager rebalance, which revokes all partitions, unlike KIP-848. The
   * one with many updates often hits races in librdkafka, and then fails against Apache Kafka too.
   */
  private static final String CONSUMER_GROUPS =
      """
      0018 0026 0029 0030 0033 0050 0056 0069 0083 0089 0091 0093 0099 0102 0103 0107
      0109 0113 0118 0122 0130 0137 0140 0081:Group 0081:Configs_groups
      0045:test_regex
      """;

  /**
   * The one subtest of 0180 that is left out expects that {@code fetch.max.bytes=0} delivers
   * nothing. Milena always delivers the first batch, as for any other small value (KIP-74). The
   * chaos subtest of 0174 expects a higher delivery count after a consumer has closed without
   * acknowledging a record. Milena does not count that attempt.
   */
  private static final String SHARE_GROUPS =
      """
      0170 0171 0173 0175 0176 0177 0178 0179 0181 0184 0185
      0172:redelivery 0172:test_ack_ 0172:change_ack 0172:max_delivery 0172:random_ack
      0172:test_scale 0172:mixed_ack
      0174:test_1p 0174:test_2p 0174:test_4p 0174:test_8p 0174:explicit_ack 0174:staggered
      0174:high_volume 0174:complex 0174:max_concurrent 0174:test_slow
      0180:max_poll_records 0180:fetch_max_bytes_one 0180:fetch_min_bytes
      0180:receive_message_max_bytes 0180:termination_signal 0180:conn_idle
      """;

  /** These tests assume that partitions have different leaders, or several replicas. */
  private static final List<String> ON_THREE_NODES = List.of("0103", "0107", "0179");

  /** These tests run only in librdkafka's scenario without automatic topic creation. */
  private static final List<String> WITHOUT_AUTO_CREATION = List.of("0107");

  /**
   * This subtest expects each of two members to get some of 400 records. Milena assigns all
   * partitions to both, so one poll could take all records with the default limit of 500.
   */
  private static final Map<String, String> CLIENT_SETTINGS =
      Map.of("0172:mixed_ack", "max.poll.records=50");

  static Stream<String> tests() {
    String all = CONSUMER_GROUPS + SHARE_GROUPS;
    return Stream.of(System.getProperty("milena.librdkafka.tests", all).split("[\\s,]+"));
  }

  @ParameterizedTest
  @MethodSource("tests")
  void passes(String test, @TempDir Path directory) throws Exception {
    Path runner = ForeignClient.installed("librdkafka-tests/tests/test-runner");
    String[] parts = test.split(":");
    List<TestNode> nodes = new ArrayList<>();
    boolean createsTopics = !WITHOUT_AUTO_CREATION.contains(test);
    try {
      start(nodes, ON_THREE_NODES.contains(parts[0]) ? 3 : 1, createsTopics, directory);
      Files.write(
          directory.resolve("test.conf"),
          List.of(
              "bootstrap.servers=" + nodes.getFirst().bootstrap(),
              "test.timeout.multiplier=5",
              CLIENT_SETTINGS.getOrDefault(test, "")));
      writeTool(directory, "kafka-acls.sh", "AclCommand");
      writeTool(directory, "kafka-topics.sh", "TopicCommand");
      Path build = runner.getParent().getParent();
      Map<String, String> environment =
          Map.of(
              "LD_LIBRARY_PATH",
              build.resolve("src") + ":" + build.resolve("src-cpp"),
              "KAFKA_PATH",
              directory.toString(),
              "BROKERS",
              nodes.getFirst().bootstrap(),
              "TEST_CONSUMER_GROUP_PROTOCOL",
              "consumer",
              "TEST_KAFKA_VERSION",
              "4.4.0",
              "TESTS",
              parts[0],
              "SUBTESTS",
              parts.length > 1 ? parts[1] : "");
      // -L leaves out the tests that use only librdkafka's mock broker.
      String output =
          ForeignClient.run(
              TIMEOUT,
              environment,
              "",
              "env",
              "--chdir=" + directory,
              runner.toString(),
              "-L",
              "-s",
              createsTopics ? "default" : "noautocreate",
              "-p1");
      assertThat(output).containsPattern("Test " + parts[0] + "_\\w+ PASSED");
      if (parts.length > 1) {
        // Not every subtest logs its end, but one that fails also fails its test.
        assertThat(output).as("a subtest has started").containsPattern("\\[ \\w*" + parts[1]);
      }
    } finally {
      TestNode.closeAll(nodes);
    }
  }

  /** Writes a script of Kafka's distribution that some tests call. */
  private static void writeTool(Path directory, String name, String mainClass) throws IOException {
    Path script = Files.createDirectories(directory.resolve("bin")).resolve(name);
    String command =
        String.join("' '", ForeignClient.java("kafka", "org.apache.kafka.tools." + mainClass));
    Files.writeString(script, "#!/bin/sh\nexec '" + command + "' \"$@\"\n");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
  }

  private static void start(
      List<TestNode> nodes, int count, boolean createsTopics, Path directory) {
    Map<String, String> settings = new HashMap<>();
    settings.put("num.partitions", "4");
    settings.put("auto.create.topics.enable", Boolean.toString(createsTopics));
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    settings.put("share.coordinator.state.topic.num.partitions", "4");
    for (int id = 1; id <= count; id++) {
      nodes.add(TestNode.start(directory.resolve("node" + id), settings));
      settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
    }
    try (Admin admin = nodes.getFirst().admin()) {
      Await.until(() -> admin.describeCluster().nodes().get().size() == count, "all nodes");
    }
  }
}
