package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.nodes.DivergedNodesApi;
import io.milena.broker.nodes.DivergedNodesApi.DivergedNode;
import io.milena.cli.CliException;
import io.milena.cli.Confirmation;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.log.LogTargets;
import io.milena.metadata.actor.RaftStorage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Resolves diverged metadata by setting one node's history aside. */
@Command(
    name = "discard-metadata",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Replace the diverged metadata of a node with that of the other nodes.",
      "The command first lists what only one of the two histories contains. The node then moves its"
          + " metadata to DIR/metadata/discarded-N and joins the cluster. To keep that node's"
          + " history instead, see docs/operations/back-up-and-restore.md."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster discard-metadata 3 --dry-run",
      "  bin/milena cluster discard-metadata 3",
      "",
      "Exit codes: 0 success, 2 --yes is required, 3 the node reports no diverged",
      "metadata, 4 it has not joined in time, 5 a node is using the directory."
    })
final class DiscardMetadataCommand implements Callable<Integer> {

  @Parameters(
      arity = "0..1",
      paramLabel = "ID",
      description = "The node that 'bin/milena cluster' reports as diverged.")
  private @Nullable Integer nodeId;

  @Option(
      names = "--stopped",
      paramLabel = "DIR",
      description =
          "The data directory of a stopped node, instead of an ID. The histories are not compared.")
  private @Nullable Path directory;

  @Mixin private Confirmation confirmation = new Confirmation();
  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    if (nodeId != null && directory == null) {
      try (Admin admin = connection.admin()) {
        output.note(discardOnNode(admin, nodeId));
      }
    } else if (nodeId == null && directory != null) {
      output.note(discardInDirectory(directory));
    } else {
      throw CliException.usage("specify either a node ID or --stopped DIR");
    }
    return ExitCode.OK;
  }

  private String discardOnNode(Admin admin, int id) {
    List<Node> nodes = ClusterView.read(connection, admin).running();
    List<DivergedNode> diverged =
        AnyNode.call(
                connection,
                nodes,
                DivergedNodesApi.RPC,
                new DivergedNodesApi.Compare(id),
                "compare the metadata")
            .nodes();
    if (diverged.isEmpty()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "node %d has not diverged, or does not respond: see 'bin/milena cluster'".formatted(id));
    }
    print(diverged.getFirst());
    output.note(
        "Records are not compared. If the node has committed records that a partition's leader"
            + " lacks, it keeps them and may stay out of the ISR: see docs/operations/recovery.md");
    if (confirmation.isDryRun()) {
      return "dry run: nothing was changed";
    }
    confirmation.require("Discard the metadata of node " + id + "?");
    var _ =
        AnyNode.call(
            connection,
            nodes,
            DivergedNodesApi.RPC,
            new DivergedNodesApi.Discard(id),
            "discard the metadata");
    Predicate<ClusterView> hasJoined =
        view -> view.members().stream().anyMatch(node -> node.id() == id && !node.isFenced());
    if (!hasJoined.test(ClusterView.await(connection, admin, hasJoined))) {
      throw new CliException(
          ExitCode.UNREACHABLE,
          "node %d has not joined yet: check its log and 'bin/milena cluster'".formatted(id));
    }
    return "node %d has joined; 'bin/milena cluster' lists any logs that it has quarantined"
        .formatted(id);
  }

  private void print(DivergedNode node) {
    ObjectNode json = Output.object().put("node", node.id());
    node.onlyOnNode().forEach(json.putArray("onlyOnNode")::add);
    node.onlyInQuorum().forEach(json.putArray("onlyInQuorum")::add);
    output.either(
        "Only in the history of node %d (would be lost):%s\nOnly in the history of the quorum (would be kept):%s"
            .formatted(node.id(), indented(node.onlyOnNode()), indented(node.onlyInQuorum())),
        json);
  }

  private static String indented(List<String> items) {
    return "\n  "
        + (items.isEmpty()
            ? "no topics, settings, ACLs, users, quotas or links"
            : String.join("\n  ", items));
  }

  private String discardInDirectory(Path data) {
    if (!Files.exists(data.resolve(RaftStorage.MARKER_FILE))) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          data + " is not the data directory of a node: it has no " + RaftStorage.MARKER_FILE);
    }
    try (var _ = LogTargets.lockNode(data)) {
      output.note(
          "All metadata that only this node has would be lost. The node cannot start again unless"
              + " another voter keeps its metadata.");
      if (confirmation.isDryRun()) {
        return "dry run: nothing was changed";
      }
      confirmation.require("Discard the metadata in " + data + "?");
      return "moved the metadata to %s; start the node with --join"
          .formatted(RaftStorage.discard(data));
    } catch (IOException failure) {
      throw Failures.failed("move the metadata in " + data, failure);
    }
  }
}
