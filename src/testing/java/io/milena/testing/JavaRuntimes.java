package io.milena.testing;

import io.milena.testing.process.Directories;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** Finds the Java 25 runtime for the nodes, while the tests themselves may run on Java 17. */
final class JavaRuntimes {
  private static final Pattern VERSION_25 = Pattern.compile("(?m)^JAVA_VERSION=\"25[\".-]");

  private JavaRuntimes() {}

  /**
   * Returns the configured runtime or, if none is configured, the first candidate that is Java 25.
   *
   * @throws IllegalStateException if that yields no Java 25
   */
  static Path select(Optional<Path> configured, List<Path> candidates) throws IOException {
    for (Path home : configured.map(List::of).orElse(candidates)) {
      Path release = home.resolve("release");
      if (Files.isExecutable(home.resolve("bin/java"))
          && Files.isReadable(release)
          && VERSION_25.matcher(Files.readString(release)).find()) {
        return home.toRealPath();
      }
    }
    String problem =
        configured
            .map(home -> "the configured directory " + home + " does not contain it")
            .orElse("it is in none of " + candidates);
    throw new IllegalStateException(
        ("Milena's nodes need Java 25, but %s. Install a JDK or JRE 25, for example the package"
             + " temurin-25-jdk, or with actions/setup-java on GitHub. If it is not found, set the"
             + " environment variable MILENA_TESTING_JAVA_HOME or the system property"
             + " milena.testing.java.home to the directory that contains its bin/java. Your tests"
             + " can keep running on Java 17 or later.")
            .formatted(problem));
  }

  /** Returns the directories in which this machine may have a runtime, the most likely first. */
  static List<Path> candidates(Map<String, String> environment) throws IOException {
    Path own = Path.of(System.getProperty("java.home"));
    List<Path> homes = new ArrayList<>(List.of(own));
    // GitHub's runners set variables such as JAVA_HOME_25_X64.
    environment.keySet().stream()
        .filter(name -> name.startsWith("JAVA_HOME"))
        .sorted()
        .forEach(name -> homes.add(Path.of(environment.get(name))));
    for (String directory : environment.getOrDefault("PATH", "").split(File.pathSeparator)) {
      Path java = Path.of(directory, "java");
      if (Files.isExecutable(java)) {
        homes.add(java.toRealPath().resolveSibling("..").normalize());
      }
    }
    Path user = Path.of(System.getProperty("user.home"));
    for (Path parent :
        List.of(
            own.resolve("..").normalize(),
            Path.of("/usr/lib/jvm"),
            Path.of("/Library/Java/JavaVirtualMachines"),
            user.resolve("Library/Java/JavaVirtualMachines"),
            user.resolve(".sdkman/candidates/java"),
            user.resolve(".jdks"),
            user.resolve(".gradle/jdks"))) {
      if (Files.isDirectory(parent) && Files.isReadable(parent)) {
        for (Path home : Directories.list(parent)) {
          Path macOs = home.resolve("Contents/Home");
          homes.add(Files.isDirectory(macOs) ? macOs : home);
        }
      }
    }
    return homes.stream().distinct().toList();
  }
}
