package io.milena.connect.cli;

import io.milena.cli.BulkOperation;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import io.milena.common.notation.Utf8;
import io.milena.connect.pipeline.message.Verdict;
import io.milena.connect.pipeline.message.WorkerRequest;
import io.milena.connect.pipeline.message.WorkerRequest.Action;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The base class of commands that request a single action on a pipeline from a worker. */
@Command(
    mixinStandardHelpOptions = true,
    sortOptions = false,
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect ${COMMAND-NAME} shop")
abstract class ActionCommand implements Callable<Integer> {

  @Parameters(paramLabel = "PIPELINE", description = "The pipeline name.")
  private String name = "";

  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  private final Action action;
  private final String done;

  ActionCommand(Action action, String done) {
    this.action = action;
    this.done = done;
  }

  /** Prompts the user if the action is destructive. */
  void confirm(String pipeline) {}

  @Override
  public Integer call() throws ExecutionException, InterruptedException {
    confirm(name);
    List<Verdict> verdicts = workers.request(WorkerRequest.of(action, name, List.of())).pipelines();
    BulkOperation several = new BulkOperation(output, "pipeline");
    several.done(name, done);
    verdicts.stream()
        .flatMap(verdict -> verdict.differences().stream())
        .forEach(line -> output.note(Utf8.printable(line)));
    verdicts.stream()
        .flatMap(verdict -> verdict.findings().stream())
        .forEach(finding -> output.warning(Utf8.printable(finding.text())));
    return several.finish();
  }

  @Command(
      name = "restart",
      description = "Restart a pipeline's connector and tasks from their current offsets.")
  static final class Restart extends ActionCommand {
    Restart() {
      super(Action.RESTART, "restarted");
    }
  }

  @Command(name = "pause", description = "Pause a pipeline until it is resumed.")
  static final class Pause extends ActionCommand {
    Pause() {
      super(Action.PAUSE, "paused");
    }
  }

  @Command(name = "resume", description = "Resume a paused pipeline.")
  static final class Resume extends ActionCommand {
    Resume() {
      super(Action.RESUME, "resumed");
    }
  }

  @Command(name = "reset", description = "Reset a pipeline's offsets, so it copies all data again.")
  static final class Reset extends ActionCommand {
    @Mixin private TerminalPrompt prompt = new TerminalPrompt();

    Reset() {
      super(Action.RESET, "reset");
    }

    @Override
    void confirm(String pipeline) {
      prompt.confirm("Reset the offsets of the pipeline " + pipeline + "?");
    }
  }

  @Command(
      name = "remove",
      description =
          "Remove a pipeline. Its topics are retained. So are its offsets, unless it has created a"
              + " PostgreSQL replication slot, which is dropped.")
  static final class Remove extends ActionCommand {
    @Mixin private TerminalPrompt prompt = new TerminalPrompt();

    Remove() {
      super(Action.REMOVE, "removed");
    }

    @Override
    void confirm(String pipeline) {
      prompt.confirm("Remove the pipeline " + pipeline + "?");
    }
  }
}
