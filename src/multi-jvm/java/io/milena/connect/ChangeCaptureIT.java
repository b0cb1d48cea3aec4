package io.milena.connect;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.KnownConnector;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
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
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Pipelines from real PostgreSQL and MariaDB servers into OpenSearch, in a secured cluster. Each
 * must deliver the right data or report that it did not.
 */
@Tag("connect")
@Timeout(600)
@Isolated
class ChangeCaptureIT {

  /** Separate, because ConnectChainIT expects these connectors to be missing. */
  private static final String PLUGINS = "target/test-plugins-capture";

  private static final String LONG_TEXT =
      "(SELECT string_agg(md5(g::text), ' ') FROM generate_series(1, 400) g)";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Postgres postgres;
  private static Chain chain;
  private static Path transformJar;

  @BeforeAll
  @Timeout(900)
  static void start() throws Exception {
    Chain.assumeMariaDb();
    postgres = new Postgres();
    chain = new Chain(directory);
    chain.node.setting("milena.http=127.0.0.1:0");
    chain.start();
    chain.scripts.run(
        0, "bin/milena connect install debezium-postgres debezium-mysql --plugins " + PLUGINS);
    transformJar =
        Files.createDirectories(directory.resolve("plugins/mine")).resolve("marker-1.0.jar");
    String entry = MarkerTransform.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(transformJar));
        InputStream code = MarkerTransform.class.getResourceAsStream("/" + entry)) {
      jar.putNextEntry(new JarEntry(entry));
      code.transferTo(jar);
    }
    chain.grant(chain.pipelines);
    chain.startWorker(
        "first",
        "-o",
        "plugin.path=target/test-plugins,%s,%s".formatted(PLUGINS, directory.resolve("plugins")));
  }

  @AfterAll
  static void stop() throws Exception {
    try (Postgres _ = postgres;
        Chain _ = chain) {
      // Both are closed, if they were started.
    }
  }

  @Test
  void longTextSurvivesUpdatesAndRemovalDropsTheSlot() throws Exception {
    postgres.sql(
        "CREATE TABLE products (id int PRIMARY KEY, name text, body text); INSERT INTO products SELECT g, 'a', %s FROM generate_series(1, 2) g"
            .formatted(LONG_TEXT));
    String body = postgres.sql("SELECT " + LONG_TEXT);
    Path files = pipelines("toast", "products");
    assertThat(chain.milena(0, "connect apply --dry-run " + files))
        .contains("ALTER TABLE public.products REPLICA IDENTITY FULL;");
    chain.milena(0, "connect apply " + files);
    awaitDocument("toast/_doc/2", row -> row.has("body"));

    // The second row is deleted before Debezium can query its text.
    postgres.sql("UPDATE products SET name = 'b'; DELETE FROM products WHERE id = 2");
    awaitDocument("toast/_doc/2", JsonNode::isMissingNode);
    assertThat(awaitDocument("toast/_doc/1", named("b")).path("body").asText()).isEqualTo(body);
    postgres.sql("UPDATE products SET id = 3");
    assertThat(awaitDocument("toast/_doc/3", named("b")).path("body").asText()).isEqualTo(body);
    assertThat(chain.milena(0, "connect errors toast-sink")).contains("no dead letters");
    // Debezium's queries must not leave a lock behind.
    postgres.sql("SET lock_timeout = '20s'; ALTER TABLE products ADD COLUMN more int");

    assertThat(chain.milena(0, "connect remove toast"))
        .contains("slot milena_toast was dropped", "publication milena_toast was dropped");
    chain.milena(0, "connect remove toast-sink");
  }

  @Test
  void longTextIsQueriedByAUuidKey() throws Exception {
    postgres.sql(
        "CREATE TABLE notes (id uuid PRIMARY KEY, name text, body text); INSERT INTO notes VALUES (md5('1')::uuid, 'a', %s)"
            .formatted(LONG_TEXT));
    Path files = pipelines("notes", "notes");
    chain.milena(0, "connect apply " + files);
    awaitDocument("notes/_doc/" + postgres.sql("SELECT id FROM notes"), named("a"));
    // Under a new key, the sink has no stored document to take the text from.
    String id = postgres.sql("UPDATE notes SET id = md5('2')::uuid RETURNING id");
    assertThat(awaitDocument("notes/_doc/" + id, named("a")).path("body").asText())
        .isEqualTo(postgres.sql("SELECT " + LONG_TEXT));
    removeAll(files);
  }

  @Test
  void tablesThatCannotBePublishedSafelyAreRejectedAndStayWritable() throws Exception {
    postgres.sql(
        """
        CREATE SCHEMA bad;
        CREATE TABLE bad.keyless (n int);
        CREATE TABLE bad.deferred (n int PRIMARY KEY DEFERRABLE);
        CREATE TABLE bad.parent (n int PRIMARY KEY);
        CREATE TABLE bad.child () INHERITS (bad.parent);
        CREATE TABLE bad.whole (n int PRIMARY KEY) PARTITION BY RANGE (n);
        CREATE TABLE bad.part PARTITION OF bad.whole DEFAULT;
        CREATE TABLE bad."Dated" (day date PRIMARY KEY, body text);
        CREATE UNLOGGED TABLE bad.volatile (n int PRIMARY KEY);
        CREATE TABLE bad.indexed (id int PRIMARY KEY, n int NOT NULL UNIQUE,
          twice int GENERATED ALWAYS AS (2 * n) STORED);
        ALTER TABLE bad.indexed REPLICA IDENTITY USING INDEX indexed_n_key;
        INSERT INTO bad.keyless VALUES (1)
        """);
    Path file =
        Files.writeString(
            directory.resolve("bad.properties"),
            source(
                    "bad",
                    "bad.keyless, bad.deferred, bad.parent, bad.whole, bad.dated, bad.volatile,"
                        + " bad.indexed")
                + "database.sslmode = prefer\ncolumn.exclude.list = bad.parent.n");
    assertThat(chain.milena(ExitCode.USAGE, "connect apply " + file))
        .contains(
            "ALTER TABLE bad.child REPLICA IDENTITY FULL; ALTER TABLE bad.deferred REPLICA IDENTITY"
                + " FULL; ALTER TABLE bad.keyless REPLICA IDENTITY FULL;\n",
            "placeholder instead. Run: ALTER TABLE \"bad\".\"Dated\" REPLICA IDENTITY FULL;",
            "ALTER TABLE bad.volatile SET LOGGED;",
            "or include: bad.part",
            "or run: ALTER TABLE bad.indexed REPLICA IDENTITY FULL;",
            "column.exclude.list: bad.indexed.twice",
            "key columns of: bad.parent");
    assertThat(postgres.sql("UPDATE bad.keyless SET n = 2 RETURNING n")).isEqualTo("2");
  }

  @Test
  void withoutAnExactCopyAnAddedTableIsReportedUntilAResetCopiesIt() throws Exception {
    postgres.sql(
        "CREATE TABLE one (id int PRIMARY KEY); CREATE TABLE two (LIKE one INCLUDING ALL); CREATE"
            + " TABLE empty (LIKE one INCLUDING ALL); INSERT INTO one VALUES (1); INSERT INTO two"
            + " VALUES (2)");
    Path files = pipelines("added", "one");
    Files.writeString(
        files.resolve("added-sink.properties"), "index.sharing = merge", StandardOpenOption.APPEND);
    // A removal keeps the offsets of a source whose slot is not its own.
    postgres.sql("CREATE PUBLICATION milena_added FOR TABLE one");
    postgres.sql("SELECT pg_create_logical_replication_slot('milena_added', 'pgoutput')");
    String inexact = "milena.exact.copy = false";
    Files.writeString(files.resolve("added.properties"), inexact, StandardOpenOption.APPEND);
    assertThat(chain.milena(0, "connect apply " + files)).doesNotContain("not copied");
    postgres.sql("INSERT INTO one VALUES (10)");
    awaitDocument("added/_doc/10", row -> row.has("id"));

    Files.writeString(
        files.resolve("added.properties"),
        source("added", "public.one, public.two, public.empty") + inexact);
    String warning = "the existing rows of public.two are not copied";
    assertThat(chain.milena(0, "connect apply " + files)).contains(warning);
    assertThat(chain.milena(0, "connect apply " + files)).contains("added: unchanged");
    chain.await(
        () -> chain.status("added").path("note").asText().contains(warning),
        "status reports the table");
    chain.milena(0, "connect reset added");
    awaitDocument("added/_doc/2", row -> row.has("id"));
    chain.await(() -> chain.status("added").path("note").asText().isEmpty(), "the note is cleared");

    postgres.sql("INSERT INTO one VALUES (11)");
    awaitDocument("added/_doc/11", row -> row.has("id"));
    chain.milena(0, "connect remove added");
    assertThat(chain.milena(0, "connect apply " + files)).contains("resumes at the offsets");
    removeAll(files);
  }

  @Test
  void anOversizedRowIsNamedAndIsDeliveredOnceBothLimitsAreRaised() throws Exception {
    postgres.sql(
        "CREATE TABLE large (id int PRIMARY KEY, name text, body text); INSERT INTO large VALUES"
            + " (1, 'a', '')");
    Path files = pipelines("large", "large");
    chain.milena(0, "connect apply " + files);
    awaitDocument("large/_doc/1", named("a"));
    postgres.sql(
        "INSERT INTO large VALUES (6, 'a', ''), (7, 'b', (SELECT string_agg(md5(g::text), ' ') FROM"
            + " generate_series(1, 50000) g)), (8, 'c', '')");
    assertThat(awaitFailure("large", "max.request.size configuration"))
        .contains(
            "large.public.large with key Struct{id=7}",
            "producer.override.max.request.size",
            "max.message.bytes")
        .doesNotContain("errors.tolerance");

    Files.writeString(
        files.resolve("large.properties"),
        source("large", "public.large") + "producer.override.max.request.size = 4000000");
    chain.milena(0, "connect apply " + files);
    chain.await(
        () ->
            !chain
                .status("large")
                .path("cause")
                .asText()
                .contains("max.request.size configuration"),
        "the producer accepts the row");
    assertThat(awaitFailure("large", "max.message.bytes")).contains("Struct{id=7}");

    chain.milena(0, "topics alter large.public.large --config max.message.bytes=4000000");
    chain.milena(0, "connect restart large");
    awaitDocument("large/_doc/8", named("c"));
    awaitDocument("large/_doc/7", named("b"));
    removeAll(files);
  }

  @Test
  void aPublishedPairOfFilesUpdatesAndDeletesDocumentsOfAPrefilledIndex() throws Exception {
    chain.sql(
        "CREATE TABLE customers (id int PRIMARY KEY, name text); INSERT INTO customers VALUES (1,"
            + " 'Ann'), (2, 'Bob')");
    for (int id = 1; id <= 2; id++) {
      chain.search(
          "PUT",
          "/dbserver1.shop.customers/_doc/%d?version=1000&version_type=external".formatted(id),
          "{\"name\": \"old\"}");
    }
    Path files = Files.createDirectory(directory.resolve("published"));
    String history = "\"database.history.kafka.bootstrap.servers\": \"127.0.0.1:1\",";
    String source =
        """
        {"name": "inventory-connector", "config": {
          "connector.class": "io.debezium.connector.mysql.MySqlConnector", "tasks.max": "1",
          "database.hostname": "127.0.0.1", "database.port": "%d",
          "database.user": "debezium", "database.password": "${env:SHOP_PASSWORD}",
          "database.server.id": "184054", "database.server.name": "dbserver1",
          "database.whitelist": "shop", "table.whitelist": "shop.customers",
          %s
          "database.history.kafka.topic": "schema-changes.inventory",
          "transforms": "unwrap,mark",
          "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
          "transforms.unwrap.drop.tombstones": "false",
          "transforms.unwrap.delete.handling.mode": "rewrite",
          "transforms.mark.type": "io.milena.connect.MarkerTransform"}}
        """
            .formatted(chain.shopPort, history);
    Files.writeString(files.resolve("source.json"), source);
    Files.writeString(
        files.resolve("es-sink.json"),
        """
        {"name": "elastic-sink", "config": {
          "connector.class": "io.confluent.connect.elasticsearch.ElasticsearchSinkConnector",
          "tasks.max": "1", "topics": "dbserver1.shop.customers",
          "connection.url": "http://127.0.0.1:%d", "type.name": "_doc",
          "key.ignore": "false", "schema.ignore": "true", "behavior.on.null.values": "delete",
          "transforms": "key",
          "transforms.key.type": "org.apache.kafka.connect.transforms.ExtractField$Key",
          "transforms.key.field": "id"}}
        """
            .formatted(chain.searchPort));
    chain.grant(files);
    assertThat(chain.milena(ExitCode.USAGE, "connect apply --dry-run " + files))
        .contains(
            "source.json:7: cannot connect to 127.0.0.1:1 for the schema history",
            "source.json:2: the server is MariaDB");

    Files.writeString(
        files.resolve("source.json"),
        source.replace(history, "").replace("mysql.MySql", "mariadb.MariaDb"));
    chain.grant(files);
    assertThat(chain.milena(0, "connect apply " + files))
        .contains(
            "delete.tombstone.handling.mode = rewrite-with-tombstone",
            "built-in SearchSinkConnector")
        .doesNotContain("declared settings");
    assertThat(
            awaitDocument("dbserver1.shop.customers/_doc/1", named("Ann!"))
                .path("__deleted")
                .asText())
        .isEqualTo("false");
    chain.sql(
        "UPDATE customers SET name = 'Anna' WHERE id = 1; DELETE FROM customers WHERE id = 2");
    awaitDocument("dbserver1.shop.customers/_doc/1", named("Anna!"));
    awaitDocument("dbserver1.shop.customers/_doc/2", JsonNode::isMissingNode);
    removeAll(files);
  }

  @Test
  void aLocalJarIsInstalledButDoesNotReplaceADirectoryThatWasFilledByHand() throws Exception {
    Path plugins = directory.resolve("other-plugins");
    String install = "bin/milena connect install %s --plugins %s".formatted(transformJar, plugins);
    assertThat(chain.scripts.run(0, install))
        .contains("transformation io.milena.connect.MarkerTransform", "installed: marker");
    Files.delete(plugins.resolve("marker/coordinates.txt"));
    assertThat(chain.scripts.run(ExitCode.CONFLICT, install)).contains("is not replaced");
  }

  /** A column's type, a literal, and the JSON that users must see. */
  private static final String MARIADB_COLUMNS =
      """
      BIGINT UNSIGNED | 18446744073709551615         | 18446744073709551615
      TINYINT UNSIGNED | 255                         | 255
      SMALLINT UNSIGNED | 65535                      | 65535
      MEDIUMINT UNSIGNED | 16777215                  | 16777215
      INT UNSIGNED    | 4294967295                   | 4294967295
      DECIMAL(10,2)   | 12.50                        | 12.50
      DECIMAL(20,10)  | 0                            | 0.0000000000
      DECIMAL(30,0)   | -123456789012345678901234    | -123456789012345678901234
      DATE            | '2024-08-30'                 | 2024-08-30
      DATE            | '0024-08-30'                 | 0024-08-30
      DATETIME        | '2024-08-30 09:00:00'        | 2024-08-30T09:00:00
      DATETIME(6)     | '1969-08-30 09:00:00.000001' | 1969-08-30T09:00:00.000001
      TIMESTAMP NULL  | FROM_UNIXTIME(1725008400)    | 2024-08-30T09:00:00Z
      TIME            | '838:59:59'                  | 838:59:59
      TIME            | '-12:30:00'                  | -12:30:00
      YEAR            | 2024                         | 2024
      BIT(10)         | b'0100000011'                | 0100000011
      """;

  private static final String POSTGRES_COLUMNS =
      """
      numeric       | 12.125                       | 12.125
      numeric(10,2) | -0.50                        | -0.50
      money         | 12.5                         | 12.50
      date          | '2024-08-30'                 | 2024-08-30
      date          | 'infinity'                   | infinity
      date          | '-infinity'                  | -infinity
      date[]        | '{2024-08-30}'               | ["2024-08-30"]
      time          | '24:00:00'                   | 24:00:00
      time(3)       | '09:00:00.5'                 | 09:00:00.5
      timetz        | '11:00:00+02'                | 09:00:00Z
      timestamp     | '2024-08-30 09:00:00.123456' | 2024-08-30T09:00:00.123456
      timestamp     | 'infinity'                   | infinity
      timestamp(3)  | '-infinity'                  | -infinity
      timestamptz   | '2024-08-30 11:00:00+02'     | 2024-08-30T09:00:00.000000Z
      interval      | '1 year 2 months 3 days'     | P1Y2M3DT0H0M0S
      bit(10)       | '0100000011'                 | 0100000011
      """;

  @ParameterizedTest
  @CsvSource({
    "mariadb, Json",
    "mariadb, Avro",
    "mariadb, Protobuf",
    "postgres, Json",
    "postgres, Avro",
    "postgres, Protobuf"
  })
  void valuesReachTheIndexAndTheScreenAsTheDatabaseShowsThem(String database, String format)
      throws Exception {
    boolean isPostgres = database.equals("postgres");
    String name = (database + "_" + format).toLowerCase(Locale.ROOT);
    List<String[]> columns =
        (isPostgres ? POSTGRES_COLUMNS : MARIADB_COLUMNS)
            .lines()
            .map(line -> line.split(" +\\| "))
            .toList();
    String create =
        IntStream.range(0, columns.size())
            .mapToObj(i -> "c_%d %s".formatted(i, columns.get(i)[0]))
            .collect(
                Collectors.joining(", ", "CREATE TABLE " + name + " (id int PRIMARY KEY, ", ");"));
    String insert =
        columns.stream()
            .map(column -> column[1])
            .collect(Collectors.joining(", ", "INSERT INTO " + name + " VALUES (%d, ", ");"));
    Path files = pipelines(name, name);
    if (isPostgres) {
      postgres.sql(create + insert.formatted(1) + "ALTER TABLE " + name + " REPLICA IDENTITY FULL");
    } else {
      chain.sql(create + insert.formatted(1));
      Files.writeString(
          files.resolve(name + ".properties"),
          KnownConnector.named("debezium-mariadb")
              .orElseThrow()
              .example()
              .replace("3306", "" + chain.shopPort)
              .replace("DATABASE_PASSWORD", "SHOP_PASSWORD")
              .replace("shop.products", "shop." + name)
              .replace("prefix = db", "prefix = " + name));
    }
    for (String file : List.of(name, name + "-sink")) {
      Files.writeString(
          files.resolve(file + ".properties"),
          "value.converter = %sConverter\n".formatted(format),
          StandardOpenOption.APPEND);
    }
    chain.grant(files);
    chain.milena(0, "connect apply " + files);
    awaitDocument(name + "/_doc/1", row -> row.has("id"));
    // The snapshot and the change log are converted by different code.
    var _ = isPostgres ? postgres.sql(insert.formatted(2)) : chain.sql(insert.formatted(2));
    awaitDocument(name + "/_doc/2", row -> row.has("id"));
    removeAll(files);

    List<String> rows =
        new ArrayList<>(
            chain
                .scripts
                .run(
                    0,
                    "bin/milena consume %1$s.%2$s.%1$s --timeout 60 --isolation read_committed --command-config %3$s"
                        .formatted(
                            name,
                            isPostgres ? "public" : "shop",
                            chain.node.data().resolve("client.properties")))
                .lines()
                .filter(line -> line.startsWith("{"))
                .toList());
    for (int id = 1; id <= 2; id++) {
      rows.add(
          chain
              .http("GET", "127.0.0.1:%d/%s/_source/%d".formatted(chain.searchPort, name, id), "")
              .body());
    }
    // Quotes are ignored, because Protobuf's JSON has them around 64-bit integers.
    String expected =
        IntStream.range(0, columns.size())
            .mapToObj(i -> "c_%d:%s".formatted(i, columns.get(i)[2]))
            .collect(Collectors.joining(",", "", "}"));
    assertThat(rows)
        .hasSize(4)
        .allSatisfy(row -> assertThat(row.replace("\"", "")).endsWith(expected.replace("\"", "")));
  }

  @Test
  void jsonWithoutSchemasHasDecimalsAsNumbersAndGetsAWarning() throws Exception {
    postgres.sql(
        "CREATE TABLE bare (id int PRIMARY KEY, price numeric(9,2)); INSERT INTO bare VALUES"
            + " (1, 12.5)");
    Path files = pipelines("bare", "bare");
    for (String file : List.of("bare", "bare-sink")) {
      Files.writeString(
          files.resolve(file + ".properties"),
          """
          key.converter = JsonConverter
          key.converter.schemas.enable = false
          value.converter = JsonConverter
          value.converter.schemas.enable = false
          """,
          StandardOpenOption.APPEND);
    }

    assertThat(chain.milena(0, "connect apply " + files)).contains("a sink rounds decimals");

    assertThat(awaitDocument("bare/_doc/1", row -> row.has("id")).path("price").doubleValue())
        .isEqualTo(12.5);
    removeAll(files);
  }

  @Test
  void aTransformThatFailsOnTombstonesIsFoundByTheDryRunAndNamedByTheStatus() throws Exception {
    postgres.sql("CREATE TABLE prompts (id int PRIMARY KEY); INSERT INTO prompts VALUES (1)");
    Path files = pipelines("prompts", "prompts");
    Path file = files.resolve("prompts.properties");
    String text =
        Files.readString(file).replace("transforms = unwrap", "transforms = unwrap, rekey")
            + "transforms.rekey.type = org.apache.kafka.connect.transforms.ValueToKey\n"
            + "transforms.rekey.fields = id\n";
    Files.writeString(file, text);
    assertThat(chain.milena(ExitCode.USAGE, "connect apply --dry-run " + file))
        .contains("transform rekey fails at a simulated delete", "RecordIsTombstone");

    Files.writeString(file, text + "milena.sample = false\n");

    chain.milena(0, "connect apply " + files);
    awaitDocument("prompts/_doc/1", row -> row.has("id"));
    postgres.sql("DELETE FROM prompts");
    assertThat(awaitFailure("prompts", "in transform rekey"))
        .contains("is a tombstone", "transforms.rekey.negate = true");

    Files.writeString(
        file,
        text
            + """
            predicates = tombstone
            predicates.tombstone.type = org.apache.kafka.connect.transforms.predicates.RecordIsTombstone
            transforms.rekey.predicate = tombstone
            transforms.rekey.negate = true
            """);
    postgres.sql("INSERT INTO prompts VALUES (2)");
    assertThat(chain.milena(0, "connect apply --dry-run " + file))
        .contains("  update ", "  delete ", "  tombstone ");
    chain.milena(0, "connect apply " + files);
    awaitDocument("prompts/_doc/1", JsonNode::isMissingNode);
    removeAll(files);
  }

  @Test
  void aDataStreamIsRejectedBeforeAndAfterItsCreation() throws Exception {
    Path sink = pipelines("stream", "unused").resolve("stream-sink.properties");
    chain.search(
        "PUT", "/_index_template/stream", "{\"index_patterns\": [\"stre*\"], \"data_stream\": {}}");
    assertThat(chain.milena(ExitCode.USAGE, "connect apply " + sink))
        .contains("stream is a data stream");
    assertThat(chain.search("PUT", "/_data_stream/stream", "").path("acknowledged").asBoolean())
        .isTrue();
    assertThat(chain.milena(ExitCode.USAGE, "connect apply --dry-run " + sink))
        .contains("stream is a data stream");
  }

  /** Writes the two quick-start files for one table, and grants what they need. */
  private static Path pipelines(String name, String table) throws IOException {
    Path files = Files.createDirectory(directory.resolve(name));
    Files.writeString(files.resolve(name + ".properties"), source(name, "public." + table));
    Files.writeString(
        files.resolve(name + "-sink.properties"),
        KnownConnector.named("search")
            .orElseThrow()
            .example()
            .replace("topics = db.shop.products", "topics.regex = %s[.].*".formatted(name))
            .replace(":9200", ":" + chain.searchPort)
            .replace("index = products", "index = " + name));
    chain.grant(files);
    return files;
  }

  private static String source(String name, String tables) {
    return KnownConnector.named("debezium-postgres")
        .orElseThrow()
        .example()
        .replace("5432", "" + postgres.port)
        .replace("DATABASE_PASSWORD", "SHOP_PASSWORD")
        .replace("list = public.products", "list = " + tables)
        .replace("prefix = db", "prefix = " + name);
  }

  private static void removeAll(Path files) throws IOException {
    Utils.delete(files.toFile());
    chain.milena(0, "connect apply " + Files.createDirectory(files));
  }

  private static Predicate<JsonNode> named(String name) {
    return row -> row.path("name").asText().equals(name);
  }

  private static JsonNode awaitDocument(String path, Predicate<JsonNode> condition)
      throws Exception {
    chain.await(() -> condition.test(chain.search("GET", "/" + path, "").path("_source")), path);
    return chain.search("GET", "/" + path, "").path("_source");
  }

  private static String awaitFailure(String pipeline, String cause) throws Exception {
    chain.await(
        () -> {
          JsonNode status = chain.status(pipeline);
          return status.path("state").asText().equals("FAILED")
              && status.path("cause").asText().contains(cause);
        },
        pipeline + " fails");
    return chain.status(pipeline).path("cause").asText();
  }
}
