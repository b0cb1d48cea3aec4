package io.milena.cli;

import java.io.Console;
import picocli.CommandLine.Option;

/** The options of a command that shows a preview before it gives up data. */
public final class Confirmation {

  @Option(names = "--dry-run", description = "Show the preview, and change nothing.")
  private boolean isDryRun;

  @Option(
      names = "--yes",
      description = "Accept the loss without a prompt. Required without a terminal.")
  private boolean isAccepted;

  public boolean isDryRun() {
    return isDryRun;
  }

  /**
   * Prompts on the terminal, unless {@code --yes} was specified.
   *
   * @throws CliException if the user declines, or there is no terminal
   */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null again without a terminal.
  public void require(String question) {
    if (isAccepted) {
      return;
    }
    Console console = System.console();
    if (console == null || !console.isTerminal()) {
      throw CliException.usage("nothing was changed: add --yes to accept the loss");
    }
    String reply = console.readLine("%s [y/N] ", question);
    if (reply == null || !reply.strip().matches("(?i)y|yes")) {
      throw new CliException(ExitCode.FAILURE, "cancelled; nothing was changed");
    }
  }
}
