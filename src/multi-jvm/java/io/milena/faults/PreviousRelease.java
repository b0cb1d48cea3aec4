package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.testing.process.NodeJvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** The release from which the tests upgrade. */
public final class PreviousRelease {

  /** The last release, which must be able to share a cluster with this build. */
  public static final String VERSION = "0.5.0";

  private PreviousRelease() {}

  /** Builds the release from the Git history unless it is already built, and returns its JVM. */
  public static NodeJvm build() throws IOException, InterruptedException {
    return NodeProcesses.builtIn(checkout());
  }

  /** Builds the release unless it is already built, and returns its project directory. */
  public static Path checkout() throws IOException, InterruptedException {
    return checkout(VERSION);
  }

  /** Like {@link #checkout()}, for any release. */
  public static Path checkout(String version) throws IOException, InterruptedException {
    Process build =
        new ProcessBuilder("src/release/build-release", version)
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    String directory = new String(build.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(build.waitFor()).as("the exit code of build-release").isZero();
    return Path.of(directory.strip());
  }
}
