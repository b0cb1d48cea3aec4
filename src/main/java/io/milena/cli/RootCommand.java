package io.milena.cli;

import picocli.CommandLine;

/** The {@code milena} command, for subcommands that run other commands. */
public interface RootCommand {

  /** Returns a new parser for all commands, including those of the features. */
  CommandLine newCommandLine();
}
