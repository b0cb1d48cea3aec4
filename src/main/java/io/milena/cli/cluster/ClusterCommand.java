package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.monitor.health.NodeState;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.broker.operations.ClusterDiagnosis;
import io.milena.broker.operations.ClusterDiagnosis.Roles;
import io.milena.broker.transaction.LongTransaction;
import io.milena.broker.transaction.ProducerReport;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.cluster.LoadInfo;
import io.milena.metadata.image.NodeMode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.admin.QuorumInfo.ReplicaState;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Shows the nodes of a cluster, its metadata quorum, and unhealthy partitions. */
@Command(
    name = "cluster",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    subcommands = {
      ConfigCommand.class,
      RebalanceCommand.class,
      DecommissionCommand.class,
      MaintenanceCommand.class,
      ElectCommand.class,
      DiscardMetadataCommand.class
    },
    description = {
      "Show nodes, the metadata quorum, leaders, and unhealthy partitions.",
      "METADATA is the node's role in the metadata quorum, and LAG is its lag in metadata log"
          + " entries. LOAD is the estimated CPU spent on clients of the partitions it leads,"
          + " averaged over the last minute; 1.00 is one core. LEADS, PREFERRED, REPLICAS and IN"
          + " SYNC count the partitions for which the node is the leader, the preferred leader, a"
          + " replica, and an in-sync replica."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena cluster",
      "  bin/milena cluster --bootstrap broker.example:9092 --output json",
      "",
      "Exit codes: 0 success, 1 a partition cannot take acks=all writes, 4 a node is",
      "unreachable, or the metadata quorum has no leader (the last known state is shown)."
    })
public final class ClusterCommand implements Callable<Integer> {

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();

  @Override
  public Integer call() {
    try {
      return show();
    } catch (CliException failure) {
      // A diverged node does not complete its startup, so it responds to no Kafka request.
      if (failure.exitCode() == ExitCode.UNREACHABLE) {
        List<String> diverged =
            DivergenceReport.request(connection, connection.addresses()).lines();
        if (!diverged.isEmpty()) {
          throw new CliException(ExitCode.UNREACHABLE, String.join("; ", diverged), failure);
        }
      }
      throw failure;
    }
  }

  private int show() {
    try (Admin admin = connection.admin()) {
      ClusterView view = ClusterView.read(connection, admin);
      // If a node does not respond, the data from the standard Admin API is still shown.
      NodeDiagnosticsClient.Diagnostics diagnostics =
          NodeDiagnosticsClient.query(
              connection.privateClient(), NodeDiagnosticsClient.addresses(view.running()));
      ReachabilityReport reachability =
          ReachabilityReport.request(view.running(), diagnostics.unresponsive());
      DivergenceReport divergence = DivergenceReport.request(connection, view);
      Map<Integer, NodeState> states = view.nodeStates();
      divergence.nodes().forEach(node -> states.put(node, NodeState.DIVERGED));
      ClusterDiagnosis diagnosis =
          ClusterDiagnosis.of(view.partitions(), states, diagnostics, new AdminAccess(admin));
      Optional<LoadInfo> load = ClusterLoads.fetch(connection.privateClient(), view.running());
      QuarantineReport quarantine = QuarantineReport.request(connection, view.running());
      FailureReport failures = FailureReport.request(connection, view.running());
      Map<Integer, NodeMode> modes =
          new TreeMap<>(BalanceClient.modes(connection.privateClient(), view.running()));
      if (output.isJson()) {
        ObjectNode report = json(view, diagnosis, load);
        ObjectNode byNode = report.putObject("modes");
        modes.forEach((node, mode) -> byNode.put(node.toString(), mode.toString()));
        divergence.nodes().forEach(report.putArray("divergedNodes")::add);
        output.json(reachability.addTo(failures.addTo(quarantine.addTo(report))));
      } else {
        print(view, diagnosis, load);
        modes.forEach((node, mode) ->
            output.line(
                "%s: node %d (see 'bin/milena cluster rebalance --status')".formatted(mode, node)));
        quarantine.lines().forEach(output::line);
        failures.lines().forEach(output::line);
        divergence.lines().forEach(output::line);
        reachability.lines().forEach(output::line);
      }
      CertificateReport.warning(connection, view.running()).ifPresent(output::warning);
      view.running().stream()
          .filter(node -> !diagnostics.unresponsive().contains(node.id()))
          .findFirst()
          .flatMap(node -> FormatsReport.warning(admin, node))
          .ifPresent(output::warning);
      if (view.leaderless().isPresent() || !reachability.reasons().isEmpty()) {
        return ExitCode.UNREACHABLE;
      }
      return diagnosis.issues().stream().anyMatch(issue -> issue.kind().stopsWrites())
          ? ExitCode.FAILURE
          : ExitCode.OK;
    }
  }

  private void print(ClusterView view, ClusterDiagnosis diagnosis, Optional<LoadInfo> load) {
    output.line("cluster   " + view.clusterId());
    output.line("metadata  " + metadata(view));
    output.line(
        "topics    %d with %d partitions: %d without a leader, %d under-replicated"
            .formatted(
                view.topics(),
                view.partitions().size(),
                view.withoutLeader(),
                view.underReplicated()));
    Table nodes =
        new Table(
            "NODE",
            "ADDRESS",
            "RACK",
            "STATE",
            "METADATA",
            "LAG",
            "LOAD",
            "LEADS",
            "PREFERRED",
            "REPLICAS",
            "IN SYNC");
    for (Node node : view.members()) {
      Roles counts = Roles.of(node.id(), view.partitions());
      nodes.row(
          node.id(),
          node.host() + ":" + node.port(),
          node.hasRack() ? node.rack() : "-",
          view.isUnresponsive(node)
              ? "no response"
              : node.isFenced() ? NodeState.FENCED : NodeState.LIVE,
          role(view, node.id()),
          lag(view, node.id()).map(String::valueOf).orElse("-"),
          load.map(LoadInfo::byNode)
              .map(loads -> loads.get(node.id()))
              .map(ClusterLoads::cores)
              .orElse("-"),
          counts.leads(),
          counts.preferred(),
          counts.replicas(),
          counts.inSync());
    }
    nodes.lines().forEach(output::line);
    if (!view.controllers().isEmpty()) {
      output.line(
          "controller-only nodes: "
              + view.controllers().stream()
                  .map(Node::id)
                  .sorted()
                  .map(String::valueOf)
                  .collect(Collectors.joining(", ")));
    }
    view.leaderless().ifPresent(leaderless -> leaderless.lines().forEach(output::line));
    for (PartitionHealthIssue issue : diagnosis.issues()) {
      output.line(
          "%s: %s %s: %s".formatted(issue.kind(), issue.topic(), issue.ranges(), issue.reason()));
    }
    diagnosis
        .shownTransactions()
        .forEach(each -> output.line("long transaction: " + each.reason()));
    if (diagnosis.transactions().size() > LongTransaction.SHOWN_MAX) {
      output.line(
          "%d more long-running transactions: 'bin/milena transactions list' shows all"
              .formatted(diagnosis.transactions().size() - LongTransaction.SHOWN_MAX));
    }
    load.map(LoadInfo::placed)
        .ifPresent(placed -> placed.forEach(set -> output.line(ClusterLoads.reason(set))));
    for (ClusterDiagnosis.Directory offline : diagnosis.offlineDirectories()) {
      output.line(
          "log directory %s of node %d cannot be used: its replicas are offline there until the disk is mounted, or repaired and the node restarted"
              .formatted(offline.path(), offline.node()));
    }
  }

  private static String metadata(ClusterView view) {
    if (view.leaderless().isPresent()) {
      return "no leader, see below";
    }
    return view.quorum()
        .map(quorum ->
            (quorum.leaderId() < 0 ? "no leader" : "leader node " + quorum.leaderId())
                + ", epoch %d, %d of %d voters needed, high watermark %d"
                    .formatted(
                        quorum.leaderEpoch(),
                        quorum.voters().size() / 2 + 1,
                        quorum.voters().size(),
                        quorum.highWatermark()))
        .orElseGet(() -> "controller node " + view.controller());
  }

  private static String role(ClusterView view, int node) {
    return view.quorum()
        .map(quorum ->
            quorum.leaderId() == node
                ? "leader"
                : has(quorum.voters(), node)
                    ? "voter"
                    : has(quorum.observers(), node) ? "observer" : "-")
        .orElse(view.controller() == node ? "controller" : "-");
  }

  private static boolean has(List<ReplicaState> states, int node) {
    return states.stream().anyMatch(state -> state.replicaId() == node);
  }

  /** Returns the node's lag in metadata log entries, if the quorum leader knows it. */
  private static Optional<Long> lag(ClusterView view, int node) {
    return view.quorum()
        .flatMap(quorum ->
            state(quorum, node)
                .filter(state -> state.logEndOffset() >= 0)
                .map(state -> lag(quorum, state)));
  }

  private static long lag(QuorumInfo quorum, ReplicaState state) {
    long end =
        state(quorum, quorum.leaderId())
            .map(ReplicaState::logEndOffset)
            .orElse(state.logEndOffset());
    return Math.max(0, end - state.logEndOffset());
  }

  private static Optional<ReplicaState> state(QuorumInfo quorum, int node) {
    return java.util.stream.Stream.concat(quorum.voters().stream(), quorum.observers().stream())
        .filter(state -> state.replicaId() == node)
        .findFirst();
  }

  private static ObjectNode json(
      ClusterView view, ClusterDiagnosis diagnosis, Optional<LoadInfo> load) {
    ObjectNode report =
        Output.object().put("clusterId", view.clusterId()).put("controller", view.controller());
    view.quorum()
        .ifPresent(quorum -> {
          ObjectNode metadata =
              report
                  .putObject("metadata")
                  .put("leader", quorum.leaderId())
                  .put("epoch", quorum.leaderEpoch())
                  .put("highWatermark", quorum.highWatermark());
          states(metadata.putArray("voters"), quorum, quorum.voters());
          states(metadata.putArray("observers"), quorum, quorum.observers());
        });
    view.leaderless()
        .ifPresent(leaderless ->
            report.putObject("metadata").put("leader", -1).put("reason", leaderless.reason()));
    ArrayNode nodes = report.putArray("nodes");
    for (Node node : view.members()) {
      Roles counts = Roles.of(node.id(), view.partitions());
      nodes
          .addObject()
          .put("id", node.id())
          .put("address", node.host() + ":" + node.port())
          .put("rack", node.rack())
          .put("controllerOnly", view.controllers().contains(node))
          .put("fenced", node.isFenced())
          .put("unresponsive", view.isUnresponsive(node))
          .put("loadMicros", load.map(LoadInfo::byNode).map(all -> all.get(node.id())).orElse(null))
          .put("metadata", role(view, node.id()))
          .put("leads", counts.leads())
          .put("preferred", counts.preferred())
          .put("replicas", counts.replicas())
          .put("inSync", counts.inSync());
    }
    report
        .put("topics", view.topics())
        .put("partitions", view.partitions().size())
        .put("partitionsWithoutLeader", view.withoutLeader())
        .put("partitionsUnderReplicated", view.underReplicated());
    ArrayNode found = report.putArray("issues");
    for (PartitionHealthIssue issue : diagnosis.issues()) {
      ObjectNode node =
          found.addObject().put("kind", issue.kind().toString()).put("topic", issue.topic());
      issue.partitions().forEach(node.putArray("partitions")::add);
      issue.state().replicas().forEach(node.putArray("replicas")::add);
      issue.state().inSync().forEach(node.putArray("inSync")::add);
      issue.state().missing().forEach(node.putArray("missing")::add);
      node.put("minInSync", issue.minInSync()).put("reason", issue.reason());
    }
    report.put("longTransactionsCount", diagnosis.transactions().size());
    ArrayNode open = report.putArray("longTransactions");
    diagnosis.shownTransactions().forEach(each -> open.add(json(each)));
    ArrayNode placed = report.putArray("placedByLoad");
    load.map(LoadInfo::placed)
        .ifPresent(sets ->
            sets.forEach(set ->
                placed
                    .addObject()
                    .put("set", set.id())
                    .put("partitions", set.partitions())
                    .put("preferredLeader", set.preferredLeader())
                    .put("placedLeader", set.placedLeader())
                    .put("leader", set.leader())
                    .put("loadMicros", set.load())));
    ArrayNode directories = report.putArray("deadLogDirectories");
    diagnosis
        .offlineDirectories()
        .forEach(each -> directories.addObject().put("node", each.node()).put("path", each.path()));
    return report;
  }

  private static ObjectNode json(LongTransaction transaction) {
    ProducerReport.Client client = transaction.client();
    ObjectNode report =
        Output.object()
            .put("transactionalId", transaction.transactionalId())
            .put("hanging", transaction.isHanging())
            .put("producer", transaction.producerId())
            .put("epoch", transaction.epoch())
            .put("client", client == null ? null : client.id())
            .put("host", client == null ? null : client.host())
            .put("since", Instant.ofEpochMilli(transaction.sinceMs()).toString())
            .put("partitionsCount", transaction.partitions().size());
    transaction.firstPartitions().forEach(report.putArray("partitions")::add);
    return report.put("reason", transaction.reason());
  }

  private static void states(ArrayNode array, QuorumInfo quorum, List<ReplicaState> states) {
    for (ReplicaState state : states) {
      array
          .addObject()
          .put("id", state.replicaId())
          .put("logEndOffset", state.logEndOffset())
          .put("lag", lag(quorum, state))
          .put("lastFetchMs", orNull(state.lastFetchTimestamp()))
          .put("lastCaughtUpMs", orNull(state.lastCaughtUpTimestamp()));
    }
  }

  private static @Nullable Long orNull(OptionalLong value) {
    return value.isPresent() ? value.getAsLong() : null;
  }

  private record AdminAccess(Admin admin) implements ClusterDiagnosis.Access {
    @Override
    public Map<String, Integer> minInSync(Set<String> topics) {
      Map<String, Integer> minimums = new HashMap<>();
      admin
          .describeConfigs(
              topics.stream()
                  .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                  .toList())
          .values()
          .forEach((topic, response) -> {
            try {
              Config config = Failures.await(response, "read the configuration of " + topic.name());
              minimums.put(
                  topic.name(),
                  Integer.parseInt(config.get(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG).value()));
            } catch (CliException e) {
              if (!Failures.isNotFound(e)) {
                throw e;
              }
            }
          });
      return minimums;
    }

    @Override
    public CompletionStage<List<String>> offlineDirectories(int node) {
      return admin
          .describeLogDirs(List.of(node))
          .allDescriptions()
          .toCompletionStage()
          .thenApply(byNode ->
              byNode.getOrDefault(node, Map.of()).entrySet().stream()
                  .filter(directory -> directory.getValue().error() != null)
                  .map(Map.Entry::getKey)
                  .toList());
    }
  }
}
