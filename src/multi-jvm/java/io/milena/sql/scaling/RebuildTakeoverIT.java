package io.milena.sql.scaling;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.connect.Scripts;
import io.milena.node.Await;
import io.milena.sql.SqlServerProcess;
import io.milena.sql.client.SqlClient;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A server hangs while it copies the rows of a user's rebuild, and wakes after a takeover. */
@Tag("sql")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RebuildTakeoverIT {

  private static final int KEYS = 50_000;
  private static final String QUERY =
      "CREATE OR REPLACE TABLE ana_t WITH (KAFKA_TOPIC = 'ana_t') AS SELECT k, SUM(v) * %d AS t"
          + " FROM ana_s WHERE v > %d GROUP BY k";

  @Test
  void standbyCompletesTheRebuildWithTheOwnersPermissions(@TempDir Path directory)
      throws Exception {
    try (SecuredNode node = new SecuredNode(directory)) {
      SqlServerProcess first = node.server("first");
      SqlServerProcess second = node.server("second");
      String[] options = {
        node.login(), "-o", "checkpoints.url=file:" + directory.resolve("shared")
      };
      first.expectErrors(""); // The clients of the replaced server are fenced.
      first.start(options);
      second.start(options);
      try (Admin admin = first.admin();
          KafkaProducer<String, String> producer = first.producer()) {
        SqlClient ana = first.createUser(admin, "ana");
        SqlClient bo = first.createUser(admin, "bo");
        SqlServerProcess.allow(admin, "bo", AclOperation.ALL, ResourceType.TOPIC, "ana");
        ana.execute(
            "CREATE STREAM ana_s (k STRING KEY, v INT) WITH (KAFKA_TOPIC = 'ana_s', VALUE_FORMAT ="
                + " 'JSON', PARTITIONS = 1);"
                + QUERY.formatted(1, 0));
        produce(producer);
        await(() -> sink(first).size() == KEYS);
        String replacement = QUERY.formatted(10, 1);
        assertThatThrownBy(() -> bo.execute(replacement)).hasMessageContaining("another user");
        requiresPermissionsForTheStagingTopic(admin, ana, replacement);

        Thread.ofVirtual().start(() -> executeUntilReplaced(ana, replacement));
        await(() -> log(first).contains("is now COPYING"));
        ProcessHandle hanging = first.process().orElseThrow();
        new Scripts(Map.of()).run(0, "kill -STOP " + hanging.pid());
        await(() -> log(second).contains("is now DONE"));
        produce(producer);
        Map<String, String> expected =
            IntStream.range(0, KEYS)
                .filter(key -> key % 2 == 1)
                .boxed()
                .collect(Collectors.toMap(key -> "k" + key, _ -> "{\"T\":40}"));
        await(() -> sink(first).equals(expected));
        new Scripts(Map.of()).run(0, "kill -CONT " + hanging.pid());
        await(() -> !hanging.isAlive());

        assertThat(sink(first).equals(expected)).as("the old server has changed no row").isTrue();
        assertThat(admin.listTopics().names().get()).noneMatch(name -> name.contains("rebuild"));
        assertThat(second.client().execute("SHOW QUERIES").at("/0/queries"))
            .singleElement()
            .matches(query -> !query.has("rebuild"));
      }
    }
  }

  /** Leaves the user without Delete, so that the server must delete the topic. */
  private static void requiresPermissionsForTheStagingTopic(
      Admin admin, SqlClient ana, String replacement) throws Exception {
    for (AclOperation operation : List.of(AclOperation.CREATE, AclOperation.READ)) {
      AclBinding denial = deny(admin, operation);
      assertThatThrownBy(() -> ana.apply(replacement, operation == AclOperation.CREATE))
          .hasMessageContaining("on the topics that begin with 'ana_t-sql-rebuild-'");
      admin.deleteAcls(List.of(denial.toFilter())).all().get();
    }
    deny(admin, AclOperation.DELETE);
  }

  private static AclBinding deny(Admin admin, AclOperation operation) throws Exception {
    AclBinding denial =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "ana_t-", PatternType.PREFIXED),
            new AccessControlEntry("User:ana", "*", operation, AclPermissionType.DENY));
    admin.createAcls(List.of(denial)).all().get();
    return denial;
  }

  private static void executeUntilReplaced(SqlClient client, String statement) {
    try {
      client.execute(statement);
    } catch (IOException _) {
      // The server is replaced while the statement waits.
    }
  }

  private static void produce(KafkaProducer<String, String> producer) {
    for (int key = 0; key < KEYS; key++) {
      var _ =
          producer.send(new ProducerRecord<>("ana_s", "k" + key, "{\"v\":" + (1 + key % 2) + "}"));
    }
    producer.flush();
  }

  private static Map<String, String> sink(SqlServerProcess server) {
    Map<String, String> rows = new HashMap<>();
    server.consume("ana_t").forEach(each -> rows.compute(each.key(), (_, _) -> each.value()));
    return rows;
  }

  private static String log(SqlServerProcess server) throws IOException {
    return Files.readString(server.directory().log(), StandardCharsets.ISO_8859_1);
  }

  private static void await(Callable<Boolean> condition) {
    Await.await("the next step")
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(100))
        .until(condition);
  }
}
