package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.Commands;
import io.milena.cli.ExitCode;
import io.milena.cli.ImplicitClientSettings;
import io.milena.node.certificates.ClientProperties;
import io.milena.security.ClusterSecret;
import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Plants secrets in a secured node, and checks that its debug bundle is complete without them. */
@Tag("extended")
@Timeout(240)
class DebugBundleIT {

  private static final List<String> PLANTED =
      List.of(
          "plantedClusterSecret",
          "plantedForAPlugin",
          "plantedInJaas",
          "plantedInUrl",
          "plantedKey",
          "plantedInALine");

  @TempDir Path directory;

  @Test
  void theBundleOfARunningAndAStoppedNodeHasNoSecrets() throws Exception {
    Path data = Files.createDirectories(directory.resolve("node")).toRealPath();
    Path log = Files.createDirectories(data.resolve("logs")).resolve("milena.log");
    List<String> settings =
        List.of(
            "milena.secure=true",
            "milena.http=127.0.0.1:0",
            "num.partitions=7",
            "milena.cluster.secret=plantedClusterSecret",
            "my.plugin.option=plantedForAPlugin",
            "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required"
                + " user_bob=\"plantedInJaas\";");
    List<String> secrets = new ArrayList<>(PLANTED);
    try (NodeProcess node =
        NodeProcesses.create(data, NodeProcess.Location.onLoopback(), log, settings)) {
      node.start();
      Files.writeString(data.resolve("milena.pid"), Long.toString(node.pid()));
      secrets.add(ClientProperties.password(data));
      try (Admin admin = ClientAccess.administrator(node.bootstrap(), data).admin()) {
        secrets.add(
            new ClusterSecret(
                    "plantedClusterSecret",
                    Uuid.fromString(admin.describeCluster().clusterId().get()))
                .systemName());
      }
      Files.writeString(
          log,
          """
          a careless plugin logged plantedForAPlugin, plantedInJaas, plantedClusterSecret and %s
          https://user:plantedInUrl@idp.example/token password="plantedInALine"
          -----BEGIN PRIVATE KEY-----
          plantedKey
          -----END PRIVATE KEY-----
          """
              .formatted(ClientProperties.password(data)),
          StandardOpenOption.APPEND);

      Map<String, String> running = bundle("running.zip", data);

      assertThat(running.get("README.txt")).endsWith("Not collected:\nnothing\n");
      assertThat(running.get("node/settings.txt"))
          .contains("num.partitions = 7", "my.plugin.option = [hidden]");
      assertThat(running.get("node/milena.log"))
          .contains("is ready", "a careless plugin logged [hidden]");
      assertThat(running.get("node/threads.txt"))
          .contains("milena-network-0", "default-dispatcher");
      assertThat(running.get("node/metrics.txt"))
          .contains("milena_certificate_expiry_timestamp_seconds{");
      assertThat(running.get("cluster/cluster.txt")).contains(node.bootstrap());
      assertThat(running.values()).allSatisfy(text -> assertThat(text).doesNotContain(secrets));
    }

    Files.write(
        data.resolve("milena.conf"),
        settings.stream().map(each -> each.replaceFirst("=(.*)", " = \"\"\"$1\"\"\"")).toList());
    Files.move(log, log.resolveSibling("milena.log.1"));
    Files.writeString(log, "after the rotation\n");
    Files.writeString(log.resolveSibling("milena.out"), "a crash near plantedForAPlugin\n");
    Files.writeString(log.resolveSibling("gc.log"), "Pause Young\n");
    Files.writeString(log.resolveSibling("gc.log.0"), "Pause Full\n");
    Map<String, String> stopped = bundle("stopped.zip", data);

    assertThat(stopped)
        .containsOnlyKeys(
            "README.txt",
            "node/settings.txt",
            "node/milena.log",
            "node/milena.out",
            "node/gc.log",
            "node/gc.log.0")
        .containsEntry("node/gc.log.0", "Pause Full\n");
    assertThat(stopped.get("node/milena.log"))
        .containsSubsequence("is ready", "after the rotation");
    assertThat(stopped.get("README.txt")).contains("node/threads.txt: the node is not running");
    assertThat(stopped.values()).allSatisfy(text -> assertThat(text).doesNotContain(secrets));
  }

  /** Creates a bundle, and returns its files by name. */
  private Map<String, String> bundle(String name, Path data) throws IOException {
    Path file = directory.resolve(name);
    Commands.run(
        ExitCode.OK,
        "debug",
        "bundle",
        "--data",
        data.toString(),
        "--file",
        file.toString(),
        "--command-config",
        data.resolve(ImplicitClientSettings.FILE_NAME).toString(),
        "--timeout",
        "60s");
    Map<String, String> texts = new HashMap<>();
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        texts.put(entry.getName(), new String(zip.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    return texts;
  }
}
