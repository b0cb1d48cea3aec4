package io.milena.cli.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.cli.Installation;
import io.milena.cli.connect.local.MavenArtifacts;
import io.milena.sql.client.ServerDirectory;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** Builds the command line of the SQL server's JVM, and downloads its libraries on first use. */
final class ServerJava {

  /**
   * The libraries that the server shares with a node. Akka, Scala and kafka-clients are not among
   * them.
   */
  private static final Pattern SHARED =
      Pattern.compile(
          "(jackson-(core|databind|annotations|datatype-\\w+)|slf4j-api|logback-\\w+|jose4j|lz4-java|snappy-java|zstd-jni|bc\\w+-jdk18on|conscrypt-openjdk-uber"
              + "|avro|protobuf-java(-util)?|proto-google-common-protos|gson|wire-\\w+-jvm|okio-jvm|kotlin-stdlib"
              + "|json-schema-validator|itu|re2j)-\\d.*\\.jar");

  private ServerJava() {}

  /** Returns the Maven coordinates of the libraries that only the server needs. */
  static List<String> coordinates() throws IOException {
    try (InputStream list = requireNonNull(ServerJava.class.getResourceAsStream("libraries.txt"))) {
      return new String(list.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .toList();
    }
  }

  /** Returns the directory of the libraries, after downloading them if it does not exist. */
  static Path install(Consumer<String> progress) throws IOException, InterruptedException {
    List<String> coordinates = coordinates();
    Path parent = Installation.current().sqlLibraries();
    // Another release may need other libraries, and a server may still be running with these.
    Path directory = parent.resolve("flink-" + HexFormat.of().toHexDigits(coordinates.hashCode()));
    if (Files.isDirectory(directory)) {
      return directory;
    }
    progress.accept("downloading Apache Flink (190 MB, only once) to " + directory + " ...");
    Path work = Files.createTempDirectory(Files.createDirectories(parent), "download-");
    try {
      MavenArtifacts.download(
          coordinates.stream().map(each -> each + ":jar").toList(), work.resolve("jars"));
      Files.move(work.resolve("jars"), directory, StandardCopyOption.ATOMIC_MOVE);
    } catch (FileSystemException failure) {
      if (!Files.isDirectory(directory)) { // Otherwise a concurrent command has installed them.
        throw failure;
      }
    } finally {
      Utils.delete(work.toFile());
    }
    return directory;
  }

  static List<String> command(Path libraries, ServerDirectory directory) throws IOException {
    List<String> command = new ArrayList<>();
    // By default, glibc keeps freed memory in an arena for each of Flink's many threads.
    command.addAll(List.of("env", "MALLOC_ARENA_MAX=2", Installation.java().toString()));
    command.add("@" + Installation.current().config("sql-jvm.options"));
    command.add("-Djava.io.tmpdir=" + directory.temporary());
    if (!"off".equals(System.getenv("MILENA_AOT")) && Files.isRegularFile(Installation.classes())) {
      command.add("-XX:+AutoCreateSharedArchive");
      command.add("-XX:SharedArchiveFile=" + directory.path().resolve("classes.jsa"));
    }
    Stream.of(System.getenv().getOrDefault("MILENA_SQL_OPTS", "").split("\\s+"))
        .filter(flag -> !flag.isEmpty())
        .forEach(command::add);
    command.addAll(
        List.of(
            "-cp",
            classPath(libraries),
            "io.milena.sql.server.ServerMain",
            directory.path().toString()));
    return command;
  }

  /**
   * Milena's jar comes after kafka-clients, because it has a replacement for one of its classes.
   */
  private static String classPath(Path libraries) throws IOException {
    try (Stream<Path> flink = Files.list(libraries);
        Stream<Path> node = Files.list(Installation.current().nodeLibraries())) {
      return Stream.of(
              flink.sorted(),
              Stream.of(Installation.classes()),
              node.filter(jar -> SHARED.matcher(jar.getFileName().toString()).matches()).sorted())
          .flatMap(paths -> paths)
          .map(Path::toString)
          .collect(joining(File.pathSeparator));
    }
  }
}
