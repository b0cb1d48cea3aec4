package io.milena.connect.cli;

import io.milena.connect.cli.local.ExampleCommand;
import io.milena.connect.cli.local.GrantCommand;
import io.milena.connect.cli.local.InstallCommand;
import io.milena.connect.cli.local.ListCommand;
import io.milena.connect.cli.local.LogsCommand;
import io.milena.connect.cli.local.StartCommand;
import io.milena.connect.cli.local.StopCommand;
import picocli.CommandLine.Command;

/** The parent of the {@code connect} subcommands. */
@Command(
    name = "connect",
    mixinStandardHelpOptions = true,
    description = "Import and export data with Kafka Connect pipelines.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {
      ListCommand.class,
      InstallCommand.class,
      ExampleCommand.class,
      GrantCommand.class,
      StartCommand.class,
      StopCommand.class,
      ApplyCommand.class,
      StatusCommand.class,
      LogsCommand.class,
      ErrorsCommand.class,
      VerifyCommand.class,
      ActionCommand.Restart.class,
      ActionCommand.Pause.class,
      ActionCommand.Resume.class,
      ActionCommand.Reset.class,
      ActionCommand.Remove.class
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect install debezium-postgres",
      "  bin/milena connect example debezium-postgres > shop.properties   # edit it",
      "  bin/milena connect start --daemon",
      "  bin/milena connect apply shop.properties --dry-run",
      "  bin/milena connect apply shop.properties",
      "  bin/milena connect status"
    })
public final class ConnectCommand {}
