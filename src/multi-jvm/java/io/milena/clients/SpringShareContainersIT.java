package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.share.TestShareGroup;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Spring for Apache Kafka's share containers in each of their acknowledgement modes. */
@Tag("clients")
class SpringShareContainersIT {

  private static final List<String> QUEUES =
      List.of("spring-implicit", "spring-explicit", "spring-manual");
  private static final List<String> JOBS = List.of("good", "flaky", "poison");
  private static final String DEAD_LETTERS = "dlq.spring";

  @TempDir Path directory;

  @Test
  void listenersAcceptReleaseAndRejectRecords() throws Exception {
    ForeignClient.installed("spring");
    try (TestNode node = TestNode.start(directory.resolve("node"), TestShareGroup.NODE_SETTINGS);
        Admin admin = node.admin()) {
      createQueues(node, admin);
      String source = ForeignClient.SCRIPTS.resolve("groups/SpringListeners.java").toString();
      Path output = directory.resolve("output.txt");
      Process spring =
          new ProcessBuilder(ForeignClient.java("spring", source, node.bootstrap()))
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        Await.await("all jobs are complete")
            .atMost(Duration.ofMinutes(3))
            .pollInterval(Duration.ofMillis(200))
            .until(
                () -> !spring.isAlive() || QUEUES.stream().allMatch(it -> isComplete(admin, it)));
        spring.getOutputStream().close();
        assertThat(spring.waitFor()).as(Files.readString(output)).isZero();
      } finally {
        spring.destroyForcibly();
      }

      Stream<String> firstAttempts =
          QUEUES.stream().flatMap(queue -> JOBS.stream().map(job -> queue + " " + job + " 1"));
      assertThat(Files.readAllLines(output))
          .filteredOn(line -> line.startsWith("spring-"))
          .containsExactlyInAnyOrderElementsOf(
              Stream.concat(firstAttempts, Stream.of("spring-manual flaky 2")).toList());
      assertThat(deadLetters(node)).containsExactly("poison", "poison");
    }
  }

  private static void createQueues(TestNode node, Admin admin) throws Exception {
    NewTopic deadLetters =
        new NewTopic(DEAD_LETTERS, 1, (short) 1)
            .configs(Map.of("errors.deadletterqueue.group.enable", "true"));
    admin.createTopics(List.of(deadLetters)).all().get();
    for (String name : QUEUES) {
      TestShareGroup queue =
          TestShareGroup.create(
              node,
              admin,
              name,
              Map.of(
                  "errors.deadletterqueue.topic.name",
                  DEAD_LETTERS,
                  "errors.deadletterqueue.copy.record.enable",
                  "true"));
      queue.produce(JOBS.stream().map(job -> queue.job("k", job)).toList());
    }
  }

  private static boolean isComplete(Admin admin, String queue) {
    return admin
        .listShareGroupOffsets(Map.of(queue, new ListShareGroupOffsetsSpec()))
        .partitionsToOffsetInfo(queue)
        .toCompletionStage()
        .thenApply(
            offsets -> offsets.values().stream().anyMatch(it -> it.startOffset() == JOBS.size()))
        .exceptionally(_ -> false) // The group does not exist yet.
        .toCompletableFuture()
        .join();
  }

  private static List<String> deadLetters(TestNode node) {
    TopicPartition partition = new TopicPartition(DEAD_LETTERS, 0);
    List<String> values = new ArrayList<>();
    try (var consumer = node.consumer(Map.of())) {
      consumer.assign(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }
}
