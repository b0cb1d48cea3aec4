package io.milena.broker.monitor.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.raft.LogPosition;
import io.milena.metadata.raft.Membership;
import io.milena.metadata.raft.RaftStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class NodeHealthTest {

  private static final Map<Integer, List<Integer>> RESPONSES =
      Map.of(0, List.of(), 1, List.of(), 2, List.of());

  private final MetadataFixture cluster =
      MetadataFixture.withNodes(3, Map.of("min.insync.replicas", "2"));

  NodeHealthTest() {
    cluster.create(MetadataFixture.topic("t", Map.of(0, List.of(0, 1, 2), 1, List.of(0, 1, 2))));
  }

  /** Returns the status of node 0 as the leader of three voters. */
  private static RaftStatus quorum(boolean isNode2Active) {
    return new RaftStatus(
        0,
        RaftStatus.RoleName.LEADER,
        1,
        0,
        5,
        5,
        new LogPosition(5, 1),
        0,
        new Membership(Set.of(0, 1, 2), Set.of()),
        Map.of(
            1,
            new RaftStatus.Peer(5, true, false),
            2,
            new RaftStatus.Peer(5, isNode2Active, false)),
        RaftStatus.Condition.NORMAL);
  }

  private NodeHealth health(int node) {
    return new NodeHealth(cluster.image(), node);
  }

  private NodeHealth.StopImpact stop(int node) {
    return health(node).stopImpact(quorum(true), RESPONSES, _ -> true);
  }

  @Test
  void nextNodeMayStopOnlyAfterRestartedNodeHasRejoinedTheIsr() {
    assertThat(stop(1)).isEqualTo(new NodeHealth.StopImpact(List.of(), List.of()));
    cluster.fence(2);
    cluster.start(2, Optional.empty());
    assertThat(health(2).partitionsCatchingUp()).isEqualTo(2);
    assertThat(stop(2).isSafe()).isTrue();
    assertThat(stop(1).risks())
        .containsExactly(
            "2 partition(s) would have fewer in-sync replicas than min.insync.replicas, including"
                + " some of: t");
    assertThat(health(1).stopImpact(quorum(true), RESPONSES, _ -> false).risks().getFirst())
        .endsWith("min.insync.replicas");

    cluster.catchUp(cluster.setOf("t", 0), 0, 1, 2);
    assertThat(health(2).partitionsCatchingUp()).isZero();
    assertThat(stop(1).isSafe()).isTrue();
  }

  @Test
  void partitionThatCannotBeCopiedDoesNotBlockReadiness() {
    cluster.fence(2);
    cluster.start(2, Optional.empty());
    int behind = health(2).partitionsCatchingUp();

    cluster.submit(
        new MetadataCommand.DetachPartitions(
            2,
            cluster.image().nodes().get(2).nodeEpoch(),
            List.of(new TopicPartitions(cluster.image().topic("t").id(), List.of(0)))));

    assertThat(health(2).partitionsCatchingUp()).isEqualTo(behind - 1);
  }

  @Test
  void failedLogDoesNotBlockReadiness() {
    cluster.submit(
        new MetadataCommand.ReportOffline(
            2,
            cluster.image().nodes().get(2).nodeEpoch(),
            List.of(new TopicPartitions(cluster.image().topic("t").id(), List.of(0))),
            false));
    assertThat(health(2).partitionsCatchingUp()).isZero();
    assertThat(stop(1).risks().getFirst()).startsWith("1 partition(s)");
  }

  @Test
  void partitionsThatNoStopCanSpareAreReportedButDoNotBlock() {
    cluster.create(MetadataFixture.topic("single", Map.of(0, List.of(1))));
    cluster.create(MetadataFixture.topic("pair", Map.of(0, List.of(1, 2))));
    assertThat(stop(1).isSafe()).isTrue();
    assertThat(stop(1).unavoidable())
        .satisfiesExactly(
            single -> assertThat(single).contains("offline for reads").endsWith(": single"),
            pair -> assertThat(pair).contains("acks=all writes").endsWith(": pair"));
  }

  @Test
  void voterThatTheQuorumNeedsMustNotStop() {
    assertThat(health(1).stopImpact(quorum(false), RESPONSES, _ -> true).risks())
        .containsExactly("the metadata quorum would have 1 of its 3 voters, and needs 2");
    assertThat(health(2).stopImpact(quorum(false), RESPONSES, _ -> true).isSafe()).isTrue();
    assertThat(health(2).stopImpact(null, RESPONSES, _ -> true).isSafe()).isFalse();
  }

  @Test
  void leaderMustNotStopWhileTheOtherVotersCannotReachEachOther() {
    Map<Integer, List<Integer>> unreachable = Map.of(0, List.of(), 1, List.of(2), 2, List.of());
    assertThat(health(0).stopImpact(quorum(true), unreachable, _ -> true).risks())
        .singleElement()
        .asString()
        .contains("the voters [1, 2] cannot all reach each other's cluster ports");
    assertThat(health(1).stopImpact(quorum(true), unreachable, _ -> true).isSafe()).isTrue();
    assertThat(health(2).stopImpact(quorum(true), unreachable, _ -> true).isSafe()).isTrue();
  }

  @Test
  void nodeThatDoesNotRespondCountsAsStopped() {
    Map<Integer, List<Integer>> responses = Map.of(0, List.of(), 1, List.of());

    for (int node : List.of(0, 1)) {
      assertThat(
              String.join(
                  "\n", health(node).stopImpact(quorum(true), responses, _ -> true).risks()))
          .contains(
              "2 partition(s) would have fewer",
              "would have 1 of its 3 voters",
              "the nodes [2] count as stopped");
    }
    assertThat(health(2).stopImpact(quorum(true), responses, _ -> true).isSafe()).isTrue();
  }
}
