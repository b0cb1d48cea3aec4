package io.milena.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.http.HttpClients;
import io.milena.http.Responses;
import io.milena.node.cli.Main;
import io.milena.share.TestShareGroup;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs every case of the operations that the CLI and HTTP share through both, against one node. A
 * result is reduced to a text that is the same for both. A failure is reduced to its kind, which
 * stands for an exit code and an HTTP status, followed by its message.
 */
@Timeout(120)
class OperationsTest {
  private static final String DEAD_LETTERS = "dlq.all";
  private static final long FIRST_TIMESTAMP_MS = 4_000_000_000_000L;
  private static final AtomicInteger NAMES = new AtomicInteger();

  @TempDir static Path directory;

  private static TestNode node;
  private static Admin admin;
  private static KafkaProducer<String, String> producer;
  private static HttpClients http;
  private static String groups;

  private enum Edge {
    CLI,
    HTTP
  }

  /**
   * The topic "t" holds the offsets 2 to 9 in partition 0, and 0 to 4 in partition 1. The timestamp
   * of a record is {@link #FIRST_TIMESTAMP_MS} plus its offset. The topic "tx" holds one record and
   * a transaction marker in partition 0, and nothing in partition 1.
   */
  @BeforeAll
  static void start() throws Exception {
    node = start(directory.resolve("shared"), Map.of());
    admin = node.admin();
    producer = node.producer(Map.of("linger.ms", "0"));
    http = new HttpClients(node.http());
    groups = groupsPath(admin);
    TestNode.createTopics(
        admin,
        List.of(node),
        List.of(
            new NewTopic("t", 2, (short) 1)
                .configs(Map.of("message.timestamp.after.max.ms", "" + Long.MAX_VALUE)),
            new NewTopic("tx", 2, (short) 1),
            new NewTopic(DEAD_LETTERS, 1, (short) 1)
                .configs(Map.of("errors.deadletterqueue.group.enable", "true"))));
    for (int i = 0; i < 15; i++) {
      producer
          .send(new ProducerRecord<>("t", i / 10, FIRST_TIMESTAMP_MS + i % 10, null, "v"))
          .get();
    }
    admin
        .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(2)))
        .all()
        .get();
    try (var transactional = node.producer(Map.of("transactional.id", "tx"))) {
      transactional.initTransactions();
      transactional.beginTransaction();
      transactional.send(new ProducerRecord<>("tx", 0, null, "v")).get();
      transactional.commitTransaction();
    }
    Await.until(() -> endOffset("tx") == 2, "the marker is written");
  }

  private static TestNode start(Path data, Map<String, String> more) {
    Map<String, String> settings = new HashMap<>(TestShareGroup.NODE_SETTINGS);
    settings.put("milena.http", "127.0.0.1:0");
    settings.put("offsets.topic.num.partitions", "1");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.putAll(more);
    return TestNode.start(data, settings);
  }

  @AfterAll
  static void stop() {
    http.close();
    producer.close();
    admin.close();
    node.close();
  }

  /**
   * The columns are the group, its offsets, the selected partitions, the target and the result. A
   * result lists each partition's previous offset, its new one and, if that differs, the requested
   * one.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          consumer | t-0=5 t-1=3 |       | earliest                | t-0:5>2 t-1:3>0
          consumer | t-0=5       |       | latest                  | t-0:5>10 t-1:null>5
          consumer | t-0=5       | t     | 4                       | t-0:5>4 t-1:null>4
          consumer | t-0=5 t-1=3 | t:1   | 1                       | t-1:3>1
          consumer | t-0=5       | t     | 7                       | t-0:5>7 t-1:null>5(7)
          consumer | t-0=5       |       | 0                       | t-0:5>2(0) t-1:null>0
          consumer | t-0=5       | t     | -6                      | t-0:5>4 t-1:null>0
          consumer | t-0=5       | t     | timestamp:4000000000006 | t-0:5>6 t-1:null>5
          consumer | t-0=5       |       | -15m                    | t-0:5>2 t-1:null>0
          consumer | t-0=5       |       | -3M                     | invalid: M may mean months
          consumer | t-0=5       |       | timestamp:1769860800    | invalid: timestamp:1769860800000
          consumer | t-0=5       |       | 1769860800              | invalid: timestamp:1769860800000
          consumer | t-0=5       |       | 4000000000006           | invalid: timestamp:4000000000006
          consumer | t-0=5       |       | soon                    | invalid: 'soon' is not a valid start position
          consumer | t-0=5 t-1=3 | t     | by -1                   | t-0:5>4 t-1:3>2
          consumer | t-0=5       | t     | by -1                   | missing: no committed offset for t-1
          consumer | t-0=5       |       | by -7                   | t-0:5>2(-2)
          consumer | t-0=5       |       | by 9223372036854775807  | t-0:5>10(9223372036854775807)
          consumer | t-0=5       | t:2   | earliest                | missing: has no partition 2
          consumer | t-0=5       | t u   | earliest                | missing: there is no topic 'u'
          consumer |             | t:0   | 3                       | t-0:null>3
          consumer |             |       | earliest                | missing: no matching committed offsets
          active   | t-0=5       |       | earliest                | conflict: still has members
          share    | t-0=5       |       | by 2                    | t-0:5>7
          share    | t-0=5       | t     | by -1                   | missing: no committed offset for t-1
          share    |             | t     | earliest                | t-0:null>2 t-1:null>0
          """)
  void resetsOffsets(String kind, String offsets, String selection, String target, String expected)
      throws Exception {
    boolean isShare = kind.equals("share");
    for (Edge edge : Edge.values()) {
      String group = group(isShare, offsets);
      Map<TopicPartition, Long> stored = offsets(offsets);
      try (var member = kind.equals("active") ? member(group) : null) {
        assertResult(reset(edge, group, selection, target, false), expected, edge);
        assertThat(stored(isShare, group)).as("after a dry run of %s", edge).isEqualTo(stored);
        assertResult(reset(edge, group, selection, target, true), expected, edge);
      }
      Pattern.compile("(\\S+):\\w+>(\\d+)")
          .matcher(expected)
          .results()
          .forEach(change -> stored.putAll(offsets(change.group(1) + "=" + change.group(2))));
      assertThat(stored(isShare, group)).as("after %s", edge).isEqualTo(stored);
    }
  }

  @Test
  void resetAppliesTheOffsetsOfItsPreviewOrNothing() throws Exception {
    String group = group(false, "t-0=5");
    String path = groups + group + "/offsets:reset";
    ObjectNode preview =
        (ObjectNode)
            Responses.JSON.readTree(
                post(
                    path,
                    Responses.object().put("to", "timestamp:4000000000006").put("dry_run", true),
                    JsonNode::toString));
    assertThat(preview.path("time").asText()).isEqualTo("2096-10-02T07:06:40.006Z");
    preview.retain("offsets");

    ObjectNode deleted = preview.deepCopy();
    ((ObjectNode) deleted.at("/offsets/0")).put("offset", 1);
    assertThat(post(path, deleted, JsonNode::toString)).contains("nothing was reset");
    assertThat(stored(false, group)).isEqualTo(offsets("t-0=5"));

    post(path, preview, JsonNode::toString);
    assertThat(stored(false, group)).isEqualTo(offsets("t-0=6 t-1=5"));
  }

  private static String reset(
      Edge edge, String group, String selection, String target, boolean isExecuted)
      throws Exception {
    String shift = target.startsWith("by ") ? target.substring(3) : null;
    if (edge == Edge.CLI) {
      String command =
          "groups reset-offsets %s %s %s%s"
              .formatted(
                  group,
                  selection == null ? "--all-topics" : selection.replaceAll("\\S+", "--topic $0"),
                  shift == null ? "--to " + target : "--shift-by " + shift,
                  isExecuted ? " --execute" : "");
      return cli(
          node,
          command,
          json ->
              changes(
                  json.path("partitions"), "topic", "partition", "before", "after", "requested"));
    }
    ObjectNode body = Responses.object().put("dry_run", !isExecuted);
    var _ = shift == null ? body.put("to", target) : body.put("shift_by", Long.parseLong(shift));
    for (String each : words(selection)) {
      String[] parts = each.split(":");
      if (parts.length == 1) {
        body.withArray("topics").add(each);
      } else {
        body.withArray("partitions")
            .addObject()
            .put("topic_name", parts[0])
            .put("partition_id", Integer.parseInt(parts[1]));
      }
    }
    return post(
        groups + group + "/offsets:reset",
        body,
        json ->
            changes(
                json.path("offsets"),
                "topic_name",
                "partition_id",
                "offset_before",
                "offset",
                "requested_offset"));
  }

  private static String changes(JsonNode rows, String... fields) {
    return rows(rows, "%s-%s:%s>%s(%s)", fields).replace("()", "");
  }

  /**
   * The console's view is a third way to ask. The result is the total, and each partition's lag.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          t-0=4 t-1=5  | 6 t-0=6 t-1=0
          t-0=0 t-1=0  | 13 t-0=8 t-1=5
          t-0=11 t-1=4 | null t-0=null t-1=1
          tx-0=0       | 2 tx-0=2
          tx-0=1       | 0 tx-0=0
          tx-1=0       | 0 tx-1=0
          """)
  void measuresLag(String offsets, String expected) throws Exception {
    String group = group(false, offsets);
    assertLag(node, http, groups, group, expected);
  }

  @Test
  void lagOfAnAssignedPartitionWithoutACommitIsUnknownUnlessItIsEmpty() throws Exception {
    String group = group(false, "t-0=9 tx-0=2");
    try (var _ = member(group)) {
      assertLag(node, http, groups, group, "null t-0=1 t-1=null tx-0=0 tx-1=0");
    }
  }

  private static void assertLag(
      TestNode at, HttpClients client, String path, String group, String expected)
      throws Exception {
    assertThat(
            cli(
                at,
                "groups describe " + group,
                json ->
                    json.at("/0/lag")
                        + " "
                        + rows(json.at("/0/partitions"), "%s-%s=%s", "topic", "partition", "lag")))
        .isEqualTo(expected);
    assertThat(
            result(client.get(path + group + "/lag-summary"), json -> json.path("total_lag") + " ")
                + result(
                    client.get(path + group + "/lags"),
                    json ->
                        rows(json.path("data"), "%s-%s=%s", "topic_name", "partition_id", "lag")))
        .isEqualTo(expected);
    Await.await("the console's next snapshot")
        .untilAsserted(() ->
            assertThat(
                    result(
                        client.get("/live/groups/" + group + "?follow=false"),
                        json ->
                            json.at("/group/lag")
                                + " "
                                + rows(
                                    json.at("/partitions/rows"),
                                    "%s-%s=%s",
                                    "topic",
                                    "partition",
                                    "lag")))
                .isEqualTo(expected));
  }

  /**
   * The keys a and b are blocked by the offsets 0 and 1, and each has a second record. The columns
   * are the request, its result, the keys that remain blocked and the values that are delivered
   * next.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          key=b                   | 0@1                            | 0@0=a       | b2
          offset=0 retry=true     | 0@0                            | 0@1=b       | a1
          key=c                   | missing: no such blocked key   | 0@0=a 0@1=b |
          key=a partition=1       | missing: does not consume      | 0@0=a 0@1=b |
          key=a offset=0          | invalid: specify either        | 0@0=a 0@1=b |
          """)
  void unblocksKeys(String request, String expected, String blocked, String delivered)
      throws Exception {
    for (Edge edge : Edge.values()) {
      String group = shareGroup(Map.of("share.order", "key", "share.order.on.failure", "block"));
      new TestShareGroup(node, admin, group, Uuid.ZERO_UUID)
          .produce(
              Stream.of("a1", "b1", "a2", "b2")
                  .map(value -> new ProducerRecord<>(group, value.substring(0, 1), value))
                  .toList());
      assertThat(takeAndReject(group)).isEqualTo("a1 b1");
      Await.until(() -> blockedKeys(edge, group).equals("0@0=a 0@1=b"), "the keys are blocked");

      assertResult(unblock(edge, group, request), expected, edge);
      assertThat(blockedKeys(edge, group)).isEqualTo(blocked);
      if (delivered != null) {
        assertThat(takeAndReject(group)).isEqualTo(delivered);
      }
    }
  }

  @Test
  void unblockingNeedsAShareGroup() throws Exception {
    String group = group(false, "t-0=5");
    assertResult(
        cli(node, "groups unblock " + group, JsonNode::toString),
        "missing: no share group",
        Edge.CLI);
    assertResult(
        result(http.get("/jobs:blocked?topic=t&group=" + group), JsonNode::toString),
        "missing: no share group",
        Edge.HTTP);
  }

  private static String blockedKeys(Edge edge, String group) throws Exception {
    Function<JsonNode, String> keys = rows -> rows(rows, "%s@%s=%s", "partition", "offset", "key");
    return edge == Edge.CLI
        ? cli(node, "groups unblock " + group, keys)
        : result(http.get("/jobs:blocked" + query(group)), json -> keys.apply(json.path("keys")));
  }

  private static String unblock(Edge edge, String group, String request) throws Exception {
    Function<JsonNode, String> records = rows -> rows(rows, "%s@%s", "partition", "offset");
    if (edge == Edge.CLI) {
      return cli(
          node, "groups unblock " + group + " " + request.replaceAll("\\S+", "--$0"), records);
    }
    String path = "/jobs:unblock" + query(group);
    ObjectNode body = Responses.object();
    for (String word : words(request)) {
      String[] field = word.split("=");
      switch (field[0]) {
        case "partition" -> path += "&" + word;
        case "key" -> body.put("key", field[1]);
        default -> body.set(field[0], Responses.JSON.readTree(field[1]));
      }
    }
    return post(path, body, json -> records.apply(json.path("unblocked")));
  }

  /**
   * The group's topic holds one record. The columns are the source that a dead letter names, in
   * which OWN is that topic, the topic's cleanup policy and the result.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          OWN-0    | delete  | offset 1
          OWN-0    | compact | is compacted
          OWN-1    | delete  | -1 does not exist
          absent-0 | delete  | its source partition absent-0 does not exist
          t-0      | delete  | does not consume t-0
          """)
  void redrivesDeadLetters(String source, String cleanupPolicy, String expected) throws Exception {
    for (Edge edge : Edge.values()) {
      String group =
          shareGroup(
              Map.of("errors.deadletterqueue.topic.name", DEAD_LETTERS),
              "cleanup.policy",
              cleanupPolicy);
      producer.send(new ProducerRecord<>(group, "k", "v")).get();
      TopicPartition origin = partition(source.replace("OWN", group));
      var letter = new ProducerRecord<>(DEAD_LETTERS, "k", "v");
      Map.of(
              "topic",
              origin.topic(),
              "partition",
              "" + origin.partition(),
              "offset",
              "0",
              "group",
              group)
          .forEach(
              (name, value) -> letter.headers().add("__dlq.errors." + name, Utils.utf8(value)));
      long offset = producer.send(letter).get().offset();
      boolean isResent = expected.startsWith("offset");

      String result;
      if (edge == Edge.CLI) {
        String report =
            Commands.run(
                isResent ? ExitCode.OK : ExitCode.FAILURE,
                "groups",
                "redrive",
                group,
                "--letter",
                "0:" + offset,
                "--execute",
                "-b",
                node.bootstrap());
        result = report.lines().skip(1).findFirst().orElseThrow();
      } else {
        ObjectNode body = Responses.object().put("topic", DEAD_LETTERS).put("to", "origin");
        body.putArray("records").addObject().put("partition", 0).put("offset", offset);
        result =
            post(
                "/records:resend",
                body,
                json ->
                    json.at("/records/0/error")
                        .asText("offset " + json.at("/records/0/to/offset")));
      }
      assertThat(result).as("%s", edge).contains(expected);
      assertThat(endOffset(group)).isEqualTo(isResent ? 2 : 1);
    }
  }

  /** This test has a node of its own, because the node loses one of its two disks. */
  @Test
  void reportsAnOfflineDirectoryAndItsPartition() throws Exception {
    Path healthy = directory.resolve("one");
    Path failing = directory.resolve("two");
    try (TestNode other =
            start(
                directory.resolve("disks"),
                Map.of(
                    "log.dirs",
                    healthy + "," + failing,
                    "replica.high.watermark.checkpoint.interval.ms",
                    "200"));
        Admin client = other.admin();
        HttpClients port = new HttpClients(other.http())) {
      TestNode.createTopics(client, List.of(other), List.of(new NewTopic("d", 2, (short) 1)));
      // If the offsets topic got its directory in between, both partitions would share the other.
      Await.until(
          () -> hasPartitionOfD(healthy) && hasPartitionOfD(failing), "each disk has a partition");
      client.alterConsumerGroupOffsets("g", commits(offsets("d-0=0 d-1=0"))).all().get();
      assertDiagnosis(other, port, "leads 3, without a leader 0, issues [], offline []");

      Path lost = Files.exists(healthy.resolve("__consumer_offsets-0")) ? failing : healthy;
      int offline = Files.exists(lost.resolve("d-0")) ? 0 : 1;
      Files.move(lost, directory.resolve("aside"));
      Await.until(
          () -> port.get("/cluster").body().contains("\"partitions_without_leader\":1"),
          "the partition is offline");
      assertDiagnosis(
          other,
          port,
          "leads 2, without a leader 1, issues [d[%d]], offline [1:%s]".formatted(offline, lost));
      assertLag(
          other,
          port,
          groupsPath(client),
          "g",
          offline == 0 ? "null d-0=null d-1=0" : "null d-0=0 d-1=null");
    }
  }

  private static boolean hasPartitionOfD(Path disk) {
    return Files.exists(disk.resolve("d-0")) || Files.exists(disk.resolve("d-1"));
  }

  private static void assertDiagnosis(TestNode at, HttpClients client, String expected)
      throws Exception {
    assertThat(
            cli(
                at,
                "cluster",
                json -> diagnosis(json, "partitionsWithoutLeader", "deadLogDirectories")))
        .isEqualTo(expected);
    assertThat(
            result(
                client.get("/cluster"),
                json -> diagnosis(json, "partitions_without_leader", "dead_log_directories")))
        .isEqualTo(expected);
  }

  private static String diagnosis(JsonNode json, String withoutLeader, String directories) {
    return "leads %s, without a leader %s, issues [%s], offline [%s]"
        .formatted(
            json.at("/nodes/0/leads"),
            json.path(withoutLeader),
            rows(json.path("issues"), "%s%s", "topic", "partitions"),
            rows(json.path(directories), "%s:%s", "node", "path"));
  }

  // ---- the two edges

  private static String cli(TestNode at, String command, Function<JsonNode, String> success)
      throws Exception {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int exitCode =
        Main.run(out, err, (command + " -O json --timeout 60 -b " + at.bootstrap()).split(" "));
    return switch (exitCode) {
      case ExitCode.OK -> success.apply(Responses.JSON.readTree(out.toString()));
      // The command "cluster" prints its report, and fails if a partition takes no writes.
      case ExitCode.FAILURE ->
          command.equals("cluster")
              ? success.apply(Responses.JSON.readTree(out.toString()))
              : "failed: " + err;
      case ExitCode.USAGE -> "invalid: " + err;
      case ExitCode.NOT_FOUND -> "missing: " + err;
      case ExitCode.CONFLICT -> "conflict: " + err;
      default -> "failed: " + err;
    };
  }

  private static String post(String path, JsonNode body, Function<JsonNode, String> success)
      throws Exception {
    return result(http.send("POST", path, "application/json", body.toString()), success);
  }

  private static String result(HttpResponse<String> response, Function<JsonNode, String> success)
      throws Exception {
    return switch (response.statusCode()) {
      case 200 -> success.apply(Responses.JSON.readTree(response.body()));
      case 400 -> "invalid: " + response.body();
      case 404 -> "missing: " + response.body();
      case 409 -> "conflict: " + response.body();
      default -> "failed: " + response.body();
    };
  }

  /** An expected failure is its kind and a part of its message. */
  private static void assertResult(String actual, String expected, Edge edge) {
    String[] failure = expected.split("(?<=: )", 2);
    if (failure.length == 2) {
      assertThat(actual).as("%s", edge).startsWith(failure[0]).contains(failure[1]);
    } else {
      assertThat(actual).as("%s", edge).isEqualTo(expected);
    }
  }

  /** Formats the given fields of each row. A missing field is empty. */
  private static String rows(JsonNode rows, String format, String... fields) {
    return rows.valueStream()
        .map(row ->
            format.formatted(
                Stream.of(fields)
                    .map(row::path)
                    .map(value -> value.isArray() ? value : value.asText())
                    .toArray()))
        .collect(Collectors.joining(" "));
  }

  // ---- fixtures

  private static String groupsPath(Admin client) throws Exception {
    return "/v3/clusters/" + client.describeCluster().clusterId().get() + "/consumer-groups/";
  }

  /**
   * Returns a new group ID. Without offsets, the group does not exist, but may have share settings.
   */
  private static String group(boolean isShare, String offsets) throws Exception {
    String group = "g" + NAMES.incrementAndGet();
    if (offsets == null && isShare) {
      TestShareGroup.configure(
          admin, ConfigResource.Type.GROUP, group, Map.of("share.delivery.count.limit", "3"));
    } else if (isShare) {
      admin.alterShareGroupOffsets(group, offsets(offsets)).all().get();
    } else if (offsets != null) {
      admin.alterConsumerGroupOffsets(group, commits(offsets(offsets))).all().get();
    }
    return group;
  }

  /** Creates a share group and an empty topic, and returns the name of both. */
  private static String shareGroup(Map<String, String> settings, String... topicSetting)
      throws Exception {
    String name = "g" + NAMES.incrementAndGet();
    NewTopic topic = new NewTopic(name, 1, (short) 1);
    TestShareGroup.create(
        node,
        admin,
        topicSetting.length == 0 ? topic : topic.configs(Map.of(topicSetting[0], topicSetting[1])),
        settings);
    admin.alterShareGroupOffsets(name, offsets(name + "-0=0")).all().get();
    return name;
  }

  private static String query(String group) {
    return "?group=" + group + "&topic=" + group;
  }

  /** Rejects the records that are ready, and returns their values. */
  private static String takeAndReject(String group) {
    var shareGroup = new TestShareGroup(node, admin, group, Uuid.ZERO_UUID);
    try (var worker = shareGroup.consumer(Map.of())) {
      return TestShareGroup.process(worker, AcknowledgeType.REJECT).stream()
          .map(record -> record.value())
          .collect(Collectors.joining(" "));
    }
  }

  /** Returns a member that is assigned the topics "t" and "tx", and commits nothing. */
  private static KafkaConsumer<String, String> member(String group) {
    var member =
        node.consumer(
            Map.of("group.id", group, "enable.auto.commit", "false", "fetch.max.wait.ms", "10"));
    member.subscribe(List.of("t", "tx"));
    Await.until(
        () -> {
          member.poll(Duration.ofMillis(20));
          return member.assignment().size() == 4;
        },
        "the assignment");
    return member;
  }

  private static Map<TopicPartition, Long> stored(boolean isShare, String group) throws Exception {
    Map<TopicPartition, Long> stored = new HashMap<>();
    if (isShare) {
      admin
          .listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
          .partitionsToOffsetInfo(group)
          .get()
          .forEach((partition, info) -> stored.put(partition, info.startOffset()));
    } else {
      admin
          .listConsumerGroupOffsets(group)
          .partitionsToOffsetAndMetadata()
          .get()
          .forEach((partition, committed) -> stored.put(partition, committed.offset()));
    }
    return stored;
  }

  private static long endOffset(String topic) throws Exception {
    TopicPartition first = new TopicPartition(topic, 0);
    return admin
        .listOffsets(Map.of(first, OffsetSpec.latest()))
        .partitionResult(first)
        .get()
        .offset();
  }

  private static Map<TopicPartition, OffsetAndMetadata> commits(Map<TopicPartition, Long> offsets) {
    return offsets.entrySet().stream()
        .collect(
            Collectors.toMap(Map.Entry::getKey, each -> new OffsetAndMetadata(each.getValue())));
  }

  /** Parses offsets such as "t-0=5 t-1=3". */
  private static Map<TopicPartition, Long> offsets(String text) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    words(text)
        .forEach(
            word -> offsets.put(partition(word.split("=")[0]), Long.parseLong(word.split("=")[1])));
    return offsets;
  }

  private static TopicPartition partition(String text) {
    return new TopicPartition(text.split("-")[0], Integer.parseInt(text.split("-")[1]));
  }

  private static List<String> words(String text) {
    return text == null ? List.of() : List.of(text.split(" "));
  }
}
