package io.milena.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.common.notation.DurationText;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Signals the nodes of a data directory to stop and waits for them to exit. */
@Command(
    name = "stop",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Stop the node that runs on a data directory, and wait until it has stopped.",
      "For a directory created by 'start --nodes', stops all its nodes at the same time."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena stop",
      "  bin/milena stop --data /var/lib/milena --wait 2m",
      "",
      "Exit codes: 0 stopped, 3 no node was running there, 4 still stopping after --wait."
    })
public final class StopCommand implements Callable<Integer> {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration NOTE_INTERVAL = Duration.ofSeconds(2);

  /** How long to wait for a killed process to exit. */
  private static final Duration KILL_WAIT = Duration.ofSeconds(10);

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "The node's data directory. Default: MILENA_DATA, or 'data' in the Milena directory.")
  private @Nullable Path data;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      defaultValue = "60s",
      description = "How long to wait. Default: ${DEFAULT-VALUE}.")
  private Duration wait = Duration.ofMinutes(1);

  @Option(
      names = "--force",
      description =
          "Kill the node if it has not stopped after --wait. Acknowledged records are not lost, but"
              + " the next start takes longer.")
  private boolean isForced;

  @Mixin private Output output = new Output();

  /** A node to be stopped. */
  private record Stopping(DataDirectory directory, ProcessHandle node) {}

  @Override
  public Integer call() throws InterruptedException {
    DataDirectory given = new DataDirectory(data == null ? DataDirectory.defaultPath() : data);
    List<Stopping> running = new ArrayList<>();
    for (DataDirectory directory : given.nodes()) {
      directory.runningNode().ifPresent(node -> running.add(new Stopping(directory, node)));
    }
    if (running.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND, "no node is running on " + given.path() + ": nothing to stop");
    }
    for (Stopping each : running) {
      if (!each.node().destroy()) {
        throw new CliException(
            ExitCode.FAILURE,
            "no permission to stop process "
                + each.node().pid()
                + ": stop it as the user who started it");
      }
    }
    long deadline = System.nanoTime() + wait.toNanos();
    ArrayNode report = Output.array();
    for (Stopping each : running) {
      boolean isKilled = awaitEnd(each, deadline);
      each.directory().deleteStatusFiles();
      report
          .addObject()
          .put("data", each.directory().path().toString())
          .put("pid", each.node().pid())
          .put("killed", isKilled);
      if (!output.isJson()) {
        output.line((isKilled ? "killed" : "stopped") + " (pid " + each.node().pid() + ")");
      }
    }
    if (output.isJson()) {
      output.json(report.size() == 1 ? report.get(0) : report);
    }
    return ExitCode.OK;
  }

  /** Waits for a node to exit and returns whether it had to be killed. */
  private boolean awaitEnd(Stopping each, long deadline) throws InterruptedException {
    if (awaitExit(each, deadline)) {
      return false;
    }
    long pid = each.node().pid();
    if (!isForced) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "process %d is still stopping after %s: increase --wait, or kill it with --force (log: %s)"
              .formatted(pid, DurationText.format(wait.toMillis()), each.directory().log()));
    }
    boolean isKilled = each.node().destroyForcibly();
    if (!awaitExit(each, System.nanoTime() + KILL_WAIT.toNanos())) {
      throw new CliException(
          ExitCode.FAILURE, "process " + pid + " did not exit after being killed");
    }
    return isKilled;
  }

  private boolean awaitExit(Stopping each, long deadline) throws InterruptedException {
    long started = System.nanoTime();
    long noted = started;
    while (each.directory().isNodeHere(each.node())) {
      long now = System.nanoTime();
      if (now - deadline > 0) {
        return false;
      }
      if (now - noted > NOTE_INTERVAL.toNanos()) {
        noted = now;
        output.note(
            "stopping process %d (%d s) ..."
                .formatted(each.node().pid(), Duration.ofNanos(now - started).toSeconds()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return true;
  }
}
