package io.milena.connect.pipeline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PipelineTest {

  private static Pipeline of(String fileName, String text) {
    return new Pipeline(new PipelineFile("", fileName, text));
  }

  @Test
  void settingsKeepTheirLinesOverCommentsAndContinuations() {
    Pipeline pipeline =
        of("a.properties", "# ends in \\\ntopics = a, \\\n  b  \n\npath = c:\\\\\nlast: 1");
    assertThat(pipeline.settings())
        .isEqualTo(Map.of("topics", "a, b", "path", "c:\\", "last", "1"));
    assertThat(pipeline.settings().keySet().stream().map(pipeline::line)).containsExactly(2, 5, 6);
  }

  @Test
  void noBreakSpacesAroundANameAreIgnored() {
    assertThat(of("a.properties", "\u00a0topics\u00a0=\u00a0a=\u00a0b").settings())
        .isEqualTo(Map.of("topics", "a=\u00a0b"));
  }

  @Test
  void transformsKeepNullUnlessTheFileSaysOtherwise() {
    Pipeline pipeline =
        of(
            "a.properties",
            """
            transforms = a, b, c
            transforms.a.type = io.debezium.transforms.ExtractNewRecordState
            transforms.b.type = org.apache.kafka.connect.transforms.ReplaceField$Value
            transforms.c.type = org.apache.kafka.connect.transforms.Cast$Value
            transforms.c.replace.null.with.default = true
            """);
    assertThat(ConnectorSettings.of(pipeline, new WorkerGroup(WorkerGroup.DEFAULT), Set.of()))
        .containsEntry("transforms.a.replace.null.with.default", "false")
        .containsEntry("transforms.b.replace.null.with.default", "false")
        .containsEntry("transforms.c.replace.null.with.default", "true");
  }

  @Test
  void byteOrderMarkIsNotPartOfFirstSetting(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("a.properties"), "\uFEFFx = 1\r\n");
    assertThat(new Pipeline(PipelineFile.read(file).getFirst()).settings())
        .isEqualTo(Map.of("x", "1"));
  }

  @Test
  void acceptsAResponseOfConnect() {
    Pipeline pipeline =
        of("a.json", "{\"config\": {\"x\": 1}, \"tasks\": [{}], \"type\": \"sink\"}");
    assertThat(pipeline.findings()).isEmpty();
    assertThat(pipeline.settings()).isEqualTo(Map.of("x", "1"));
  }

  @Test
  void warnsAboutABackslashThatIsDropped() {
    assertThat(of("a.properties", "a = \\\\w\\t\\:\nregex = (\\w+)").findings())
        .map(finding -> finding.in("a"))
        .singleElement()
        .asString()
        .contains(":2: ", "drops a single backslash");
  }

  @Test
  void filesAreDecodedAsTextAndNoneIsSkippedForItsCase(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("UP.PROPERTIES");
    Files.writeString(file, "\ufeffx=größe", StandardCharsets.UTF_16LE);
    PipelineFile read = PipelineFile.read(directory).getFirst();
    assertThat(read.text()).isEqualTo("x=größe");
    assertThat(new Pipeline(read).errors().getFirst().text()).contains("rename the file");
    try (var secrets = new ResolvedSecrets.SecretsFile()) {
      secrets.configure(Map.of());
      assertThat(secrets.get(file.toString(), Set.of("x")).data()).containsEntry("x", "größe");
    }

    Files.writeString(file, "x=größe", StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> PipelineFile.read(file)).hasMessageContaining("is not UTF-8 text");
  }

  @Test
  void parsesJsonLikeConnectRestApi() {
    Pipeline pipeline = of("a.json", "{\"name\": \"a\", \"config\": {\n\"tasks.max\": 2}}");
    assertThat(pipeline.errors()).isEmpty();
    assertThat(pipeline.settings()).containsEntry("tasks.max", "2");
    assertThat(pipeline.line("tasks.max")).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a.properties    | x=1~x=2     | :2: x is already set in line 1
          a.json          | {~"x": [1]} | :2: x must be a string
          a.json          | {~"x": 1,,  | :2: invalid JSON
          a.json          | {}~{}       | :2: more JSON follows
          a.conf          | x=1         | rename the file
          ../a.properties | x=1         | is not a valid pipeline name
          """)
  void reportsParseErrorsWithLineNumber(String fileName, String text, String fault) {
    assertThat(of(fileName, text.replace('~', '\n')).errors().getFirst().in(fileName))
        .contains(fault);
  }

  @Test
  void eachShortNameHasAnExampleOfItsConnector() {
    assertThat(KnownConnector.ALL)
        .allSatisfy(known -> {
          Pipeline example = of("a.properties", known.example());
          assertThat(example.errors()).isEmpty();
          assertThat(KnownConnector.ofClass(example.settings().get(Pipeline.CONNECTOR)))
              .contains(known);
          assertThat(example.readsTopics()).isEqualTo(known.classes().getFirst().contains("Sink"));
        });
  }

  @Test
  void icebergSinkClientsGetWorkerCredentialsAndRequiredPermissions() {
    WorkerGroup group = new WorkerGroup("team");
    String text = "connector.class=IcebergSink\ntopics=t\n";
    Set<String> credentials = Set.of("sasl.jaas.config");
    Map<String, String> settings =
        ConnectorSettings.of(of("a.properties", text), group, credentials);

    assertThat(settings)
        .containsEntry("iceberg.kafka.sasl.jaas.config", "${worker:sasl.jaas.config}")
        .containsEntry("iceberg.connect.group-id", "connect-team.a");
    assertThat(RequiredAcl.of(group, settings, true))
        .extracting(need -> need.resource().resourceType() + " " + need.resource().name())
        .containsExactly(
            "TOPIC t",
            "GROUP connect-team.a",
            "TOPIC team.a-control",
            "GROUP connect-team.a-coord",
            "GROUP connect-team.a-control-",
            "TRANSACTIONAL_ID connect-team.a-control-");
    assertThat(
            ConnectorSettings.of(
                of("a.properties", text + "iceberg.kafka.bootstrap.servers=other:1"),
                group,
                credentials))
        .as("the password is not sent to another cluster")
        .doesNotContainKey("iceberg.kafka.sasl.jaas.config");
  }

  @Test
  void mirrorMakerAuthenticatesOnlyToWorkerClusterAndMayCreateMirrorTopics() {
    WorkerGroup group = new WorkerGroup("connect");
    Pipeline example =
        of("a.properties", KnownConnector.named("mirror-maker").orElseThrow().example());
    Map<String, String> settings = ConnectorSettings.of(example, group, Set.of("sasl.jaas.config"));

    assertThat(settings)
        .containsKey("target.cluster.sasl.jaas.config")
        .doesNotContainKey("source.cluster.sasl.jaas.config");
    assertThat(RequiredAcl.of(group, settings, false))
        .extracting(need -> need.resource().name())
        .contains("old.", "mm2-offset-syncs.old.internal");
  }

  @Test
  void anotherReleaseKeepsItsLibraries() {
    assertThat(
            KnownConnector.named("iceberg")
                .orElseThrow()
                .coordinatesWith("org.apache.iceberg:iceberg-kafka-connect:1.11.0"))
        .contains("iceberg-parquet:1.11.0", "hadoop-client-api:3.")
        .doesNotContain("1.12");
  }

  @Test
  void pipelinesNeverShareAPostgresSlot() {
    String longName = "x".repeat(70);
    assertThat(
            List.of(
                slot("connect", "my_shop"),
                slot("connect", "my-shop"),
                slot("connect", "My_shop"),
                slot("other", "my_shop"),
                slot("connect", longName + 1),
                slot("connect", longName + 2)))
        .startsWith("milena_my_shop")
        .doesNotHaveDuplicates()
        .allMatch(slot -> slot.matches("[a-z0-9_]{1,63}"));
  }

  @Test
  void sinksWithSameNameInDifferentGroupsShareNothingAndKeepNulls() {
    assertThat(
            ConnectorSettings.of(
                of("a.properties", "topics=t\nerrors.tolerance=all\nvalue.converter=JsonConverter"),
                new WorkerGroup("team"),
                Set.of()))
        .containsEntry("consumer.override.group.id", "connect-team.a")
        .containsEntry(ConnectorSettings.DEAD_LETTERS, "team.a-errors")
        .containsEntry("value.converter.replace.null.with.default", "false");
  }

  @Test
  void secretsFileInPipelineDirectoryIsNotReadAsPipeline(@TempDir Path directory) throws Exception {
    Path secrets = Files.writeString(directory.resolve("secrets.properties"), "shop=sesame");
    Files.writeString(
        directory.resolve("shop.properties"), "password=${file:" + secrets + ":shop}");
    assertThat(PipelineFile.read(directory)).extracting(PipelineFile::name).containsExactly("shop");
  }

  private static String slot(String group, String name) {
    return ConnectorSettings.of(
            of(name + ".properties", "connector.class=PostgresConnector"),
            new WorkerGroup(group),
            Set.of())
        .get("slot.name");
  }

  @Test
  void detectsRestChangeAndShowsItWithoutSecrets() {
    Map<String, String> applied =
        ConnectorSettings.of(
            of("a.properties", "topics=t\nerrors.retry.timeout=5"),
            new WorkerGroup("connect"),
            Set.of());
    Map<String, String> running = new HashMap<>(applied);
    assertThat(AppliedSettings.isAsApplied(running)).isTrue();
    running.putAll(Map.of("errors.retry.timeout", "6", "connection.password", "sesame"));
    assertThat(AppliedSettings.isAsApplied(running)).isFalse();
    assertThat(AppliedSettings.differences(running, applied, new Secrets(Set.of())))
        .containsExactly("connection.password changes", "errors.retry.timeout: 6 -> 5");
  }

  @ParameterizedTest
  @CsvSource({
    "db\\.shop\\..*, db.shop.",
    "db[.].+, db.",
    "db.shop.*, db.shop",
    "orders?, order",
    "a.*|b.*, ''",
    ".*, ''"
  })
  void topicPatternRequiresPermissionsOnCommonPrefix(String pattern, String prefix) {
    assertThat(
            RequiredAcl.of(new WorkerGroup("g"), Map.of("topics.regex", pattern), true).stream()
                .filter(need -> need.setting().equals("topics.regex"))
                .map(need -> need.resource().name())
                .collect(Collectors.joining()))
        .isEqualTo(prefix);
  }
}
