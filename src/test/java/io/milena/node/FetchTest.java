package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.network.WireClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests Fetch responses, mainly byte limits and fetch sessions (KIP-227). Each partition of the
 * topic has {@link #BATCHES} batches of one record. The maximum wait exceeds the client's timeout,
 * so a request that is wrongly delayed fails the test.
 */
@Timeout(120)
class FetchTest {

  private static final String TOPIC = "fetched";
  private static final int PARTITIONS = 3;
  private static final int BATCHES = 4;
  private static final int BATCH_BYTES_MIN = 1_000;
  private static final int MAX_WAIT_MS = 60_000;
  private static final int VERSION = 12;
  private static final int VERSION_WITH_TOPIC_IDS = 13;

  private static final int INITIAL_EPOCH = 0;
  private static final int FINAL_EPOCH = -1;

  @TempDir static Path data;
  private static TestNode node;
  private static Uuid topicId = Uuid.ZERO_UUID;
  private static WireClient client;
  private static int correlationId;

  private final FetchRequestData request =
      new FetchRequestData()
          .setMaxWaitMs(MAX_WAIT_MS)
          .setMinBytes(1)
          .setMaxBytes(1 << 20)
          .setSessionEpoch(FINAL_EPOCH);

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(data);
    client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort());
    try (Admin admin = node.admin();
        KafkaProducer<byte[], byte[]> producer = node.bytesProducer(Map.of("batch.size", "0"))) {
      var created = admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1)));
      topicId = created.topicId(TOPIC).get();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        for (int batch = 0; batch < BATCHES; batch++) {
          producer.send(new ProducerRecord<>(TOPIC, partition, null, new byte[BATCH_BYTES_MIN]));
        }
      }
    }
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    node.close();
  }

  private static FetchResponseData roundTrip(int version, FetchRequestData request)
      throws Exception {
    int id = ++correlationId;
    client.send(WireClient.frame(ApiKeys.FETCH, version, id, request));
    return client.receive(ApiKeys.FETCH, version, id, new FetchResponseData());
  }

  private static FetchPartition partition(int index, long offset) {
    return new FetchPartition()
        .setPartition(index)
        .setFetchOffset(offset)
        .setPartitionMaxBytes(1 << 20);
  }

  private static List<FetchTopic> topic(FetchPartition... partitions) {
    return List.of(new FetchTopic().setTopic(TOPIC).setPartitions(List.of(partitions)));
  }

  private static List<PartitionData> partitions(FetchResponseData response) {
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    return response.responses().stream().flatMap(topic -> topic.partitions().stream()).toList();
  }

  private static int batches(PartitionData partition) {
    int count = 0;
    for (var batch : ((MemoryRecords) partition.records()).batches()) {
      batch.ensureValid();
      count++;
    }
    return count;
  }

  /**
   * A closing consumer ends its sessions with a request that has no partitions, and waits for the
   * response.
   */
  @Test
  void emptyFetchCompletesImmediately() throws Exception {
    assertThat(partitions(roundTrip(VERSION, request))).isEmpty();
  }

  @Test
  void onlyFirstBatchMayExceedMaxBytes() throws Exception {
    request.setMaxBytes(1).setTopics(topic(partition(0, 0), partition(1, 0)));
    List<PartitionData> response = partitions(roundTrip(VERSION, request));
    assertThat(response).hasSize(2);
    assertThat(batches(response.get(0))).isOne();
    assertThat(response.get(1).records().sizeInBytes()).isZero();
  }

  /** The Java consumer throws an exception if a partition has bytes, but no complete batch. */
  @Test
  void laterPartitionIsEmptyIfItsFirstBatchExceedsEitherLimit() throws Exception {
    int half = BATCH_BYTES_MIN / 2;
    request
        .setMaxBytes(BATCH_BYTES_MIN + half + half / 2)
        .setTopics(
            topic(
                partition(0, BATCHES - 1),
                partition(1, 0).setPartitionMaxBytes(half),
                partition(2, 0)));

    List<PartitionData> response = partitions(roundTrip(VERSION, request));

    assertThat(batches(response.getFirst())).isOne();
    assertThat(response.subList(1, 3)).allMatch(each -> each.records().sizeInBytes() == 0);
  }

  @Test
  void minBytesIsCappedByMaxBytes() throws Exception {
    request
        .setMinBytes(100 * BATCHES * BATCH_BYTES_MIN)
        .setMaxBytes(BATCHES * BATCH_BYTES_MIN)
        .setTopics(topic(partition(0, 0)));
    assertThat(batches(partitions(roundTrip(VERSION, request)).getFirst())).isPositive();
  }

  @Test
  void allPartitionsCountTowardsMinBytes() throws Exception {
    request
        .setMinBytes((BATCHES + 1) * BATCH_BYTES_MIN)
        .setTopics(topic(partition(0, 0), partition(1, 0)));
    assertThat(partitions(roundTrip(VERSION, request)))
        .hasSize(2)
        .allMatch(it -> batches(it) == BATCHES);
  }

  /** The diverging epoch (KIP-595) takes precedence over OFFSET_OUT_OF_RANGE. */
  @Test
  void returnsDivergingEpochForOffsetPastEndOfEpoch() throws Exception {
    FetchPartition ahead = partition(0, BATCHES + 10);
    request.setTopics(topic(ahead));
    PartitionData rejected = partitions(roundTrip(VERSION, request)).getFirst();
    assertThat(Errors.forCode(rejected.errorCode())).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
    int epoch = leaderEpoch();
    ahead.setLastFetchedEpoch(epoch);
    PartitionData diverging = partitions(roundTrip(VERSION, request)).getFirst();
    assertThat(Errors.forCode(diverging.errorCode())).isEqualTo(Errors.NONE);
    assertThat(diverging.divergingEpoch().epoch()).isEqualTo(epoch);
    assertThat(diverging.divergingEpoch().endOffset()).isEqualTo(BATCHES);
  }

  private int leaderEpoch() throws Exception {
    FetchRequestData first = request.duplicate().setTopics(topic(partition(0, 0)));
    var records = (MemoryRecords) partitions(roundTrip(VERSION, first)).getFirst().records();
    return records.batches().iterator().next().partitionLeaderEpoch();
  }

  @Test
  void incrementalFetchReturnsOnlyChangedPartitions() throws Exception {
    request.setTopics(topic(partition(0, 0), partition(1, BATCHES), partition(2, BATCHES)));
    FetchResponseData first = roundTrip(VERSION, request.setSessionEpoch(INITIAL_EPOCH));
    assertThat(partitions(first)).as("the first response has all partitions").hasSize(3);
    assertThat(first.sessionId()).isPositive();

    request.setSessionId(first.sessionId()).setSessionEpoch(1).setTopics(List.of());
    assertThat(partitions(roundTrip(VERSION, request)))
        .as("a partition whose fetch offset did not advance is returned again")
        .extracting(PartitionData::partitionIndex)
        .containsExactly(0);

    request.setSessionEpoch(2).setTopics(topic(partition(0, BATCHES), partition(1, BATCHES - 1)));
    assertThat(partitions(roundTrip(VERSION, request)))
        .extracting(PartitionData::partitionIndex)
        .containsExactly(1);

    request.setTopics(List.of());
    assertThat(Errors.forCode(roundTrip(VERSION, request).errorCode()))
        .as("the same epoch again")
        .isEqualTo(Errors.INVALID_FETCH_SESSION_EPOCH);
    assertThat(
            Errors.forCode(
                roundTrip(VERSION_WITH_TOPIC_IDS, request.setSessionEpoch(3)).errorCode()))
        .isEqualTo(Errors.FETCH_SESSION_TOPIC_ID_ERROR);
  }

  /** This matches Kafka. A client with an empty session would otherwise wait in vain. */
  @Test
  void aSessionEndsWithItsLastPartition() throws Exception {
    request.setTopics(
        List.of(new FetchTopic().setTopicId(topicId).setPartitions(List.of(partition(0, 0)))));
    FetchResponseData first =
        roundTrip(VERSION_WITH_TOPIC_IDS, request.setSessionEpoch(INITIAL_EPOCH));
    request
        .setSessionId(first.sessionId())
        .setSessionEpoch(1)
        .setTopics(List.of())
        .setForgottenTopicsData(
            List.of(new ForgottenTopic().setTopicId(topicId).setPartitions(List.of(0))));
    FetchResponseData last = roundTrip(VERSION_WITH_TOPIC_IDS, request);
    assertThat(partitions(last)).isEmpty();
    assertThat(last.sessionId()).isZero();
    request.setSessionEpoch(2).setForgottenTopicsData(List.of());
    assertThat(Errors.forCode(roundTrip(VERSION_WITH_TOPIC_IDS, request).errorCode()))
        .isEqualTo(Errors.FETCH_SESSION_ID_NOT_FOUND);
  }
}
