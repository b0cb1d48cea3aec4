package io.milena.metadata.membership;

import static io.milena.metadata.membership.SimulatedQuorum.ISOLATION_TIMEOUT_MS;
import static io.milena.metadata.membership.SimulatedQuorum.SESSION_TIMEOUT_MS;
import static io.milena.metadata.membership.SimulatedQuorum.TICK_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.membership.SimulatedQuorum.Fault;
import io.milena.metadata.membership.SimulatedQuorum.Node;
import io.milena.metadata.raft.RaftConfig;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks which faults fence a node, how soon, and that it rejoins afterwards. */
@Seeded
class LivenessSimulationTest {

  private static final List<Long> SEEDS = Seeds.range(15);

  /** This covers an election with split votes, which precedes the fencing of a metadata leader. */
  private static final int ELECTIONS_MS = 8_000;

  private static SimulatedQuorum started(SplittableRandom random) {
    SimulatedQuorum quorum = new SimulatedQuorum(random.nextBoolean() ? 3 : 5, random.nextLong());
    quorum.run(3_000 + random.nextInt(1_000), 10);
    return quorum;
  }

  @Test
  void pausesOfUpToThreeSecondsFenceAndIsolateNoNode() {
    for (long seed : SEEDS) {
      SplittableRandom random = new SplittableRandom(seed);
      SimulatedQuorum quorum = started(random);
      int changeOneIn = random.nextInt(3) * 4;
      for (int pause = 0; pause < 10; pause++) {
        Node victim = quorum.nodes.get(random.nextInt(quorum.nodes.size()));
        boolean isElecting = quorum.leader().isEmpty();
        victim.fault = Fault.PAUSED;
        quorum.run(random.nextBoolean() ? 3_000 : random.nextInt(500, 3_000), changeOneIn);
        victim.fault = Fault.NONE;
        // A node that has missed an election needs some round trips to match the leader's log.
        quorum.run(isElecting ? 10 * TICK_MS : TICK_MS, changeOneIn);
        assertThat(quorum.nodes).as("seed %d", seed).allMatch(Node::believesItIsLive);
        quorum.run(random.nextInt(1_000, 3_000), changeOneIn);
      }
      assertThat(quorum.fencings).as("seed %d", seed).isEmpty();
    }
  }

  /** A split vote keeps the election open while the former leader resumes and pauses again. */
  @Test
  void pausesOfALeaderDuringAnElectionDoNotAddUp() {
    for (long seed : SEEDS) {
      SplittableRandom random = new SplittableRandom(seed);
      SimulatedQuorum quorum = started(random);
      Node leader = quorum.leader().orElseThrow();
      quorum.splitsVotes = true;
      leader.fault = Fault.PAUSED;
      quorum.run(3_000, 0);
      leader.fault = Fault.NONE;
      quorum.run(random.nextInt(500, 2_000), 0);
      leader.fault = Fault.PAUSED;
      quorum.splitsVotes = false;
      quorum.run(3_000, 0);
      leader.fault = Fault.NONE;
      quorum.run(ELECTIONS_MS, 0);
      assertThat(quorum.fencings).as("seed %d", seed).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 40, 200})
  void slowFlushesCauseNoElectionAndFenceOrIsolateNoNode(int changeOneIn) {
    for (long seed : SEEDS) {
      SplittableRandom random = new SplittableRandom(seed);
      SimulatedQuorum quorum = started(random);
      int epoch = quorum.epoch();
      boolean areAllSlow = seed % 3 != 0;
      quorum.nodes.forEach(node -> node.flushMs = areAllSlow || random.nextBoolean() ? 2_000 : 0);
      long committed = quorum.committedIndex();
      for (int step = 0; step < 240; step++) {
        quorum.run(250, changeOneIn);
        assertThat(quorum.nodes).as("seed %d", seed).allMatch(Node::believesItIsLive);
      }
      assertThat(quorum.epoch()).as("seed %d: the epoch", seed).isEqualTo(epoch);
      assertThat(quorum.fencings).as("seed %d", seed).isEmpty();
      if (changeOneIn == 1) {
        assertThat(quorum.committedIndex()).as("seed %d", seed).isGreaterThan(committed + 800);
      }
    }
  }

  @Test
  void votersWithSlowFlushesReplaceALeaderAndFenceOnlyIt() {
    for (long seed : SEEDS) {
      SplittableRandom random = new SplittableRandom(seed);
      SimulatedQuorum quorum = started(random);
      int changeOneIn = random.nextInt(2) * 10;
      quorum.nodes.forEach(
          node -> node.flushMs = seed % 3 != 0 || random.nextBoolean() ? 2_000 : 0);
      quorum.run(random.nextInt(2) * 20_000, changeOneIn);
      Node victim = quorum.leader().orElseThrow();
      victim.fault = Fault.PAUSED;
      // A round takes 8 s, and five voters split their votes more often.
      quorum.run(quorum.nodes.size() == 3 ? 90_000 : 180_000, changeOneIn);
      assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
      int epoch = quorum.epoch();
      quorum.run(20_000, changeOneIn);
      assertThat(quorum.epoch()).as("seed %d: the epoch", seed).isEqualTo(epoch);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void busyNodeWithAStalledDiskIsFencedWithinTheSessionTimeout(boolean isLeader) {
    for (long seed : SEEDS) {
      SimulatedQuorum quorum = started(new SplittableRandom(seed));
      Node victim = isLeader ? quorum.leader().orElseThrow() : follower(quorum);
      victim.fault = Fault.DISK_STALLED;
      quorum.run(SESSION_TIMEOUT_MS + 12 * TICK_MS, 1);
      assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
    }
  }

  @Test
  void idleLeaderWithAStalledDiskIsFenced() {
    for (long seed : SEEDS) {
      SimulatedQuorum quorum = started(new SplittableRandom(seed));
      quorum.run(ELECTIONS_MS, 0);
      Node victim = quorum.leader().orElseThrow();
      victim.fault = Fault.DISK_STALLED;
      quorum.run(
          RaftConfig.defaults(0).diskCheckTicks() * TICK_MS + SESSION_TIMEOUT_MS + ELECTIONS_MS, 0);
      assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
    }
  }

  @Test
  void followerThatHangsIsFencedWithinTheSessionTimeout() {
    for (long seed : SEEDS) {
      SimulatedQuorum quorum = started(new SplittableRandom(seed));
      Node victim = follower(quorum);
      victim.fault = Fault.PAUSED;
      quorum.run(SESSION_TIMEOUT_MS + 5 * TICK_MS, 0);
      assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
    }
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  @Tag("extended")
  void nodeWithoutProgressIsFencedOnceKnowsItAndRejoinsAfterwards(Fault fault) {
    for (long seed : SEEDS) {
      SplittableRandom random = new SplittableRandom(seed);
      SimulatedQuorum quorum = started(random);
      for (int round = 0; round < 3; round++) {
        // A leader needs no entries from other nodes.
        Node victim =
            fault == Fault.RECEIVES_NO_ENTRIES || random.nextBoolean()
                ? follower(quorum)
                : quorum.leader().orElseThrow();
        quorum.fencings.clear();
        victim.fault = fault;
        quorum.run(ISOLATION_TIMEOUT_MS + ELECTIONS_MS, 4);
        assertThat(victim.believesItIsLive()).as("seed %d: the victim is ready", seed).isFalse();
        quorum.run(random.nextInt(10_000), random.nextInt(2) * 4);
        assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
        assertThat(quorum.isFenced(victim)).as("seed %d: it stays fenced", seed).isTrue();

        victim.fault = Fault.NONE;
        quorum.run(2_000, 1);
        assertThat(quorum.isFenced(victim)).as("seed %d: it has rejoined", seed).isFalse();
        assertThat(quorum.nodes).as("seed %d", seed).allMatch(Node::believesItIsLive);
        assertThat(quorum.fencings).as("seed %d", seed).containsExactly(victim.id);
      }
    }
  }

  private static Node follower(SimulatedQuorum quorum) {
    return quorum.nodes.get((quorum.leader().orElseThrow().id + 1) % quorum.nodes.size());
  }
}
