package io.milena.metadata.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.metadata.placement.LogSummary.Condition;
import io.milena.metadata.placement.LogSummary.Position;
import io.milena.storage.segment.LeaderEpochHistory.Entry;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ElectionPreviewTest {

  @Test
  void namesTheReplicaThatWasNotCompared() {
    assertThat(loss(Map.of(1, log(0, 10, 10)))).isEqualTo("unknown; node 2 may have more records");
  }

  @Test
  void uncommittedRecordsAreNoLoss() {
    assertThat(loss(Map.of(1, log(0, 10, 8), 2, log(0, 12, 10)))).isEqualTo("none known");
  }

  @Test
  void namesTheOffsetsThatAnyReplicaKnowsToBeCommitted() {
    assertThat(loss(Map.of(1, log(0, 10, 12), 2, log(0, 5, 15))))
        .isEqualTo("at least the committed offsets 10 to 14");
  }

  @Test
  void reportsCommittedRecordsOfAnotherEpoch() {
    assertThat(loss(Map.of(1, log(2, 10, 10), 2, log(1, 10, 10))))
        .startsWith("committed records before offset 10");
  }

  @Test
  void aLostLogIsALoss() {
    assertThat(loss(Map.of(1, LogSummary.ofLostLog())))
        .startsWith("the records that are corrupt or missing on node 1");
  }

  private static String loss(Map<Integer, LogSummary> logs) {
    return ElectionPreview.of(new TopicPartition("t", 0), 1, List.of(1, 2), logs).loss();
  }

  private static LogSummary log(int epoch, long end, long committed) {
    return new LogSummary(
        0, end, List.of(new Entry(epoch, 0)), new Position(committed, epoch), Condition.VALID);
  }
}
