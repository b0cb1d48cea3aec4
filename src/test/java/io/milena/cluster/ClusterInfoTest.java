package io.milena.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cluster.ClusterInfo.Standing;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterInfoTest {

  private static final ClusterInfo CLUSTER =
      new ClusterInfo(
          new Uuid(4, -5),
          12,
          List.of(
              new ClusterInfo.Registration(
                  new ClusterInfo.Member(1, 7, new ClusterAddress("one.example", 19092)), false),
              new ClusterInfo.Registration(
                  new ClusterInfo.Member(40, 9, new ClusterAddress("127.0.0.1", 1)), true)),
          "");

  @Test
  void reportsTheStandingOfARegistration() {
    ClusterInfo known = new ClusterInfo(CLUSTER.clusterId(), 11, List.of(), "");
    assertThat(CLUSTER.standing(1, 7, known)).isEqualTo(Standing.LIVE);
    assertThat(CLUSTER.standing(1, 6, known)).isEqualTo(Standing.UNREGISTERED);
    assertThat(CLUSTER.standing(2, 7, known)).isEqualTo(Standing.UNREGISTERED);
    assertThat(CLUSTER.standing(40, 9, known)).isEqualTo(Standing.FENCED);
    assertThat(CLUSTER.standing(40, 9, CLUSTER)).isEqualTo(Standing.FENCED);
    ClusterInfo newer =
        new ClusterInfo(CLUSTER.clusterId(), CLUSTER.imageIndex() + 1, List.of(), "");
    assertThat(CLUSTER.standing(40, 9, newer)).isEqualTo(Standing.UNKNOWN);
    ClusterInfo another = new ClusterInfo(new Uuid(1, 1), 11, List.of(), "");
    assertThat(CLUSTER.standing(2, 7, another))
        .as("of another cluster")
        .isEqualTo(Standing.UNKNOWN);
  }

  @Test
  void newNodeGetsTheIdAfterTheLargest() {
    assertThat(CLUSTER.nextNodeId()).isEqualTo(41);
  }

  @Test
  void persistsNodesInFile(@TempDir Path directory) throws Exception {
    assertThat(KnownNodes.read(directory)).isEmpty();
    KnownNodes.of(true, CLUSTER, Optional.empty()).write(directory);
    KnownNodes.of(false, CLUSTER, Optional.of(new Uuid(3, 4))).write(directory);
    KnownNodes read = KnownNodes.read(directory).orElseThrow();
    assertThat(read.founder()).isFalse();
    assertThat(read.members()).isEqualTo(CLUSTER.nodes());
    assertThat(read.copyOf()).isEqualTo(new Uuid(3, 4).toString());
  }

  @Test
  void errorNamesCorruptFile(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("known-nodes.json"), "{\"founder\":tru");
    assertThatThrownBy(() -> KnownNodes.read(directory))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("known-nodes.json is corrupt");
  }
}
