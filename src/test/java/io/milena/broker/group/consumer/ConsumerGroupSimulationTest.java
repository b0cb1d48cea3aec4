package io.milena.broker.group.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.Seeded;
import io.milena.Seeds;
import io.milena.broker.group.GroupRequest;
import io.milena.broker.group.GroupType;
import io.milena.broker.group.assignor.PartitionId;
import io.milena.broker.group.consumer.SimulatedClient.Classic;
import io.milena.broker.group.consumer.SimulatedClient.Modern;
import io.milena.broker.group.heartbeat.HeartbeatSimulation;
import io.milena.broker.group.heartbeat.HeartbeatSimulation.Bug;
import io.milena.metadata.image.TopicImage;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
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

  private static final List<String> TOPICS = List.of("a", "b", "c");

  @Test
  @Seeded
  void partitionsHaveOneOwnerAndGroupsConverge() {
    HeartbeatSimulation.runSeeds(
        Seeds.range(50), seed -> new Simulation(new GroupDriver(), seed, null));
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "IGNORES_PROCESS_IDS")
  void plantedBugIsCaught(Bug bug) {
    HeartbeatSimulation.assertCaught(seed -> new Simulation(new GroupDriver(), seed, bug));
  }

  private static final class Simulation extends HeartbeatSimulation<SimulatedClient> {

    private final GroupDriver driver;
    private final boolean hasClassicMembers;
    private int nextId;

    Simulation(GroupDriver driver, long seed, Bug bug) {
      super(driver, seed, bug);
      this.driver = driver;
      hasClassicMembers = random.nextBoolean();
      driver.set("group.consumer.assignment.interval.ms", random.nextInt(2) * 1_000);
      driver.set("group.consumer.assignors", random.nextInt(3) == 0 ? "range" : "uniform");
      driver.topic("a", 6);
      driver.topic("b", 3);
    }

    @Override
    protected void onFaultsEnded() {
      if (driver.group.type() == GroupType.CLASSIC) {
        // In a classic group, it is up to the members to react to added partitions.
        clients.stream().filter(Classic.class::isInstance).forEach(it -> ((Classic) it).rejoin());
      }
    }

    private List<String> subscription() {
      return TOPICS.stream().filter(_ -> random.nextInt(3) > 0).toList();
    }

    @Override
    protected void disturb() {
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

    @Override
    protected GroupRequest<?> nextRequest(SimulatedClient client) {
      GroupRequest<?> request = client.nextRequest(random, driver.image);
      if (bug == Bug.DOES_NOT_WAIT_FOR_REVOCATION
          && request instanceof ConsumerRequest.Heartbeat it) {
        it.data().setTopicPartitions(List.of());
      }
      return request;
    }

    @Override
    protected int receive(SimulatedClient client, Message response) {
      return client.receive(response, driver.image);
    }

    /** A late heartbeat would also undo a change of subscription. */
    @Override
    @SuppressWarnings("ReferenceEquality") // Each change of subscription creates a new list.
    protected BooleanSupplier isOutdated(SimulatedClient sender, GroupRequest<?> heartbeat) {
      int epoch = ((ConsumerRequest.Heartbeat) heartbeat).data().memberEpoch();
      List<String> topics = sender.topics;
      return () -> epoch < ((Modern) sender).epoch && topics == sender.topics;
    }

    @Override
    protected void checkOwners() {
      Set<PartitionId> owned = new HashSet<>();
      for (SimulatedClient client : clients) {
        if (!client.owned.stream().allMatch(owned::add)) {
          throw new AssertionError(client.id + " shares a partition at " + driver.nowMs + " ms");
        }
      }
    }

    @Override
    protected void checkConvergence() {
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
      assertThat(driver.group.type())
          .isEqualTo(
              clients.stream().anyMatch(Modern.class::isInstance)
                  ? GroupType.CONSUMER
                  : GroupType.CLASSIC);
    }
  }
}
