package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Installation;
import io.milena.cli.service.ServiceJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the command line of a JVM with Kafka Connect on its class path, which the CLI's JVM lacks.
 */
final class WorkerJava {

  private static final String OPTIONS_FILE = "connect-jvm.options";

  private WorkerJava() {}

  /**
   * Returns the command line for a main class in {@code io.milena.connect.worker} that takes a
   * directory.
   */
  static List<String> command(List<String> flags, String mainClass, Path directory)
      throws IOException {
    return ServiceJava.command(
        OPTIONS_FILE,
        flags,
        classPath(),
        List.of("io.milena.connect.worker." + mainClass, directory.toString()));
  }

  /** Returns the command line that downloads Maven artifacts into a directory. */
  static List<String> downloadCommand(Path directory, List<String> coordinates) throws IOException {
    List<Path> classPath = classPath();
    classPath.add(Installation.current().connectLibraries().resolve("resolver/*"));
    List<String> main =
        new ArrayList<>(
            List.of("io.milena.connect.install.PluginDownloader", directory.toString()));
    main.addAll(coordinates);
    return ServiceJava.command(OPTIONS_FILE, List.of(), classPath, main);
  }

  private static List<Path> classPath() throws IOException {
    Path connect = Installation.current().connectLibraries();
    if (!Files.isDirectory(connect)) {
      throw new CliException(
          ExitCode.FAILURE, connect + " does not exist: build it with 'mvn package -DskipTests'");
    }
    List<Path> all = new ArrayList<>(Installation.classesWith("connect"));
    all.add(connect.resolve("*"));
    // Plugins can see these libraries, so the list must stay minimal.
    all.addAll(
        ServiceJava.nodeLibraries(
            "kafka-clients|commons-io|" + ServiceJava.PRIVATE_CLIENT_LIBRARIES));
    // Kafka 4.4 moved classes that many connectors use, such as AppInfoParser and Sanitizer. The
    // previous release comes last on the class path, so it supplies only those classes.
    all.add(connect.resolve("former/*"));
    return all;
  }
}
