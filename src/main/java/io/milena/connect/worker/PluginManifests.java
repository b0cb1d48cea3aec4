package io.milena.connect.worker;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.classgraph.ClassGraph;
import io.github.classgraph.ClassInfo;
import io.github.classgraph.ScanResult;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import org.apache.kafka.connect.runtime.isolation.PluginType;
import org.apache.kafka.connect.runtime.isolation.PluginUtils;

/**
 * Writes the ServiceLoader manifests that a plugin lacks to an additional jar in its directory
 * (KIP-898). Its classes are then scanned once, by {@code connect install}, instead of at every
 * worker start.
 */
public final class PluginManifests {

  private PluginManifests() {}

  /**
   * Scans the plugin directory given as the argument, and prints one line for each plugin class
   * with its type (such as sink) and name.
   */
  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]).toRealPath();
    List<Object> jars = new ArrayList<>(PluginUtils.pluginUrls(directory));
    // Their superclasses may be on the worker's class path.
    Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(jar -> Path.of(jar).getFileName().toString().startsWith("connect-"))
        .forEach(jars::add);
    try (ScanResult scan =
            new ClassGraph()
                .overrideClasspath(jars)
                .enableClassInfo()
                .ignoreClassVisibility()
                .enableExternalClasses()
                .scan();
        JarOutputStream manifests =
            new JarOutputStream(
                Files.newOutputStream(directory.resolve(PluginDiscovery.MANIFESTS)))) {
      manifests.putNextEntry(new JarEntry(PluginDiscovery.LISTING));
      manifests.write(PluginDiscovery.listing(directory).getBytes(UTF_8));
      for (PluginType type : PluginType.values()) {
        Class<?> base = type.superClass();
        List<String> classes =
            (base.isInterface() ? scan.getClassesImplementing(base) : scan.getSubclasses(base))
                .filter(each -> isPluginIn(directory, each))
                .getNames();
        manifests.putNextEntry(new JarEntry("META-INF/services/" + base.getName()));
        manifests.write(String.join("\n", classes).getBytes(UTF_8));
        classes.forEach(each -> System.out.println(type + " " + each));
      }
    }
  }

  private static boolean isPluginIn(Path directory, ClassInfo type) {
    return type.getResource() != null
        && type.isPublic()
        && !type.isAbstract()
        && type.getClasspathElementFile().toPath().startsWith(directory);
  }
}
