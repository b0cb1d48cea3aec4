package io.milena.node.launch;

import io.milena.cli.CliException;
import io.milena.cli.DataDirectory;
import io.milena.cli.ExitCode;
import io.milena.cli.Progress;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Waits until nodes are ready, and reports what a slow node is waiting for. The timeout starts when
 * this object is created and applies to all nodes together.
 */
final class ReadinessWait {

  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(5);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

  /** After this time, the node's startup step is reported. */
  private static final Duration SLOW_START = Duration.ofSeconds(3);

  /** How long to wait for other nodes, which the caller may start next. */
  private static final Duration PEER_WAIT = Duration.ofSeconds(5);

  /** The shell reports signals and its own failures with this or a higher exit code. */
  private static final int FIRST_SHELL_EXIT_CODE = 126;

  private final Optional<Duration> explicitTimeout;
  private final long startNanos = System.nanoTime();
  private final Set<String> reportedWarnings = new HashSet<>();
  private String reportedStep = "";

  ReadinessWait(Optional<Duration> explicitTimeout) {
    this.explicitTimeout = explicitTimeout;
  }

  /**
   * Waits until a node is ready.
   *
   * @throws CliException if the node exits or the timeout expires
   */
  void await(BackgroundNode node) throws IOException, InterruptedException {
    var _ = poll(node, false);
  }

  /**
   * Waits like {@link #await}. Without an explicit timeout, it returns false if the node is waiting
   * for other nodes.
   */
  boolean awaitUnlessWaitingForPeers(BackgroundNode node) throws IOException, InterruptedException {
    return poll(node, explicitTimeout.isEmpty());
  }

  private boolean poll(BackgroundNode node, boolean mayReturnEarly)
      throws IOException, InterruptedException {
    DataDirectory data = node.data();
    ProcessHandle process = node.process().toHandle();
    Duration timeout = explicitTimeout.orElse(DEFAULT_TIMEOUT);
    while (node.banner().isEmpty()) {
      if (node.process().waitFor(POLL_INTERVAL)) {
        throw exited(node);
      }
      Duration elapsed = Progress.since(startNanos);
      if (elapsed.compareTo(timeout) >= 0) {
        String step = data.startupStep(process).map(text -> ": " + text).orElse("");
        throw new CliException(
            ExitCode.UNREACHABLE,
            "the node on %s is not ready after %d s and is still starting (pid %d)%s. See %s"
                .formatted(data.path(), timeout.toSeconds(), process.pid(), step, data.log()));
      }
      if (elapsed.compareTo(SLOW_START) >= 0) {
        data.startupStep(process).ifPresent(this::reportStep);
      }
      if (mayReturnEarly && elapsed.compareTo(PEER_WAIT) >= 0 && data.isWaitingForPeers(process)) {
        Progress.report(
            "the node on %1$s is running (pid %2$d) and will be ready when the other nodes have started: check it with 'bin/milena status --data %1$s'"
                .formatted(data.path(), process.pid()));
        reportWarnings(node);
        return false;
      }
      Progress.show("starting", elapsed);
    }
    Progress.clear();
    reportWarnings(node);
    return true;
  }

  private void reportWarnings(BackgroundNode node) throws IOException {
    for (String warning : node.settingsWarnings()) {
      if (reportedWarnings.add(warning)) {
        Progress.report(warning);
      }
    }
  }

  private void reportStep(String step) {
    if (!step.equals(reportedStep)) {
      Progress.report(step);
      reportedStep = step;
    }
  }

  private static CliException exited(BackgroundNode node) throws IOException {
    Progress.clear();
    if (node.data().runningNode().isEmpty()) {
      node.data().deleteStatusFiles();
    }
    node.logTail().forEach(System.err::println);
    int exitCode = node.process().exitValue();
    return new CliException(
        exitCode == 0 || exitCode >= FIRST_SHELL_EXIT_CODE ? ExitCode.FAILURE : exitCode,
        "the node on %s exited before it was ready: the end of its log is shown above, and the full output is in %s and %s"
            .formatted(node.data().path(), node.data().log(), node.data().jvmOutput()));
  }
}
