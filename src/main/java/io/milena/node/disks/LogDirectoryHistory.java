package io.milena.node.disks;

import io.milena.common.files.AtomicFileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The files in which a data directory records the log directories of earlier starts. Each has a
 * line for each directory. Paths inside the data directory are relative, so that it can be moved. A
 * missing file has no entries, and a corrupt line is ignored or names a directory that then counts
 * as lost, which only makes the other replicas take precedence.
 */
final class LogDirectoryHistory {

  private static final String PATHS = "log-dirs";
  private static final String IDS = "log-dir-ids";
  private static final String LOST = "lost-log-dirs";

  private final Path root;

  LogDirectoryHistory(Path root) {
    this.root = root.toAbsolutePath().normalize();
  }

  /** Returns whether a node has ever completed its startup. */
  boolean exists() {
    return Files.exists(root.resolve(PATHS));
  }

  /** Returns the log directories that were configured when the node last ran. */
  List<Path> paths() throws IOException {
    return read(PATHS).stream().map(this::parse).toList();
  }

  /** Returns the ID that each directory last had. Release 0.1.0 did not record the IDs. */
  Map<Path, String> ids() throws IOException {
    Map<Path, String> ids = new HashMap<>();
    for (String line : read(IDS)) {
      int space = line.indexOf(' ');
      if (space > 0) {
        ids.put(parse(line.substring(space + 1)), line.substring(0, space));
      }
    }
    return ids;
  }

  /** Records the configured directories, and the IDs of those that have one. */
  void remember(List<Path> paths, Map<Path, String> ids) throws IOException {
    write(PATHS, paths.stream().map(this::format).toList());
    List<String> lines = new ArrayList<>();
    paths.stream()
        .filter(ids::containsKey)
        .forEach(path -> lines.add(ids.get(path) + " " + format(path)));
    write(IDS, lines);
  }

  /** Returns the lost directories whose logs may still be missing. */
  List<Path> lost() throws IOException {
    return read(LOST).stream().map(this::parse).toList();
  }

  void rememberLost(Collection<Path> paths) throws IOException {
    write(LOST, paths.stream().map(this::format).toList());
  }

  private Path parse(String text) {
    return root.resolve(text).normalize();
  }

  private String format(Path path) {
    return (path.startsWith(root) ? root.relativize(path) : path).toString();
  }

  private List<String> read(String name) throws IOException {
    Path file = root.resolve(name);
    return Files.exists(file)
        ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
            .lines()
            .filter(line -> !line.isBlank() && line.indexOf(0) < 0)
            .toList()
        : List.of();
  }

  private void write(String name, List<String> lines) throws IOException {
    if (!read(name).equals(lines)) {
      AtomicFileWriter.write(
          root.resolve(name),
          lines.stream().map(line -> line + "\n").collect(Collectors.joining()));
    }
  }
}
