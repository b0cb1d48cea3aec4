package io.milena.node.launch;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterLayoutTest {

  @Test
  void clusterPortsAreConsecutiveAndSaved(@TempDir Path root) throws Exception {
    StartArguments start =
        StartArguments.parse(List.of("--nodes", "3", "--cluster", "127.0.0.1:7000"));
    ClusterLayout layout = new ClusterLayout(root, start, "127.0.0.1:9092", false, true);
    Files.createDirectory(layout.node(3).path());

    layout.writeSettings(3);

    assertThat(layout.options(3)).containsExactly("--cluster", "127.0.0.1:7002");
    assertThat(layout.settingsFile(3)).content().contains("milena.cluster.port = 7002");
  }
}
