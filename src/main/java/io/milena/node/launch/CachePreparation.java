package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Progress;
import java.io.IOException;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine;

/** Implements {@code milena prepare}, the only command that trains startup caches. */
public final class CachePreparation {

  private CachePreparation() {}

  /**
   * Trains the caches that are missing, and deletes those of earlier builds.
   *
   * @param isSecured whether to train the caches for secured nodes
   * @throws CliException if the installation is read-only or a training run fails
   */
  public static void run(boolean isSecured) throws IOException, InterruptedException {
    Optional<StartupCaches> enabled = StartupCaches.current();
    if (enabled.isEmpty()) {
      Progress.report("no startup cache was trained, because MILENA_AOT=off is set");
      return;
    }
    StartupCaches caches = enabled.get();
    JavaCommands commands = JavaCommands.fromEnvironment();
    prepareDirectory(caches);
    Path log = caches.directory().resolveSibling("milena-aot.log");
    NodeKind kind = NodeKind.of(isSecured);
    Path cache = caches.node(kind, commands.nodeFlags());
    Optional<Path> cliCache = Optional.of(caches.cli()).filter(file -> !Files.exists(file));
    String subject =
        "the startup cache for "
            + kind.description()
            + (cliCache.isPresent() ? " and client commands" : "");
    if (!Files.exists(cache) || cliCache.isPresent()) {
      Progress.report("training " + subject + " ...");
      Files.writeString(log, "");
      try (TrainingRun run = new TrainingRun(commands, kind, log)) {
        if (cliCache.isPresent()) {
          CacheableJar.write(parserJar(), caches.cliParser());
        }
        run.train(cache, cliCache, caches.cliParser());
      } catch (IOException e) {
        throw new CliException(
            ExitCode.FAILURE,
            "could not train %s (%s): see %s. Milena also runs without the cache"
                .formatted(subject, e.getMessage(), log),
            e);
      }
    }
    Progress.report(subject + " is ready");
    Files.deleteIfExists(log);
  }

  private static Path parserJar() {
    URL location = CommandLine.class.getProtectionDomain().getCodeSource().getLocation();
    return Path.of(URI.create(location.toString()));
  }

  private static void prepareDirectory(StartupCaches caches) throws IOException {
    Path directory = caches.directory();
    Path parent = directory.resolveSibling("");
    if (!Files.isWritable(parent) || !Files.isWritable(Files.createDirectories(directory))) {
      throw new CliException(
          ExitCode.FAILURE,
          "cannot write to %s: run 'bin/milena prepare' as the user who owns %s"
              .formatted(directory, parent));
    }
    try (Stream<Path> files = Files.list(directory)) {
      for (Path obsolete : files.filter(caches::isObsolete).toList()) {
        Files.deleteIfExists(obsolete);
      }
    }
  }
}
