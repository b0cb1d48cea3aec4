package io.milena.faults;

import static io.milena.faults.FaultExtension.WHOLE_LIST;
import static org.apache.kafka.common.config.ConfigResource.Type.TOPIC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.milena.cli.Commands;
import io.milena.faults.FaultCluster.Disks;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stops a log directory or a port of a node without an error, while the node stays in the metadata
 * quorum. The producer has its default timeouts.
 */
@Timeout(600)
@Tag(WHOLE_LIST)
@Isolated
class SilentFaultsIT {

  /** The disk of each node's log directory, by its data directory. */
  private static final Map<Path, LoopDisk> DISKS = new HashMap<>();

  @TempDir static Path mounts;

  @RegisterExtension
  static final FaultExtension CLUSTER =
      new FaultExtension(3, Disks.REAL, true).preparing(SilentFaultsIT::mountLogDirectory);

  private FaultCluster cluster;

  private static void mountLogDirectory(NodeProcess node) {
    try {
      DISKS.put(node.data(), LoopDisk.mount(mounts.resolve("disk-" + DISKS.size())));
      node.setting("log.dirs=" + logs(node));
    } catch (IOException | InterruptedException failure) {
      abort("Mounting a loop device requires root: " + failure);
    }
  }

  private static Path logs(NodeProcess node) {
    return DISKS.get(node.data()).root().resolve("partitions");
  }

  @BeforeEach
  void findReplicaFiles() {
    cluster = CLUSTER.cluster();
    for (int id : cluster.ids()) {
      cluster.findLogsIn(id, logs(cluster.node(id)).getParent());
    }
  }

  @AfterAll
  static void unmount() throws Exception {
    for (LoopDisk disk : DISKS.values()) {
      disk.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDiskHangs(boolean ofLeader) throws Exception {
    int victim = ofLeader ? 1 : 2;
    String name = "the disk of a %s hangs".formatted(ofLeader ? "leader" : "follower");
    LoopDisk disk = DISKS.get(cluster.node(victim).data());
    try (FaultCase faults = FaultCase.begin(name, cluster, 1)) {
      disk.freeze(true);
      try {
        awaitWritesWithout(faults, victim);
        awaitReport(0, "node %d has a stalled disk in %s", victim, logs(cluster.node(victim)));
        assertThat(cluster.metric(victim, "milena_log_dir_stalled\\{.*}")).containsExactly(1.0);

        cluster.configure(TOPIC, faults.topic(), Map.of("min.insync.replicas", "3"));
        awaitReport(1, "acks=all requests are");
        cluster.configure(TOPIC, faults.topic(), Map.of("min.insync.replicas", "2"));
      } finally {
        disk.freeze(false);
      }
      faults.finish(Duration.ofSeconds(30));
    }
  }

  @Test
  void noFollowerReachesTheLeader() throws Exception {
    CLUSTER.assumeCuts();
    try (FaultCase faults = FaultCase.begin("no follower reaches a leader", cluster, 3)) {
      network().dropKafkaPort(1, 3);
      network().dropKafkaPort(2, 3);
      awaitWritesWithout(faults, 3);
      awaitReport(0, "node 1 cannot reach node 3 at %s", cluster.node(3).bootstrap());
      assertThat(cluster.metric(1, "milena_replication_link_failed\\{.*peer=\"3\"}"))
          .containsExactly(1.0);
      network().restorePorts();
      faults.finish();
    }
  }

  @Test
  void aLinkBetweenTwoBrokersBreaks() throws Exception {
    CLUSTER.assumeCuts();
    try (FaultCase faults = FaultCase.begin("a follower cannot reach its leader", cluster, 3)) {
      network().dropKafkaPort(2, 3);
      network().dropKafkaPort(3, 2);
      awaitWritesWithout(faults, 2);
      awaitReport(0, "node 2 cannot reach node 3 at %s", cluster.node(3).bootstrap());
      assertThat(cluster.leader(faults.partition(0))).isEqualTo(3);
      network().restorePorts();
      faults.finish();
    }
  }

  @Test
  void aLinkBetweenTwoFollowersOfTheQuorumBreaks() throws Exception {
    CLUSTER.assumeCuts();
    int leader = cluster.metadataLeader();
    int from = cluster.others(leader).getFirst();
    int to = cluster.others(leader).getLast();
    try (FaultCase faults = FaultCase.begin("a voter cannot reach another", cluster, leader)) {
      network().dropClusterPort(from, to);
      cluster.node(from).kill();
      cluster.start(from);
      cluster.awaitHealed(faults.topic());
      assertThat(safeToStop(leader)).contains("no other voter could lead the metadata quorum");

      awaitReport(0, "node %d gets no response from the cluster port of node %d", from, to);
      assertThat(cluster.metric(from, "milena_quorum_link_failed\\{.*peer=\"" + to + "\"}"))
          .containsExactly(1.0);
      assertThat(safeToStop(to)).isEqualTo("safe to stop");

      network().restorePorts();
      cluster.await(() -> safeToStop(leader).equals("safe to stop"), "the leader may stop");
      assertThat(cluster.metric(from, "milena_quorum_link_failed.*}")).containsExactly(0.0, 0.0);
      faults.finish();
    }
  }

  private String safeToStop(int id) throws Exception {
    var request = cluster.access().request(cluster.node(id).http() + "/health/safe-to-stop");
    try (HttpClient http = cluster.access().httpClient()) {
      return http.send(request.build(), BodyHandlers.ofString()).body().strip();
    }
  }

  private NamespaceNetwork network() {
    return (NamespaceNetwork) cluster.network();
  }

  /** The bound is far below the producer's request timeout and replica.lag.time.max.ms. */
  private void awaitWritesWithout(FaultCase faults, int victim) throws Exception {
    cluster.await(
        () -> cluster.inSyncReplicas(faults.topic()).noneMatch(node -> node == victim),
        "node " + victim + " has left the ISRs");
    faults.awaitProgress();
    assertThat(faults.load().longestGap()).isLessThan(Duration.ofSeconds(15));
  }

  private void awaitReport(int exitCode, String format, Object... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("cluster"));
    command.addAll(List.of("--bootstrap", cluster.node(1).bootstrap()));
    command.addAll(
        List.of("--command-config", cluster.access().write(mounts.resolve("cli")).toString()));
    Await.await("the report")
        .untilAsserted(() ->
            assertThat(Commands.run(exitCode, command.toArray(String[]::new)))
                .contains(format.formatted(arguments)));
  }
}
