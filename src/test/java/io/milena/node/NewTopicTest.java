package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicCollection;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequestCollection;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopicCollection;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceDataCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that every partition API serves a topic immediately after CreateTopics responds. Some
 * clients would pass an error at this point on to the application.
 */
@Timeout(60)
class NewTopicTest {

  private static final int TOPICS = 5;

  @TempDir Path data;
  private int correlationId;

  @Test
  void everyApiServesATopicThatWasJustCreated() throws Exception {
    try (TestNode node = TestNode.start(data);
        WireClient client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort())) {
      for (int i = 0; i < TOPICS; i++) {
        for (ApiKeys api :
            List.of(
                ApiKeys.LIST_OFFSETS,
                ApiKeys.FETCH,
                ApiKeys.PRODUCE,
                ApiKeys.DELETE_RECORDS,
                ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                ApiKeys.DESCRIBE_PRODUCERS)) {
          String topic = api.name() + i;
          Uuid id = create(client, topic);
          short version = api.latestVersion(false);
          assertThat(roundTrip(client, api, version, request(api, topic, id)).toString())
              .as("%s of %s", api, topic)
              .contains("errorCode=0")
              .doesNotContainPattern("errorCode=[^0]");
        }
      }
    }
  }

  private ApiMessage roundTrip(WireClient client, ApiKeys api, int version, ApiMessage request)
      throws Exception {
    int id = ++correlationId;
    client.send(WireClient.frame(api, version, id, request));
    return client.receive(api, version, id, api.messageType.newResponse());
  }

  private Uuid create(WireClient client, String topic) throws Exception {
    CreatableTopicCollection topics = new CreatableTopicCollection();
    topics.add(
        new CreatableTopic().setName(topic).setNumPartitions(1).setReplicationFactor((short) 1));
    CreateTopicsResponseData created =
        (CreateTopicsResponseData)
            roundTrip(
                client, ApiKeys.CREATE_TOPICS, 7, new CreateTopicsRequestData().setTopics(topics));
    return created.topics().find(topic).topicId();
  }

  private static ApiMessage request(ApiKeys api, String topic, Uuid id) {
    return switch (api) {
      case LIST_OFFSETS ->
          new ListOffsetsRequestData()
              .setTopics(
                  List.of(
                      new ListOffsetsTopic()
                          .setName(topic)
                          .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(-1)))));
      case FETCH ->
          new FetchRequestData()
              .setMaxWaitMs(0)
              .setSessionEpoch(-1)
              .setTopics(
                  List.of(
                      new FetchTopic()
                          .setTopicId(id)
                          .setPartitions(
                              List.of(new FetchPartition().setPartitionMaxBytes(1_000)))));
      case PRODUCE -> {
        TopicProduceDataCollection topics = new TopicProduceDataCollection();
        topics.add(
            new TopicProduceData()
                .setTopicId(id)
                .setPartitionData(
                    List.of(new PartitionProduceData().setRecords(EveryVersionTest.batch(1)))));
        yield new ProduceRequestData().setAcks((short) -1).setTimeoutMs(5_000).setTopicData(topics);
      }
      case DELETE_RECORDS ->
          new DeleteRecordsRequestData()
              .setTimeoutMs(5_000)
              .setTopics(
                  List.of(
                      new DeleteRecordsTopic()
                          .setName(topic)
                          .setPartitions(List.of(new DeleteRecordsPartition().setOffset(0)))));
      case OFFSET_FOR_LEADER_EPOCH -> {
        OffsetForLeaderTopicCollection topics = new OffsetForLeaderTopicCollection();
        topics.add(
            new OffsetForLeaderTopic()
                .setTopic(topic)
                .setPartitions(List.of(new OffsetForLeaderPartition().setLeaderEpoch(0))));
        yield new OffsetForLeaderEpochRequestData().setTopics(topics);
      }
      case DESCRIBE_PRODUCERS -> {
        TopicRequestCollection topics = new TopicRequestCollection();
        topics.add(new TopicRequest().setName(topic).setPartitionIndexes(List.of(0)));
        yield new DescribeProducersRequestData().setTopics(topics);
      }
      default -> throw new IllegalArgumentException(api.name());
    };
  }
}
