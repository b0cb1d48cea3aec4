package io.milena.broker.group.streams;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Assigns tasks evenly, and moves as few as possible. The numbers of active tasks of any two
 * members differ by at most one. A task that has to move goes to a member that has its state, if
 * that member has room. The copies of a task are always in different processes.
 */
final class StickyAssignor {

  /**
   * A member of the group.
   *
   * @param isStale whether the member runs an old topology, and can therefore only keep tasks
   * @param previous the member's previous target assignment
   * @param offsets how far the member's local state reaches, by the task in its active role
   */
  record Candidate(
      String memberId,
      String processId,
      Map<String, String> tags,
      boolean isStale,
      Set<Task> previous,
      Map<Task, Long> offsets) {}

  private static final class Instance {
    /** The tasks that have a copy in this process, in the active role. */
    final Set<Task> tasks = new HashSet<>();

    /** How recent the local state of each task is. A previous replica is the most recent. */
    final Map<Task, Long> state = new HashMap<>();

    int threads;

    /** The number of threads that have one active task more than the minimum. */
    int fullThreads;
  }

  private record Slot(Candidate member, Instance process, Set<Task> tasks) {

    boolean had(Task task) {
      return member.previous().contains(task) || member.previous().contains(task.asStandby());
    }

    int load() {
      return tasks.size();
    }

    long stateOf(Task task) {
      return process.state.getOrDefault(task, -1L);
    }

    double processLoad() {
      return (double) process.tasks.size() / process.threads;
    }
  }

  private static final Comparator<Slot> LEAST_LOADED =
      Comparator.comparingInt(Slot::load).thenComparingDouble(Slot::processLoad);

  private final List<Task> tasks;
  private final List<Slot> slots = new ArrayList<>();

  /** The members that have been given each task, in any role. */
  private final Map<Task, List<Slot>> copies = new HashMap<>();

  /** The members that had each task, in any role. */
  private final Map<Task, List<Slot>> previousCopies = new HashMap<>();

  private int fullThreads;

  private StickyAssignor(List<Candidate> members, List<Task> tasks) {
    this.tasks = tasks;
    Map<String, Instance> processes = new HashMap<>();
    for (Candidate member : members) {
      Instance process = processes.computeIfAbsent(member.processId(), _ -> new Instance());
      process.threads++;
      Slot slot = new Slot(member, process, new HashSet<>());
      slots.add(slot);
      member.offsets().forEach((task, offset) -> process.state.merge(task, offset, Math::max));
      for (Task task : member.previous()) {
        process.state.put(task.asActive(), Long.MAX_VALUE);
        previousCopies.computeIfAbsent(task.asActive(), _ -> new ArrayList<>()).add(slot);
      }
    }
  }

  /**
   * Returns the tasks of each member.
   *
   * @param tasks the active tasks, grouped by subtopology
   * @param standbys the number of standbys of a stateful task, if there are enough processes
   * @param tags the client tags whose values should differ among the copies of a task
   */
  static Map<String, Set<Task>> assign(
      List<Candidate> members,
      List<Task> tasks,
      Predicate<Task> isStateful,
      int standbys,
      List<String> tags) {
    Map<String, Set<Task>> assignment = new LinkedHashMap<>();
    if (!members.isEmpty()) {
      StickyAssignor assignor = new StickyAssignor(members, tasks);
      assignor.assignActives(isStateful);
      assignor.assignStandbys(tasks.stream().filter(isStateful).toList(), standbys, tags);
      assignor.slots.forEach(slot -> assignment.put(slot.member().memberId(), slot.tasks()));
    }
    return assignment;
  }

  // ---- active tasks

  private void assignActives(Predicate<Task> isStateful) {
    // In this order, a member that must give up tasks keeps some of each subtopology.
    for (Task task : tasks.stream().sorted(Comparator.comparingInt(Task::partition)).toList()) {
      previousHolders(task)
          .filter(slot -> slot.member().previous().contains(task) && hasCapacity(slot))
          .findFirst()
          .ifPresent(slot -> addActive(slot, task));
    }
    for (Task task : unassigned().filter(isStateful).toList()) {
      current()
          .filter(slot -> slot.stateOf(task) >= 0 && hasCapacity(slot))
          .min(
              Comparator.<Slot>comparingLong(slot -> -slot.stateOf(task))
                  .thenComparing(slot -> !slot.had(task))
                  .thenComparing(LEAST_LOADED))
          .ifPresent(slot -> addActive(slot, task));
    }
    // Only stale members can leave the others without room.
    Comparator<Slot> order =
        Comparator.<Slot, Boolean>comparing(slot -> !hasCapacity(slot)).thenComparing(LEAST_LOADED);
    for (Task task : unassigned().toList()) {
      current().min(order).ifPresent(slot -> addActive(slot, task));
    }
  }

  /** The tasks that remain after an even division are shared among the processes by size. */
  private boolean hasCapacity(Slot slot) {
    int minimum = tasks.size() / slots.size();
    long remainder = tasks.size() % slots.size();
    return slot.load() < minimum
        || (slot.load() == minimum
            && fullThreads < remainder
            && slot.process().fullThreads
                < Math.ceilDiv(remainder * slot.process().threads, slots.size()));
  }

  private void addActive(Slot slot, Task task) {
    if (slot.load() == tasks.size() / slots.size()) {
      fullThreads++;
      slot.process().fullThreads++;
    }
    add(slot, task);
  }

  private Stream<Task> unassigned() {
    return tasks.stream().filter(task -> !copies.containsKey(task));
  }

  // ---- standby tasks

  private void assignStandbys(List<Task> stateful, int standbys, List<String> tags) {
    long processes = slots.stream().map(Slot::process).distinct().count();
    long perTask = Math.min(standbys, processes - 1);
    // All standbys that can stay are placed first, so that the others see the final loads.
    for (boolean onlyStaying : List.of(true, false)) {
      for (int round = 0; round < perTask; round++) {
        for (Task task : stateful) {
          if (copies.getOrDefault(task, List.of()).size() <= perTask) {
            standbyCandidates(task)
                .min(
                    Comparator.<Slot>comparingLong(slot -> -newTagValues(slot, task, tags))
                        .thenComparing(slot -> !slot.had(task))
                        .thenComparing(LEAST_LOADED))
                .filter(slot -> !onlyStaying || slot.had(task))
                .ifPresent(slot -> add(slot, task.asStandby()));
          }
        }
      }
    }
    boolean hasMoved = perTask > 0;
    while (hasMoved) {
      hasMoved = balanceStandbys(tags);
    }
  }

  /**
   * Moves standbys to members that have at least two tasks fewer, starting at the busiest members.
   * A move restores the whole state, so no standby moves unless that improves the balance.
   *
   * @return whether any standby has moved
   */
  private boolean balanceStandbys(List<String> tags) {
    IntSummaryStatistics loads = slots.stream().mapToInt(Slot::load).summaryStatistics();
    boolean hasMoved = false;
    for (int load = loads.getMax(); load >= loads.getMin() + 2; load--) {
      for (Slot slot : slots) {
        hasMoved |= slot.load() == load && moveOneStandby(slot, tags);
      }
    }
    return hasMoved;
  }

  private boolean moveOneStandby(Slot from, List<String> tags) {
    int loadMax = from.load() - 2;
    if (slots.stream().noneMatch(slot -> slot.load() <= loadMax)) {
      return false;
    }
    List<Task> standbys =
        from.tasks().stream()
            .filter(task -> !task.isActive())
            .map(Task::asActive)
            .sorted(Comparator.comparing(from::had).thenComparing(Task.ORDER))
            .toList();
    for (Task task : standbys) {
      remove(from, task.asStandby());
      long spread = newTagValues(from, task, tags);
      Optional<Slot> to =
          standbyCandidates(task)
              .filter(slot -> slot.load() <= loadMax && newTagValues(slot, task, tags) >= spread)
              .min(LEAST_LOADED);
      add(to.orElse(from), task.asStandby());
      if (to.isPresent()) {
        return true;
      }
    }
    return false;
  }

  private Stream<Slot> standbyCandidates(Task task) {
    return slots.stream()
        .filter(slot -> !slot.process().tasks.contains(task))
        .filter(slot ->
            !slot.member().isStale() || slot.member().previous().contains(task.asStandby()));
  }

  /** Returns the number of tags in which a member differs from all that have the task. */
  private long newTagValues(Slot slot, Task task, List<String> tags) {
    long count = 0;
    for (String tag : tags) {
      String value = slot.member().tags().get(tag);
      boolean isNew =
          value != null
              && copies.getOrDefault(task, List.of()).stream()
                  .noneMatch(other -> value.equals(other.member().tags().get(tag)));
      count += isNew ? 1 : 0;
    }
    return count;
  }

  // ---- members

  /** Returns the members that run the current topology. */
  private Stream<Slot> current() {
    return slots.stream().filter(slot -> !slot.member().isStale());
  }

  private Stream<Slot> previousHolders(Task task) {
    return previousCopies.getOrDefault(task, List.of()).stream();
  }

  private void add(Slot slot, Task task) {
    slot.tasks().add(task);
    slot.process().tasks.add(task.asActive());
    copies.computeIfAbsent(task.asActive(), _ -> new ArrayList<>()).add(slot);
  }

  private void remove(Slot slot, Task task) {
    slot.tasks().remove(task);
    slot.process().tasks.remove(task.asActive());
    copies
        .getOrDefault(task.asActive(), List.of())
        .removeIf(other -> other.process() == slot.process());
  }
}
