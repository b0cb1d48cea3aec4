package io.milena.connect.cli;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.Causes;
import io.milena.connect.pipeline.Finding;
import io.milena.connect.pipeline.Finding.Severity;
import io.milena.connect.pipeline.Finding.Step;
import io.milena.connect.pipeline.PipelineFile;
import io.milena.connect.pipeline.message.Messages;
import io.milena.connect.pipeline.message.Verdict;
import io.milena.connect.pipeline.message.WorkerRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Applies pipeline files, or validates them in a dry run. */
@Command(
    name = "apply",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Create or update pipelines from their files, or test them with --dry-run.",
      "For a directory, also removes pipelines that were applied from it but no longer have a file."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena connect apply pipelines --dry-run",
      "  bin/milena connect apply pipelines/shop.properties",
      "",
      "Exit code 2: a file is invalid. That file is skipped, and the others are applied.",
      "If any file has a literal secret, none is sent."
    })
final class ApplyCommand implements Callable<Integer> {

  private static final int SHOWN_CHARACTERS_MAX = 240;

  @Parameters(
      paramLabel = "FILE|DIR",
      description = "NAME.properties or NAME.json, or a directory of them.")
  private Path path = Path.of("");

  @Option(
      names = "--dry-run",
      description =
          "Change nothing. Check settings, values, topics and permissions, connect to the external"
              + " system, and show three real records after each transform.")
  private boolean isDryRun;

  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws IOException, ExecutionException, InterruptedException {
    List<Verdict> verdicts =
        workers
            .request(
                WorkerRequest.of(
                    isDryRun ? WorkerRequest.Action.DRY_RUN : WorkerRequest.Action.APPLY,
                    Files.isDirectory(path) ? PipelineFile.nameOf(path) : "",
                    PipelineFile.read(path)))
            .pipelines();
    if (verdicts.isEmpty()) {
      output.note(path + " contains no NAME.properties or NAME.json files");
    }
    if (output.isJson()) {
      output.json(Messages.tree(verdicts));
    } else {
      verdicts.forEach(this::print);
    }
    return verdicts.stream().allMatch(each -> each.errors().isEmpty())
        ? ExitCode.OK
        : ExitCode.USAGE;
  }

  private void print(Verdict verdict) {
    output.line(verdict.name() + ": " + (isDryRun ? "would be " : "") + word(verdict.change()));
    verdict.differences().forEach(difference -> output.line("  " + difference));
    if (!isDryRun || verdict.change() == Verdict.Change.REMOVED) {
      verdict.findings().stream()
          .filter(Finding::isWarningOrError)
          .forEach(finding -> output.line("  " + text(verdict, finding)));
    } else {
      printSteps(verdict);
      verdict.samples().forEach(this::printSample);
      output.line("");
    }
  }

  private void printSteps(Verdict verdict) {
    int number = 0;
    for (Step step : Step.values()) {
      List<Finding> findings =
          verdict.findings().stream().filter(each -> each.step() == step).toList();
      Severity worst =
          findings.stream()
              .map(Finding::severity)
              .max(Comparator.naturalOrder())
              .orElse(Severity.NOTE);
      output.line(
          "  %d %-10s %s"
              .formatted(++number, word(step), worst == Severity.NOTE ? "ok" : word(worst)));
      findings.forEach(finding -> output.line("      " + text(verdict, finding)));
    }
  }

  private void printSample(List<Verdict.Stage> stages) {
    int width = stages.stream().mapToInt(stage -> stage.name().length()).max().orElse(0);
    output.line("");
    for (Verdict.Stage stage : stages) {
      String record =
          stage.topic().isEmpty()
              ? "dropped"
              : stage.topic()
                  + "  "
                  + stage.key()
                  + "  "
                  + Causes.shortened(stage.value(), SHOWN_CHARACTERS_MAX);
      output.line("      " + stage.name() + " ".repeat(width + 2 - stage.name().length()) + record);
    }
  }

  private static String text(Verdict verdict, Finding finding) {
    return Utf8.printable(
        finding.isWarningOrError() ? finding.in(verdict.fileName()) : finding.text());
  }

  static String word(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
