package io.milena.cli.sql;

import io.milena.cli.BulkOperation;
import io.milena.cli.DurationConverter;
import io.milena.cli.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Stops the SQL server. */
@Command(
    name = "stop",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Stop the local SQL server. Its persistent queries resume at its next start.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena sql stop")
final class StopCommand implements Callable<Integer> {

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      defaultValue = "60s",
      description = "Kill the server after this long; no data is lost. Default: ${DEFAULT-VALUE}.")
  private Duration wait = Duration.ofMinutes(1);

  @Mixin private LocalServer server = new LocalServer();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, InterruptedException {
    boolean isKilled = server.process().stop(wait);
    BulkOperation result = new BulkOperation(output, "server");
    result.done(server.directory().path().toString(), isKilled ? "killed" : "stopped");
    return result.finish();
  }
}
