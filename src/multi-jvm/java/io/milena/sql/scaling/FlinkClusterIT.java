package io.milena.sql.scaling;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.sql.client.SqlClient;
import io.milena.sql.scaling.Shop.Result;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a user's queries on a real Flink cluster, and kills each process under load. */
@Tag("sql")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class FlinkClusterIT {

  private static final Result[] ON_CLUSTER = {Result.TOTALS, Result.ENRICHED, Result.SECONDS};

  @Test
  void resultsEqualThoseOfPostgresAfterKillsMovesAndRescales(@TempDir Path directory)
      throws Exception {
    // The jobs outlive their first tokens.
    try (SecuredNode node =
            new SecuredNode(
                directory,
                "delegation.token.expiry.time.ms=120000",
                "connections.max.reauth.ms=30000");
        FlinkProcesses flink = new FlinkProcesses(directory.resolve("flink"))) {
      Process jobManager = flink.startJobManager("Adaptive");
      List<Process> taskManagers = List.of(flink.startTaskManager(), flink.startTaskManager());
      SqlServerProcess server = node.server("sql");
      server.expectErrors(""); // Flink and the clients log the faults that this test causes.
      String[] options = {
        node.login(),
        "-o",
        "checkpoints.url=file:" + directory.resolve("shared"),
        "-o",
        "flink.url=" + flink.url(),
        "-o",
        "commit.interval.ms=1000"
      };
      server.start(options);
      flink.awaitTaskManagers(2);
      try (Admin admin = server.admin()) {
        SqlClient ana = server.createUser(admin, "ana");
        try (Shop shop = new Shop(server, ana)) {
          ana.execute(
              "SET 'engine' = 'embedded'; CREATE %s; CREATE %s"
                  .formatted(Result.TOTALS.definition(), Result.TIERS.definition()));
          ana.execute("CREATE " + Result.ENRICHED.definition());
          server.client().execute("CREATE " + Result.SECONDS.definition());
          shop.awaitProgress(Result.TOTALS);
          assertThat(alter(server, "engine", "cluster"))
              .contains("engine 'cluster' and the parallelism 2");
          shop.awaitProgress(ON_CLUSTER);
          assertThat(server.query(Result.ENRICHED.sink()).path("engine").asText())
              .isEqualTo("cluster");

          for (Process taskManager : taskManagers) {
            NodeProcess.kill(taskManager);
            flink.startTaskManager();
            shop.awaitProgress(ON_CLUSTER);
          }

          server.kill();
          shop.awaitProgress(Result.TOTALS); // Only a join with a query's table needs the server.
          server.start(options);
          ana =
              SqlClient.of(
                  server.directory().readEndpoint().url(), "ana", SqlServerProcess.password("ana"));
          Await.await("the new server has replaced the jobs")
              .atMost(Duration.ofMinutes(3))
              .pollInterval(Duration.ofSeconds(1))
              .until(() ->
                  server.client().execute("SHOW QUERIES").findValuesAsText("engine").size() == 4);
          shop.awaitProgress(ON_CLUSTER);
          assertThat(flink.get("/overview").path("jobs-running").asInt()).isEqualTo(3);

          NodeProcess.kill(jobManager);
          flink.startJobManager("Default");
          flink.awaitTaskManagers(2);
          shop.awaitProgress(ON_CLUSTER);

          assertThat(alter(server, "parallelism", "3")).contains("parallelism 3");
          shop.awaitProgress(Result.TOTALS);

          assertThat(alter(server, "engine", "embedded")).contains("engine 'embedded'");
          shop.awaitProgress(Result.TOTALS);

          ana.execute(
              "CREATE " + Result.LARGE.definition().replaceFirst("WHERE .* GROUP", "GROUP"));
          shop.awaitProgress(Result.LARGE);
          ana.execute("CREATE OR REPLACE " + Result.LARGE.definition());
          shop.verify(directory, Result.values());
        }
        String visible = flink.everythingVisible();
        assertThat(visible).contains("sasl.jaas.config");
        assertThat(node.secrets(admin)).hasSizeGreaterThan(1).noneMatch(visible::contains);
      }
    }
  }

  @Test
  void streamIsRebuiltAndBackedUpWithoutLeavingThreads(@TempDir Path directory) throws Exception {
    String sum =
        "CREATE OR REPLACE STREAM sums AS SELECT k, SUM(v) OVER (PARTITION BY k ORDER BY ROWTIME"
            + " ROWS %d PRECEDING GRACE PERIOD 0 SECONDS) AS s FROM numbers";
    try (NodeProcess node =
            NodeProcesses.start(
                directory.resolve("node"), "transaction.state.log.num.partitions=1");
        FlinkProcesses flink = new FlinkProcesses(directory.resolve("flink"));
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      flink.startJobManager("Default");
      Process taskManager = flink.startTaskManager();
      server.start(
          "-o",
          "checkpoints.url=file:" + directory.resolve("shared"),
          "-o",
          "flink.url=" + flink.url());
      flink.awaitTaskManagers(1);
      server
          .client()
          .execute(
              "CREATE STREAM numbers (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'numbers',"
                  + " VALUE_FORMAT = 'JSON', PARTITIONS = 1); "
                  + sum.formatted(1));
      server.produce("numbers", "k", "{\"v\":1}");
      server.produce("numbers", "k", "{\"v\":2}");
      server.produce("numbers", "k", "{\"v\":4}");
      Await.await("the query has rows and a backup")
          .atMost(Duration.ofMinutes(3))
          .pollInterval(Duration.ofSeconds(1))
          .until(() ->
              server.consume("SUMS").size() == 2
                  && server.consume("_milena-sql-default").stream()
                      .anyMatch(entry -> entry.key().startsWith("backup/")));

      server.client().execute(sum.formatted(2));
      Await.await("the rebuild has ended")
          .atMost(Duration.ofMinutes(3))
          .pollInterval(Duration.ofSeconds(1))
          .until(() -> server.client().execute("SHOW QUERIES").findValues("rebuild").isEmpty());
      server.produce("numbers", "k", "{\"v\":8}");

      Await.until(() -> server.consume("SUMS").size() >= 3, "the waiting row is written");
      assertThat(server.consume("SUMS"))
          .map(ConsumerRecord::value)
          .containsExactly("{\"S\":1}", "{\"S\":3}", "{\"S\":7}");
      server.client().execute("TERMINATE ALL");
      String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
      Await.await("the clients have ended")
          .pollInterval(Duration.ofSeconds(3))
          .untilAsserted(() ->
              assertThat(
                      new Scripts(Map.of())
                          .run(0, jcmd + " " + taskManager.pid() + " Thread.print")
                          .lines())
                  .noneMatch(line -> line.startsWith("\"kafka-")));
    }
  }

  /** Compares CPU times, so the task managers need not have cores of their own. */
  @Test
  void eachOfTwoTaskManagersDoesAtMostSixTenthsOfTheWork(@TempDir Path directory) throws Exception {
    try (NodeProcess node = NodeProcesses.start(directory.resolve("node"));
        FlinkProcesses flink = new FlinkProcesses(directory.resolve("flink"));
        SqlServerProcess server =
            new SqlServerProcess(directory.resolve("sql"), node.bootstrap())) {
      flink.startJobManager("Default");
      List<Process> taskManagers = List.of(flink.startTaskManager(), flink.startTaskManager());
      server.expectErrors(""); // Flink logs each job that a savepoint has interrupted.
      server.start(
          "-o",
          "checkpoints.url=file:" + directory.resolve("shared"),
          "-o",
          "flink.url=" + flink.url());
      flink.awaitTaskManagers(2);
      server
          .client()
          .execute(
              """
              CREATE STREAM bids (auction INT, bidder STRING, price INT, url STRING) WITH (KAFKA_TOPIC = 'bids', VALUE_FORMAT = 'JSON', PARTITIONS = 4);
              SET 'commit.interval.ms' = '2000';
              SET 'parallelism' = '1';
              CREATE TABLE ana_totals AS SELECT auction, COUNT(*) AS n, MAX(price) AS top FROM bids GROUP BY auction\
              """);

      long alone = cpuMs(server, taskManagers).stream().max(Long::compare).orElseThrow();
      alter(server, "parallelism", "auto");
      List<Long> shared = cpuMs(server, taskManagers);

      System.out.printf("CPU time of one task manager: %d ms, of two: %s ms%n", alone, shared);
      assertThat(shared).allMatch(each -> each <= 0.6 * alone, "is at most 60 % of " + alone);
    }
  }

  /** Returns the CPU time of each process for some bids, after earlier ones have warmed it up. */
  private static List<Long> cpuMs(SqlServerProcess server, List<Process> processes) {
    processBids(server, 200_000);
    List<Duration> before = processes.stream().map(FlinkClusterIT::cpu).toList();
    processBids(server, 1_000_000);
    return IntStream.range(0, processes.size())
        .mapToObj(i -> cpu(processes.get(i)).minus(before.get(i)).toMillis())
        .toList();
  }

  private static Duration cpu(Process process) {
    return process.info().totalCpuDuration().orElseThrow();
  }

  private static void processBids(SqlServerProcess server, int count) {
    Random random = new Random(1);
    try (KafkaProducer<String, String> producer = server.producer()) {
      for (int i = 0; i < count; i++) {
        String bid =
            "{\"auction\":"
                + random.nextInt(10_000)
                + ",\"bidder\":\"b"
                + i
                + "\",\"price\":"
                + i
                + ",\"url\":\"https://example.com/item\"}";
        var _ = producer.send(new ProducerRecord<>("bids", i % 4, null, bid));
      }
    }
    Await.await("the bids are processed")
        .atMost(Duration.ofMinutes(5))
        .pollInterval(Duration.ofMillis(500))
        .until(() -> server.query(Result.TOTALS.sink()).path("lag").asLong(-1) == 0);
  }

  private static String alter(SqlServerProcess server, String name, String value)
      throws IOException {
    return server
        .client()
        .execute(
            "ALTER QUERY %s SET '%s' = '%s'"
                .formatted(server.query(Result.TOTALS.sink()).path("id").asText(), name, value))
        .findPath("message")
        .asText();
  }
}
