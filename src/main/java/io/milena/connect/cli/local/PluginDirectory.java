package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.common.Spelling;
import io.milena.connect.pipeline.KnownConnector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option that selects the plugin directory, which has one subdirectory of jars per plugin. */
final class PluginDirectory {

  /** The file next to a plugin's jars that records the Maven coordinates it was installed from. */
  static final String COORDINATES = "coordinates.txt";

  @Option(
      names = "--plugins",
      paramLabel = "DIR",
      defaultValue = "${env:MILENA_PLUGINS}",
      description =
          "Where connectors are installed. Default: MILENA_PLUGINS, or 'plugins' in the Milena"
              + " directory.")
  private @Nullable Path path;

  Path path() {
    return path == null
        ? Installation.current().stateDirectory("plugins")
        : path.toAbsolutePath().normalize();
  }

  /**
   * Returns the coordinates of each plugin by name. They are empty for a manually installed plugin.
   */
  Map<String, String> installed() throws IOException {
    Map<String, String> installed = new TreeMap<>();
    if (Files.isDirectory(path())) {
      try (Stream<Path> plugins = Files.list(path())) {
        for (Path plugin : plugins.toList()) {
          Path file = plugin.resolve(COORDINATES);
          installed.put(
              plugin.getFileName().toString(),
              Files.exists(file) ? Files.readString(file).strip() : "");
        }
      }
    }
    return installed;
  }

  static KnownConnector known(String name) {
    List<String> names = KnownConnector.ALL.stream().map(KnownConnector::name).toList();
    return KnownConnector.named(name)
        .orElseThrow(() ->
            new CliException(
                ExitCode.NOT_FOUND,
                "no connector has the short name '%s': %s"
                    .formatted(
                        name,
                        Spelling.nearest(name, names, 2)
                            .or(() -> Spelling.nearest("debezium-" + name, names, 2))
                            .map(intended -> "did you mean " + intended + "?")
                            .orElse("'bin/milena connect list' shows them"))));
  }
}
