package io.milena.testing.process;

import static java.util.stream.Collectors.joining;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The Java runtime, the code and the JVM flags with which a node runs.
 *
 * @param javaHome the directory of a Java 25 runtime
 * @param config the directory that contains {@code jvm.options} and {@code cli-jvm.options}
 * @param flags the flags that override those files
 */
public record NodeJvm(Path javaHome, Path config, List<Path> classPath, List<String> flags) {

  /** Disables the optimizing compiler, which costs a short-lived node more time than it saves. */
  private static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

  /** What {@code bin/milena} chooses for nodes that share a machine. */
  private static final List<String> SMALL_HEAP = List.of("-XX:+UseSerialGC", "-Xms64m", "-Xmx512m");

  /**
   * Returns the JVM for a build of Milena. Its class path has the same order as in {@code
   * bin/milena}, so that both can use the same startup cache.
   *
   * @param build the directory that contains {@code milena-VERSION.jar} and {@code lib}
   */
  public static NodeJvm of(Path javaHome, Path config, Path build) throws IOException {
    List<Path> classPath = new ArrayList<>();
    try (var jars = Files.newDirectoryStream(build, "milena-*.jar")) {
      jars.forEach(classPath::add);
    }
    if (classPath.size() != 1) {
      throw new IOException(
          "%s must contain one jar of Milena, but contains %s: delete the directory and build again"
              .formatted(build, classPath));
    }
    classPath.addAll(Directories.list(build.resolve("lib")));
    return new NodeJvm(javaHome, config, List.copyOf(classPath), List.of(QUICK_COMPILER));
  }

  /** Returns this JVM with further flags, which override the earlier ones. */
  public NodeJvm withFlags(String... further) {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of(further));
    return new NodeJvm(javaHome, config, classPath, List.copyOf(all));
  }

  /** Returns the command line of a node, without its arguments. */
  List<String> nodeCommand() {
    List<String> command = command("jvm.options", "io.milena.node.Main");
    command.addAll(1, SMALL_HEAP); // The options file and the flags override it.
    return command;
  }

  /** Returns the command line of the CLI, without its arguments. */
  List<String> cliCommand() {
    return command("cli-jvm.options", "io.milena.node.cli.Main");
  }

  private List<String> command(String optionsFile, String mainClass) {
    List<String> command = new ArrayList<>();
    command.add(javaHome.resolve("bin/java").toString());
    command.add("@" + config.resolve(optionsFile));
    command.addAll(flags);
    command.add("-cp");
    command.add(classPath.stream().map(Path::toString).collect(joining(File.pathSeparator)));
    command.add(mainClass);
    return command;
  }
}
