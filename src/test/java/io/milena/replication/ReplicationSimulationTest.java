package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.InvariantViolation;
import io.milena.Seeded;
import io.milena.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Simulates the replication of a topic under all supported faults, and checks invariants after
 * every step.
 *
 * <p>{@link Seeds} describes how to run more seeds and how to replay one.
 */
@Tag("slow")
@Order(1)
class ReplicationSimulationTest {

  private static final int REPLAYED_SEEDS = 200;

  /** The number of seeds within which an injected bug must be detected. */
  private static final int SEEDS_PER_BUG = Integer.getInteger("milena.simulation.bug", 4_000);

  @Test
  @Seeded
  void everySeedPreservesInvariantsAndRecovers() {
    List<Long> selected = Seeds.range(300);
    SimulatedReplication.EventCounts eventCounts = SimulatedReplication.EventCounts.NOTHING;
    for (long seed : selected) {
      eventCounts = eventCounts.plus(simulate(seed, ReplicationFault.NONE));
    }
    if (!Seeds.isReplay()) {
      // Guards against a simulation so hostile, or so tame, that nothing happens in it.
      long seeds = selected.size();
      assertThat(eventCounts.acknowledged()).as("%s", eventCounts).isGreaterThan(10 * seeds);
      assertThat(eventCounts.leaderEpochs()).as("%s", eventCounts).isGreaterThan(2 * seeds);
      assertThat(eventCounts.isrChanges()).as("%s", eventCounts).isGreaterThan(4 * seeds);
      assertThat(eventCounts.truncations()).as("%s", eventCounts).isGreaterThan(seeds / 4);
      assertThat(eventCounts.purges()).as("%s", eventCounts).isGreaterThan(seeds / 2);
      assertThat(eventCounts.rebuilds()).as("%s", eventCounts).isGreaterThan(seeds / 20);
      assertThat(eventCounts.endedByLoss()).as("%s", eventCounts).isLessThan(seeds / 4);
    }
  }

  /** The iteration order of {@link java.util.Set#of} differs between JVMs. */
  @Test
  @Tag("extended")
  void aSeedReplaysInAnotherJvm() throws Exception {
    Process other =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                ReplicationSimulationTest.class.getName())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    List<String> here = fingerprints();
    String there = new String(other.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(there.lines()).containsExactlyElementsOf(here);
  }

  /** Prints what {@link #aSeedReplaysInAnotherJvm} compares. */
  public static void main(String[] arguments) {
    fingerprints().forEach(System.out::println);
  }

  private static List<String> fingerprints() {
    return LongStream.rangeClosed(1, REPLAYED_SEEDS)
        .mapToObj(seed -> {
          SimulatedReplication replication = new SimulatedReplication(seed, ReplicationFault.NONE);
          replication.run();
          return seed + " " + replication.fingerprint();
        })
        .toList();
  }

  @ParameterizedTest
  @Tag("planted-bugs")
  @MethodSource("unscriptedBugs")
  void plantedBugIsCaught(ReplicationFault bug) {
    for (long seed = bug.firstSeed; seed < bug.firstSeed + SEEDS_PER_BUG; seed++) {
      try {
        simulate(seed, bug);
      } catch (AssertionError _) {
        System.out.printf("Seed %d has caught %s%n", seed, bug);
        return;
      }
    }
    throw new AssertionError("no invariant detected " + bug);
  }

  static Stream<ReplicationFault> unscriptedBugs() {
    return Stream.of(ReplicationFault.values())
        .filter(bug -> bug != ReplicationFault.NONE && !ReplicationRacesTest.bugs().contains(bug));
  }

  private static SimulatedReplication.EventCounts simulate(long seed, ReplicationFault fault) {
    SimulatedReplication replication = new SimulatedReplication(seed, fault);
    try {
      replication.run();
    } catch (AssertionError failure) {
      throw new InvariantViolation(
          "Replay with -Dmilena.seed=" + seed + ": " + failure.getMessage(), failure);
    }
    return replication.eventCounts();
  }
}
