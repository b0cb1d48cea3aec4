package io.milena.apply;

import static io.milena.cli.ExitCode.CONFLICT;
import static io.milena.cli.ExitCode.DIFFERENT;
import static io.milena.cli.ExitCode.FAILURE;
import static io.milena.cli.ExitCode.OK;
import static io.milena.cli.ExitCode.USAGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.Commands;
import io.milena.node.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code apply} and {@code export} against a secured node, without a worker or a SQL server.
 */
@Timeout(120)
class ApplyCommandTest {

  @TempDir static Path data;
  private static TestNode node;

  @TempDir Path files;
  @TempDir Path scratch;

  @BeforeAll
  static void start() {
    node =
        TestNode.start(
            data, Map.of("milena.secure", "true", "listeners", "SASL_SSL://127.0.0.1:0"));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static String run(int exitCode, String command, String... more) {
    String line =
        "%s -b %s --command-config %s"
            .formatted(command, node.bootstrap(), data.resolve("client.properties"));
    return Commands.run(
        exitCode,
        Stream.concat(Stream.of(line.split(" ", -1)), Stream.of(more)).toArray(String[]::new));
  }

  private String apply(int exitCode, String... options) {
    return run(exitCode, "apply " + files, options);
  }

  private void write(String name, String text) throws IOException {
    Files.writeString(files.resolve(name), text);
  }

  private static String[] loginAs(String user, String password) {
    return new String[] {
      "-X",
      "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\";"
          .formatted(user, password)
    };
  }

  private static String planId(String output) {
    return output.replaceFirst("(?s).*plan (\\w+):.*", "$1");
  }

  private void assertExportMatches() {
    Path exported = scratch.resolve("exported");
    run(OK, "export " + exported);
    assertThat(run(OK, "apply " + exported + " --prune --dry-run")).endsWith("no differences\n");
  }

  @Test
  void exampleIsAppliedAndExported() throws IOException {
    Path example = Path.of("examples/cluster-in-git");
    assertThat(run(DIFFERENT, "apply " + example + " --dry-run"))
        .contains(
            "+ topic orders\n    partitions: 6\n", "+ acl Allow User:billing Read on topic orders");
    assertThat(run(USAGE, "apply " + example))
        .contains("billing.yaml:2: the variable BILLING_PASSWORD is not set");
    assertThat(node.knows("orders")).isFalse();

    // This process cannot set a variable.
    Path password = Files.writeString(scratch.resolve("password"), "correct horse\r\n");
    Files.createSymbolicLink(files.resolve("schemas"), example.resolve("schemas").toAbsolutePath());
    for (String name : List.of("topics.yaml", "billing.yaml")) {
      write(
          name,
          Files.readString(example.resolve(name))
              .replace("env:BILLING_PASSWORD", "file:" + password));
    }
    assertThat(apply(OK)).endsWith("applied\n");

    assertThat(run(OK, "apply " + example + " --dry-run")).isEqualTo("no differences\n");
    assertThat(run(OK, "topics list --names", loginAs("billing", "correct horse")).lines())
        .containsExactly("customers", "emails", "orders");
    assertThat(run(OK, "groups config mailer")).contains("share.retry.backoff.ms=5000");
    assertThat(run(OK, "schemas compatibility orders-value")).isEqualTo("FULL\n");
    assertExportMatches();
    assertThat(scratch.resolve("exported/users.yaml"))
        .content()
        .contains("${env:BILLING_PASSWORD}");
    assertThat(run(CONFLICT, "export " + files)).contains("already has files");

    Files.writeString(password, "battery staple");
    assertThat(apply(OK)).contains("add --set-passwords", "no differences");
    assertThat(apply(OK, "--set-passwords", "--yes")).doesNotContain("battery");
    run(OK, "topics list", loginAs("billing", "battery staple"));
  }

  @Test
  void lossNeedsAConfirmationAndOnlyThePreviewedPlanIsApplied() throws IOException {
    write("a.yaml", "topics: {kept: {config: {retention.ms: 3d}}, dropped: }");
    apply(OK);
    write("a.yaml", "topics: {kept: {partitions: 9, config: {retention.ms: 1d}}, added: }");

    assertThat(apply(USAGE)).contains("retention.ms: 259200000 (3d) -> 86400000 (1d)", "add --yes");
    assertThat(node.knows("added")).isFalse();
    String previewed = planId(apply(DIFFERENT, "--dry-run", "--prune"));
    run(OK, "topics create unseen");
    apply(CONFLICT, "--prune", "--yes", "--plan", previewed);
    apply(OK, "--yes");
    assertThat(List.of("added", "dropped", "unseen")).allMatch(node::knows);

    apply(OK, "--prune", "--yes", "--plan", planId(apply(DIFFERENT, "--dry-run", "--prune")));
    assertThat(run(OK, "topics list --names").lines())
        .filteredOn(name -> !name.equals("_schemas"))
        .containsExactly("added", "kept");
    assertThat(apply(OK, "--prune")).isEqualTo("no differences\n");
  }

  @Test
  void whatTheClusterWouldRejectIsFoundBeforeAnyChange() throws IOException {
    write("a.avsc", "\"string\"");
    write("a.yaml", "topics: {narrow: }\nschemas: {strict: {file: a.avsc}}");
    apply(OK);
    write("a.avsc", "\"int\"");
    write(
        "a.yaml",
        """
        topics:
          valid:
          wide: {replication-factor: 3}
          narrow: {replication-factor: 3}
          a b:
        schemas: {strict: {file: a.avsc}}
        quotas: [{user: ana, limits: {producer_rate: 1}}]
        groups: {q: {config: {share.order: random}}}
        users: {" ana": {password: '${env:PATH}'}}
        """);

    assertThat(apply(USAGE, "--yes").lines().skip(1).map(line -> line.split(":", -1)[1]))
        .containsExactlyInAnyOrder("3", "4", "5", "6", "7", "8", "9");
    assertThat(node.knows("valid")).isFalse();
  }

  @Test
  void schemasFollowTheirReferencesAndLevels() throws IOException {
    String money = "syntax = \"proto3\"; message Money { int64 cents = 1; %s }";
    write("money.proto", money.formatted(""));
    write(
        "bill.proto",
        "syntax = \"proto3\"; import \"money.proto\"; message Bill { Money sum = 1; }");
    write("id.avsc", "\"string\"");
    String yaml =
        """
        schemas:
          bill: {file: bill.proto, references: {money.proto: ../money}}
          ../money: {file: money.proto}
          id: {file: id.avsc, compatibility: %s}
        """;
    write("a.yaml", yaml.formatted("full"));
    apply(OK);
    write("money.proto", money.formatted("string currency = 2;"));
    write("id.avsc", "\"long\"");
    write("a.yaml", yaml.formatted("NONE"));

    assertThat(apply(OK)).contains("refers to the new version of ../money", "FULL -> NONE");
    assertThat(apply(OK)).isEqualTo("no differences\n");
    write("id.avsc", "{\"type\": \"string\"}");
    assertThat(apply(OK)).contains("the file is version 1 of 'id', but the latest is 2");

    run(
        OK,
        "schemas register ../money "
            + Files.writeString(
                scratch.resolve("a.proto"),
                money.formatted("").replace("}", "string currency = 2; bool paid = 3; }")));
    assertExportMatches();
    Files.delete(files.resolve("money.proto"));
    Files.delete(files.resolve("bill.proto"));
    write("a.yaml", "schemas: {id: {file: id.avsc}}");
    apply(OK, "--prune", "--yes");
    assertThat(run(OK, "schemas list")).contains("id").doesNotContain("money", "bill");
  }

  @Test
  void failureStopsTheLaterStagesAndJsonReportsEachChange() throws IOException {
    write("a.avsc", "{\"type\": \"record\", \"name\": \"A\", \"fields\": []}");
    write("b.avsc", "\"Misspelled\"");
    write(
        "a.yaml",
        """
        schemas: {first: {file: a.avsc}, second: {file: b.avsc, references: {A: first}}}
        groups: {"late\\e[2J": {config: {share.order: key}}}
        """);
    assertThat(apply(DIFFERENT, "--dry-run"))
        .contains("+ group late\\x1b[2J", "schema second can be checked only after");

    List<JsonNode> documents =
        new ObjectMapper()
            .readerFor(JsonNode.class)
            .<JsonNode>readValues(apply(FAILURE, "-O", "json"))
            .readAll();

    assertThat(documents.get(documents.size() - 2).findValuesAsText("result"))
        .containsExactly("applied", "failed", "planned");
    assertThat(documents.getLast().path("error").asText())
        .contains("1 of 3 changes were applied", "cannot create schema 'second'");
  }

  @Test
  void queueGetsADeadLetterTopicOfTheSameRunAndQuotasConverge() throws IOException {
    String yaml =
        """
        topics: {dlq.jobs: {config: {errors.deadletterqueue.group.enable: true}}}
        groups: {jobs: {config: {errors.deadletterqueue.topic.name: dlq.jobs}}}
        quotas:
          - {ip: '::1', limits: {connection_creation_rate: 500}}
          - {default-user: true, client-id: app, limits: {request_percentage: 12.5}}
        """;
    write("a.yaml", yaml);
    apply(OK);
    assertThat(apply(OK)).isEqualTo("no differences\n");
    assertExportMatches();

    run(OK, "topics create anchor");
    write("a.yaml", "topics: {anchor: }\ngroups: {}\nquotas: []");
    assertThat(apply(OK, "--prune", "--yes"))
        .contains("topic dlq.jobs is not pruned", "- group jobs");
    assertThat(run(OK, "quotas list")).contains("no quotas");
    assertThat(run(OK, "groups config jobs")).contains("only default settings");
    run(OK, "topics delete dlq.jobs");
  }

  @Test
  void pruningKeepsTheAccessOfTheCaller() throws IOException {
    Files.writeString(scratch.resolve("password"), "correct horse");
    String user = "{password: '${file:%s}'}".formatted(scratch.resolve("password"));
    String acl = "{principal: [%s], cluster: true, allow: All}";
    write(
        "a.yaml",
        "users: {ci: %1$s, ana: %1$s, ben: %1$s}\nacls: [%2$s]"
            .formatted(user, acl.formatted("'User:ci', 'User:ana', 'User:ben'")));
    apply(OK);
    // The other tests need the administrator.
    write(
        "a.yaml",
        "users: {admin: %1$s, ana: %1$s}\nacls: [%2$s]"
            .formatted(user, acl.formatted("'User:ana'")));

    assertThat(run(OK, "apply " + files + " --prune --yes", loginAs("ci", "correct horse")))
        .contains("user ci is not pruned: you are that user", "- user ben");

    assertThat(run(OK, "acls list", loginAs("ci", "correct horse")))
        .contains("User:ci", "User:ana")
        .doesNotContain("User:ben");
  }
}
