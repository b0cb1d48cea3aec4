package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cluster.ClusterInfo;
import io.milena.metadata.image.NodeImage.ClusterAddress;
import io.milena.node.disks.StartingFile.Awaits;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MissingVotersTest {

  private static Optional<ClusterAddress> known(int id) {
    return id < 5 ? Optional.of(new ClusterAddress("host", id)) : Optional.empty();
  }

  private static String describe(Set<Integer> voters, int self, Set<Integer> running) {
    return MissingVoters.describe(
        voters, self, MissingVotersTest::known, address -> running.contains(address.port()));
  }

  @Test
  void listsMissingVotersAndRequiredCount() {
    assertThat(describe(Set.of(2), 1, Set.of())).contains("needs 1 more of node 2 (host:2).");
    assertThat(describe(Set.of(1, 5), 1, Set.of())).contains("needs 1 more of node 5.");
    assertThat(describe(Set.of(1, 2, 3), 4, Set.of())).contains("needs 2 more of ");
    assertThat(describe(Set.of(1, 2, 3), 4, Set.of(1, 2))).contains("no leader has responded");
    assertThat(describe(Set.of(), 4, Set.of())).contains("has not received the cluster's metadata");
  }

  @Test
  void startupDependsOnTheOperatorOnlyIfAnotherNodeIsNotListening() {
    List<ClusterInfo.Member> nodes =
        Stream.of(1, 2, 3)
            .map(id -> new ClusterInfo.Member(id, 0, known(id).orElseThrow()))
            .toList();

    assertThat(MissingVoters.awaits(nodes, 3, address -> address.port() < 3))
        .isEqualTo(Awaits.ITSELF);
    assertThat(MissingVoters.awaits(nodes, 3, address -> address.port() < 2))
        .isEqualTo(Awaits.OTHERS);
    assertThat(MissingVoters.awaits(List.of(), 3, _ -> true)).isEqualTo(Awaits.OTHERS);
  }
}
