package io.milena.node.disks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.milena.cli.Commands;
import io.milena.node.TestNode;
import io.milena.node.settings.StartupException;
import io.milena.storage.DirectoryOwnership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Nodes and commands do not write to a directory that holds logs and lacks Milena's marker. */
@Timeout(120)
class ForeignDirectoryTest {

  @TempDir Path root;
  private Path kafka;

  @BeforeEach
  void createKafkaDirectory() throws IOException {
    kafka = KafkaDirectory.create(root.resolve("volume/kafka/logs"));
    Files.createSymbolicLink(root.resolve("link"), kafka);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          volume/kafka/logs          |                  |
          volume/kafka               |                  |
          volume                     |                  |
          volume/kafka/logs/new/data |                  |
          volume/kafka/logs/orders-0 |                  |
          link                       |                  |
          link/new                   |                  |
          new                        | log.dirs         | @/link
          new                        | log.dirs         | @/empty,@/volume/kafka/logs
          new                        | log.dirs         | @/volume/kafka/logs/new
          new                        | log.dirs         | @/volume/kafka
          new                        | log.dir          | @/volume/kafka/logs
          new                        | metadata.log.dir | @/volume/kafka/logs
          """)
  void nodeRejectsKafkasDirectory(String data, String setting, String value) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("milena.cluster.id", KafkaDirectory.CLUSTER_ID);
    if (setting != null) {
      settings.put(setting, value.replace("@", root.toString()));
    }
    assertRejected(root.resolve(data), settings, "Apache Kafka");
  }

  @Test
  void nodeRejectsLogsWithoutAnyOtherFileOfKafka() throws IOException {
    for (String name :
        List.of("meta.properties", "recovery-point-offset-checkpoint", "__cluster_metadata-0")) {
      Utils.delete(kafka.resolve(name).toFile());
    }
    assertRejected(root.resolve("new"), Map.of("log.dirs", kafka.toString()), "Apache Kafka");
    assertRejected(kafka, Map.of(), "Apache Kafka");
  }

  @ParameterizedTest
  @ValueSource(strings = {"metadata", "logs"})
  void nodeRejectsALinkFromItsOwnDirectoryToKafkas(String name) throws IOException {
    Path data = root.resolve("data");
    DataDirectory.open(data, List.of()).close();
    Files.deleteIfExists(data.resolve(name));
    Files.createSymbolicLink(data.resolve(name), kafka);
    assertRejected(data, Map.of(), "Apache Kafka");
  }

  @ParameterizedTest
  @CsvSource({"photos-2024,named like partitions", "redpanda/controller/0_0,did not write"})
  void nodeRejectsALogDirectoryWithOtherData(String entry, String message) throws IOException {
    Path disk = root.resolve("disk");
    Files.writeString(Files.createDirectories(disk.resolve(entry)).resolve("file"), "data");
    assertRejected(root.resolve("new"), Map.of("log.dirs", disk.toString()), message);
  }

  @Test
  void markerDoesNotCountWhereAKafkaControllerHasRun() throws IOException {
    Files.createFile(kafka.resolve(DirectoryOwnership.MARKER));
    assertRejected(root.resolve("new"), Map.of("log.dirs", kafka.toString()), "Apache Kafka");
  }

  @Test
  void nodeRejectsDirectoriesOfAnotherNodeInTheWrongRole() throws IOException {
    Path data = root.resolve("data");
    DataDirectory.open(data, List.of()).close();
    assertRejected(data.resolve("partitions"), Map.of(), "not its data directory");
    assertRejected(
        root.resolve("new"), Map.of("log.dirs", data.toString()), "data directory of another");
  }

  @Test
  void commandsThatWriteRejectKafkasDirectory() throws IOException {
    Files.createDirectory(kafka.resolve("metadata"));
    Map<Path, String> before = KafkaDirectory.fingerprint(root);
    for (List<String> command :
        List.of(
            List.of("log", "repair", "--truncate", "--data", kafka.toString()),
            List.of("log", "repair", "--truncate", root.resolve("link/orders-0").toString()),
            List.of("certs", "init", "--data", kafka.toString()))) {
      assertThat(Commands.run(2, command.toArray(String[]::new))).contains("Apache Kafka");
    }
    assertThat(KafkaDirectory.fingerprint(root)).isEqualTo(before);
  }

  @Test
  void directoriesThatHaveLostTheMarkerOrGainedThatOfAnOldReleaseStart() throws Exception {
    Path data = root.resolve("data");
    List<Path> disks = List.of(data.resolve("partitions"), root.resolve("disk-2"));
    Map<String, String> settings = Map.of("log.dirs", disks.get(0) + "," + disks.get(1));
    try (TestNode node = TestNode.start(data, settings);
        Admin admin = node.admin()) {
      admin.createTopics(List.of(new NewTopic("t", 4, (short) 1))).all().get();
    }
    for (Path disk : disks) {
      Files.move(disk.resolve(DirectoryOwnership.MARKER), disk.resolve("milena.marker"));
    }
    try (TestNode node = TestNode.start(data, settings)) {
      assertThat(node.knows("t")).isTrue();
    }
    disks.forEach(disk -> assertThat(disk.resolve(DirectoryOwnership.MARKER)).exists());
  }

  private void assertRejected(Path data, Map<String, String> settings, String message)
      throws IOException {
    Map<Path, String> before = KafkaDirectory.fingerprint(root);
    assertThatThrownBy(() -> TestNode.start(data, settings).close())
        .hasMessageContaining(message)
        .isInstanceOfSatisfying(
            StartupException.class, failure -> assertThat(failure.exitCode()).isEqualTo(2));
    assertThat(KafkaDirectory.fingerprint(root)).isEqualTo(before);
  }
}
