package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates groups of one to five servers under all fault types and checks the invariants after
 * every step.
 *
 * <p>{@link Seeds} describes how to run more seeds and how to replay one.
 */
class RaftSimulationTest {

  /**
   * The maximum number of seeds that an injected bug may survive. Each is found within a few
   * hundred.
   */
  private static final int SEEDS_PER_BUG = 5_000;

  /** A voter loses its marker, becomes the sole voter, restarts, and is polled by a removed one. */
  @Test
  void lostMarkerIsNotLaterTakenForAnOldCopy() {
    simulate(2168959412921L, ShellFault.NONE);
  }

  @Test
  @Seeded
  @Tag("slow")
  void everySeedPreservesInvariantsAndRecovers() {
    List<Long> selected = Seeds.range(150);
    var eventCounts = SimulatedCluster.EventCounts.NOTHING;
    for (long seed : selected) {
      eventCounts = eventCounts.plus(simulate(seed, ShellFault.NONE));
    }
    if (!Seeds.isReplay()) {
      // Guards against a simulation so hostile, or so tame, that nothing happens in it.
      long seeds = selected.size();
      assertThat(eventCounts.commits()).as("%s", eventCounts).isGreaterThan(20 * seeds);
      assertThat(eventCounts.leaders()).as("%s", eventCounts).isGreaterThan(2 * seeds);
      assertThat(eventCounts.membershipChanges()).as("%s", eventCounts).isGreaterThan(seeds / 2);
      assertThat(eventCounts.installs()).as("%s", eventCounts).isGreaterThan(seeds / 2);
      assertThat(eventCounts.reads()).as("%s", eventCounts).isGreaterThan(5 * seeds);
      assertThat(eventCounts.damages()).as("%s", eventCounts).isGreaterThan(seeds / 4);
    }
  }

  @ParameterizedTest
  @Tag("planted-bugs")
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void plantedBugIsCaught(ShellFault bug) {
    boolean isCaught = false;
    for (long seed = bug.firstSeed; seed < bug.firstSeed + SEEDS_PER_BUG && !isCaught; seed++) {
      try {
        simulate(seed, bug);
      } catch (AssertionError _) {
        System.out.printf("Seed %d has caught %s%n", seed, bug);
        isCaught = true;
      }
    }
    assertThat(isCaught).as("bug %s is seen by the checkers", bug).isTrue();
  }

  private static SimulatedCluster.EventCounts simulate(long seed, ShellFault fault) {
    var cluster = new SimulatedCluster(seed, fault);
    try {
      cluster.run();
    } catch (AssertionError failure) {
      throw new InvariantViolation(
          "Replay with -Dmilena.seed=" + seed + ": " + failure.getMessage(), failure);
    }
    return cluster.eventCounts();
  }
}
