package io.milena.faults;

import io.milena.testing.process.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A client in its own process, which tests kill, pause and restart. */
class ClientProcess implements AutoCloseable {

  private final List<String> command;
  private final Path output;
  private Process process;

  /**
   * Starts the process.
   *
   * @param output the file that receives its output
   */
  ClientProcess(List<String> command, Path output) throws IOException {
    this.command = command;
    this.output = output;
    Files.deleteIfExists(output); // Left from an earlier run.
    process = launch();
  }

  /** Returns the command that starts a small JVM. */
  static List<String> java(Path directory, String classPath, String main) {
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

  /** Suspends the process with SIGSTOP while an action runs. */
  void pauseDuring(Runnable action) throws Exception {
    NodeProcess.signal(process, "STOP");
    try {
      action.run();
    } finally {
      NodeProcess.signal(process, "CONT");
    }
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
