package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.common.protocol.KeyedLists;
import io.milena.network.WireClient;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends requests whose topic names have equal hash codes. A hash table that cannot compare its keys
 * takes minutes for each of them, so the client receives no response.
 */
@Tag("extended")
@Timeout(300)
class HashFloodingIT {

  private static final List<String> NAMES = CollidingNames.of(16);

  private static NodeProcess node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = SmallHeapIT.node(directory, "512m");
    node.start();
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  @Test
  void fetch() throws Exception {
    FetchRequestData request = new FetchRequestData();
    for (String name : NAMES) {
      request
          .topics()
          .add(new FetchTopic().setTopic(name).setPartitions(List.of(new FetchPartition())));
    }
    assertEveryTopicIsAnswered(request, 12);
  }

  @Test
  void listOffsets() throws Exception {
    ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(-1);
    for (String name : NAMES) {
      request
          .topics()
          .add(
              new ListOffsetsTopic()
                  .setName(name)
                  .setPartitions(List.of(new ListOffsetsPartition())));
    }
    assertEveryTopicIsAnswered(request, 6);
  }

  @Test
  void addPartitionsToTxn() throws Exception {
    AddPartitionsToTxnRequestData request =
        new AddPartitionsToTxnRequestData().setV3AndBelowTransactionalId("id");
    for (String name : NAMES) {
      KeyedLists.add(
          request.v3AndBelowTopics(),
          new AddPartitionsToTxnTopic().setName(name).setPartitions(List.of(0)));
    }
    assertEveryTopicIsAnswered(request, 3);
  }

  @Test
  void deleteTopics() throws Exception {
    assertEveryTopicIsAnswered(
        new DeleteTopicsRequestData().setTopicNames(NAMES).setTimeoutMs(60_000), 5);
  }

  /** Checks only the size, because Kafka's decoder would take far longer than the node. */
  private static void assertEveryTopicIsAnswered(ApiMessage request, int version) throws Exception {
    try (WireClient client = new WireClient(Integer.parseInt(node.bootstrap().split(":", 2)[1]))) {
      client.send(WireClient.frame(ApiKeys.forId(request.apiKey()), version, 1, request));
      assertThat(client.receive().remaining())
          .isGreaterThan(NAMES.size() * NAMES.getFirst().length());
    }
  }
}
