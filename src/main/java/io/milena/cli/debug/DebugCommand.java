package io.milena.cli.debug;

import picocli.CommandLine.Command;

/** Groups the commands that help to diagnose a node. */
@Command(
    name = "debug",
    mixinStandardHelpOptions = true,
    description = "Change log levels, or collect a debug bundle.",
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {LogLevelCommand.class})
public final class DebugCommand {}
