package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how the CLI reports a partition that has no leader because its disk failed. The Kafka
 * clients alone would wait for --timeout without naming the partition.
 */
@Timeout(240)
class LeaderlessPartitionTest {

  @TempDir static Path directory;

  private static TestNode node;
  private static Path lines;
  private static int led;
  private static int dead;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @BeforeAll
  static void loseOneOfTwoDisks() throws Exception {
    lines = Files.writeString(directory.resolve("lines"), "a\nb\nc\n");
    Path second = directory.resolve("two");
    node =
        TestNode.start(
            directory.resolve("data"),
            Map.of(
                "log.dirs",
                directory.resolve("one") + "," + second,
                "replica.high.watermark.checkpoint.interval.ms",
                "200"));
    try (Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("t", 2, (short) 1))).all().get(60, TimeUnit.SECONDS);
      dead = inDirectory(second);
      led = 1 - dead;
      Files.move(second, directory.resolve("aside"));
      Await.until(() -> leaderOf(admin, dead) < 0, "the failed disk is detected");
    }
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /**
   * Returns the partition whose log is in the directory. The log appears shortly after the topic is
   * created.
   */
  private static int inDirectory(Path directory) throws Exception {
    Await.until(() -> !partitionsIn(directory).isEmpty(), "a log in " + directory);
    return partitionsIn(directory).getFirst();
  }

  private static List<Integer> partitionsIn(Path directory) throws IOException {
    try (Stream<Path> logs = Files.list(directory)) {
      return logs.map(log -> log.getFileName().toString())
          .filter(name -> name.matches("t-\\d"))
          .map(name -> name.charAt(2) - '0')
          .toList();
    }
  }

  private static int leaderOf(Admin admin, int partition) throws Exception {
    TopicPartitionInfo info =
        admin
            .describeTopics(List.of("t"))
            .allTopicNames()
            .get(60, TimeUnit.SECONDS)
            .get("t")
            .partitions()
            .get(partition);
    return info.leader() == null ? -1 : info.leader().id();
  }

  @Test
  void consumeReportsPartitionAndReason() {
    assertThat(run("consume t")).as(err.toString()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(err.toString())
        .contains(
            "partition " + dead + " of topic 't' has no leader: ",
            "cannot use its log",
            "'bin/milena cluster'",
            "'bin/milena topics describe t'",
            "use --partition to select the other partitions");
  }

  @Test
  void electFailsWhileASelectedPartitionHasNoLeader() {
    assertThat(run("cluster elect --unclean --yes")).isEqualTo(ExitCode.FAILURE);
    assertThat(err.toString()).contains("t-" + dead + " has no leader", "cannot use its log");
    assertThat(run("cluster elect")).isEqualTo(ExitCode.FAILURE);
    assertThat(run("cluster elect t --unclean --partition " + led)).isEqualTo(ExitCode.OK);
    assertThat(run("cluster elect t --partition 2")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("cluster elect other")).isEqualTo(ExitCode.NOT_FOUND);
  }

  @Test
  void produceReportsPartition() {
    assertThat(run("produce t --partition " + dead + " " + lines)).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(err.toString())
        .contains("cannot produce to 't': partition " + dead + " of topic 't' has no leader")
        .doesNotContain("produced");
  }

  @Test
  void theOtherPartitionsAreReadAndWritten() {
    assertThat(run("produce t " + lines)).as(err.toString()).isEqualTo(ExitCode.OK);
    assertThat(err.toString())
        .contains(
            "has no leader",
            "Records whose keys map to such a partition",
            "produced 3 records to t");
    assertThat(run("consume t --partition " + led + " --format ")).isEqualTo(ExitCode.OK);
  }

  private int run(String arguments) {
    return Main.run(
        out,
        err,
        Stream.concat(
                Stream.of(arguments.split(" ", -1)),
                Stream.of("--timeout", "60", "--bootstrap", node.bootstrap()))
            .toArray(String[]::new));
  }
}
