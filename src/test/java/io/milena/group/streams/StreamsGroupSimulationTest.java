package io.milena.group.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeds;
import io.milena.group.GroupRecord;
import io.milena.group.GroupState;
import io.milena.group.RecordKey;
import io.milena.group.heartbeat.CurrentAssignment;
import io.milena.group.streams.StreamsRecords.Current;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs application instances with several threads against one group while heartbeats and responses
 * are lost, duplicated and delayed, writes fail, the coordinator moves, topics and settings change,
 * and instances come, go and die. No task may be active twice or run twice in one process, and no
 * live member may be fenced. Once the faults stop, the group must reach a balanced assignment with
 * all its standbys, and every member must know where each partition is served.
 */
class StreamsGroupSimulationTest {

  private static final int TICK_MS = 50;
  private static final int FAULTY_MS = 40_000;
  private static final int QUIET_MS = 35_000;

  /** Defects of a coordinator, which the simulation imitates from the outside. */
  enum Bug {
    DOES_NOT_WAIT_FOR_REVOCATION,
    IGNORES_PROCESS_IDS,
    FORGETS_REVOCATIONS_ON_LOAD,
    FORGETS_PREVIOUS_EPOCH_ON_LOAD,
    NEVER_EXPIRES_SESSIONS
  }

  @Test
  void tasksHaveOneActiveOwnerAndGroupsConverge() {
    for (long seed : Seeds.range(40)) {
      try {
        new Simulation(seed, null).run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Bug.class)
  void plantedBugIsCaught(Bug bug) {
    assertThatThrownBy(
            () -> LongStream.range(0, 200).forEach(seed -> new Simulation(seed, bug).run()))
        .isInstanceOf(AssertionError.class);
  }

  private static final class Simulation {

    private record LateHeartbeat(SimulatedThread sender, StreamsRequest.Heartbeat request) {}

    private final Random random;
    private final Bug bug;
    private final StreamsDriver driver = new StreamsDriver();
    private final List<SimulatedThread> threads = new ArrayList<>();
    private final List<LateHeartbeat> late = new ArrayList<>();
    private boolean isFaulty = true;
    private int partitions;
    private int standbys;
    private int nextId;

    Simulation(long seed, Bug bug) {
      random = new Random(new SplittableRandom(seed).nextLong());
      this.bug = bug;
      driver.set("group.streams.assignment.interval.ms", random.nextInt(2) * 1_000);
      driver.set("group.streams.initial.rebalance.delay.ms", random.nextInt(2) * 3_000);
      changeStandbys();
      partitions = 1 + random.nextInt(6);
      driver.topic("in", partitions);
    }

    void run() {
      while (driver.nowMs < FAULTY_MS) {
        disturb();
        tick();
      }
      isFaulty = false;
      driver.topics(partitions);
      while (driver.nowMs < FAULTY_MS + QUIET_MS) {
        tick();
      }
      checkConvergence();
    }

    private boolean oneIn(int count) {
      return isFaulty && random.nextInt(count) == 0;
    }

    private void changeStandbys() {
      standbys = random.nextInt(3);
      driver.set("group.streams.num.standby.replicas", standbys);
    }

    private void disturb() {
      if (oneIn(50) && threads.size() < 7) {
        String processId = "p" + nextId++;
        boolean isStatic = oneIn(3);
        for (int i = random.nextInt(3); i >= 0; i--) {
          threads.add(
              new SimulatedThread(
                  "m" + nextId++, processId, isStatic ? processId + "-" + i : null));
        }
      }
      if (oneIn(90) && !threads.isEmpty()) {
        stop(threads.get(random.nextInt(threads.size())).processId);
      }
      if (oneIn(400)) {
        driver.topic("in", ++partitions); // The group waits until the internal topics follow.
      }
      if (oneIn(30)) {
        driver.topics(partitions);
      }
      if (oneIn(300)) {
        changeStandbys();
      }
      if (oneIn(100)) {
        driver.move(random.nextBoolean(), this::load);
      }
    }

    /** An instance dies or leaves. It may restart, with or without its state directory. */
    private void stop(String processId) {
      List<SimulatedThread> stopped =
          threads.stream().filter(it -> it.processId.equals(processId)).toList();
      threads.removeAll(stopped);
      if (!oneIn(3)) {
        stopped.forEach(it -> driver.send(StreamsDriver.request(it.leave()), _ -> {}));
      }
      if (random.nextBoolean()) {
        String successor = random.nextBoolean() ? processId : "p" + nextId++;
        stopped.forEach(
            it -> threads.add(new SimulatedThread("m" + nextId++, successor, it.instanceId)));
      }
    }

    private List<GroupRecord> load(List<GroupRecord> records) {
      Collections.shuffle(records, random);
      records.replaceAll(record ->
          record instanceof GroupRecord.Stored(String group, RecordKey key, Current(var it))
              ? new GroupRecord.Stored(group, key, new Current(damaged(it)))
              : record);
      return records;
    }

    private CurrentAssignment<Task> damaged(CurrentAssignment<Task> it) {
      return new CurrentAssignment<>(
          it.epoch(),
          bug == Bug.FORGETS_PREVIOUS_EPOCH_ON_LOAD ? 0 : it.previousEpoch(),
          it.state(),
          it.assigned(),
          bug == Bug.FORGETS_REVOCATIONS_ON_LOAD ? Map.of() : it.revoking());
    }

    private void tick() {
      if (bug == Bug.NEVER_EXPIRES_SESSIONS) {
        driver.nowMs += TICK_MS;
      } else {
        driver.advance(TICK_MS);
      }
      for (SimulatedThread thread : threads) {
        if (!isFaulty || oneIn(10)) {
          thread.apply();
        }
        if (!thread.isAwaitingResponse && thread.nextRequestMs <= driver.nowMs) {
          send(thread);
        }
      }
      deliverLateHeartbeat();
      boolean hasMore = true;
      while (hasMore && !oneIn(2)) {
        hasMore =
            driver.completeAppend(
                oneIn(25)
                    ? Errors.NOT_ENOUGH_REPLICAS
                    : oneIn(25) ? Errors.REQUEST_TIMED_OUT : Errors.NONE);
      }
      checkOwners();
    }

    private void checkOwners() {
      Set<Task> active = new HashSet<>();
      Set<Map.Entry<String, Task>> inProcesses = new HashSet<>();
      for (SimulatedThread thread : threads) {
        for (Task task : thread.owned) {
          if ((task.isActive() && !active.add(task))
              || !inProcesses.add(Map.entry(thread.processId, task.asActive()))) {
            throw new AssertionError(thread.id + " shares " + task + " at " + driver.nowMs + " ms");
          }
        }
      }
    }

    private void send(SimulatedThread thread) {
      Consumer<Message> respond =
          response -> {
            thread.isAwaitingResponse = false;
            if (threads.contains(thread)) {
              thread.nextRequestMs =
                  driver.nowMs
                      + thread.receive(
                          oneIn(8) ? null : (StreamsGroupHeartbeatResponseData) response);
            }
          };
      thread.isAwaitingResponse = true;
      StreamsRequest.Heartbeat request = StreamsDriver.request(heartbeatOf(thread));
      if (oneIn(10)) {
        driver.send(request, _ -> {});
      }
      if (oneIn(10) && !request.createsGroup()) {
        late.add(new LateHeartbeat(thread, request));
      }
      if (oneIn(10)) {
        respond.accept(null);
      } else {
        driver.send(request, respond);
      }
    }

    private StreamsGroupHeartbeatRequestData heartbeatOf(SimulatedThread thread) {
      if (bug == Bug.DOES_NOT_WAIT_FOR_REVOCATION && thread.epoch > 0) {
        return StreamsDriver.heartbeat(thread.id, thread.epoch, thread.received);
      }
      StreamsGroupHeartbeatRequestData data = thread.nextHeartbeat();
      return bug == Bug.IGNORES_PROCESS_IDS ? data.setProcessId(null) : data;
    }

    /**
     * Heartbeats have no sequence numbers, so no coordinator can recognize an overtaken one unless
     * its epoch is outdated. Only those are delivered.
     */
    private void deliverLateHeartbeat() {
      if (!late.isEmpty() && oneIn(3)) {
        LateHeartbeat heartbeat = late.get(random.nextInt(late.size()));
        if (heartbeat.request().data().memberEpoch() < heartbeat.sender().epoch) {
          late.remove(heartbeat);
          driver.send(heartbeat.request(), _ -> {});
        }
      }
    }

    private void checkConvergence() {
      assertThat(driver.group.state())
          .isEqualTo(threads.isEmpty() ? GroupState.EMPTY : GroupState.STABLE);
      if (threads.isEmpty()) {
        return;
      }
      assertThat(driver.group.listingEntry().orElseThrow().members()).hasSameSizeAs(threads);
      long processes = threads.stream().map(it -> it.processId).distinct().count();
      List<Task> expected = new ArrayList<>();
      for (int partition = 0; partition < partitions; partition++) {
        Task stateful = Task.active("1", partition);
        expected.addAll(List.of(Task.active("0", partition), stateful));
        expected.addAll(
            Collections.nCopies((int) Math.min(standbys, processes - 1), stateful.asStandby()));
      }
      assertThat(threads.stream().flatMap(it -> it.owned.stream()))
          .containsExactlyInAnyOrderElementsOf(expected);
      IntSummaryStatistics loads =
          threads.stream()
              .mapToInt(it -> (int) it.owned.stream().filter(Task::isActive).count())
              .summaryStatistics();
      assertThat(loads.getMax() - loads.getMin()).isLessThanOrEqualTo(1);
      checkEndpoints();
    }

    private void checkEndpoints() {
      List<String> actual = new ArrayList<>();
      for (SimulatedThread thread : threads) {
        thread.owned.stream()
            .filter(it -> it.isActive() && it.subtopologyId().equals("1"))
            .forEach(it -> actual.add(thread.processId + ":" + it.partition()));
      }
      for (SimulatedThread thread : threads) {
        List<String> known = new ArrayList<>();
        for (var entry : thread.endpoints) {
          entry.activePartitions().stream()
              .filter(topic -> topic.topic().equals("repartition"))
              .flatMap(topic -> topic.partitions().stream())
              .forEach(index -> known.add(entry.userEndpoint().host() + ":" + index));
        }
        assertThat(known).as(thread.id).containsExactlyInAnyOrderElementsOf(actual);
      }
    }
  }
}
