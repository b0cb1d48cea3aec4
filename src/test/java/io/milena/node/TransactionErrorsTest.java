package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import io.milena.storage.Batches;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTransaction;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResultCollection;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that invalid transactional requests get the same errors as in Apache Kafka. */
@Timeout(60)
class TransactionErrorsTest {

  private static final String ID = "id";

  @TempDir Path data;
  private TestNode node;
  private WireClient client;
  private InitProducerIdResponseData producer;

  @BeforeEach
  void start() throws Exception {
    node =
        TestNode.start(
            data,
            Map.of(
                "transaction.state.log.num.partitions", "1", "offsets.topic.num.partitions", "1"));
    client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort());
    try (Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("t", 2, (short) 1))).all().get();
    }
    for (byte type : new byte[] {0, 1}) {
      FindCoordinatorRequestData whose =
          new FindCoordinatorRequestData().setKeyType(type).setKey(ID);
      FindCoordinatorResponseData found =
          client.call(ApiKeys.FIND_COORDINATOR, 3, whose, new FindCoordinatorResponseData());
      assertThat(found.errorCode()).isZero();
    }
    producer =
        client.call(
            ApiKeys.INIT_PRODUCER_ID,
            5,
            new InitProducerIdRequestData().setTransactionalId(ID).setTransactionTimeoutMs(60_000),
            new InitProducerIdResponseData());
    assertThat(producer.errorCode()).isZero();
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    node.close();
  }

  private Errors produce(@Nullable String transactionalId, int sequence) throws IOException {
    TopicProduceData topic = new TopicProduceData().setName("t");
    topic
        .partitionData()
        .add(
            new PartitionProduceData()
                .setRecords(
                    Batches.batch()
                        .by(producer.producerId(), producer.producerEpoch(), sequence)
                        .transactional()
                        .ofCount(1)));
    ProduceRequestData request =
        new ProduceRequestData()
            .setTransactionalId(transactionalId)
            .setAcks((short) -1)
            .setTimeoutMs(10_000);
    request.topicData().add(topic);
    ProduceResponseData response =
        client.call(ApiKeys.PRODUCE, 12, request, new ProduceResponseData());
    return Errors.forCode(
        response.responses().iterator().next().partitionResponses().getFirst().errorCode());
  }

  @Test
  void acceptsTransactionalBatchesOnlyInSequenceOrder() throws Exception {
    assertThat(produce(ID, 1)).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assertThat(produce(ID, 0)).isEqualTo(Errors.NONE);
    assertThat(produce(ID, 1)).isEqualTo(Errors.NONE);
  }

  @Test
  void aTransactionNeedsATransactionalId() throws Exception {
    assertThat(produce(null, 0)).isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    assertThat(produce("", 0)).isEqualTo(Errors.INVALID_REQUEST);
    EndTxnResponseData ended =
        client.call(ApiKeys.END_TXN, 5, new EndTxnRequestData(), new EndTxnResponseData());
    assertThat(Errors.forCode(ended.errorCode())).isEqualTo(Errors.INVALID_REQUEST);
    AddPartitionsToTxnResponseData added =
        client.call(
            ApiKeys.ADD_PARTITIONS_TO_TXN,
            3,
            new AddPartitionsToTxnRequestData().setV3AndBelowTopics(partition()),
            new AddPartitionsToTxnResponseData());
    assertThat(errorOf(added.resultsByTopicV3AndBelow())).isEqualTo(Errors.INVALID_REQUEST);
  }

  private static AddPartitionsToTxnTopicCollection partition() {
    AddPartitionsToTxnTopicCollection topics = new AddPartitionsToTxnTopicCollection();
    topics.add(new AddPartitionsToTxnTopic().setName("t").setPartitions(List.of(1)));
    return topics;
  }

  private static Errors errorOf(AddPartitionsToTxnTopicResultCollection topics) {
    return Errors.forCode(
        topics.iterator().next().resultsByPartition().iterator().next().partitionErrorCode());
  }

  @Test
  void aPartitionThatIsNotPartOfTheTransactionMakesItAbortable() throws Exception {
    assertThat(produce(ID, 0)).isEqualTo(Errors.NONE);
    AddPartitionsToTxnRequestData request = new AddPartitionsToTxnRequestData();
    request
        .transactions()
        .add(
            new AddPartitionsToTxnTransaction()
                .setTransactionalId(ID)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.producerEpoch())
                .setVerifyOnly(true)
                .setTopics(partition()));
    AddPartitionsToTxnResponseData verified =
        client.call(
            ApiKeys.ADD_PARTITIONS_TO_TXN, 4, request, new AddPartitionsToTxnResponseData());
    assertThat(errorOf(verified.resultsByTransaction().iterator().next().topicResults()))
        .isEqualTo(Errors.TRANSACTION_ABORTABLE);
  }

  @Test
  void offsetsNeedAGroup() throws Exception {
    TxnOffsetCommitRequestTopic topic = new TxnOffsetCommitRequestTopic().setName("t");
    topic.partitions().add(new TxnOffsetCommitRequestPartition().setCommittedOffset(1));
    TxnOffsetCommitRequestData request =
        new TxnOffsetCommitRequestData()
            .setTransactionalId(ID)
            .setProducerId(producer.producerId())
            .setProducerEpoch(producer.producerEpoch())
            .setTopics(List.of(topic));
    for (int version : new int[] {3, 5}) {
      TxnOffsetCommitResponseData response =
          client.call(
              ApiKeys.TXN_OFFSET_COMMIT, version, request, new TxnOffsetCommitResponseData());
      assertThat(Errors.forCode(response.topics().getFirst().partitions().getFirst().errorCode()))
          .isEqualTo(Errors.INVALID_GROUP_ID);
    }
  }

  @Test
  void aMarkerNeedsAProducer() throws Exception {
    for (String topic : List.of("t", Topic.GROUP_METADATA_TOPIC_NAME)) {
      WritableTxnMarkerTopic partition =
          new WritableTxnMarkerTopic().setName(topic).setPartitionIndexes(List.of(0));
      WriteTxnMarkersRequestData request =
          new WriteTxnMarkersRequestData()
              .setMarkers(
                  List.of(
                      new WritableTxnMarker()
                          .setProducerEpoch((short) -1)
                          .setTopics(List.of(partition)),
                      new WritableTxnMarker().setProducerId(-1).setTopics(List.of(partition))));
      WriteTxnMarkersResponseData response =
          client.call(ApiKeys.WRITE_TXN_MARKERS, 1, request, new WriteTxnMarkersResponseData());
      assertThat(response.markers())
          .hasSize(2)
          .allSatisfy(marker ->
              assertThat(marker.topics().getFirst().partitions().getFirst().errorCode())
                  .isEqualTo(Errors.INVALID_REQUEST.code()));
    }
  }
}
