package io.milena.node.cli;

import io.milena.cli.ExitCode;
import io.milena.node.launch.CachePreparation;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Trains the startup caches. */
@Command(
    name = "prepare",
    mixinStandardHelpOptions = true,
    description = {
      "Create the optional caches that make nodes and commands start faster.",
      "This runs temporary nodes on loopback for a few minutes and writes the caches to lib/aot"
          + " (target/aot in a checkout)."
          + " Run it again after you rebuild or upgrade Milena, or change the JDK, MILENA_OPTS or"
          + " the JVM options in config/. Until then, Milena runs without the caches."
    },
    footerHeading = "%nExamples:%n",
    footer = {"  bin/milena prepare", "  bin/milena prepare --secure"})
final class PrepareCommand implements Callable<Integer> {

  @Option(
      names = "--secure",
      description = "Create the caches for secured nodes instead of those for unsecured nodes.")
  private boolean isSecure;

  @Override
  public Integer call() throws IOException, InterruptedException {
    CachePreparation.run(isSecure);
    return ExitCode.OK;
  }
}
