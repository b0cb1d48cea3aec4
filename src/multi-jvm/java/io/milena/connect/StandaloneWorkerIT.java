package io.milena.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.KnownConnector;
import io.milena.connect.pipeline.message.Messages;
import io.milena.node.TestNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a standalone worker that watches a pipeline directory, with Kafka's file connectors. */
@Tag("connect")
@Timeout(300)
@Isolated
class StandaloneWorkerIT {

  @TempDir static Path directory;
  private static TestNode node;
  private static FileWorker worker;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            directory.resolve("node"),
            Map.of("milena.http", "127.0.0.1:0", "group.initial.rebalance.delay.ms", "0"));
    worker = new FileWorker(directory, node.bootstrap());
  }

  @AfterAll
  static void stop() throws Exception {
    try (TestNode _ = node) {
      worker.close();
    }
  }

  @Test
  void directoryIsTheSourceOfTruth() throws Exception {
    String text = source("followed", "one\n");
    Path file = Files.writeString(worker.pipelines.resolve("followed.properties"), text);
    await("followed", status -> status.path("records").asInt() == 1);
    assertThat(connect(ExitCode.CONFLICT, "remove followed")).contains("delete its file");
    assertThat(put("followed", Map.of("text", text, "revision", "any")).body())
        .contains("the worker watches");
    Files.writeString(file, text + "batch.sise = 1");
    await(
        "followed",
        status ->
            status
                .path("cause")
                .asText()
                .matches("followed.properties:4: .*batch.size.*is still running.*"));
    assertThat(read(node.http() + "/metrics")).contains("pipeline=\"followed\"");
    Files.delete(file);
    await("followed", JsonNode::isMissingNode);
  }

  @Test
  void taskRecoversFromTransientFailureAndResetCopiesAgain() throws Exception {
    Path copy = directory.resolve("later/copy");
    assertThat(put("in", source("in", "one\n")).statusCode()).isEqualTo(200);
    assertThat(put("in", Map.of("text", "a = b", "revision", "outdated")).body())
        .contains("was changed after you loaded");
    put("out", "connector.class = FileStreamSink\ntopics = in\nfile = " + copy);
    await(
        "out",
        status ->
            status
                .path("cause")
                .asText()
                .matches("NoSuchFileException: .*failure \\d+; retrying.*"));
    Files.createDirectory(copy.getParent());
    await("out", status -> status.path("records").asInt() == 1);
    connect(0, "reset in");
    await("out", status -> status.path("records").asInt() == 2);
    connect(0, "remove out");
    assertThat(copy).hasContent("one\none");
  }

  @Test
  void sourceStopsAtRecordThatTransformRejectsAsDryRunPredicts() throws Exception {
    String text =
        source("numbers", "1\ntwo\n")
            + "transforms = cast\n"
            + "transforms.cast.type = org.apache.kafka.connect.transforms.Cast$Value\n"
            + "transforms.cast.spec = int32";
    assertThat(put("numbers?dry_run=true", text).body())
        .contains("\"line\":5,\"text\":\"transform cast fails at record 2");
    assertThat(put("numbers", text).body()).contains("transform cast fails at record 2");
    assertThat(put("numbers", text + "\nmilena.sample = false").statusCode()).isEqualTo(200);
    await(
        "numbers",
        status ->
            status
                .path("cause")
                .asText()
                .matches("failed twice at the record for numbers from \\{position=6}: .*two.*"));
  }

  @Test
  void editChangesASettingAndKeepsTheHiddenSecret() throws Exception {
    String secret = "milena.unchecked = credential\ncredential = sesame\n";
    assertThat(put("edited", source("edited", "") + secret).statusCode()).isEqualTo(200);
    JsonNode shown = get(node.http() + "/pipelines/edited");
    assertThat(shown.toString()).doesNotContain("sesame");

    HttpResponse<String> response =
        put(
            "edited",
            Map.of(
                "text",
                shown.path("text").asText() + "\nbatch.size = 7",
                "revision",
                shown.path("revision").asText()));

    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    assertThat(get("http://127.0.0.1:" + worker.port + "/connectors/edited/config").toString())
        .contains("\"batch.size\":\"7\"", "\"credential\":\"sesame\"");
  }

  /** The worker cannot know whether a pipeline ran before its last restart. */
  @Test
  void settingsThatChangeTypesAreProposedInsteadOfAdded() throws Exception {
    String text = KnownConnector.named("search").orElseThrow().example().replace(":9200", ":1");

    assertThat(put("typed?dry_run=true", text).body())
        .contains("runs without logical.types = readable");
  }

  @Test
  void statusReportsUnreadableDirectoryUntilItIsReadable() throws Exception {
    Path link =
        Files.createSymbolicLink(worker.pipelines.resolve("lost.properties"), Path.of("nowhere"));
    await("_directory", status -> status.path("cause").asText().contains("lost.properties"));
    Files.delete(link);
    await("_directory", JsonNode::isMissingNode);
  }

  @Test
  void dryRunDetectsCommonMistakes() throws Exception {
    Commands.run(0, "topics", "create", "db.public.orders", "--bootstrap", node.bootstrap());
    String text =
        """
        connector.class = FileStreamSink
        topics = db.shop.orders, "quoted"
        password = ${PASSWORD}
        """;
    assertThat(put("slips?dry_run=true", text).body())
        .contains("did you mean db.public.orders?", "must not be quoted", "write ${env:PASSWORD}");

    HttpResponse<String> refused = put("slips?dry_run=true", text + "url = http://ana:sesame@db");
    assertThat(refused.statusCode()).isEqualTo(400);
    assertThat(refused.body()).contains("slips.properties:4: url").doesNotContain("sesame");
  }

  /** They get the version from AppInfoParser, which moved in Kafka 4.4. */
  @Test
  void connectorsOfEarlierReleasesReportAVersion() throws Exception {
    try (InputStream plugins =
        URI.create("http://127.0.0.1:" + worker.port + "/connector-plugins").toURL().openStream()) {
      assertThat(plugins)
          .asString(StandardCharsets.UTF_8)
          .contains("FileStreamSink")
          .doesNotContain("undefined")
          .containsPattern("FileStreamSinkConnector[^}]*version\":\"\\d");
    }
  }

  @Test
  void workerErrorsReachTheCaller() throws Exception {
    assertThat(put("wrong", "connector.class = Nothing").statusCode()).isEqualTo(422);
    assertThat(put("wrong?group=unknown", "a = b").body())
        .contains("no worker of group 'unknown' is running");
    assertThat(connect(ExitCode.NOT_FOUND, "pause wrong")).contains("there is no pipeline 'wrong'");
  }

  @ParameterizedTest
  @CsvSource({
    "localhost, Accept: */*, 200",
    "evil.example, Accept: */*, 403",
    "localhost, Origin: null, 403",
    "localhost, Sec-Fetch-Site: cross-site, 403"
  })
  void theRestApiServesProgramsAndNoWebPages(String host, String header, String status)
      throws IOException {
    try (Socket socket = new Socket("127.0.0.1", worker.port)) {
      socket
          .getOutputStream()
          .write(
              "GET /connectors HTTP/1.0\r\nHost: %s\r\n%s\r\n\r\n"
                  .formatted(host, header)
                  .getBytes(UTF_8));
      assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8).split(" ")[1])
          .isEqualTo(status);
    }
  }

  private static String source(String topic, String lines) throws IOException {
    return "connector.class = FileStreamSource\ntopic = %s\nfile = %s\n"
        .formatted(topic, Files.writeString(directory.resolve(topic + ".txt"), lines));
  }

  private static String connect(int exitCode, String words) {
    return Commands.run(
        exitCode, ("connect " + words + " --bootstrap " + node.bootstrap()).split(" "));
  }

  private static HttpResponse<String> put(String name, String text) throws Exception {
    return put(name, Map.of("text", text));
  }

  private static HttpResponse<String> put(String name, Map<String, String> body) throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(
          HttpRequest.newBuilder(URI.create(node.http() + "/pipelines/" + name))
              .header("Content-Type", "application/json")
              .PUT(HttpRequest.BodyPublishers.ofByteArray(Messages.bytes(body)))
              .build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  private static JsonNode get(String url) throws IOException {
    return new ObjectMapper().readTree(read(url));
  }

  private static String read(String url) throws IOException {
    try (InputStream body = URI.create(url).toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  private static void await(String name, Predicate<JsonNode> condition) throws Exception {
    Scripts.await(
        () ->
            condition.test(
                get(node.http() + "/pipelines")
                    .path("pipelines")
                    .valueStream()
                    .filter(each -> each.path("name").asText().equals(name))
                    .findFirst()
                    .orElse(MissingNode.getInstance())),
        () -> name + "\n" + connect(0, "status"));
  }
}
