package io.milena.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.ExitCode;
import io.milena.common.files.PropertiesFile;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.connect.pipeline.message.Messages;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.apache.kafka.connect.storage.Converter;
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
 * Debezium's rows through the registry converters in a secured cluster. No pipeline names the
 * registry or a credential: the worker has only what {@code connect grant} gave it.
 */
@Tag("connect")
@Timeout(400)
@Isolated
class RegistryConvertersIT {

  private static final String AVRO = "io.confluent.connect.avro.AvroConverter";
  private static final String COLUMNS =
      "(id INT PRIMARY KEY, note VARCHAR(20) DEFAULT 'none', price DECIMAL(10, 2) DEFAULT 1.5,"
          + " born DATE, seen DATETIME(6), small SMALLINT NOT NULL DEFAULT 3, size ENUM('S', 'L'),"
          + " data VARBINARY(8))";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Chain chain;
  private static String worker;

  @BeforeAll
  @Timeout(900)
  static void start() throws Exception {
    Chain.assumeMariaDb();
    chain = new Chain(directory);
    chain.node.setting("milena.http=127.0.0.1:0");
    chain.start();
    installContextLoaderConverter();
    chain.sql("GRANT ALL ON shop.* TO debezium");
    chain.grant(chain.pipelines);
    worker = chain.startWorker("first");
  }

  @AfterAll
  static void stop() throws Exception {
    if (chain != null) {
      chain.close();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "avro, " + AVRO,
    "proto, io.confluent.connect.protobuf.ProtobufConverter",
    "json, JsonSchemaConverter"
  })
  void changeEventsReachAnotherTableUnchanged(String name, String converter) throws Exception {
    String table = name + "_rows";
    chain.sql(
        """
        CREATE TABLE %1$s %2$s; CREATE TABLE %1$s_copy %2$s;
        INSERT INTO %1$s VALUES (1, NULL, NULL, NULL, NULL, 0, NULL, NULL),
          (2, 'ü', -41.07, '1969-07-20', '2026-01-31 12:00:00.123456', -7, 'L', 'ab');
        INSERT INTO %1$s (id) VALUES (3), (4)
        """
            .formatted(table, COLUMNS));
    Path source = file(name, source(name, table, converter));
    Path flattened =
        Files.writeString(
            Files.createDirectories(directory.resolve("flattened")).resolve(source.getFileName()),
            Files.readString(source)
                + "transforms = f\n"
                + "transforms.f.type = org.apache.kafka.connect.transforms.Flatten$Value\n"
                + "transforms.f.delimiter = _");
    assertThat(chain.milena(0, "connect apply --dry-run " + flattened))
        .contains("\"after_note\":null")
        .doesNotContain("Flatten replaces NULL", "not tested");
    chain.milena(0, "connect apply " + source);
    awaitRecords(name, 4);
    apply(
        name + "-copy",
        """
        connector.class = JdbcSinkConnector
        topics = my-%s.shop.%s
        connection.url = jdbc:mariadb://127.0.0.1:%d/shop
        connection.username = debezium
        connection.password = ${env:SHOP_PASSWORD}
        collection.name.format = %2$s_copy
        primary.key.mode = record_key
        insert.mode = upsert
        delete.enabled = true
        """
                .formatted(name, table, chain.shopPort)
            + converters(converter));
    chain.sql(
        "UPDATE %1$s SET note = NULL WHERE id = 3; DELETE FROM %1$s WHERE id = 4".formatted(table));
    String rows = chain.sql("SELECT * FROM " + table);
    chain.await(
        () -> chain.sql("SELECT * FROM " + table + "_copy").equals(rows), "the copy has " + rows);
    chain.milena(0, "connect remove " + name);
    chain.milena(0, "connect remove " + name + "-copy");
  }

  @Test
  void anIncompatibleColumnIsNamedAndSkippedRowsAreCounted() throws Exception {
    chain.sql("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)");
    String text = source("altered", "t", AVRO);
    apply("altered", text);
    awaitRecords("altered", 1);
    chain.sql(
        "ALTER TABLE t ADD COLUMN must INT NOT NULL; INSERT INTO t VALUES (2, 2), (3, 3), (4, 4)");
    chain.await(
        () -> chain.status("altered").path("state").asText().equals("FAILED"), "the source stops");
    assertThat(chain.status("altered").path("cause").asText())
        .contains("'before.must'", "compatibility to NONE", "connect restart altered")
        .doesNotContain("errors.tolerance");
    assertThat(chain.status("altered").path("skipped").asInt()).isZero();

    apply("altered", text + "errors.tolerance = all\n");
    // The new column makes the source copy the four rows again, before the three changes.
    chain.await(() -> chain.status("altered").path("skipped").asInt() == 7, "7 are skipped");
    assertThat(chain.milena(0, "connect status altered"))
        .contains("skipped records: 7", "not in a dead-letter topic");
    chain.milena(0, "connect pause altered");
    chain.killWorker(worker);
    worker = chain.startWorker("first");
    assertThat(chain.status("altered").path("skipped").asInt()).isGreaterThanOrEqualTo(7);
    chain.milena(0, "connect remove altered");
  }

  @Test
  void anUnreachableRegistrySkipsNothingAndDeadLettersAreDecoded() throws Exception {
    chain.sql(
        "CREATE TABLE u (id INT PRIMARY KEY, n CHAR(5)); INSERT INTO u VALUES (1, '1'), (2,"
            + " 'two')");
    apply(
        "plain",
        source("plain", "u", AVRO)
            + "transforms = u\ntransforms.u.type = io.debezium.transforms.ExtractNewRecordState\n");
    awaitRecords("plain", 2);
    String sink =
        """
        connector.class = SearchSinkConnector
        topics = my-plain.shop.u
        connection.url = http://127.0.0.1:%d
        errors.tolerance = all
        errors.retry.timeout = 0
        transforms = cast
        transforms.cast.type = org.apache.kafka.connect.transforms.Cast$Value
        transforms.cast.spec = n:int32
        """
                .formatted(chain.searchPort)
            + converters(AVRO);
    String unreachable =
        sink + "value.converter.schema.registry.url = http://127.0.0.1:" + FreePorts.next();
    Path file = file("cast", unreachable);
    assertThat(chain.milena(ExitCode.USAGE, "connect apply " + file))
        .contains("The schema registry is unavailable", "uses this cluster's registry");
    putByRest("cast", file);
    chain.await(
        () ->
            chain.milena(0, "connect status").contains("cast: The schema registry is unavailable"),
        "the sink reports the registry");
    assertThat(chain.status("cast").path("state").asText()).isEqualTo("RETRYING");

    apply("cast", sink);
    chain.await(
        () ->
            chain.status("cast").path("records").asInt() == 1
                && chain.status("cast").path("dead_letters").asInt() == 1,
        "both records are read");
    assertThat(chain.status("cast").path("skipped").asInt()).isOne();
    assertThat(chain.milena(0, "connect errors cast")).contains("{\"id\":2}", "\"n\":\"two\"");

    String plugin =
        sink.replace(AVRO, ContextLoaderConverter.class.getName()).replace("transforms = cast", "");
    chain.milena(0, "connect apply --dry-run " + file("cast", plugin));
    assertThat(
            chain.milena(
                ExitCode.USAGE,
                "connect apply " + file("cast", sink + "key.converter.rule.executors = x")))
        .contains("does not implement the setting 'rule.executors'");
    chain.milena(0, "connect remove cast");
    chain.milena(0, "connect remove plain");
  }

  private static String source(String name, String table, String converter) {
    return """
    connector.class = io.debezium.connector.mariadb.MariaDbConnector
    database.hostname = 127.0.0.1
    database.port = %d
    database.user = debezium
    database.password = ${env:SHOP_PASSWORD}
    table.include.list = shop.%s
    topic.prefix = my-%s
    include.schema.changes = false
    """
            .formatted(chain.shopPort, table, name)
        + converters(converter);
  }

  private static String converters(String converter) {
    return "key.converter = %1$s\nvalue.converter = %1$s\n".formatted(converter);
  }

  private static Path file(String name, String text) throws IOException {
    Path file = Files.writeString(directory.resolve(name + ".properties"), text);
    chain.grant(file);
    return file;
  }

  private static void apply(String name, String text) throws IOException {
    chain.milena(0, "connect apply " + file(name, text));
  }

  private static void awaitRecords(String name, int count) throws Exception {
    chain.await(() -> chain.status(name).path("records").asInt() >= count, name + " has written");
  }

  /** Bypasses the checks of {@code apply}, as a registry that fails afterwards would. */
  private static void putByRest(String name, Path file) throws Exception {
    Map<String, String> settings = new HashMap<>(PropertiesFile.read(file));
    settings.put("value.converter.max.retries", "0");
    String password =
        PropertiesFile.read(chain.first().credentials()).get(WorkerDirectory.REST_PASSWORD);
    assertThat(
            chain
                .http(
                    "PUT",
                    worker + "/connectors/" + name + "/config",
                    new String(Messages.bytes(settings), UTF_8),
                    "Authorization",
                    "Basic "
                        + Base64.getEncoder()
                            .encodeToString(("connect:" + password).getBytes(UTF_8)))
                .statusCode())
        .isEqualTo(201);
  }

  private static void installContextLoaderConverter() throws IOException {
    String name = ContextLoaderConverter.class.getName();
    String entry = name.replace('.', '/') + ".class";
    Path plugin = Files.createDirectories(Path.of("target/test-plugins/context-loader"));
    try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(plugin.resolve("c.jar")));
        InputStream code = ContextLoaderConverter.class.getResourceAsStream("/" + entry)) {
      jar.putNextEntry(new JarEntry(entry));
      code.transferTo(jar);
      jar.putNextEntry(new JarEntry("META-INF/services/" + Converter.class.getName()));
      jar.write(name.getBytes(UTF_8));
    }
  }
}
