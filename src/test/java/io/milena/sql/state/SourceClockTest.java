package io.milena.sql.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SourceClockTest {

  private static SourceClock clock(int partitions) {
    SourceClock clock = new SourceClock();
    IntStream.range(0, partitions).forEach(partition -> clock.add(partition, SourceClock.NONE));
    clock.setAssignmentComplete(true);
    return clock;
  }

  private static void idle(SourceClock clock, Set<Integer> drained, long queryTime) {
    for (int round = 0; round <= SourceClock.IDLE_ROUNDS; round++) {
      clock.endRound(drained, queryTime);
    }
  }

  @Test
  void burstAfterQuietPeriodWaitsForEveryPartition() {
    SourceClock clock = clock(2);
    clock.onRecord(0, 10);
    idle(clock, Set.of(0, 1), 10);
    assertThat(clock.time()).isEqualTo(10);

    clock.onRecord(0, 500);
    clock.endRound(Set.of(0, 1), 500);
    assertThat(clock.time()).isEqualTo(10);
    idle(clock, Set.of(0), 500);
    assertThat(clock.time()).as("partition 1 has unread records").isEqualTo(10);

    clock.onRecord(1, 20);
    assertThat(clock.time()).isEqualTo(20);
  }

  @Test
  void partitionThatDeliversOlderRecordsIsNotIdle() {
    SourceClock clock = clock(2);
    clock.onRecord(0, 1000);
    for (int time = 1; time <= 20; time++) {
      clock.onRecord(1, time);
      clock.endRound(Set.of(0, 1), 1000);
    }

    assertThat(clock.time()).isEqualTo(20);
  }

  @Test
  void taskWithoutPartitionsFollowsTheQueryUnlessOneIsUnassigned() {
    SourceClock clock = clock(0);
    idle(clock, Set.of(), 7);
    assertThat(clock.time()).isEqualTo(7);

    clock.setAssignmentComplete(false);
    idle(clock, Set.of(), 8);
    assertThat(clock.time()).isEqualTo(7);
  }

  @Test
  void newPartitionStopsTheClockUntilItIsRead() {
    SourceClock clock = clock(1);
    clock.onRecord(0, 1);
    clock.setAssignmentComplete(false);
    clock.onRecord(0, 100);
    clock.add(1, SourceClock.NONE);
    clock.setAssignmentComplete(true);
    assertThat(clock.time()).isEqualTo(1);

    clock.onRecord(1, 2);
    assertThat(clock.time()).isEqualTo(2);
  }

  /** Tasks read, request end offsets and end their rounds at any pace. */
  @Test
  @Seeded
  void recordsInOrderAreNeverLateAndTimeReachesTheLastOne() {
    for (long seed : Seeds.range(300)) {
      Random random = new Random(seed);
      List<Task> tasks = List.of(new Task(3), new Task(1), new Task(random.nextInt(2)));
      long written = 0;
      for (int step = 0; step < 2000; step++) {
        Task task = tasks.get(random.nextInt(tasks.size()));
        int action = random.nextInt(20);
        if (action < 8) {
          task.requestEnds();
        } else if (action < 16 || task.logs.isEmpty()) {
          task.endRound(tasks);
        } else if (action == 16) {
          task.logs.get(random.nextInt(task.logs.size())).add(++written);
        } else {
          task.read(random.nextInt(task.logs.size()), seed);
        }
      }
      for (Task task : tasks) {
        for (int partition = 0; partition < task.logs.size(); partition++) {
          while (task.positions[partition] < task.logs.get(partition).size()) {
            task.read(partition, seed);
          }
        }
      }
      for (Task task : tasks) {
        for (int round = 0; round <= SourceClock.IDLE_ROUNDS; round++) {
          task.requestEnds();
          task.endRound(tasks);
        }
        assertThat(task.clock.time()).as("seed %d", seed).isEqualTo(written);
      }
    }
  }

  private static final class Task {
    final SourceClock clock;
    final List<List<Long>> logs = new ArrayList<>();
    final int[] positions;
    final Map<Integer, Integer> ends = new HashMap<>();

    Task(int partitions) {
      clock = clock(partitions);
      positions = new int[partitions];
      IntStream.range(0, partitions).forEach(_ -> logs.add(new ArrayList<>()));
    }

    void read(int partition, long seed) {
      if (positions[partition] < logs.get(partition).size()) {
        long timestamp = logs.get(partition).get(positions[partition]++);
        assertThat(timestamp).as("seed %d", seed).isGreaterThan(clock.time());
        clock.onRecord(partition, timestamp);
      }
    }

    void requestEnds() {
      IntStream.range(0, logs.size()).forEach(i -> ends.put(i, logs.get(i).size()));
    }

    void endRound(List<Task> all) {
      Set<Integer> drained = new HashSet<>(ends.keySet());
      drained.removeIf(partition -> positions[partition] < ends.get(partition));
      ends.clear();
      clock.endRound(
          drained, all.stream().mapToLong(task -> task.clock.latest()).max().orElseThrow());
    }
  }
}
