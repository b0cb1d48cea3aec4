package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests where the output of {@code bin/milena start --daemon} goes. */
@Timeout(180)
class DaemonLogIT {

  private static final long FULL_LOG_BYTES = 20 * 1024 * 1024;

  @TempDir Path data;

  @Test
  void fullLogIsRotatedAndErrorsOfJvmAndNodeAreReported() throws Exception {
    DataDirectory node = new DataDirectory(data);
    Files.createDirectories(node.log().getParent());
    try (RandomAccessFile full = new RandomAccessFile(node.log().toFile(), "rw")) {
      full.setLength(FULL_LOG_BYTES);
    }

    assertThat(start(ExitCode.FAILURE, "-XX:+NoSuchFlag")).contains("NoSuchFlag", "milena.out");
    assertThat(node.jvmOutput()).content().contains("NoSuchFlag");

    assertThat(start(ExitCode.USAGE, "", "-o", "num.partitions=none"))
        .contains("num.partitions")
        .doesNotContain("NoSuchFlag");
    assertThat(node.log()).content().startsWith("milena: ").contains("num.partitions");
    assertThat(data.resolve("logs/milena.log.1")).hasSize(FULL_LOG_BYTES);
  }

  /** Starts a node that fails, and returns the output of the command. */
  private String start(int exitCode, String jvmFlag, String... options) throws Exception {
    List<String> command =
        new ArrayList<>(List.of("bin/milena", "start", "--daemon", "--data", data.toString()));
    command.addAll(List.of(options));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder
        .environment()
        .putAll(Map.of("MILENA_BUILD", "off", "MILENA_AOT", "off", "MILENA_OPTS", jvmFlag));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(output).isEqualTo(exitCode);
    return output;
  }
}
