package io.milena.cli.service;

import io.milena.cli.BulkOperation;
import io.milena.cli.DurationConverter;
import io.milena.cli.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options and the behavior of a command that stops a {@link LocalService}. */
public abstract class AbstractStopCommand implements Callable<Integer> {

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      defaultValue = "60s",
      description = "Kill the process after this long; no data is lost. Default: ${DEFAULT-VALUE}.")
  private Duration wait = Duration.ofMinutes(1);

  @Mixin private Output output = new Output();

  /** Returns the service that the subclass's options select. */
  protected abstract LocalService service();

  @Override
  public final Integer call() throws IOException, InterruptedException {
    LocalService service = service();
    boolean isKilled = service.stop(wait);
    BulkOperation result = new BulkOperation(output, service.directory().kind());
    result.done(service.directory().path().toString(), isKilled ? "killed" : "stopped");
    return result.finish();
  }
}
