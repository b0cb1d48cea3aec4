package io.milena.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.testing.process.NodeJvm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;

/** The release from which the tests upgrade. */
public final class PreviousRelease {

  /**
   * The last release that can share a cluster with this build. While there is none, the tests
   * restart the nodes with this build, which still verifies the procedure.
   */
  static final Optional<String> VERSION = Optional.empty();

  private PreviousRelease() {}

  /** Builds the release from the Git history unless it is already built, and returns its JVM. */
  static NodeJvm build() throws IOException, InterruptedException {
    return VERSION.isPresent() ? NodeProcesses.builtIn(checkout()) : NodeProcesses.thisBuild();
  }

  /** Builds the release unless it is already built, and returns its project directory. */
  public static Path checkout() throws IOException, InterruptedException {
    return VERSION.isPresent() ? checkout(VERSION.get()) : Path.of(".");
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
