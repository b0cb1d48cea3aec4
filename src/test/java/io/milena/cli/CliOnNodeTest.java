package io.milena.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.cli.schemas.Decoding;
import io.milena.cli.topics.TopicsCommand;
import io.milena.common.notation.CsvExport;
import io.milena.network.WireClient;
import io.milena.node.TestNode;
import io.milena.node.cli.Main;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Tests the output and exit codes of the CLI against a running node. */
@Timeout(120)
class CliOnNodeTest {

  @TempDir static Path directory;

  private static TestNode node;
  private static Path lines;

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("data"),
            Map.of("auto.create.topics.enable", "false", "milena.http", "127.0.0.1:0"));
    lines = Files.writeString(directory.resolve("lines"), "a\nb\nc\n");
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @ParameterizedTest
  @CsvSource({
    "2, topics create t2 --config cleanup.policy=sometimes",
    "2, topics create t2 --config no.such.setting=1",
    "2, topics create t2 --partitions 0",
    "2, topics create t2 --replication-factor 9",
    "2, topics create no/slash",
    "2, topics alter known --config retention.ms=soon",
    "2, topics alter known --partitions 1",
    "2, produce known --acks maybe LINES",
    "2, produce known --compression zip LINES",
    "3, topics describe nowhere",
    "3, topics delete nowhere",
    "3, produce nowhere /dev/null",
    "3, produce known /no/such/file",
    "3, consume nowhere",
    "3, consume known --partition 5",
    "3, consume known --offset 4",
    "3, groups describe unknown",
    "5, topics create known",
  })
  @Tag("extended")
  void rejectedCommandsExitWithDocumentedCode(int exitCode, String arguments) {
    assertThat(run("topics create known --partitions 1 --if-not-exists")).isEqualTo(ExitCode.OK);
    if (exitCode == ExitCode.NOT_FOUND) {
      assertThat(run("topics delete known")).isEqualTo(ExitCode.OK);
      assertThat(run("topics create known --partitions 1")).isEqualTo(ExitCode.OK);
      assertThat(run("produce known LINES")).isEqualTo(ExitCode.OK);
    }
    err.getBuffer().setLength(0);
    assertThat(run(arguments)).as("%s%n%s", out, err).isEqualTo(exitCode);
    assertThat(err.toString()).contains("milena: ").doesNotContain("\tat ");
  }

  @ParameterizedTest
  @CsvSource({"topics delete", "topics describe", "groups delete", "groups describe"})
  void bulkCommandReportsEachItemAndFailureAsJson(String command) throws Exception {
    assertThat(run(command + " nowhere neither --output json")).isEqualTo(ExitCode.NOT_FOUND);
    JsonMapper json = JsonMapper.builder().build();
    JsonNode report = json.readTree(out.toString());
    assertThat(report).hasSize(2);
    assertThat(report.get(1).get("result").asText()).isEqualTo("failed");
    assertThat(report.get(1).get("error").asText()).contains("neither", "does not exist");
    String[] lines = err.toString().lines().toArray(String[]::new);
    assertThat(lines).hasSize(2);
    assertThat(json.readTree(lines[0]).get("note").asText()).contains("neither");
    assertThat(json.readTree(lines[1]).get("error").asText()).contains("nowhere");
    assertThat(json.readTree(lines[1]).get("exitCode").asInt()).isEqualTo(ExitCode.NOT_FOUND);
  }

  @Test
  void removesOnlyTheNamedTopicFromAGroup() {
    assertThat(run("topics create former current")).isZero();
    assertThat(run("groups reset-offsets moved --topic former --topic current --to 0 --execute"))
        .isZero();
    assertThat(run("groups delete-offsets moved --topic former")).isZero();
    assertThat(run("groups delete-offsets moved --topic former")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("groups delete-offsets moved --topic current")).isZero();
  }

  @Test
  void logLevelIsChangedListedAndReset() {
    Logger logger = LoggerFactory.getLogger("log.level.command");

    assertThat(run("debug log-level log.level.command trace")).isEqualTo(ExitCode.OK);
    assertThat(logger.isTraceEnabled()).isTrue();
    out.getBuffer().setLength(0);
    assertThat(run("debug log-level")).isEqualTo(ExitCode.OK);
    assertThat(out.toString()).containsPattern("log.level.command +TRACE");

    assertThat(run("debug log-level log.level.command --reset")).isEqualTo(ExitCode.OK);
    assertThat(logger.isTraceEnabled()).isFalse();
    assertThat(run("debug log-level log.level.command trace --node 9"))
        .isEqualTo(ExitCode.NOT_FOUND);
  }

  @Test
  void subscribesToClientMetrics() {
    assertThat(run("cluster config --client-metrics billing -c match=client_id=billing")).isZero();
    assertThat(run("cluster config --client-metrics billing")).isZero();
    assertThat(out.toString()).contains("match=client_id=billing");
  }

  @Test
  void describesNonConsumerGroupInCliAndOverHttp() throws Exception {
    run("groups describe workers"); // This waits until the group has a coordinator.
    String member;
    try (WireClient worker = new WireClient(node.node().kafkaAddresses().getFirst().port())) {
      JoinGroupRequestData join =
          new JoinGroupRequestData()
              .setGroupId("workers")
              .setProtocolType("connect")
              .setSessionTimeoutMs(120_000)
              .setRebalanceTimeoutMs(120_000);
      join.protocols()
          .add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("sessioned"));
      member = worker.call(ApiKeys.JOIN_GROUP, 3, join, new JoinGroupResponseData()).memberId();
      SyncGroupRequestData sync =
          new SyncGroupRequestData().setGroupId("workers").setMemberId(member).setGenerationId(1);
      sync.assignments()
          .add(
              new SyncGroupRequestData.SyncGroupRequestAssignment()
                  .setMemberId(member)
                  .setAssignment(new byte[] {9}));
      worker.call(ApiKeys.SYNC_GROUP, 2, sync, new SyncGroupResponseData());
    }
    assertThat(run("groups describe workers")).as("%s", err).isEqualTo(ExitCode.OK);
    assertThat(out.toString()).contains("Stable, 1 member,", "protocol connect", member);

    String group =
        get(node.http() + "/v3/clusters").at("/data/0/consumer_groups/related").asText()
            + "/workers";
    assertThat(get(group).get("protocol_type").asText()).isEqualTo("connect");
    assertThat(
            get(get(group + "/consumers").at("/data/0/assignments/related").asText()).get("data"))
        .isEmpty();
  }

  private static JsonNode get(String url) throws Exception {
    return new JsonMapper().readTree(URI.create(url).toURL().openStream());
  }

  @Test
  void printsNoRecordCountAfterRejectedTopic() {
    assertThat(run("produce bad!name LINES")).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("bad!name").doesNotContain("produced");
  }

  @Test
  void resetOffsetsReportsOutOfRangeOffset() throws Exception {
    assertThat(run("topics create moved --partitions 1")).isEqualTo(ExitCode.OK);
    assertThat(run("produce moved LINES")).isEqualTo(ExitCode.OK);
    assertThat(run("groups reset-offsets mover --topic moved --to 999 --execute"))
        .as(err.toString())
        .isEqualTo(ExitCode.OK);
    assertThat(err.toString())
        .contains("moved-0 has no offset 999: it holds 0 to 2; 3 is used instead");
  }

  @Test
  void rejectsLineForUnknownPartitionUnlessPartitionedByKey() throws Exception {
    Path file = Files.writeString(directory.resolve("far"), "{\"value\":\"v\",\"partition\":7}\n");
    assertThat(run("topics create narrow --partitions 2")).isEqualTo(ExitCode.OK);
    assertThat(run("produce narrow --input json " + file)).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(err.toString())
        .contains("line 1: topic 'narrow' has no partition 7: it has 0 to 1", "--by-key");
    assertThat(run("produce narrow --input json --by-key " + file)).isEqualTo(ExitCode.OK);
  }

  @Test
  void aTimestampIsNotTakenForAnOffset() {
    assertThat(run("topics create dated --partitions 1")).isEqualTo(ExitCode.OK);
    assertThat(run("produce dated LINES")).isEqualTo(ExitCode.OK);
    for (String command :
        new String[] {
          "consume dated --offset 1767225600000",
          "groups reset-offsets g --topic dated --to 1767225600000"
        }) {
      assertThat(run(command)).isEqualTo(ExitCode.USAGE);
      assertThat(err.toString()).contains("timestamp:1767225600000 or 2026-01-01T00:00:00Z");
      err.getBuffer().setLength(0);
    }
    assertThat(run("consume dated --offset -1h --format ")).isEqualTo(ExitCode.OK);
  }

  @Test
  void consumeWithAnIdleTimeoutWaitsForRecordsAndThenExits() {
    assertThat(run("topics create idle")).isEqualTo(ExitCode.OK);
    long startNanos = System.nanoTime();
    assertThat(run("consume idle --idle-timeout 1s --format ")).isEqualTo(ExitCode.OK);
    assertThat(System.nanoTime() - startNanos).isGreaterThanOrEqualTo(1_000_000_000L);
  }

  @Test
  void consumeReportsDeletedOffsetsInsteadOfPassingThem() {
    printed(0, "topics create overtaken --partitions 1");
    printed(0, "produce overtaken LINES");
    printed(0, "consume overtaken --group slow --count 1 --format ");
    printed(0, "topics delete-records overtaken --before 2 --execute");
    assertThat(printed(ExitCode.FAILURE, "consume overtaken --group slow"))
        .contains("offsets 1 to 1 of overtaken-0 were deleted", "auto.offset.reset=earliest");
    assertThat(printed(0, "consume overtaken --group slow -X auto.offset.reset=earliest --format "))
        .doesNotContain("no new records");
    assertThat(printed(0, "consume overtaken --group slow")).contains("no new records");
  }

  @Test
  void consumeOmitsAbortedRecordsByDefault() throws Exception {
    printed(0, "topics create undone --partitions 1");
    try (var producer = node.producer(Map.of("transactional.id", "undone"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("undone", "aborted")).get();
      producer.abortTransaction();
    }
    assertThat(printed(0, "consume undone")).contains("no records");
    assertThat(printed(0, "consume undone --isolation read_uncommitted --format "))
        .doesNotContain("no records");
  }

  @Test
  void rejectsArgumentWithUndecodableBytes() {
    assertThat(run("produce known --key caf\ufffd LINES")).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains("keyBase64");
  }

  @Test
  void emptyInputForExistingTopicSucceeds() {
    assertThat(run("topics create empty")).isEqualTo(ExitCode.OK);
    assertThat(run("produce empty /dev/null")).isEqualTo(ExitCode.OK);
    assertThat(err.toString()).contains("produced 0 records");
  }

  @Test
  void warnsIfOnlySomePartitionsHaveOffset() {
    assertThat(run("topics create uneven --partitions 2")).isEqualTo(ExitCode.OK);
    assertThat(run("produce uneven --partition 1 LINES")).isEqualTo(ExitCode.OK);
    assertThat(run("consume uneven --offset 2 --format ")).isEqualTo(ExitCode.OK);
    assertThat(err.toString()).contains("uneven-0 has no offset 2: it is empty");
    assertThat(run("consume uneven --offset 4")).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(err.toString()).contains("uneven-1 has no offset 4: it holds 0 to 2");
  }

  @Test
  void clusterCommandPrintsTextAndJson() {
    assertThat(run("topics create shown --partitions 3")).isEqualTo(ExitCode.OK);
    assertThat(run("cluster")).as(err.toString()).isEqualTo(ExitCode.OK);
    assertThat(out.toString()).contains("0 without a leader, 0 under-replicated", "live");
    assertThat(run("cluster --output json")).isEqualTo(ExitCode.OK);
    assertThat(out.toString())
        .contains("\"partitionsWithoutLeader\" : 0", "\"issues\" : [ ]", "\"fenced\" : false");
  }

  private String printed(int exitCode, String arguments) {
    out.getBuffer().setLength(0);
    err.getBuffer().setLength(0);
    assertThat(run(arguments)).as("%s%s", out, err).isEqualTo(exitCode);
    return (out.toString() + err).replaceAll(" +", " ");
  }

  @Test
  void settingsAreSuggestedEchoedAndChangedOnNodes() {
    assertThat(printed(ExitCode.USAGE, "topics create short -c retention=7d"))
        .contains("retention.ms?");
    printed(0, "topics create short");
    assertThat(printed(0, "topics alter short -c retention.ms=7")).contains("retention.ms=7 (7ms)");
    printed(0, "cluster config -c log.retention.bytes=5GB");
    printed(0, "cluster config --node 1 -c log.retention.bytes=6GB");
    assertThat(printed(0, "cluster config")).contains("log.retention.bytes=5000000000\n");
    assertThat(printed(0, "cluster config --node 1")).contains("log.retention.bytes=6000000000\n");
    printed(0, "cluster config --node 1 --delete-config log.retention.bytes");
    assertThat(printed(0, "cluster config --all"))
        .contains("log.retention.bytes=5000000000 (set for all nodes)");
    printed(ExitCode.NOT_FOUND, "cluster config --node 9");
  }

  /** A terminal on which records arrive while the user reads the question. */
  @Command
  private record Terminal(String reply, List<String> questions, Runnable arrival)
      implements RootCommand {
    @Override
    public CommandLine newCommandLine() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Optional<String> prompt(String text) {
      questions.add(text);
      arrival.run();
      return Optional.of(reply);
    }
  }

  @Test
  void onlyTheRecordsThatTheUserConfirmedAreDeleted() {
    printed(0, "topics create prompted --partitions 1");
    printed(0, "produce prompted LINES");
    List<String> questions = new ArrayList<>();
    for (String reply : List.of("", "y")) {
      new CommandLine(new Terminal(reply, questions, () -> printed(0, "produce prompted LINES")))
          .addSubcommand(TopicsCommand.class)
          .execute(
              ("topics delete-records prompted --before 2100-01-01 --execute -b "
                      + node.bootstrap())
                  .split(" "));
    }

    assertThat(questions.getLast()).contains("6 offset(s)", "before 2100-01-01T00:00:00Z");
    assertThat(printed(0, "topics delete-records prompted --before latest")).contains("0 6 9 3");
  }

  @Test
  void recordsAreDeletedOnlyOnRequestAndTheListedLagFollows() {
    printed(0, "topics create trimmed --partitions 2");
    printed(0, "produce trimmed --partition 1 LINES");
    printed(0, "groups reset-offsets trimmer --topic trimmed --to earliest --execute");
    assertThat(printed(0, "topics delete-records trimmed --before latest"))
        .contains("1 0 3 3", "dry run");
    assertThat(printed(ExitCode.USAGE, "topics delete-records trimmed --before 2 --execute"))
        .contains("trimmed-0 ends at offset 0");
    printed(0, "topics delete-records trimmed --before -1h --execute");
    assertThat(printed(0, "groups list")).containsPattern("trimmer .* 3\n");
    printed(0, "topics delete-records trimmed -p 1 --before 2 --execute");
    assertThat(printed(0, "groups list")).containsPattern("trimmer .* 1\n");
    printed(0, "topics alter trimmed -c cleanup.policy=compact");
    assertThat(printed(ExitCode.FAILURE, "topics delete-records trimmed --before latest --execute"))
        .contains("cannot delete the records of trimmed-1");
  }

  @Test
  void consumerInGroupCommitsUnlessAutoCommitIsDisabled() {
    printed(0, "topics create peeked");
    printed(0, "produce peeked LINES");
    printed(0, "groups reset-offsets peeker --topic peeked --to earliest --execute");
    printed(0, "consume peeked --group peeker -X enable.auto.commit=false --format ");
    assertThat(printed(0, "groups list")).containsPattern("peeker .* 3\n");
    printed(0, "consume peeked --group peeker --format ");
    assertThat(printed(0, "groups list")).containsPattern("peeker .* 0\n");
  }

  @Test
  void schemasAreRegisteredListedConfiguredAndDeleted() throws Exception {
    Path number = Files.writeString(directory.resolve("number.avsc"), "\"int\"");
    Path text = Files.writeString(directory.resolve("text.avsc"), "\"string\"");
    assertThat(printed(0, "schemas register s " + number)).contains("version 1");
    assertThat(printed(ExitCode.FAILURE, "schemas register s --dry-run " + text))
        .contains("incompatible");
    assertThat(printed(0, "schemas compatibility s --set none")).isEqualTo("NONE\n");
    assertThat(printed(0, "schemas compatibility")).isEqualTo("BACKWARD\n");
    printed(0, "schemas register s --dry-run " + text);
    assertThat(printed(0, "schemas get s")).isEqualTo("\"int\"\n");
    printed(0, "schemas register s " + text);
    assertThat(printed(0, "schemas list")).containsPattern("s AVRO 2 2 \\d+ NONE");
    assertThat(printed(0, "schemas list -O json")).contains("\"versions\" : [ 1, 2 ]");
    assertThat(printed(0, "schemas delete s 2")).contains("[2]");
    assertThat(printed(0, "schemas delete s")).contains("[1]");
    assertThat(printed(0, "schemas delete s --permanent")).contains("[1, 2]");
    printed(ExitCode.NOT_FOUND, "schemas get s");
    printed(
        0,
        "schemas register money "
            + Files.writeString(directory.resolve("m.proto"), "message M {}"));
    printed(
        0,
        "schemas register sale --reference m.proto=money "
            + Files.writeString(
                directory.resolve("s.proto"),
                "import \"m.proto\"; message S { optional M m = 1; }"));
  }

  @ParameterizedTest
  @CsvSource({
    "0, topics create lone -c min.insync.replicas=2, has only 1 replica",
    "0, topics alter table -c min.insync.replicas=2, has only 1 replica",
    "1, topics delete-records table --before latest --execute, a compacted topic first needs",
    "2, topics alter table --delete-config cleanup.policyy, Did you mean cleanup.policy?",
    "0, topics alter table --delete-config retention.ms, retention.ms is not set for topic",
    "0, groups config g --delete-config share.filtr, share.filtr is not set for group",
    "0, cluster config --delete-config retention.ms, retention.ms is not set for all nodes",
    "2, topics create wide --replication-factor 3, This cluster has only 1 node",
    "2, cluster config -c log.retention.hours=1, Set log.retention.ms instead",
  })
  void explainsCommonMistakes(int exitCode, String arguments, String advice) {
    assertThat(run("topics create table -c cleanup.policy=compact --if-not-exists")).isZero();
    assertThat(run(arguments)).as("%s", err).isEqualTo(exitCode);
    assertThat(err.toString()).contains(advice);
  }

  private int run(String arguments) {
    return Main.run(
        out,
        err,
        Stream.concat(
                Stream.of(arguments.replace("LINES", lines.toString()).split(" ", -1)),
                Stream.of("--bootstrap", node.bootstrap()))
            .toArray(String[]::new));
  }

  @Test
  void describeNamesTheGroupsAndClientsOfATopicIncludingRejectedOnes() throws Exception {
    assertThat(run("topics create used --partitions 1 --config cleanup.policy=compact")).isZero();
    assertThat(run("groups reset-offsets billing --topic used --to 0 --execute")).isZero();
    try (var valid = node.producer(Map.of("client.id", "web\033[2J"));
        var invalid = node.producer(Map.of("client.id", "legacy-pos"))) {
      valid.send(new ProducerRecord<>("used", "key", "value")).get();
      for (int attempt = 0; attempt < 3; attempt++) {
        assertThat(invalid.send(new ProducerRecord<>("used", "without a key")))
            .failsWithin(Duration.ofSeconds(30));
      }
    }
    out.getBuffer().setLength(0);

    assertThat(run("topics describe used")).isZero();
    assertThat(out.toString())
        .containsPattern("GROUP\\s+billing")
        .containsPattern("legacy-pos .* writes .* 3 \\(INVALID_RECORD\\)")
        .contains("web\\x1b[2J");
  }

  @Test
  void durationsHaveUnits() {
    assertThat(run("topics create timed --config retention.ms=3d --timeout 1m"))
        .isEqualTo(ExitCode.OK);
    assertThat(run("topics alter timed --config segment.ms=1h30m")).isEqualTo(ExitCode.OK);
    assertThat(run("topics alter timed --config segment.ms=1month")).isEqualTo(ExitCode.USAGE);
    assertThat(run("topics describe timed")).isEqualTo(ExitCode.OK);
    assertThat(out.toString())
        .contains("retention.ms=259200000 (3d)", "segment.ms=5400000 (1h30m)");
  }

  @Test
  void decimalsAndBinaryKeysAreProducedAndDecodedAsNumbers() throws Exception {
    Path schema =
        Files.writeString(
            directory.resolve("price.avsc"),
            "{\"type\":\"bytes\",\"logicalType\":\"decimal\",\"precision\":9,\"scale\":2}");
    Path input = Files.writeString(directory.resolve("prices"), "42:12.5\n");
    assertThat(run("topics create prices --partitions 1")).isEqualTo(ExitCode.OK);
    assertThat(
            run(
                "produce prices %s -K : --key-serializer long --schema %s"
                    .formatted(input, schema)))
        .isEqualTo(ExitCode.OK);
    assertThat(err.toString()).doesNotContain("plain text");

    Connection connection = new Connection();
    connection.bootstrap(node.bootstrap());
    try (var consumer = node.bytesConsumer(Map.of("auto.offset.reset", "earliest"))) {
      consumer.assign(List.of(new TopicPartition("prices", 0)));
      var record = consumer.poll(Duration.ofMinutes(1)).iterator().next();
      assertThat(record.key()).containsExactly(0, 0, 0, 0, 0, 0, 0, 42);
      CsvExport export = CsvExport.ofRecords(false, false);
      export.add(new Decoding(connection, "prices", _ -> {}).csv(record));
      assertThat(export.take()).endsWith(",42,12.50,,long,schema\r\n");
      record.headers().add("attempt", new byte[] {0, 0, 0, 3});
      assertThat(
              new Decoding(connection, "prices", _ -> {})
                  .apply(record)
                  .headers()
                  .lastHeader("attempt")
                  .value())
          .asString()
          .isEqualTo("3");
    }

    assertThat(run("produce prices LINES")).isEqualTo(ExitCode.OK);
    assertThat(err.toString()).contains("prices-value has a schema", "sent as plain text");
  }
}
