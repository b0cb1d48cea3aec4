package io.milena.cli.cluster;

import io.milena.cli.Connection;
import io.milena.cli.Failures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.LeaderNotAvailableException;

/**
 * The diagnosis of a metadata quorum that has no leader because a majority of its voters is
 * unavailable. The remaining nodes can report only the last known state of the cluster.
 *
 * @param reason the server's error message, which names the nodes that must be running
 * @param unresponsive the IDs of the unresponsive nodes, in ascending order
 */
public record LeaderlessQuorum(String reason, Set<Integer> unresponsive) {

  /** How long to retry the request for the reason, since it may be sent to a node that is down. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(3);

  private static final Duration RETRY_INTERVAL = Duration.ofMillis(100);
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Finds the unresponsive nodes after a DescribeQuorum request has timed out.
   *
   * @return the diagnosis, or empty if the quorum has a leader
   */
  static Optional<LeaderlessQuorum> find(Connection connection, List<Node> nodes) {
    return reason(connection)
        .map(reason -> new LeaderlessQuorum(reason, unresponsive(connection, nodes)));
  }

  /**
   * Returns the server's error message. Retries are disabled, because a client that retries until
   * its timeout discards the message.
   */
  private static Optional<String> reason(Connection connection) {
    long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
    try (Admin admin = connection.adminWithoutRetries()) {
      while (true) {
        try {
          var _ = admin.describeMetadataQuorum().quorumInfo().get();
          return Optional.empty();
        } catch (ExecutionException failure) {
          for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LeaderNotAvailableException) {
              return Optional.of(String.valueOf(cause.getMessage()));
            }
          }
          if (System.nanoTime() - deadline > 0) {
            throw Failures.failed("describe the metadata quorum", failure);
          }
          Thread.sleep(RETRY_INTERVAL);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw Failures.failed("describe the metadata quorum", interrupted);
    }
  }

  private static Set<Integer> unresponsive(Connection connection, List<Node> nodes) {
    Set<Integer> unresponsive = new ConcurrentSkipListSet<>();
    try (ExecutorService probes = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Node node : nodes) {
        probes.execute(() -> {
          if (!connection.isReachable(node.host(), node.port(), PROBE_TIMEOUT)) {
            unresponsive.add(node.id());
          }
        });
      }
    }
    return unresponsive;
  }

  /** Returns output lines that describe the problem, the remedy and the impact. */
  public List<String> lines() {
    String missing =
        unresponsive.isEmpty()
            ? "All nodes are responding, so a leader should be elected soon."
            : "No response from "
                + (unresponsive.size() == 1 ? "node " : "nodes ")
                + String.join(", ", unresponsive.stream().map(String::valueOf).toList())
                + ": start "
                + (unresponsive.size() == 1 ? "it" : "them")
                + " again, each on its own data directory.";
    return List.of(
        reason + ".",
        missing,
        "Until then, do not restart the running brokers: they keep serving the partitions whose"
            + " in-sync replicas are all running. Metadata cannot be changed, and this output shows"
            + " the last known state.");
  }
}
