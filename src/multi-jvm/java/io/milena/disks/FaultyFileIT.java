package io.milena.disks;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.disks.FaultyDisk.Operation;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The files of one partition hang or cannot be read on node 1, which is its preferred leader. Node
 * 2 has the other replica.
 */
@Timeout(300)
@Isolated
@Tag("extended")
class FaultyFileIT {

  @TempDir Path directory;

  private final List<AutoCloseable> resources = new ArrayList<>();
  private FaultyDisk disk;
  private NodeProcess node;
  private NodeProcess other;
  private Admin admin;
  private TopicClient faulty;
  private TopicClient healthy;

  @BeforeEach
  void start() throws Exception {
    other = closeLater(new FaultyDisk(directory.resolve("2")).startNode(List.of(), "node.id=2"));
    disk = new FaultyDisk(directory.resolve("1"));
    node =
        closeLater(
            disk.startNode(List.of(), "node.id=1", "milena.cluster.join=" + other.bootstrap()));
    ClientAccess access = ClientAccess.open(other.bootstrap());
    admin = closeLater(access.admin());
    faulty = closeLater(new TopicClient(access, new NewTopic("faulty", Map.of(0, List.of(1, 2)))));
    healthy = closeLater(new TopicClient(access, new NewTopic("healthy", Map.of(0, List.of(1)))));
    faulty.send(0, "stored").get();
    awaitPartition(1, 1, 2);
  }

  @AfterEach
  void close() throws Exception {
    disk.repair();
    for (AutoCloseable resource : resources.reversed()) {
      resource.close();
    }
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.add(resource);
    return resource;
  }

  private void awaitPartition(int leader, Integer... isr) throws Exception {
    Await.until(
        () -> {
          TopicPartitionInfo now =
              admin
                  .describeTopics(List.of("faulty"))
                  .allTopicNames()
                  .get()
                  .get("faulty")
                  .partitions()
                  .getFirst();
          return now.leader() != null
              && now.leader().id() == leader
              && now.isr().stream().map(Node::id).sorted().toList().equals(List.of(isr));
        },
        "node " + leader + " leads, and the ISR is " + List.of(isr));
  }

  /** Shows that node 1 leads again, and serves all records. */
  private void assertRepaired(String... records) throws Exception {
    awaitPartition(1, 1, 2);
    faulty.rewind();
    assertThat(faulty.receive(records.length).get()).containsExactly(records);
  }

  @ParameterizedTest
  @EnumSource(names = {"WRITE", "FLUSH", "READ"})
  void aFileThatHangsMovesOnlyItsPartition(Operation operation) throws Exception {
    disk.block(operation, "faulty");
    Future<?> sent = faulty.send(0, "during");
    Future<List<String>> received = faulty.receive(2);

    awaitPartition(2, 2);

    sent.get(60, TimeUnit.SECONDS);
    assertThat(received.get()).containsExactly("stored", "during");
    healthy.roundTrip();
    disk.repair();
    assertRepaired("stored", "during");
  }

  @Test
  void aFileThatHangsAtStartupDelaysNoOtherPartition() throws Exception {
    node.kill();
    disk.block(Operation.READ, "faulty");

    node.start();

    healthy.roundTrip();
    faulty.send(0, "during").get();
    awaitPartition(2, 2);
    disk.repair();
    assertRepaired("stored", "during");
  }

  @Test
  void aSegmentThatAConsumerCannotReadIsCopiedAgain() throws Exception {
    disk.failReadsOf(segment());

    assertThat(faulty.receive(1).get()).containsExactly("stored");

    awaitCopy();
  }

  @Test
  void aSegmentThatTheScrubberCannotReadIsCopiedAgain() throws Exception {
    disk.failReadsOf(segment());

    Commands.run(0, "scrub", "--start", "--bootstrap", other.bootstrap());

    awaitCopy();
  }

  @Test
  void aSegmentThatCannotBeReadAtStartupIsCopiedAgain() throws Exception {
    node.kill();
    disk.failReadsOf(segment());

    node.start();

    awaitCopy();
  }

  private Path segment() throws Exception {
    try (var files = Files.walk(node.data())) {
      return files
          .filter(file -> file.endsWith("faulty-0/00000000000000000000.log"))
          .findAny()
          .orElseThrow();
    }
  }

  private void awaitCopy() throws Exception {
    Await.until(() -> node.output().contains("Repairing faulty-0"), "the repair has begun");
    healthy.roundTrip();
    assertRepaired("stored");
  }
}
