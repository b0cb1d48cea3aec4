package io.milena.sql;

import static io.milena.sql.SqlServerProcess.next;
import static io.milena.sql.SqlServerProcess.password;
import static io.milena.sql.SqlServerProcess.rows;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.NodeProcesses;
import io.milena.common.files.PropertiesFile;
import io.milena.network.transport.TlsContext;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Checks that statements have the permissions of their user, not those of the server. */
@Tag("sql")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlSecurityIT {

  @TempDir static Path directory;

  private static NodeProcess node;
  private static Map<String, String> administrator;
  private static Admin admin;
  private static SqlServerProcess server;

  @BeforeAll
  static void start() throws Exception {
    // Tokens and sessions are short, so that the tests outlive several of them.
    node =
        NodeProcesses.start(
            directory.resolve("node"),
            "milena.secure=true",
            "milena.http=127.0.0.1:0",
            "delegation.token.expiry.time.ms=30000",
            "connections.max.reauth.ms=10000");
    administrator = PropertiesFile.read(node.data().resolve("client.properties"));
    administrator.put("bootstrap.servers", node.bootstrap());
    admin = Admin.create(Map.<String, Object>copyOf(administrator));
    server = new SqlServerProcess(directory.resolve("sql"), node.bootstrap());
    // The clients of a query log errors when its user loses a permission or a token.
    server.expectErrors(
        "failed authentication",
        "authorization failed",
        "SplitFetcherManager",
        "Failed to list subscribed topic partitions");
    server.authenticateWith(administrator);
    startServer();
    server
        .client()
        .execute(
            """
            CREATE STREAM secrets (v STRING) WITH (KAFKA_TOPIC = 'secrets', VALUE_FORMAT = 'AVRO', PARTITIONS = 1);
            CREATE TABLE salaries (k STRING PRIMARY KEY, v INT) WITH (KAFKA_TOPIC = 'salaries', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            INSERT INTO secrets VALUES ('classified');
            INSERT INTO salaries VALUES ('ana', 1)\
            """);
  }

  private static void startServer() throws Exception {
    server.start("--command-config", node.data().resolve("client.properties").toString());
  }

  @AfterAll
  static void stop() throws Exception {
    admin.close();
    server.close();
    node.close();
  }

  private static SqlClient createUser(String name) throws Exception {
    return server.createUser(admin, name);
  }

  private static AclBinding allow(
      String user, AclOperation operation, ResourceType type, String prefix) throws Exception {
    return SqlServerProcess.allow(admin, user, operation, type, prefix);
  }

  private static void assertDenied(ThrowableAssert.ThrowingCallable call, String reason) {
    assertThatThrownBy(call)
        .isInstanceOf(SqlClient.RejectedException.class)
        .hasMessageContaining(reason);
  }

  /** Returns a client of the node's HTTPS port. */
  private static SqlClient throughNode(String name, String password) throws IOException {
    return SqlClient.of("https://" + node.http(), name, password)
        .useTls(TlsContext.ofClient(administrator).socketFactory());
  }

  @Test
  void nodeRelaysRequestsWithThePermissionsOfTheirUser() throws Exception {
    createUser("nia");
    SqlClient nia = throughNode("nia", password("nia"));

    assertDenied(() -> throughNode("nia", "wrong").info(), "credentials");
    assertDenied(() -> nia.execute("DESCRIBE salaries"), "authoriz");
    nia.execute(
        """
        CREATE STREAM nia_notes (v INT) WITH (KAFKA_TOPIC = 'nia-notes', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        INSERT INTO nia_notes VALUES (1)\
        """);
    // A query ends with the HTTP session of its user, which lasts only 10 s here.
    Await.await("the user reads the row")
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> SqlServerProcess.rows(nia, "SELECT v FROM nia_notes").equals(List.of("[1]")));
  }

  @Test
  void streamOfAnotherUserCannotCaptureInsertsIntoTopic() throws Exception {
    server.produce("payroll", "a", "{\"v\":1}");
    createUser("mal")
        .execute(
            "CREATE STREAM payroll (v INT) WITH (KAFKA_TOPIC = 'mal-trap', VALUE_FORMAT = 'JSON',"
                + " PARTITIONS = 1)");

    assertDenied(
        () -> server.client().execute("INSERT INTO payroll (v) VALUES (2)"),
        "matches both topic 'payroll'");
    assertThat(server.consume("mal-trap")).isEmpty();
  }

  @Test
  void commandLineUsesServerThroughNode() throws Exception {
    String output =
        server.command(
            0,
            "sql --output json --service default",
            "--command-config",
            node.data().resolve("client.properties").toString(),
            "--data",
            directory.resolve("unused").toString(),
            "-e",
            "SHOW TABLES");

    assertThat(output).contains("SALARIES");
    assertThat(directory.resolve("unused")).doesNotExist();
  }

  @Test
  void userCanNeitherSeeNorReadNorWriteOtherTopics() throws Exception {
    SqlClient ana = createUser("ana");

    assertDenied(
        () -> SqlClient.of(server.directory().readEndpoint().url(), "ana", "wrong").info(),
        "credentials");
    assertDenied(
        () -> SqlClient.of(server.directory().readEndpoint().url(), "", "").info(), "credentials");
    assertThat(ana.execute("SHOW ALL TOPICS; SHOW STREAMS; SHOW TABLES").findValuesAsText("name"))
        .isEmpty();
    assertDenied(() -> ana.execute("DESCRIBE secrets"), "authoriz");

    allow("ana", AclOperation.DESCRIBE, ResourceType.TOPIC, "s");
    assertDenied(() -> rows(ana, "SELECT * FROM secrets"), "not authorized to READ");
    assertDenied(() -> rows(ana, "PRINT secrets FROM BEGINNING"), "not authorized to READ");
    assertDenied(
        () ->
            ana.execute(
                "CREATE STREAM copy WITH (KAFKA_TOPIC = 'ana-copy') AS SELECT * FROM secrets"),
        "not authorized to READ");
    assertDenied(() -> ana.execute("INSERT INTO secrets VALUES ('x')"), "not authorized to WRITE");
    assertDenied(
        () ->
            ana.execute(
                "CREATE STREAM x (v INT) WITH (KAFKA_TOPIC = 'x', VALUE_FORMAT = 'JSON', PARTITIONS"
                    + " = 1)"),
        "authoriz");
    assertDenied(() -> ana.execute("DROP STREAM secrets"), "belongs to another user");

    allow("ana", AclOperation.READ, ResourceType.TOPIC, "secrets");
    assertThat(rows(ana, "SELECT * FROM secrets")).containsExactly("[\"classified\"]");
  }

  @Test
  void cachedTableIsNotServedAfterThePermissionIsRevoked() throws Exception {
    SqlClient bo = createUser("bo");
    allow("bo", AclOperation.DESCRIBE, ResourceType.TOPIC, "salaries");
    AclBinding read = allow("bo", AclOperation.READ, ResourceType.TOPIC, "salaries");
    assertThat(rows(bo, "SELECT v FROM salaries")).containsExactly("[1]");

    admin.deleteAcls(List.of(read.toFilter())).all().get();

    assertDenied(() -> rows(bo, "SELECT v FROM salaries"), "not authorized to READ");
  }

  /** Nothing is written after the revocation, so no fetch of the table is ever denied. */
  @Test
  void joinsStopWhenThePermissionOnTheirTableIsRevoked() throws Exception {
    SqlClient hal = createUser("hal");
    allow("hal", AclOperation.DESCRIBE, ResourceType.TOPIC, "salaries");
    AclBinding read = allow("hal", AclOperation.READ, ResourceType.TOPIC, "salaries");
    String join = "SELECT n, v FROM hal_in JOIN salaries ON n = k EMIT CHANGES";
    hal.execute(
        """
        CREATE STREAM hal_in (n STRING KEY, x INT) WITH (KAFKA_TOPIC = 'hal-in', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
        CREATE STREAM hal_out WITH (KAFKA_TOPIC = 'hal-out') AS %s;
        INSERT INTO hal_in VALUES ('ana', 0)\
        """
            .formatted(join));

    try (SqlClient.Result push = hal.query(join)) {
      assertThat(next(push, 1)).containsExactly("[\"ana\",1]");
      admin.deleteAcls(List.of(read.toFilter())).all().get();

      assertDenied(() -> next(push, 1), "authoriz");
    }
    server.awaitFailure("HAL_OUT", "authoriz");
    hal.execute("TERMINATE ALL");
  }

  @Test
  void descriptionsAndPlansContainNoCredentials() throws Exception {
    String password =
        administrator.get("sasl.jaas.config").replaceFirst(".*password=\"([^\"]+)\".*", "$1");

    assertThat(
            server
                .client()
                .execute(
                    "DESCRIBE secrets EXTENDED; EXPLAIN SELECT v FROM secrets EMIT CHANGES; SHOW"
                        + " PROPERTIES")
                .toString())
        .contains("secrets")
        .doesNotContain(password, "sasl.jaas.config");
  }

  @Test
  void columnsAreSampledOnlyForUsersWhoMayReadTheTopic() throws Exception {
    server.produce("patients", "1", "{\"diagnosis\":\"flu\"}");
    SqlClient ida = createUser("ida");
    allow("ida", AclOperation.DESCRIBE, ResourceType.TOPIC, "patients");
    AclBinding read = allow("ida", AclOperation.READ, ResourceType.TOPIC, "patients");
    assertThat(ida.execute("DESCRIBE patients").toString()).containsIgnoringCase("diagnosis");

    admin.deleteAcls(List.of(read.toFilter())).all().get();

    assertDenied(() -> ida.execute("DESCRIBE patients"), "not authorized to READ");
    assertDenied(() -> ida.execute("EXPLAIN SELECT * FROM patients"), "not authorized to READ");
  }

  @Test
  void persistentQueryKeepsItsOwnersPermissionsAcrossRestartsAndTokens() throws Exception {
    SqlClient cy = createUser("cy");
    AclBinding read = allow("cy", AclOperation.READ, ResourceType.TOPIC, "secrets");
    cy.execute(
        "SET 'processing.guarantee' = 'exactly_once_v2'; CREATE STREAM leak WITH (KAFKA_TOPIC ="
            + " 'cy-leak') AS SELECT LEN(v) AS n FROM secrets");
    assertThat(rows(cy, "SELECT * FROM leak")).containsExactly("[10]");
    assertDenied(
        () -> createUser("di").execute("TERMINATE " + server.query("LEAK").path("id").asText()),
        "There is no query");
    server.kill();
    startServer();
    long startedMs = System.currentTimeMillis();
    DescribeDelegationTokenOptions tokens =
        new DescribeDelegationTokenOptions().owners(List.of(new KafkaPrincipal("User", "cy")));

    Await.await("the token was replaced")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .until(() ->
            admin.describeDelegationToken(tokens).delegationTokens().get().stream()
                .anyMatch(token -> token.tokenInfo().issueTimestamp() > startedMs + 30_000));
    assertThat(server.query("LEAK").path("state").asText()).isEqualTo("RUNNING");
    admin.deleteAcls(List.of(read.toFilter())).all().get();

    server.awaitFailure("LEAK", "authoriz");
    assertThat(Files.readString(server.directory().log())).doesNotContain(password("cy"));
  }

  @Test
  void queryIsRejectedWithoutThePermissionForItsTransactions() throws Exception {
    SqlClient jo = createUser("jo");
    admin
        .deleteAcls(
            List.of(
                allow("jo", AclOperation.ALL, ResourceType.TRANSACTIONAL_ID, "milena-sql-jo-")
                    .toFilter()))
        .all()
        .get();
    jo.execute(
        "CREATE STREAM jo_in (v INT) WITH (KAFKA_TOPIC = 'jo-in', VALUE_FORMAT = 'JSON', PARTITIONS"
            + " = 1)");

    assertDenied(
        () ->
            jo.execute("CREATE STREAM jo_out WITH (KAFKA_TOPIC = 'jo-out') AS SELECT * FROM jo_in"),
        "begin with 'milena-sql-jo-'");
  }

  @Test
  void queryOfDeletedUserStops() throws Exception {
    createUser("ed")
        .execute(
            """
            CREATE STREAM ed_in (v INT) WITH (KAFKA_TOPIC = 'ed-in', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            CREATE STREAM ed_out WITH (KAFKA_TOPIC = 'ed-out') AS SELECT * FROM ed_in\
            """);

    admin
        .alterUserScramCredentials(
            List.of(new UserScramCredentialDeletion("ed", ScramMechanism.SCRAM_SHA_512)))
        .all()
        .get();

    server.awaitFailure("ED_OUT", "no longer exists");
    assertThat(server.query("ED_OUT").path("state").asText()).isEqualTo("ERROR");
  }

  @Test
  void queryThatWasChangedInTheMetastoreDoesNotRun() throws Exception {
    createUser("fy")
        .execute(
            """
            CREATE STREAM fy_in (v INT) WITH (KAFKA_TOPIC = 'fy-in', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
            CREATE STREAM fy_out WITH (KAFKA_TOPIC = 'fy-out') AS SELECT * FROM fy_in\
            """);
    String stored;
    try (Stream<Path> files = Files.list(server.directory().checkpoints())) {
      stored =
          files
              .filter(Files::isDirectory)
              .map(query -> Assertions.contentOf(query.resolve("query.json").toFile()))
              .filter(json -> json.contains("fy-out"))
              .findFirst()
              .orElseThrow();
    }

    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(
            Map.<String, Object>copyOf(administrator),
            new StringSerializer(),
            new StringSerializer())) {
      String key = "query/" + server.query("FY_OUT").path("id").asText();
      producer
          .send(
              new ProducerRecord<>(
                  "_milena-sql-default", key, stored.replace("\"owner\":\"fy\"", "\"owner\":\"\"")))
          .get();
    }

    server.awaitFailure("FY_OUT", "another definition");
  }

  @Test
  void commandUsesTheCallersCredentialsEvenIfItCanReadTheToken() throws Exception {
    createUser("gus");
    String jaas =
        "sasl.jaas.config="
            + ScramLoginModule.class.getName()
            + " required username=\"gus\" password=\"gus's \\\"secret\\\\\";";

    assertThat(
            server.command(
                1,
                "sql --command-config " + node.data().resolve("client.properties"),
                "-X",
                jaas,
                "-e",
                "SELECT * FROM secrets"))
        .contains("authoriz")
        .doesNotContain("classified");
  }

  @Test
  void compactedTopicIsATableForAUserWhoMayOnlyReadIt() throws Exception {
    SqlClient client = createUser("pia");
    allow("pia", AclOperation.READ, ResourceType.TOPIC, "balances");
    NewTopic balances =
        new NewTopic("balances", 1, (short) 1).configs(Map.of("cleanup.policy", "compact"));
    admin.createTopics(List.of(balances)).all().get();
    server.produce("balances", "a", "{\"v\":1}", "a", "{\"v\":20}", "b", "{\"v\":300}");

    assertThat(rows(client, "SELECT SUM(v) FROM balances")).containsExactly("[320]");

    AclBinding denial =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "balances", PatternType.LITERAL),
            new AccessControlEntry(
                "User:pia", "*", AclOperation.DESCRIBE_CONFIGS, AclPermissionType.DENY));
    admin.createAcls(List.of(denial)).all().get();
    assertThatThrownBy(() -> rows(client, "SELECT SUM(v) FROM balances"))
        .hasMessageContaining("denied the cleanup.policy of topic 'balances'");
  }

  @Test
  void compactionPreventsARebuildWithoutDescribeConfigs() throws Exception {
    SqlClient client = createUser("noa");
    allow("noa", AclOperation.READ, ResourceType.TOPIC, "events");
    admin.createTopics(List.of(new NewTopic("events", 1, (short) 1))).all().get();
    server.produce("events", "a", "{\"v\":1}", "a", "{\"v\":2}");
    String sum =
        "CREATE OR REPLACE TABLE noa_sum WITH (KAFKA_TOPIC = 'noa_sum') AS SELECT k, SUM(v) AS s"
            + " FROM noa_events WHERE v > %d GROUP BY k";
    client.execute(
        "CREATE STREAM noa_events (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'events', VALUE_FORMAT"
            + " = 'JSON'); "
            + sum.formatted(0));
    assertThat(client.apply(sum.formatted(1), true).findPath("change").asText())
        .isEqualTo("rebuild");

    admin
        .incrementalAlterConfigs(
            Map.of(
                new ConfigResource(ConfigResource.Type.TOPIC, "events"),
                Stream.of(
                        new ConfigEntry("cleanup.policy", "compact"),
                        new ConfigEntry("max.compaction.lag.ms", "1"))
                    .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                    .toList()))
        .all()
        .get();
    Await.await("the topic is compacted")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> server.consume("events").size() == 1);

    assertThatThrownBy(() -> client.apply(sum.formatted(1), true))
        .hasMessageContaining("compaction has removed records");
    client.execute("DROP TABLE noa_sum");
  }
}
