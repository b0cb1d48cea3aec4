package io.milena.cli.cluster;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.milena.broker.balance.BalanceApi;
import io.milena.cli.CliException;
import io.milena.cli.Connection;
import io.milena.cli.ExitCode;
import io.milena.cli.Failures;
import io.milena.cli.Output;
import io.milena.cli.Table;
import io.milena.common.notation.DurationText;
import io.milena.common.notation.SettingText;
import io.milena.metadata.balance.BalanceStatus;
import io.milena.metadata.image.NodeMode;
import io.milena.network.peer.PrivateClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import javax.security.sasl.SaslException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;

/** Sends balancing requests to a live node, and follows their progress. */
public final class BalanceClient {

  private static final long POLL_MS_MIN = 500;
  private static final long POLL_MS_MAX = 5_000;

  /** The shortest time between two lines of progress. */
  private static final long LINE_MS = 5_000;

  private static final int MODES_TIMEOUT_MS = 2_000;
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private final Connection connection;
  private PrivateClient client;
  private final Output output;

  /**
   * The nodes to try. The one that responded last comes first, because it knows the last change.
   */
  private final List<InetSocketAddress> nodes = new ArrayList<>();

  public BalanceClient(Connection connection, Output output) {
    this.connection = connection;
    this.client = connection.privateClient();
    this.output = output;
    try (Admin admin = connection.admin()) {
      Failures.await(admin.describeCluster().nodes(), "list the nodes")
          .forEach(node -> nodes.add(new InetSocketAddress(node.host(), node.port())));
    }
  }

  /**
   * Sends a request to the first node that responds. All requests can be repeated safely.
   *
   * @param description the operation, phrased to follow "cannot"
   * @return the status, or empty for a request that changes something
   */
  public Optional<BalanceStatus> send(BalanceApi.Request request, String description) {
    String reason = "no node is live";
    for (int tried = 0; tried < nodes.size(); tried++) {
      try {
        return BalanceApi.call(
            client, nodes.getFirst(), request, (int) connection.timeout().toMillis());
      } catch (IOException unreachable) {
        reason = String.valueOf(unreachable.getMessage());
        if (unreachable.getCause() instanceof SaslException) {
          // A local node has the new password by now.
          client = connection.privateClient();
          reason +=
              ". If a node has just been removed, the generated password of admin has changed";
        }
        Collections.rotate(nodes, -1);
      } catch (ApiException rejected) {
        throw new CliException(
            exitCode(rejected), "cannot " + description + ": " + rejected.getMessage(), rejected);
      }
    }
    throw new CliException(ExitCode.UNREACHABLE, "cannot " + description + ": " + reason);
  }

  private static int exitCode(ApiException rejected) {
    return switch (Errors.forException(rejected)) {
      case BROKER_ID_NOT_REGISTERED, UNKNOWN_TOPIC_OR_PARTITION -> ExitCode.NOT_FOUND;
      case REQUEST_TIMED_OUT -> ExitCode.UNREACHABLE;
      case REASSIGNMENT_IN_PROGRESS -> ExitCode.CONFLICT;
      default -> ExitCode.FAILURE;
    };
  }

  /** Returns the modes of the nodes that are not active, or none if no node reports them. */
  static Map<Integer, NodeMode> modes(PrivateClient client, List<Node> nodes) {
    for (Node node : nodes) {
      try {
        return BalanceApi.modes(
            client, new InetSocketAddress(node.host(), node.port()), MODES_TIMEOUT_MS);
      } catch (IOException | ApiException other) {
        // Kafka has no modes, so try the next node.
      }
    }
    return Map.of();
  }

  BalanceStatus status() {
    return send(new BalanceApi.GetStatus(), "read the progress").orElseThrow();
  }

  /** Prints the progress and each blocker to standard error until a condition holds. */
  BalanceStatus await(Predicate<BalanceStatus> isDone) {
    Set<String> reported = new HashSet<>();
    String printed = "";
    long waitedMs = 0;
    long nextLineMs = 0;
    while (true) {
      BalanceStatus status = status();
      status.blockers().stream().filter(reported::add).forEach(output::warning);
      if (isDone.test(status)) {
        return status;
      }
      if (waitedMs >= nextLineMs && status.movesLeft() > 0 && !progress(status).equals(printed)) {
        nextLineMs = waitedMs + LINE_MS;
        printed = progress(status);
        output.note(printed);
      }
      long pauseMs = pauseMs(waitedMs);
      pause(pauseMs);
      waitedMs += pauseMs;
    }
  }

  /**
   * Returns the pause before the next poll. It grows with the time already waited, because each
   * poll makes a node query all nodes and plan all remaining moves.
   */
  static long pauseMs(long waitedMs) {
    return Math.clamp(waitedMs / 5, POLL_MS_MIN, POLL_MS_MAX);
  }

  /**
   * Waits until a node meets a condition or is no longer registered.
   *
   * @throws CliException if the node leaves the given mode
   */
  BalanceStatus awaitNode(int nodeId, NodeMode mode, Predicate<BalanceStatus.NodeStatus> isDone) {
    return await(status -> {
      Optional<BalanceStatus.NodeStatus> node = status.node(nodeId);
      if (node.isPresent() && !node.get().mode().equals(mode.toString())) {
        throw new CliException(
            ExitCode.FAILURE,
            "another client changed the mode of node %d to %s"
                .formatted(nodeId, node.get().mode()));
      }
      return node.map(isDone::test).orElse(true);
    });
  }

  /** Makes a node active again, unless it is in a different mode than the given one. */
  void endMode(int nodeId, NodeMode mode) {
    String current =
        status().node(nodeId).map(BalanceStatus.NodeStatus::mode).orElse(mode.toString());
    if (!current.equals(mode.toString()) && !current.equals(NodeMode.ACTIVE.toString())) {
      throw new CliException(
          ExitCode.CONFLICT, "the mode of node %d is %s, not %s".formatted(nodeId, current, mode));
    }
    send(new BalanceApi.ChangeMode(nodeId, NodeMode.ACTIVE), "activate node " + nodeId);
    printResult("active: node " + nodeId, status());
  }

  static void pause(long millis) {
    try {
      Thread.sleep(millis);
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw new CliException(
          ExitCode.FAILURE, "interrupted; the cluster continues the operation", interrupted);
    }
  }

  /** Describes the remaining work in one line. */
  static String progress(BalanceStatus status) {
    return status.movesLeft() == 0
        ? "nothing to move"
        : "%d partition move(s) and %s left: at least %s at the throttle of %s/s"
            .formatted(
                status.movesLeft(),
                SettingText.size(status.bytesLeft()),
                DurationText.format(Math.max(1, status.secondsLeft()) * 1_000),
                SettingText.size(status.bytesPerSecond()));
  }

  /** Prints a result in one line, or as JSON together with the status. */
  void printResult(String result, BalanceStatus status) {
    if (output.isJson()) {
      output.json(
          Output.object().put("result", result).setAll(MAPPER.<ObjectNode>valueToTree(status)));
    } else {
      output.line(result);
    }
  }

  /** Prints a result like {@link #printResult}, followed by the current and planned shares. */
  void printWithNodes(String result, BalanceStatus status) {
    printResult(result, status);
    if (!output.isJson()) {
      Table table =
          new Table(
              "NODE", "MODE", "LEADS", "REPLICAS", "SIZE", "PLANNED REPLICAS", "PLANNED SIZE");
      for (BalanceStatus.NodeStatus node : status.nodes()) {
        table.row(
            node.node(),
            node.live() ? node.mode() : node.mode() + ", down",
            node.leads(),
            node.replicas(),
            SettingText.size(node.bytes()),
            node.plannedReplicas(),
            SettingText.size(node.plannedBytes()));
      }
      table.lines().forEach(output::line);
      output.note("the sizes exclude very small partitions");
    }
  }

  /** Reports that the removal of a node can end the credentials that this command used. */
  void noteRevocation() {
    if (connection.usesTls() && !output.isJson()) {
      output.note(
          "in a cluster with --secure, a removal changes the generated password of admin to the"
              + " one in each node's client.properties, and a new node needs a token: see"
              + " docs/operations/node-keys.md");
    }
  }
}
