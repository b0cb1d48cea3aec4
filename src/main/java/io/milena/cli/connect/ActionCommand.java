package io.milena.cli.connect;

import io.milena.cli.Output;
import io.milena.cli.Several;
import io.milena.notation.Utf8;
import io.milena.pipeline.message.Verdict;
import io.milena.pipeline.message.WorkerRequest;
import io.milena.pipeline.message.WorkerRequest.Action;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Has a worker do one thing with a pipeline. */
@Command(
    mixinStandardHelpOptions = true,
    sortOptions = false,
    footerHeading = "%nExamples:%n",
    footer = "  bin/milena connect ${COMMAND-NAME} shop")
abstract class ActionCommand implements Callable<Integer> {

  @Parameters(paramLabel = "PIPELINE", description = "Its name.")
  private String name = "";

  @Mixin private Workers workers = new Workers();
  @Mixin private Output output = new Output();

  private final Action action;
  private final String done;

  ActionCommand(Action action, String done) {
    this.action = action;
    this.done = done;
  }

  @Override
  public Integer call() throws ExecutionException, InterruptedException {
    List<Verdict> verdicts = workers.ask(WorkerRequest.of(action, name, List.of()));
    Several several = new Several(output, "pipeline");
    several.done(name, done);
    verdicts.stream()
        .flatMap(verdict -> verdict.findings().stream())
        .forEach(finding -> output.warning(Utf8.printable(finding.text())));
    return several.finish();
  }

  @Command(
      name = "restart",
      description = "Start a pipeline's connector and tasks anew, where they were.")
  static final class Restart extends ActionCommand {
    Restart() {
      super(Action.RESTART, "restarted");
    }
  }

  @Command(name = "pause", description = "Have a pipeline move no records until it is resumed.")
  static final class Pause extends ActionCommand {
    Pause() {
      super(Action.PAUSE, "paused");
    }
  }

  @Command(name = "resume", description = "Let a paused pipeline go on.")
  static final class Resume extends ActionCommand {
    Resume() {
      super(Action.RESUME, "resumed");
    }
  }

  @Command(name = "reset", description = "Forget a pipeline's offsets: it copies everything again.")
  static final class Reset extends ActionCommand {
    Reset() {
      super(Action.RESET, "reset");
    }
  }

  @Command(name = "remove", description = "Remove a pipeline. Its offsets and topics stay.")
  static final class Remove extends ActionCommand {
    Remove() {
      super(Action.REMOVE, "removed");
    }
  }
}
