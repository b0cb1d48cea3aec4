package io.milena.broker.group.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.group.streams.StickyAssignor.Candidate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A member ID such as "a1" stands for thread 1 of process "a". All tasks are stateful. */
class StickyAssignorTest {

  private static final Map<String, String> ZONES = Map.of("a", "x", "b", "x", "c", "y", "d", "y");

  private static List<Task> tasks(int subtopologies, int partitions) {
    return IntStream.range(0, subtopologies * partitions)
        .mapToObj(it -> Task.active(Integer.toString(it / partitions), it % partitions))
        .toList();
  }

  private static Candidate candidate(String id, Set<Task> previous, Map<Task, Long> offsets) {
    String process = id.substring(0, 1);
    Map<String, String> tags = Map.of("zone", ZONES.getOrDefault(process, "z"));
    return new Candidate(id, process, tags, false, previous, offsets);
  }

  private static List<Candidate> members(Map<String, Set<Task>> previous, String... ids) {
    return List.of(ids).stream()
        .map(id -> candidate(id, previous.getOrDefault(id, Set.of()), Map.of()))
        .toList();
  }

  private static Map<String, Set<Task>> assign(
      List<Candidate> members, List<Task> tasks, int standbys, String... tags) {
    return StickyAssignor.assign(members, tasks, _ -> true, standbys, List.of(tags));
  }

  private static Set<Task> actives(Set<Task> tasks) {
    return tasks.stream().filter(Task::isActive).collect(Collectors.toSet());
  }

  @Test
  void newMemberTakesAnEqualShareOfEachSubtopologyAndNothingElseMoves() {
    var before = assign(members(Map.of(), "a1", "b1"), tasks(2, 6), 0);
    var after = assign(members(before, "a1", "b1", "c1"), tasks(2, 6), 0);
    assertThat(before.get("a1")).containsAll(after.get("a1"));
    assertThat(before.get("b1")).containsAll(after.get("b1"));
    assertThat(after.values())
        .allSatisfy(tasks ->
            assertThat(tasks)
                .extracting(Task::subtopologyId)
                .containsExactlyInAnyOrder("0", "0", "1", "1"));
  }

  @Test
  void fewTasksAreSpreadOverProcesses() {
    var before = assign(members(Map.of(), "a1", "a2"), tasks(1, 2), 0);
    var after = assign(members(before, "a1", "a2", "b1", "b2"), tasks(1, 2), 0);
    assertThat(after.get("b1").size() + after.get("b2").size()).isOne();
  }

  @Test
  void tasksOfALostMemberGoToTheirStandbys() {
    var before = assign(members(Map.of(), "a1", "b1", "c1"), tasks(1, 6), 1);
    var after = assign(members(before, "b1", "c1"), tasks(1, 6), 1);
    after.forEach((id, tasks) ->
        assertThat(before.get(id).stream().map(Task::asActive)).containsAll(actives(tasks)));
  }

  @Test
  void restartedProcessesGetTheTasksWhoseStateTheyHave() {
    Task first = Task.active("0", 0);
    Task second = Task.active("0", 1);
    List<Candidate> members =
        List.of(
            candidate("a1", Set.of(), Map.of(first, 10L, second, 90L)),
            candidate("b1", Set.of(), Map.of(first, 80L)));
    assertThat(assign(members, tasks(1, 2), 0))
        .isEqualTo(Map.of("a1", Set.of(second), "b1", Set.of(first)));
  }

  @Test
  void standbysMoveToAnotherZoneOnceTheTagIsConfigured() {
    String[] ids = {"a1", "b1", "c1", "d1"};
    Map<String, Set<Task>> sameZone =
        Map.of("a1", Set.of(Task.active("0", 0)), "b1", Set.of(Task.active("0", 0).asStandby()));
    assertThat(assign(members(sameZone, ids), tasks(1, 1), 1)).containsAllEntriesOf(sameZone);
    assertThat(assign(members(sameZone, ids), tasks(1, 1), 1, "zone"))
        .containsEntry("b1", Set.of())
        .containsEntry("c1", sameZone.get("b1"));
  }

  @Test
  void newMemberTakesItsShareOfTheStandbysAndNoOthersMove() {
    var before = assign(members(Map.of(), "a1", "b1", "c1"), tasks(1, 12), 1);
    var after = assign(members(before, "a1", "b1", "c1", "d1"), tasks(1, 12), 1);
    assertThat(after.values()).allSatisfy(tasks -> assertThat(tasks).hasSize(6));
    before.forEach((id, tasks) ->
        assertThat(tasks.stream().map(Task::asActive))
            .containsAll(after.get(id).stream().map(Task::asActive).toList()));
  }

  @Test
  void staleMemberKeepsTasksButGetsNoNewOnes() {
    Set<Task> kept = Set.of(Task.active("0", 0));
    List<Candidate> members =
        List.of(
            new Candidate("a1", "a", Map.of(), true, kept, Map.of()),
            candidate("b1", Set.of(), Map.of()));
    var assignment = assign(members, tasks(1, 6), 1);
    assertThat(assignment.get("a1")).isEqualTo(kept);
    assertThat(actives(assignment.get("b1"))).hasSize(5);
  }

  @Test
  @Seeded(blocksRelease = false)
  void assignmentsAreCompleteBalancedAndStable() {
    for (long seed : Seeds.range(100)) {
      Random random = new Random(new SplittableRandom(seed).nextLong());
      List<Task> tasks = tasks(1 + random.nextInt(3), 1 + random.nextInt(10));
      int standbys = random.nextInt(3);
      Map<String, Set<Task>> assignment = Map.of();
      for (int round = 0; round < 4; round++) {
        String[] ids =
            IntStream.range(0, 15)
                .filter(it -> it == 0 || random.nextBoolean())
                .mapToObj(it -> (char) ('a' + it / 3) + Integer.toString(it))
                .toArray(String[]::new);
        assignment = assign(members(assignment, ids), tasks, standbys, "zone");
        check(seed, assignment, tasks, standbys);
        var again = assign(members(assignment, ids), tasks, standbys, "zone");
        assertThat(again).as("seed %d", seed).isEqualTo(assignment);
      }
    }
  }

  private static void check(
      long seed, Map<String, Set<Task>> assignment, List<Task> tasks, int standbys) {
    List<Task> actives = new ArrayList<>();
    List<String> copies = new ArrayList<>();
    Set<Character> processes = new HashSet<>();
    IntSummaryStatistics loads = new IntSummaryStatistics();
    assignment.forEach((id, own) -> {
      processes.add(id.charAt(0));
      actives.addAll(actives(own));
      loads.accept(actives(own).size());
      own.forEach(task -> copies.add(id.charAt(0) + " " + task.asActive()));
    });
    assertThat(actives).as("seed %d", seed).containsExactlyInAnyOrderElementsOf(tasks);
    assertThat(loads.getMax() - loads.getMin()).as("seed %d", seed).isLessThanOrEqualTo(1);
    assertThat(copies)
        .as("seed %d", seed)
        .doesNotHaveDuplicates()
        .hasSize(tasks.size() * Math.min(1 + standbys, processes.size()));
  }
}
