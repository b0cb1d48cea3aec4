package io.milena.broker.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.records.PendingVerificationQueues.Key;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class PendingVerificationQueuesTest {

  private static final Key KEY = new Key(new TopicPartition("t", 0), 7);

  private final PendingVerificationQueues<Integer> lines =
      new PendingVerificationQueues<>(Integer::compare);

  @Test
  void nothingWaitsWithoutQueue() {
    assertThat(lines.tryEnqueue(KEY, 0)).isFalse();
    assertThat(lines.isEmpty()).isTrue();
  }

  /** Batch 1 was already in flight when the queue was created; batch 2 arrived afterwards. */
  @Test
  void queuedBatchesFollowTheFirstOneAtATimeInOrder() {
    assertThat(lines.isFirst(KEY, 0)).isTrue();
    assertThat(lines.tryEnqueue(KEY, 2)).isTrue();
    assertThat(lines.isFirst(KEY, 1)).isFalse();
    assertThat(lines.tryEnqueue(new Key(KEY.partition(), 8), 2)).as("another producer").isFalse();
    assertThat(lines.next(KEY)).isEqualTo(1);
    assertThat(lines.isFirst(KEY, 1)).as("the previous batch was rejected").isTrue();
    assertThat(lines.next(KEY)).isEqualTo(2);
    assertThat(lines.next(KEY)).isNull();
    assertThat(lines.isEmpty()).isTrue();
  }
}
