package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.ConnectorSettings;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.Pipeline;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.WorkerGroup;
import io.milena.connect.pipeline.message.Messages;
import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Copies tables of real PostgreSQL and MariaDB servers with the bundled examples, in a secured
 * cluster. The copy must equal its source, or report that it does not.
 */
@Tag("connect")
@Timeout(600)
@Isolated
class DatabaseCopyIT {

  private static final String PLUGINS = "target/test-plugins-copy";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Postgres postgres;
  private static MariaDb mariaDb;
  private static Chain chain;
  private static String worker;

  enum Database {
    POSTGRES,
    MARIADB
  }

  /** A source of one table, and a sink that copies it to NAME_copy in the same kind of database. */
  private record Copy(Database database, String name) {

    Copy(String purpose, Database database) {
      this(database, (purpose + "_" + database).toLowerCase(Locale.ROOT));
    }

    String schema() {
      return database == Database.POSTGRES ? "public" : "shop";
    }

    String topic() {
      return name + "." + schema() + "." + name;
    }

    /** Runs statements in which $ is the name of the table. */
    String sql(String statements) throws Exception {
      String text = statements.replace("$", name);
      return database == Database.POSTGRES ? postgres.sql(text) : mariaDb.sql("shop", text);
    }

    Path files() throws IOException {
      return Files.createDirectories(directory.resolve(name));
    }

    String source() {
      return example(database == Database.POSTGRES ? "debezium-postgres" : "debezium-mariadb")
          .replace("5432", "" + postgres.port)
          .replace("3306", "" + mariaDb.port)
          .replace("list = " + schema() + ".products", "list = " + schema() + "." + name)
          .replace("prefix = db", "prefix = " + name);
    }

    String sink() {
      return example("jdbc")
          .replace("db.shop.products", topic())
          .replace(
              "postgresql://127.0.0.1:5432/warehouse",
              database == Database.POSTGRES
                  ? "postgresql://127.0.0.1:%d/shop".formatted(postgres.port)
                  : "mariadb://127.0.0.1:%d/shop".formatted(mariaDb.port))
          .replace("writer", "debezium")
          .replace("format = products", "format = " + name + "_copy");
    }

    String apply() throws Exception {
      return apply(source(), sink());
    }

    String apply(String source, String sink) throws Exception {
      Files.writeString(files().resolve(name + ".properties"), source);
      Files.writeString(files().resolve(name + "-sink.properties"), sink);
      chain.grant(files());
      return chain.milena(0, "connect apply " + files());
    }

    void awaitEqual(String columns) throws Exception {
      String query = "SELECT " + columns + " FROM %s ORDER BY 1";
      String expected = sql(query.formatted("$"));
      AtomicReference<String> actual = new AtomicReference<>("");
      Scripts.await(
          () -> {
            try {
              actual.set(sql(query.formatted("$_copy")));
            } catch (AssertionError missing) {
              actual.set(missing.getMessage());
            }
            return actual.get().equals(expected);
          },
          () ->
              "%s%nbut got%n%s%n%s".formatted(expected, actual, chain.milena(0, "connect status")));
    }

    String remove() throws IOException {
      Utils.delete(files().toFile());
      return chain.milena(0, "connect apply " + files());
    }
  }

  private static String example(String name) {
    return KnownConnector.named(name)
        .orElseThrow()
        .example()
        .replaceAll("(DATABASE|WAREHOUSE)_PASSWORD", "SHOP_PASSWORD");
  }

  @BeforeAll
  @Timeout(900)
  static void start() throws Exception {
    postgres = new Postgres();
    mariaDb = new MariaDb(directory.resolve("mariadb"));
    chain = new Chain(directory);
    chain.node.setting("milena.http=127.0.0.1:0");
    chain.node.launch();
    chain.scripts.run(
        0,
        "bin/milena connect install debezium-postgres debezium-mariadb jdbc --plugins " + PLUGINS);
    chain.node.awaitReady();
    chain.grant(chain.pipelines);
    startWorker();
  }

  private static void startWorker() throws Exception {
    worker = chain.startWorker("first", "-o", "plugin.path=" + PLUGINS);
  }

  @AfterAll
  static void stop() throws Exception {
    try (Postgres _ = postgres;
        MariaDb _ = mariaDb;
        Chain _ = chain) {
      // All are closed, if they were started.
    }
  }

  @ParameterizedTest
  @EnumSource
  void theCopyFollowsTruncationAndChangedColumns(Database database) throws Exception {
    Copy copy = new Copy("ddl", database);
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, amount numeric(10,2) NOT NULL, n int); INSERT INTO $"
            + " VALUES (1, 10, 1), (2, 20, 2), (3, 30, 3)");
    copy.apply();
    copy.awaitEqual("*");
    copy.sql("UPDATE $ SET amount = 11 WHERE id = 1; DELETE FROM $ WHERE id = 2");
    copy.awaitEqual("*");
    assertThat(chain.milena(0, "topics describe " + copy.topic()))
        .containsPattern("cleanup.policy\\W+compact");
    assertThat(records(copy.topic())).hasSize(5).last().extracting(ConsumerRecord::value).isNull();

    copy.sql(
        database == Database.POSTGRES
            ? "ALTER TABLE $ ALTER amount TYPE numeric(12,4), ALTER n TYPE bigint"
            : "ALTER TABLE $ MODIFY amount numeric(12,4) NOT NULL, MODIFY n bigint");
    copy.sql("INSERT INTO $ VALUES (4, 3.1415, 9223372036854775807)");
    copy.awaitEqual("*");

    copy.sql(
        "INSERT INTO $ VALUES (5, 5, 5); TRUNCATE $; INSERT INTO $ VALUES (3, 33, 3), (6, 6, 6)");
    copy.awaitEqual("*");

    copy.sql(
        "ALTER TABLE $ ADD COLUMN fee numeric(50,10) NOT NULL DEFAULT 1.5; INSERT INTO $ VALUES (7,"
            + " 7, 7, 1234567890123456789012345678901234567890.0123456789)");
    copy.awaitEqual("*");

    copy.sql("ALTER TABLE $ RENAME COLUMN n TO m; UPDATE $ SET m = 8 WHERE id = 7");
    String column = "%s.%s.n".formatted(copy.schema(), copy.name);
    awaitCause(copy.name, "add " + column + " to milena.dropped.columns");
    assertThat(copy.sql("SELECT n FROM $_copy WHERE id = 7")).isEqualTo("7");
    copy.apply(copy.source() + "\nmilena.dropped.columns = " + column, copy.sink());
    copy.awaitEqual("id, amount, fee, m");

    copy.sql("TRUNCATE TABLE $");
    copy.awaitEqual("id");
    copy.remove();
  }

  @ParameterizedTest
  @EnumSource
  void theCopyFollowsRewrittenAndReplacedTablesAndReportsADroppedOne(Database database)
      throws Exception {
    Copy copy = new Copy("swap", database);
    String columns = " (id int PRIMARY KEY, n numeric(10,2)); ";
    copy.sql("CREATE TABLE $" + columns + "INSERT INTO $ VALUES (1, 1.25), (2, 2.25)");
    copy.sql("CREATE TABLE $_other" + columns + "INSERT INTO $_other VALUES (1, 1)");
    copy.sql("CREATE TABLE $_log (n int); INSERT INTO $_log VALUES (1)");
    if (database == Database.POSTGRES) {
      copy.sql("ALTER TABLE $_log REPLICA IDENTITY FULL");
    }
    copy.apply(
        copy.source()
                .replace(
                    "table.include.list = ",
                    "table.include.list = %1$s.%2$s_other, %1$s.%2$s_log, "
                        .formatted(copy.schema(), copy.name))
            + "include.schema.changes = false",
        copy.sink());
    copy.awaitEqual("*");

    // The update is older than the rewrite, so it must not replace the copied row.
    copy.sql(
        database == Database.POSTGRES
            ? "UPDATE $ SET n = 3.25 WHERE id = 2; ALTER TABLE $ ALTER n TYPE numeric(10,2) USING n"
                + " * 100; ALTER TABLE $_log ALTER n TYPE bigint; CLUSTER $_other USING"
                + " $_other_pkey"
            : "UPDATE $ SET n = 3.25 WHERE id = 2; ALTER TABLE $ MODIFY n numeric(10,0); ALTER"
                + " TABLE $ MODIFY n numeric(10,2); ALTER TABLE $_log MODIFY n bigint; ALTER"
                + " TABLE $_other ADD INDEX (n), COMMENT 'modify'");
    copy.awaitEqual("*");

    copy.sql("DROP TABLE $; CREATE TABLE $" + columns + "INSERT INTO $ VALUES (2, 20), (3, 30)");
    copy.awaitEqual("*");
    copy.sql("CREATE TABLE $_new" + columns + "INSERT INTO $_new VALUES (3, 33), (4, 44)");
    copy.sql("ALTER TABLE $ RENAME TO $_old; ALTER TABLE $_new RENAME TO $");
    copy.awaitEqual("*");
    copy.sql("INSERT INTO $ VALUES (5, 55)");
    copy.awaitEqual("*");
    assertThat(records(copy.topic() + "_other")).hasSize(1);
    assertThat(records(copy.topic() + "_log")).hasSize(1);
    assertThat(chain.milena(0, "topics list")).doesNotContainPattern("(?m)^" + copy.name + "\\s");

    copy.sql(database == Database.POSTGRES ? "DROP TABLE $" : "RENAME TABLE shop.$ TO warehouse.$");
    String remedy = "connect verify %s --repair".formatted(copy.name);
    awaitCheck("dropped or renamed table", copy.schema() + "." + copy.name, remedy);
    chain.milena(0, "connect restart " + copy.name);
    copy.sql("INSERT INTO $_other VALUES (2, 2)");
    chain.await(() -> records(copy.topic() + "_other").size() == 2, "other tables flow");
    assertThat(copy.sql("SELECT count(*) FROM $_copy")).isEqualTo("3");
    assertThat(chain.status(copy.name).toString()).contains(remedy);
    chain.milena(ExitCode.FAILURE, remedy); // The table without a key cannot be compared.
    assertThat(copy.sql("SELECT count(*) FROM $_copy")).isEqualTo("0");
    chain.await(() -> chain.status(copy.name).at("/health/warnings").isEmpty(), "no warning");
    copy.remove();
  }

  @ParameterizedTest
  @EnumSource
  void neitherARepairNorAResetBypassesTheStopAtARenamedColumn(Database database) throws Exception {
    Copy copy = new Copy("renamed", database);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY, n int); INSERT INTO $ VALUES (1, 1)");
    copy.apply();
    copy.awaitEqual("*");
    copy.sql("ALTER TABLE $ RENAME COLUMN n TO m");
    String column = "%s.%s.n".formatted(copy.schema(), copy.name);
    String stop = "add " + column + " to milena.dropped.columns";

    chain.milena(ExitCode.FAILURE, "connect verify --repair " + copy.name);
    awaitCause(copy.name, stop);
    long stops = occurrences(copy.name, stop);
    chain.milena(0, "connect reset " + copy.name);
    chain.await(() -> occurrences(copy.name, stop) > stops + 3, "the source stops again");
    assertThat(records(copy.topic())).hasSize(1);

    copy.apply(copy.source() + "\nmilena.dropped.columns = " + column, copy.sink());
    copy.awaitEqual("id, m");
    copy.remove();
  }

  @Test
  void theCopyFollowsARenamedValueOfAnEnumAndAttachedOrRemovedPartitions() throws Exception {
    Copy copy = new Copy("parts", Database.POSTGRES);
    copy.sql(
        """
        CREATE TYPE $_state AS ENUM ('new', 'paid');
        CREATE TABLE $ (id int PRIMARY KEY, state $_state) PARTITION BY LIST (id);
        CREATE TABLE $_1 PARTITION OF $ FOR VALUES IN (1); INSERT INTO $ VALUES (1, 'new');
        CREATE TABLE $_3 (LIKE $ INCLUDING ALL); INSERT INTO $_3 VALUES (3, 'paid')
        """);
    copy.apply(copy.source() + "\npublish.via.partition.root = true", copy.sink());
    copy.awaitEqual("*");
    copy.sql(
        "ALTER TYPE $_state ADD VALUE 'sent'; CREATE TABLE $_2 PARTITION OF $ FOR VALUES IN (2)");
    copy.sql("INSERT INTO $ VALUES (2, 'sent')");
    copy.awaitEqual("*");
    copy.sql("ALTER TYPE $_state RENAME VALUE 'new' TO 'open'");
    copy.awaitEqual("*");
    assertThat(records(copy.topic())).as("only the renaming has caused a copy").hasSize(4);
    copy.sql("ALTER TABLE $ ATTACH PARTITION $_3 FOR VALUES IN (3)");
    copy.awaitEqual("*");
    copy.sql("DROP TABLE $_1");
    copy.awaitEqual("*");
    copy.remove();
  }

  @Test
  void aDeletedTopicIsReportedUntilTheCopyIsRepaired() throws Exception {
    Copy copy = new Copy("deleted", Database.POSTGRES);
    String sink = copy.name + "-sink";
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1), (2)");
    copy.apply();
    copy.awaitEqual("*");
    chain.await(() -> knownTopics(copy.name) && knownTopics(sink), "the topic's ID is stored");
    chain.milena(0, "topics delete --yes " + copy.topic());
    awaitCause(sink, "no topic to read");
    assertThat(chain.status(sink).path("state").asText()).isEqualTo("WAITING");
    awaitCheck("A topic was deleted (" + copy.topic(), "deleted with its rows");
    assertThat(verify(1, sink)).containsExactly("UNKNOWN 0 0 0 0");

    chain.killWorker(worker);
    chain.milena(0, "topics create --config cleanup.policy=compact " + copy.topic());
    copy.sql("DELETE FROM $ WHERE id = 1; INSERT INTO $ VALUES (3)");
    startWorker();
    awaitCheck("deleted and created again", "connect verify %s --repair".formatted(copy.name));
    chain.milena(0, "connect verify --repair " + copy.name);
    copy.awaitEqual("*");
    for (String name : List.of(copy.name, sink)) {
      chain.await(() -> chain.status(name).at("/health/warnings").isEmpty(), "no warning");
    }
    copy.remove();
  }

  private static boolean knownTopics(String pipeline) throws IOException {
    String key = "[\"%s\",{\"milena\":\"topics\"}]".formatted(pipeline);
    return records("connect-offsets").stream().anyMatch(record -> key.equals(record.key()));
  }

  @Test
  void anAbandonedTransactionIsNamedAndCountsAsDelay() throws Exception {
    Copy copy = new Copy("open", Database.POSTGRES);
    chain.milena(0, "topics create " + copy.topic());
    Files.writeString(copy.files().resolve("open.properties"), copy.sink());
    chain.grant(copy.files());
    Map<String, Object> settings = chain.client();
    settings.putAll(Map.of("transactional.id", "abandoned", "transaction.timeout.ms", 900_000));
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(copy.topic(), "a", "{\"n\":1}")).get();
      chain.milena(0, "connect apply " + copy.files());
      String position = "offset 0 of %s-0".formatted(copy.topic());
      awaitCause("open", "has left a transaction open at " + position);
      assertThat(chain.status("open").at("/health/delay_seconds").asInt()).isGreaterThan(4);
      assertThat(chain.milena(ExitCode.FAILURE, "connect verify open"))
          .contains(copy.topic() + "-0 cannot be read beyond offset 0", "left a transaction open");
      producer.commitTransaction();
    }
    assertThat(verify(0, "open")).containsExactly("EQUAL 1 0 0 0");
    chain.await(() -> chain.status("open").path("state").asText().equals("RUNNING"), "it runs");
    copy.remove();
  }

  private static long occurrences(String pipeline, String text) throws IOException {
    return Files.readAllLines(chain.first().log(pipeline)).stream()
        .filter(line -> line.contains(text))
        .count();
  }

  @ParameterizedTest
  @EnumSource
  void anAddedTableIsCopiedWithoutRepeatingTheOthers(Database database) throws Exception {
    Copy first = new Copy("first", database);
    Copy added = new Copy("added", database);
    first.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1)");
    added.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (2), (3)");
    first.apply();
    first.awaitEqual("*");
    String table = added.schema() + "." + added.name;

    assertThat(
            first.apply(
                first
                    .source()
                    .replace("table.include.list = ", "table.include.list = " + table + ", "),
                added.sink().replace(added.topic(), first.name + "." + table)))
        .contains("the existing rows of " + table + " are copied");
    added.sql("DELETE FROM $ WHERE id = 2; INSERT INTO $ VALUES (4)");
    added.awaitEqual("*");
    assertThat(chain.milena(0, "connect apply " + first.files()))
        .contains(first.name + ": unchanged");
    added.sql("INSERT INTO $ VALUES (5)");
    added.awaitEqual("*");
    assertThat(records(first.topic())).hasSize(1);
    first.remove();
  }

  @Test
  void aQuietSlotAdvancesAndAResetAfterItsLossDeletesTheMissedRows() throws Exception {
    Copy copy = new Copy("slot", Database.POSTGRES);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1), (2), (3)");
    copy.apply();
    copy.awaitEqual("*");
    String end =
        postgres.elsewhere(
            "CREATE TABLE busy AS SELECT generate_series(1, 100000); SELECT pg_current_wal_lsn()");
    String advanced =
        "SELECT restart_lsn > '%s' FROM pg_replication_slots WHERE slot_name = 'milena_$'"
            .formatted(end);
    // The server moves the restart position to a checkpoint that the source has passed.
    chain.await(
        () -> postgres.elsewhere("CHECKPOINT").isEmpty() && copy.sql(advanced).equals("t"),
        "the slot advances");
    chain.milena(0, "connect restart " + copy.name);
    copy.sql("INSERT INTO $ VALUES (4)");
    copy.awaitEqual("*");
    assertThat(records(copy.topic())).hasSize(4);

    chain.killWorker(worker);
    chain.await(
        () ->
            copy.sql("SELECT active FROM pg_replication_slots WHERE slot_name = 'milena_$'")
                .equals("f"),
        "the slot is released");
    copy.sql("SELECT pg_drop_replication_slot('milena_$'); DELETE FROM $ WHERE id = 3");
    awaitCheck("No Connect worker is running");
    assertThat(chain.get("/pipelines"))
        .contains("\"name\":\"slot_postgres\"", "\"state\":\"WAITING\"");
    startWorker();
    awaitCause(copy.name, "connect reset");
    chain.milena(0, "connect reset " + copy.name);
    copy.awaitEqual("*");

    assertThat(copy.remove()).contains("the replication slot milena_slot_postgres was dropped");
    assertThat(
            copy.sql(
                "SELECT slot_name FROM pg_replication_slots WHERE slot_name = 'milena_$' UNION"
                    + " SELECT pubname FROM pg_publication WHERE pubname = 'milena_$'"))
        .isEmpty();
    copy.sql("DELETE FROM $");
    copy.apply();
    copy.awaitEqual("*");
    copy.remove();
  }

  @Test
  void changeEventsInARenamedTopicConvergeAndAWiderKeyDeletesNoRow() throws Exception {
    Copy copy = new Copy("events", Database.POSTGRES);
    copy.sql("CREATE TABLE $ (id serial PRIMARY KEY, n int); INSERT INTO $ (n) VALUES (1), (2)");
    copy.apply(
        copy.source().replaceAll("(?m)^transforms.*", "")
            + """
            topic.creation.default.partitions = 3
            transforms = route
            transforms.route.type = org.apache.kafka.connect.transforms.RegexRouter
            transforms.route.regex = (.*)
            transforms.route.replacement = $1.all
            """,
        copy.sink().replace(copy.topic(), copy.topic() + ".all"));
    copy.awaitEqual("*");
    copy.sql("TRUNCATE $; INSERT INTO $ (n) SELECT generate_series(1, 20)");
    copy.awaitEqual("*");

    // The new snapshot writes each row under other bytes, and most to another partition.
    copy.sql("ALTER TABLE $ ALTER id TYPE bigint");
    chain.milena(0, "connect reset " + copy.name);
    copy.sql("INSERT INTO $ (n) VALUES (0)");
    copy.awaitEqual("*");
    assertThat(verify(0, copy.name)).containsExactly("EQUAL 21 0 0 0", "EQUAL 21 0 0 0");

    // Connect forgets the topics of a removed source.
    chain.milena(0, "connect remove " + copy.name);
    copy.sql("DELETE FROM $ WHERE n > 10");
    chain.milena(0, "connect apply " + copy.files());
    copy.awaitEqual("*");
    copy.remove();
  }

  @Test
  void aTruncationThatIsInterruptedByACrashIsCompleted() throws Exception {
    Copy copy = new Copy("large", Database.POSTGRES);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ SELECT generate_series(1, 60000)");
    copy.apply();
    copy.awaitEqual("count(*)");
    assertThat(verify(0, copy.name)).containsExactly("EQUAL 60000 0 0 0", "EQUAL 60000 0 0 0");
    copy.sql("TRUNCATE $; INSERT INTO $ VALUES (7)");
    chain.await(
        () -> !copy.sql("SELECT count(*) FROM $_copy").equals("60000"), "the deletion begins");
    chain.killWorker(worker);
    startWorker();
    copy.awaitEqual("count(*), max(id)");
    copy.remove();
  }

  @Test
  void aRemovalKeepsTheSlotAndThePublicationOfOthers() throws Exception {
    Copy copy = new Copy("foreign", Database.POSTGRES);
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1); CREATE PUBLICATION milena_$"
            + " FOR TABLE $");
    copy.sql("SELECT pg_create_logical_replication_slot('milena_$', 'pgoutput')");
    copy.apply();
    copy.awaitEqual("*");
    assertThat(copy.remove())
        .contains("SELECT pg_drop_replication_slot('milena_foreign_postgres')")
        .doesNotContain("was dropped");
    assertThat(
            copy.sql(
                "SELECT count(*) FROM pg_replication_slots, pg_publication WHERE slot_name ="
                    + " 'milena_$' AND pubname = slot_name"))
        .isEqualTo("1");
  }

  @Test
  void aPlainNumericIsExactAndNaNStopsTheSource() throws Exception {
    Copy copy = new Copy("plain", Database.POSTGRES);
    copy.sql(
        "CREATE TABLE $ (id numeric PRIMARY KEY, fx numeric, note text); INSERT INTO $ VALUES"
            + " (12345678901234567.89, 1e60 + 0.000740740740740741, 'a'), (12345678901234567.88,"
            + " NULL, 'b'); ALTER TABLE $ REPLICA IDENTITY FULL");
    copy.apply();
    copy.awaitEqual("*");
    copy.sql("ALTER TABLE $ ADD COLUMN more numeric; INSERT INTO $ VALUES (1, 1, 'c', 1 / 3.0)");
    copy.awaitEqual("*");
    copy.sql("INSERT INTO $ VALUES (2, 'NaN')");
    assertThat(awaitCause(copy.name, "decimal.handling.mode = string")).contains(".fx");
    assertThat(copy.sql("SELECT count(*) FROM $_copy WHERE id = 2")).isEqualTo("0");
    copy.remove();
  }

  @Test
  void aSinkThatMayNotAlterItsTableStopsInsteadOfRounding() throws Exception {
    Copy copy = new Copy("narrow", Database.POSTGRES);
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, at timestamp); INSERT INTO $ VALUES (1, '2027-01-05"
            + " 10:00:00.123456'); CREATE TABLE $_copy (id int PRIMARY KEY, at timestamp(3))");
    copy.apply(copy.source(), copy.sink().replace("evolution = basic", "evolution = none"));
    String remedy = "ALTER TABLE \"narrow_postgres_copy\" ALTER COLUMN \"at\" TYPE timestamp(6)";
    awaitCause(copy.name + "-sink", remedy);
    assertThat(copy.sql("SELECT count(*) FROM $_copy")).isEqualTo("0");
    chain.await(
        () -> chain.status(copy.name + "-sink").at("/health/delay_seconds").asLong() >= 3,
        "the delay grows");
    copy.sql(remedy);
    copy.awaitEqual("*");
    chain.await(
        () -> chain.status(copy.name + "-sink").at("/health/delay_seconds").asLong() == 0,
        "the delay ends");
    copy.remove();
  }

  @Test
  void aNullKeyStopsASinkAndARepairLeavesItsRows() throws Exception {
    Copy copy = new Copy("nokey", Database.POSTGRES);
    String sink = copy.name + "-sink";
    String byName =
        copy.sink()
                .replace("record_key", "record_value")
                .replace("delete.enabled = true", "delete.enabled = false")
            + "\nprimary.key.fields = name\n";
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, name text, n int); INSERT INTO $ VALUES (1, 'a', 1)");
    copy.apply(copy.source(), byName);
    copy.awaitEqual("id, n");
    copy.sql("INSERT INTO $ VALUES (2, NULL, 2); INSERT INTO $ VALUES (3, 'c', 3)");
    assertThat(awaitCause(sink, "the key column name is NULL")).contains("COALESCE");

    copy.sql("UPDATE $_copy SET n = 7");
    assertThat(chain.milena(1, "connect verify --repair " + sink))
        .contains("cannot be repaired until it continues");
    assertThat(copy.sql("SELECT n FROM $_copy WHERE id = 1")).as("no replay").isEqualTo("7");

    copy.apply(copy.source(), byName + "errors.tolerance = all\n");
    chain.await(() -> copy.sql("SELECT count(*) FROM $_copy").equals("2"), "the sink continues");
    copy.remove();
  }

  @Test
  void aWidenedColumnOfMariaDbKeepsItsDefinition() throws Exception {
    Copy copy = new Copy("kept", Database.MARIADB);
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, s text); INSERT INTO $ VALUES (1, 'long'); CREATE"
            + " TABLE $_copy (id int PRIMARY KEY, s varchar(2) COLLATE latin1_bin NOT NULL DEFAULT"
            + " 'x,' COMMENT 'ours')");
    copy.apply();
    copy.awaitEqual("*");
    assertThat(copy.sql("SHOW CREATE TABLE $_copy"))
        .contains(
            "`s` longtext CHARACTER SET latin1 COLLATE latin1_bin NOT NULL DEFAULT 'x,' COMMENT"
                + " 'ours'");
    copy.remove();
  }

  @Test
  void timesOfMariaDbAreExactAndAZeroDateStopsTheSource() throws Exception {
    Copy copy = new Copy("zero", Database.MARIADB);
    String row =
        "INSERT INTO $ VALUES (%d, '2024-08-30', '1969-08-30 09:00:00.000001', '2024-08-30"
            + " 09:00:01', '2024-08-30 09:00:00.120', '12:30:00.5')";
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, d date, fine datetime(6), coarse datetime NOT NULL"
            + " DEFAULT NOW(), at timestamp(3) NULL, t time(6)); "
            + row.formatted(1));
    copy.apply();
    String columns =
        "id, d, fine, CAST(at AS datetime(6)), CAST(coarse AS datetime(6)), CAST(t AS time(6))";
    copy.awaitEqual(columns);
    copy.sql(row.formatted(2));
    copy.awaitEqual(columns);
    assertThat(records(copy.topic()))
        .hasSize(2)
        .allSatisfy(record ->
            assertThat(record.value())
                .contains("\"coarse\":1725008401000,\"at\":\"2024-08-30T03:30:00.120Z\""));

    copy.sql("INSERT INTO $ (id, d) VALUES (3, '0000-00-00')");
    assertThat(awaitCause(copy.name, "column d has 0000-00-00")).contains("id=3", "connect reset");
    copy.sql("UPDATE $ SET d = NULL WHERE id = 3");
    chain.milena(0, "connect reset " + copy.name);
    copy.awaitEqual(columns);
    copy.remove();
  }

  @Test
  void anEditOfAPausedPipelineAppliesToTheWaitingRows() throws Exception {
    Copy copy = new Copy("edit", Database.POSTGRES);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY, secret text); INSERT INTO $ VALUES (0, 'old')");
    copy.apply();
    copy.awaitEqual("*");
    chain.milena(0, "connect pause " + copy.name);
    chain.await(
        () ->
            chain
                .status(copy.name)
                .path("parts")
                .findValuesAsText("state")
                .equals(List.of("PAUSED", "PAUSED")),
        "it pauses");
    copy.sql("INSERT INTO $ SELECT g, 'secret' FROM generate_series(1, 200) g");
    // The transform fails on any record that is not a row, such as a heartbeat.
    copy.apply(
        copy.source().replace("transforms = unwrap", "transforms = unwrap, mask, key")
            + """
            transforms.mask.type = org.apache.kafka.connect.transforms.MaskField$Value
            transforms.mask.fields = secret
            transforms.mask.replacement = hidden
            transforms.mask.predicate = tombstone
            transforms.mask.negate = true
            predicates = tombstone
            predicates.tombstone.type = org.apache.kafka.connect.transforms.predicates.RecordIsTombstone
            transforms.key.type = org.apache.kafka.connect.transforms.ExtractField$Key
            transforms.key.field = id
            """,
        copy.sink() + "primary.key.fields = id");
    chain.await(
        () -> chain.status(copy.name).path("state").asText().equals("PAUSED"), "it stays paused");
    chain.milena(0, "connect resume " + copy.name);
    copy.awaitEqual("id");
    assertThat(copy.sql("SELECT DISTINCT secret FROM $_copy WHERE id > 0")).isEqualTo("hidden");
    copy.sql("TRUNCATE $");
    copy.awaitEqual("id");
    copy.remove();
  }

  @ParameterizedTest
  @ValueSource(strings = {"Avro", "Protobuf", "JsonSchema"})
  void aSinkOnItsDefaultsReadsTheFormatsOfTheRegistry(String format) throws Exception {
    Copy copy = new Copy(format, Database.POSTGRES);
    copy.sql(
        "CREATE TABLE $ (id int PRIMARY KEY, amount numeric(12,2)); INSERT INTO $ VALUES (1, 12.5),"
            + " (2, NULL)");
    copy.apply(
        copy.source()
            + "key.converter = %1$sConverter\nvalue.converter = %1$sConverter".formatted(format),
        copy.sink());
    copy.awaitEqual("*");
    copy.sql("TRUNCATE $; INSERT INTO $ VALUES (3, 0.01)");
    copy.awaitEqual("*");
    copy.remove();
  }

  @Test
  void aSinkOnItsDefaultsReadsPlainJsonWithATextKey() throws Exception {
    Copy copy = new Copy("json", Database.POSTGRES);
    chain.milena(0, "topics create " + copy.topic());
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(chain.client(), new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>(copy.topic(), "gone", null));
      producer.send(new ProducerRecord<>(copy.topic(), "007", "{\"N\":1,\"TAGS\":null}"));
      producer.send(new ProducerRecord<>(copy.topic(), "a", "{\"N\":2.25,\"TAGS\":[\"x\"]}"));
      producer.send(new ProducerRecord<>(copy.topic(), "b", "{\"N\":null,\"TAGS\":null}"));
    }
    copy.sql(
        "CREATE TABLE $ (record_key text, n numeric, tags text); INSERT INTO $ VALUES ('007', 1,"
            + " NULL), ('a', 2.25, '[\"x\"]'), ('b', NULL, NULL)");
    Files.writeString(copy.files().resolve("json.properties"), copy.sink());
    chain.grant(copy.files());
    chain.milena(0, "connect apply " + copy.files());
    copy.awaitEqual("record_key, n, tags");
    copy.remove();
  }

  @Test
  void aTableWithoutAKeyGetsAnOrdinaryTopic() throws Exception {
    Copy copy = new Copy("keyless", Database.MARIADB);
    copy.sql("CREATE TABLE $ (n decimal(60,2)); INSERT INTO $ VALUES (1e50 + 0.5)");
    copy.apply(
        copy.source(),
        copy.sink().replaceAll("(?m)^(insert.mode|primary.key.mode|delete.enabled).*", ""));
    copy.awaitEqual("*");
    copy.remove();
  }

  @Test
  void theDryRunWarnsOfTheBinlogRetentionOfAmazonRds() throws Exception {
    Copy copy = new Copy("rds", Database.MARIADB);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1)");
    Path file = Files.writeString(copy.files().resolve("rds.properties"), copy.source());
    chain.grant(file);
    String procedure =
        "CREATE OR REPLACE PROCEDURE rds_show_configuration() SELECT 'binlog retention hours' AS"
            + " name, %s AS value";
    mariaDb.sql("mysql", procedure.formatted("NULL"));
    assertThat(chain.milena(0, "connect apply --dry-run " + file))
        .contains("rds_set_configuration");
    mariaDb.sql("mysql", procedure.formatted("168"));
    assertThat(chain.milena(0, "connect apply --dry-run " + file)).doesNotContain("RDS");
  }

  @ParameterizedTest
  @EnumSource
  void verifyFindsAndRepairsEachDifference(Database database) throws Exception {
    Copy copy = new Copy("verify", database);
    copy.sql(
        database == Database.POSTGRES
            ?
"""
CREATE TABLE $ (id bigint, day date, n numeric(12,2), fx numeric DEFAULT 0.1, r real DEFAULT 0.1,
  d float8 DEFAULT 1e-7, ok bool DEFAULT true, c char(4) DEFAULT 'a', u uuid DEFAULT gen_random_uuid(),
  b bytea DEFAULT 'ab', j jsonb DEFAULT '{"b": 1.0, "a": []}', at timestamptz DEFAULT now(),
  local timestamp DEFAULT now(), t time DEFAULT '09:00:00.5', tags text[] DEFAULT '{x,NULL}',
  PRIMARY KEY (id, day));
ALTER TABLE $ REPLICA IDENTITY FULL
"""
            :
"""
CREATE TABLE $ (id bigint, day date, n numeric(12,2), d double DEFAULT 1e-7, ok bool DEFAULT true,
  c char(4) DEFAULT 'a', b varbinary(9) DEFAULT 'ab', local datetime(6) DEFAULT now(6),
  at timestamp(3) DEFAULT now(3), t time(6) DEFAULT '09:00:00.5', PRIMARY KEY (id, day))
""");
    copy.sql(
        "INSERT INTO $ (id, day, n) VALUES (1, '2027-01-05', 1), (2, '2027-01-05', 2), (3,"
            + " '2027-01-05', 3), (9007199254740992, '2027-01-05', 4)");
    copy.apply();
    copy.awaitEqual("id, n");
    copy.sql("UPDATE $ SET n = 1.5 WHERE id = 1");
    copy.awaitEqual("id, n");
    assertThat(verify(0, copy.name)).containsExactly("EQUAL 4 0 0 0", "EQUAL 4 0 0 0");

    // Neither database logs these changes of the source.
    String changes = "DELETE FROM $ WHERE id = 2; UPDATE $ SET n = 30 WHERE id = 3; ";
    copy.sql(
        database == Database.POSTGRES
            ? "BEGIN; ALTER PUBLICATION milena_$ DROP TABLE $; "
                + changes
                + "ALTER PUBLICATION milena_$ ADD TABLE $; COMMIT"
            : "SET sql_log_bin = 0; " + changes);
    copy.sql(
        "DELETE FROM $_copy WHERE id = 1; INSERT INTO $_copy (id, day, n) VALUES (9007199254740993,"
            + " '2027-01-05', 5)");
    assertThat(chain.milena(ExitCode.FAILURE, "connect verify " + copy.name))
        .contains(
            "extra {\"day\":\"2027-01-05\",\"id\":2}",
            "\"id\":3} in n",
            "missing day=\"2027-01-05\", id=\"1\"");
    assertThat(verify(0, copy.name + " --repair"))
        .satisfiesExactly(
            topic -> assertThat(topic).isEqualTo("REPAIRED 3 0 1 1"),
            sink -> assertThat(sink).isEqualTo("REPAIRED 3 0 1 0"));
    copy.awaitEqual("id, n");
    assertThat(verify(0, copy.name + "-sink")).containsExactly("EQUAL 3 0 0 0");

    chain.milena(0, "connect pause " + copy.name + "-sink");
    chain.milena(0, "topics delete --yes " + copy.topic());
    chain.milena(0, "topics create " + copy.topic());
    assertThat(chain.milena(ExitCode.FAILURE, "connect verify " + copy.name + "-sink"))
        .contains("extra day=\"2027-01-05\", id=\"1\"");
    copy.remove();
  }

  @Test
  void anEarlierPipelineKeepsItsSettingsAndIsNamedUntilItOptsIn() throws Exception {
    Copy copy = new Copy("earlier", Database.POSTGRES);
    copy.sql("CREATE TABLE $ (id int PRIMARY KEY); INSERT INTO $ VALUES (1), (2)");
    Path file = Files.writeString(copy.files().resolve(copy.name + ".properties"), copy.source());
    chain.grant(file);
    // The configuration that an earlier release has stored for this file.
    Map<String, String> stored =
        ConnectorSettings.of(
            new Pipeline(PipelineFile.read(file).getFirst()),
            new WorkerGroup(WorkerGroup.DEFAULT),
            Set.of(),
            Map.of("interval.handling.mode", "string"),
            false);
    assertThat(
            chain
                .rest(
                    "PUT",
                    worker + "/connectors/" + copy.name + "/config",
                    Messages.tree(stored).toString())
                .statusCode())
        .isEqualTo(201);
    assertThat(copy.apply()).contains(copy.name + ": unchanged");
    copy.awaitEqual("*");
    awaitCheck("Pipeline earlier_postgres may differ from its source", "milena.exact.copy = true");
    chain.await(
        () ->
            chain
                .get("/metrics")
                .contains(
                    "milena_pipeline_slot_retained_bytes{group=\"connect\",pipeline=\"earlier_postgres\"}"),
        "the slot has a metric");
    assertThat(chain.get("/metrics"))
        .contains(
            "milena_connect_workers{group=\"connect\"} 1",
            "milena_pipeline_state{group=\"connect\",pipeline=\"earlier_postgres\",state=\"running\"}"
                + " 1",
            "milena_pipeline_delay_seconds{group=\"connect\",pipeline=\"earlier_postgres\"}");
    copy.sql("TRUNCATE $; INSERT INTO $ VALUES (3)");
    copy.awaitEqual("max(id)");
    assertThat(chain.milena(ExitCode.FAILURE, "connect verify --repair " + copy.name))
        .contains("set milena.exact.copy = true");

    copy.apply(copy.source() + "milena.exact.copy = true", copy.sink());
    assertThat(verify(0, copy.name + " --repair"))
        .containsExactly("REPAIRED 1 0 2 0", "EQUAL 1 0 0 0");
    awaitCheck("topics alter " + copy.topic() + " --config cleanup.policy=compact");
    copy.remove();
  }

  /** Returns the outcome, and the counts of all, missing, extra and changed rows, of each copy. */
  private static List<String> verify(int exitCode, String words) throws IOException {
    return new ObjectMapper()
        .readTree(chain.milena(exitCode, "connect verify --output json " + words))
        .valueStream()
        .map(result ->
            Stream.of("outcome", "rows", "missing", "extra", "changed")
                .map(name -> result.path(name).asText())
                .collect(Collectors.joining(" ")))
        .toList();
  }

  private static String awaitCause(String pipeline, String text) throws Exception {
    AtomicReference<String> cause = new AtomicReference<>("");
    chain.await(
        () -> {
          cause.set(chain.status(pipeline).path("cause").asText());
          return cause.get().contains(text);
        },
        pipeline + " reports " + text);
    return cause.get();
  }

  private static void awaitCheck(String... texts) throws Exception {
    Await.await("check reports " + texts[0])
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(chain.milena(ExitCode.FAILURE, "check")).contains(texts));
  }

  private static List<ConsumerRecord<String, String>> records(String topic) throws IOException {
    Map<String, Object> settings = chain.client();
    settings.put("isolation.level", "read_committed");
    settings.put("auto.offset.reset", "earliest");
    List<ConsumerRecord<String, String>> records = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(
          consumer.partitionsFor(topic).stream()
              .map(each -> new TopicPartition(topic, each.partition()))
              .toList());
      for (var end : consumer.endOffsets(consumer.assignment()).entrySet()) {
        while (consumer.position(end.getKey()) < end.getValue()) {
          consumer.poll(Duration.ofMillis(100)).forEach(records::add);
        }
      }
    }
    return records;
  }
}
