package io.milena.sql.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class CheckpointedOffsetsTest {

  private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

  private final CheckpointedOffsets offsets = new CheckpointedOffsets();

  private void checkpoint(long id, boolean completes) {
    offsets.onSnapshot(id, Map.of(ORDERS, 10 * id));
    if (completes) {
      offsets.onComplete(id);
    }
  }

  @Test
  void onlyTheOldestRetainedCheckpointOfThisJobCounts() {
    checkpoint(1, true);
    checkpoint(2, true);
    checkpoint(3, false);
    assertThat(offsets.oldest()).isEmpty();
    checkpoint(4, true);
    assertThat(offsets.oldest()).containsEntry(ORDERS, 10L);
    for (int id = 5; id < 50; id++) {
      checkpoint(id, false);
    }
    assertThat(offsets.oldest()).containsEntry(ORDERS, 10L);
    checkpoint(50, true);
    assertThat(offsets.oldest()).containsEntry(ORDERS, 20L);
  }
}
