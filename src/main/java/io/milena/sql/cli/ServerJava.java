package io.milena.sql.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.cli.service.ServiceJava;
import io.milena.connect.cli.local.MavenArtifacts;
import io.milena.sql.client.ServerDirectory;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;

/** Builds the command line of the SQL server's JVM, and downloads its libraries on first use. */
final class ServerJava {

  /** The AWS SDK, for checkpoints in a bucket. */
  private static final String BUCKET_LIBRARIES =
      "annotations|arns|auth|aws-[a-z-]+|checksums(-spi)?|crt-core|endpoints-spi|eventstream"
          + "|http-(auth|client)[a-z-]*|identity-spi|json-utils|metrics-spi|profiles|protocol-core"
          + "|reactive-streams|regions|retries(-spi)?|s3|sdk-core|sts|third-party-jackson-core"
          + "|url-connection-client|utils(-lite)?";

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
    try (FileChannel lock =
        FileChannel.open(Files.createDirectories(parent).resolve("download.lock"), CREATE, WRITE)) {
      if (lock.tryLock() == null) {
        progress.accept("waiting for another command to download Apache Flink ...");
        var _ = lock.lock();
      }
      if (!Files.isDirectory(directory)) {
        download(coordinates, directory, progress);
      }
      return directory;
    } catch (FileSystemException unwritable) {
      throw new CliException(
          ExitCode.FAILURE,
          "cannot install Apache Flink (%s): set MILENA_SQL_LIBRARIES to a writable directory"
              .formatted(unwritable.getMessage()),
          unwritable);
    }
  }

  /** The directory appears only when it is complete. */
  private static void download(List<String> coordinates, Path directory, Consumer<String> progress)
      throws IOException, InterruptedException {
    progress.accept("downloading Apache Flink (190 MB, only once) to " + directory + " ...");
    Path downloads = directory.resolveSibling("downloads");
    Utils.delete(downloads.toFile()); // An interrupted download leaves its files behind.
    // The name is unique, because the downloader of a killed command may still be writing.
    Path jars = Files.createTempDirectory(Files.createDirectory(downloads), "").resolve("jars");
    try {
      MavenArtifacts.download(
          coordinates.stream().map(each -> each + ":jar").toList(),
          jars,
          "Apache Flink",
          "If this machine is offline, copy %s from another installation".formatted(directory),
          progress);
      Files.move(jars, directory, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Utils.delete(downloads.toFile());
    }
  }

  /**
   * Returns the command line of a server that uses the libraries in a directory.
   *
   * @param isAwaited whether a statement is waiting. The server then accepts it before Flink has
   *     started, unless it has yet to load Flink's classes for its startup cache.
   */
  static List<String> command(Path libraries, ServerDirectory directory, boolean isAwaited)
      throws IOException {
    List<String> flags = new ArrayList<>(List.of("-Djava.io.tmpdir=" + directory.temporary()));
    flags.add("-Dmilena.sql.job.jars=" + jobJars(libraries));
    if (isAwaited && ServiceJava.hasStartupCache(directory)) {
      flags.add("-D" + ServerDirectory.EARLY_START + "=true");
    }
    flags.addAll(ServiceJava.flags(directory, "MILENA_SQL_OPTS"));
    // By default, glibc keeps freed memory in an arena for each of Flink's many threads.
    List<String> command = new ArrayList<>(List.of("env", "MALLOC_ARENA_MAX=2"));
    command.addAll(
        ServiceJava.command(
            "sql-jvm.options",
            flags,
            classPath(libraries),
            List.of("io.milena.sql.server.ServerMain", directory.path().toString())));
    return command;
  }

  private static List<Path> classPath(Path libraries) throws IOException {
    List<Path> classPath = classPath(libraries, _ -> true);
    classPath.addAll(ServiceJava.nodeLibraries(BUCKET_LIBRARIES));
    return classPath.stream().distinct().toList();
  }

  /**
   * Returns the jars that a job needs in addition to those of a Flink distribution. It signs no
   * certificate.
   */
  private static String jobJars(Path libraries) throws IOException {
    return classPath(libraries, name -> name.contains("kafka")).stream()
        .filter(jar -> !String.valueOf(jar.getFileName()).matches("(slf4j|logback|bc[a-z]+)-.*"))
        .map(Path::toString)
        .collect(joining(File.pathSeparator));
  }

  private static List<Path> classPath(Path libraries, Predicate<String> isNeeded)
      throws IOException {
    List<Path> classPath = new ArrayList<>();
    try (Stream<Path> flink = Files.list(libraries)) {
      flink
          .filter(jar -> isNeeded.test(String.valueOf(jar.getFileName())))
          .sorted()
          .forEach(classPath::add);
    }
    classPath.addAll(Installation.classesWith("sql"));
    classPath.addAll(ServiceJava.nodeLibraries(ServiceJava.PRIVATE_CLIENT_LIBRARIES));
    return classPath;
  }
}
