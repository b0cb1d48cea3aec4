package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.faults.PreviousRelease;
import io.milena.node.TestNode;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Migrates from release 0.3.0, whose data this build rejects (docs/operations/upgrade.md). */
@Tag("link")
@Timeout(900)
class OldReleaseIT {

  @Test
  void topicAndGroupMoveThroughALinkAndCanReturn(@TempDir Path directory) throws Exception {
    try (NodeProcess old =
            new NodeProcess(
                NodeProcesses.builtIn(PreviousRelease.checkout("0.3.0")),
                directory.resolve("old"),
                NodeProcess.Location.onLoopback(),
                directory.resolve("old.txt"),
                List.of());
        TestNode node = TestNode.start(directory.resolve("new"))) {
      old.start();
      assertThat(old.data().resolve("log-dirs")).as("a file of the old format").exists();

      try (LinkedCluster source = new LinkedCluster(old.bootstrap());
          LinkedCluster target = new LinkedCluster(node.bootstrap())) {
        target.assertRoundTrip(source, "orders", "", "--producers-stopped");
      }
    }
  }
}
