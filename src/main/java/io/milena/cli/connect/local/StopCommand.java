package io.milena.cli.connect.local;

import io.milena.cli.BulkOperation;
import io.milena.cli.CliException;
import io.milena.cli.DurationConverter;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Stops a worker. */
@Command(
    name = "stop",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Stop a local worker. Its pipelines resume at its next start, or on another worker.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect stop")
public final class StopCommand implements Callable<Integer> {

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      defaultValue = "60s",
      description = "Kill the worker after this long; no data is lost. Default: ${DEFAULT-VALUE}.")
  private Duration wait = Duration.ofMinutes(1);

  @Mixin private LocalWorker worker = new LocalWorker();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    long pid =
        worker
            .running()
            .orElseThrow(() ->
                new CliException(
                    ExitCode.NOT_FOUND,
                    "no worker is running on %s: nothing to stop"
                        .formatted(worker.directory().path())));
    ProcessHandle process =
        ProcessHandle.of(pid)
            .filter(ProcessHandle::destroy)
            .orElseThrow(() ->
                new CliException(
                    ExitCode.FAILURE,
                    "cannot stop process %d: stop it as the user who started it".formatted(pid)));
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    boolean isKilled = false;
    while (worker.running().equals(OptionalLong.of(pid))) {
      if (!isKilled && System.nanoTime() - deadlineNanos > 0) {
        isKilled = process.destroyForcibly();
      }
      Thread.sleep(LocalWorker.POLL_PAUSE);
    }
    BulkOperation several = new BulkOperation(output, "worker");
    several.done(worker.directory().path().toString(), isKilled ? "killed" : "stopped");
    return several.finish();
  }
}
