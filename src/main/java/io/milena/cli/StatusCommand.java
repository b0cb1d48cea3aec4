package io.milena.cli;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.cli.cluster.ClusterView;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** Reports whether a node is running and the state of its cluster. */
@Command(
    name = "status",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = {
      "Show whether a node is running and the state of its cluster.",
      "With --data, shows the local node on that directory and its cluster. Otherwise shows the"
          + " cluster at --bootstrap if specified, or the node on the default directory."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  bin/milena status",
      "  bin/milena status --bootstrap broker.example:9092 --output json",
      "",
      "Exit codes: 0 running, 1 running but its HTTP server has failed, 3 not running,",
      "4 running but not responding in time."
    })
public final class StatusCommand implements Callable<Integer> {

  /** How long to wait for a local node to respond if --timeout is not specified. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

  @Option(names = "--data", paramLabel = "DIR", description = "A node's data directory.")
  private @Nullable Path data;

  @Mixin private Connection connection = new Connection();
  @Mixin private Output output = new Output();
  @Spec private @Nullable CommandSpec spec;

  /** The data directories of nodes that reported readiness but do not respond. */
  private final Set<Path> unresponsive = ConcurrentHashMap.newKeySet();

  /** Whether a local node has reported an error in its {@code milena.ready} file. */
  private boolean hasNodeError;

  /**
   * Whether the local node is controller-only, so that it cannot describe the cluster to a client.
   */
  private boolean isControllerOnly;

  @Override
  public Integer call() {
    ObjectNode report = Output.object();
    List<String> lines = new ArrayList<>();
    if (data != null || !isBootstrapGiven()) {
      DataDirectory directory =
          new DataDirectory(data == null ? DataDirectory.defaultPath() : data);
      List<DataDirectory> nodes = directory.nodes();
      if (!isBootstrapGiven()) {
        findUnresponsive(nodes);
      }
      boolean isReady =
          nodes.size() == 1
              ? describeOne(nodes.getFirst(), report, lines)
              : describeAll(nodes, report, lines);
      boolean isRunning = report.path("running").asBoolean();
      if (!isReady && (data != null || isRunning)) {
        if (!isRunning) {
          report.put("running", false).put("data", directory.path().toString());
          lines.add("not running (data: " + directory.path() + ")");
        }
        print(report, lines);
        return isRunning ? ExitCode.UNREACHABLE : ExitCode.NOT_FOUND;
      }
    }
    if (isControllerOnly) {
      print(report, lines);
      return hasNodeError ? ExitCode.FAILURE : ExitCode.OK;
    }
    int exitCode = describeCluster(report, lines);
    return exitCode == ExitCode.OK && hasNodeError ? ExitCode.FAILURE : exitCode;
  }

  /** Probes all nodes concurrently, because several may be hung. */
  private void findUnresponsive(List<DataDirectory> directories) {
    Duration timeout = isGiven("--timeout") ? connection.timeout() : RESPONSE_TIMEOUT;
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      for (DataDirectory directory : directories) {
        executor.execute(() ->
            directory
                .runningNode()
                .map(node -> directory.readiness(node).get("kafka"))
                .map(kafka -> Connection.parse(reachable(kafka)))
                .filter(kafka ->
                    !connection.isReachable(kafka.getHostString(), kafka.getPort(), timeout))
                .ifPresent(_ -> unresponsive.add(directory.path())));
      }
    }
  }

  /** Adds the status of the directory's only node to the report and returns whether it is ready. */
  private boolean describeOne(DataDirectory directory, ObjectNode report, List<String> lines) {
    Optional<ProcessHandle> node = directory.runningNode();
    return node.isPresent() && describeNode(directory, node.get(), report, lines);
  }

  /** Adds a line for each node and returns whether at least one is ready. */
  private boolean describeAll(
      List<DataDirectory> directories, ObjectNode report, List<String> lines) {
    boolean isAnyReady = false;
    ArrayNode processes = report.putArray("processes");
    for (DataDirectory directory : directories) {
      ObjectNode each = processes.addObject();
      List<String> reported = new ArrayList<>();
      if (describeOne(directory, each, reported)) {
        isAnyReady = true;
      }
      if (each.has("pid")) {
        report.put("running", true);
      } else {
        each.put("running", false).put("data", directory.path().toString());
        reported.add("not running");
      }
      lines.add(
          "%-11s %s%s%s"
              .formatted(
                  directory.path().getFileName(),
                  reported.getFirst(),
                  each.has("kafka") ? "  Kafka " + each.get("kafka").asText() : "",
                  each.has("error") ? "  " + each.get("error").asText() : ""));
    }
    return isAnyReady;
  }

  /** Adds the status of the process to the report and returns whether the node is ready. */
  private boolean describeNode(
      DataDirectory directory, ProcessHandle node, ObjectNode report, List<String> lines) {
    Map<String, String> readiness = new LinkedHashMap<>(directory.readiness(node));
    readiness.computeIfPresent("error", (_, error) -> error + " (log: " + directory.log() + ")");
    hasNodeError |= readiness.containsKey("error");
    String uptime =
        node.info()
            .startInstant()
            .map(start -> ", up " + duration(Duration.between(start, Instant.now())))
            .orElse("");
    report.put("running", true).put("pid", node.pid()).put("data", directory.path().toString());
    lines.add("running (pid " + node.pid() + uptime + ")");
    lines.add("data        " + directory.path());
    readiness.forEach((key, value) -> {
      if (!key.equals("pid")) {
        report.put(key, value);
        lines.add("%-11s %s".formatted(key, value));
      }
    });
    boolean isUnresponsive = unresponsive.contains(directory.path());
    report.put("ready", !readiness.isEmpty() && !isUnresponsive);
    if (isUnresponsive) {
      String error = "not responding: the node is hung, stopping or overloaded";
      report.put("error", error);
      lines.add(error + " (log: " + directory.log() + ")");
      return false;
    }
    if (readiness.isEmpty()) {
      String step = directory.startupStep(node).map(text -> ": " + text).orElse("");
      lines.add("not ready yet" + step + " (log: " + directory.log() + ")");
      return false;
    }
    String kafka = readiness.get("kafka");
    if (kafka != null && !isBootstrapGiven()) {
      connection.bootstrap(reachable(kafka));
      isControllerOnly = DataDirectory.isControllerOnly(readiness);
    }
    return true;
  }

  private int describeCluster(ObjectNode report, List<String> lines) {
    boolean isNodeKnown = report.path("running").asBoolean();
    try (Admin admin = connection.admin()) {
      ClusterView view = ClusterView.read(connection, admin);
      String id = view.clusterId();
      report.put("running", true).put("bootstrap", connection.bootstrap()).put("clusterId", id);
      report.put("controller", view.controller());
      ArrayNode nodeList = report.putArray("nodes");
      Table table = new Table("NODE", "ADDRESS", "RACK", "ROLE");
      view.nodes()
          .forEach(node -> {
            String address = node.host() + ":" + node.port();
            nodeList
                .addObject()
                .put("id", node.id())
                .put("address", address)
                .put("rack", node.rack())
                .put("fenced", node.isFenced());
            table.row(
                node.id(),
                address,
                node.hasRack() ? node.rack() : "-",
                node.isFenced() ? "fenced" : "");
          });
      report
          .put("topics", view.topics())
          .put("partitions", view.partitions().size())
          .put("partitionsWithoutLeader", view.withoutLeader())
          .put("partitionsUnderReplicated", view.underReplicated());
      lines.add("cluster     " + id);
      lines.add(
          "topics      %d with %d partitions, %d without a leader, %d under-replicated"
              .formatted(
                  view.topics(),
                  view.partitions().size(),
                  view.withoutLeader(),
                  view.underReplicated()));
      lines.addAll(table.lines());
      view.leaderless()
          .ifPresent(leaderless -> {
            report.put("error", leaderless.reason());
            lines.addAll(leaderless.lines());
          });
      print(report, lines);
      return view.leaderless().isPresent() ? ExitCode.UNREACHABLE : ExitCode.OK;
    } catch (CliException e) {
      if (e.exitCode() != ExitCode.UNREACHABLE) {
        throw e;
      }
      report.put("error", e.getMessage());
      if (!isNodeKnown) {
        report.put("running", false);
      }
      lines.add(e.getMessage());
      print(report, lines);
      return isNodeKnown || isTimeout(e) ? ExitCode.UNREACHABLE : ExitCode.NOT_FOUND;
    }
  }

  private static boolean isTimeout(CliException failure) {
    return failure.getCause() instanceof org.apache.kafka.common.errors.TimeoutException;
  }

  /** Returns the address to connect to, replacing a wildcard host with the loopback address. */
  static String reachable(String listener) {
    int colon = listener.lastIndexOf(':');
    String host = listener.substring(0, Math.max(colon, 0));
    return switch (host) {
      case "0.0.0.0", "", "*" -> "127.0.0.1" + listener.substring(Math.max(colon, 0));
      case "[::]", "::" -> "[::1]" + listener.substring(colon);
      default -> listener;
    };
  }

  static String duration(Duration duration) {
    long hours = duration.toHours();
    return hours >= 48
        ? duration.toDays() + " days"
        : hours > 0
            ? "%d h %d min".formatted(hours, duration.toMinutesPart())
            : duration.toMinutes() > 0
                ? "%d min %d s".formatted(duration.toMinutes(), duration.toSecondsPart())
                : duration.toSeconds() + " s";
  }

  private boolean isBootstrapGiven() {
    return System.getenv("MILENA_BOOTSTRAP") != null
        || isGiven("--bootstrap")
        || isGiven("--profile");
  }

  private boolean isGiven(String option) {
    ParseResult parsed = spec == null ? null : spec.commandLine().getParseResult();
    return parsed != null && parsed.hasMatchedOption(option);
  }

  private void print(ObjectNode report, List<String> lines) {
    if (output.isJson()) {
      output.json(report);
    } else {
      lines.forEach(output::line);
    }
  }
}
