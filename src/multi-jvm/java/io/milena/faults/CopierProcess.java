package io.milena.faults;

import io.milena.ClientAccess;
import io.milena.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A process that copies a topic exactly once, like {@link Copier}. Tests kill, pause and restart
 * it.
 */
final class CopierProcess implements AutoCloseable {

  /**
   * The client library of the copier. Each implementation takes the same arguments as {@link
   * Copier}.
   */
  enum Client {
    JAVA,
    STREAMS,
    LIBRDKAFKA;

    private static final Path SCRIPTS = Path.of("src/multi-jvm/clients");

    /** The system's Python, which has the clients installed from system packages. */
    private static final String PYTHON = "/usr/bin/python3";

    private static final Path STREAMS_LIBRARIES = Path.of("target/streams");

    /** Returns whether this client's dependencies are installed. */
    boolean isInstalled() throws IOException, InterruptedException {
      return switch (this) {
        case JAVA -> true;
        case STREAMS -> Files.isDirectory(STREAMS_LIBRARIES);
        case LIBRDKAFKA ->
            new ProcessBuilder(PYTHON, "-c", "import confluent_kafka").start().waitFor() == 0;
      };
    }

    private List<String> command(Path directory) {
      return switch (this) {
        case JAVA -> java(directory, System.getProperty("java.class.path"), Copier.class.getName());
        case STREAMS ->
            java(
                directory,
                STREAMS_LIBRARIES + "/*",
                SCRIPTS.resolve("StreamsCopier.java").toString());
        case LIBRDKAFKA -> List.of(PYTHON, SCRIPTS.resolve("copier.py").toString());
      };
    }

    private static List<String> java(Path directory, String classPath, String main) {
      return List.of(
          Path.of(System.getProperty("java.home"), "bin", "java").toString(),
          "-Xmx128m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-Djava.io.tmpdir=" + directory.toAbsolutePath(),
          "-cp",
          classPath,
          main);
    }
  }

  private final List<String> command;
  private final Path output;
  private Process process;

  /**
   * Starts the process.
   *
   * @param output the file that receives its output
   */
  CopierProcess(
      Client client, ClientAccess access, String from, String to, String name, Path output)
      throws IOException {
    this.output = output;
    command = new ArrayList<>(client.command(output.getParent()));
    Path settings = access.write(output.resolveSibling(name + ".properties"));
    command.addAll(List.of(settings.toString(), from, to, name));
    Files.deleteIfExists(output); // Left from an earlier run.
    process = launch();
  }

  private Process launch() throws IOException {
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
        .start();
  }

  /** Kills the process with SIGKILL and starts a new one. */
  void killAndStart() throws Exception {
    close();
    process = launch();
  }

  /** Suspends the process with SIGSTOP for the given time, then resumes it. */
  void pause(Duration howLong) throws Exception {
    NodeProcess.signal(process, "STOP");
    try {
      TimeUnit.NANOSECONDS.sleep(howLong.toNanos());
    } finally {
      NodeProcess.signal(process, "CONT");
    }
  }

  @Override
  public void close() throws InterruptedException {
    process.destroyForcibly().waitFor();
  }
}
