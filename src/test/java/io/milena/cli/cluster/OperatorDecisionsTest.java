package io.milena.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.storage.ForgedLogs;
import io.milena.testing.process.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Ends the outages that need a decision, with the commands that {@code cluster} names. */
@Tag("extended")
@Timeout(300)
class OperatorDecisionsTest {

  private static final String VOTER_TIMEOUT = "milena.metadata.voter-timeout";

  private final Map<Integer, TestNode> nodes = new ConcurrentHashMap<>();
  private final Map<Integer, Map<String, String>> settings = new HashMap<>();
  private final Map<Integer, String> addresses = new HashMap<>();
  private final ExecutorService starters = Executors.newCachedThreadPool();
  @TempDir Path directory;

  @BeforeEach
  void startWithThreeRecords() throws Exception {
    for (int id = 1; id <= 3; id++) {
      addresses.put(id, "127.0.0.1:" + FreePorts.next());
      settings.put(
          id,
          new HashMap<>(
              Map.of(
                  "listeners",
                  "PLAINTEXT://" + addresses.get(id),
                  "milena.cluster.port",
                  String.valueOf(FreePorts.next()),
                  "auto.leader.rebalance.enable",
                  "false")));
      if (id > 1) {
        settings.get(id).put("milena.cluster.join", addresses.get(1));
      }
      start(id).join();
    }
    try (Admin admin = nodes.get(1).admin()) {
      Await.until(
          () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == 3,
          "three voters");
    }
    createWithRecords("orders");
    stopAll();
  }

  @AfterEach
  void stop() {
    starters.shutdownNow();
    starters.close();
    stopAll();
  }

  @Test
  void uncleanElectionAfterAPowerFailureElectsTheNodeOfItsPreview() throws Exception {
    for (int id : List.of(1, 2)) {
      ForgedLogs.forgetFlushes(data(id).resolve("partitions"));
      ForgedLogs.changeBootId(data(id).resolve("partitions"));
    }
    Files.write(data(1).resolve("partitions/orders-0/%020d.log".formatted(0)), new byte[0]);
    startWithoutNode3();

    awaitOutput(
        ExitCode.FAILURE,
        "cluster",
        "node 3 (fenced) had all committed records",
        "elect --unclean");
    awaitOutput("cluster elect --unclean --dry-run", "orders 0 2 3 unknown; node 3 may have");
    TestNode.awaitSameMetadata(nodes.values());
    assertThat(nodes.get(1).image().replicaSets().values())
        .noneMatch(ReplicaSetImage::awaitsUncleanElection);
    assertThat(orders().leader()).isEqualTo(ReplicaSetImage.NO_LEADER);

    run(ExitCode.OK, "cluster elect --unclean --yes");
    Await.until(() -> orders().leader() == 2, "node 2 leads");

    start(3).join();
    awaitInSync();
    run(ExitCode.OK, "cluster elect orders");
    Await.until(() -> orders().leader() == 1, "the preferred replica leads");
    assertHasRecords("orders");
  }

  @Test
  void divergedNodeJoinsAfterItsHistoryIsDiscarded() throws Exception {
    rollBackNodes1And2();
    CompletableFuture<Void> third = start(3);

    awaitOutput(ExitCode.FAILURE, "cluster", "diverged metadata: node 3", "discard-metadata 3");
    Await.await("node 3 reports itself")
        .untilAsserted(() ->
            assertThat(
                    Commands.run(
                        ExitCode.UNREACHABLE, "cluster", "--timeout", "1", "-b", addresses.get(3)))
                .contains("diverged metadata: node 3"));
    assertThat(run(ExitCode.OK, "cluster discard-metadata 3 --dry-run"))
        .contains(
            "(would be lost): setting min.insync.replicas=3 of topic newer topic newer with 1"
                + " partition(s) Only",
            "(would be kept): no topics");
    awaitOutput("cluster elect --unclean --dry-run", "diverged metadata: node 3");
    run(ExitCode.NOT_FOUND, "cluster discard-metadata 2 --yes");
    assertThat(third).isNotDone();

    run(ExitCode.OK, "cluster discard-metadata 3 --yes");
    third.join();

    assertThat(nodes.get(3).knows("newer")).isFalse();
    assertThat(data(3).resolve("metadata/discarded-1/events")).isNotEmptyDirectory();
    awaitInSync();
    awaitOutput("cluster", "node 3 has 1 quarantined log", "newer-0");
    assertHasRecords("orders");
  }

  @Test
  void stoppedNodesCopyTheHistoryThatIsKept() throws Exception {
    rollBackNodes1And2();
    String discard = "cluster discard-metadata --yes --stopped ";
    run(ExitCode.CONFLICT, discard + data(1));
    stopAll();

    run(ExitCode.OK, discard + data(1));
    run(ExitCode.OK, discard + data(2));
    start(1, 2, 3).join();

    assertThat(nodes.values()).allMatch(node -> node.knows("newer"));
    assertHasRecords("newer");
  }

  /** Starts two nodes on copies of their directories that predate the topic "newer". */
  private void rollBackNodes1And2() throws Exception {
    Path backup = Files.createDirectory(directory.resolve("backup"));
    try (Stream<Path> files = Stream.concat(Files.walk(data(1)), Files.walk(data(2)))) {
      for (Path file : files.toList()) {
        Files.copy(file, backup.resolve(directory.relativize(file)));
      }
    }
    // A poll that times out skips epochs, with which node 3 would later depose the leader.
    settings.values().forEach(each -> each.put(VOTER_TIMEOUT, "1h"));
    start(1, 2, 3).join();
    settings.values().forEach(each -> each.remove(VOTER_TIMEOUT));
    createWithRecords("newer");
    stopAll();
    for (Path data : List.of(data(1), data(2))) {
      Utils.delete(data.toFile());
      Files.move(backup.resolve(data.getFileName()), data);
    }
    startWithoutNode3();
  }

  /** With this minimum ISR, every replica stays eligible in whichever order the nodes stop. */
  private void createWithRecords(String name) throws Exception {
    NewTopic topic =
        new NewTopic(name, Map.of(0, List.of(1, 2, 3))).configs(Map.of("min.insync.replicas", "3"));
    try (Admin admin = nodes.get(1).admin()) {
      TestNode.createTopics(admin, nodes.values(), List.of(topic));
    }
    awaitInSync();
    Path lines = Files.writeString(directory.resolve("lines"), "one\ntwo\nthree\n");
    run(ExitCode.OK, "produce " + name + " " + lines);
  }

  /** Clients would wait for node 3 as long as it is not fenced. */
  private void startWithoutNode3() {
    start(1, 2).join();
    Await.until(() -> nodes.get(1).image().nodes().get(3).fenced(), "node 3 is fenced");
    TestNode.awaitSameMetadata(nodes.values());
  }

  private void assertHasRecords(String topic) {
    List<String> values = new ArrayList<>();
    try (var consumer = nodes.get(1).consumer(Map.of("auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(new TopicPartition(topic, 0)));
      Await.await("the records of " + topic)
          .untilAsserted(() -> {
            consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
            assertThat(values).containsExactly("one", "two", "three");
          });
    }
  }

  private void awaitInSync() {
    Await.until(() -> orders().isr().size() == 3, "all replicas are in sync");
    TestNode.awaitSameMetadata(nodes.values());
  }

  private ReplicaSetImage orders() {
    MetadataImage image = nodes.get(1).image();
    return image.replicaSetOf(image.topic("orders").partitions().getFirst());
  }

  private void awaitOutput(String command, String... parts) {
    awaitOutput(ExitCode.OK, command, parts);
  }

  private void awaitOutput(int exitCode, String command, String... parts) {
    Await.await(command).untilAsserted(() -> assertThat(run(exitCode, command)).contains(parts));
  }

  private String run(int exitCode, String command) {
    String[] arguments = (command + " --timeout 90 -b " + addresses.get(1)).split(" ", -1);
    return Commands.run(exitCode, arguments).replaceAll("\\s+", " ");
  }

  private CompletableFuture<Void> start(Integer... ids) {
    return CompletableFuture.allOf(
        Stream.of(ids)
            .map(id ->
                CompletableFuture.runAsync(
                    () -> nodes.put(id, TestNode.start(data(id), settings.get(id))), starters))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void stopAll() {
    TestNode.closeAll(nodes.values());
    nodes.clear();
  }

  private Path data(int id) {
    return directory.resolve("node-" + id);
  }
}
