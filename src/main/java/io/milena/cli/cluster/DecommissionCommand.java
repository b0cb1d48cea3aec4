package io.milena.cli.cluster;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Moves all replicas and the vote of a node to other nodes, so that it can be removed. */
@Command(
    name = "decommission",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Move all replicas of a node to the other nodes, and remove it from the cluster.",
      "The node may be running or down. The command waits and shows the progress. If you interrupt"
          + " it, the cluster continues. The cluster unregisters the node once it is empty and"
          + " stopped. See docs/operations/scale.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster decommission 4",
      "  bin/milena cluster decommission 4 --cancel",
      "",
      "Exit codes: 0 success, 1 rejected or cancelled by another client, 3 no such node."
    })
final class DecommissionCommand implements Callable<Integer> {

  @Parameters(paramLabel = "ID", description = "The node ID, as 'bin/milena cluster' shows it.")
  private int nodeId;

  @Option(
      names = "--no-wait",
      description = "Return as soon as the cluster has accepted the request.")
  private boolean isDetached;

  @Option(
      names = "--cancel",
      description = "Keep the node. The next rebalance gives it its share again.")
  private boolean isCancel;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BalanceClient client = new BalanceClient(connection, output);
    if (isCancel) {
      client.endMode(nodeId, NodeMode.DECOMMISSIONING);
      return ExitCode.OK;
    }
    client.send(
        new BalanceApi.ChangeMode(nodeId, NodeMode.DECOMMISSIONING), "decommission node " + nodeId);
    client.noteRevocation();
    if (isDetached) {
      client.printResult("decommissioning: node " + nodeId, client.status());
      return ExitCode.OK;
    }
    BalanceStatus status =
        client.awaitNode(
            nodeId,
            NodeMode.DECOMMISSIONING,
            node -> node.live() && node.replicas() == 0 && !node.voter());
    client.printResult(
        status.node(nodeId).isEmpty()
            ? "decommissioned: node " + nodeId
            : "drained: node %d has no replicas and no vote. Stop it, and the cluster unregisters it"
                .formatted(nodeId),
        status);
    return ExitCode.OK;
  }
}
