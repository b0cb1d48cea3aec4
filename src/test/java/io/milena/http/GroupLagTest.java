package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console's views, the REST API, the metrics and the CLI agree on a group's lag. */
@Timeout(120)
class GroupLagTest {

  private static final String PARTIAL = "team/app 100%";
  private static final String PARTIAL_ENCODED = "team%2Fapp%20100%25";

  @TempDir static Path directory;
  private static TestNode node;
  private static HttpClients http;
  private static KafkaConsumer<String, String> member;
  private static String groups;

  /** Partitions 0 and 1 of "orders" hold three records each, and partition 2 is empty. */
  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory,
            Map.of("milena.http", "127.0.0.1:0", "transaction.state.log.num.partitions", "1"));
    http = new HttpClients(node.http());
    groups = "/v3/clusters/" + get("/session").path("cluster_id").asText() + "/consumer-groups/";
    try (Admin admin = node.admin();
        var plain = node.producer(Map.of());
        var transactional = node.producer(Map.of("transactional.id", "t"))) {
      admin
          .createTopics(
              List.of(new NewTopic("orders", 3, (short) 1), new NewTopic("paid", 1, (short) 1)))
          .all()
          .get();
      for (int i = 0; i < 6; i++) {
        plain.send(new ProducerRecord<>("orders", i % 2, null, "v")).get();
      }
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("paid", "v")).get();
      transactional.commitTransaction();
      Await.until(
          () -> get("/records?topic=paid").path("searched").asInt() == 2, "the marker is written");
      for (int offset : List.of(0, 1, 100)) {
        admin
            .alterConsumerGroupOffsets(
                "at-" + offset,
                Map.of(new TopicPartition("paid", 0), new OffsetAndMetadata(offset)))
            .all()
            .get();
      }
    }
    member =
        node.consumer(
            Map.of("group.id", PARTIAL, "client.id", "a/b?c", "enable.auto.commit", "false"));
    member.subscribe(List.of("orders"));
    while (member.assignment().isEmpty()) {
      member.poll(Duration.ofMillis(50));
    }
    member.commitSync(Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(3)));
  }

  @AfterAll
  static void stop() {
    member.close();
    http.close();
    node.close();
  }

  private static JsonNode get(String path) throws Exception {
    var response = http.get(path);
    assertThat(response.statusCode()).as(path).isEqualTo(200);
    return Responses.JSON.readTree(response.body());
  }

  private static String describe(String group) {
    return Commands.run(0, "groups", "describe", group, "--bootstrap", node.bootstrap());
  }

  @Test
  void theTimeLagIsThatOfTheFirstUnreadRecordOfABatch() throws Exception {
    try (Admin admin = node.admin();
        var producer = node.producer(Map.of("linger.ms", "60000", "compression.type", "gzip"))) {
      TestNode.createTopics(admin, List.of(node), List.of(new NewTopic("spread", 1, (short) 1)));
      for (int i = 0; i < 30; i++) {
        var _ = producer.send(new ProducerRecord<>("spread", 0, 60_000L * i, "k", "v"));
      }
      producer.flush();
      admin
          .alterConsumerGroupOffsets(
              "within", Map.of(new TopicPartition("spread", 0), new OffsetAndMetadata(4)))
          .all()
          .get();
      Await.until(
          () ->
              get("/live/groups/within?follow=false").findValues("oldest_ms").stream()
                  .anyMatch(each -> each.asLong() == 4 * 60_000),
          "the timestamp of offset 4 is shown");
      admin.deleteConsumerGroups(List.of("within")).all().get();
    }
  }

  @Test
  void aNonEmptyPartitionWithoutACommitHasUnknownLag() throws Exception {
    JsonNode view = get("/live/groups/" + PARTIAL_ENCODED + "?follow=false");
    assertThat(view.path("group").toString())
        .contains("\"lag\":null,\"known_lag\":0,\"unknown_lag_partitions\":1");
    assertThat(view.path("partitions").findValuesAsText("lag")).containsExactly("0", "null", "0");
    assertThat(get("/live/findings?follow=false").toString())
        .contains("has no committed offset in orders-1", "up to 3 records");

    assertThat(get(groups + PARTIAL_ENCODED + "/lags").findValuesAsText("lag"))
        .containsExactly("0", "null", "0");
    assertThat(get(groups + PARTIAL_ENCODED + "/lag-summary").toString())
        .contains("\"max_lag_partition_id\":1,\"max_lag\":null,\"total_lag\":null");

    assertThat(describe(PARTIAL)).contains("lag unknown in 1 partition");

    String unknown = "milena_group_lag_unknown_partitions{group=\"" + PARTIAL + "\"} 1";
    Await.until(() -> http.get("/metrics").body().contains(unknown), "the metric is there");
    assertThat(http.get("/metrics").body())
        .doesNotContain("milena_group_lag_records{group=\"" + PARTIAL + "\",partition=\"1\"");
  }

  @Test
  void aTrailingTransactionMarkerIsNotLag() throws Exception {
    for (Map.Entry<String, Integer> group : Map.of("at-0", 2, "at-1", 0).entrySet()) {
      String name = group.getKey();
      int lag = group.getValue();
      assertThat(get("/live/groups/" + name + "?follow=false").findValuesAsText("lag"))
          .containsOnly(Integer.toString(lag));
      assertThat(get(groups + name + "/lag-summary").path("total_lag").asInt(-1)).isEqualTo(lag);
      assertThat(describe(name)).contains(", lag " + lag + "\n");
      String metric =
          "milena_group_lag_records{group=\"%s\",partition=\"0\",topic=\"paid\"} %d"
              .formatted(name, lag);
      Await.until(() -> http.get("/metrics").body().contains(metric), metric);
    }
  }

  @Test
  void anOffsetBeyondTheLogEndHasUnknownLag() throws Exception {
    assertThat(get("/live/groups/at-100?follow=false").findValuesAsText("lag"))
        .containsOnly("null");
    assertThat(get(groups + "at-100/lag-summary").path("total_lag").isNull()).isTrue();
    assertThat(describe("at-100")).contains("lag unknown in 1 partition");
    String metric = "milena_group_lag_unknown_partitions{group=\"at-100\"} 1";
    Await.until(() -> http.get("/metrics").body().contains(metric), metric);
  }

  @Test
  void recordsThatWereDeletedBeforeTheirConsumptionAreCounted() throws Exception {
    TopicPartition partition = new TopicPartition("expired", 0);
    try (Admin admin = node.admin();
        var producer = node.producer(Map.of())) {
      for (int i = 0; i < 5; i++) {
        producer.send(new ProducerRecord<>("expired", 0, null, "v")).get();
      }
      admin
          .alterConsumerGroupOffsets("late", Map.of(partition, new OffsetAndMetadata(2)))
          .all()
          .get();
      admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(5))).all().get();
    }
    String metric = "milena_group_missed_records{group=\"late\"} 3";
    Await.until(() -> http.get("/metrics").body().contains(metric), metric);
  }

  @Test
  void linksEncodeGroupAndMemberNames() throws Exception {
    for (String resource : List.of("", "/consumers", "/lags", "/lag-summary")) {
      JsonNode response = get(groups + PARTIAL_ENCODED + resource);
      for (String field : List.of("self", "related")) {
        for (String link : response.findValuesAsText(field)) {
          var _ = get(link.substring(node.http().length()));
        }
      }
    }
  }
}
