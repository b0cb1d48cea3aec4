package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests single-request transactions, of which {@code read_committed} consumers see everything or
 * nothing.
 */
@Timeout(120)
class TransactionsByHttpTest {

  private static final TopicPartition SOURCE = new TopicPartition("source", 0);

  @TempDir static Path data;
  private static TestNode node;
  private static HttpClients http;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            data, Map.of("milena.http", "127.0.0.1:0", "auto.create.topics.enable", "false"));
    http = new HttpClients(node.http());
    admin = node.admin();
    admin
        .createTopics(
            List.of(
                new NewTopic("source", 1, (short) 1),
                new NewTopic("a", 2, (short) 1),
                new NewTopic("b", 1, (short) 1),
                new NewTopic("c", 1, (short) 1),
                new NewTopic("d", 1, (short) 1),
                new NewTopic("small", 1, (short) 1).configs(Map.of("max.message.bytes", "1000")),
                new NewTopic("keyed", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"))))
        .all()
        .get(60, TimeUnit.SECONDS);
  }

  @AfterAll
  static void stop() {
    admin.close();
    http.close();
    node.close();
  }

  private static HttpResponse<String> post(String body) throws Exception {
    return http.send("POST", "/transactions", "application/json", body);
  }

  /** Waits until the partition has no open transaction, and returns its committed records. */
  private static List<String> committed(String topic, int number) throws Exception {
    TopicPartition partition = new TopicPartition(topic, number);
    long end = end(partition, IsolationLevel.READ_UNCOMMITTED);
    Await.until(
        () -> end(partition, IsolationLevel.READ_COMMITTED) >= end, "every transaction has ended");
    List<String> values = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        node.consumer(Map.of("isolation.level", "read_committed"))) {
      consumer.assign(List.of(partition));
      while (consumer.position(partition) < end) {
        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
      }
    }
    return values;
  }

  private static long end(TopicPartition partition, IsolationLevel isolation) throws Exception {
    return admin
        .listOffsets(Map.of(partition, OffsetSpec.latest()), new ListOffsetsOptions(isolation))
        .partitionResult(partition)
        .get(60, TimeUnit.SECONDS)
        .offset();
  }

  private static long groupOffset(String group) throws Exception {
    var offset =
        admin
            .listConsumerGroupOffsets(group)
            .partitionsToOffsetAndMetadata()
            .get(60, TimeUnit.SECONDS)
            .get(SOURCE);
    return offset == null ? -1 : offset.offset();
  }

  @Test
  void recordsOfSeveralTopicsAndOffsetsAreCommittedTogether() throws Exception {
    HttpResponse<String> response =
        post(
            """
            {"records": [
              {"topic": "a", "partition": 1, "value": {"n": 1}},
              {"topic": "d", "key": "k", "value": "text", "timestamp": 5},
              {"topic": "a", "partition": 1, "value": "second"}],
             "group": "together", "position": "source:0=16"}
            """);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    JsonNode records = Responses.JSON.readTree(response.body()).path("records");
    assertThat(records.findValuesAsText("topic")).containsExactly("a", "d", "a");
    assertThat(records.findValuesAsText("partition")).containsExactly("1", "0", "1");
    assertThat(records.findValuesAsText("offset")).containsExactly("0", "0", "1");
    assertThat(records.get(1).path("timestamp").asLong()).isEqualTo(5);
    assertThat(committed("a", 1)).containsExactly("{\"n\": 1}", "second");
    assertThat(committed("d", 0)).containsExactly("text");
    assertThat(groupOffset("together")).isEqualTo(16);
  }

  /** Each invalid record follows a valid record and is sent with a valid offset. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "413 | {\"topic\": \"small\", \"value\": \"%s\"}   | records[1] to topic small: ",
        "400 | {\"topic\": \"keyed\", \"value\": \"no key\"} | records[1] to topic keyed: ",
        "404 | {\"topic\": \"a\", \"partition\": 2}        | records[1] to topic a: Partition not",
        "404 | {\"topic\": \"none\"}                       | Topic not found: none",
        "400 | {\"topic\": \"__consumer_offsets\"}         | records[1] to topic __consumer_offsets"
      })
  void oneRejectedRecordPreventsAllWrites(int status, String record, String reason)
      throws Exception {
    HttpResponse<String> response =
        post(
            "{\"records\": [{\"topic\": \"a\", \"partition\": 0, \"value\": \"lost\"}, %s],"
                    .formatted(record.formatted("x".repeat(2_000)))
                + "\"group\": \"rejected\", \"position\": \"source:0=1\"}");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.body()).contains(reason);
    assertThat(committed("a", 0)).doesNotContain("lost");
    assertThat(groupOffset("rejected")).isEqualTo(-1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "source:0=1 | , \"member\": \"unknown\", \"generation\": 1 | offset of source-0 for group"
            + " x",
        "source:1=1 | | no partition source-1",
        "source@xxxx:0=1 | | no partition source-0",
        "source | | is not a valid position"
      })
  void rejectedOffsetsPreventAllWrites(String position, String member, String reason)
      throws Exception {
    HttpResponse<String> response =
        post(
            """
            {"records": [{"topic": "a", "partition": 0, "value": "lost"}],
             "group": "x", "position": "%s"%s}
            """
                .formatted(position, member == null ? "" : member));
    assertThat(response.statusCode()).as(response.body()).isIn(400, 404);
    assertThat(response.body()).contains(reason);
    assertThat(committed("a", 0)).doesNotContain("lost");
    assertThat(groupOffset("x")).isEqualTo(-1);
  }

  /** The records exceed both the batch size and the topic's maximum message size. */
  @Test
  void manyRecordsOfAPartitionAreCommittedInOrder() throws Exception {
    List<String> large = new ArrayList<>();
    List<String> small = new ArrayList<>();
    StringBuilder records = new StringBuilder();
    for (int i = 0; i < 10; i++) {
      large.add(i + "x".repeat(200_000));
      small.add(i + "y".repeat(300));
      records
          .append(i == 0 ? "" : ",")
          .append("{\"topic\":\"c\",\"value\":\"%s\"},".formatted(large.getLast()))
          .append("{\"topic\":\"small\",\"value\":\"%s\"}".formatted(small.getLast()));
    }
    HttpResponse<String> response = post("{\"records\":[" + records + "]}");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    assertThat(committed("c", 0)).isEqualTo(large);
    assertThat(committed("small", 0)).isEqualTo(small);
  }

  private static Set<String> transactionalIds() throws Exception {
    return admin.listTransactions().all().get(60, TimeUnit.SECONDS).stream()
        .map(TransactionListing::transactionalId)
        .collect(Collectors.toSet());
  }

  @Test
  void sequentialTransactionsShareTransactionalId() throws Exception {
    String one = "{\"records\": [{\"topic\": \"b\", \"value\": \"again\"}]}";
    assertThat(post(one).statusCode()).isEqualTo(200);
    Set<String> before = transactionalIds();
    for (int i = 0; i < 20; i++) {
      assertThat(post(one).statusCode()).isEqualTo(200);
    }
    assertThat(transactionalIds()).isEqualTo(before).allMatch(id -> id.startsWith("milena-http-"));
  }

  @Test
  void fencedProducerIsReinitialized() throws Exception {
    String one = "{\"records\": [{\"topic\": \"b\", \"value\": \"%s\"}]}";
    assertThat(post(one.formatted("before")).statusCode()).isEqualTo(200);
    admin.fenceProducers(transactionalIds()).all().get(60, TimeUnit.SECONDS);
    HttpResponse<String> fenced = post(one.formatted("fenced"));
    assertThat(fenced.statusCode()).as(fenced.body()).isEqualTo(503);
    assertThat(fenced.body()).contains("nothing was written").contains("send it again");
    Await.until(
        () -> post(one.formatted("after")).statusCode() == 200, "a producer that may write");
    assertThat(committed("b", 0)).contains("before", "after").doesNotContain("fenced");
  }
}
