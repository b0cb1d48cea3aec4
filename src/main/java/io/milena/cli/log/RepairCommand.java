package io.milena.cli.log;

import io.milena.cli.CliException;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.storage.DirectoryOwnership;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition;
import io.milena.storage.check.LogCondition.Kind;
import io.milena.storage.check.LogRepair;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Repairs logs. Repairs that lose records are performed only with {@code --truncate}. */
@Command(
    name = "repair",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Repair the log files of partitions. The node must be stopped.",
      "Corrupt indexes and producer snapshots are rebuilt without data loss. Corrupt"
          + " records are left in place unless you specify --truncate. If the partition has another"
          + " replica, prefer deleting its directory so that it is replicated again. On a running"
          + " node, 'bin/milena scrub --accept-loss' gives up only the corrupt records. Back up"
          + " important data before a repair."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena log repair orders-0      # shows what --truncate would lose",
      "  bin/milena log repair orders-0 --truncate",
      "",
      "Exit codes: 0 no problems remain, 1 problems remain, 2 the logs are not Milena's,",
      "5 a node is running."
    })
final class RepairCommand implements Callable<Integer> {

  @Option(
      names = "--truncate",
      description =
          "Truncate a corrupt log after the last valid batch before the corruption. All later"
              + " records are quarantined, and their offsets are printed.")
  private boolean truncates;

  @Mixin private LogTargets targets = new LogTargets();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    List<Path> logs = targets.logs();
    logs.forEach(log ->
        DirectoryOwnership.conflictOfLog(log)
            .ifPresent(conflict -> {
              throw new CliException(ExitCode.USAGE, conflict);
            }));
    return LogTargets.locked(logs, () -> repair(logs));
  }

  private int repair(List<Path> logs) {
    LogRepair.replayJournals(logs);
    var report = Output.array();
    boolean isValid = true;
    for (Path directory : logs) {
      LogCondition before = LogCheck.check(directory);
      List<String> done = LogRepair.repair(before, truncates);
      LogCondition after = done.isEmpty() ? before : LogCheck.check(directory);
      isValid &= after.isValid();
      boolean hasLost = truncates && before.has(Kind.CORRUPT);
      if (output.isJson()) {
        var node = Findings.json(after);
        var steps = node.putArray("done");
        done.forEach(steps::add);
        if (hasLost) {
          node.put("lostFrom", before.endOffset()).put("lostTo", before.knownEndOffset());
        }
        report.add(node);
      } else {
        printResult(before, after, done, hasLost);
      }
    }
    if (output.isJson()) {
      output.json(report);
    }
    return isValid ? ExitCode.OK : ExitCode.FAILURE;
  }

  private void printResult(
      LogCondition before, LogCondition after, List<String> done, boolean hasLost) {
    String name = Findings.name(before);
    done.forEach(step -> output.line(name + ": " + step));
    if (hasLost) {
      output.line(name + ": lost " + Findings.losses(before));
      output.warning(
          "new records may reuse these offsets: before you produce, move each group that has read"
              + " them with 'bin/milena groups reset-offsets'");
    }
    if (!after.isValid()) {
      Findings.lines(after).forEach(output::line);
    }
    if (after.has(Kind.CORRUPT)) {
      output.line(name + ": --truncate would lose " + Findings.losses(after));
      output.note(
          "to keep the records after the corruption, start the node instead. It repairs the log"
              + " from another replica or a backup. Without one, run 'bin/milena scrub"
              + " --accept-loss %s'".formatted(name));
    } else if (after.isValid()) {
      output.line(name + ": valid, offsets " + after.startOffset() + " to " + after.endOffset());
    } else if (after.has(Kind.LOST)) {
      output.line(
          name
              + ": only another replica or a backup has the missing records; see"
              + " docs/operations/recovery.md");
    }
  }
}
