package io.milena.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.clients.ForeignClient;
import io.milena.docs.ExampleReadme;
import io.milena.docs.PageCommands;
import io.milena.node.TestNode;
import io.milena.testing.process.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Runs the commands of the migration guide, and its example. */
@Tag("link")
@Isolated
@Timeout(900)
class MigrationGuideIT {

  @Test
  void theCommandsOfTheGuideSucceed(@TempDir Path directory) throws Exception {
    try (KafkaCluster kafka = new KafkaCluster(directory.resolve("kafka"), "broker", 1);
        TestNode node = TestNode.start(directory.resolve("milena"));
        LinkedCluster source = new LinkedCluster(kafka.bootstrap());
        LinkedCluster mirror = new LinkedCluster(node.bootstrap())) {
      kafka.startWithRaft("PLAINTEXT", Map.of());
      source.create("shop.orders", 1, Map.of());
      source.produce("shop.orders", "a");
      PageCommands page = new PageCommands("docs/guides/migrate-from-kafka.md");
      for (String step :
          List.of(
              "--dry-run:can move",
              "create:mirroring",
              "status:mirroring",
              "verify:identical",
              "promote:promoted",
              "reverse:returning",
              "--finish:returned",
              "resume:mirroring",
              "delete:deleted the topic shop.orders")) {
        String[] commandAndOutput = step.split(":");
        String arguments =
            page.next(commandAndOutput[0])
                .replace("bin/milena link ", "")
                .replace("kafka:9092", kafka.bootstrap())
                .replace("'", "");
        assertThat(mirror.link(0, arguments)).contains(commandAndOutput[1]);
      }
      page.assertNoneRemaining();
    }
  }

  @Test
  void aStreamsApplicationMovesAndReturnsWithItsState() throws Exception {
    Map<String, String> environment =
        Map.of(
            "FIRST_PORT",
            "" + FreePorts.consecutive(3),
            "MILENA_BUILD",
            "off",
            "MILENA_AOT",
            "off",
            "MILENA_OPTS",
            "-XX:TieredStopAtLevel=1");
    assertThat(
            ForeignClient.run(
                Duration.ofMinutes(10), environment, "", "examples/migrate-from-kafka/run"))
        .isEqualTo(ExampleReadme.output("migrate-from-kafka"));
  }
}
