package io.milena.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.ExitCode;
import io.milena.common.files.PropertiesFile;
import io.milena.connect.pipeline.WorkerDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests a pipeline from a real MariaDB server into a real OpenSearch server, on a worker that has
 * only the permissions from {@code connect grant}. The tests share the pipeline, and each leaves
 * source and sink in sync.
 */
@Timeout(400)
@Tag("extended")
@Isolated
class ConnectChainIT {

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Chain chain;
  private static String worker;
  private static String firstDryRun;
  private static String topicsAfterDryRun;

  @BeforeAll
  @Timeout(900)
  static void start() throws Exception {
    Chain.assumeMariaDb();
    chain = new Chain(directory);
    chain.start();
    chain.grant(chain.pipelines);
    worker = chain.startWorker("first");
    firstDryRun = chain.milena(0, "connect apply --dry-run " + chain.pipelines);
    topicsAfterDryRun = chain.milena(0, "topics list --names");
    chain.milena(0, "connect apply " + chain.pipelines);
    assertThat(chain.awaitEqual()).isEqualTo(500);
  }

  @AfterAll
  static void stop() throws Exception {
    if (chain != null) {
      chain.close();
    }
  }

  @Test
  void aDryRunShowsThreeRowsAfterEachTransformAndWritesNothing() {
    assertThat(firstDryRun)
        .doesNotContain("skipped", "warning", "sesame42")
        .containsPattern(
            "read .*\"after\".*\n"
                + " +unwrap .*\"prod_name\".*\n"
                + " +rename .*\"name\".*\n"
                + " +uuid .*\"id\":\"[0-9a-f-]{36}\"");
    assertThat(firstDryRun.lines().filter(line -> line.contains(" read ")))
        .as("three of the source, and the same in the sink")
        .hasSize(6);
    assertThat(topicsAfterDryRun.lines()).allMatch(topic -> topic.startsWith("connect-"));
  }

  @Test
  void reportsAllSourceErrorsAtOnceWithTheirLines() throws Exception {
    String text =
        chain
            .text("shop")
            .replace("${env:SHOP_PASSWORD}", "${env:PATH}")
            .replace("database.include", "databse.include")
            .replace("topic.prefix = db", "value.converter.schemas.enable = true")
            .replace(
                "include.schema.changes = false", "topic.creation.default.replication.factor = 3")
            .replace("ConvertUuid", "ConvertUid");
    assertThat(faults("shop", text))
        .contains(
            "shop.properties:7: unknown setting databse.include.list: did you mean"
                + " database.include.list?",
            "shop.properties:9: value.converter.schemas.enable has no effect unless value.converter"
                + " is set",
            "shop.properties:10: replication factor 3 exceeds the number of nodes (1)",
            "did you mean io.milena.connect.transforms.ConvertUuid?",
            "topic.prefix is missing")
        .containsPattern(
            "shop.properties:6: .*Access denied.*check the user and database.password");
  }

  @Test
  void applyRejectsWhatItsDryRunRejectsAndTombstonesMustKeepTheKeyOfTheirRow() throws Exception {
    String text =
        chain.text("shop").replaceFirst("transforms = .*", "$0, rekey")
            + """
            transforms.rekey.type = org.apache.kafka.connect.transforms.ValueToKey
            transforms.rekey.fields = name
            """;
    String bypass =
        """
        predicates = tombstone
        predicates.tombstone.type = org.apache.kafka.connect.transforms.predicates.RecordIsTombstone
        transforms.rekey.predicate = tombstone
        transforms.rekey.negate = true
        """;
    Path file = Files.writeString(directory.resolve("shop.properties"), text);

    assertThat(chain.milena(ExitCode.USAGE, "connect apply " + file))
        .contains("shop: rejected", "transform rekey fails at a simulated", "milena.sample");
    assertThat(chain.milena(0, "connect apply --dry-run " + Files.writeString(file, text + bypass)))
        .contains("a row gets the key {\"name\":", "will not delete it");
  }

  @Test
  void detectsDatabaseThatIsNotConfiguredForChangeCapture() throws Exception {
    chain.sql("SET GLOBAL binlog_format = STATEMENT");
    try {
      assertThat(faults("shop", chain.text("shop")))
          .contains("shop.properties:3: the server does not log row changes");
    } finally {
      chain.sql("SET GLOBAL binlog_format = ROW");
    }
  }

  @Test
  void reportsJdbcSinkErrorsForPasswordTopicAndSchemalessRecords() throws Exception {
    String text =
        """
        connector.class = JdbcSinkConnector
        topics = db.shop.products, db.shop.prodcts
        connection.url = jdbc:mariadb://127.0.0.1:%d/shop
        connection.username = debezium
        connection.password = ${env:PATH}
        primary.key.mode = record_key
        key.converter = JsonConverter
        key.converter.schemas.enable = false
        value.converter = StringConverter
        insert.mode = upsret
        """
            .formatted(chain.shopPort);
    assertThat(faults("copy", text))
        .contains(
            "copy.properties:2: warning: topic db.shop.prodcts does not exist: did you mean"
                + " db.shop.products?",
            "copy.properties:7: warning: the keys are JSON with schemas",
            "copy.properties:9: the values are of type string, but a JDBC sink needs rows",
            "copy.properties:10: insert.mode is 'upsret': choose one of insert, upsert, update")
        .containsPattern("copy.properties:5: .*Access denied");
  }

  @Test
  void reportsWhatWorkerIsMissingAndHowToGetIt() throws Exception {
    assertThat(
            faults("other", "connector.class = MySqlConector\ndatabase.password = ${env:NOT_SET}"))
        .contains(
            "Did you mean MySqlConnector? Run 'bin/milena connect install debezium-mysql'",
            ":2: NOT_SET is not in the worker's environment");
    assertThat(faults("other", chain.text("search").replace("db.shop.products", "salaries")))
        .contains(
            "lacks permissions on Topic salaries (Read): 'bin/milena connect grant"
                + " other.properties'",
            "lacks permissions on Group connect-other");
  }

  @Test
  void restPortDoesNotBypassAuthentication() throws Exception {
    String password =
        PropertiesFile.read(chain.first().credentials()).get(WorkerDirectory.REST_PASSWORD);
    String credentials =
        "Basic " + Base64.getEncoder().encodeToString(("connect:" + password).getBytes(UTF_8));
    String shop = worker + "/connectors/shop";
    assertThat(chain.http("GET", shop, "", "Authorization", credentials).body())
        .contains("${env:SHOP_PASSWORD}")
        .doesNotContain("ScramLoginModule");
    assertThat(
            chain
                .http(
                    "GET", shop, "", "Authorization", credentials, "Origin", "http://evil.example")
                .statusCode())
        .isEqualTo(403);
    for (String url : List.of(shop, shop + "/tasks", worker + "/admin/loggers")) {
      assertThat(chain.http("GET", url, "", "Authorization", "Basic Y29ubmVjdDo=").statusCode())
          .as(url)
          .isEqualTo(401);
    }
    assertThat(chain.http("POST", shop + "/tasks", "[]").body())
        .contains("missing required signature");
    assertThat(chain.http("PUT", shop + "/fence", "").body())
        .contains("missing required signature");
  }

  @Test
  void pipelineDefinitionsAndSchemaHistoryAreFlushed() throws Exception {
    for (String topic : List.of("connect-configs", "shop-schema-history")) {
      assertThat(chain.milena(0, "topics describe " + topic))
          .containsPattern("durability\\W+fsync");
    }
  }

  @Test
  void groupsOfWorkersAndSinksCanBeDescribed() throws Exception {
    assertThat(chain.milena(0, "groups describe connect")).contains(worker);
    chain.await(
        () ->
            chain
                .milena(0, "groups describe connect-search")
                .matches("(?s).*db.shop.products +0 +\\d+ .*"),
        "the sink has offsets");
  }

  @Test
  void eachPipelineHasItsOwnLogAlsoForThreadsOfItsConnector() throws Exception {
    assertThat(chain.scripts.run(0, "bin/milena connect logs shop --lines 100000"))
        .contains("Finished exporting 500 records")
        .doesNotContain("sesame42");
    assertThat(chain.first().log("")).content().doesNotContain("Finished exporting");
  }

  @Test
  void poisonRecordsAreDeadLetteredOrStopSinkAndAreDeliveredAfterFix() throws Exception {
    Path strict = Files.createDirectories(directory.resolve("strict"));
    Path file =
        Files.writeString(
            strict.resolve("strict.properties"),
            chain
                .text("search")
                .replace("errors.tolerance = all", "")
                .replace("index = products", "index = strict"));
    chain.grant(strict);
    chain.milena(0, "connect apply " + strict);
    chain.sql(
        """
        UPDATE products SET released = 'soon' WHERE prod_name IN ('Product 7', 'Product 8', 'Product 9');
        UPDATE products SET released = NULL WHERE prod_name = 'Product 8'
        """);

    chain.await(
        () -> chain.status("strict").path("state").asText().equals("FAILED"),
        "the sink without tolerance gives up");
    assertThat(chain.status("strict").path("cause").asText())
        .containsPattern(
            "failed twice at offset \\d+ of db.shop.products-0: failed to parse field"
                + " \\[released]");
    String lenient =
        "{\"properties\": {\"released\": {\"type\": \"date\", \"ignore_malformed\": true}}}";
    chain.search("PUT", "/strict/_mapping", lenient);
    chain.milena(0, "connect restart strict");
    chain.await(
        () ->
            chain.status("strict").path("state").asText().equals("RUNNING")
                && chain.status("strict").path("records").asInt() > 0,
        "the corrected sink resumes");
    Files.delete(file);
    assertThat(chain.milena(0, "connect apply " + strict)).isEqualTo("strict: removed\n");

    chain.await(() -> chain.status("search").path("dead_letters").asInt() == 3, "dead letters");
    assertThat(chain.milena(0, "connect errors search"))
        .contains("3 x failed to parse field [released]", "\"released\":\"soon\"");
    chain.search("PUT", "/products/_mapping", lenient);
    String one =
        chain
            .sql("SELECT CAST(HEX(id) AS UUID) FROM products WHERE prod_name = 'Product 9'")
            .lines()
            .toList()
            .getLast();
    assertThat(chain.milena(0, "connect errors search --retry --cause " + one))
        .contains("1 sent again, 0 dropped");
    assertThat(chain.milena(ExitCode.CONFLICT, "connect errors search --retry"))
        .contains("1 of 2 dead letters would overwrite a later record");
    assertThat(chain.milena(0, "connect errors search --retry --outdated drop"))
        .contains("1 sent again, 1 dropped");
    chain.awaitEqual();
    assertThat(chain.milena(0, "connect errors search")).contains("no dead letters");
  }

  @Test
  void sinkMatchesSourceWithoutDuplicatesAfterWorkerAndNodeAreKilled() throws Exception {
    String second = chain.startWorker("second");
    chain.sql(
        "UPDATE products SET price = 0.5 WHERE prod_name = 'Product 1'; DELETE FROM products WHERE"
            + " prod_name = 'Product 2'");
    chain.awaitEqual();

    String ofSource = chain.status("shop").at("/parts/1/worker").asText();
    insert(0);
    chain.killWorker(ofSource);
    worker = ofSource.equals(second) ? worker : second;
    insert(100);
    chain.awaitEqual();

    insert(200);
    chain.node.kill();
    insert(300);
    chain.node.start();
    assertThat(chain.awaitEqual()).isEqualTo(899);
    assertThat(
            chain
                .scripts
                .run(
                    0,
                    "bin/milena consume db.shop.products --isolation read_committed"
                        + " --command-config "
                        + chain.node.data().resolve("client.properties"))
                .lines()
                .filter(record -> record.contains("\"New "))
                .count())
        .isEqualTo(400);
  }

  private static void insert(int first) throws Exception {
    chain.sql(
        IntStream.range(first, first + 100)
            .mapToObj("INSERT INTO products (prod_name, price) VALUES ('New %d', 1);"::formatted)
            .collect(Collectors.joining()));
  }

  private static String faults(String name, String text) throws IOException {
    return chain.milena(
        ExitCode.USAGE,
        "connect apply --dry-run "
            + Files.writeString(directory.resolve(name + ".properties"), text));
  }
}
