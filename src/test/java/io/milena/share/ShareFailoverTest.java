package io.milena.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the state of a share-partition survives the loss of its leader. */
class ShareFailoverTest {

  private static final int JOBS = 200;

  @TempDir Path directory;
  private final List<TestNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    TestNode.closeAll(nodes);
  }

  @Test
  void newLeaderDeliversExactlyTheUnacknowledgedRecords() throws Exception {
    for (int i = 0; i < 3; i++) {
      Map<String, String> settings = new HashMap<>(TestShareGroup.NODE_SETTINGS);
      if (i > 0) {
        settings.put("milena.cluster.join", nodes.getFirst().bootstrap());
      }
      nodes.add(TestNode.start(directory.resolve("node-" + i), settings));
    }
    TestNode leader = nodes.getLast();
    try (Admin admin = nodes.getFirst().admin()) {
      List<Integer> replicas = nodes.reversed().stream().map(node -> node.node().nodeId()).toList();
      TestShareGroup queue =
          TestShareGroup.create(
              nodes.getFirst(),
              admin,
              new NewTopic("jobs", Map.of(0, replicas)),
              Map.of("share.record.lock.duration.ms", "600000"));
      queue.produce(queue.jobs(JOBS));
      Map<String, String> tens =
          Map.of("share.acquire.mode", "record_limit", "max.poll.records", "10");
      try (var stuck = queue.consumer(tens);
          var worker = queue.consumer(tens)) {
        List<String> accepted = new ArrayList<>(TestShareGroup.accept(stuck, 10));
        TestShareGroup.take(
            stuck); // These records stay locked, which leaves a gap in the stored state.
        accepted.addAll(TestShareGroup.accept(worker, JOBS / 2));

        nodes.remove(leader);
        leader.close();

        // The client drops the acknowledgements of the records that the old leader has delivered.
        Await.until(
            () -> {
              List<String> values = new ArrayList<>();
              worker
                  .poll(Duration.ofMillis(100))
                  .forEach(record -> {
                    assertThat(accepted).doesNotContain(record.value());
                    values.add(record.value());
                    worker.acknowledge(record);
                  });
              if (worker.commitSync().values().stream().allMatch(Optional::isEmpty)) {
                accepted.addAll(values);
              }
              return accepted.size() >= JOBS;
            },
            "all records to be accepted");
        assertThat(accepted).hasSize(JOBS).doesNotHaveDuplicates();
      }
    }
  }
}
