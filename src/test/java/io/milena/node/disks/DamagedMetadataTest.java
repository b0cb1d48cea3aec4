package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.node.settings.StartupException;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Damages the metadata or the identity of the node that bootstrapped a cluster. */
@Timeout(180)
class DamagedMetadataTest {

  private static final String JOURNAL = "metadata/events/%020d.journal".formatted(1);

  private final Map<Integer, TestNode> nodes = new ConcurrentHashMap<>();
  private final Map<Integer, Map<String, String>> settings = new HashMap<>();
  @TempDir Path directory;

  @AfterEach
  void stopAll() {
    TestNode.closeAll(nodes.values());
    nodes.clear();
  }

  @Test
  @Tag("extended")
  void emptyJournalDoesNotBootstrapASecondCluster() throws Exception {
    bootstrap();
    create("kept");
    stopAll();
    Path addresses = data(1).resolve("metadata/known-nodes.json");
    Files.move(addresses, directory.resolve("elsewhere"));
    assertRefusal("their addresses are missing", "--join");
    Files.move(directory.resolve("elsewhere"), addresses);
    Files.write(data(1).resolve(JOURNAL), new byte[0]);

    CompletableFuture.allOf(start(1), start(2), start(3)).join();

    assertIntact("kept");
  }

  @Test
  void shortenedJournalDoesNotFormAMajorityWithALaggingVoter() throws Exception {
    bootstrap();
    createWithoutNode2AndStop("newer");
    byte[] journal = Files.readAllBytes(data(1).resolve(JOURNAL));
    Files.write(data(1).resolve(JOURNAL), Arrays.copyOf(journal, journal.length / 2));

    startNode3Last();

    assertIntact("newer");
    assertThat(data(1).resolve(JOURNAL.replace("events", "corrupt-1/events")))
        .hasSize(journal.length / 2);
  }

  @Test
  @Tag("extended")
  void oldCopyOfTheDataDirectoryDoesNotFormAMajorityWithALaggingVoter() throws Exception {
    bootstrap();
    nodes.remove(1).close();
    Path backup = directory.resolve("backup");
    try (Stream<Path> files = Files.walk(data(1))) {
      for (Path file : files.toList()) {
        Files.copy(file, backup.resolve(data(1).relativize(file)));
      }
    }
    start(1).join();
    // Node 2 must know that node 1 has run since the backup. It asks node 1 when it starts.
    nodes.remove(2).close();
    start(2).join();
    createWithoutNode2AndStop("newer");
    Utils.delete(data(1).toFile());
    Files.move(backup, data(1));

    startNode3Last();

    assertIntact("newer");
  }

  @Test
  void nodeRejectsALostOrChangedSecretUntilItsNodeFileIsDeleted() throws Exception {
    TestNode.start(data(1)).close();
    Path secret = data(1).resolve("metadata/cluster.secret");
    String text = Files.readString(secret);

    Files.delete(secret);
    assertRefusal(secret + " is missing or corrupt", "copy it from another node");
    Files.writeString(secret, text + "x");
    assertRefusal(secret + " is missing or corrupt", "delete " + data(1).resolve("node"));

    Files.delete(data(1).resolve("node"));
    TestNode.start(data(1)).close();
    Files.writeString(secret, text);
    assertRefusal(secret + " is missing or corrupt");
  }

  private void assertRefusal(String... parts) {
    assertThatThrownBy(() -> TestNode.start(data(1)).close())
        .isInstanceOf(StartupException.class)
        .hasMessageContainingAll(parts);
  }

  private void bootstrap() throws Exception {
    for (int id = 1; id <= 3; id++) {
      var own = new HashMap<String, String>();
      own.put("listeners", "PLAINTEXT://127.0.0.1:" + FreePorts.next());
      own.put("milena.cluster.port", String.valueOf(FreePorts.next()));
      if (id != 1) {
        own.put("milena.cluster.join", nodes.get(1).bootstrap());
      }
      settings.put(id, own);
      start(id).join();
    }
    try (Admin admin = nodes.get(1).admin()) {
      Await.until(
          () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == 3,
          "all nodes are voters");
    }
  }

  private void create(String topic) throws Exception {
    try (Admin admin = nodes.get(1).admin()) {
      TestNode.createTopics(
          admin, nodes.values(), List.of(new NewTopic(topic, Map.of(0, List.of(3)))));
    }
  }

  private void createWithoutNode2AndStop(String topic) throws Exception {
    nodes.remove(2).close();
    create(topic);
    stopAll();
  }

  /** Node 1 reports its recovery only after a much longer wait than the voter timeout. */
  private void startNode3Last() {
    var first = CompletableFuture.allOf(start(1), start(2));
    Path progress = data(1).resolve("milena.starting");
    Await.until(
        () ->
            first.isDone()
                || (Files.exists(progress)
                    && Files.readString(progress).contains("has lost metadata")),
        "node 1 waits for node 3");
    assertThat(first).isNotDone();

    assertThat(nodes).isEmpty();
    CompletableFuture.allOf(first, start(3)).join();
  }

  private void assertIntact(String topic) throws IOException {
    assertThat(nodes.values()).hasSize(3).allMatch(node -> node.knows(topic));
    try (Stream<Path> files = Files.walk(directory, 3)) {
      assertThat(files).noneMatch(file -> file.toString().endsWith("-stray"));
    }
  }

  private CompletableFuture<Void> start(int id) {
    return CompletableFuture.runAsync(
        () -> nodes.put(id, TestNode.start(data(id), settings.get(id))),
        task -> Thread.ofPlatform().daemon().start(task));
  }

  private Path data(int id) {
    return directory.resolve("node-" + id);
  }
}
