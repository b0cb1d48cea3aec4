package io.milena.cli.quotas;

import picocli.CommandLine.Command;

/** The parent of the {@code quotas} subcommands. */
@Command(
    name = "quotas",
    mixinStandardHelpOptions = true,
    description = {
      "Manage per-node client quotas. Clients that exceed them are throttled.",
      "The most specific quota applies: user before client ID, both before either one, and a named"
          + " entity before the default."
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {ListCommand.class, SetCommand.class, RemoveCommand.class, UsageCommand.class},
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena quotas set --user ana producer_byte_rate=1048576",
      "  bin/milena quotas set --default-ip connection_creation_rate=20",
      "  bin/milena quotas usage"
    })
public final class QuotasCommand {}
