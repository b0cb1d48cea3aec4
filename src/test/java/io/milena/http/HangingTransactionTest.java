package io.milena.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.node.HangingTransaction;
import io.milena.node.TestNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HangingTransactionTest {

  @TempDir Path data;

  @Test
  void showsTransactionThatBlocksReadCommittedConsumers() throws Exception {
    try (TestNode node = TestNode.start(data, HangingTransaction.SETTINGS)) {
      HangingTransaction.begin(node);
    }
    HangingTransaction.forget(data);
    Map<String, String> settings = new HashMap<>(HangingTransaction.SETTINGS);
    settings.put("milena.http", "127.0.0.1:0");
    try (TestNode node = TestNode.start(data, settings);
        HttpClients http = new HttpClients(node.http())) {
      JsonNode state = Responses.JSON.readTree(http.get("/cluster").body());
      assertThat(state.path("long_transactions_count").asInt()).isEqualTo(1);
      JsonNode transaction = state.path("long_transactions").get(0);
      assertThat(transaction.path("hanging").asBoolean()).isTrue();
      assertThat(transaction.path("since").asText()).isEqualTo("1970-01-01T00:00:00.001Z");
      assertThat(transaction.path("partitions").get(0).asText()).isEqualTo("t-0");
      assertThat(transaction.path("reason").asText())
          .contains("'bin/milena transactions abort t 0 --producer 0'");

      // The transaction still blocks consumers after its only record has been deleted.
      try (Admin admin = node.admin();
          var producer = node.producer(Map.of())) {
        producer.send(new ProducerRecord<>("t", "later")).get();
        admin
            .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(1)))
            .all()
            .get();
      }
      assertThat(
              Responses.JSON
                  .readTree(http.get("/cluster").body())
                  .path("long_transactions_count")
                  .asInt())
          .isEqualTo(1);
    }
  }
}
