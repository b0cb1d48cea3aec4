package io.milena.connect.cli;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.TerminalPrompt;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.message.Comparison;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.WorkerRequest;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Compares copies of database tables with their sources. */
@Command(
    name = "verify",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Compare captured tables with their topics, and topics with the tables of jdbc sinks, by"
          + " key.",
      "For a source, also verifies the jdbc sinks of its topics. The worker reads every row."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect verify shop",
      "  bin/milena connect verify shop --repair",
      "",
      "Exit code 1: a copy differs, or cannot be compared."
    })
final class VerifyCommand implements Callable<Integer> {

  @Parameters(paramLabel = "PIPELINE", description = "A database source, or a jdbc sink.")
  private String name = "";

  @Option(
      names = "--repair",
      description =
          "Copy the differing tables again. In a sink that differs, delete the extra rows and"
              + " write all records again.")
  private boolean repairs;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws ExecutionException, InterruptedException {
    if (repairs) {
      prompt.confirm("Overwrite and delete rows in the copies of " + name + " where they differ?");
    }
    List<Comparison> results =
        workers
            .request(
                WorkerRequest.of(
                    repairs ? WorkerRequest.Action.REPAIR : WorkerRequest.Action.VERIFY,
                    name,
                    List.of()))
            .comparisons();
    Table table =
        new Table("SOURCE", "COPY", "RESULT", "ROWS", "MISSING", "EXTRA", "CHANGED", "CHANGING");
    for (Comparison each : results) {
      table.row(
          each.source(),
          each.copy(),
          ApplyCommand.word(each.outcome()),
          each.rows(),
          each.missing(),
          each.extra(),
          each.changed(),
          each.changing());
    }
    output.either(table, Messages.tree(results));
    if (!output.isJson()) {
      for (Comparison each : results) {
        Stream.concat(each.examples().stream(), Stream.of(each.note()))
            .filter(line -> !line.isEmpty())
            .forEach(line -> output.line(Utf8.printable(each.copy() + ": " + line)));
      }
    }
    if (!repairs && results.stream().anyMatch(Comparison::needsRepair)) {
      output.note("'bin/milena connect verify %s --repair' makes the copies equal".formatted(name));
    }
    return results.stream().allMatch(Comparison::isEqual) ? ExitCode.OK : ExitCode.FAILURE;
  }
}
