package io.milena;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs the container's {@code configure} script with a directory in place of the image's root. */
public final class ContainerScripts {

  private static final Path CONFIGURE = Path.of("deploy/docker/scripts/configure").toAbsolutePath();

  private ContainerScripts() {}

  /**
   * Writes {@code kafka.properties} in the root, where {@code server.properties} may be mounted.
   *
   * @return the script's output
   */
  public static String configure(int exitCode, Path root, Map<String, String> environment)
      throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            "bash",
            CONFIGURE.toString(),
            root.resolve("kafka.properties").toString(),
            root.resolve("server.properties").toString(),
            root.toString());
    builder.environment().keySet().removeIf(name -> !name.equals("PATH"));
    builder.environment().putAll(environment);
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(output).isEqualTo(exitCode);
    return output;
  }
}
