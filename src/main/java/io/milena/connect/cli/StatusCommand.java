package io.milena.connect.cli;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Overview;
import io.milena.connect.pipeline.message.PipelineStatus;
import io.milena.connect.pipeline.message.WorkerReport;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Shows the status of pipelines. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description =
        "Show the status of pipelines: state, rate, delay, dead letters, and the last error.",
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect status",
      "  bin/milena connect status shop      # its tasks, their workers, its topics"
    })
final class StatusCommand implements Callable<Integer> {

  @Parameters(paramLabel = "PIPELINE", arity = "0..1", description = "Default: all.")
  private @Nullable String name;

  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    Overview overview = workers.overview();
    if (output.isJson()) {
      output.json(name == null ? overview.json() : Messages.tree(Workers.pipeline(overview, name)));
    } else if (name == null) {
      printAll(overview);
    } else {
      printOne(Workers.pipeline(overview, name));
    }
    return ExitCode.OK;
  }

  private void printAll(Overview overview) {
    Table table =
        new Table(
            "PIPELINE",
            "TYPE",
            "CONNECTOR",
            "STATE",
            "RECORDS",
            "PER SECOND",
            "DELAY",
            "SKIPPED",
            "DEAD LETTERS");
    for (PipelineStatus each : overview.pipelines()) {
      table.row(
          each.name(),
          each.type(),
          each.connector(),
          ApplyCommand.word(each.state()),
          each.records(),
          Math.round(each.rate()),
          delay(each),
          each.skipped(),
          each.deadLetters());
    }
    (table.isEmpty()
            ? List.of("no pipelines yet: 'bin/milena connect apply FILE' adds one")
            : table.lines())
        .forEach(output::line);
    output.line("");
    for (PipelineStatus each : overview.pipelines()) {
      printCause(each.name(), each.cause());
      printHealth(each);
    }
    output.line(
        "workers: "
            + overview.workers().stream()
                .map(WorkerReport::worker)
                .sorted()
                .collect(Collectors.joining(", ")));
  }

  private void printOne(PipelineStatus pipeline) {
    Table table = new Table("PART", "WORKER", "STATE", "RECORDS", "PER SECOND");
    pipeline
        .parts()
        .forEach(part ->
            table.row(
                part.name(),
                part.worker(),
                ApplyCommand.word(part.state()),
                part.records(),
                Math.round(part.rate())));
    table.lines().forEach(output::line);
    output.line("");
    pipeline.parts().forEach(part -> printCause(part.name(), part.cause()));
    printCause(pipeline.name(), pipeline.note());
    printHealth(pipeline);
    output.line("delay: " + delay(pipeline));
    output.line(
        "topics: "
            + (pipeline.topics().isEmpty() ? "none yet" : String.join(", ", pipeline.topics())));
    if (pipeline.skipped() > 0) {
      output.line("skipped records: " + pipeline.skipped());
    }
    if (pipeline.deadLetters() > 0) {
      output.line(
          "dead letters: %d, see 'bin/milena connect errors %s'"
              .formatted(pipeline.deadLetters(), pipeline.name()));
    }
  }

  private static String delay(PipelineStatus pipeline) {
    return pipeline.health().delaySeconds() < 0 ? "-" : pipeline.health().delaySeconds() + " s";
  }

  private void printHealth(PipelineStatus pipeline) {
    pipeline.health().warnings().forEach(warning -> printCause(pipeline.name(), warning));
    long bytes = pipeline.health().slotRetainedBytes();
    if (bytes >= 0) {
      printCause(
          pipeline.name(),
          "PostgreSQL retains %d MiB of its log for the slot"
              .formatted(Math.ceilDiv(bytes, 1 << 20)));
    }
  }

  private void printCause(String subject, String cause) {
    if (!cause.isEmpty()) {
      output.line(subject + ": " + Utf8.printable(cause));
    }
  }
}
