package io.milena.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MaintenanceCommandTest {

  @Test
  void waitsForTheHandoversAndReportsThoseThatAreImpossible(@TempDir Path directory)
      throws Exception {
    try (TestNode first = TestNode.start(directory.resolve("1"), Map.of());
        TestNode second =
            TestNode.start(
                directory.resolve("2"), Map.of("milena.cluster.join", first.bootstrap()));
        Admin admin = first.admin()) {
      String bootstrap = "--bootstrap=" + first.bootstrap();
      TestNode.createTopics(
          admin, List.of(first, second), List.of(new NewTopic("shared", Map.of(0, List.of(2, 1)))));
      assertThat(Commands.run(ExitCode.OK, "cluster", "maintenance", "2", bootstrap))
          .contains("node 2 leads no partitions");

      TestNode.createTopics(
          admin, List.of(first, second), List.of(new NewTopic("single", Map.of(0, List.of(1)))));
      Commands.run(ExitCode.OK, "cluster", "maintenance", "2", "--end", bootstrap);
      assertThat(
              Commands.run(
                  ExitCode.CONFLICT, "cluster", "maintenance", "1", "--timeout=5", bootstrap))
          .contains("node 1 is in maintenance, but still leads");
    }
  }
}
