package io.milena.cli.connect.local;

import io.milena.cli.BulkOperation;
import io.milena.cli.DurationConverter;
import io.milena.cli.Output;
import java.io.IOException;
import java.time.Duration;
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
    boolean isKilled = worker.process().stop(wait);
    BulkOperation several = new BulkOperation(output, "worker");
    several.done(worker.directory().path().toString(), isKilled ? "killed" : "stopped");
    return several.finish();
  }
}
