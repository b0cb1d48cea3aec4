package io.milena.broker.group.assignor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.types.SchemaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EmbeddedProtocolTest {

  @ParameterizedTest
  @ValueSource(shorts = {0, 1, 2, 3})
  void subscriptionMatchesThatOfKafka(short version) {
    var owned = List.of(new TopicPartition("a", 1), new TopicPartition("b", 0));
    ByteBuffer bytes =
        ConsumerProtocol.serializeSubscription(
            new Subscription(List.of("a", "b"), null, owned, 7, Optional.of("rack")), version);

    assertThat(EmbeddedProtocol.deserializeSubscription(bytes.duplicate()))
        .hasToString(ConsumerProtocol.deserializeSubscription(bytes.duplicate()).toString());
    ByteBuffer truncated = bytes.limit(bytes.limit() - 1);
    assertThatThrownBy(() -> EmbeddedProtocol.deserializeSubscription(truncated))
        .isInstanceOf(SchemaException.class);
  }

  @Test
  void assignmentMayRepeatATopicManyTimes() {
    int count = 50_000;
    ByteBuffer bytes = ByteBuffer.allocate(12 * count).putShort((short) 0).putInt(count);
    for (int index = 0; index < count; index++) {
      bytes.putShort((short) 1).put((byte) 't').putInt(1).putInt(index);
    }

    assertThat(EmbeddedProtocol.deserializeAssignment(bytes.putInt(-1).flip()).partitions())
        .hasSize(count)
        .endsWith(new TopicPartition("t", count - 1));
  }
}
