package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.network.WireClient;
import io.milena.recorded.ComparableResponse;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that each topic appears once in a response, regardless of its partitions' results and how
 * the request grouped them. Clients keep only the last entry for a topic. A full Fetch response is
 * the exception, because it keeps the order of its request, as in Kafka.
 */
@Timeout(60)
class TopicsOnceTest {

  @TempDir static Path data;
  private static TestNode node;
  private static WireClient client;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(data);
    client = new WireClient(URI.create("kafka://" + node.bootstrap()).getPort());
    try (Admin admin = node.admin()) {
      admin
          .createTopics(List.of(new NewTopic("t", 2, (short) 1), new NewTopic("u", 1, (short) 1)))
          .all()
          .get();
    }
    roundTrip(ApiKeys.FIND_COORDINATOR, 4, "{\"keyType\":0,\"coordinatorKeys\":[\"g\"]}");
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    node.close();
  }

  private static JsonNode roundTrip(ApiKeys api, int version, String request) throws Exception {
    ApiMessage body = ComparableResponse.request(api, version, request);
    client.send(WireClient.frame(api, version, version, body));
    ApiMessage response = api.messageType.newResponse();
    return ComparableResponse.json(client.receive(api, version, version, response), version);
  }

  /**
   * Requests partitions 0, which exists, and 7, which does not, and then partition 1 in a separate
   * topic entry.
   *
   * @param head the request's fields before its topics
   * @param topic the name of the field that holds the topic name
   * @param partition the template of a requested partition, with # for its index
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      nullValues = "-",
      textBlock =
          """
          OFFSET_COMMIT | 9 | "groupId":"g","generationIdOrMemberEpoch":-1,"memberId":"","groupInstanceId":null | name | partitions | {"partitionIndex":#,"committedOffset":1,"committedLeaderEpoch":-1,"committedMetadata":""}
          OFFSET_DELETE | 0 | "groupId":"g" | name | partitions | {"partitionIndex":#}
          OFFSET_FOR_LEADER_EPOCH | 4 | "replicaId":-1 | topic | partitions | {"partition":#,"currentLeaderEpoch":-1,"leaderEpoch":0}
          OFFSET_FETCH | 7 | "groupId":"g","requireStable":false | name | partitionIndexes | #
          LIST_OFFSETS | 9 | "replicaId":-1,"isolationLevel":0 | name | partitions | {"partitionIndex":#,"currentLeaderEpoch":-1,"timestamp":-1}
          DELETE_RECORDS | 2 | "timeoutMs":5000 | name | partitions | {"partitionIndex":#,"offset":0}
          DESCRIBE_PRODUCERS | 0 | - | name | partitionIndexes | #
          ALTER_PARTITION_REASSIGNMENTS | 0 | "timeoutMs":5000 | name | partitions | {"partitionIndex":#,"replicas":null}
          PRODUCE | 12 | "transactionalId":null,"acks":-1,"timeoutMs":5000 | name | partitionData | {"index":#,"records":null}
          """)
  void eachTopicAppearsOnceInResponse(
      ApiKeys api, int version, String head, String topic, String partitions, String partition)
      throws Exception {
    String named = "{\"%s\":\"%s\",\"%s\":[%s]}";
    String requested =
        String.join(
            ",",
            named.formatted(
                topic,
                "t",
                partitions,
                partition.replace("#", "0") + "," + partition.replace("#", "7")),
            named.formatted(topic, "u", partitions, partition.replace("#", "0")),
            named.formatted(topic, "t", partitions, partition.replace("#", "1")));
    String topics = api == ApiKeys.PRODUCE ? "topicData" : "topics";
    String fields = head == null ? "" : head + ",";
    JsonNode response =
        roundTrip(api, version, "{%s\"%s\":[%s]}".formatted(fields, topics, requested));
    assertThat(topicsOf(response)).as("%s", response).containsExactlyInAnyOrder("t:0,1,7", "u:0");
  }

  /** Returns NAME:PARTITIONS for each topic entry in the response. */
  private static List<String> topicsOf(JsonNode response) {
    List<String> found = new ArrayList<>();
    for (JsonNode list : response) {
      for (JsonNode topic : list) {
        List<Integer> partitions = new ArrayList<>();
        for (JsonNode field : topic) {
          for (JsonNode partition : field) {
            int index = partition.path("index").asInt(partition.path("partition").asInt());
            partitions.add(partition.path("partitionIndex").asInt(index));
          }
        }
        String name = topic.path("name").asText(topic.path("topic").asText());
        partitions.sort(null);
        found.add(name + ":" + partitions.toString().replaceAll("[\\[\\] ]", ""));
      }
    }
    return found;
  }
}
