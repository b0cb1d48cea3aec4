package io.milena.cli.connect.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How a JVM is started that has Connect's classes, which this one has not. */
final class WorkerJava {

  /** What a worker shares with a node. No more than that: plugins would find it. */
  private static final Pattern SHARED =
      Pattern.compile(
          "(kafka-clients|jackson-(core|databind|annotations)|slf4j-api|logback-\\w+|jose4j|lz4-java|snappy-java|zstd-jni"
              // For the schema registry converters.
              + "|avro|protobuf-java(-util)?|proto-google-common-protos|gson|wire-\\w+-jvm|okio-jvm|kotlin-stdlib"
              + "|json-schema-validator|itu|re2j)-\\d.*\\.jar");

  private WorkerJava() {}

  static Path home() {
    return Path.of(System.getProperty("milena.home", "")).toAbsolutePath();
  }

  /** The command line for a class of {@code io.milena.connect.worker} that takes a directory. */
  static List<String> command(List<String> flags, String mainClass, Path directory)
      throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.add("@" + home().resolve("config/connect-jvm.options"));
    command.addAll(flags);
    command.addAll(
        List.of("-cp", classPath(), "io.milena.connect.worker." + mainClass, directory.toString()));
    return command;
  }

  /** Milena's own classes. */
  static Path own() {
    return Path.of(
        URI.create(
            WorkerJava.class.getProtectionDomain().getCodeSource().getLocation().toString()));
  }

  private static String classPath() throws IOException {
    Path connect = home().resolve("target/connect");
    if (!Files.isDirectory(connect)) {
      throw new CliException(
          ExitCode.FAILURE, connect + " is not there: 'mvn package -DskipTests' makes it");
    }
    try (Stream<Path> libraries = Files.list(home().resolve("target/lib"))) {
      List<Path> all = new ArrayList<>(List.of(own(), connect.resolve("*")));
      libraries
          .filter(jar -> SHARED.matcher(jar.getFileName().toString()).matches())
          .sorted()
          .forEach(all::add);
      // Kafka 4.4 has moved classes that many connectors use, such as AppInfoParser and Sanitizer.
      // Of the release before, being last, only those are found.
      all.add(connect.resolve("former/*"));
      return all.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
    }
  }
}
