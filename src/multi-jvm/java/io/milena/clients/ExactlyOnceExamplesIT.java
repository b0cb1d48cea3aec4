package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.docs.ExampleReadme;
import io.milena.testing.process.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples that kill their programs, and compares the output with their READMEs. */
@Timeout(360)
@Tag("extended")
class ExactlyOnceExamplesIT {
  private static NodeProcess node;

  @BeforeAll
  static void startNode(@TempDir Path data) throws Exception {
    node =
        NodeProcesses.start(
            data,
            "group.initial.rebalance.delay.ms=0",
            "offsets.topic.num.partitions=4",
            "transaction.state.log.num.partitions=4");
  }

  @AfterAll
  static void stopNode() throws InterruptedException {
    node.close();
  }

  @Test
  void deliverySemanticsPrintsWhatItsReadmeShows() throws Exception {
    assertThat(withoutVaryingCounts(run("delivery-semantics")))
        .isEqualTo(withoutVaryingCounts(ExampleReadme.output("delivery-semantics")));
  }

  @Test
  void wordCountPrintsWhatItsReadmeShows() throws Exception {
    // The commands that create the topics and produce the text report their results first.
    assertThat(run("word-count")).endsWith("\n" + ExampleReadme.output("word-count"));
  }

  /** Masks the counts that depend on the moment of the kill, and keeps the guaranteed ones. */
  private static String withoutVaryingCounts(String output) {
    return output
        .replaceAll("(at most once: +)\\d+(.*, )\\d+ have none", "$1N$2N have none")
        .replaceAll("(at least once: +)\\d+(.*, )\\d+ have two", "$1N$2N have two");
  }

  private static String run(String example) throws Exception {
    return ForeignClient.run(
        Duration.ofMinutes(5),
        Map.of(
            "JAVA_HOME",
            System.getProperty("java.home"),
            "MILENA_BOOTSTRAP",
            node.bootstrap(),
            "MILENA_BUILD",
            "off",
            "MILENA_AOT",
            "off"),
        "",
        Path.of("examples", example, "run").toAbsolutePath().toString());
  }
}
