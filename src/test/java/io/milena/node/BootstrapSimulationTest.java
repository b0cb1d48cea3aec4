package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.node.joining.BootstrapCandidate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A seeded, single-threaded simulation of nodes that discover or bootstrap a cluster. Nodes crash
 * and restart at any time, and responses are lost or delayed. The nodes must never bootstrap two
 * clusters, or a new one if a node already has data. After the faults end, all nodes must be in one
 * cluster.
 */
@Seeded
class BootstrapSimulationTest {

  private static final List<Long> SEEDS = Seeds.range(20_000);
  private static final int FAULTY_STEPS = 400;
  private static final int CALM_STEPS = 2_000;

  private enum Phase {
    SEARCHING,
    FOUNDING,
    JOINING,
    STARTING,
    SERVING
  }

  /** A node's address and its disk, which outlive its processes. */
  private static final class Machine {
    final List<Integer> names;

    /** The cluster that the data directory belongs to, or 0 if the directory is new. */
    int cluster;

    @Nullable Process process;

    Machine(List<Integer> names) {
      this.names = names;
    }
  }

  private static final class Process {
    Phase phase;
    BootstrapCandidate self;
    final List<Optional<BootstrapCandidate>> responses = new ArrayList<>();

    /** A response in flight, which is delivered even if its sender has crashed. */
    @Nullable Optional<BootstrapCandidate> inProgress;

    int toJoin;

    Process(Phase phase, BootstrapCandidate self) {
      this.phase = phase;
      this.self = self;
    }
  }

  private static final class Simulation {
    final Random random;
    final List<Machine> machines = new ArrayList<>();
    boolean isFaulty = true;
    int clusters;

    Simulation(long seed) {
      random = new Random(seed);
      int count = 2 + random.nextInt(3);
      boolean isSelfNamed = random.nextBoolean();
      for (int i = 0; i < count; i++) {
        int self = i;
        List<Integer> names =
            new ArrayList<>(
                IntStream.range(0, count)
                    .filter(name -> isSelfNamed || name != self)
                    .boxed()
                    .toList());
        Collections.shuffle(names, random);
        machines.add(new Machine(names));
      }
      if (random.nextInt(4) == 0) { // a node that the others do not know about
        machines.add(new Machine(IntStream.range(0, count).boxed().toList()));
      }
      if (random.nextInt(4) == 0) { // all nodes except one have lost their disks
        int survivor = random.nextInt(count);
        machines.get(survivor).cluster = ++clusters;
        if (count > 2) { // and one of them does not have the survivor in its join list
          machines.get((survivor + 1) % count).names.remove((Integer) survivor);
        }
      }
    }

    void step() {
      Machine host = machines.get(random.nextInt(machines.size()));
      Process process = host.process;
      if (process == null) {
        if (!isFaulty || random.nextInt(4) == 0) {
          BootstrapCandidate self =
              new BootstrapCandidate(new Uuid(0, 1 + random.nextInt(1 << 30)), Set.of());
          host.process = new Process(host.cluster == 0 ? Phase.SEARCHING : Phase.STARTING, self);
        }
      } else if (isFaulty && random.nextInt(40) == 0) {
        host.process = null;
      } else {
        go(host, process);
      }
    }

    private void go(Machine host, Process process) {
      switch (process.phase) {
        case SEARCHING -> check(host, process);
        case FOUNDING -> {
          host.cluster = ++clusters;
          process.phase = Phase.STARTING;
        }
        case JOINING -> {
          host.cluster = process.toJoin;
          process.phase = Phase.STARTING;
        }
        case STARTING -> process.phase = Phase.SERVING;
        case SERVING -> {}
      }
    }

    private void check(Machine host, Process process) {
      if (process.inProgress != null) {
        process.responses.add(process.inProgress);
        process.inProgress = null;
      } else if (process.responses.size() < host.names.size()) {
        ask(machines.get(host.names.get(process.responses.size())), process);
      } else {
        BootstrapCandidate now = process.self.after(process.responses);
        if (!now.equals(
            process.self)) { // other nodes may see the new state before this one continues
          process.self = now;
          return;
        }
        if (now.bootstraps(process.responses)) {
          process.phase = Phase.FOUNDING;
        }
        process.responses.clear();
      }
    }

    private void ask(Machine target, Process by) {
      Process other = target.process;
      boolean isLost = isFaulty && random.nextInt(20) == 0;
      if (other == null || isLost) {
        by.inProgress = Optional.empty();
      } else if (other.phase == Phase.SERVING) {
        by.toJoin = target.cluster;
        by.phase = Phase.JOINING;
      } else {
        by.inProgress = other.phase == Phase.STARTING ? Optional.empty() : Optional.of(other.self);
      }
    }

    boolean isWhole() {
      return machines.stream()
          .allMatch(host -> host.process != null && host.process.phase == Phase.SERVING);
    }
  }

  @Test
  @Tag("slow")
  void bootstrapsExactlyOneClusterThatAllNodesJoin() {
    int foundedInFaults = 0;
    for (long seed : SEEDS) {
      Simulation simulation = new Simulation(seed);
      for (int i = 0; i < FAULTY_STEPS; i++) {
        simulation.step();
      }
      foundedInFaults += simulation.clusters;
      simulation.isFaulty = false;
      for (int i = 0; i < CALM_STEPS && !simulation.isWhole(); i++) {
        simulation.step();
      }
      assertThat(simulation.clusters).as("clusters with seed %d", seed).isEqualTo(1);
      assertThat(simulation.isWhole()).as("all serve with seed %d", seed).isTrue();
    }
    if (!Seeds.isReplay()) {
      assertThat(foundedInFaults)
          .as("the faults leave something to test")
          .isGreaterThan(SEEDS.size() / 2);
    }
  }
}
