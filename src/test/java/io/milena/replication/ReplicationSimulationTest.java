package io.milena.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.BrokenPromise;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The replication of a topic under every fault there is, checked after every step.
 *
 * <p>{@code -Dmilena.simulation.seeds=1000000} runs that many seeds, {@code
 * -Dmilena.simulation.first=N} says from which on, {@code -Dmilena.simulation.seed=N} replays one.
 */
class ReplicationSimulationTest {

  private static final long SEEDS = Long.getLong("milena.simulation.seeds", 3_000);
  private static final long FIRST = Long.getLong("milena.simulation.first", 1);

  private static final int REPLAYED_SEEDS = 200;

  /** How many seeds a planted bug may live through. */
  private static final int SEEDS_PER_BUG = Integer.getInteger("milena.simulation.bug", 4_000);

  @Test
  void everySeedKeepsItsPromisesAndHeals() {
    Long only = Long.getLong("milena.simulation.seed");
    long first = only == null ? FIRST : only;
    long last = only == null ? FIRST + SEEDS - 1 : only;
    SimulatedReplication.Happened happened = SimulatedReplication.Happened.NOTHING;
    for (long seed = first; seed <= last; seed++) {
      happened = happened.plus(simulate(seed, ReplicationFault.NONE));
    }
    if (only == null) {
      // Guards against a simulation so hostile, or so tame, that nothing happens in it.
      long seeds = last - first + 1;
      assertThat(happened.acknowledged()).as("%s", happened).isGreaterThan(10 * seeds);
      assertThat(happened.leaderEpochs()).as("%s", happened).isGreaterThan(2 * seeds);
      assertThat(happened.isrChanges()).as("%s", happened).isGreaterThan(4 * seeds);
      assertThat(happened.truncations()).as("%s", happened).isGreaterThan(seeds / 4);
      assertThat(happened.endedByLoss()).as("%s", happened).isLessThan(seeds / 4);
    }
  }

  /** Each JVM has an order of its own in which it iterates over {@link java.util.Set#of}. */
  @Test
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
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void plantedBugIsCaught(ReplicationFault bug) {
    for (long seed = bug.firstSeed; seed < bug.firstSeed + SEEDS_PER_BUG; seed++) {
      try {
        simulate(seed, bug);
      } catch (AssertionError _) {
        return;
      }
    }
    throw new AssertionError("nobody noticed " + bug);
  }

  private static SimulatedReplication.Happened simulate(long seed, ReplicationFault fault) {
    SimulatedReplication replication = new SimulatedReplication(seed, fault);
    try {
      replication.run();
    } catch (AssertionError failure) {
      throw new BrokenPromise(
          "Replay with -Dmilena.simulation.seed=" + seed + ": " + failure.getMessage(), failure);
    }
    return replication.happened();
  }
}
