package io.milena.metadata.raft.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.Seeds;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates groups of one to five servers under all fault types and checks the invariants after
 * every step.
 *
 * <p>{@link Seeds} describes how to run more seeds and how to replay one.
 */
class RaftSimulationTest {
  private static final List<Long> SEEDS = Seeds.range(4_000);

  /** The default build runs a tenth of the seeds, and {@code -Pextended} runs the rest. */
  private static final int DEFAULT_BUILD_SEEDS = Math.ceilDiv(SEEDS.size(), 10);

  /**
   * The maximum number of seeds that an injected bug may survive. Each is found within a few
   * hundred.
   */
  private static final int SEEDS_PER_BUG = 5_000;

  @Test
  @Tag("slow")
  void everySeedPreservesInvariantsAndRecovers() {
    assertInvariantsAndRecovery(SEEDS.subList(0, DEFAULT_BUILD_SEEDS));
  }

  @Test
  @Tag("extended")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void remainingSeedsPreserveInvariantsAndRecover() {
    assertInvariantsAndRecovery(SEEDS.subList(DEFAULT_BUILD_SEEDS, SEEDS.size()));
  }

  /** A voter loses its marker, becomes the sole voter, restarts, and is polled by a removed one. */
  @Test
  void lostMarkerIsNotLaterTakenForAnOldCopy() {
    simulate(2168959412921L, ShellFault.NONE);
  }

  private static void assertInvariantsAndRecovery(List<Long> selected) {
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
