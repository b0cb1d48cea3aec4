package io.milena.connect;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.milena.NodeProcesses;
import io.milena.connect.pipeline.WorkerDirectory;
import io.milena.node.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.awaitility.core.ConditionTimeoutException;

/** Runs the repository's scripts against the build output, as a user would. */
public record Scripts(Map<String, String> environment) {

  /** Returns scripts that have further variables. */
  Scripts with(Map<String, String> variables) {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(variables);
    return new Scripts(all);
  }

  /** Runs a command of space-separated words, asserts its exit code and returns its output. */
  public String run(int exitCode, String words, String... more)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(words.split(" ")).redirectErrorStream(true);
    builder.command().addAll(List.of(more));
    builder
        .environment()
        .putAll(
            Map.of(
                "JAVA_HOME",
                System.getProperty("java.home"),
                "MILENA_BUILD",
                "off",
                "MILENA_AOT",
                "off",
                "SEARCH_OPTS",
                "-XX:TieredStopAtLevel=1",
                "MILENA_OPTS",
                String.join(" ", NodeProcesses.thisBuild().flags())));
    builder.environment().putAll(environment);
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s: %s", words, output).isEqualTo(exitCode);
    return output;
  }

  /**
   * Waits for a condition. Polls infrequently, because each check takes CPU from the awaited
   * processes.
   */
  static void await(Callable<Boolean> condition, Supplier<String> what) throws Exception {
    try {
      Await.await("a Connect condition")
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(250))
          .until(condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("Timed out waiting for: " + what.get(), e);
    }
  }

  /** Kills the worker of a directory, if one was started there. */
  public static void killWorker(Path directory) throws IOException {
    Path pid = new WorkerDirectory(directory).pid();
    if (Files.exists(pid)) {
      ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))
          .ifPresent(ProcessHandle::destroyForcibly);
      Files.delete(pid);
    }
  }
}
