package io.milena.cli.cluster;

import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.TerminalPrompt;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Removes the registration of a stopped node, so that its ID can be used again. */
@Command(
    name = "unregister",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Remove a node that is permanently gone from the cluster, so that a new node can take its"
          + " ID.",
      "The node must be stopped. Its replica assignments remain, and a new node with the same ID"
          + " copies those replicas from their leaders. See docs/operations/replace-a-node.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena unregister 3",
      "",
      "Exit codes: 0 success, 3 no such node, 5 the node is running, or it holds",
      "partitions that have no leader."
    })
public final class UnregisterCommand implements Callable<Integer> {

  private static final int PARTITIONS_SHOWN_MAX = 5;

  @Parameters(paramLabel = "ID", description = "The node ID, as 'bin/milena cluster' shows it.")
  private int nodeId;

  @Option(
      names = "--force",
      description =
          "Unregister the node even if it holds partitions that have no leader. Records that only"
              + " this node has are lost.")
  private boolean isForced;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try (Admin admin = connection.admin()) {
      ClusterView view = ClusterView.read(connection, admin);
      requireStopped(view);
      if (!isForced) {
        requireOtherLeaders(view);
      }
      prompt.confirm("Remove node " + nodeId + " from the cluster permanently?");
      if (leaderless(view).isEmpty()) {
        Failures.await(admin.unregisterBroker(nodeId).all(), "unregister node " + nodeId);
      } else {
        // Kafka's request cannot express that the loss of records is accepted.
        new BalanceClient(connection, output)
            .send(new BalanceApi.ForceUnregister(nodeId), "unregister node " + nodeId);
      }
    }
    if (output.isJson()) {
      output.json(Output.object().put("node", nodeId).put("result", "unregistered"));
    } else {
      output.line("unregistered: node " + nodeId);
      new BalanceClient(connection, output).noteRevocation();
    }
    return ExitCode.OK;
  }

  private void requireStopped(ClusterView view) {
    if (view.leaderless().isPresent()) {
      throw rejected(
          ExitCode.UNREACHABLE,
          "the metadata quorum has no leader: 'bin/milena cluster' shows the nodes to start");
    }
    Node node =
        view.members().stream()
            .filter(each -> each.id() == nodeId)
            .findFirst()
            .orElseThrow(() ->
                rejected(ExitCode.NOT_FOUND, "it is not registered: see 'bin/milena cluster'"));
    if (!node.isFenced()) {
      throw rejected(ExitCode.CONFLICT, "it is running: stop it first");
    }
  }

  private List<String> leaderless(ClusterView view) {
    return view.partitions().stream()
        .filter(partition -> partition.leader() < 0 && partition.replicas().contains(nodeId))
        .map(partition -> partition.topic() + "-" + partition.partition())
        .sorted()
        .toList();
  }

  /** Rejects the command if the node's disk may hold the only copy of acknowledged records. */
  private void requireOtherLeaders(ClusterView view) {
    List<String> leaderless = leaderless(view);
    if (!leaderless.isEmpty()) {
      throw rejected(
          ExitCode.CONFLICT,
          "it holds %d partition(s) without a leader, such as %s, and may have the only copy of their records: start their other replicas first, or use --force to accept the loss"
              .formatted(
                  leaderless.size(),
                  String.join(", ", leaderless.stream().limit(PARTITIONS_SHOWN_MAX).toList())));
    }
  }

  private CliException rejected(int exitCode, String reason) {
    return new CliException(exitCode, "cannot unregister node " + nodeId + ": " + reason);
  }
}
