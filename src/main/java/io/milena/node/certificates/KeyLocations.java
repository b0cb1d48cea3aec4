package io.milena.node.certificates;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** The rule for the default parent of a node's {@link KeyDirectory}. */
final class KeyLocations {
  private KeyLocations() {}

  /**
   * Returns the candidates, best first. None is part of what an offline backup archives.
   *
   * @param data the absolute path of the data directory
   */
  static List<Path> defaults(Path data, Map<String, String> environment) {
    // The nodes of "start --nodes" share a parent, which is backed up as a whole.
    Path archived =
        String.valueOf(data.getFileName()).matches("node-\\d+")
            ? Objects.requireNonNullElse(data.getParent(), data)
            : data;
    Stream<Path> ofUser =
        Stream.of(
                Path.of(environment.getOrDefault("XDG_STATE_HOME", ""), "milena/keys"),
                Path.of(environment.getOrDefault("HOME", ""), ".local/state/milena/keys"))
            .filter(Path::isAbsolute);
    return Stream.concat(ofUser, Stream.of(archived.resolveSibling(".milena-keys")))
        .map(Path::normalize)
        .filter(candidate -> candidate.isAbsolute() && !candidate.startsWith(archived))
        .toList();
  }
}
