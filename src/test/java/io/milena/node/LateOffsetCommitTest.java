package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests clients that predate KIP-890, which keep the same producer epoch across transactions. */
@Timeout(60)
class LateOffsetCommitTest {

  private static final short OLD = 3;

  @TempDir Path data;
  private WireClient client;

  /** Sends FindCoordinator, which creates the coordinator on first use. */
  private void findCoordinator(byte type, String key) throws IOException {
    FindCoordinatorResponseData response =
        client.call(
            ApiKeys.FIND_COORDINATOR,
            OLD,
            new FindCoordinatorRequestData().setKeyType(type).setKey(key),
            new FindCoordinatorResponseData());
    assertThat(response.errorCode()).isZero();
  }

  private Errors commitOffset(int version, InitProducerIdResponseData producer, long offset)
      throws IOException {
    TxnOffsetCommitRequestTopic topic = new TxnOffsetCommitRequestTopic().setName("t");
    topic
        .partitions()
        .add(new TxnOffsetCommitRequestPartition().setPartitionIndex(0).setCommittedOffset(offset));
    TxnOffsetCommitResponseData response =
        client.call(
            ApiKeys.TXN_OFFSET_COMMIT,
            version,
            new TxnOffsetCommitRequestData()
                .setTransactionalId("id")
                .setGroupId("g")
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setTopics(List.of(topic)),
            new TxnOffsetCommitResponseData());
    return Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode());
  }

  @Test
  void rejectsOffsetCommitAfterTransactionEnded() throws Exception {
    try (TestNode node = TestNode.start(data, Map.of("transaction.state.log.num.partitions", "1"));
        Admin admin = node.admin();
        WireClient connected =
            new WireClient(URI.create("kafka://" + node.bootstrap()).getPort())) {
      client = connected;
      admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
      findCoordinator((byte) 0, "g");
      findCoordinator((byte) 1, "id");
      InitProducerIdResponseData producer =
          client.call(
              ApiKeys.INIT_PRODUCER_ID,
              OLD,
              new InitProducerIdRequestData()
                  .setTransactionalId("id")
                  .setTransactionTimeoutMs(60_000),
              new InitProducerIdResponseData());
      AddOffsetsToTxnResponseData added =
          client.call(
              ApiKeys.ADD_OFFSETS_TO_TXN,
              OLD,
              new AddOffsetsToTxnRequestData()
                  .setTransactionalId("id")
                  .setProducerId(producer.producerId())
                  .setProducerEpoch(producer.producerEpoch())
                  .setGroupId("g"),
              new AddOffsetsToTxnResponseData());
      assertThat(added.errorCode()).isZero();
      assertThat(commitOffset(OLD, producer, 5)).isEqualTo(Errors.NONE);
      EndTxnResponseData ended =
          client.call(
              ApiKeys.END_TXN,
              OLD,
              new EndTxnRequestData()
                  .setTransactionalId("id")
                  .setProducerId(producer.producerId())
                  .setProducerEpoch(producer.producerEpoch())
                  .setCommitted(true),
              new EndTxnResponseData());
      assertThat(ended.errorCode()).isZero();
      Await.until(
          () -> commitOffset(OLD, producer, 4) == Errors.INVALID_TXN_STATE,
          "the commit is rejected");
      assertThat(commitOffset(4, producer, 4)).isEqualTo(Errors.TRANSACTION_ABORTABLE);
      assertThat(admin.listConsumerGroupOffsets("g").partitionsToOffsetAndMetadata().get().values())
          .extracting(offset -> offset.offset())
          .containsExactly(5L);
    }
  }
}
