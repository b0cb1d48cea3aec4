package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code bin/milena start --nodes 3} with the jar built by Maven. */
@Timeout(360)
class LocalClusterIT {

  private static final int NODES = 3;

  @TempDir Path directory;

  @AfterEach
  void killWhatIsLeft() throws Exception {
    for (int number = 1; number <= NODES; number++) {
      Optional<ProcessHandle> node = node(number);
      if (node.isPresent()) {
        kill(node.get());
      }
    }
  }

  @Tag("whole-list")
  @Test
  void restartsKilledNodeThenStopsClusterAndRestartsItOnOtherPorts() throws Exception {
    int port = FreePorts.consecutive(NODES);
    assertThat(
            milena("start", "--nodes", "3", "--data", data(), "--kafka", address(port), "--daemon"))
        .contains("Milena cluster of 3 nodes is ready");
    List<ProcessHandle> nodes = new ArrayList<>();
    for (int number = 1; number <= NODES; number++) {
      nodes.add(node(number).orElseThrow());
    }

    milena("topics", "create", "kept", "--partitions", "3", "--bootstrap", address(port));

    kill(nodes.removeLast());
    milena("start", "--daemon", "--data", data() + "/node-3");
    nodes.add(node(3).orElseThrow());

    JsonNode cluster =
        new ObjectMapper()
            .readTree(milena("cluster", "--bootstrap", address(port + 2), "--output", "json"));
    assertThat(cluster.get("nodes"))
        .extracting(node -> node.get("id").intValue() + " " + node.get("address").textValue())
        .containsExactly("1 " + address(port), "2 " + address(port + 1), "3 " + address(port + 2));
    assertThat(cluster.get("nodes")).noneMatch(node -> node.get("fenced").booleanValue());

    milena("stop", "--data", data());
    assertThat(nodes).noneMatch(LocalClusterIT::runs);
    // A logger that is created before NodeLogging is set up would enable all log levels.
    assertThat(Path.of(data(), "node-1", "logs", "milena.log"))
        .content()
        .contains("ready")
        .doesNotContain("DEBUG");

    int elsewhere = FreePorts.consecutive(NODES);
    milena("start", "--nodes", "3", "--data", data(), "--kafka", address(elsewhere), "--daemon");
    assertThat(milena("topics", "list", "--bootstrap", address(elsewhere + 1))).contains("kept");
    milena("stop", "--data", data());
  }

  @Test
  @Tag("extended")
  void aClusterIsSecuredByOneOption() throws Exception {
    int port = FreePorts.consecutive(NODES);
    String address = address(port);
    assertThat(
            milena(
                "start",
                "--secure",
                "--nodes",
                "3",
                "--data",
                data(),
                "--kafka",
                address,
                "--daemon"))
        .contains("Milena cluster of 3 nodes is ready", "security.protocol=SASL_SSL");
    milena("topics", "create", "safe", "--partitions", "3", "--bootstrap", address);

    Properties client = new Properties();
    Path left = Path.of(data(), "node-2", "client.properties");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(left)))
        .isEqualTo("rw-------");
    try (Reader reader = Files.newBufferedReader(left)) {
      client.load(reader);
    }
    client.put("bootstrap.servers", address(port + 1));
    client.put("acks", "all");
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
      producer.send(new ProducerRecord<>("safe", "and sound")).get(60, TimeUnit.SECONDS);
    }
    assertThat(milena("consume", "safe", "--bootstrap", address)).contains("and sound");

    String password =
        client.getProperty("sasl.jaas.config").replaceFirst(".*password=\"(.*)\";", "$1");
    for (int number = 1; number <= NODES; number++) {
      Path directory = Path.of(data(), "node-" + number);
      assertThat(Files.readString(directory.resolve("logs/milena.log"))).doesNotContain(password);
      assertThat(
              Files.readString(Path.of("/proc", "" + node(number).orElseThrow().pid(), "cmdline")))
          .doesNotContain(password, "token");
    }

    milena("stop", "--data", data());
    milena("start", "--nodes", "3", "--data", data(), "--daemon");
    assertThat(milena("topics", "list", "--bootstrap", address(port + 2))).contains("safe");
    milena("stop", "--data", data());
  }

  private String data() {
    return directory.resolve("data").toString();
  }

  private static String address(int port) {
    return "127.0.0.1:" + port;
  }

  /** Returns the process of a node, if it is running. */
  private Optional<ProcessHandle> node(int number) throws IOException {
    Path pid = Path.of(data(), "node-" + number, "milena.pid");
    return Files.exists(pid)
        ? ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))
        : Optional.empty();
  }

  private static void kill(ProcessHandle node) throws Exception {
    node.destroyForcibly();
    Await.until(() -> !runs(node), "the end of process " + node.pid());
  }

  /**
   * Returns whether the process is running. An exited process may stay listed, without a command.
   */
  private static boolean runs(ProcessHandle node) {
    return node.isAlive() && node.info().command().isPresent();
  }

  /** Runs the command, asserts that it succeeds and returns its output. */
  private String milena(String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("bin/milena"));
    command.addAll(List.of(arguments));
    Path output = directory.resolve("output");
    Path errors = directory.resolve("errors");
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectOutput(output.toFile()).redirectError(errors.toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "JAVA_HOME", System.getProperty("java.home"),
                "MILENA_BUILD", "off",
                "MILENA_AOT", "off",
                "MILENA_HEAP", "256m",
                "MILENA_OPTS", String.join(" ", NodeProcesses.thisBuild().flags())));
    Process process = builder.start();
    assertThat(process.waitFor(120, TimeUnit.SECONDS)).as("%s ends", command).isTrue();
    assertThat(process.exitValue()).as("%s: %s", command, Files.readString(errors)).isZero();
    return Files.readString(output);
  }
}
