package io.milena.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.milena.node.Await;
import io.milena.node.cli.Main;
import java.io.IOException;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Tests the CLI from arguments to exit code, without a cluster. */
class CommandLineTest {

  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();

  @Test
  void helpNamesEveryCommandAndExitCode() {
    assertThat(run("--help")).isEqualTo(ExitCode.OK);
    assertThat(out.toString())
        .contains(
            "start", "stop", "status", "topics", "produce", "consume", "groups", "perf", "log",
            "cluster")
        .contains("prepare", "completion", "Exit codes", "Examples")
        .doesNotContain("train");
  }

  @Test
  void everyCommandHasHelpWithExamples() {
    assertHelpWithExamples(new Main().newCommandLine(), "");
  }

  private static void assertHelpWithExamples(CommandLine command, String parent) {
    command
        .getSubcommands()
        .forEach((name, subcommand) -> {
          if (!name.equals("help") && !subcommand.getCommandSpec().usageMessage().hidden()) {
            String path = parent + name;
            assertThat(subcommand.getUsageMessage())
                .as(name)
                .contains("\nExamples:\n  ", "bin/milena " + path);
            assertHelpWithExamples(subcommand, path + " ");
          }
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "frobnicate",
        "topics create",
        "topics create t --partitions many",
        "topics create t --partitions -1",
        "topics list --timeout 0",
        "perf produce t --records 0",
        "perf produce t --size -1",
        "topics alter t",
        "consume t --offset sometime",
        "consume t --count 0",
        "consume t --format %s --show key",
        "consume t --group g --partition 0",
        "consume t --group g --offset 7",
        "consume t --format %q",
        "produce t --input json --key k",
        "groups reset-offsets g --all-topics",
        "groups reset-offsets g --to earliest",
        "groups reset-offsets g --to earliest --shift-by 1 --all-topics",
        "topics list --bootstrap nowhere",
        "start --daemon",
      })
  void aWrongCommandLineIsAUsageErrorOfAtMostThreeLines(String arguments) {
    assertThat(run(arguments.split(" "))).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).startsWith("milena: ").doesNotContain("\tat ");
    assertThat(err.toString().lines().count()).isLessThanOrEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({
    "2, topics create t --partitions many --output json",
    "2, topics frobnicate -O JSON",
    "2, topics alter t --output=json",
    "2, consume t --count 0 -Ojson",
    "4, topics list --output json --bootstrap REFUSING",
    "4, produce t --output json --bootstrap REFUSING /dev/null",
  })
  void printsErrorsAsJsonWithJsonOutput(int exitCode, String arguments) throws IOException {
    assertThat(run(arguments.replace("REFUSING", refusingAddress()).split(" ")))
        .isEqualTo(exitCode);
    JsonNode reported = JsonMapper.builder().build().readTree(err.toString());
    assertThat(reported.get("exitCode").asInt()).isEqualTo(exitCode);
    assertThat(reported.get("error").asText()).isNotBlank().doesNotStartWith("milena: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"topics list", "consume t", "produce t", "groups list", "perf produce t"})
  void failsFastWithRemedyIfConnectionIsRefused(String arguments) throws IOException {
    assertThat(run((arguments + " --bootstrap " + refusingAddress()).split(" ")))
        .isEqualTo(ExitCode.UNREACHABLE);
    assertThat(err.toString())
        .contains("no broker is reachable at 127.0.0.1:", "connection refused", "bin/milena start");
  }

  /** A node may be about to start at that address. */
  @Test
  void retriesConnectionUntilExplicitTimeout() throws IOException {
    long startedAt = System.nanoTime();
    assertThat(run("produce", "t", "--timeout", "0.5", "--bootstrap", refusingAddress()))
        .isEqualTo(ExitCode.UNREACHABLE);
    assertThat(System.nanoTime() - startedAt).isGreaterThan(500_000_000);
    assertThat(err.toString()).contains("connection refused");
  }

  @ParameterizedTest
  @CsvSource({"HTTP/1.1 400 Bad, it is an HTTP server", "220 mail, not a Kafka listener"})
  void detectsNonKafkaServer(String greeting, String message) throws Exception {
    try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      Thread server =
          Thread.ofVirtual()
              .start(() -> {
                try (var client = other.accept()) {
                  client.getOutputStream().write((greeting + "\r\n\r\n").getBytes(US_ASCII));
                  client.getInputStream().readAllBytes();
                } catch (IOException ended) {
                  // The test closed the socket.
                }
              });
      assertThat(run("consume", "t", "--bootstrap", "127.0.0.1:" + other.getLocalPort()))
          .isEqualTo(ExitCode.UNREACHABLE);
      assertThat(err.toString()).contains("no broker is reachable at 127.0.0.1:", message);
      server.join();
    }
  }

  @Test
  void statusOfAClusterThatIsNotThereIsNotRunning() throws IOException {
    assertThat(run("status", "--bootstrap", refusingAddress(), "--output", "json"))
        .isEqualTo(ExitCode.NOT_FOUND);
    assertThat(out.toString()).contains("\"running\" : false");
  }

  @Test
  void nothingRunsOnAnEmptyDirectory(@TempDir Path directory) {
    assertThat(run("status", "--data", directory.toString())).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(out.toString()).contains("not running");
    assertThat(run("stop", "--data", directory.toString())).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(err.toString()).contains("no node is running on " + directory);
  }

  @Test
  @Timeout(60)
  void reportsHungNodeAsRunningButNotResponding(@TempDir Path directory) throws Exception {
    Path data = directory.toRealPath();
    Process node =
        new ProcessBuilder("bash", "-c", "read", "io.milena.node.Main", "--data", data.toString())
            .start();
    try (ServerSocket hanging = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      Files.writeString(data.resolve("milena.pid"), Long.toString(node.pid()));
      Files.writeString(
          data.resolve("milena.ready"),
          "pid=%d%nkafka=127.0.0.1:%d%n".formatted(node.pid(), hanging.getLocalPort()));
      // The command line of a process is not visible immediately after it has started.
      Await.until(() -> new DataDirectory(data).runningNode().isPresent(), "the node is found");
      assertThat(run("status", "--data", data.toString())).isEqualTo(ExitCode.UNREACHABLE);
      assertThat(out.toString())
          .contains("running (pid " + node.pid())
          .containsAnyOf("not responding", "does not respond");
    } finally {
      node.destroy();
    }
  }

  @Test
  void theNodesOfALocalClusterAreFoundInItsDirectory(@TempDir Path directory) throws IOException {
    assertThat(new DataDirectory(directory).nodes()).hasSize(1);
    Files.createDirectory(directory.resolve("node-1"));
    Files.createDirectory(directory.resolve("node-2"));
    assertThat(new DataDirectory(directory).nodes())
        .extracting(DataDirectory::path)
        .containsExactly(directory.resolve("node-1"), directory.resolve("node-2"));
    assertThat(run("stop", "--data", directory.toString())).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(run("status", "--data", directory.toString())).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(out.toString()).contains("node-1      not running", "node-2      not running");
    Files.createDirectory(directory.resolve("metadata"));
    assertThat(new DataDirectory(directory).nodes()).as("a node's own directory").hasSize(1);
  }

  @Test
  void ignoresPidReusedByAnotherProgram(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("milena.pid"), Long.toString(ProcessHandle.current().pid()));
    assertThat(run("stop", "--data", directory.toString())).isEqualTo(ExitCode.NOT_FOUND);
    assertThat(new DataDirectory(directory).runningNode()).isEmpty();
  }

  @Test
  void completionIsABashScriptForEveryCommand() {
    assertThat(run("completion")).isEqualTo(ExitCode.OK);
    assertThat(out.toString()).contains("_complete_milena", "reset-offsets", "--bootstrap");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          topics --list                        | use 'bin/milena topics list'. 'bin/milena kafka-topics'
          topics create --topic t              | use 'bin/milena topics create TOPIC'
          groups describe --group=g            | use 'bin/milena groups describe GROUP'
          consume t --from-beginning           | use --offset earliest
          topics list --bootstrap-server b:1   | use --bootstrap.
          acls add --member a --topic t        | Unknown option: '--member'. Missing
          consume t -o json                    | use -O json
          groups list -o json                  | use -O json
          topics list -b http://localhost:9092 | remove http://
          produce t --property parse.key=true  | use --key-separator
          produce t -X lingr.ms=5              | did you mean linger.ms?
          produce t -X group.id=g              | not a client property of this command
          topics create t -X compression.type= | use --config
          topics list --profile ../x           | not a valid profile name
          cluster -b other:1 decommission 2    | specify --bootstrap after the subcommand
          """)
  void namesTheEquivalentOfAnotherToolsSpelling(String arguments, String advice) {
    assertThat(run(arguments.split(" "))).isEqualTo(ExitCode.USAGE);
    assertThat(err.toString()).contains(advice);
  }

  @Test
  void warnsAboutAnUnknownPropertyInAFile(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("client"), "acks=1\nsasl.mechanisms=PLAIN");
    assertThat(run("topics", "list", "--command-config=" + file, "-b", refusingAddress()))
        .isEqualTo(ExitCode.UNREACHABLE);
    assertThat(err.toString()).contains("did you mean sasl.mechanism?").doesNotContain("acks");
  }

  private int run(String... arguments) {
    return Main.run(out, err, arguments);
  }

  /** An address whose port was free a moment ago. */
  private static String refusingAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }
}
