package io.milena.cli.service;

import static java.util.stream.Collectors.joining;

import io.milena.cli.Installation;
import io.milena.common.ServiceDirectory;
import io.milena.common.files.TemporaryDirectory;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Builds the command line of a JVM whose class path differs from that of a node. */
public final class ServiceJava {

  /** The libraries for logging, compression, authentication, private APIs and schemas. */
  private static final String COMMON_LIBRARIES =
      "jackson-(core|databind|annotations|dataformat-cbor)|slf4j-api|logback-\\w+|jose4j|lz4-java|snappy-java|zstd-jni"
          + "|avro|protobuf-java(-util)?|proto-google-common-protos|gson|wire-\\w+-jvm|okio-jvm|kotlin-stdlib"
          + "|json-schema-validator|itu|re2j|fastcsv|jspecify";

  /** The further libraries of a process that sends Milena's own requests to nodes. */
  public static final String PRIVATE_CLIENT_LIBRARIES =
      "jackson-datatype-\\w+|bc\\w+-jdk18on|conscrypt-openjdk-uber";

  private ServiceJava() {}

  /**
   * Returns a command line.
   *
   * @param optionsFile the name of the file in {@code config} whose flags {@code flags} override
   * @param main the main class and its arguments
   */
  public static List<String> command(
      String optionsFile, List<String> flags, List<Path> classPath, List<String> main) {
    List<String> command = new ArrayList<>();
    command.add(Installation.java().toString());
    command.add("@" + Installation.current().config(optionsFile));
    command.add(TemporaryDirectory.flag());
    command.addAll(flags);
    command.add("-cp");
    command.add(classPath.stream().map(Path::toString).collect(joining(File.pathSeparator)));
    command.addAll(main);
    return command;
  }

  /**
   * Returns the flags for a service's startup cache, followed by those in an environment variable.
   * The JVM writes the cache when it first exits, and again after the class path has changed.
   */
  public static List<String> flags(ServiceDirectory directory, String variable) {
    List<String> flags = new ArrayList<>();
    if (!"off".equals(System.getenv("MILENA_AOT")) && Files.isRegularFile(Installation.classes())) {
      flags.add("-XX:+AutoCreateSharedArchive");
      flags.add("-XX:SharedArchiveFile=" + startupCache(directory));
    }
    Stream.of(System.getenv().getOrDefault(variable, "").split("\\s+"))
        .filter(flag -> !flag.isEmpty())
        .forEach(flags::add);
    return flags;
  }

  /**
   * Returns the jars that a service shares with a node, in a stable order.
   *
   * @param artifacts a regular expression for the artifact IDs that only this service needs
   */
  public static List<Path> nodeLibraries(String artifacts) throws IOException {
    String pattern = "(%s|%s)-\\d.*\\.jar".formatted(COMMON_LIBRARIES, artifacts);
    try (Stream<Path> jars = Files.list(Installation.current().nodeLibraries())) {
      return jars.filter(jar -> jar.getFileName().toString().matches(pattern)).sorted().toList();
    }
  }

  /** Returns whether a service has written a startup cache since Milena was installed or built. */
  public static boolean hasStartupCache(ServiceDirectory directory) {
    return startupCache(directory).toFile().lastModified()
        > Installation.classes().toFile().lastModified();
  }

  static Path startupCache(ServiceDirectory directory) {
    return directory.path().resolve("classes.jsa");
  }
}
