package io.milena.broker.group.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.heartbeat.HeartbeatSimulation;
import io.milena.broker.group.heartbeat.HeartbeatSimulation.Bug;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Message;
import org.junit.jupiter.api.Tag;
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

  @Test
  @Tag("slow")
  @Seeded
  void tasksHaveOneActiveOwnerAndGroupsConverge() {
    HeartbeatSimulation.runSeeds(
        Seeds.range(20), seed -> new Simulation(new StreamsDriver(), seed, null));
  }

  @ParameterizedTest
  @EnumSource
  void plantedBugIsCaught(Bug bug) {
    HeartbeatSimulation.assertCaught(seed -> new Simulation(new StreamsDriver(), seed, bug));
  }

  private static final class Simulation extends HeartbeatSimulation<SimulatedThread> {

    private final StreamsDriver driver;
    private int partitions;
    private int standbys;
    private int nextId;

    Simulation(StreamsDriver driver, long seed, Bug bug) {
      super(driver, seed, bug);
      this.driver = driver;
      driver.set("group.streams.assignment.interval.ms", random.nextInt(2) * 1_000);
      driver.set("group.streams.initial.rebalance.delay.ms", random.nextInt(2) * 3_000);
      changeStandbys();
      partitions = 1 + random.nextInt(6);
      driver.topic("in", partitions);
    }

    @Override
    protected void onFaultsEnded() {
      driver.topics(partitions);
    }

    private void changeStandbys() {
      standbys = random.nextInt(3);
      driver.set("group.streams.num.standby.replicas", standbys);
    }

    @Override
    protected void disturb() {
      if (oneIn(50) && clients.size() < 7) {
        String processId = "p" + nextId++;
        boolean isStatic = oneIn(3);
        for (int i = random.nextInt(3); i >= 0; i--) {
          clients.add(
              new SimulatedThread(
                  "m" + nextId++, processId, isStatic ? processId + "-" + i : null));
        }
      }
      if (oneIn(90) && !clients.isEmpty()) {
        stop(clients.get(random.nextInt(clients.size())).processId);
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
    }

    /** An instance dies or leaves. It may restart, with or without its state directory. */
    private void stop(String processId) {
      List<SimulatedThread> stopped =
          clients.stream().filter(it -> it.processId.equals(processId)).toList();
      clients.removeAll(stopped);
      if (!oneIn(3)) {
        stopped.forEach(it -> driver.send(StreamsDriver.request(it.leave()), _ -> {}));
      }
      if (random.nextBoolean()) {
        String successor = random.nextBoolean() ? processId : "p" + nextId++;
        stopped.forEach(
            it -> clients.add(new SimulatedThread("m" + nextId++, successor, it.instanceId)));
      }
    }

    @Override
    protected void work(SimulatedThread thread) {
      if (!isFaulty() || oneIn(10)) {
        thread.apply();
      }
    }

    @Override
    protected GroupRequest<?> nextRequest(SimulatedThread thread) {
      if (bug == Bug.DOES_NOT_WAIT_FOR_REVOCATION && thread.epoch > 0) {
        return StreamsDriver.request(
            StreamsDriver.heartbeat(thread.id, thread.epoch, thread.received));
      }
      StreamsGroupHeartbeatRequestData data = thread.nextHeartbeat();
      return StreamsDriver.request(bug == Bug.IGNORES_PROCESS_IDS ? data.setProcessId(null) : data);
    }

    @Override
    protected int receive(SimulatedThread thread, Message response) {
      return thread.receive((StreamsGroupHeartbeatResponseData) response);
    }

    @Override
    protected BooleanSupplier isOutdated(SimulatedThread sender, GroupRequest<?> heartbeat) {
      return () -> ((StreamsRequest.Heartbeat) heartbeat).data().memberEpoch() < sender.epoch;
    }

    @Override
    protected void checkOwners() {
      Set<Task> active = new HashSet<>();
      Set<Map.Entry<String, Task>> inProcesses = new HashSet<>();
      for (SimulatedThread thread : clients) {
        for (Task task : thread.owned) {
          if ((task.isActive() && !active.add(task))
              || !inProcesses.add(Map.entry(thread.processId, task.asActive()))) {
            throw new AssertionError(thread.id + " shares " + task + " at " + driver.nowMs + " ms");
          }
        }
      }
    }

    @Override
    protected void checkConvergence() {
      long processes = clients.stream().map(it -> it.processId).distinct().count();
      List<Task> expected = new ArrayList<>();
      for (int partition = 0; partition < partitions; partition++) {
        Task stateful = Task.active("1", partition);
        expected.addAll(List.of(Task.active("0", partition), stateful));
        expected.addAll(
            Collections.nCopies((int) Math.min(standbys, processes - 1), stateful.asStandby()));
      }
      assertThat(clients.stream().flatMap(it -> it.owned.stream()))
          .containsExactlyInAnyOrderElementsOf(expected);
      IntSummaryStatistics loads =
          clients.stream()
              .mapToInt(it -> (int) it.owned.stream().filter(Task::isActive).count())
              .summaryStatistics();
      assertThat(loads.getMax() - loads.getMin()).isLessThanOrEqualTo(1);
      checkEndpoints();
    }

    private void checkEndpoints() {
      List<String> actual = new ArrayList<>();
      for (SimulatedThread thread : clients) {
        thread.owned.stream()
            .filter(it -> it.isActive() && it.subtopologyId().equals("1"))
            .forEach(it -> actual.add(thread.processId + ":" + it.partition()));
      }
      for (SimulatedThread thread : clients) {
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
