package io.milena.sql.cli;

import io.milena.cli.service.AbstractStopCommand;
import io.milena.cli.service.LocalService;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Stops the SQL server. */
@Command(
    name = "stop",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Stop the local SQL server. Its persistent queries resume at its next start.",
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena sql stop")
final class StopCommand extends AbstractStopCommand {

  @Mixin private LocalServer server = new LocalServer();

  @Override
  protected LocalService service() {
    return server.service();
  }
}
