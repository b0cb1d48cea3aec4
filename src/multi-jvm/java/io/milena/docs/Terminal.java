package io.milena.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.node.Await;
import io.milena.testing.process.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs shell commands in a temporary copy of the project that shares the build output. The default
 * ports 9092 to 9095 and 8080 are replaced with free ones, in the copy's configuration and in the
 * commands.
 */
final class Terminal {
  private static final int DEFAULT_KAFKA_PORT = 9092;
  private static final int KAFKA_PORTS = 4;
  private static final Pattern KAFKA_PORT = Pattern.compile("(?<=:)909[2-5]\\b");

  private final Path home;
  private final int firstKafkaPort = FreePorts.consecutive(KAFKA_PORTS);
  private final int httpPort = FreePorts.next();
  private final List<Process> processes = new ArrayList<>();

  /** A command that was started, and the file that receives its standard output and error. */
  record Job(Process process, Path outputFile) {
    String output() throws IOException {
      return Files.readString(outputFile);
    }

    /** Ends the command with a signal that it can handle, as Ctrl-C does. */
    void stop() throws InterruptedException {
      process.destroy();
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).as("the command exits").isTrue();
    }
  }

  Terminal(Path home) throws IOException {
    this.home = home;
    copy("bin");
    copy("config");
    Files.createSymbolicLink(home.resolve("target"), Path.of("target").toAbsolutePath());
    Files.writeString(
        home.resolve("config/milena.conf"),
        withFreePorts("listeners = \"PLAINTEXT://127.0.0.1:9092\"\n")
            + "milena.http-port.first-port = "
            + httpPort,
        StandardOpenOption.APPEND);
  }

  /** Replaces the default ports in the text. */
  String withFreePorts(String text) {
    return KAFKA_PORT
        .matcher(text)
        .replaceAll(port ->
            Integer.toString(firstKafkaPort + Integer.parseInt(port.group()) - DEFAULT_KAFKA_PORT))
        .replace(":8080", ":" + httpPort);
  }

  /** Runs the command, asserts that it succeeds, and returns its standard output and error. */
  String run(String command) throws Exception {
    Job job = launch(command);
    assertThat(job.process().waitFor(2, TimeUnit.MINUTES)).as("%s exits", command).isTrue();
    assertThat(job.process().exitValue()).as("%s%n%s", command, job.output()).isZero();
    return job.output();
  }

  /** Starts a command that runs until it is stopped, and waits until it prints the text. */
  Job start(String command, String expectedOutput) throws Exception {
    Job job = launch("exec " + command);
    Await.await("the output of " + command)
        .until(() -> !job.process().isAlive() || job.output().contains(expectedOutput));
    assertThat(job.output()).as(command).contains(expectedOutput);
    return job;
  }

  /** Kills the commands that still run, and the nodes that they have started in the background. */
  void killAll() throws IOException {
    List<ProcessHandle> running = new ArrayList<>();
    processes.forEach(process -> running.add(process.toHandle()));
    String homeProperty = "-Dmilena.home=" + home.toRealPath() + " ";
    ProcessHandle.allProcesses()
        .filter(process -> process.info().commandLine().orElse("").contains(homeProperty))
        .forEach(running::add);
    running.forEach(ProcessHandle::destroyForcibly);
    Await.until(() -> running.stream().noneMatch(Terminal::isRunning), "the end of all commands");
    Files.delete(home.resolve("target")); // JUnit warns if it has to delete a symbolic link.
  }

  /** Returns whether the process runs. An exited process may stay listed, without a command. */
  static boolean isRunning(ProcessHandle process) {
    return process.isAlive() && process.info().command().isPresent();
  }

  private Job launch(String command) throws IOException {
    Path output = Files.createTempFile(home, "output", ".txt");
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-o", "pipefail", "-c", withFreePorts(command))
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("MILENA_"));
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put("MILENA_BOOTSTRAP", "127.0.0.1:" + firstKafkaPort);
    environment.put("MILENA_BUILD", "off");
    environment.put("MILENA_AOT", "off");
    environment.put("MILENA_HEAP", "512m"); // The nodes share this machine.
    environment.put("MILENA_OPTS", "-XX:TieredStopAtLevel=1"); // Starts use less CPU time.
    Process process = builder.start();
    processes.add(process);
    process.getOutputStream().close();
    return new Job(process, output);
  }

  private void copy(String directory) throws IOException {
    try (Stream<Path> files = Files.walk(Path.of(directory))) {
      for (Path file : files.toList()) {
        Files.copy(file, home.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }
}
