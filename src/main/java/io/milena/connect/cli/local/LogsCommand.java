package io.milena.connect.cli.local;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the log of a pipeline. */
@Command(
    name = "logs",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Print a pipeline's log from the local worker.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect logs shop --follow",
      "  bin/milena connect logs                # the worker's own log"
    })
public final class LogsCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "PIPELINE",
      arity = "0..1",
      description = "Default: the worker's own log.")
  private String name = "";

  @Option(
      names = {"-n", "--lines"},
      paramLabel = "N",
      defaultValue = "50",
      description = "Number of lines to print from the end. Default: ${DEFAULT-VALUE}.")
  private int lines = 50;

  @Option(
      names = {"-f", "--follow"},
      description = "Keep printing new lines.")
  private boolean isFollowing;

  @Mixin private LocalWorker worker = new LocalWorker();

  @Override
  public Integer call() throws IOException, InterruptedException {
    Path log = worker.directory().log(name);
    if (!Files.exists(log)) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "there is no log %s: 'bin/milena connect status PIPELINE' shows which worker runs it; use --data to select another local worker"
              .formatted(log));
    }
    List<String> command =
        new ArrayList<>(List.of("tail", "-n", Integer.toString(lines), log.toString()));
    if (isFollowing) {
      command.add(1, "-F");
    }
    Process tail = new ProcessBuilder(command).inheritIO().start();
    Runtime.getRuntime().addShutdownHook(new Thread(tail::destroy));
    return tail.waitFor() == 0 ? ExitCode.OK : ExitCode.FAILURE;
  }
}
