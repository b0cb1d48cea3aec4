package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.connect.pipeline.Causes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses Maven coordinates, and downloads the artifacts in a separate process. */
public final class MavenArtifacts {

  private static final Pattern COORDINATES =
      Pattern.compile(
          "(\\w[\\w.-]*):(\\w[\\w.-]*):(\\w[\\w.+-]*)(:(jar|zip|tar\\.gz)(:[\\w-]+)?)?");

  private MavenArtifacts() {}

  /**
   * Parses GROUP:ARTIFACT:VERSION into groups 1 to 3. Group 4 holds the type and classifier, if
   * any.
   */
  static MatchResult parse(String coordinates) {
    Matcher parts = COORDINATES.matcher(coordinates);
    if (!parts.matches()) {
      throw CliException.usage("'%s' is not GROUP:ARTIFACT:VERSION".formatted(coordinates));
    }
    return parts;
  }

  /**
   * Downloads artifacts and their dependencies into a directory. Its parent may be used for
   * temporary files.
   *
   * @param description names the artifacts in the message of a failure
   * @param remedy is added to that message, before the advice about mirrors and proxies
   * @param progress receives a line for each large download
   */
  public static void download(
      List<String> coordinates,
      Path directory,
      String description,
      String remedy,
      Consumer<String> progress)
      throws IOException, InterruptedException {
    Files.createDirectories(directory);
    if (coordinates.isEmpty()) {
      return;
    }
    coordinates.forEach(MavenArtifacts::parse);
    Process process =
        new ProcessBuilder(WorkerJava.downloadCommand(directory, coordinates)).start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
    process.errorReader().lines().forEach(progress);
    String reason = String.join(" ", process.inputReader().readAllLines());
    if (process.waitFor() != 0) {
      throw new CliException(
          ExitCode.FAILURE,
          "cannot download %s: %s. %s; configure a mirror or proxy in ~/.m2/settings.xml"
              .formatted(
                  Causes.shortened(description, 200),
                  reason.isEmpty() ? "see the error above" : Causes.shortened(reason, 600),
                  remedy));
    }
  }
}
