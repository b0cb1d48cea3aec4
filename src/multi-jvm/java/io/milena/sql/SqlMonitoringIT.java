package io.milena.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.testing.process.NodeProcess;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a node shows about persistent queries, across a restart of their server. */
@Tag("sql")
@Timeout(600)
@ExtendWith(ServerLogCheck.class)
class SqlMonitoringIT {
  private static final String LABELS = "{query=\"CSAS_COPY_1\",service=\"default\"";

  @Test
  void metricsAndCheckShowRejectedRecordsPausedQueriesAndAStoppedServer(@TempDir Path directory)
      throws Exception {
    try (NodeProcess node =
            NodeProcesses.start(directory.resolve("node"), "milena.http=127.0.0.1:0");
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      server.start();
      server
          .client()
          .execute(
              """
              CREATE STREAM s (v INT) WITH (KAFKA_TOPIC = 's', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
              CREATE STREAM copy AS SELECT * FROM s\
              """);
      server.produce("s", null, "{\"v\":1.5}");
      awaitMetrics(
          server,
          "milena_sql_query_skipped_records_total" + LABELS + "} 1.0",
          LABELS + ",state=\"running\"} 1.0");
      awaitClients(server, "s", "milena-sql-CSAS_COPY_1-S_0-0");
      server.client().execute("PAUSE ALL");
      server.command(0, "sql stop");

      awaitMetrics(
          server,
          "milena_sql_servers{service=\"default\"} 0.0",
          LABELS + ",state=\"stopped\"} 1.0");
      assertThat(server.command(1, "check")).contains("No SQL server runs 1 persistent query");

      try (KafkaProducer<String, String> producer = server.producer()) {
        producer
            .send(new ProducerRecord<>("s", 0, System.currentTimeMillis() - 3_600_000, null, "{}"))
            .get();
      }
      server.start();

      awaitMetrics(
          server,
          "milena_sql_query_skipped_records_total" + LABELS + "} 1.0",
          "milena_sql_query_lag_seconds" + LABELS + "} 3",
          LABELS + ",state=\"paused\"} 1.0");
      assertThat(server.query("COPY").path("delayMs").asLong()).isBetween(3_600_000L, 4_200_000L);
      assertThat(server.command(1, "check"))
          .contains("Query CSAS_COPY_1 is paused", "Query CSAS_COPY_1 has rejected records");
    }
  }

  private static void awaitClients(SqlServerProcess server, String topic, String clientId) {
    Await.await("the clients of " + topic)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(
                    URI.create(server.nodeUrl() + "/live/topics/" + topic + "?follow=false")
                        .toURL()
                        .openStream())
                .asString(UTF_8)
                .contains(clientId)
                .doesNotContain("consumer-null"));
  }

  private static void awaitMetrics(SqlServerProcess server, String... texts) {
    Await.await("the metrics")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          try (InputStream metrics =
              URI.create(server.nodeUrl() + "/metrics").toURL().openStream()) {
            assertThat(
                    new String(metrics.readAllBytes(), UTF_8)
                        .lines()
                        .filter(line -> line.startsWith("milena_sql"))
                        .collect(joining("\n")))
                .contains(texts);
          }
        });
  }
}
