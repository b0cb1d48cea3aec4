package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Tests a coordinator whose newest batch is corrupt, while the only other copy is unavailable. */
@Tag("extended")
@Isolated
class CorruptCoordinatorLogTest {

  private static final TopicPartition PARTITION = new TopicPartition("t", 0);

  private final List<TestNode> nodes = new ArrayList<>();
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.milena.broker.coordinator");
  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();
  @TempDir Path directory;

  @AfterEach
  void stop() {
    logger.detachAppender(logged);
    TestNode.closeAll(nodes);
  }

  @Test
  void coordinatorWaitsForAReplicaThatHasLeftTheIsr() throws Exception {
    TestNode first = start(1, Map.of("offsets.topic.num.partitions", "1"));
    start(2, Map.of("milena.cluster.join", first.bootstrap(), "offsets.topic.num.partitions", "1"));
    try (Admin admin = first.admin()) {
      TestNode.createTopics(admin, nodes, List.of(new NewTopic("t", 1, (short) 1)));
      for (long offset : List.of(42L, 43L)) {
        admin
            .alterConsumerGroupOffsets("g", Map.of(PARTITION, new OffsetAndMetadata(offset)))
            .all()
            .get();
      }
    }
    Await.until(() -> Files.mismatch(segment(1), segment(2)) < 0, "both replicas are complete");
    nodes.removeLast().close();
    nodes.removeLast().close();
    byte[] bytes = Files.readAllBytes(segment(1));
    bytes[bytes.length - 1] ^= 1;
    Files.write(segment(1), bytes);

    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    first = start(1, Map.of());
    Await.until(() -> !logged.list.isEmpty(), "the coordinator has reached the batch");
    assertThat(logged.list.getFirst().getFormattedMessage()).startsWith("Failed to load");

    start(2, Map.of("milena.cluster.join", first.bootstrap()));
    try (Admin admin = first.admin()) {
      assertThat(admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get())
          .extractingByKey(PARTITION)
          .extracting(OffsetAndMetadata::offset)
          .isEqualTo(43L);
    }
  }

  private TestNode start(int node, Map<String, String> settings) {
    nodes.add(TestNode.start(directory.resolve("node-" + node), settings));
    return nodes.getLast();
  }

  private Path segment(int node) {
    return directory.resolve(
        "node-%d/partitions/__consumer_offsets-0/%020d.log".formatted(node, 0));
  }
}
