package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills the server and a node of three under persistent queries, and checks every row of the
 * output.
 */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlRecoveryIT {

  private static final Duration RECOVERY_TIMEOUT = Duration.ofMinutes(3);

  @TempDir static Path directory;

  private static final List<NodeProcess> nodes = new ArrayList<>();
  private static SqlServerProcess server;

  @BeforeAll
  static void start() throws Exception {
    for (int id = 1; id <= 3; id++) {
      List<String> settings =
          new ArrayList<>(
              List.of(
                  "node.id=" + id,
                  "default.replication.factor=3",
                  "min.insync.replicas=2",
                  "transaction.state.log.num.partitions=4"));
      if (id > 1) {
        settings.add("milena.cluster.join=" + nodes.getFirst().bootstrap());
      }
      nodes.add(
          NodeProcesses.start(directory.resolve("node-" + id), settings.toArray(String[]::new)));
    }
    server =
        new SqlServerProcess(
            directory.resolve("sql"),
            nodes.stream().map(NodeProcess::bootstrap).collect(joining(",")));
    try (Admin admin = server.admin()) {
      Await.until(
          () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size() == 3,
          "all nodes are in the metadata quorum");
    }
    server.start();
  }

  @AfterAll
  static void stop() throws Exception {
    server.close();
    for (NodeProcess node : nodes) {
      node.close();
    }
  }

  @AfterEach
  void terminateQueries() throws IOException {
    server.client().execute("TERMINATE ALL");
    assertThat(server.directory().checkpoints()).isDirectoryNotContaining(Files::isDirectory);
  }

  private static List<Integer> numbers(String topic) {
    return server.consume(topic).stream()
        .map(record -> Integer.valueOf(record.value().replaceAll("\\D", "")))
        .toList();
  }

  private static void awaitNumber(int number, String... topics) {
    for (String topic : topics) {
      Await.await(topic + " has " + number)
          .atMost(RECOVERY_TIMEOUT)
          .pollInterval(Duration.ofMillis(250))
          .until(() -> numbers(topic).stream().anyMatch(each -> each >= number));
    }
  }

  @Test
  void nothingIsLostAndExactlyOnceRepeatsNothingAfterKills() throws Exception {
    server
        .client()
        .execute(
            """
            CREATE STREAM numbers (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'numbers', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            SET 'processing.guarantee' = 'at_least_once';
            CREATE STREAM at_least AS SELECT * FROM numbers;
            UNSET 'processing.guarantee';
            CREATE STREAM copied AS SELECT * FROM numbers;
            CREATE TABLE counted AS SELECT k, COUNT(*) AS n FROM numbers GROUP BY k\
            """);
    String[] outputs = {"AT_LEAST", "COPIED", "COUNTED"};
    AtomicInteger sent = new AtomicInteger();

    try (KafkaProducer<String, String> producer = server.producer();
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor()) {
      load.scheduleWithFixedDelay(
          () ->
              producer.send(
                  new ProducerRecord<>("numbers", "k", "{\"v\":" + sent.incrementAndGet() + "}")),
          0,
          20,
          TimeUnit.MILLISECONDS);
      for (int kills = 0; kills < 2; kills++) {
        awaitNumber(sent.get() + 50, outputs);
        server.kill();
        server.start();
      }
      awaitNumber(sent.get() + 50, outputs);
      NodeProcess leader = leaderOf("COPIED");
      leader.kill();
      awaitNumber(sent.get() + 50, outputs);
      leader.start();
      awaitNumber(sent.get() + 50, outputs);
    }

    awaitNumber(numbers("numbers").getLast(), "AT_LEAST", "COPIED");
    List<Integer> input = numbers("numbers");
    awaitNumber(input.size(), "COUNTED");
    assertThat(numbers("AT_LEAST").stream().distinct()).isEqualTo(input);
    assertThat(numbers("COPIED")).isEqualTo(input);
    assertThat(numbers("COUNTED"))
        .isEqualTo(IntStream.rangeClosed(1, input.size()).boxed().toList());
  }

  /**
   * The transaction expires before the savepoint that should commit it. On disk and in the cluster,
   * this is the state after a crash between a checkpoint and its commit, followed by a long outage.
   */
  @Test
  void expiredTransactionIsRepeatedFromThePreviousCheckpoint() throws Exception {
    server
        .client()
        .execute(
            """
            CREATE STREAM events (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'events', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            SET 'processing.guarantee' = 'at_least_once';
            CREATE STREAM plain AS SELECT * FROM events;
            SET 'processing.guarantee' = 'exactly_once_v2';
            SET 'commit.interval.ms' = '99999999';
            SET 'transaction.timeout.ms' = '10000';
            CREATE TABLE summed AS SELECT k, SUM(v) AS total FROM events GROUP BY k;
            INSERT INTO events VALUES ('k', 1)\
            """);
    awaitSum(1);
    server.produce("events", "k", "{\"v\":2}");
    awaitNumber(2, "PLAIN");
    try (Admin admin = server.admin()) {
      Await.until(
          () ->
              admin.listTransactions().all().get().stream()
                  .anyMatch(each ->
                      each.state() == TransactionState.COMPLETE_ABORT
                          && each.transactionalId().contains(uuid("SUMMED"))),
          "the transaction has expired");
    }
    server.command(0, "sql stop");

    server.start();

    awaitSum(3);
    assertThat(numbers("SUMMED")).containsExactly(1, 3);
    assertThat(server.client().execute("SHOW QUERIES").findValuesAsText("errorMessage"))
        .singleElement()
        .asString()
        .contains("transaction expired");
    assertThat(numbers("PLAIN")).as("a clean stop repeats nothing").containsExactly(1, 2);
  }

  private static NodeProcess leaderOf(String topic) throws Exception {
    try (Admin admin = server.admin()) {
      TopicDescription description =
          admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
      return nodes.get(description.partitions().getFirst().leader().id() - 1);
    }
  }

  private enum Intervention {
    NONE,
    FENCE_PRODUCER,
    ABORT_IN_PARTITION
  }

  /** A job without a lease completes its savepoint but does not commit, as if it had crashed. */
  @ParameterizedTest
  @EnumSource
  void openTransactionOfCheckpointIsCommittedOrRepeated(Intervention intervention)
      throws Exception {
    SqlClient client = server.client();
    String sink = intervention.name();
    client.variables().put("sink", sink);
    client.execute(
        """
        CREATE STREAM in_${sink} (v INT) WITH (KAFKA_TOPIC = 'in_${sink}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        SET 'processing.guarantee' = 'exactly_once_v2';
        SET 'commit.interval.ms' = '99999999';
        CREATE STREAM ${sink} AS SELECT * FROM in_${sink}\
        """);
    Await.until(() -> server.query(sink).path("lag").isNumber(), "the query has started");
    client.execute("INSERT INTO in_${sink} VALUES (1)");
    assertThat(rows(client, "SELECT v FROM ${sink}")).containsExactly("[1]");
    server.produce("in_" + sink, null, "{\"v\":2}");
    try (Admin admin = server.admin()) {
      Await.until(
          () -> openTransaction(admin, new TopicPartition(sink, 0)).isPresent(),
          "the row is written");
    }
    assertThat(server.query(sink).path("lag").asLong()).as("the lag until the commit").isOne();
    Files.delete(file("lease"));
    String id = server.query(sink).path("id").asText();
    client.execute("PAUSE " + id);

    intervene(intervention, new TopicPartition(sink, 0));
    client.execute("RESUME " + id);

    if (intervention != Intervention.NONE) {
      server.awaitFailure(sink, "was aborted");
    }
    Await.await("the row is committed")
        .atMost(RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .ignoreException(SqlClient.RejectedException.class)
        .until(() -> rows(client, "SELECT v FROM ${sink}").contains("[2]"));
    assertThat(server.query(sink).path("queryErrors").isEmpty())
        .as("the transaction of the checkpoint was committed")
        .isEqualTo(intervention == Intervention.NONE);
    client.execute("TERMINATE " + id);
    assertThat(numbers(sink)).containsExactly(1, 2);
  }

  private static Optional<ProducerState> openTransaction(Admin admin, TopicPartition partition)
      throws Exception {
    return admin
        .describeProducers(List.of(partition))
        .partitionResult(partition)
        .get()
        .activeProducers()
        .stream()
        .filter(producer -> producer.currentTransactionStartOffset().isPresent())
        .findAny();
  }

  private static Optional<String> openTransactionalId(Admin admin, TopicPartition partition)
      throws Exception {
    long producerId = openTransaction(admin, partition).map(ProducerState::producerId).orElse(-1L);
    return admin.listTransactions().all().get().stream()
        .filter(each -> each.producerId() == producerId)
        .map(TransactionListing::transactionalId)
        .findAny();
  }

  /**
   * A job that is killed during a checkpoint can leave a transaction open under an ID that the
   * previous checkpoint has committed. This test opens that transaction in the job's place.
   */
  @Test
  void transactionThatReusesAnIdOfTheCheckpointIsAbortedAtTheRestart() throws Exception {
    SqlClient client = server.client();
    client.execute(
        """
        CREATE STREAM in_reused (v INT) WITH (KAFKA_TOPIC = 'in_reused', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        SET 'commit.interval.ms' = '3000';
        CREATE STREAM reused AS SELECT * FROM in_reused\
        """);
    TopicPartition sink = new TopicPartition("REUSED", 0);
    String query = server.query("REUSED").path("id").asText();
    AtomicInteger sent = new AtomicInteger();
    try (Admin admin = server.admin()) {
      // An idle job uses only its first ID, and so would abort a transaction that has that one.
      String id =
          Await.await("the job writes with its second ID")
              .atMost(RECOVERY_TIMEOUT)
              .pollInterval(Duration.ofMillis(500))
              .until(
                  () -> {
                    Optional<String> open =
                        openTransactionalId(admin, sink).filter(each -> each.endsWith("-1"));
                    if (open.isEmpty()) {
                      server.produce("in_reused", null, "{\"v\":" + sent.incrementAndGet() + "}");
                    }
                    return open;
                  },
                  Optional::isPresent)
              .orElseThrow();
      client.execute("PAUSE " + query);
      KafkaProducer<String, String> killed =
          new KafkaProducer<>(
              Map.of(
                  "bootstrap.servers",
                  server.bootstrap(),
                  "transactional.id",
                  id,
                  "transaction.timeout.ms",
                  900_000),
              new StringSerializer(),
              new StringSerializer());
      try {
        killed.initTransactions();
        killed.beginTransaction();
        killed.send(new ProducerRecord<>("REUSED", "{\"V\":0}")).get();
      } finally {
        killed.close(Duration.ZERO);
      }

      client.execute("RESUME " + query);

      Await.until(() -> openTransaction(admin, sink).isEmpty(), "the transaction is aborted");
    }
    awaitNumber(sent.get(), "REUSED");
    assertThat(numbers("REUSED")).isEqualTo(numbers("in_reused"));
    assertThat(server.query("REUSED").path("queryErrors")).isEmpty();
  }

  private static void intervene(Intervention intervention, TopicPartition partition)
      throws Exception {
    try (Admin admin = server.admin()) {
      ProducerState open = openTransaction(admin, partition).orElseThrow();
      switch (intervention) {
        case NONE -> {}
        case FENCE_PRODUCER ->
            admin
                .fenceProducers(
                    admin.listTransactions().all().get().stream()
                        .filter(each -> each.producerId() == open.producerId())
                        .map(TransactionListing::transactionalId)
                        .toList())
                .all()
                .get();
        case ABORT_IN_PARTITION ->
            admin
                .abortTransaction(
                    new AbortTransactionSpec(
                        partition,
                        open.producerId(),
                        (short) open.producerEpoch(),
                        open.coordinatorEpoch().orElse(0)))
                .all()
                .get();
      }
    }
  }

  /** Returns the newest file with a name among those of the only query. */
  private static Path file(String name) throws IOException {
    try (Stream<Path> files =
        Files.find(server.directory().checkpoints(), 4, (file, _) -> file.endsWith(name))) {
      return files.max(Comparator.comparing(file -> file.toFile().lastModified())).orElseThrow();
    }
  }

  /** Creates a query that counts the records of a topic, and pauses it after the first one. */
  private static String pausedCount(String name) throws IOException {
    SqlClient client = server.client();
    client.variables().put("name", name);
    client.execute(
        """
        CREATE STREAM in_${name} (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'in_${name}', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        CREATE TABLE ${name} AS SELECT k, COUNT(*) AS n FROM in_${name} GROUP BY k;
        INSERT INTO in_${name} VALUES ('k', 0)\
        """);
    awaitNumber(1, name);
    String id = server.query(name).path("id").asText();
    client.execute("PAUSE " + id);
    return id;
  }

  @Test
  void queryStopsAtDeletedRecordsUntilTheirLossIsAcceptedAndReadsNewPartitions() throws Exception {
    String id = pausedCount("TRIMMED");
    server.produce("in_TRIMMED", "k", "{}", "k", "{}", "k", "{}");
    assertThat(server.query("TRIMMED").path("lag").asLong()).isEqualTo(3);
    try (Admin admin = server.admin()) {
      admin
          .deleteRecords(
              Map.of(new TopicPartition("in_TRIMMED", 0), RecordsToDelete.beforeOffset(3)))
          .all()
          .get();
      admin.createPartitions(Map.of("in_TRIMMED", NewPartitions.increaseTo(2))).all().get();
    }
    try (KafkaProducer<String, String> producer = server.producer()) {
      producer.send(new ProducerRecord<>("in_TRIMMED", 1, "k", "{}")).get();
    }

    server.client().execute("RESUME " + id);

    server.awaitFailure(
        "TRIMMED", "Offsets 1 to 2 of partition 0 of topic 'in_TRIMMED' were deleted");
    assertThat(numbers("TRIMMED")).containsExactly(1);
    server.client().execute("SET 'errors.tolerance' = 'all'; RESUME " + id);
    awaitNumber(3, "TRIMMED");
    assertThat(numbers("TRIMMED")).containsExactly(1, 2, 3);
    assertThat(server.query("TRIMMED").path("skippedRecords").asLong()).isEqualTo(2);
  }

  @Test
  void queryThatMayHaveMissedDeletionsFails() throws Exception {
    SqlClient client = server.client();
    try (Admin admin = server.admin()) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("rows", 1, (short) 3)
                      .configs(Map.of("cleanup.policy", "compact", "delete.retention.ms", "1"))))
          .all()
          .get();
    }
    server.produce("rows", "a", "{\"v\":1}");
    client.execute("CREATE TABLE kept AS SELECT * FROM rows");
    awaitNumber(1, "KEPT");
    client.execute("PAUSE ALL");
    server.produce("rows", "a", null);
    client.execute("RESUME ALL");

    server.awaitFailure("KEPT", "longer than its delete.retention.ms");
  }

  @Test
  void queryWithCorruptCheckpointFailsInsteadOfStartingOver() throws Exception {
    String id = pausedCount("CORRUPT");
    Path metadata = file("_metadata");
    byte[] intact = Files.readAllBytes(metadata);
    Files.write(metadata, Arrays.copyOf(intact, intact.length / 2));
    server.produce("in_CORRUPT", "k", "{}");

    server.client().execute("RESUME " + id);

    server.awaitFailure("CORRUPT", metadata.getParent().toString());
    assertThat(server.query("CORRUPT").path("state").asText()).isEqualTo("ERROR");
    Files.write(metadata, intact);
    awaitNumber(2, "CORRUPT");
    assertThat(numbers("CORRUPT")).containsExactly(1, 2);
  }

  /** A restored cluster has another ID, but the same topic IDs. */
  @Test
  void queryIsRecoveredOnAnotherCluster() throws Exception {
    String id = pausedCount("RESTORED");
    Path original = Files.writeString(file("cluster.id"), "the-original-cluster").getParent();
    server.produce("in_RESTORED", "k", "{}");

    server.client().execute("RESUME " + id);

    awaitNumber(2, "RESTORED");
    assertThat(numbers("RESTORED")).containsExactly(1, 2);
    assertThat(Files.readString(server.directory().log()))
        .contains(
            id + " is recovered from the beginning",
            "no longer needs the checkpoints in " + original);
    Utils.delete(original.toFile());
  }

  @Test
  void onlyOneCopyOfTheDirectoryRunsItsQueries() throws Exception {
    String id = pausedCount("MOVED");
    Path original = server.directory().path();
    Path copied = Files.createDirectory(directory.resolve("copy"));
    try (Stream<Path> files = Files.list(original)) {
      // The running server can delete a temporary file at any time, which would fail the copy.
      for (Path file :
          files.filter(each -> !each.equals(server.directory().temporary())).toList()) {
        new Scripts(Map.of()).run(0, "cp -a", file.toString(), copied.toString());
      }
    }
    server.client().execute("RESUME " + id);

    try (SqlServerProcess copy = new SqlServerProcess(copied, server.bootstrap())) {
      copy.start();
      server.awaitFailure("MOVED", "has taken over");
      server.produce("in_MOVED", "k", "{}");

      awaitNumber(2, "MOVED");
      assertThat(server.query("MOVED").path("state").asText()).isEqualTo("ERROR");
      assertThat(numbers("MOVED")).containsExactly(1, 2);
    }
    Files.delete(file(Files.readString(original.resolve("server.id")).strip() + ".claim"));
  }

  private static String uuid(String sink) {
    return server.consume("_milena-sql-default").stream()
        .filter(record -> record.key().startsWith("query/CTAS_" + sink))
        .map(record -> record.value().replaceFirst(".*\"uuid\":\"([^\"]+).*", "$1"))
        .findFirst()
        .orElseThrow();
  }

  /** A pull query triggers a checkpoint of a query that has just started. */
  private static void awaitSum(int sum) {
    Await.await("the sum is " + sum)
        .atMost(RECOVERY_TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .ignoreException(SqlClient.RejectedException.class)
        .until(() -> rows(server.client(), "SELECT total FROM summed").contains("[" + sum + "]"));
  }
}
