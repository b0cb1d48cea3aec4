package io.milena.cli.log;

import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.storage.check.LogCheck;
import io.milena.storage.check.LogCondition;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Reads logs completely and reports corruption. */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Read the log files of partitions completely and report corruption.",
      "Verifies the checksum of every batch, and checks indexes, leader epochs and producer"
          + " snapshots against the batches. Changes nothing. The node must be stopped."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena log check",
      "  bin/milena log check orders-0 orders-1 --data /var/lib/milena",
      "  bin/milena log check /mnt/copy/orders-0 --output json",
      "",
      "Exit codes: 0 all valid, 1 data is corrupt or missing, 5 a node is running."
    })
final class CheckCommand implements Callable<Integer> {

  @Mixin private LogTargets targets = new LogTargets();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    List<Path> logs = targets.logs();
    List<LogCondition> found =
        LogTargets.locked(logs, () -> logs.stream().map(LogCheck::check).toList());
    List<String> missing = LogTargets.locked(logs, targets::missingLogs);
    var report = Output.array();
    found.forEach(log -> report.add(Findings.json(log)));
    if (found.isEmpty() && missing.isEmpty() && !output.isJson()) {
      output.note("there are no logs");
      return ExitCode.OK;
    }
    output.either(Findings.table(found), report);
    if (!output.isJson()) {
      found.forEach(log -> Findings.lines(log).forEach(output::line));
    }
    missing.forEach(output::note);
    boolean isValid = found.stream().allMatch(LogCondition::isValid);
    if (!isValid) {
      output.note("run 'bin/milena log repair PARTITION' to see the repair options");
    }
    return isValid && missing.isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
  }
}
