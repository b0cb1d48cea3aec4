package io.milena.cli.service;

import io.milena.cli.BulkOperation;
import io.milena.cli.DurationConverter;
import io.milena.cli.Output;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
    Path cache = ServiceJava.startupCache(service.directory());
    boolean hadCache = Files.exists(cache);
    boolean isKilled = service.stop(wait);
    if (!hadCache && Files.exists(cache)) {
      output.note(
          "wrote the startup cache %s (%d MB), which speeds up later starts; MILENA_AOT=off disables it"
              .formatted(cache, Files.size(cache) / 1_000_000));
    }
    BulkOperation result = new BulkOperation(output, service.directory().kind());
    result.done(service.directory().path().toString(), isKilled ? "killed" : "stopped");
    return result.finish();
  }
}
