package io.milena.node.settings;

import io.milena.storage.DirectoryOwnership;
import io.milena.storage.LogDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines the data directory of a node that is started with a {@code server.properties} file. It
 * is Kafka's metadata directory: {@code metadata.log.dir} or, by default, the first of {@code
 * log.dirs}. {@code milena start} needs it before it starts the node.
 */
public final class DataLocation {

  private static final String METADATA = "metadata.log.dir";

  private DataLocation() {}

  /**
   * Returns the data directory of a node with these arguments, or empty if they do not specify one.
   *
   * @throws StartupException if a file is unreadable, or as {@link #checkOwnership} does
   */
  public static Optional<Path> checked(List<String> arguments) {
    StartOptions options = StartOptions.parse(arguments.toArray(String[]::new));
    Optional<Path> data =
        arguments.contains("--data")
            ? Optional.of(options.dataDirectory())
            : of(options, System.getenv());
    data.ifPresent(path -> checkOwnership(path, Sources.of(options, System.getenv()).kafka()));
    return data;
  }

  /**
   * Returns the data directory of a node with these configuration files, for a tool that prepares
   * it.
   *
   * @param otherwise the data directory if the files specify none
   * @throws StartupException if a file is unreadable, or as {@link #checkOwnership} does
   */
  public static Path checked(List<Path> files, Path otherwise) {
    StartOptions options =
        new StartOptions(
            otherwise,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            files,
            Map.of());
    Path data = of(options, System.getenv()).orElse(otherwise);
    checkOwnership(data, Sources.of(options, System.getenv()).kafka());
    return data;
  }

  /**
   * Checks every directory that a node is configured with, before anything is written.
   *
   * @param kafka the settings with Kafka's names
   * @throws StartupException with exit code 2 if a directory holds data that is not Milena's
   */
  public static void checkOwnership(Path data, Map<String, String> kafka) {
    List<Path> all = new ArrayList<>(List.of(data));
    Stream.of("partitions", "metadata", "logs")
        .map(data::resolve)
        .filter(Files::exists)
        .forEach(all::add);
    all.addAll(directories(kafka));
    if (!kafka.getOrDefault(METADATA, "").isBlank()) {
      all.add(Path.of(kafka.get(METADATA)));
    }
    for (Path directory : all) {
      DirectoryOwnership.conflict(directory)
          .ifPresent(conflict -> {
            throw StartupException.wrongConfiguration(conflict);
          });
    }
    if (DirectoryOwnership.isMarked(data)) {
      throw StartupException.wrongConfiguration(
          "%s is a log directory of a Milena node, not its data directory. Specify the directory that contains 'metadata' with --data, or list it in log.dirs"
              .formatted(data));
    }
    for (Path directory : directories(kafka)) {
      if (!isSame(directory, data)
          && DirectoryOwnership.isDataDirectory(directory)
          && !DirectoryOwnership.isMarked(directory)) {
        throw StartupException.wrongConfiguration(
            "Log directory %s is the data directory of another Milena node. Remove it from log.dirs, or start that node with --data %s"
                .formatted(directory, directory));
      }
      // A node would quarantine such a subdirectory, or delete it with a topic of that name.
      if (!isSame(directory, data)
          && !DirectoryOwnership.isMarked(directory)
          && LogDirectory.hasLogs(directory)) {
        throw StartupException.wrongConfiguration(
            "Log directory %s is not Milena's, but has subdirectories that are named like partitions (NAME-NUMBER). Specify an empty directory in log.dirs"
                .formatted(directory));
      }
    }
  }

  /** Returns the data directory if a {@code .properties} file specifies one. */
  static Optional<Path> of(StartOptions options, Map<String, String> environment) {
    if (options.configFiles().stream().noneMatch(PropertiesFile::isPropertiesFile)) {
      return Optional.empty();
    }
    Map<String, String> kafka = Sources.of(options, environment).kafka();
    List<Path> candidates =
        kafka.containsKey(METADATA) ? List.of(Path.of(kafka.get(METADATA))) : directories(kafka);
    return candidates.stream()
        .filter(directory -> Files.isDirectory(directory.resolve("metadata")))
        .findFirst() // log.dirs may have been reordered
        .or(() -> candidates.stream().findFirst());
  }

  /** Returns {@code log.dirs}, or else {@code log.dir}. The list is empty if neither is set. */
  static List<Path> directories(Map<String, String> kafka) {
    String directories = kafka.getOrDefault("log.dirs", kafka.getOrDefault("log.dir", ""));
    return Stream.of(directories.split(","))
        .map(String::strip)
        .filter(directory -> !directory.isEmpty())
        .map(Path::of)
        .toList();
  }

  /** Returns whether two paths refer to the same directory, which need not exist. */
  static boolean isSame(Path one, Path other) {
    try {
      return (Files.exists(one) && Files.exists(other))
          ? Files.isSameFile(one, other)
          : one.toAbsolutePath().normalize().equals(other.toAbsolutePath().normalize());
    } catch (IOException failure) {
      return false;
    }
  }
}
