package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toList;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.NodeProcesses;
import io.milena.common.files.PropertiesFile;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.sql.kafka.Credentials;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs persistent queries on a JobManager and two TaskManagers, against a secured node. */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlRemoteIT {

  private static final int KEYS = 8;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static NodeProcess node;
  private static FlinkCluster flink;
  private static SqlServerProcess server;
  private static Admin admin;

  @BeforeAll
  static void start() throws Exception {
    node =
        NodeProcesses.start(
            directory.resolve("node"), "milena.secure=true", "connections.max.reauth.ms=10000");
    flink = new FlinkCluster(directory.resolve("flink"));
    server = new SqlServerProcess(directory.resolve("sql"), node.bootstrap());
    server.authenticateWith(PropertiesFile.read(node.data().resolve("client.properties")));
    admin = server.admin();
    startServer();
    server
        .client()
        .execute(
            "CREATE STREAM early (v INT) WITH (KAFKA_TOPIC = 'early', VALUE_FORMAT = 'JSON',"
                + " PARTITIONS = 1)");
    assertThatThrownBy(() -> server.client().execute("CREATE STREAM late AS SELECT * FROM early"))
        .hasMessageContaining("Cannot reach Flink at " + flink.url());
    flink.start(server);
    flink.startTaskManager("first");
    flink.startTaskManager("second");
    flink.awaitTaskManagers(2);
  }

  private static void startServer() throws Exception {
    server.start(
        "--command-config",
        node.data().resolve("client.properties").toString(),
        "-o",
        "flink.url=" + flink.url());
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    server.close();
    flink.close();
    node.close();
  }

  @AfterEach
  void terminateQueries() throws IOException {
    server.client().execute("TERMINATE ALL");
    await("all jobs have ended", () -> flink.activeJobs().isEmpty());
  }

  private static void await(String description, Callable<Boolean> condition) {
    Await.await(description)
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofSeconds(1))
        .until(condition);
  }

  private static void awaitCounts(int count) {
    await("there are " + count + " counts", () -> server.consume("ana-counts").size() >= count);
  }

  @Test
  void exactlyOnceSurvivesKillsOfTaskManagerAndServer() throws Exception {
    SqlClient ana = server.createUser(admin, "ana");
    ana.execute(
        """
        CREATE STREAM clicks (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'ana-clicks', VALUE_FORMAT = 'JSON', PARTITIONS = 3);
        SET 'commit.interval.ms' = '1000';
        SET 'processing.guarantee' = 'exactly_once_v2';
        SET 'parallelism.default' = '3';
        CREATE TABLE counts WITH (KAFKA_TOPIC = 'ana-counts', PARTITIONS = 1) AS SELECT k, COUNT(*) FROM clicks GROUP BY k\
        """);
    AtomicInteger sent = new AtomicInteger();

    try (KafkaProducer<String, String> producer = server.producer();
        ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor()) {
      load.scheduleWithFixedDelay(
          () ->
              producer.send(
                  new ProducerRecord<>("ana-clicks", "k" + sent.incrementAndGet() % KEYS, "{}")),
          0,
          50,
          TimeUnit.MILLISECONDS);
      awaitCounts(20);
      assertThat(flink.get("/taskmanagers").findValuesAsText("freeSlots"))
          .as("both TaskManagers run the query")
          .containsExactlyInAnyOrder("0", "1");
      assertFlinkHasNoSecret();

      flink.kill("first");
      flink.startTaskManager("third");
      awaitCounts(sent.get() + 40);
      List<String> jobs = flink.activeJobs();
      assertThat(server.query("COUNTS").path("queryErrors")).hasSize(1);

      server.kill();
      awaitCounts(sent.get() + 40);
      startServer();
      await("the server has found the job", () -> server.query("COUNTS").path("lag").isNumber());
      assertThat(flink.activeJobs()).isEqualTo(jobs).hasSize(1);

      expireTokens("ana");
      // A session lasts at most 10 seconds, in which 200 records are sent.
      awaitCounts(sent.get() + 300);
    }

    int total =
        Integer.parseInt(
            rows(server.client(), "SELECT COUNT(*) FROM clicks").getFirst().replaceAll("\\D", ""));
    awaitCounts(total);
    await("the lag is 0", () -> server.query("COUNTS").path("lag").asLong(-1) == 0);
    List<ConsumerRecord<String, String>> counts = server.consume("ana-counts");
    assertThat(counts).hasSize(total);
    assertThat(
            counts.stream()
                .collect(
                    groupingBy(
                        ConsumerRecord::key,
                        mapping(
                            record -> Integer.valueOf(record.value().replaceAll(".*:|}", "")),
                            toList())))
                .values())
        .hasSize(KEYS)
        .allSatisfy(each ->
            assertThat(each).isEqualTo(IntStream.rangeClosed(1, each.size()).boxed().toList()));
  }

  private static void expireTokens(String user) throws Exception {
    Map<String, String> settings =
        Credentials.withPassword(
            PropertiesFile.read(node.data().resolve("client.properties")),
            ScramMechanism.SCRAM_SHA_512,
            user,
            SqlServerProcess.password(user));
    settings.put("bootstrap.servers", node.bootstrap());
    try (Admin owner = Admin.create(Map.<String, Object>copyOf(settings))) {
      List<DelegationToken> tokens = owner.describeDelegationToken().delegationTokens().get();
      assertThat(tokens).isNotEmpty();
      for (DelegationToken token : tokens) {
        owner.expireDelegationToken(token.hmac()).expiryTimestamp().get();
      }
    }
  }

  /** One task reads the records, one reads an empty partition, and one has no partition. */
  @Test
  void idleTasksOfOtherTaskManagersDoNotHoldBackWindows() throws Exception {
    server
        .client()
        .execute(
            """
            CREATE STREAM beats (k STRING KEY, t BIGINT) WITH (KAFKA_TOPIC = 'beats', VALUE_FORMAT = 'JSON', PARTITIONS = 2, TIMESTAMP = 't');
            SET 'parallelism.default' = '3';
            CREATE TABLE pulse WITH (KAFKA_TOPIC = 'pulse', PARTITIONS = 1) AS
            SELECT k, COUNT(*) c FROM beats WINDOW TUMBLING (SIZE 1 SECOND) GROUP BY k EMIT FINAL\
            """);

    server.produce("beats", "a", "{\"t\":1}", "a", "{\"t\":2}", "a", "{\"t\":1000}");

    await("the window has closed", () -> !server.consume("pulse").isEmpty());
    assertThat(server.consume("pulse"))
        .extracting(ConsumerRecord::value)
        .containsExactly("{\"C\":2}");
  }

  private static void assertFlinkHasNoSecret() throws Exception {
    List<String> secrets = new ArrayList<>(List.of(SqlServerProcess.password("ana")));
    admin.describeDelegationToken().delegationTokens().get().stream()
        .map(DelegationToken::hmacAsBase64String)
        .forEach(secrets::add);
    String job = "/jobs/" + flink.activeJobs().getFirst();
    for (String resource : List.of(job, job + "/config", job + "/plan", job + "/exceptions")) {
      assertThat(flink.get(resource).toString()).doesNotContain(secrets);
    }
    for (String process : List.of(FlinkCluster.JOB_MANAGER, "first", "second")) {
      assertThat(Files.readString(flink.log(process))).doesNotContain(secrets);
    }
  }

  @Test
  void jobUsesRegistryTablesAndDeadLettersUntilItIsFenced() throws Exception {
    SqlClient operator = server.client();
    operator.execute(
        """
        CREATE STREAM orders (customer STRING KEY, amount INT) WITH (KAFKA_TOPIC = 'orders', VALUE_FORMAT = 'AVRO', PARTITIONS = 1);
        CREATE TABLE customers (id STRING PRIMARY KEY, city STRING) WITH (KAFKA_TOPIC = 'customers', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO customers VALUES ('a', 'Oslo');
        CREATE STREAM sales WITH (VALUE_FORMAT = 'PROTOBUF') AS SELECT customer, amount, city FROM orders JOIN customers ON customer = id\
        """);
    server.produce("orders", "a", "not Avro");
    operator.execute("INSERT INTO orders VALUES ('a', 5)");

    await(
        "the row is written",
        () -> rows(operator, "SELECT * FROM sales").contains("[\"a\",5,\"Oslo\"]"));
    await(
        "the invalid record is counted",
        () -> server.query("SALES").path("skippedRecords").asInt() == 1);
    assertThat(server.consume("orders-sql-dead-letters")).hasSize(1);
    assertThatThrownBy(() ->
            operator.execute(
                """
                CREATE TABLE cities (name STRING PRIMARY KEY, size INT) WITH (KAFKA_TOPIC = 'cities', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
                SET 'parallelism.default' = '2';
                CREATE TABLE sizes AS SELECT id, size FROM customers JOIN cities ON city = name\
                """))
        .hasMessageContaining("cannot run in parallel");

    List<String> jobs = flink.activeJobs();
    try (Stream<Path> files =
        Files.find(server.directory().checkpoints(), 3, (file, _) -> file.endsWith("lease"))) {
      Files.delete(files.findAny().orElseThrow());
    }
    await(
        "the job without a lease has failed",
        () -> {
          operator.execute("INSERT INTO orders VALUES ('a', 6)");
          return !flink.activeJobs().containsAll(jobs);
        });
    operator.execute("INSERT INTO orders VALUES ('a', 7)");
    await(
        "the query has resumed", () -> rows(operator, "SELECT amount FROM sales").contains("[7]"));
  }
}
