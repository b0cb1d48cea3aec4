package io.milena.node.launch;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The locations of the optional AOT caches (JEP 514).
 *
 * @param prefix the start of every cache's path. {@code bin/milena} derives it from the jar, the
 *     Java runtime and the JVM options files, so a cache is never used after one of them changes.
 */
record StartupCaches(Path prefix) {

  /** Returns the caches of this installation, or empty if they are disabled. */
  static Optional<StartupCaches> current() {
    String prefix = System.getProperty("milena.aot", "");
    return prefix.isEmpty() ? Optional.empty() : Optional.of(new StartupCaches(Path.of(prefix)));
  }

  Path directory() {
    return prefix.resolveSibling("");
  }

  /** Returns the cache of the client commands. {@code bin/milena} uses the same name. */
  Path cli() {
    return Path.of(prefix.toString().concat("-cli.aot"));
  }

  /**
   * Returns the {@link CacheableJar} of the argument parser, which must be on the boot class path
   * whenever {@link #cli} is used. {@code bin/milena} uses the same name.
   */
  Path cliParser() {
    return Path.of(prefix.toString().concat("-cli.jar"));
  }

  /** Returns the cache for a kind of node with these JVM flags. The file may not exist. */
  Path node(NodeKind kind, List<String> flags) {
    int hash = 0;
    for (String flag : flags) {
      // The heap size and system properties do not affect the cache. Neither does the collector
      // that the launcher chooses, because Serial and G1 can use each other's caches.
      if (!flag.startsWith("-Xms") && !flag.startsWith("-Xmx") && !flag.startsWith("-D")) {
        hash = 31 * hash + flag.hashCode();
      }
    }
    return Path.of(
        String.join("-", prefix.toString(), kind.cacheName(), Integer.toHexString(hash))
            .concat(".aot"));
  }

  /** Returns the most suitable existing cache for a node. */
  Optional<Path> find(NodeKind kind, List<String> flags) {
    for (NodeKind candidate : kind.usableCaches()) {
      Path cache = node(candidate, flags);
      if (Files.isReadable(cache)) {
        return Optional.of(cache);
      }
    }
    return Optional.empty();
  }

  /** Returns whether a file is a cache of a different build, runtime or options file. */
  boolean isObsolete(Path file) {
    return file.toString().matches(".*\\.(aot|jar)") && !file.toString().startsWith(prefix + "-");
  }
}
