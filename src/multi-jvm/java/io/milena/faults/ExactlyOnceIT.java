package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.milena.faults.CopierProcess.Client;
import io.milena.faults.FaultCluster.Disks;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a chain of transactional clients while nodes and clients are killed, stopped and paused.
 */
@Timeout(600)
@Isolated
@Tag("extended")
class ExactlyOnceIT {

  @RegisterExtension static final FaultExtension CLUSTER = FaultExtension.secured(3, Disks.REAL);

  /** Injects a fault and returns when all nodes are running again. */
  private interface Fault {
    void hit(FaultCluster cluster, ExactlyOnceCase chain) throws Exception;
  }

  private static void run(String name, Fault fault) throws Exception {
    run(name, List.of(Client.JAVA, Client.JAVA), fault);
  }

  private static void run(String name, List<Client> clients, Fault fault) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    try (ExactlyOnceCase chain = ExactlyOnceCase.begin(name, cluster, 1, clients)) {
      fault.hit(cluster, chain);
      chain.finish();
    }
  }

  @Test
  void coordinatorLeaderAndClientKilledInTurn() throws Exception {
    run("kill -9 of a transaction coordinator, a leader and a client", ExactlyOnceIT::killAllKinds);
  }

  @Tag(WHOLE_LIST)
  @Test
  void killedInTurnWithKafkaStreams() throws Exception {
    assumeTrue(Client.STREAMS.isInstalled());
    run(
        "the same with Kafka Streams",
        List.of(Client.STREAMS, Client.STREAMS),
        ExactlyOnceIT::killAllKinds);
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorAndMemberOfAStreamsGroupKilled() throws Exception {
    assumeTrue(Client.STREAMS_GROUP.isInstalled());
    run(
        "kill -9 of a streams group's coordinator, of a member, and of the next coordinator",
        List.of(Client.STREAMS_GROUP, Client.STREAMS_GROUP),
        (cluster, chain) -> {
          kill(cluster, chain, chain.streamsGroupCoordinator());
          cluster.awaitInternalTopicsHealed();
          int coordinator = chain.streamsGroupCoordinator();
          // The next coordinator must expire the dead member, and reassign its tasks.
          chain.copier(0).killAndStart();
          kill(cluster, chain, coordinator);
          var _ = chain.streamsGroupCoordinator();
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void killedInTurnWithClientsOfTwoLanguagesInOneGroup() throws Exception {
    assumeTrue(Client.LIBRDKAFKA.isInstalled());
    run(
        "the same with librdkafka and Java",
        List.of(Client.LIBRDKAFKA, Client.JAVA),
        ExactlyOnceIT::killAllKinds);
  }

  private static void killAllKinds(FaultCluster cluster, ExactlyOnceCase chain) throws Exception {
    kill(cluster, chain, chain.coordinator());
    chain.copier(0).killAndStart();
    kill(cluster, chain, cluster.leader(new TopicPartition(chain.output(), 0)));
  }

  private static void kill(FaultCluster cluster, ExactlyOnceCase chain, int victim)
      throws Exception {
    cluster.node(victim).kill();
    chain.awaitProgress();
    cluster.start(victim);
    cluster.awaitHealed(chain.output());
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorStopped() throws Exception {
    run(
        "controlled stop of a transaction coordinator",
        (cluster, chain) -> {
          int coordinator = chain.coordinator();
          assertThat(cluster.node(coordinator).terminate()).isIn(0, 143);
          chain.awaitProgress();
          cluster.start(coordinator);
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void coordinatorPaused() throws Exception {
    run(
        "SIGSTOP of a transaction coordinator for 5 s",
        (cluster, chain) -> cluster.pause(chain.coordinator(), Duration.ofSeconds(5)));
  }

  @Tag(WHOLE_LIST)
  @Test
  void leaderPaused() throws Exception {
    run(
        "SIGSTOP of a leader of transactions' partitions for 5 s",
        (cluster, chain) ->
            cluster.pause(
                cluster.leader(new TopicPartition(chain.output(), 0)), Duration.ofSeconds(5)));
  }

  @Tag(WHOLE_LIST)
  @ParameterizedTest
  @ValueSource(ints = {1, 9})
  void clientPaused(int seconds) throws Exception {
    run(
        "SIGSTOP of a transactional client for %d s".formatted(seconds),
        (_, chain) -> chain.copier(0).pause(Duration.ofSeconds(seconds)));
  }

  @Tag(WHOLE_LIST)
  @Test
  void clientsKilledAgainAndAgain() throws Exception {
    run(
        "kill -9 of transactional clients, 10 times",
        (_, chain) -> {
          for (int i = 0; i < 10; i++) {
            chain.copier(i % 2).killAndStart();
            chain.awaitProgress();
          }
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void allNodesKilledAtOnce() throws Exception {
    run(
        "kill -9 of all nodes at once, under transactions",
        (cluster, _) -> {
          for (int id : List.of(1, 2, 3)) {
            cluster.node(id).kill();
          }
          cluster.startAll();
        });
  }

  @Tag(WHOLE_LIST)
  @Test
  void rollingRestart() throws Exception {
    run(
        "rolling restart of all, under transactions",
        (cluster, chain) -> {
          for (int id : List.of(1, 2, 3)) {
            assertThat(cluster.node(id).terminate()).isIn(0, 143);
            cluster.start(id);
            cluster.awaitHealed(chain.output());
          }
        });
  }
}
