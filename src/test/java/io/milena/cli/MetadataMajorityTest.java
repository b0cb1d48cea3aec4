package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the CLI output after two of three nodes stop and the metadata quorum loses its leader. */
@Timeout(240)
@Tag("extended")
class MetadataMajorityTest {

  @TempDir Path directory;

  private final List<TestNode> nodes = new ArrayList<>();
  private final StringWriter out = new StringWriter();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes);
  }

  @Test
  void remainingNodeReportsLastKnownStateAndMissingNodes() throws Exception {
    for (int number = 1; number <= 3; number++) {
      Map<String, String> join =
          nodes.isEmpty() ? Map.of() : Map.of("milena.cluster.join", nodes.getFirst().bootstrap());
      nodes.add(TestNode.start(directory.resolve("node-" + number), join));
    }
    try (Admin admin = nodes.getFirst().admin()) {
      Await.until(
          () ->
              admin.describeMetadataQuorum().quorumInfo().get(60, TimeUnit.SECONDS).voters().size()
                  >= 3,
          "three voters");
      TestNode.createTopics(admin, nodes, List.of(new NewTopic("t", 1, (short) 3)));
    }
    nodes.removeLast().close();
    nodes.removeLast().close();

    Await.until(
        () -> run("cluster") == ExitCode.UNREACHABLE && out.toString().contains("no leader:"),
        "the quorum has no leader");
    assertThat(out.toString())
        .contains(
            "no leader: 2 of its voters (node 1, node 2, node 3) must be running",
            "No response from nodes 2, 3: start them again",
            "node 2 does not respond");
    assertThat(out.toString().lines().filter(line -> line.contains("no response"))).hasSize(2);

    assertThat(run("status")).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(out.toString()).contains("No response from nodes 2, 3");
  }

  private int run(String command) {
    out.getBuffer().setLength(0);
    return Main.run(out, out, command, "--bootstrap", nodes.getFirst().bootstrap());
  }
}
