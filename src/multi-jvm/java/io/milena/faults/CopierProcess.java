package io.milena.faults;

import io.milena.ClientAccess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A process that copies a topic exactly once, like {@link Copier}. Tests kill, pause and restart
 * it.
 */
final class CopierProcess extends ClientProcess {

  /**
   * The client library of the copier. Each implementation takes the same arguments as {@link
   * Copier}.
   */
  enum Client {
    JAVA,
    STREAMS,
    /** Kafka Streams with the streams group protocol (KIP-1071). */
    STREAMS_GROUP,
    LIBRDKAFKA;

    private static final Path SCRIPTS = Path.of("src/multi-jvm/clients");

    /** The system's Python, which has the clients installed from system packages. */
    private static final String PYTHON = "/usr/bin/python3";

    private static final Path STREAMS_LIBRARIES = Path.of("target/streams");

    /** Returns whether this client's dependencies are installed. */
    boolean isInstalled() throws IOException, InterruptedException {
      return switch (this) {
        case JAVA -> true;
        case STREAMS, STREAMS_GROUP -> Files.isDirectory(STREAMS_LIBRARIES);
        case LIBRDKAFKA ->
            new ProcessBuilder(PYTHON, "-c", "import confluent_kafka").start().waitFor() == 0;
      };
    }

    private List<String> command(Path directory) {
      return switch (this) {
        case JAVA -> java(directory, System.getProperty("java.class.path"), Copier.class.getName());
        case STREAMS, STREAMS_GROUP ->
            java(
                directory,
                STREAMS_LIBRARIES + "/*",
                SCRIPTS.resolve("StreamsCopier.java").toString());
        case LIBRDKAFKA -> List.of(PYTHON, SCRIPTS.resolve("copier.py").toString());
      };
    }
  }

  /**
   * Starts the process.
   *
   * @param output the file that receives its output
   */
  CopierProcess(
      Client client, ClientAccess access, String from, String to, String name, Path output)
      throws IOException {
    Path settings = access.write(output.resolveSibling(name + ".properties"));
    List<String> command = new ArrayList<>(client.command(output.getParent()));
    command.addAll(List.of(settings.toString(), from, to, name));
    if (client == Client.STREAMS_GROUP) {
      command.add("streams");
    }
    super(command, output);
  }
}
