package io.milena.cli.cluster;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.metadata.balance.BalanceStatus;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Evens out the replicas of the nodes, or shows the progress of any replica moves. */
@Command(
    name = "rebalance",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Move replicas until all nodes hold their share of bytes, replicas and preferred leaders.",
      "The cluster does this automatically when a node joins. The command waits and shows the"
          + " progress. If you interrupt it, the cluster continues. See docs/operations/scale.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster rebalance --dry-run",
      "  bin/milena cluster rebalance",
      "  bin/milena cluster rebalance --status",
      "",
      "Exit codes: 0 success, 5 the rebalance is paused until an unavailable node returns."
    })
final class RebalanceCommand implements Callable<Integer> {

  @Option(names = "--dry-run", description = "Show what would move, and change nothing.")
  private boolean isDryRun;

  @Option(
      names = "--include-manual",
      description =
          "Also move partitions that were created with an explicit assignment or reassigned"
              + " manually. They no longer count as manually placed afterwards.")
  private boolean includesManual;

  @Option(names = "--no-wait", description = "Return as soon as the rebalance has started.")
  private boolean isDetached;

  @Option(
      names = "--status",
      description =
          "Show the modes of the nodes and the progress of all moves, and change nothing.")
  private boolean isStatus;

  @Option(
      names = "--cancel",
      description = "End the rebalance after the batches that are in progress.")
  private boolean isCancel;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if ((isStatus && isCancel)
        || ((isStatus || isCancel) && (isDryRun || includesManual || isDetached))) {
      throw CliException.usage(
          "--status and --cancel cannot be combined with other rebalance options");
    }
    BalanceClient client = new BalanceClient(connection, output);
    if (isStatus) {
      BalanceStatus status = client.status();
      String idle = status.pausedFor().isEmpty() ? "" : "paused: ";
      print(client, status.rebalancing() ? "rebalancing: " : idle, status);
    } else if (isCancel) {
      client.send(new BalanceApi.CancelRebalance(), "cancel the rebalance");
      client.printResult("cancelled: the rebalance", client.status());
    } else {
      rebalance(client);
    }
    return ExitCode.OK;
  }

  private void rebalance(BalanceClient client) {
    Optional<BalanceStatus> preview =
        client.send(new BalanceApi.Rebalance(isDryRun, includesManual), "rebalance");
    if (preview.isPresent()) {
      print(client, "dry run: ", preview.get());
    } else if (isDetached) {
      print(client, "started: ", client.status());
    } else {
      BalanceStatus status = client.await(each -> !each.rebalancing());
      if (!status.pausedFor().isEmpty()) {
        throw new CliException(
            ExitCode.CONFLICT,
            "the rebalance is incomplete, because node(s) %s are unavailable. The cluster continues it when they return"
                .formatted(status.pausedFor()));
      }
      client.printWithNodes("ended: the rebalance", status);
    }
  }

  private void print(BalanceClient client, String prefix, BalanceStatus status) {
    client.printWithNodes(prefix + BalanceClient.progress(status), status);
    status.blockers().forEach(output::warning);
  }
}
