package io.milena.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Runs an external client command and captures its output. The test is skipped if the client is not
 * installed.
 */
public final class ForeignClient {

  /** The directory of the client scripts. Tests run in the project directory. */
  static final Path SCRIPTS = Path.of("src/multi-jvm/clients").toAbsolutePath();

  /** The directory of the installed clients, which only {@code mvn verify -Pclients} sets. */
  private static final String INSTALLED = System.getProperty("milena.clients", "");

  public static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private ForeignClient() {}

  /** Skips the test if the command does not exist or exits with a nonzero status. */
  public static void assumeInstalled(String whatToInstall, String... command) throws Exception {
    boolean installed;
    try {
      installed = start(List.of(command), Map.of(), "").waitFor() == 0;
    } catch (IOException missing) {
      installed = false;
    }
    assumeTrue(installed, "not installed, so not tried: " + whatToInstall);
  }

  /** Skips the test unless it runs in {@code mvn verify -Pclients}. */
  static void assumeClientsProfile() {
    assumeFalse(INSTALLED.isEmpty(), "runs only in mvn verify -Pclients");
  }

  /**
   * Returns the path that {@code clients/install} created for a name. Skips the test if the path is
   * missing, or outside {@code mvn verify -Pclients}.
   */
  static Path installed(String name) {
    assumeClientsProfile();
    Path path = Path.of(INSTALLED, name);
    assumeTrue(Files.exists(path), "clients/install did not create " + name);
    return path;
  }

  /** Runs the command, asserts that it exits with status 0 and returns its output. */
  static String run(Map<String, String> environment, String input, String... command)
      throws Exception {
    return run(TIMEOUT, environment, input, command);
  }

  public static String run(
      Duration timeout, Map<String, String> environment, String input, String... command)
      throws Exception {
    Path output = Files.createTempFile("milena-client", ".txt");
    try {
      ProcessBuilder builder = builder(List.of(command), environment);
      Process process = builder.redirectOutput(output.toFile()).start();
      write(process, input);
      boolean ended = process.waitFor(timeout);
      if (!ended) {
        process.destroyForcibly().waitFor();
      }
      String text = Files.readString(output);
      assertThat(ended).as("%s ends in time:%n%s", List.of(command), text).isTrue();
      assertThat(process.exitValue()).as("%s:%n%s", List.of(command), text).isZero();
      return text;
    } finally {
      Files.delete(output);
    }
  }

  public static String run(String... command) throws Exception {
    return run(Map.of(), "", command);
  }

  /** Returns the command that runs a short-lived JVM with the jars of an installed directory. */
  static String[] java(String jars, String... arguments) {
    List<String> command =
        new ArrayList<>(
            List.of(
                JAVA,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                installed(jars) + "/*"));
    command.addAll(List.of(arguments));
    return command.toArray(String[]::new);
  }

  /**
   * Runs one of Kafka's tools as its shell script does, and returns its output.
   *
   * @param name the main class, relative to {@code org.apache.kafka}
   * @param arguments the arguments except {@code --bootstrap-server}, separated by spaces
   */
  static String runKafkaTool(String name, String bootstrap, String arguments) throws Exception {
    String line =
        "org.apache.kafka.%s --bootstrap-server %s %s".formatted(name, bootstrap, arguments);
    return run(java("kafka", line.split(" ")));
  }

  private static Process start(List<String> command, Map<String, String> environment, String input)
      throws IOException {
    Process process =
        builder(command, environment).redirectOutput(ProcessBuilder.Redirect.DISCARD).start();
    write(process, input);
    return process;
  }

  private static ProcessBuilder builder(List<String> command, Map<String, String> environment) {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    return builder;
  }

  private static void write(Process process, String input) throws IOException {
    try (var writer = process.outputWriter()) {
      writer.write(input);
    }
  }
}
