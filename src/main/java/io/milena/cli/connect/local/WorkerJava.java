package io.milena.cli.connect.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the command line of a JVM with Kafka Connect on its class path, which the CLI's JVM lacks.
 */
final class WorkerJava {

  /**
   * The libraries that a worker shares with a node. The list is minimal because plugins can see
   * them.
   */
  private static final Pattern SHARED =
      Pattern.compile(
          "(kafka-clients|jackson-(core|databind|annotations)|slf4j-api|logback-\\w+|jose4j|lz4-java|snappy-java|zstd-jni"
              // For the schema registry converters.
              + "|avro|protobuf-java(-util)?|proto-google-common-protos|gson|wire-\\w+-jvm|okio-jvm|kotlin-stdlib"
              + "|json-schema-validator|itu|re2j)-\\d.*\\.jar");

  private WorkerJava() {}

  /**
   * Returns the command line for a main class in {@code io.milena.connect.worker} that takes a
   * directory.
   */
  static List<String> command(List<String> flags, String mainClass, Path directory)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Installation.java().toString());
    command.add("@" + Installation.current().config("connect-jvm.options"));
    command.addAll(flags);
    command.addAll(
        List.of("-cp", classPath(), "io.milena.connect.worker." + mainClass, directory.toString()));
    return command;
  }

  /** Returns the command line that downloads Maven artifacts into a directory. */
  static List<String> downloadCommand(Path directory, List<String> coordinates) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Installation.java().toString());
    command.add("@" + Installation.current().config("connect-jvm.options"));
    command.add("-cp");
    command.add(
        classPath()
            + File.pathSeparator
            + Installation.current().connectLibraries().resolve("resolver/*"));
    command.add("io.milena.connect.install.PluginDownloader");
    command.add(directory.toString());
    command.addAll(coordinates);
    return command;
  }

  private static String classPath() throws IOException {
    Path connect = Installation.current().connectLibraries();
    if (!Files.isDirectory(connect)) {
      throw new CliException(
          ExitCode.FAILURE, connect + " does not exist: build it with 'mvn package -DskipTests'");
    }
    try (Stream<Path> libraries = Files.list(Installation.current().nodeLibraries())) {
      List<Path> all = new ArrayList<>(List.of(Installation.classes(), connect.resolve("*")));
      libraries
          .filter(jar -> SHARED.matcher(jar.getFileName().toString()).matches())
          .sorted()
          .forEach(all::add);
      // Kafka 4.4 moved classes that many connectors use, such as AppInfoParser and Sanitizer. The
      // previous release comes last on the class path, so it supplies only those classes.
      all.add(connect.resolve("former/*"));
      return all.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }
  }
}
