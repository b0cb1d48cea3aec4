package io.milena.connect.cli.local;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.connect.pipeline.KnownConnector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.MatchResult;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Installs plugins. */
@Command(
    name = "install",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Install connectors, transforms or converters from Maven repositories. Mirrors, proxies and"
            + " credentials are read from ~/.m2/settings.xml.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect install debezium-postgres jdbc",
      "  bin/milena connect install org.mongodb.kafka:mongo-kafka-connect:2.0.1",
      "  bin/milena connect install my-transform.jar"
    })
public final class InstallCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "NAME|GROUP:ARTIFACT:VERSION|FILE.jar",
      arity = "1..*",
      description = "'connect list' shows the names.")
  private List<String> names = new ArrayList<>();

  @Option(
      names = "--with",
      paramLabel = "GROUP:ARTIFACT:VERSION|FILE.jar",
      description = "An additional library for the plugin, such as a driver. Repeatable.")
  private List<String> libraries = new ArrayList<>();

  @Mixin private PluginDirectory plugins = new PluginDirectory();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    BulkOperation several = new BulkOperation(output, "plugin");
    for (KnownConnector plugin : names.stream().map(InstallCommand::plugin).toList()) {
      List<String> coordinates =
          Stream.concat(
                  Stream.of(
                      isJar(plugin.coordinates())
                          ? new String[] {plugin.coordinates()}
                          : plugin.coordinates().split(" ")),
                  libraries.stream())
              .toList();
      // A local jar may have changed since it was installed.
      if (plugin.coordinates().isEmpty()
          || (coordinates.stream().noneMatch(InstallCommand::isJar)
              && String.join(" ", coordinates).equals(plugins.installed().get(plugin.name())))) {
        several.done(plugin.name(), "already installed");
      } else {
        install(plugin, coordinates);
        several.done(plugin.name(), "installed");
      }
    }
    output.note(
        "Workers load plugins at startup. 'bin/milena connect example NAME' prints an example"
            + " pipeline.");
    return several.finish();
  }

  /**
   * Resolves an argument to a plugin. Another version of a known connector is installed under its
   * short name and replaces it.
   */
  private static KnownConnector plugin(String name) {
    if (isJar(name)) {
      // Without the version, so that a newer jar replaces an older one.
      String base = Path.of(name).getFileName().toString().replaceFirst("(-\\d.*)?\\.jar$", "");
      return new KnownConnector(
          base.matches("\\.*") || KnownConnector.named(base).isPresent() ? base + "-local" : base,
          "",
          name,
          "see the plugin's documentation",
          List.of());
    }
    if (!name.contains(":")) {
      return PluginDirectory.known(name);
    }
    MatchResult parts = MavenArtifacts.parse(name);
    Optional<KnownConnector> known =
        KnownConnector.ALL.stream()
            .filter(each -> each.coordinates().startsWith(name.substring(0, parts.start(3))))
            .findFirst();
    return new KnownConnector(
        known.map(KnownConnector::name).orElse(parts.group(2)),
        "",
        known.map(each -> each.coordinatesWith(name)).orElse(name),
        known.map(KnownConnector::licences).orElse("see the plugin's documentation"),
        List.of());
  }

  private static boolean isJar(String argument) {
    return argument.endsWith(".jar");
  }

  private static void copy(Path jar, Path directory) throws IOException {
    if (!Files.isRegularFile(jar)) {
      throw new CliException(ExitCode.NOT_FOUND, "there is no file " + jar);
    }
    Files.copy(jar, directory.resolve(jar.getFileName()), StandardCopyOption.REPLACE_EXISTING);
  }

  private void install(KnownConnector plugin, List<String> coordinates)
      throws IOException, InterruptedException {
    Path target = plugins.path().resolve(plugin.name());
    if (Files.exists(target) && !Files.exists(target.resolve(PluginDirectory.COORDINATES))) {
      throw new CliException(
          ExitCode.CONFLICT,
          "%s was not created by 'connect install', so it is not replaced: move it away, or keep it, because a worker finds the plugins in it"
              .formatted(target));
    }
    if (!isJar(coordinates.getFirst())) {
      output.note("fetching " + coordinates.getFirst() + " and its dependencies ...");
    }
    // Download to a temporary directory, because a worker would load the files of an interrupted
    // installation.
    Path work = Files.createTempDirectory("milena-install-");
    try {
      Path fetched = work.resolve("jars");
      List<String> artifacts = coordinates.stream().filter(each -> !isJar(each)).toList();
      MavenArtifacts.download(
          artifacts, fetched, String.join(" ", artifacts), "Check the coordinates", output::note);
      for (String jar : coordinates.stream().filter(InstallCommand::isJar).toList()) {
        copy(Path.of(jar), fetched);
      }
      List<String> found = writeManifests(fetched);
      if (found.isEmpty()) {
        throw new CliException(
            ExitCode.FAILURE,
            "%1$s has no connector, transform or converter: install a library with its plugin, using 'connect install NAME --with %1$s'"
                .formatted(coordinates.getFirst()));
      }
      List<String> connectors =
          found.stream().filter(each -> each.matches("(source|sink) .*")).toList();
      DataDirectory.checkOwnership(target);
      Utils.delete(target.toFile());
      Files.createDirectories(target);
      // An empty file marks an incomplete installation, which the next one may replace.
      Files.createFile(target.resolve(PluginDirectory.COORDINATES));
      long bytes = 0;
      try (Stream<Path> jars = Files.list(fetched)) {
        for (Path jar : jars.toList()) {
          bytes += Files.size(Files.move(jar, target.resolve(jar.getFileName())));
        }
      }
      Files.writeString(
          target.resolve(PluginDirectory.COORDINATES), String.join(" ", coordinates) + "\n");
      output.note("  %d MB in %s".formatted(Math.ceilDiv(bytes, 1_000_000), target));
      output.note("  licences: " + plugin.licences());
      (connectors.isEmpty() ? found : connectors).forEach(each -> output.note("  " + each));
    } finally {
      Utils.delete(work.toFile());
    }
  }

  private static List<String> writeManifests(Path jars) throws IOException, InterruptedException {
    Process scan =
        new ProcessBuilder(
                WorkerJava.command(List.of("-XX:TieredStopAtLevel=1"), "PluginManifests", jars))
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    List<String> found = scan.inputReader().readAllLines();
    if (scan.waitFor() != 0) {
      throw new CliException(
          ExitCode.FAILURE, "cannot scan the jars for connectors: see the error above");
    }
    return found;
  }
}
