package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.milena.broker.scrub.ScrubApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cli.TerminalPrompt;
import io.milena.network.peer.PrivateClient;
import io.milena.replication.actor.scrub.ScrubStatus;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows the progress of scrubbing, and starts a pass. */
@Command(
    name = "scrub",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show or start the verification of all stored records, or accept a loss.",
      "Each node verifies its replicas in the background, and repairs corruption from other"
          + " replicas. FOUND and REPAIRED count corrupt ranges since the node started. SKIPPED"
          + " counts the offline replicas and unreadable segments of the current or last pass."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena scrub",
      "  bin/milena scrub --start --wait --node 2",
      "  bin/milena scrub --accept-loss orders-2      # shows what is lost",
      "  bin/milena scrub --accept-loss orders-2 --execute",
      "",
      "Exit codes: 0 success, 1 corruption remains or something was skipped, 4 a node did",
      "not respond."
    })
public final class ScrubCommand implements Callable<Integer> {

  private static final Duration PAUSE = Duration.ofMillis(500);

  @Option(
      names = "--start",
      description =
          "Start a pass now, at milena.scrub.max-bytes-per-second, or by default at least 10"
              + " MiB/s.")
  private boolean start;

  @Option(names = "--wait", description = "Wait until no pass is in progress.")
  private boolean waits;

  @Option(names = "--node", paramLabel = "ID", description = "Only this node. Default: all nodes.")
  private @Nullable Integer nodeId;

  @Option(
      names = "--accept-loss",
      paramLabel = "TOPIC[-PARTITION]",
      description =
          "Show the records of a topic or a partition that no replica can repair, and with"
              + " --execute give them up on all replicas. Its readers then continue after them. A"
              + " transaction whose marker may be among them is aborted in this partition.")
  private @Nullable String lossOf;

  @Option(names = "--execute", description = "Accept the loss. This cannot be undone.")
  private boolean isExecuted;

  @Mixin private TerminalPrompt prompt = new TerminalPrompt();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() throws InterruptedException {
    if (lossOf != null) {
      return acceptLoss(lossOf);
    }
    if (isExecuted) {
      throw CliException.usage("--execute requires --accept-loss");
    }
    List<Node> nodes = nodes();
    PrivateClient client = connection.privateClient();
    Map<Node, ScrubStatus> statuses = query(client, nodes, start);
    while (waits && statuses.values().stream().anyMatch(ScrubStatus::running)) {
      Thread.sleep(PAUSE);
      statuses = query(client, statuses.keySet(), false);
    }
    show(statuses);
    if (statuses.size() < nodes.size()) {
      return ExitCode.UNREACHABLE;
    }
    return statuses.values().stream().anyMatch(each -> each.unrepaired() + each.skipped() > 0)
        ? ExitCode.FAILURE
        : ExitCode.OK;
  }

  private int acceptLoss(String name) throws InterruptedException {
    if (start || waits || nodeId != null) {
      throw CliException.usage("--accept-loss cannot be combined with --start, --wait or --node");
    }
    if (isExecuted) {
      prompt.confirm("Give up the lost records of %s? This cannot be undone.".formatted(name));
    }
    try (Admin admin = connection.admin()) {
      LossReview review = new LossReview(name, admin, connection, output);
      return isExecuted ? review.accept() : review.show();
    }
  }

  private List<Node> nodes() {
    try (Admin admin = connection.admin()) {
      DescribeClusterOptions all = new DescribeClusterOptions().includeFencedBrokers(true);
      List<Node> nodes =
          Failures.await(admin.describeCluster(all).nodes(), "list the nodes").stream()
              .filter(node -> nodeId == null || node.id() == nodeId)
              .toList();
      if (nodes.isEmpty()) {
        throw new CliException(
            ExitCode.NOT_FOUND,
            "node " + nodeId + " does not exist: 'bin/milena cluster' lists the nodes");
      }
      return nodes;
    }
  }

  /** Returns the status of each node that responds, ordered by node ID. */
  private Map<Node, ScrubStatus> query(
      PrivateClient client, Collection<Node> nodes, boolean starts) {
    Map<Node, ScrubStatus> statuses = new TreeMap<>(Comparator.comparingInt(Node::id));
    int timeoutMs = (int) connection.timeout().toMillis();
    for (Node node : nodes) {
      try {
        InetSocketAddress address = new InetSocketAddress(node.host(), node.port());
        statuses.put(
            node,
            ScrubApi.RPC
                .call(client, address, new ScrubApi.Request(starts, null, false), timeoutMs)
                .status());
      } catch (IOException failure) {
        output.warning("no response from node " + node.id() + ": " + failure.getMessage());
      }
    }
    return statuses;
  }

  private void show(Map<Node, ScrubStatus> statuses) {
    Table table =
        new Table("NODE", "STATE", "LAST COMPLETED", "FOUND", "REPAIRED", "UNREPAIRED", "SKIPPED");
    ArrayNode json = Output.array();
    statuses.forEach((node, status) -> {
      table.row(
          node.id(),
          state(status),
          status.completedMs() == 0 ? "never" : time(status.completedMs()),
          status.corruptionsTotal(),
          status.repairsTotal(),
          status.unrepaired(),
          status.skipped());
      json.addObject()
          .put("node", node.id())
          .put("running", status.running())
          .put("started", status.startedMs() == 0 ? null : time(status.startedMs()))
          .put("completed", status.completedMs() == 0 ? null : time(status.completedMs()))
          .put("verifiedBytes", status.passBytes())
          .put("storedBytes", status.storedBytes())
          .put("found", status.corruptionsTotal())
          .put("repaired", status.repairsTotal())
          .put("unrepaired", status.unrepaired())
          .put("skipped", status.skipped());
    });
    output.either(table, json);
  }

  private static String state(ScrubStatus status) {
    // Retention can delete verified segments, so the verified bytes can exceed the stored ones.
    long percent = Math.min(99, 100 * status.passBytes() / Math.max(1, status.storedBytes()));
    return status.running() ? "running, " + percent + "%" : "idle";
  }

  private static String time(long epochMs) {
    return Instant.ofEpochMilli(epochMs).truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
