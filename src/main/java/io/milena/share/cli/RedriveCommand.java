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
import java.util.ArrayList;
import java.util.List;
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
          + " groups receive it. The dead letters remain, so selecting one twice resends it twice."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena groups redrive mailer --letter 0:17 --execute",
      "  bin/milena groups redrive mailer --from -2h --cause timed-out",
      "  bin/milena groups redrive mailer --all --execute"
    })
public final class RedriveCommand implements Callable<Integer> {

  /** The size of the letters that are held in memory at once. */
  private static final int CHUNK_BYTES = 4 * 1024 * 1024;

  /** The estimated size of a letter without its key and value. */
  private static final int LETTER_BYTES = 1024;

  /** The number of letters whose outcome is listed. All of them are counted. */
  private static final int LISTED_MAX = 1_000;

  @Mixin private DeadLetterSelection selection = new DeadLetterSelection();

  @Option(
      names = "--all",
      description = "Select all dead letters, including any that were resent before.")
  private boolean isAll;

  @Option(names = "--execute", description = "Resend the jobs instead of only showing them.")
  private boolean isExecuted;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  private final List<Selected> chunk = new ArrayList<>();
  private final Table table = new Table("LETTER", "JOB", "RESULT");
  private final ArrayNode rows = Output.array();
  private long chunkBytes;
  private long resent;
  private long failed;

  @Override
  public Integer call() {
    if (isAll == selection.isNarrowed()) {
      throw CliException.usage(
          "specify either --all, or which letters to resend with --letter, --from or --cause");
    }
    Set<String> missing;
    try (Admin admin = connection.admin();
        SourcePartitions partitions = new SourcePartitions(connection, admin, output)) {
      var _ = ShareGroups.require(admin, selection.group());
      try {
        missing = selection.forEach(connection, admin, output, each -> add(each, partitions));
        send(partitions);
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

  private void add(Selected each, SourcePartitions partitions) {
    chunk.add(each);
    chunkBytes +=
        LETTER_BYTES + each.record().serializedKeySize() + each.record().serializedValueSize();
    if (chunkBytes >= CHUNK_BYTES) {
      send(partitions);
    }
  }

  private void send(SourcePartitions partitions) {
    List<Redriver.Outcome> outcomes =
        Redriver.resend(
            chunk.stream().map(Selected::letter).toList(),
            partitions,
            !isExecuted,
            System.currentTimeMillis());
    for (int i = 0; i < chunk.size(); i++) {
      note(chunk.get(i), outcomes.get(i));
    }
    chunk.clear();
    chunkBytes = 0;
    partitions.disconnect();
  }

  /**
   * Counts an outcome. Successes and failures have separate limits, so that neither hides the
   * other.
   */
  private void note(Selected each, Redriver.Outcome outcome) {
    String error = outcome.error();
    if ((error == null ? ++resent : ++failed) > LISTED_MAX) {
      return;
    }
    rows.add(
        each.json()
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
              .put("failed", failed)
              .set("letters", rows));
    } else if (!table.isEmpty()) {
      table.lines().forEach(output::line);
      output.line(
          "%d %s, %d failed".formatted(resent, isExecuted ? "resent" : "to resend", failed));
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
