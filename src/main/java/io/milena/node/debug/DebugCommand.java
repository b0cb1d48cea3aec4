package io.milena.node.debug;

import picocli.CommandLine.Command;

/** Groups the commands that help to diagnose a node. */
@Command(
    name = "debug",
    mixinStandardHelpOptions = true,
    description = "Change log levels, or collect a debug bundle.",
    synopsisSubcommandLabel = "COMMAND",
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena debug log-level io.milena.replication debug"},
    subcommands = {BundleCommand.class, LogLevelCommand.class})
public final class DebugCommand {}
