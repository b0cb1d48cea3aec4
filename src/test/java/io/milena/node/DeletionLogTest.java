package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.milena.LogCapture;
import io.milena.cli.Commands;
import io.milena.http.HttpClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

/** Deletions and changes of a group's position can be traced in the node's log. */
@Isolated
@Timeout(120)
class DeletionLogTest {

  private static final Logger LOGGER = (Logger) LoggerFactory.getLogger("milena");
  private static final String USER = "User:ANONYMOUS at 127.0.0.1 ";

  @TempDir static Path directory;
  private static TestNode node;
  private static Admin admin;

  @AutoClose private final LogCapture log = LogCapture.ofAll();

  @BeforeAll
  static void start() {
    LOGGER.setLevel(Level.INFO);
    node =
        TestNode.start(
            directory,
            Map.of("milena.http", "127.0.0.1:0", "log.retention.check.interval.ms", "100"));
    admin = node.admin();
  }

  @AfterAll
  static void stop() {
    LOGGER.setLevel(null);
    admin.close();
    node.close();
  }

  private static TopicPartition topicWithTenRecords(String name) {
    try (var producer = node.producer(Map.of())) {
      for (int i = 0; i < 10; i++) {
        producer.send(new ProducerRecord<>(name, 0, null, "v"));
      }
    }
    return new TopicPartition(name, 0);
  }

  private static void commit(String group, TopicPartition partition, long offset) throws Exception {
    admin
        .alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
        .all()
        .get();
  }

  private static void run(String command) {
    Commands.run(0, (command + " --bootstrap " + node.bootstrap()).split(" "));
  }

  private void awaitLine(String text) {
    Await.until(() -> log.contains(text), text);
  }

  @Test
  void changesOfATopicAreLoggedWithTheUser() throws Exception {
    admin
        .createTopics(
            List.of(new NewTopic("preview", 1, (short) 1)),
            new CreateTopicsOptions().validateOnly(true))
        .all()
        .get();
    run("topics create victim --partitions 1");
    awaitLine(USER + "created topics: victim (ID " + node.image().topic("victim").id());
    run("topics alter victim --partitions 2");
    awaitLine(USER + "added partitions to topics: victim");
    run("topics delete victim preview --if-exists");
    assertThat(log.messages())
        .contains(USER + "deleted topics: victim")
        .noneMatch(line -> line.contains("preview"));
  }

  @Test
  void deletedRecordsAreLoggedWithTheReason() throws Exception {
    TopicPartition partition = topicWithTenRecords("aged");
    awaitLine(USER + "created topics automatically: aged");
    admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(4))).all().get();
    awaitLine(USER + "deleted records: offsets 0 to 3 of aged-0");
    try (var consumer =
        node.consumer(Map.of("client.id", "slow", "auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, 1);
      assertThat(consumer.poll(Duration.ofSeconds(60))).isNotEmpty();
    }
    awaitLine(USER + "missed the deleted offsets 1 to 3 of aged-0 with client ID 'slow'");

    run("topics alter aged --config retention.bytes=0");
    awaitLine("SET retention.bytes=0 (was not set)");
    awaitLine("Deleted offsets 4 to 9 of aged-0 because of retention.bytes=0");
    run("topics alter aged --delete-config retention.bytes --config retention.ms=1");
    awaitLine("DELETE retention.bytes (was '0')");
    topicWithTenRecords("aged");
    awaitLine("to 19 of aged-0 because of retention.ms=1");
  }

  @Test
  void changesOfAGroupAreLoggedButNotItsProgress() throws Exception {
    TopicPartition partition = topicWithTenRecords("read");
    try (var member =
        node.consumer(
            Map.of(
                "group.id",
                "it's",
                "client.id",
                "app",
                "auto.offset.reset",
                "earliest",
                "enable.auto.commit",
                "false"))) {
      member.subscribe(List.of("read"));
      assertThat(member.poll(Duration.ofSeconds(60))).isNotEmpty();
      member.commitSync(Map.of(partition, new OffsetAndMetadata(2)));
    }
    awaitLine("Group 'it\\'s' is rebalancing because app at 127.0.0.1 joined");
    commit("it's", partition, 9);
    for (long offset : List.of(5L, 8L, 3L)) {
      commit("manual", partition, offset);
    }
    admin.deleteConsumerGroupOffsets("it's", Set.of(partition)).all().get();
    run("groups delete manual");

    assertThat(log.messages())
        .filteredOn(line -> line.startsWith(USER) && line.contains("group"))
        .containsExactly(
            USER + "reset offsets of group 'it\\'s': read-0 from 2 to 9",
            USER + "reset offsets of group 'manual': read-0 from 8 to 3",
            USER + "deleted offsets of group 'it\\'s': read-0",
            USER + "deleted groups: 'manual'");
  }

  @Test
  void changesOfAShareGroupAreLogged() throws Exception {
    admin.alterShareGroupOffsets("workers", Map.of(topicWithTenRecords("jobs"), 7L)).all().get();
    awaitLine(USER + "reset offsets of share group 'workers': jobs-0 to 7");
    admin.deleteShareGroupOffsets("workers", Set.of("jobs")).all().get();
    awaitLine(USER + "deleted offsets of share group 'workers': jobs");
  }

  @Test
  void deletedSchemasAreLogged() throws Exception {
    try (HttpClients http = new HttpClients(node.http())) {
      http.send("POST", "/subjects/s/versions", "application/json", "{\"schema\":\"\\\"int\\\"\"}");
      http.send("DELETE", "/subjects/s/versions/latest", "application/json", "");
      http.send("DELETE", "/subjects/s?permanent=true", "application/json", "");
    }
    assertThat(log.messages())
        .contains(
            USER + "soft-deleted schema versions of subject 's': 1",
            USER + "permanently deleted schema versions of subject 's': [1]");
  }
}
