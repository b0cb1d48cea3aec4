package io.milena.testing.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.OutputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Starts child processes and creates directories that do not outlive this JVM, however it ends.
 *
 * <p>A shutdown hook does not run after SIGKILL, and a paused node cannot notice that its parent
 * has exited. One shell per JVM therefore reads the IDs of the running children from a pipe. The
 * system closes the pipe when this JVM ends, and the shell then kills the children and deletes the
 * directories. This class is thread-safe.
 */
public final class Watchdog {

  /** Each line replaces the list. The trap lets the shell survive Ctrl-C in the terminal. */
  private static final String SCRIPT =
      """
      trap '' HUP INT QUIT TERM
      while read -r line; do pids=$line; done
      [ -z "$pids" ] || kill -KILL $pids
      rm -rf "$1" || { sleep 1; rm -rf "$1"; }
      """;

  /**
   * A child runs its command only after it has been registered, and exits if this JVM ends first.
   */
  private static final List<String> GATE =
      List.of("/bin/sh", "-c", "read -r line && exec \"$@\"", "milena");

  /** These variables are meant for the application: they may open a debug port or a JMX port. */
  private static final List<String> HIDDEN_VARIABLES =
      List.of("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS", "JMX_PORT", "MILENA_TOKEN");

  /** Takes the shell out of the process group, which CI systems kill. macOS lacks this program. */
  private static final Path SETSID = Path.of("/usr/bin/setsid");

  private static Watchdog instance;

  private final Path root;
  private final Process shell;
  private final Set<Process> children = new HashSet<>();

  private Watchdog() throws IOException {
    if (!Files.isExecutable(Path.of("/bin/sh"))) {
      throw new IOException(
          "Milena's nodes need /bin/sh: run the tests on Linux or macOS, or in WSL on Windows");
    }
    root = Files.createTempDirectory("milena-testing-").toRealPath();
    List<String> command = new ArrayList<>();
    if (Files.isExecutable(SETSID)) {
      command.add(SETSID.toString());
    }
    command.addAll(List.of("/bin/sh", "-c", SCRIPT, "milena-watchdog", root.toString()));
    shell =
        new ProcessBuilder(command)
            .redirectOutput(Redirect.DISCARD)
            .redirectError(Redirect.DISCARD)
            .start();
  }

  private static synchronized Watchdog instance() throws IOException {
    if (instance == null) {
      instance = new Watchdog();
    }
    return instance;
  }

  /** Creates a temporary directory that is deleted when this JVM ends, at the latest. */
  public static Path createDirectory(String prefix) throws IOException {
    return Files.createTempDirectory(instance().root, prefix);
  }

  /** Starts a process that appends its output to a file, and is killed when this JVM ends. */
  public static Process start(List<String> command, Path output) throws IOException {
    Watchdog watchdog = instance();
    List<String> gated = new ArrayList<>(GATE);
    gated.addAll(command);
    ProcessBuilder builder =
        new ProcessBuilder(gated)
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(output.toFile()));
    HIDDEN_VARIABLES.forEach(builder.environment()::remove);
    Process child = builder.start();
    try (OutputStream gate = child.getOutputStream()) {
      watchdog.add(child);
      gate.write('\n');
    }
    child.onExit().thenRun(() -> watchdog.remove(child));
    return child;
  }

  private synchronized void add(Process child) throws IOException {
    children.add(child);
    try {
      sendIds();
    } catch (IOException failure) {
      throw new IOException(
          "the process milena-watchdog (pid %d), which cleans up after this JVM, has been killed: restart the tests"
              .formatted(shell.pid()),
          failure);
    }
  }

  /** The shell must forget a process that has exited, because the system reuses its ID. */
  private synchronized void remove(Process child) {
    children.remove(child);
    try {
      sendIds();
    } catch (IOException shellHasExited) {
      // It can no longer kill anything, and the next start reports the problem.
    }
  }

  private void sendIds() throws IOException {
    String ids = children.stream().map(child -> Long.toString(child.pid())).collect(joining(" "));
    shell.getOutputStream().write((ids + "\n").getBytes(US_ASCII));
    shell.getOutputStream().flush();
  }
}
