package io.milena.node.disks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code bin/milena} creates neither a PID file nor a log file if a directory is Kafka's. */
@Timeout(120)
@Isolated
class ForeignDirectoryIT {

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--data cluster/node-1",
        "--data cluster",
        "--data link/new --daemon",
        "--data new --daemon -o log.dir=link",
        "--config server.properties",
        "--nodes 2 --data cluster/node-1/new"
      })
  void startChangesNothing(String arguments) throws Exception {
    Path kafka = KafkaDirectory.create(root.resolve("cluster/node-1"));
    Files.createSymbolicLink(root.resolve("link"), kafka);
    Files.writeString(root.resolve("server.properties"), "log.dirs=empty,cluster/node-1\n");
    Map<Path, String> before = KafkaDirectory.fingerprint(root);

    String command = Path.of("bin/milena").toAbsolutePath() + " start " + arguments;
    ProcessBuilder builder = new ProcessBuilder(command.split(" "));
    builder.environment().putAll(Map.of("MILENA_BUILD", "off", "MILENA_AOT", "off"));
    Process process = builder.directory(root.toFile()).redirectErrorStream(true).start();
    try {
      assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
      assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
          .contains("Apache Kafka");
      assertThat(process.exitValue()).isEqualTo(2);
      assertThat(KafkaDirectory.fingerprint(root)).isEqualTo(before);
    } finally {
      process.destroy();
    }
  }
}
