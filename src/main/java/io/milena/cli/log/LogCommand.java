package io.milena.cli.log;

import picocli.CommandLine.Command;

/** The parent of the {@code log} subcommands. */
@Command(
    name = "log",
    mixinStandardHelpOptions = true,
    description = "Check and repair the log files of a stopped node.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {CheckCommand.class, RepairCommand.class},
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena log check",
      "  bin/milena log check orders-0 --data /var/lib/milena",
      "  bin/milena log repair orders-0 --truncate"
    })
public final class LogCommand {}
