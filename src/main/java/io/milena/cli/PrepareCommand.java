package io.milena.cli;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Declares the options of {@code prepare} for help and tab completion. bin/milena implements the
 * command.
 */
@Command(
    name = "prepare",
    mixinStandardHelpOptions = true,
    description = {
      "Create the optional caches that make nodes and commands start faster.",
      "This runs temporary nodes on loopback for a few minutes and writes the caches to target/aot."
          + " Run it again after you rebuild or upgrade Milena, or change the JDK, MILENA_OPTS or"
          + " the JVM options in config/. Until then, Milena runs without the caches."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena prepare", "  bin/milena prepare --secure"})
@SuppressWarnings("UnusedVariable") // the field only declares the option
final class PrepareCommand implements Callable<Integer> {

  @Option(
      names = "--secure",
      description = "Create the caches for secured nodes instead of those for unsecured nodes.")
  private boolean isSecure;

  @Override
  public Integer call() {
    throw CliException.usage("create the caches with the launcher script: bin/milena prepare");
  }
}
