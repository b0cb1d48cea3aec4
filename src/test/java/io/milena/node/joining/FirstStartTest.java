package io.milena.node.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.TestNode;
import io.milena.node.settings.NodeConfig;
import io.milena.node.settings.StartOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which options of the first command line are stored in the node's settings file. */
class FirstStartTest {

  @TempDir Path data;

  private StartOptions options(String... arguments) {
    List<String> all = new ArrayList<>(List.of("--data", data.toString()));
    all.addAll(List.of(arguments));
    return StartOptions.parse(all.toArray(String[]::new));
  }

  @Test
  void restartUsesStoredAddresses() {
    StartOptions first =
        options(
            "--kafka",
            "[::1]:7001",
            "--http",
            "127.0.0.1:7002",
            "--cluster",
            "127.0.0.1:7003",
            "--join",
            "a:1,b:2",
            "-o",
            "advertised.listeners=PLAINTEXT://broker.example:9092",
            "-o",
            "broker.rack=a \"b\"",
            "-o",
            "num.partitions=3");
    FirstStart.of(first, false).orElseThrow().save(7);

    NodeConfig before = NodeConfig.load(first);
    NodeConfig again = NodeConfig.load(options("--config", data.resolve("milena.conf").toString()));
    assertThat(again.listeners()).isEqualTo(before.listeners());
    assertThat(again.http()).isEqualTo(before.http());
    assertThat(again.cluster()).isEqualTo(before.cluster());
    assertThat(again.kafka()).containsEntry("broker.rack", "a \"b\"");
    assertThat(again.kafka())
        .as("behavioral settings are not stored")
        .doesNotContainKey("num.partitions");
  }

  @Test
  void savesTheIdThatTheClusterAssigned() throws IOException {
    FirstStart.of(options("--join", "127.0.0.1:9092"), false).orElseThrow().save(7);
    assertThat(options().dataDirectory().resolve("milena.conf"))
        .content()
        .contains("node.id = \"7\"");
  }

  @Test
  void storesOnlyFirstStartAndNeverJoinNone() throws IOException {
    assertThat(FirstStart.of(options(), false)).isEmpty();
    assertThat(FirstStart.of(options("--join", "none"), false)).isEmpty();
    StartOptions given = options("--kafka", "127.0.0.1:7001");
    assertThat(FirstStart.of(given, false)).isPresent();

    Files.createFile(data.resolve("milena.conf"));
    assertThat(FirstStart.of(given, false)).as("it has settings of its own").isEmpty();
    Files.delete(data.resolve("milena.conf"));
    TestNode.start(data).close();
    assertThat(FirstStart.of(given, false)).as("the node has run before").isEmpty();
  }
}
