package io.milena.connect.cli.local;

import io.milena.cli.service.AbstractStopCommand;
import io.milena.cli.service.LocalService;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Stops a worker. */
@Command(
    name = "stop",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Stop a local worker. Its pipelines resume at its next start, or on another worker.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect stop")
public final class StopCommand extends AbstractStopCommand {

  @Mixin private LocalWorker worker = new LocalWorker();

  @Override
  protected LocalService service() {
    return worker.service();
  }
}
