package io.milena.link;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.ClientAccess;
import io.milena.cli.Commands;
import io.milena.node.Await;
import io.milena.node.TestNode;
import io.milena.node.certificates.NodeCertificates;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the backups and the failover of a cluster with a link contain. */
@Timeout(300)
class StandbyTest {

  @TempDir Path directory;

  @Test
  void aRestoreAndAFailoverNameTheTransactionsThatMayBeSplit() throws Exception {
    Path bucket = Files.createDirectories(directory.resolve("bucket"));
    try (TestNode node =
            TestNode.start(directory.resolve("standby"), Map.of("milena.tier", "file:" + bucket));
        LinkedCluster standby = new LinkedCluster(node.bootstrap())) {
      try (TestNode sourceNode = TestNode.start(directory.resolve("primary"));
          LinkedCluster source = new LinkedCluster(sourceNode.bootstrap())) {
        source.create("paid", 2, Map.of());
        source.create("plain", 2, Map.of());
        source.transact("paid");
        source.produce("plain", "a");
        Await.until(() -> source.read("paid").size() == 2, "the last commit");
        standby.link(0, "create dr --topics .* --from " + source.bootstrap);
        List.of("paid", "plain").forEach(topic -> standby.awaitSameEnds(source, topic));
      }

      String server = " -b " + node.bootstrap();
      run(0, "tier --back-up" + server);
      run(0, "topics restore plain --as plain-copy" + server);
      String restore = "topics restore paid --as paid-copy" + server;
      assertThat(run(1, restore)).contains("transactions:paid", "only some of their partitions");
      run(0, restore + " --accept transactions:paid");

      String failover = "failover dr --accept source --accept records:* --accept topic:*";
      assertThat(standby.link(1, failover))
          .contains("transactions:paid")
          .doesNotContain("transactions:plain");
      standby.link(0, failover + " --accept transactions:paid");
      assertThat(standby.read("paid")).hasSize(2);
    }
  }

  private static String run(int exitCode, String command) {
    return Commands.run(exitCode, command.split(" ", -1));
  }

  @Test
  @Tag("extended")
  void theDataDirectoryNeverHasThePasswordOfALinkThatSurvivesARotationOfTheCa() throws Exception {
    Path sourceData = directory.resolve("primary");
    Path data = directory.resolve("standby");
    Map<String, String> settings = new HashMap<>(Map.of("milena.secure", "true"));
    try (TestNode sourceNode = TestNode.start(sourceData, settings)) {
      ClientAccess access = ClientAccess.administrator(sourceNode.bootstrap(), sourceData);
      try (LinkedCluster source = new LinkedCluster(sourceNode.bootstrap(), access.settings())) {
        source.create("orders", 1, Map.of());
        String create =
            "create dr --topics orders --from %s --source-config %s"
                .formatted(source.bootstrap, access.write(directory.resolve("source.properties")));
        NodeCertificates.exportNewAuthority(directory.resolve("new-ca"), Instant.now());
        for (String step : List.of("", "trust", "switch", "retire")) {
          if (!step.isEmpty()) {
            settings.put("milena.cluster.ca-directory", directory.resolve("new-ca").toString());
            settings.put("milena.cluster.ca-rotation", step);
          }
          try (TestNode node = TestNode.start(data, settings);
              LinkedCluster standby =
                  new LinkedCluster(
                      node.bootstrap(),
                      ClientAccess.administrator(node.bootstrap(), data).settings())) {
            if (step.isEmpty()) {
              standby.link(0, create);
              standby.link(0, create); // A repetition is no conflict.
            }
            source.produce("orders", "after " + step);
            standby.awaitSameEnds(source, "orders");
          }
        }
      }
      try (Stream<Path> files = Files.walk(data)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          assertThat(Files.readString(file, ISO_8859_1).contains(access.password()))
              .as("%s", file)
              .isFalse();
        }
      }
    }
  }
}
