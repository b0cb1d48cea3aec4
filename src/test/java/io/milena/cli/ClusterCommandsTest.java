package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that the procedures for replacing and upgrading nodes rely on. */
@Timeout(120)
class ClusterCommandsTest {

  @TempDir static Path directory;
  private static TestNode node;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory.resolve("1"), Map.of());
    admin = node.admin();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  @Test
  @Tag("extended")
  void unregisterProtectsRunningNodesAndOnlyCopies() throws Exception {
    try (TestNode second =
        TestNode.start(
            directory.resolve("2"),
            Map.of("milena.cluster.join", node.bootstrap(), "node.id", "2"))) {
      TestNode.createTopics(
          admin, List.of(node, second), List.of(new NewTopic("single", Map.of(0, List.of(2)))));
      assertThat(run(ExitCode.CONFLICT, "unregister", "2", "--force")).contains("it is running");
    }
    Await.until(() -> admin.describeCluster().nodes().get().size() == 1, "node 2 is fenced");

    assertThat(run(ExitCode.CONFLICT, "unregister", "2")).contains("single-0", "--force");
    assertThat(run(ExitCode.OK, "unregister", "2", "--force")).contains("unregistered: node 2");
    assertThat(run(ExitCode.NOT_FOUND, "unregister", "2")).contains("it is not registered");
  }

  @Test
  void featuresRaisesOnlyTheNamedFeature() throws Exception {
    FeatureUpdate off = new FeatureUpdate((short) 0, FeatureUpdate.UpgradeType.SAFE_DOWNGRADE);
    admin
        .updateFeatures(Map.of("transaction.version", off), new UpdateFeaturesOptions())
        .all()
        .get();

    assertThat(run(ExitCode.OK, "features", "--upgrade", "milena.formats.version"))
        .containsPattern("transaction.version +0 +0-2");
    assertThat(run(ExitCode.OK, "features", "--upgrade", "transaction.version"))
        .containsPattern("transaction.version +2 +0-2");
    assertThat(run(ExitCode.OK, "features")).containsPattern("transaction.version +2 +0-2");
    assertThat(run(ExitCode.NOT_FOUND, "features", "--upgrade", "other")).contains("no feature");
  }

  private static String run(int exitCode, String... arguments) {
    return Commands.run(
        exitCode,
        Stream.concat(Stream.of(arguments), Stream.of("--bootstrap", node.bootstrap()))
            .toArray(String[]::new));
  }
}
