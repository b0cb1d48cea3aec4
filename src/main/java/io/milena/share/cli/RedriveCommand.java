package io.milena.share.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.groups.ShareGroups;
import io.milena.common.notation.Utf8;
import io.milena.share.Redriver;
import io.milena.share.cli.DeadLetterSelection.Selected;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Resends dead letters to the share group in which they failed. */
@Command(
    name = "redrive",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Resend failed jobs to a share group. This is a dry run unless you add --execute.",
      "Each job is appended to its source partition. Other share groups skip the copy, but consumer"
          + " groups receive it. No job is resent twice, or after a later job with its key."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups redrive mailer --letter 0:17 --execute",
      "  bin/milena groups redrive mailer --from -2h --cause timed-out",
      "  bin/milena groups redrive mailer --all --execute"
    })
public final class RedriveCommand implements Callable<Integer> {

  /** The number of letters whose outcome is listed. All of them are counted. */
  private static final int LISTED_MAX = 1_000;

  @Mixin private DeadLetterSelection selection = new DeadLetterSelection();

  @Option(names = "--all", description = "Select all dead letters.")
  private boolean isAll;

  @Option(
      names = "--send-outdated",
      description = "Resend a job even if its source has a later job with the same key.")
  private boolean sendsOutdated;

  @Option(
      names = "--send-unconfirmed",
      description = "Resend a job even if an interrupted request may have resent it.")
  private boolean sendsUnconfirmed;

  @Option(names = "--execute", description = "Resend the jobs instead of only showing them.")
  private boolean isExecuted;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  private final Table table = new Table("LETTER", "JOB", "RESULT");
  private final ArrayNode rows = Output.array();
  private final Set<Redriver.Result> results = EnumSet.noneOf(Redriver.Result.class);
  private long alreadyResent;
  private long resent;
  private long failed;

  @Override
  public Integer call() {
    if (isAll == selection.isNarrowed()) {
      throw CliException.usage(
          "specify either --all, or which letters to resend with --letter, --from or --cause");
    }
    var options = new Redriver.Options(!isExecuted, sendsOutdated, sendsUnconfirmed);
    Set<String> missing;
    try (Admin admin = connection.admin();
        LetterSender<Selected> sender =
            new LetterSender<>(connection, admin, output, options, this::note)) {
      var _ = ShareGroups.require(admin, selection.group());
      try {
        missing =
            selection.forEach(connection, admin, output, each -> sender.add(each, each.toSend()));
        sender.flush();
      } finally {
        print(); // Even after a failure, the user must learn what has been resent.
      }
    }
    if (failed > 0) {
      throw new CliException(
          ExitCode.FAILURE,
          "%d of %d dead letters %s be resent"
              .formatted(failed, resent + failed, isExecuted ? "could not" : "cannot"));
    }
    selection.requireFound(missing);
    return ExitCode.OK;
  }

  /**
   * Counts an outcome. Successes and failures have separate limits, so that neither hides the
   * other.
   */
  private void note(Selected each, Redriver.Outcome outcome) {
    results.add(outcome.result());
    if (outcome.result() == Redriver.Result.ALREADY_SENT) {
      alreadyResent++;
      return;
    }
    String error = outcome.error();
    if ((error == null ? ++resent : ++failed) > LISTED_MAX) {
      return;
    }
    rows.add(
        each.json()
            .put("result", outcome.result().label())
            .put("newOffset", outcome.offset() < 0 ? null : outcome.offset())
            .put("error", error));
    String success = isExecuted ? "resent as offset " + outcome.offset() : "would be resent";
    table.row(
        each.id(), each.origin(), error == null ? success : "failed: " + Utf8.printable(error));
  }

  private void print() {
    if (output.isJson()) {
      output.json(
          Output.object()
              .put("group", selection.group())
              .put("executed", isExecuted)
              .put("resent", resent)
              .put("alreadyResent", alreadyResent)
              .put("failed", failed)
              .set("letters", rows));
    } else if (!table.isEmpty()) {
      table.lines().forEach(output::line);
      output.line(
          "%d %s, %d failed".formatted(resent, isExecuted ? "resent" : "to resend", failed));
    }
    if (alreadyResent > 0) {
      output.note("%d skipped, because they were resent before".formatted(alreadyResent));
    }
    if (results.contains(Redriver.Result.OUTDATED)) {
      output.note("if the order of a key's jobs does not matter, add --send-outdated");
    }
    if (results.contains(Redriver.Result.UNCONFIRMED)) {
      output.note("if an unconfirmed job has not run, add --send-unconfirmed after two minutes");
    }
    if (Math.max(resent, failed) > LISTED_MAX) {
      output.note("only the first %d successes and failures are listed".formatted(LISTED_MAX));
    }
    if (resent > 0 && !isExecuted) {
      output.note("dry run: add --execute to resend the jobs");
    } else if (table.isEmpty() && !output.isJson()) {
      output.note("no dead letters were resent");
    }
  }
}
