package io.milena.cli.perf;

import picocli.CommandLine.Command;

/** The parent of the {@code perf} subcommands. */
@Command(
    name = "perf",
    mixinStandardHelpOptions = true,
    description = "Measure a cluster's write throughput and latency.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = ProduceCommand.class,
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena perf produce bench --records 1000000 --size 1024",
      "",
      "The client also uses this machine's resources, so compare only similar setups."
    })
public final class PerfCommand {}
