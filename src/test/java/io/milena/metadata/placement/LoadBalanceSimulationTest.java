package io.milena.metadata.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.metadata.MetadataFixture;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataReply;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ReplicaSetImage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.Random;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates the planner with the real metadata rules, one run per seed. Loads drift, nodes fail and
 * restart, partitions are reassigned, planners restart and decisions arrive late. Then the faults
 * stop and the loads stay constant. Use {@code -Dmilena.seeds=N} to run more seeds.
 */
@Tag("slow")
class LoadBalanceSimulationTest {

  private static final List<Long> SEEDS = Seeds.range(60);
  private static final int FAULT_ROUNDS = 250;
  private static final int CALM_ROUNDS = 800;

  /** The number of final planner checks during which no leader may move. */
  private static final int REST_ROUNDS = 200;

  @Test
  @Tag("extended")
  @Seeded(blocksRelease = false)
  void leadersFollowLoadAndConverge() {
    int moves = 0;
    int accepted = 0;
    for (long seed : SEEDS) {
      Run run = new Run(seed);
      try {
        run.storm();
        run.calm();
      } catch (RuntimeException | AssertionError e) {
        throw new AssertionError("seed " + seed + ", look " + run.round, e);
      }
      moves += run.decided;
      accepted += run.accepted;
    }
    if (!Seeds.isReplay()) {
      // Some leaders must move, and most moves must be useful.
      assertThat(accepted).isGreaterThan(SEEDS.size());
      assertThat(accepted * 2).isGreaterThan(moves);
    }
  }

  @Test
  void idleClustersMoveNothing() {
    for (long seed = 0; seed < 20; seed++) {
      Run run = new Run(seed);
      run.idle();
      assertThat(run.decided).as("seed " + seed).isZero();
    }
  }

  /** An in-flight decision and the loads on which it was based. */
  private record Late(LoadBalance.Move move, Map<Integer, Long> decidedFor) {}

  private static final class Run {
    private final Random random;
    private final MetadataFixture group;
    private final int nodes;
    private final Map<Integer, Long> loads = new HashMap<>();
    private final Map<Integer, Integer> changedAt = new HashMap<>();
    private final Map<Integer, List<Integer>> known = new HashMap<>();
    private final Queue<Late> late = new ArrayDeque<>();
    private LoadBalance planner = new LoadBalance(true, _ -> false);
    private int round;
    private int plannerSince;
    private int decided;
    private int accepted;
    private int lastDecidedAt;

    Run(long seed) {
      random = new Random(seed);
      nodes = 2 + random.nextInt(5);
      group = MetadataFixture.withNodes(nodes);
      int topics = 1 + random.nextInt(4);
      for (int i = 0; i < topics; i++) {
        group.create(
            MetadataFixture.topic(
                "t" + i, 1 + random.nextInt(20), Math.min(nodes, 1 + random.nextInt(3))));
      }
      drift(true);
    }

    /** Varies the load of the replica sets. A few sets carry most of the load. */
    private void drift(boolean all) {
      for (ReplicaSetImage set : sets()) {
        if (all || !loads.containsKey(set.id()) || random.nextInt(40) == 0) {
          double skew = random.nextDouble();
          loads.put(set.id(), (long) (500_000 * skew * skew * skew));
        } else if (random.nextInt(3) == 0) {
          loads.computeIfPresent(
              set.id(), (_, load) -> (long) (load * (0.8 + 0.4 * random.nextDouble())));
        }
      }
      loads.keySet().retainAll(group.image().replicaSets().keySet());
    }

    void storm() {
      for (int i = 0; i < FAULT_ROUNDS; i++) {
        drift(false);
        switch (random.nextInt(60)) {
          case 0, 1 -> group.fence(random.nextInt(nodes));
          case 2 -> reassign();
          case 3 -> group.submit(new MetadataCommand.ElectLeaders(false, Optional.empty()));
          case 4 -> {
            planner = new LoadBalance(true, _ -> false);
            plannerSince = round;
          }
          case 5 -> reportOffline();
          default -> {}
        }
        if (random.nextInt(20) == 0) {
          bringBack(random.nextInt(nodes));
        }
        if (random.nextInt(4) == 0) {
          catchUp();
        }
        step(random.nextInt(4) > 0);
      }
    }

    void calm() {
      for (int node = 0; node < nodes; node++) {
        group.fence(node);
        bringBack(node);
      }
      int from = round;
      while (round < from + CALM_ROUNDS) {
        catchUp();
        drift0();
        step(true);
      }
      assertThat(lastDecidedAt).isLessThan(round - REST_ROUNDS);
      assertThat(group.image().replicaSets().values()).noneMatch(ReplicaSetImage::detached);
      assertNothingBetterIsNear();
    }

    /** Assigns load to new replica sets and leaves the load of existing sets unchanged. */
    private void drift0() {
      sets().forEach(set -> loads.putIfAbsent(set.id(), (long) random.nextInt(100_000)));
    }

    void idle() {
      loads.replaceAll((_, _) -> (long) random.nextInt((int) (LoadBalance.FLOOR / 200)));
      for (int i = 0; i < 200; i++) {
        step(true);
      }
    }

    private void bringBack(int node) {
      if (group.image().nodes().get(node).fenced()) {
        group.start(node, Optional.empty());
      }
    }

    private void catchUp() {
      for (ReplicaSetImage set : sets()) {
        Integer[] back =
            set.replicas().stream()
                .filter(node -> !set.isr().contains(node) && !set.offline().contains(node))
                .filter(node -> group.image().canLead(node))
                .toArray(Integer[]::new);
        if (back.length > 0
            && set.leader() != ReplicaSetImage.NO_LEADER
            && set.equals(group.image().replicaSets().get(set.id()))) {
          group.catchUp(set, back);
        }
      }
    }

    private void reassign() {
      List<Integer> target = new ArrayList<>();
      for (int node = 0; node < nodes; node++) {
        target.add(node);
      }
      Collections.shuffle(target, random);
      group.submit(
          new MetadataCommand.AlterReassignments(
              List.of(
                  new MetadataCommand.Reassignment(
                      new TopicPartition("t0", 0),
                      Optional.of(target.subList(0, 1 + random.nextInt(nodes))))),
              true));
    }

    private void reportOffline() {
      int node = random.nextInt(nodes);
      group.submit(
          new MetadataCommand.ReportOffline(
              node,
              group.image().nodes().get(node).nodeEpoch(),
              List.of(new TopicPartitions(group.image().topic("t0").id(), List.of(0))),
              false));
    }

    /** Runs one planner check and lets sharding and the metadata quorum act on the result. */
    private void step(boolean sharding) {
      round++;
      if (sharding) {
        shard();
      }
      noteChanges();
      Optional<LoadBalance.Move> move = planner.check(group.image(), Map.copyOf(loads));
      move.ifPresent(this::check);
      move.ifPresent(each -> late.add(new Late(each, nodeLoads())));
      if (!late.isEmpty() && random.nextInt(3) > 0) {
        Late next = late.remove();
        submit(next.move(), next.decidedFor());
      }
    }

    /** Records when the leader and placement of each set last changed. */
    private void noteChanges() {
      for (ReplicaSetImage set : sets()) {
        List<Integer> now = List.of(set.leader(), set.placedLeader());
        if (!now.equals(known.put(set.id(), now))) {
          changedAt.put(set.id(), round);
        }
      }
    }

    private void check(LoadBalance.Move move) {
      decided++;
      lastDecidedAt = round;
      ReplicaSetImage set = group.image().replicaSets().get(move.setId());
      assertThat(set.isr()).contains(move.nodeId() < 0 ? set.replicas().getFirst() : move.nodeId());
      assertThat(set.detached()).isFalse();
      assertThat(round - changedAt.get(set.id()))
          .isGreaterThanOrEqualTo(LoadBalance.COOLDOWN_CHECKS);
      assertThat(round - plannerSince).isGreaterThan(LoadBalance.COOLDOWN_CHECKS);
      assertThat(move.reason()).contains("set " + set.id());
    }

    private void submit(LoadBalance.Move move, Map<Integer, Long> decidedFor) {
      Map<Integer, Long> before = nodeLoads();
      MetadataReply.LeadershipDecided reply = group.submit(move.command());
      if (reply.error() == Errors.NONE) {
        accepted++;
        ReplicaSetImage set = group.image().replicaSets().get(move.setId());
        assertThat(set.placedLeader()).isEqualTo(move.nodeId());
        int leads = LeaderPlacement.choose(group.image(), move.setId()).getAsInt();
        assertThat(set.isr()).contains(leads);
        if (before.equals(decidedFor)) { // nothing else has changed meanwhile
          Map<Integer, Long> after = nodeLoads();
          double mean = after.values().stream().mapToLong(Long::longValue).average().orElseThrow();
          assertThat((double) max(after))
              .isLessThanOrEqualTo(
                  Math.max(max(before), Math.max(1.1 * mean, LoadBalance.FLOOR / 2.0)));
        }
      }
    }

    /** Moves entities to their target nodes as sharding would, some now and some later. */
    private void shard() {
      for (ReplicaSetImage set : sets()) {
        OptionalInt chosen = LeaderPlacement.choose(group.image(), set.id());
        if (chosen.isPresent()
            && set.leader() >= 0
            && set.leader() != chosen.getAsInt()
            && random.nextInt(3) > 0) {
          int leader = set.leader();
          group.submit(
              new MetadataCommand.ResignLeadership(
                  set.id(),
                  leader,
                  group.image().nodes().get(leader).nodeEpoch(),
                  set.leaderEpoch()));
        }
      }
    }

    /**
     * Asserts that, if the busiest node is overloaded, no single move away from it would be
     * worthwhile.
     */
    private void assertNothingBetterIsNear() {
      Map<Integer, Long> nodes = nodeLoads();
      double mean = nodes.values().stream().mapToLong(Long::longValue).average().orElseThrow();
      if (max(nodes) <= Math.max(LoadBalance.FLOOR, 1.25 * mean)) {
        return;
      }
      for (ReplicaSetImage set : sets()) {
        long load = loads.getOrDefault(set.id(), 0L);
        if (load > 0 && nodes.get(set.leader()) == max(nodes)) {
          for (int to : set.isr()) {
            if (to != set.leader()) {
              assertThat(Math.max(max(nodes) - load, nodes.get(to) + load))
                  .as("set %d to node %d", set.id(), to)
                  .isGreaterThan((long) (0.9 * max(nodes)) - 1);
            }
          }
        }
      }
    }

    private Map<Integer, Long> nodeLoads() {
      return LoadBalance.loadByNode(group.image(), loads);
    }

    private static long max(Map<Integer, Long> loads) {
      return Collections.max(loads.values());
    }

    private List<ReplicaSetImage> sets() {
      return group.image().replicaSets().values().stream()
          .sorted(Comparator.comparingInt(ReplicaSetImage::id))
          .toList();
    }
  }
}
