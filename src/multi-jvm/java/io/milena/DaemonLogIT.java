package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.connect.Scripts;
import io.milena.node.Await;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests where the output of {@code bin/milena start --daemon} goes. */
@Timeout(180)
class DaemonLogIT {

  private static final long FULL_LOG_BYTES = 20 * 1024 * 1024;

  @TempDir Path data;

  @Test
  @Tag("extended")
  void fullLogIsRotatedAndErrorsOfJvmAndNodeAreReported() throws Exception {
    DataDirectory node = new DataDirectory(data);
    Files.createDirectories(node.log().getParent());
    try (RandomAccessFile full = new RandomAccessFile(node.log().toFile(), "rw")) {
      full.setLength(FULL_LOG_BYTES);
    }

    assertThat(start(ExitCode.FAILURE, Map.of("MILENA_OPTS", "-XX:+NoSuchFlag")))
        .contains("NoSuchFlag", "milena.out");
    assertThat(node.jvmOutput()).content().contains("NoSuchFlag");

    assertThat(start(ExitCode.USAGE, Map.of(), "-o", "num.partitions=none"))
        .contains("num.partitions")
        .doesNotContain("NoSuchFlag");
    assertThat(node.log()).content().startsWith("milena: ").contains("num.partitions");
    assertThat(data.resolve("logs/milena.log.1")).hasSize(FULL_LOG_BYTES);
  }

  @Test
  @Tag("extended")
  void everyLineOfJsonLogIsAnEvent() throws Exception {
    DataDirectory node = new DataDirectory(data.toRealPath());
    try {
      start(ExitCode.OK, Map.of("MILENA_LOG_FORMAT", "json"), "--kafka", "127.0.0.1:0");
    } finally {
      node.runningNode().ifPresent(ProcessHandle::destroy);
    }
    Await.until(() -> node.runningNode().isEmpty(), "the node has stopped");

    List<String> messages = new ArrayList<>();
    for (String line : Files.readAllLines(node.log())) {
      messages.add(new ObjectMapper().readTree(line).required("message").asText());
    }
    assertThat(messages).anyMatch(message -> message.contains("is ready"));
  }

  /** Starts a node, and returns the output of the command. */
  private String start(int exitCode, Map<String, String> variables, String... options)
      throws Exception {
    return new Scripts(variables)
        .run(exitCode, "bin/milena start --daemon --data " + data, options);
  }
}
