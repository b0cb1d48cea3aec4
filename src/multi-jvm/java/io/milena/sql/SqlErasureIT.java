package io.milena.sql;

import static io.milena.sql.SqlServerProcess.rows;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.node.Await;
import io.milena.sql.client.SqlClient;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Searches the files of a server for a customer who was deleted from a source table. */
@Tag("sql")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@ExtendWith(ServerLogCheck.class)
class SqlErasureIT {

  /** These texts have no repetitions, so compression leaves parts of them as they are. */
  private static final String KEY = "zQ7vK2mXp9LwR4tYb8NcJ3hF6dGs";

  private static final String NAME = "Uo5iE1aZx0WqT7rMk4VnB9yHl2Pj";
  private static final int PART_LENGTH = 8;

  private static final String QUERIES =
      """
      CREATE TABLE customers (id STRING PRIMARY KEY, name STRING, country STRING) WITH (KAFKA_TOPIC = 'customers', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
      CREATE TABLE countries (code STRING PRIMARY KEY, region STRING) WITH (KAFKA_TOPIC = 'countries', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
      INSERT INTO countries VALUES ('de', 'eu');
      INSERT INTO customers VALUES ('a', 'Ana', 'de'), ('%s', '%s', 'de');
      CREATE TABLE joined AS SELECT c.id, name, region FROM customers c JOIN countries r ON c.country = r.code;
      CREATE TABLE grouped AS SELECT country, MAX(name) AS last, COLLECT_LIST(id) AS ids FROM customers GROUP BY country;
      """
          .formatted(KEY, NAME);

  @Test
  void deletedKeyLeavesTheStateAndTheCheckpoints(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("sql");
    try (NodeProcess node = NodeProcesses.start(directory.resolve("node"));
        SqlServerProcess server =
            new SqlServerProcess(data, node.bootstrap(), "-Dmilena.sql.erasure.interval.ms=5000")) {
      server.start();
      SqlClient client = server.client();
      client.execute(QUERIES);
      assertThat(rows(client, "SELECT last FROM grouped")).containsExactly("[\"" + NAME + "\"]");
      assertThat(rows(client, "SELECT COUNT(*) FROM joined")).containsExactly("[2]");
      client.execute("PAUSE ALL; RESUME ALL"); // A savepoint and an earlier run have the data too.
      for (Path part : List.of(server.directory().checkpoints(), server.directory().temporary())) {
        for (String text : List.of(KEY, NAME)) {
          Await.await(part + " has " + text)
              .ignoreException(UncheckedIOException.class)
              .until(() -> !filesWith(part, text).isEmpty());
        }
      }

      server.produce("customers", KEY, null);

      Await.await("the customer is erased")
          .atMost(Duration.ofSeconds(90))
          .pollInterval(Duration.ofSeconds(1))
          .ignoreException(UncheckedIOException.class)
          .untilAsserted(() -> assertThat(filesWith(data, KEY, NAME)).isEmpty());
      server.kill();
      assertThat(filesWith(data, KEY, NAME)).isEmpty();
      server.start();
      server.client().execute("INSERT INTO customers VALUES ('b', 'Bo', 'de')");
      Await.await("the queries continue with the other rows")
          .ignoreException(SqlClient.RejectedException.class)
          .untilAsserted(() ->
              assertThat(rows(server.client(), "SELECT last, ids FROM grouped"))
                  .containsExactly("[\"Bo\",[\"a\",\"b\"]]"));
    }
  }

  @Test
  void deletedKeyLeavesAPausedQueryAndItsDeadLettersExpire(@TempDir Path directory)
      throws Exception {
    Path data = directory.resolve("sql");
    try (NodeProcess node = NodeProcesses.start(directory.resolve("node"));
        SqlServerProcess server =
            new SqlServerProcess(data, node.bootstrap(), "-Dmilena.sql.erasure.interval.ms=5000");
        Admin admin = server.admin()) {
      server.start();
      SqlClient client = server.client();
      client.execute(QUERIES);
      assertThat(rows(client, "SELECT last FROM grouped")).containsExactly("[\"" + NAME + "\"]");
      client.execute(
          """
          CREATE TABLE regions AS SELECT region, COUNT(*) AS n FROM countries GROUP BY region;
          INSERT INTO regions VALUES ('inserted', 7)
          """);
      assertThat(rows(client, "SELECT n FROM regions")).containsExactlyInAnyOrder("[1]", "[7]");
      client.execute("PAUSE ALL");
      assertThat(filesWith(server.directory().checkpoints(), NAME)).isNotEmpty();

      server.produce("customers", KEY, null);

      Await.await("the customer is erased")
          .atMost(Duration.ofSeconds(90))
          .pollInterval(Duration.ofSeconds(1))
          .ignoreException(UncheckedIOException.class)
          .untilAsserted(() -> assertThat(filesWith(data, KEY, NAME)).isEmpty());
      client.execute("RESUME ALL");
      Await.await("the queries continue with the other rows")
          .atMost(Duration.ofSeconds(90))
          .ignoreException(SqlClient.RejectedException.class)
          .untilAsserted(() -> {
            assertThat(rows(client, "SELECT last, ids FROM grouped"))
                .containsExactly("[\"Ana\",[\"a\"]]");
            assertThat(rows(client, "SELECT name FROM joined")).containsExactly("[\"Ana\"]");
          });
      assertThat(rows(client, "SELECT n FROM regions")).containsExactlyInAnyOrder("[1]", "[7]");

      client.execute(
          """
          CREATE STREAM visits (id STRING KEY, n INT)
            WITH (KAFKA_TOPIC = 'visits', VALUE_FORMAT = 'JSON', PARTITIONS = 1);
          CREATE STREAM numbered AS
            SELECT v.id, CAST(name AS INT) AS n FROM visits v JOIN customers c ON v.id = c.id
          """);
      // Only the reason for the second letter has a value of the table.
      server.produce("visits", "a", "invalid", "a", "{}");
      String kept = "visits-sql-dead-letters";
      String expiring = kept + "-expiring";
      Await.until(
          () ->
              admin.listTopics().names().get().containsAll(List.of(kept, expiring))
                  && !server.consume(expiring).isEmpty(),
          "both records are dead letters");
      assertThat(server.consume(kept)).extracting(ConsumerRecord::value).containsExactly("invalid");
      assertThat(server.consume(expiring)).extracting(ConsumerRecord::value).containsExactly("{}");
      assertThat(retention(admin, kept).isDefault()).isTrue();
      assertThat(retention(admin, expiring).source())
          .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
    }
  }

  private static ConfigEntry retention(Admin admin, String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    return admin.describeConfigs(List.of(resource)).all().get().get(resource).get("retention.ms");
  }

  /** Returns the files that contain any part of some texts, and throws if one disappears. */
  private static List<Path> filesWith(Path directory, String... texts) {
    List<String> parts =
        Stream.of(texts)
            .flatMap(text ->
                IntStream.range(0, text.length() / PART_LENGTH)
                    .mapToObj(i -> text.substring(i * PART_LENGTH, (i + 1) * PART_LENGTH)))
            .toList();
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        if (parts.stream().anyMatch(content::contains)) {
          found.add(file);
        }
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
    return found;
  }
}
