package io.milena.node.launch;

import com.sun.management.OperatingSystemMXBean;
import io.milena.cli.DataDirectory;
import io.milena.cli.Installation;
import io.milena.cli.Progress;
import io.milena.common.files.TemporaryDirectory;
import io.milena.node.Banner;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.StringTokenizer;
import java.util.function.LongSupplier;

/**
 * Builds the command lines of nodes and client commands. They use the class path of this process.
 *
 * @param nodeFlags the JVM flags that override {@code config/jvm.options}
 */
record JavaCommands(Installation installation, List<String> nodeFlags) {

  private static final String NODE_OPTIONS = "jvm.options";

  /** Returns the commands with the flags from {@code MILENA_HEAP} and {@code MILENA_OPTS}. */
  static JavaCommands fromEnvironment() {
    List<String> flags = new ArrayList<>();
    String heap = environment("MILENA_HEAP");
    if (!heap.isEmpty()) {
      // The JVM would read a number without a unit, such as 512, as bytes.
      if (JvmFlags.bytesOf(heap) < 1 << 20) {
        throw StartArguments.usage("MILENA_HEAP=" + heap + ": expected a size, such as 512m or 2g");
      }
      flags.add("-Xmx".concat(heap));
    }
    StringTokenizer options = new StringTokenizer(environment("MILENA_OPTS"));
    while (options.hasMoreTokens()) {
      flags.add(options.nextToken());
    }
    return new JavaCommands(Installation.current(), List.copyOf(flags));
  }

  /** Returns these commands with a system property for nodes, given as {@code name=value}. */
  JavaCommands withProperty(String property) {
    List<String> flags = new ArrayList<>(nodeFlags);
    flags.addFirst("-D".concat(property));
    return new JavaCommands(installation, List.copyOf(flags));
  }

  /** Returns the command line of a node with its configuration files and startup cache. */
  List<String> node(Path data, List<String> options) throws IOException {
    List<String> arguments = new ArrayList<>(List.of("--data", data.toString()));
    // Later files take precedence.
    for (Path file : List.of(installation.config("milena.conf"), data.resolve("milena.conf"))) {
      if (Files.isReadable(file)) {
        arguments.addAll(List.of("--config", file.toString()));
      }
    }
    arguments.addAll(options);
    List<String> flags = new ArrayList<>();
    Optional<StartupCaches> caches = StartupCaches.current();
    if (caches.isPresent() && Files.isDirectory(caches.get().directory())) {
      Optional<Path> cache = caches.get().find(NodeKind.estimate(arguments), nodeFlags);
      if (cache.isPresent()) {
        flags.add("-XX:AOTCache=".concat(cache.get().toString()));
      }
    }
    flags.add("-Dmilena.started=".concat(Long.toString(System.currentTimeMillis())));
    return nodeWithoutDefaults(new DataDirectory(data), flags, arguments);
  }

  /** Returns the command line of a node that reads no configuration files and uses no cache. */
  List<String> nodeWithoutDefaults(DataDirectory data, List<String> flags, List<String> arguments)
      throws IOException {
    Heap heap = Heap.choose(userFlags(), new MachineMemory(), data.nodesOnMachine());
    if (heap.warning().isPresent()) {
      Progress.report(heap.warning().get());
    }
    // These defaults are not in the options file, because an upgrade may keep an older copy of it.
    List<String> allFlags = new ArrayList<>(GcLog.flags(data.gcLog()));
    // The JDK calls System.gc(), for example every hour for JMX. G1 would pause throughout.
    allFlags.add("-XX:+ExplicitGCInvokesConcurrent");
    allFlags.addAll(List.of(optionsFile(NODE_OPTIONS), TemporaryDirectory.flag()));
    allFlags.addAll(nodeFlags);
    allFlags.addAll(heap.flags());
    allFlags.add(String.join("", "-D", Banner.HEAP_PROPERTY, "=", heap.description()));
    allFlags.addAll(flags);
    return java(allFlags, "io.milena.node.Main", arguments);
  }

  /** Returns the flags from each source, in the order in which the JVM applies them. */
  private List<List<String>> userFlags() throws IOException {
    return List.of(
        flagsOfVariable("JAVA_TOOL_OPTIONS"),
        flagsOfVariable("JDK_JAVA_OPTIONS"),
        JvmFlags.expand(List.of(optionsFile(NODE_OPTIONS))),
        JvmFlags.expand(nodeFlags),
        flagsOfVariable("_JAVA_OPTIONS"));
  }

  private static List<String> flagsOfVariable(String name) throws IOException {
    return JvmFlags.expand(JvmFlags.parse(environment(name)));
  }

  /** Returns the command line of a client command. */
  List<String> cli(List<String> flags, String... arguments) {
    List<String> allFlags =
        new ArrayList<>(List.of(optionsFile("cli-jvm.options"), TemporaryDirectory.flag()));
    allFlags.addAll(flags);
    return java(allFlags, "io.milena.node.cli.Main", List.of(arguments));
  }

  private String optionsFile(String name) {
    return "@".concat(installation.config(name).toString());
  }

  private List<String> java(List<String> flags, String mainClass, List<String> arguments) {
    List<String> command = new ArrayList<>();
    command.add(System.getProperty("milena.java", Installation.java().toString()));
    command.addAll(flags);
    command.add("-Dmilena.home=".concat(installation.home().toString()));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass));
    command.addAll(arguments);
    return command;
  }

  private static String environment(String name) {
    String value = System.getenv(name);
    return value == null ? "" : value;
  }

  /** Supplies the memory limit of the container or control group, or else the machine's memory. */
  private static final class MachineMemory implements LongSupplier {
    @Override
    public long getAsLong() {
      return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
          .getTotalMemorySize();
    }
  }
}
