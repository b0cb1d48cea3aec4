package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.faults.FaultCluster.Disks;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that the nodes of a secured cluster compare their logs after they have all restarted. */
@Tag("extended")
@Timeout(300)
@Isolated
class OldLogDirectoryIT {

  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final int RECORDS_PER_WRITE = 10;

  /** The wait outlasts the test, so only a comparison of the logs can elect a leader. */
  @RegisterExtension
  static final FaultExtension CLUSTER =
      FaultExtension.secured(3, Disks.REAL)
          .preparing(node -> node.setting("milena.election.absent-replica-wait=1 h"));

  @Test
  void theLastLeaderReturnsWithAnOldCopyOfItsLogDirectory(@TempDir Path copies) throws Exception {
    FaultCluster cluster = CLUSTER.cluster();
    NodeProcess last = cluster.node(1);
    Path logs = last.data().resolve("partitions");
    cluster.createTopic(PARTITION.topic(), 1, 1, Map.of());
    write(cluster);
    // A copy from the current run looks like a killed process, and passes every local check.
    Path old = copies.resolve("partitions");
    Damage.copyWhilePaused(last, logs, old);
    cluster.node(2).terminate();
    write(cluster);
    cluster.node(3).terminate();
    last.kill();
    List<String> committed = cluster.replica(3, PARTITION).records(false);
    assertThat(committed).hasSize(2 * RECORDS_PER_WRITE);
    Damage.replace(logs, old);

    cluster.startAll();

    cluster.awaitHealed(PARTITION.topic());
    assertThat(cluster.highWatermark(PARTITION)).isEqualTo(committed.size());
    for (int id : cluster.ids()) {
      assertThat(cluster.replica(id, PARTITION).records(false)).isEqualTo(committed);
    }
  }

  private static void write(FaultCluster cluster) throws Exception {
    try (var producer =
        new KafkaProducer<>(
            cluster.access().with(Map.of()), new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < RECORDS_PER_WRITE; i++) {
        producer.send(new ProducerRecord<>(PARTITION.topic(), "key", "value " + i)).get();
      }
    }
  }
}
