package io.milena;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A JVM that runs clients in another network than the test's. It receives one request per line, and
 * responds with one line, or exits if a check fails.
 */
public final class LoadProcess implements AutoCloseable {

  /** Handles the requests within the process. */
  public interface Handler {
    /** Returns the response to a request, which consists of space-separated words. */
    String handle(String[] request) throws Exception;
  }

  private final Path log;
  private final Process process;

  /**
   * Starts a main class that calls {@link #serve}.
   *
   * @param entry the command prefix that enters the network
   * @param log the file that receives the output of the process
   */
  public LoadProcess(List<String> entry, Class<?> main, Path log) throws IOException {
    this.log = log;
    Files.createDirectories(log.getParent());
    ProcessBuilder builder = new ProcessBuilder(entry.toArray(String[]::new));
    builder
        .command()
        .addAll(
            List.of(
                System.getProperty("java.home") + "/bin/java",
                "@config/cli-jvm.options",
                "-Xmx512m",
                "-XX:TieredStopAtLevel=4", // Without it, TLS reads at most 20 MB/s.
                "-cp",
                System.getProperty("java.class.path"),
                main.getName()));
    process = builder.redirectError(log.toFile()).start();
  }

  /** Handles the requests of the test, and ends this JVM when the test does or a check fails. */
  public static void serve(Handler handler) throws Exception {
    PrintStream responses = System.out;
    System.setOut(System.err);
    Thread.setDefaultUncaughtExceptionHandler((_, failure) -> {
      failure.printStackTrace();
      System.exit(1);
    });
    for (String line = IO.readln(); line != null; line = IO.readln()) {
      responses.println(handler.handle(line.split(" ")));
    }
    System.exit(0);
  }

  /** Sends a request, whose words must contain no spaces, and returns the response. */
  public String request(Object... words) throws IOException {
    assertThat(process.isAlive()).as(this::output).isTrue();
    for (Object word : words) {
      process.outputWriter().append(word + " ");
    }
    process.outputWriter().append('\n').flush();
    String response = process.inputReader().readLine();
    assertThat(response).as(this::output).isNotNull();
    return response;
  }

  private String output() {
    try {
      List<String> lines = Files.readAllLines(log);
      return "the end of %s:%n%s"
          .formatted(
              log, String.join("\n", lines.subList(Math.max(0, lines.size() - 50), lines.size())));
    } catch (IOException failure) {
      return failure.toString();
    }
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroyForcibly);
    process.onExit().join();
  }
}
