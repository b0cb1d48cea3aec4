package io.milena.faults;

import static io.milena.faults.FaultCase.IMPATIENT;
import static io.milena.faults.FaultCase.PACE;
import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.FaultCluster.Disks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a three-node cluster whose nodes are killed, paused, stopped and started under load. */
@Timeout(900)
@Isolated
class ThreeNodeFaultsIT {

  @RegisterExtension static final FaultExtension CLUSTER = new FaultExtension(3, Disks.REAL);

  @Tag(WHOLE_LIST)
  @Test
  void leaderKilled() throws Exception {
    int leader = otherThan(CLUSTER.cluster().metadataLeader());
    killed("kill -9 of a leader", leader, leader);
  }

  @Tag(WHOLE_LIST)
  @Test
  void metadataLeaderKilled() throws Exception {
    int metadataLeader = CLUSTER.cluster().metadataLeader();
    killed("kill -9 of the metadata leader", otherThan(metadataLeader), metadataLeader);
  }

  @Tag(WHOLE_LIST)
  @Test
  void followerKilled() throws Exception {
    int metadataLeader = CLUSTER.cluster().metadataLeader();
    int leader = otherThan(metadataLeader);
    killed("kill -9 of a follower", leader, otherThan(metadataLeader, leader));
  }

  @Test
  @Tag("ci")
  void leaderThatIsMetadataLeaderKilled() throws Exception {
    int both = CLUSTER.cluster().metadataLeader();
    killed("kill -9 of a node that is both", both, both);
  }

  @Tag(WHOLE_LIST)
  @Test
  void oldestMemberKilled() throws Exception {
    int oldest = CLUSTER.cluster().oldest();
    killed("kill -9 of the oldest cluster member", otherThan(oldest), oldest);
  }

  @Tag(WHOLE_LIST)
  @Test
  void twoKilledInTurn() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int first = cluster.metadataLeader();
    try (FaultCase faults = FaultCase.begin("kill -9 of two leaders in turn", cluster, first)) {
      for (int i = 0; i < 2; i++) {
        int leader = cluster.leader(faults.partition(0));
        cluster.node(leader).kill();
        faults.awaitProgress();
        cluster.start(leader);
        cluster.awaitHealed(faults.topic());
      }
      faults.finish();
    }
  }

  /** Nothing can be acknowledged until one of them is back. */
  @Tag(WHOLE_LIST)
  @Test
  void twoKilledAtOnce() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int metadataLeader = cluster.metadataLeader();
    int leader = otherThan(metadataLeader);
    try (FaultCase faults = FaultCase.begin("kill -9 of two at once", cluster, leader)) {
      cluster.node(leader).kill();
      cluster.node(metadataLeader).kill();
      cluster.startAll();
      faults.finish(FaultCase.STARTS);
    }
  }

  /**
   * Regression test: a starting node replayed old metadata in which its replicas were assigned
   * elsewhere, and deleted their logs. Restarting one node at a time hid the bug, because the
   * others had copies.
   */
  @Test
  @Tag("extended")
  void allKilledAtOnce() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin("kill -9 of all at once, restart", cluster, 1)) {
      cluster.moveAwayAndBack(faults.topic());
      for (int id = 1; id <= cluster.size(); id++) {
        cluster.node(id).kill();
      }
      cluster.startAll();
      faults.finish(FaultCase.STARTS);
    }
  }

  /** Each move is a change of leader that every client has to follow. */
  @Tag(WHOLE_LIST)
  @Test
  void leadersMovedAllTheTime() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin("leaders moved 30 times", cluster, 1)) {
      for (int move = 0; move < 30; move++) {
        List<Integer> replicas = new ArrayList<>(List.of(1, 2, 3));
        Collections.rotate(replicas, move + 1);
        cluster.assignAndElect(faults.topic(), replicas);
      }
      faults.finish();
    }
  }

  private static void killed(String name, int leader, int victim) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin(name, cluster, leader)) {
      cluster.node(victim).kill();
      faults.awaitProgress();
      cluster.start(victim);
      faults.finish();
    }
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest
  @ValueSource(ints = {1, 5, 30})
  void leaderPaused(int seconds) throws Exception {
    int leader = otherThan(CLUSTER.cluster().metadataLeader());
    paused("SIGSTOP of a leader for %d s".formatted(seconds), leader, leader, seconds);
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest
  @ValueSource(ints = {1, 5, 30})
  void leaderThatIsMetadataLeaderPaused(int seconds) throws Exception {
    int both = CLUSTER.cluster().metadataLeader();
    paused("SIGSTOP of a node that is both for %d s".formatted(seconds), both, both, seconds);
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest
  @ValueSource(ints = {1, 5, 30})
  void followerPaused(int seconds) throws Exception {
    int metadataLeader = CLUSTER.cluster().metadataLeader();
    int leader = otherThan(metadataLeader);
    int follower = otherThan(metadataLeader, leader);
    paused("SIGSTOP of a follower for %d s".formatted(seconds), leader, follower, seconds);
  }

  private static void paused(String name, int leader, int victim, int seconds) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin(name, cluster, leader, PACE, IMPATIENT)) {
      int logged = cluster.node(victim).output().length();
      cluster.pause(victim, Duration.ofSeconds(seconds));
      faults.finish();
      assertThat(cluster.node(victim).output().substring(logged)).doesNotContain("is restarting");
      // Sharding returns the leadership, even if the pause has outlasted the node's Akka
      // membership.
      cluster.await(() -> cluster.leader(faults.partition(0)) == leader, "the preferred leader");
    }
  }

  /** The pauses are below the session timeout, so the cluster waits for each of them to end. */
  @Tag(WHOLE_LIST)
  @Test
  void eachNodePausedRepeatedly() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin("SIGSTOP of each node for 0.5 to 2.5 s", cluster, 1)) {
      List<Integer> logged = new ArrayList<>();
      for (int id : cluster.ids()) {
        logged.add(cluster.node(id).output().length());
      }
      for (int millis : List.of(500, 1_500, 2_500)) {
        for (int id : cluster.ids()) {
          cluster.pause(id, Duration.ofMillis(millis));
          faults.awaitProgress();
        }
      }
      faults.finish();
      for (int id : cluster.ids()) {
        assertThat(cluster.node(id).output().substring(logged.get(id - 1)))
            .as("the log of node %d", id)
            .doesNotContain("fencing it", "is restarting", "ISR changed");
      }
    }
  }

  /** While both nodes are unavailable, neither records nor metadata changes can be committed. */
  @Tag(WHOLE_LIST)
  @Test
  void leaderPausedWhileAnotherIsDown() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = cluster.metadataLeader();
    int down = otherThan(leader);
    String name = "SIGSTOP of a node that is both for 5 s while another is down";
    try (FaultCase faults = FaultCase.begin(name, cluster, leader, PACE, IMPATIENT)) {
      cluster.node(down).kill();
      faults.awaitProgress();
      cluster.pause(leader, Duration.ofSeconds(5));
      faults.awaitProgress();
      cluster.start(down);
      faults.finish(Duration.ofSeconds(5));
    }
  }

  /**
   * Clients wait until all nodes are back. This checks how fast the nodes stop and what data they
   * have afterwards.
   */
  @Tag(WHOLE_LIST)
  @Test
  void allStoppedAtOnce() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults =
        FaultCase.begin("controlled stop of all at once, restart", cluster, 1)) {
      long startedAt = System.nanoTime();
      for (int id = 1; id <= cluster.size(); id++) {
        cluster.node(id).signalTermination();
      }
      for (int id = 1; id <= cluster.size(); id++) {
        assertThat(cluster.node(id).terminate()).isIn(0, 143);
      }
      System.out.printf("all stopped after %d ms%n", (System.nanoTime() - startedAt) / 1_000_000);
      List<Integer> previouslyLogged = new ArrayList<>();
      for (int id = 1; id <= cluster.size(); id++) {
        previouslyLogged.add(cluster.node(id).output().length());
      }
      cluster.startAll();
      for (int id = 1; id <= cluster.size(); id++) {
        assertThat(cluster.node(id).output().substring(previouslyLogged.get(id - 1)))
            .as("node %d, started again", id)
            .doesNotContain("did not stop cleanly");
      }
      faults.finish(FaultCase.STARTS);
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void leaderStopped() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    int leader = otherThan(cluster.metadataLeader());
    try (FaultCase faults = FaultCase.begin("controlled stop of a leader", cluster, leader)) {
      assertThat(cluster.node(leader).terminate()).isIn(0, 143);
      faults.awaitProgress();
      cluster.start(leader);
      faults.finish();
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void rollingRestart() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (FaultCase faults = FaultCase.begin("rolling restart of all", cluster, 1)) {
      for (int id = 1; id <= cluster.size(); id++) {
        assertThat(cluster.node(id).terminate()).isIn(0, 143);
        cluster.start(id);
        cluster.awaitHealed(faults.topic());
      }
      faults.finish();
    }
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorKilled() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    GroupCase.run(
        "kill -9 of a group's coordinator",
        cluster,
        Map.of(),
        (coordinator, load) -> {
          cluster.node(coordinator).kill();
          load.awaitProgress();
          cluster.start(coordinator);
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorStopped() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    GroupCase.run(
        "controlled stop of a group's coordinator",
        cluster,
        Map.of(),
        (coordinator, load) -> {
          assertThat(cluster.node(coordinator).terminate()).isIn(0, 143);
          load.awaitProgress();
          cluster.start(coordinator);
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorPaused() throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    GroupCase.run(
        "SIGSTOP of a group's coordinator for 5 s",
        cluster,
        IMPATIENT,
        (coordinator, _) -> cluster.pause(coordinator, Duration.ofSeconds(5)));
  }

  private static int otherThan(Integer... ids) {
    return CLUSTER.cluster().otherThan(List.of(ids));
  }
}
