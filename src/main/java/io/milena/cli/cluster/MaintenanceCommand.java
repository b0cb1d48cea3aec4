package io.milena.cli.cluster;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Output;
import io.milena.common.Clock;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Moves the leaderships of a node to other nodes, and keeps them there across restarts. */
@Command(
    name = "maintenance",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Move all partition leaders off a node until you end its maintenance.",
      "The node keeps its replicas, even if it restarts or stays down. See"
          + " docs/operations/scale.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster maintenance 2",
      "  bin/milena cluster maintenance 2 --end",
      "",
      "Exit codes: 0 success, 3 no such node, 5 the node is in maintenance, but still leads",
      "partitions after --timeout, because no other replica has caught up."
    })
final class MaintenanceCommand implements Callable<Integer> {

  @Parameters(paramLabel = "ID", description = "The node ID, as 'bin/milena cluster' shows it.")
  private int nodeId;

  @Option(
      names = "--end",
      description = "End the maintenance, so that leadership returns to the node.")
  private boolean isEnd;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    BalanceClient client = new BalanceClient(connection, output);
    if (isEnd) {
      client.endMode(nodeId, NodeMode.MAINTENANCE);
      return ExitCode.OK;
    }
    client.send(
        new BalanceApi.ChangeMode(nodeId, NodeMode.MAINTENANCE),
        "start the maintenance of node " + nodeId);
    // The quorum moves each leadership only after its successor has caught up.
    Clock clock = Clock.system();
    long deadlineNanos = clock.monotonicNanos() + connection.timeout().toNanos();
    BalanceStatus status =
        client.awaitNode(
            nodeId,
            NodeMode.MAINTENANCE,
            node -> node.leads() == 0 || clock.monotonicNanos() - deadlineNanos >= 0);
    int leads = status.node(nodeId).map(BalanceStatus.NodeStatus::leads).orElse(0);
    if (leads > 0) {
      throw new CliException(
          ExitCode.CONFLICT,
          "node %d is in maintenance, but still leads %d partition(s), because no replica on an active node has caught up. Check them with 'bin/milena cluster' before you stop the node"
              .formatted(nodeId, leads));
    }
    client.printResult("in maintenance: node %d leads no partitions".formatted(nodeId), status);
    return ExitCode.OK;
  }
}
