package io.milena.wire.handler.records;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.wire.handler.records.ProducerLines.Place;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class ProducerLinesTest {

  private static final Place PLACE = new Place(new TopicPartition("t", 0), 7);

  private final ProducerLines<Integer> lines = new ProducerLines<>(Integer::compare);

  @Test
  void nothingWaitsWithoutQueue() {
    assertThat(lines.joins(PLACE, 0)).isFalse();
    assertThat(lines.isEmpty()).isTrue();
  }

  /** Batch 1 was already in flight when the queue was created; batch 2 arrived afterwards. */
  @Test
  void queuedBatchesFollowTheFirstOneAtATimeInOrder() {
    assertThat(lines.isFirst(PLACE, 0)).isTrue();
    assertThat(lines.joins(PLACE, 2)).isTrue();
    assertThat(lines.isFirst(PLACE, 1)).isFalse();
    assertThat(lines.joins(new Place(PLACE.partition(), 8), 2)).as("another producer").isFalse();
    assertThat(lines.next(PLACE)).isEqualTo(1);
    assertThat(lines.isFirst(PLACE, 1)).as("the previous batch was rejected").isTrue();
    assertThat(lines.next(PLACE)).isEqualTo(2);
    assertThat(lines.next(PLACE)).isNull();
    assertThat(lines.isEmpty()).isTrue();
  }
}
