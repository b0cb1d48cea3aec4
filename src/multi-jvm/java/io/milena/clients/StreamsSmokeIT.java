package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs Apache Kafka's StreamsSmokeTest with {@code group.protocol=streams} and {@code
 * exactly_once_v2}. A second instance joins while the first is processing. Afterwards, Kafka's tool
 * describes the group, and Kafka's coordinator loads its records.
 */
@Timeout(900)
@Tag("clients")
class StreamsSmokeIT {

  private static final String MAIN = "org.apache.kafka.streams.tests.StreamsSmokeTest";
  private static final String TOPICS =
      "data echo max min min-suppressed min-raw dif sum sws-raw sws-suppressed cnt avg tagg fk";

  @TempDir Path directory;
  private final List<Process> instances = new ArrayList<>();

  @Test
  void resultsAreCorrect() throws Exception {
    ForeignClient.installed("kafka-tests");
    try (TestNode node =
            TestNode.start(directory.resolve("node"), Map.of("offsets.topic.num.partitions", "1"));
        Admin admin = node.admin()) {
      admin
          .createTopics(
              Stream.of(TOPICS.split(" ")).map(name -> new NewTopic(name, 2, (short) 1)).toList())
          .all()
          .get();
      try {
        awaitStarted(startInstance(node, "first"));
        Path second = startInstance(node, "second");
        String[] driver = ForeignClient.java("kafka-tests", MAIN, settings(node, "driver"), "run");
        assertThat(ForeignClient.run(Duration.ofMinutes(10), Map.of(), "", driver).lines())
            .contains("ALL-RECORDS-DELIVERED", "SUCCESS");
        awaitStarted(second);
        checkGroup(node);
      } finally {
        for (Process instance : instances) {
          instance.destroyForcibly().waitFor();
        }
      }
    }
  }

  private static void checkGroup(TestNode node) throws Exception {
    String tool = "tools.streams.StreamsGroupCommand";
    assertThat(
            ForeignClient.runKafkaTool(
                tool, node.bootstrap(), "--describe --group SmokeTest --state"))
        .containsPattern("SmokeTest .* 2\\s*$");
    String source = ForeignClient.SCRIPTS.resolve("groups/LoadWithKafka.java").toString();
    String output =
        ForeignClient.run(
            ForeignClient.java("kafka-tests", source, node.bootstrap().split(":")[1]));
    assertThat(output)
        .contains(
            "group SmokeTest streams",
            "record StreamsGroupMetadataKey",
            "record StreamsGroupTopologyKey",
            "record StreamsGroupMemberMetadataKey",
            "record StreamsGroupTargetAssignmentMetadataKey",
            "record StreamsGroupTargetAssignmentMemberKey",
            "record StreamsGroupCurrentMemberAssignmentKey");
  }

  /** Starts an instance of the application, and returns the file that receives its output. */
  private Path startInstance(TestNode node, String name) throws IOException {
    Path output = directory.resolve(name + ".txt");
    instances.add(
        new ProcessBuilder(ForeignClient.java("kafka-tests", MAIN, settings(node, name), "process"))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start());
    return output;
  }

  private static void awaitStarted(Path output) {
    Await.await("the instance is running")
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(output).content().contains("REBALANCING -> RUNNING"));
  }

  private String settings(TestNode node, String name) throws IOException {
    String text =
        """
        bootstrap.servers=%s
        state.dir=%s
        group.protocol=streams
        processing.guarantee=exactly_once_v2
        transaction.timeout.ms=60000
        """
            .formatted(node.bootstrap(), directory.resolve(name));
    return Files.writeString(directory.resolve(name + ".properties"), text).toString();
  }
}
