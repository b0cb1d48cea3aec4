package io.milena.group.consumer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.Seeds;
import io.milena.group.GroupRecord;
import io.milena.group.GroupRequest;
import io.milena.group.GroupState;
import io.milena.group.GroupType;
import io.milena.group.RecordKey;
import io.milena.group.assignor.PartitionId;
import io.milena.group.consumer.ConsumerRecords.Current;
import io.milena.group.consumer.SimulatedClient.Classic;
import io.milena.group.consumer.SimulatedClient.Modern;
import io.milena.group.heartbeat.CurrentAssignment;
import io.milena.metadata.image.TopicImage;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs members of both protocols against one group while requests and responses are lost,
 * duplicated and delayed, writes fail, the coordinator moves, topics grow, and members come, go and
 * die. No partition may have two owners and no live member may be fenced. Once the faults stop,
 * every subscribed partition must get an owner.
 */
class ConsumerGroupSimulationTest {

  private static final int TICK_MS = 50;
  private static final int FAULTY_MS = 40_000;
  private static final int QUIET_MS = 40_000;
  private static final List<String> TOPICS = List.of("a", "b", "c");

  /** Defects of a coordinator, which the simulation imitates from the outside. */
  enum Bug {
    DOES_NOT_WAIT_FOR_REVOCATION,
    FORGETS_REVOCATIONS_ON_LOAD,
    FORGETS_PREVIOUS_EPOCH_ON_LOAD,
    NEVER_EXPIRES_SESSIONS
  }

  @Test
  void partitionsHaveOneOwnerAndGroupsConverge() {
    for (long seed : Seeds.range(50)) {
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

    private record LateHeartbeat(
        Modern sender, List<String> topics, ConsumerRequest.Heartbeat request) {}

    private final Random random;
    private final Bug bug;
    private final GroupDriver driver = new GroupDriver();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final List<LateHeartbeat> late = new ArrayList<>();
    private final boolean hasClassicMembers;
    private boolean isFaulty = true;
    private int nextId;

    Simulation(long seed, Bug bug) {
      random = new Random(new SplittableRandom(seed).nextLong());
      this.bug = bug;
      hasClassicMembers = random.nextBoolean();
      driver.set("group.consumer.assignment.interval.ms", random.nextInt(2) * 1_000);
      driver.set("group.consumer.assignors", random.nextInt(3) == 0 ? "range" : "uniform");
      driver.topic("a", 6);
      driver.topic("b", 3);
    }

    void run() {
      while (driver.nowMs < FAULTY_MS) {
        disturb();
        tick();
      }
      isFaulty = false;
      if (driver.group.type() == GroupType.CLASSIC) {
        // In a classic group, it is up to the members to react to added partitions.
        clients.stream().filter(Classic.class::isInstance).forEach(it -> ((Classic) it).rejoin());
      }
      while (driver.nowMs < FAULTY_MS + QUIET_MS) {
        tick();
      }
      checkConvergence();
    }

    private boolean oneIn(int count) {
      return isFaulty && random.nextInt(count) == 0;
    }

    private List<String> subscription() {
      return TOPICS.stream().filter(_ -> random.nextInt(3) > 0).toList();
    }

    private void disturb() {
      if (oneIn(40) && clients.size() < 6) {
        String id = "m" + nextId++;
        clients.add(
            hasClassicMembers && random.nextBoolean()
                ? new Classic(id, List.of("a"))
                : new Modern(id, oneIn(3) ? "instance-" + id : null, subscription()));
      }
      if (oneIn(60) && !clients.isEmpty()) {
        stop(clients.remove(random.nextInt(clients.size())));
      }
      if (oneIn(80)
          && !clients.isEmpty()
          && clients.get(random.nextInt(clients.size())) instanceof Modern client) {
        client.topics = subscription();
        client.sendsAllFields = true;
      }
      if (oneIn(200)) {
        String name = TOPICS.get(random.nextInt(TOPICS.size()));
        TopicImage topic = driver.image.topic(name);
        driver.topic(name, topic == null ? 2 : topic.partitions().size() + 1);
      }
      if (oneIn(100)) {
        driver.move(random.nextBoolean(), this::load);
      }
    }

    /** A client either dies or leaves. A static member may be restarted. */
    private void stop(SimulatedClient client) {
      if (!oneIn(3)) {
        driver.send(client.leaveRequest(), _ -> {});
      }
      if (client instanceof Modern modern && modern.instanceId != null && random.nextBoolean()) {
        clients.add(new Modern("m" + nextId++, modern.instanceId, modern.topics));
      }
    }

    private List<GroupRecord> load(List<GroupRecord> records) {
      Collections.shuffle(records, random);
      records.replaceAll(record ->
          record instanceof GroupRecord.Stored(String group, RecordKey key, Current(var it))
              ? new GroupRecord.Stored(
                  group,
                  key,
                  new Current(
                      new CurrentAssignment<>(
                          it.epoch(),
                          bug == Bug.FORGETS_PREVIOUS_EPOCH_ON_LOAD ? 0 : it.previousEpoch(),
                          it.state(),
                          it.assigned(),
                          bug == Bug.FORGETS_REVOCATIONS_ON_LOAD ? Map.of() : it.revoking())))
              : record);
      return records;
    }

    private void tick() {
      if (bug == Bug.NEVER_EXPIRES_SESSIONS) {
        driver.nowMs += TICK_MS;
      } else {
        driver.advance(TICK_MS);
      }
      for (SimulatedClient client : clients) {
        if (!client.isAwaitingResponse && client.nextRequestMs <= driver.nowMs) {
          send(client, client.nextRequest(random, driver.image));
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
      Set<PartitionId> owned = new HashSet<>();
      for (SimulatedClient client : clients) {
        if (!client.owned.stream().allMatch(owned::add)) {
          throw new AssertionError(client.id + " shares a partition at " + driver.nowMs + " ms");
        }
      }
    }

    private void send(SimulatedClient client, GroupRequest<?> request) {
      Consumer<Message> respond =
          response -> {
            client.isAwaitingResponse = false;
            if (clients.contains(client)) {
              client.nextRequestMs =
                  driver.nowMs + client.receive(oneIn(8) ? null : response, driver.image);
            }
          };
      client.isAwaitingResponse = true;
      if (request instanceof ConsumerRequest.Heartbeat heartbeat) {
        if (bug == Bug.DOES_NOT_WAIT_FOR_REVOCATION) {
          heartbeat.data().setTopicPartitions(List.of());
        }
        if (oneIn(10)) {
          driver.send(request, _ -> {});
        }
        if (oneIn(10) && !heartbeat.createsGroup()) {
          late.add(new LateHeartbeat((Modern) client, client.topics, heartbeat));
        }
      }
      if (oneIn(10)) {
        respond.accept(null);
      } else {
        driver.send(request, respond);
      }
    }

    /**
     * Heartbeats have no sequence numbers, so no coordinator can recognize an overtaken one unless
     * its epoch is outdated. Only those are delivered, and only if the subscription is unchanged.
     */
    @SuppressWarnings("ReferenceEquality") // Each change of subscription creates a new list.
    private void deliverLateHeartbeat() {
      late.removeIf(it -> it.topics() != it.sender().topics);
      if (!late.isEmpty() && oneIn(3)) {
        LateHeartbeat heartbeat = late.get(random.nextInt(late.size()));
        if (heartbeat.request().data().memberEpoch() < heartbeat.sender().epoch) {
          late.remove(heartbeat);
          driver.send(heartbeat.request(), _ -> {});
        }
      }
    }

    private void checkConvergence() {
      Set<PartitionId> subscribed = new HashSet<>();
      Set<PartitionId> owned = new HashSet<>();
      for (SimulatedClient client : clients) {
        Set<PartitionId> available = new HashSet<>();
        client.topics.stream()
            .flatMap(name -> Stream.ofNullable(driver.image.topic(name)))
            .forEach(topic ->
                topic
                    .partitions()
                    .forEach(it -> available.add(new PartitionId(topic.id(), it.partition()))));
        assertThat(client.owned).as(client.id).isSubsetOf(available);
        subscribed.addAll(available);
        owned.addAll(client.owned);
      }
      assertThat(owned).isEqualTo(subscribed);
      assertThat(driver.group.state())
          .isEqualTo(clients.isEmpty() ? GroupState.EMPTY : GroupState.STABLE);
      if (!clients.isEmpty()) {
        assertThat(driver.group.listingEntry().orElseThrow().members()).hasSameSizeAs(clients);
        assertThat(driver.group.type())
            .isEqualTo(
                clients.stream().anyMatch(Modern.class::isInstance)
                    ? GroupType.CONSUMER
                    : GroupType.CLASSIC);
      }
    }
  }
}
