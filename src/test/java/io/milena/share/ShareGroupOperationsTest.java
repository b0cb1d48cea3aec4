package io.milena.share;

import static io.milena.share.TestShareGroup.accept;
import static io.milena.share.TestShareGroup.process;
import static io.milena.share.TestShareGroup.take;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.milena.broker.monitor.report.GroupReportApi;
import io.milena.cli.Commands;
import io.milena.cli.Connection;
import io.milena.http.Responses;
import io.milena.network.peer.PrivateClient;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.share.api.UnblockKeyApi;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how operators see and repair work queues, with the CLI, HTTP and the metrics. The first
 * node coordinates the groups and stores their state, and the second one leads the queues.
 */
@Tag("extended")
class ShareGroupOperationsTest {

  private static final String DLQ_TOPIC = "errors.deadletterqueue.topic.name";
  private static final String DLQ_COPY = "errors.deadletterqueue.copy.record.enable";
  private static final String OPT_IN = "errors.deadletterqueue.group.enable";
  private static final Map<String, String> ONE_AT_A_TIME =
      Map.of("share.acquire.mode", "record_limit", "max.poll.records", "1");

  @TempDir static Path data;
  private static TestNode first;
  private static TestNode second;
  private static Admin admin;
  private static HttpClient http;

  @BeforeAll
  static void start() throws Exception {
    Map<String, String> settings = new HashMap<>(TestShareGroup.NODE_SETTINGS);
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    settings.put("log.cleaner.backoff.ms", "200");
    first = TestNode.start(data.resolve("1"), settings);
    admin = first.admin();
    http = HttpClient.newHttpClient();
    admin.createTopics(List.of(new NewTopic("early", 1, (short) 1))).all().get();
    Await.until(() -> first.knows("early"), "the topic");
    admin.alterShareGroupOffsets("early", Map.of(new TopicPartition("early", 0), 0L)).all().get();
    settings.put("milena.cluster.join", first.bootstrap());
    second = TestNode.start(data.resolve("2"), settings);
  }

  @AfterAll
  static void stop() {
    admin.close();
    http.close();
    TestNode.closeAll(List.of(first, second));
  }

  @Test
  void queueWithoutWorkersShowsWhatItsJobsWaitForAndStaysUnchanged() throws Exception {
    TestShareGroup queue =
        queue(
            "idle",
            Map.of(
                "share.delay.enable", "true", "share.order", "key", "share.filter", "key != spam"));
    long oldMs = System.currentTimeMillis() - Duration.ofHours(3).toMillis();
    queue.produce(List.of(queue.job("x", "deleted")));
    queue.produce(List.of(new ProducerRecord<>("idle", 0, oldMs, "a", "ready")));
    queue.produce(
        List.of(
            queue.job("a", "blocked"),
            queue.job("spam", "filtered"),
            queue.job("b", "delayed", "deliver-after-ms", "3600000")));
    admin
        .deleteRecords(Map.of(new TopicPartition("idle", 0), RecordsToDelete.beforeOffset(1)))
        .all()
        .get();

    awaitJobs(
        "idle",
        "members=0",
        "lag=3",
        "ready=1",
        "locked=0",
        "delayed=1",
        "blocked=1",
        "lost=1",
        "unexamined=0");
    awaitOutput(
        List.of("describe", "idle"),
        "share group",
        "lag 3",
        "1 lost to retention",
        "has no members");
    awaitView(second, "/live/groups/idle?follow=false", "/group/jobs/delayed", "1");
    awaitView(first, "/live/groups?follow=false&filter=idle", "/groups/rows/0/lag", "3");
    awaitView(second, "/live/topics/idle?follow=false", "/groups/0/jobs/blocked", "1");
    awaitMetrics(
        "milena_share_jobs{group=\"idle\",partition=\"0\",state=\"delayed\",topic=\"idle\"} 1.0",
        "milena_group_lag_records{group=\"idle\",partition=\"0\",topic=\"idle\"} 3.0",
        "milena_group_members{group=\"idle\",type=\"share\"} 0.0");

    String report = groups(0, "describe", "idle", "-O", "json");
    assertThat(Responses.JSON.readTree(report).at("/0/oldestTimestamp").asLong()).isEqualTo(oldMs);

    // Looking at the queue has not applied the filter.
    groups(0, "config", "idle", "--delete-config", "share.filter");
    awaitJobs("idle", "lag=4", "ready=2", "filtered=0");
    try (var worker = queue.consumer(Map.of())) {
      assertThat(accept(worker, 3)).containsExactlyInAnyOrder("ready", "blocked", "filtered");
    }
  }

  @Test
  void missingDeadLetterTopicIsReportedAndCountsSurviveUnloading() throws Exception {
    TestShareGroup queue =
        queue("counted", Map.of(DLQ_TOPIC, "dlq.counted", "share.filter", "key != spam"));
    queue.produce(
        List.of(queue.job("spam", "filtered"), queue.job("k", "poison"), queue.job("k", "slow")));
    try (var worker = queue.consumer(ONE_AT_A_TIME)) {
      process(worker, AcknowledgeType.REJECT);
      var slow = take(worker).getFirst();
      awaitJobs("counted", "members=1", "locked=1", "failed=1", "filtered=1", "deadLettered=0");
      awaitOutput(
          List.of("describe", "counted"),
          "Topic dlq.counted must exist",
          "counted:0",
          "last rebalance",
          "joined");
      createDeadLetterTopic("dlq.counted");
      awaitJobs("counted", "deadLettered=1", "problems=[]");
      worker.acknowledge(slow);
      assertThat(worker.commitSync().values()).containsOnly(Optional.empty());
    }
    groups(0, "config", "counted", "-c", "share.order=key"); // The leader unloads the partition.
    awaitOutput(List.of("config", "counted"), "share.order=key");
    queue.produce(queue.jobs(1));
    awaitJobs("counted", "members=0", "ready=1", "deadLettered=1", "filtered=1");

    groups(0, "reset-offsets", "counted", "--all-topics", "--to", "1", "--execute");
    awaitJobs("counted", "lag=3", "deadLettered=0", "filtered=0");
    String cluster = "/v3/clusters/" + admin.describeCluster().clusterId().get();
    assertThat(
            post(cluster + "/consumer-groups/counted/offsets:reset", "{\"shift_by\": 2}")
                .at("/offsets/0/offset")
                .asInt())
        .isEqualTo(3);
    awaitJobs("counted", "lag=1");
    groups(0, "delete-offsets", "counted", "--topic", "counted");
    awaitJobs("counted", "partitions=[]");
    groups(0, "delete", "counted");
    groups(3, "describe", "counted");
  }

  @Test
  void missingDeadLetterTopicIsReportedWithoutWorkers() throws Exception {
    TestShareGroup queue =
        queue("orphaned", Map.of(DLQ_TOPIC, "dlq.orphaned", "share.delay.enable", "true"));
    queue.produce(List.of(queue.job("k", "invalid", "deliver-at", "tomorrow")));
    awaitOutput(List.of("describe", "orphaned"), "Topic dlq.orphaned must exist");
  }

  @Test
  void redrivenJobReachesOnlyItsOwnShareGroup() throws Exception {
    createDeadLetterTopic("dlq.redriven");
    TestShareGroup queue =
        queue(
            "redriven",
            Map.of(DLQ_TOPIC, "dlq.redriven", DLQ_COPY, "true", "share.expiry.enable", "true"));
    TestShareGroup.configure(
        admin, ConfigResource.Type.TOPIC, "redriven", Map.of("compression.type", "zstd"));
    admin
        .alterShareGroupOffsets("bystander", Map.of(new TopicPartition("redriven", 0), 0L))
        .all()
        .get();
    queue.produce(List.of(queue.job("s", "stale", "expires-at", "1000"), queue.job("k", "poison")));
    try (var worker = queue.consumer(Map.of())) {
      process(worker, AcknowledgeType.REJECT);
      awaitJobs("redriven", "deadLettered=2");
      assertThat(groups(0, "dead-letters", "redriven"))
          .contains("0:0", "redriven-0@0", "expired", "stale", "rejected", "poison");
      groups(2, "redrive", "redriven", "--execute");
      groups(3, "redrive", "redriven", "--letter", "0:7", "--execute");
      assertThat(groups(0, "redrive", "redriven", "--all")).contains("2 to resend", "dry run");

      assertThat(groups(0, "redrive", "redriven", "--cause", "expired", "--execute"))
          .contains("resent as offset 2", "1 resent");
      assertThat(accept(worker, 1)).containsExactly("stale");
      assertThat(resend("dlq.redriven", 1).at("/to/offset").asInt()).isEqualTo(3);
      assertThat(accept(worker, 1)).containsExactly("poison");
    }

    // The header has no effect on a record that was not redriven.
    queue.produce(List.of(queue.job("k", "forwarded", Redrive.GROUP_HEADER, "redriven")));
    try (var other = queue.consumer(Map.of("group.id", "bystander"))) {
      assertThat(accept(other, 3)).containsExactly("stale", "poison", "forwarded");
    }
    awaitJobs("bystander", "lag=0", "filtered=2");
  }

  @Test
  void letterWithoutPayloadIsResentOnlyWhileItsOriginalExists() throws Exception {
    createDeadLetterTopic("dlq.bare");
    TestShareGroup queue = queue("bare", Map.of(DLQ_TOPIC, "dlq.bare"));
    queue.produce(List.of(queue.job("a", "0"), queue.job("b", "1"), queue.job("c", "2")));
    try (var worker = queue.consumer(Map.of())) {
      assertThat(process(worker, AcknowledgeType.REJECT)).hasSize(3);
      awaitJobs("bare", "deadLettered=3", "lag=0");
      admin
          .deleteRecords(Map.of(new TopicPartition("bare", 0), RecordsToDelete.beforeOffset(1)))
          .all()
          .get();

      assertThat(groups(0, "dead-letters", "bare")).contains("(not copied)");
      assertThat(groups(1, "redrive", "bare", "--letter", "0:0,0:1", "--execute"))
          .contains("the original is no longer in bare-0", "1 resent, 1 failed");
      assertThat(resend("dlq.bare", 0).path("error").asText()).contains("no longer in bare-0");
      assertThat(resend("dlq.bare", 2).at("/to/group").asText()).isEqualTo("bare");
      assertThat(accept(worker, 2)).containsExactly("1", "2");
    }
  }

  @Test
  void redriveRejectsForgedLettersAndCompactedTopics() throws Exception {
    createDeadLetterTopic("dlq.forged");
    queue("victim", Map.of());
    TestShareGroup queue = queue("forged", Map.of(DLQ_TOPIC, "dlq.forged"));
    TestShareGroup.configure(
        admin, ConfigResource.Type.TOPIC, "forged", Map.of("cleanup.policy", "compact"));
    awaitMetadata();
    queue.produce(
        List.of(
            forgedLetter("victim", "forged"),
            forgedLetter("forged", "forged"),
            forgedLetter("victim", "victim"),
            forgedLetter("victim", "")));

    assertThat(groups(1, "redrive", "forged", "--all", "--execute"))
        .contains("does not consume victim-0", "forged is compacted", "0 resent");
    assertThat(resend("dlq.forged", 0).path("error").asText()).contains("does not consume");
    assertThat(resend("dlq.forged", 1).path("error").asText()).contains("is compacted");
    assertThat(resend("dlq.forged", 2).path("error").asText()).contains("not a dead letter");
    assertThat(resend("dlq.forged", 3).path("error").asText()).contains("not a dead letter");
  }

  private static ProducerRecord<String, String> forgedLetter(String topic, String group) {
    var letter = new ProducerRecord<>("dlq.forged", "key", "value");
    Map.of("topic", topic, "partition", "0", "offset", "0", "group", group)
        .forEach((name, value) -> letter.headers().add("__dlq.errors." + name, Utils.utf8(value)));
    return letter;
  }

  @Test
  void compactionOfAFailedJobUnblocksItsKey() throws Exception {
    TestShareGroup queue =
        queue("replaced", Map.of("share.order", "key", "share.order.on.failure", "block"));
    queue.produce(List.of(queue.job("a", "a1"), queue.job("b", "b1"), queue.job("a", "a2")));
    try (var worker = queue.consumer(Map.of())) {
      assertThat(process(worker, AcknowledgeType.REJECT)).hasSize(2);
      TestShareGroup.configure(
          admin,
          ConfigResource.Type.TOPIC,
          "replaced",
          Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"));
      Await.until(
          () -> {
            queue.produce(List.of(queue.job("z", "rolls the segment")));
            return accept(worker, 1).contains("a2");
          },
          "the next job of the key");
    }
  }

  @Test
  void oneKeyIsUnblockedWhileTheGroupHasNoWorker() throws Exception {
    TestShareGroup queue =
        queue("ledger", Map.of("share.order", "key", "share.order.on.failure", "block"));
    queue.produce(
        Stream.of("a1", "b1", "c1", "a2", "b2", "c2")
            .map(job -> queue.job(job.substring(0, 1), job))
            .toList());
    try (var worker = queue.consumer(Map.of())) {
      assertThat(process(worker, AcknowledgeType.REJECT)).hasSize(3);
      queue.produce(List.of(queue.job("z", "z1")));
      assertThat(accept(worker, 1)).containsExactly("z1"); // This also confirms the earlier writes.
    }
    groups(
        0,
        "config",
        "ledger",
        "-c",
        "share.expiry.enable=true"); // The leader unloads the partition.
    awaitMetadata();
    awaitJobs("ledger", "failed=3", "blocked=3", "ready=0");
    assertThat(groups(0, "unblock", "ledger")).containsPattern("ledger +0 +1 +b");

    groups(3, "unblock", "ledger", "--key", "d");
    assertThat(groups(0, "unblock", "ledger", "--key", "b"))
        .contains("offset 1 of ledger-0 is skipped");
    assertThat(groups(0, "unblock", "ledger", "--offset", "2", "--retry")).contains("runs again");
    try (var worker = queue.consumer(Map.of())) {
      assertThat(accept(worker, 3))
          .containsExactlyInAnyOrder("b2", "c1", "c2")
          .containsSubsequence("c1", "c2");
    }
    awaitJobs("ledger", "failed=1", "blocked=1", "lag=2");
  }

  @Test
  void permissionsOfTheCallerApply() throws Exception {
    TestShareGroup queue = queue("guarded", Map.of());
    queue.produce(queue.jobs(2));
    awaitJobs("guarded", "lag=2");
    PrivateClient client = PrivateClient.ANONYMOUS;
    InetSocketAddress leader = Connection.parseAll(second.bootstrap()).getFirst();
    InetSocketAddress coordinator = Connection.parseAll(first.bootstrap()).getFirst();

    restrict(ResourceType.TOPIC, "guarded", AclOperation.DESCRIBE);
    assertThatThrownBy(() ->
            UnblockKeyApi.call(
                client,
                leader,
                "guarded",
                new TopicPartition("guarded", 0),
                new Unblock(null, 0, false),
                60_000))
        .isInstanceOf(TopicAuthorizationException.class);
    admin.deleteAcls(List.of(AclBindingFilter.ANY)).all().get();

    restrict(ResourceType.TOPIC, "guarded", AclOperation.CREATE);
    awaitJobs("guarded", "partitions=[]");
    awaitView(second, "/live/groups/guarded?follow=false", "/partitions/total", "0");

    restrict(ResourceType.GROUP, "guarded", AclOperation.ALTER_CONFIGS);
    assertThatThrownBy(() -> GroupReportApi.call(client, coordinator, "guarded", 60_000))
        .isInstanceOf(GroupAuthorizationException.class);
    assertThatThrownBy(() ->
            UnblockKeyApi.call(
                client,
                leader,
                "guarded",
                new TopicPartition("early", 0),
                new Unblock(null, 0, false),
                60_000))
        .isInstanceOf(GroupAuthorizationException.class);
  }

  /** Allows only one operation on a resource, and waits until both nodes know that. */
  private static void restrict(ResourceType type, String name, AclOperation operation)
      throws Exception {
    var entry = new AccessControlEntry("User:ANONYMOUS", "*", operation, AclPermissionType.ALLOW);
    admin
        .createAcls(
            List.of(new AclBinding(new ResourcePattern(type, name, PatternType.LITERAL), entry)))
        .all()
        .get();
    awaitMetadata();
  }

  /** Waits until both nodes have applied all metadata changes so far. */
  private static void awaitMetadata() throws Exception {
    createTopic(new NewTopic("marker-" + Uuid.randomUuid(), 1, (short) 1));
  }

  /** Creates a queue whose group has state but no members. */
  private static TestShareGroup queue(String name, Map<String, String> groupConfig)
      throws Exception {
    NewTopic topic = new NewTopic(name, Map.of(0, List.of(second.node().nodeId())));
    Map<String, String> config = new HashMap<>(groupConfig);
    config.put("share.record.lock.duration.ms", "600000");
    TestShareGroup queue = TestShareGroup.create(second, admin, topic, config);
    Await.until(() -> first.knows(name), "the topic");
    admin.alterShareGroupOffsets(name, Map.of(new TopicPartition(name, 0), 0L)).all().get();
    return queue;
  }

  private static void createDeadLetterTopic(String name) throws Exception {
    createTopic(new NewTopic(name, 1, (short) 1).configs(Map.of(OPT_IN, "true")));
  }

  private static void createTopic(NewTopic topic) throws Exception {
    TestNode.createTopics(admin, List.of(first, second), List.of(topic));
  }

  private static String groups(int exitCode, String... arguments) {
    return Commands.run(
        exitCode,
        Stream.of(
                new String[] {"groups"},
                arguments,
                new String[] {"-b", first.bootstrap(), "--timeout", "60"})
            .flatMap(Stream::of)
            .toArray(String[]::new));
  }

  /** Waits until the JSON report of {@code groups describe} has fields, given as NAME=JSON. */
  private static void awaitJobs(String group, String... expected) throws Exception {
    Set<String> fields = new TreeSet<>();
    try {
      Await.until(
          () -> {
            fields.clear();
            Responses.JSON
                .readTree(groups(0, "describe", group, "-O", "json"))
                .path(0)
                .properties()
                .forEach(field -> fields.add(field.getKey() + "=" + field.getValue()));
            return fields.containsAll(List.of(expected));
          },
          "the jobs of " + group);
    } finally {
      assertThat(fields).contains(expected);
    }
  }

  /** Waits for samples, on whichever node coordinates the groups. */
  private static void awaitMetrics(String... samples) {
    Await.until(
        () -> {
          String scrapes = get(first, "/metrics") + get(second, "/metrics");
          return Stream.of(samples).allMatch(scrapes::contains);
        },
        "the metrics");
  }

  private static String get(TestNode node, String path) throws Exception {
    return http.send(
            HttpRequest.newBuilder(URI.create(node.http() + path)).build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  private static void awaitView(TestNode node, String path, String pointer, String expected) {
    Await.until(
        () -> Responses.JSON.readTree(get(node, path)).at(pointer).toString().equals(expected),
        path + " has " + pointer);
  }

  private static void awaitOutput(List<String> arguments, String... expected) {
    Await.until(
        () -> Stream.of(expected).allMatch(groups(0, arguments.toArray(String[]::new))::contains),
        arguments + " prints " + List.of(expected));
  }

  private static JsonNode post(String path, String body) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(first.http() + path))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return Responses.JSON.readTree(response.body());
  }

  private static JsonNode resend(String topic, long offset) throws Exception {
    return post(
            "/records:resend",
            "{\"topic\": \"%s\", \"to\": \"origin\", \"records\": [{\"partition\": 0, \"offset\": %d}]}"
                .formatted(topic, offset))
        .at("/records/0");
  }
}
