package io.milena.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code check} and the safe defaults on nodes that have no HTTP port and no settings. */
class CheckCommandTest {

  private static final String PREFIX = "milena-check-";

  @TempDir Path directory;
  private final List<TestNode> nodes = new ArrayList<>();
  private final StringWriter printed = new StringWriter();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes);
  }

  private TestNode start(int id, Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.put("default.replication.factor", TestNode.UNSET);
    all.put("min.insync.replicas", TestNode.UNSET);
    if (id > 1 && !nodes.isEmpty()) {
      all.put("milena.cluster.join", nodes.getFirst().bootstrap());
    }
    nodes.add(TestNode.start(directory.resolve("node" + id), all));
    return nodes.getLast();
  }

  private String[] arguments(String command) {
    return (command + " --bootstrap " + nodes.getFirst().bootstrap()).split(" ");
  }

  /** Starts a load test, and returns its exit code once it is writing. */
  private CompletableFuture<Integer> startLoad(String options) {
    String[] arguments = arguments("check --load " + options);
    CompletableFuture<Integer> exitCode =
        CompletableFuture.supplyAsync(
            () -> Commands.run(printed, arguments), task -> Thread.ofPlatform().start(task));
    Await.until(
        () -> exitCode.isDone() || printed.toString().contains("writing through"), "the load runs");
    return exitCode;
  }

  private List<String> temporaryTopics() {
    TestNode.awaitSameMetadata(nodes);
    return nodes.getFirst().image().topicsByName().keySet().stream()
        .filter(name -> name.startsWith(PREFIX))
        .sorted()
        .toList();
  }

  @Test
  void aNewClusterHasSafeDefaultsAndItsRisksAreListed() throws Exception {
    start(1, Map.of());
    try (Admin admin = nodes.getFirst().admin()) {
      NewTopic early = new NewTopic("early", Optional.empty(), Optional.empty());
      TestNode.createTopics(admin, nodes, List.of(early, new NewTopic("payroll", 1, (short) 1)));
      Commands.run(0, arguments("topics create pinned"));
      Commands.run(0, arguments("topics alter pinned --replication-factor 1"));
      start(2, Map.of("milena.http", "0.0.0.0:0"));
      start(3, Map.of("milena.http", "0.0.0.0:0"));
      TestNode.createTopics(
          admin, nodes, List.of(new NewTopic("safe", Optional.empty(), Optional.empty())));
    }
    Await.until(
        () -> {
          var image = nodes.getFirst().image();
          return image.replicaSetOf(image.topic("early").partitions().getFirst()).isr().size() == 3;
        },
        "the topic that requested no replication factor has grown");
    Path file = directory.resolve("report.json");

    assertThat(Commands.run(0, arguments("cluster config")))
        .contains("default.replication.factor=3", "min.insync.replicas=2");
    assertThat(Commands.run(1, arguments("check --load --duration 1s --report " + file)))
        .contains(
            "warning: 2 topics have only one replica\n  Topics: payroll, pinned\n",
            "No backup is configured",
            "Node 3 accepts clients without authentication",
            "latency with fsync",
            "The load test has passed")
        .containsOnlyOnce("Remedy: Require SASL")
        .doesNotContain("Node 1 accepts", "could not be checked", "lost");

    assertThat(Files.readString(file))
        .contains("2 topics have only one replica")
        .doesNotContain("payroll", "0.0.0.0", "127.0.0.1", directory.toString());
    JsonNode report = new ObjectMapper().readTree(file.toFile());
    assertThat(report.get("failures")).as("only the findings").hasSize(1);
    assertThat(report.at("/load/nodes"))
        .hasSize(3)
        .allMatch(node -> node.get("acknowledged").asLong() > 2);
    assertThat(temporaryTopics()).isEmpty();
    assertThat(Commands.run(0, arguments("cluster"))).as("risks are no outage").isNotEmpty();
  }

  @Test
  void aLostRecordFailsTheCheckOfADevelopmentNode() throws Exception {
    String abandoned = PREFIX + "0123456789abcdef-fsync";
    try (Admin admin = start(1, Map.of()).admin()) {
      TestNode.createTopics(
          admin,
          nodes,
          List.of(new NewTopic(abandoned, 1, (short) 1), new NewTopic(PREFIX + "z", 1, (short) 1)));
      // The command prints this notice on its own thread, after the first acknowledgements.
      StringWriter deleting =
          new StringWriter() {
            @Override
            public void write(String text, int offset, int length) {
              printed.write(text, offset, length);
              if (text.startsWith("writing through")) {
                var fsync = new TopicPartition(temporaryTopics().getFirst(), 0);
                admin
                    .deleteRecords(Map.of(fsync, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
              }
            }
          };

      assertThat(Commands.run(deleting, arguments("check --load --duration 1s")))
          .as("%s", printed)
          .isEqualTo(1);
    }
    assertThat(printed.toString())
        .contains("1 acknowledged record(s) were lost", "single node on a loopback address")
        .doesNotContain("replica\n", "backup", "quorum", "has passed");
    assertThat(temporaryTopics()).containsExactly(PREFIX + "z");
  }

  @Test
  @Tag("extended")
  void theLoadSurvivesARestartAndRejectsASecondOne() throws Exception {
    for (int id = 1; id <= 3; id++) {
      start(id, Map.of());
    }
    CompletableFuture<Integer> exitCode = startLoad("--duration 25s");

    assertThat(Commands.run(5, arguments("check --load"))).contains("another 'check --load'");
    nodes.removeLast().close();
    start(3, Map.of());
    nodes.removeFirst().close(); // The command knows only this node's address.

    assertThat(exitCode.get()).isEqualTo(1);
    assertThat(printed.toString()).containsPattern("FAILED: \\d+ problems? found\n");
    assertThat(temporaryTopics()).isEmpty();
  }

  @Test
  void aNodeThatHasLostItsRetentionSettingDoesNotStart() {
    Map<String, String> retention = Map.of("log.retention.hours", "-1");
    start(1, retention);
    assertThatThrownBy(() -> start(2, Map.of())).hasMessageContaining("Node 1 has log.retention");
    start(2, retention);
    nodes.removeLast().close();

    assertThatThrownBy(() -> start(2, Map.of()))
        .hasMessageContaining("This node last ran with log.retention.hours=-1");
  }
}
