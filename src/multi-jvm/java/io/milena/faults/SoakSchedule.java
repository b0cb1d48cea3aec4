package io.milena.faults;

import io.milena.faults.SoakStep.Corruption;
import io.milena.faults.SoakStep.MoveFaults;
import io.milena.faults.SoakStep.Stop;
import io.milena.faults.SoakStep.Victim;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Derives the steps of {@link SoakIT} from a seed. A schedule starts with an upgrade, and continues
 * with rounds that each contain every other kind of step in random order.
 */
final class SoakSchedule {

  /** The initial and lowest number of nodes, which is the replication factor. */
  static final int NODES_MIN = 3;

  /** A round adds two nodes and removes two. */
  static final int NODES_MAX = NODES_MIN + 2;

  /** The length of the upgrade and one round. */
  static final int STEPS_MIN = 15;

  private final SplittableRandom random;
  private final List<SoakStep> steps = new ArrayList<>();
  private final List<Integer> members =
      new ArrayList<>(IntStream.rangeClosed(1, NODES_MIN).boxed().toList());
  private int lastNode = NODES_MIN;

  /** A step whose node is chosen when its position in the round is known. */
  private record Pending(boolean removesNode, Supplier<SoakStep> step) {}

  private SoakSchedule(long seed) {
    random = new SplittableRandom(seed);
  }

  /**
   * Returns the schedule for a seed. A longer schedule starts with the steps of a shorter one.
   *
   * @param length the number of steps, at least {@link #STEPS_MIN}
   */
  static List<SoakStep> of(long seed, int length) {
    if (length < STEPS_MIN) {
      throw new IllegalArgumentException(
          "A schedule needs at least " + STEPS_MIN + " steps to contain every kind of step");
    }
    SoakSchedule schedule = new SoakSchedule(seed);
    schedule.addUpgrade();
    while (schedule.steps.size() < length) {
      schedule.addRound();
    }
    return List.copyOf(schedule.steps.subList(0, length));
  }

  /** Upgrades every node, with a kill and a power failure while both releases are running. */
  private void addUpgrade() {
    Iterator<Stop> stops = shuffled(List.of(Stop.values())).iterator();
    Iterator<Stop> failures = shuffled(List.of(Stop.KILL, Stop.POWER_OFF)).iterator();
    for (int node : shuffled(members)) {
      steps.add(new SoakStep.Upgrade(node, stops.next()));
      if (failures.hasNext()) {
        steps.add(new SoakStep.Restart(anyOf(members), failures.next()));
      }
    }
    steps.add(new SoakStep.RaiseFormatLevel());
  }

  private void addRound() {
    Iterator<Victim> victims = shuffled(List.of(Victim.values())).iterator();
    List<Pending> round =
        shuffled(
            List.of(
                new Pending(false, () -> new SoakStep.Add(join(), faults(victims.next()))),
                new Pending(false, () -> new SoakStep.Add(join(), faults(victims.next()))),
                new Pending(
                    true, () -> new SoakStep.DecommissionLive(leave(), faults(victims.next()))),
                new Pending(
                    true, () -> new SoakStep.DecommissionDead(leave(), failure(), corruption())),
                new Pending(false, () -> new SoakStep.Restart(anyOf(members), Stop.KILL)),
                new Pending(false, () -> new SoakStep.Restart(anyOf(members), Stop.POWER_OFF)),
                new Pending(
                    false,
                    () -> new SoakStep.Maintain(anyOf(members), anyOf(List.of(Stop.values())))),
                new Pending(false, () -> new SoakStep.Corrupt(Corruption.ONE_REPLICA)),
                new Pending(false, () -> new SoakStep.Corrupt(Corruption.ALL_REPLICAS))));
    while (!round.isEmpty()) {
      int next = 0;
      while (round.get(next).removesNode() && members.size() == NODES_MIN) {
        next++;
      }
      steps.add(round.remove(next).step().get());
    }
  }

  private int join() {
    members.add(++lastNode);
    return lastNode;
  }

  private int leave() {
    return members.remove(random.nextInt(members.size()));
  }

  private MoveFaults faults(Victim victim) {
    return new MoveFaults(victim, failure(), corruption());
  }

  private Stop failure() {
    return anyOf(List.of(Stop.KILL, Stop.POWER_OFF));
  }

  private Corruption corruption() {
    return anyOf(List.of(Corruption.values()));
  }

  private <T> T anyOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private <T> List<T> shuffled(List<T> choices) {
    List<T> copy = new ArrayList<>(choices);
    Collections.shuffle(copy, random);
    return copy;
  }
}
