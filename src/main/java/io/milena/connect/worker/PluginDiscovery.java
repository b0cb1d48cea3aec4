package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses {@code plugin.discovery} (KIP-898). Loading plugins by their manifests is fast, but it
 * misses older jars that were copied into the plugin path by hand. Kafka's default, which scans all
 * classes, is used if there is a jar that {@code connect install} has not seen.
 */
final class PluginDiscovery {

  /** The jar with the manifests that {@link PluginManifests} writes. */
  static final String MANIFESTS = "milena-manifests.jar";

  /** The entry of that jar that contains the {@link #listing} of its directory. */
  static final String LISTING = "META-INF/milena/scanned-files";

  private PluginDiscovery() {}

  static String mode(List<String> pluginPath) {
    return pluginPath.stream()
            .map(Path::of)
            .filter(Files::isDirectory)
            .allMatch(PluginDiscovery::hasOnlyScannedPlugins)
        ? "service_load"
        : "hybrid_warn";
  }

  /** Returns the sorted names of the entries of a plugin's directory that can contain classes. */
  static String listing(Path plugin) throws IOException {
    try (Stream<Path> files = Files.list(plugin)) {
      return files
          .filter(PluginDiscovery::mayHaveClasses)
          .map(file -> file.getFileName().toString())
          .filter(name -> !name.equals(MANIFESTS))
          .sorted()
          .collect(Collectors.joining("\n"));
    }
  }

  private static boolean hasOnlyScannedPlugins(Path directory) {
    try (Stream<Path> plugins = Files.list(directory)) {
      return plugins.filter(PluginDiscovery::mayHaveClasses).allMatch(PluginDiscovery::isScanned);
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean isScanned(Path plugin) {
    try (JarFile manifests = new JarFile(plugin.resolve(MANIFESTS).toFile())) {
      JarEntry entry = manifests.getJarEntry(LISTING);
      return entry != null
          && new String(manifests.getInputStream(entry).readAllBytes(), UTF_8)
              .equals(listing(plugin));
    } catch (IOException _) {
      return false;
    }
  }

  private static boolean mayHaveClasses(Path entry) {
    return Files.isDirectory(entry)
        || entry.getFileName().toString().matches("(?i).*\\.(jar|zip|class)");
  }
}
