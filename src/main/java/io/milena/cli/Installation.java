package io.milena.cli;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The directory layout of Milena, which is either an unpacked release archive or a checkout that
 * Maven has built.
 *
 * @param home the absolute path of the directory that contains {@code bin} and {@code config}
 */
public record Installation(Path home) {

  /** Returns the installation whose {@code bin/milena} launched this process. */
  public static Installation current() {
    return new Installation(Path.of(System.getProperty("milena.home", "")).toAbsolutePath());
  }

  /** Returns the {@code java} executable of this process. */
  public static Path java() {
    return Path.of(System.getProperty("java.home"), "bin", "java");
  }

  /** Returns the jar or directory that contains Milena's classes. */
  public static Path classes() {
    // A class from a startup cache has no code source if the installation has been moved or copied.
    String file = "/io/milena/cli/Installation.class";
    String url = String.valueOf(Installation.class.getResource(file));
    String root = url.substring(0, url.length() - file.length());
    return Path.of(URI.create(root.replaceFirst("^jar:(.*)!$", "$1")));
  }

  /**
   * Returns {@link #classes}, followed by the jar with the classes that only one service uses. That
   * jar is omitted if there is none, as when all classes are in the compiler's output directory.
   *
   * @param service the jar's classifier, {@code connect} or {@code sql}
   */
  public static List<Path> classesWith(String service) {
    Path node = classes();
    String name = String.valueOf(node.getFileName()).replaceFirst("\\.jar$", "");
    Path jar = node.resolveSibling("services").resolve(name + "-" + service + ".jar");
    return Files.exists(jar) ? List.of(node, jar) : List.of(node);
  }

  /** Returns a file in the {@code config} directory. */
  public Path config(String name) {
    return home.resolve("config").resolve(name);
  }

  /** Returns the directory of the libraries on a node's class path. */
  public Path nodeLibraries() {
    return home.resolve(isArchive() ? "lib/node" : "target/lib");
  }

  /** Returns the directory of the libraries that only Connect workers use. */
  public Path connectLibraries() {
    return home.resolve(isArchive() ? "lib/connect" : "target/connect");
  }

  /**
   * Returns the directory into which the libraries of the SQL server are downloaded. {@code
   * MILENA_SQL_LIBRARIES} overrides it.
   */
  public Path sqlLibraries() {
    String named = System.getenv().getOrDefault("MILENA_SQL_LIBRARIES", "");
    if (!named.isBlank()) {
      return Path.of(named).toAbsolutePath();
    }
    return isArchive() ? stateDirectory("sql-libraries") : home.resolve("target/sql");
  }

  /**
   * Returns the default location of a directory that Milena writes to, such as {@code data}. It is
   * in the installation, unless the installation is read-only and has no such directory. In that
   * case, it is in {@code ~/.local/share/milena}.
   */
  public Path stateDirectory(String name) {
    Path userHome = Path.of(System.getenv().getOrDefault("HOME", System.getProperty("user.home")));
    return Files.isWritable(home) || Files.exists(home.resolve(name))
        ? home.resolve(name)
        : userHome.resolve(".local/share/milena").resolve(name).toAbsolutePath();
  }

  private boolean isArchive() {
    return Files.isDirectory(home.resolve("lib/node"));
  }
}
