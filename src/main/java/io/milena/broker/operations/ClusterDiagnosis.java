package io.milena.broker.operations;

import io.milena.broker.monitor.health.NodeState;
import io.milena.broker.monitor.health.PartitionHealthIssue;
import io.milena.broker.monitor.health.PartitionState;
import io.milena.broker.nodes.NodeDiagnosticsClient;
import io.milena.broker.transaction.LongTransaction;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The health of a cluster, as {@code milena cluster} and {@code GET /cluster} report it.
 *
 * @param issues the problems of partitions, most severe first
 * @param transactions the transactions that block read_committed consumers, longest first
 * @param offlineDirectories the failed log directories (KIP-112), ordered by node and path. Nodes
 *     are queried for them only if a partition has a problem, and one that does not respond is
 *     omitted.
 */
public record ClusterDiagnosis(
    List<PartitionHealthIssue> issues,
    List<LongTransaction> transactions,
    List<Directory> offlineDirectories) {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterDiagnosis.class);

  /** The requests that only an unhealthy cluster needs. */
  public interface Access {
    /** Returns the {@code min.insync.replicas} of each topic that still exists. */
    Map<String, Integer> minInSync(Set<String> topics);

    /** Requests the paths of a node's offline log directories. The stage must have a timeout. */
    CompletionStage<List<String>> offlineDirectories(int node);
  }

  /** A log directory of a node. */
  public record Directory(int node, String path) {}

  /** The number of partitions for which a node has each role. */
  public record Roles(long leads, long preferred, long replicas, long inSync) {
    public static Roles of(int node, List<PartitionState> partitions) {
      return new Roles(
          count(partitions, each -> each.leader() == node),
          count(partitions, each -> each.replicas().indexOf(node) == 0),
          count(partitions, each -> each.replicas().contains(node)),
          count(partitions, each -> each.inSync().contains(node)));
    }
  }

  /**
   * Diagnoses a cluster, and blocks until the nodes have responded.
   *
   * @param partitions all partitions, ordered by topic and partition
   * @param reported what the nodes know about their own replicas
   */
  public static ClusterDiagnosis of(
      List<PartitionState> partitions,
      Map<Integer, NodeState> nodes,
      NodeDiagnosticsClient.Diagnostics reported,
      Access access) {
    Set<String> suspects = new HashSet<>();
    partitions.stream()
        .filter(each -> !each.missing().isEmpty())
        .forEach(each -> suspects.add(each.topic()));
    reported.stallReasons().forEach(each -> suspects.add(each.topic()));
    Map<String, Integer> configured = access.minInSync(suspects);
    ToIntFunction<PartitionState> minInSync =
        each ->
            Math.min(
                configured.getOrDefault(each.topic(), 1),
                reported
                    .interimMinimums()
                    .getOrDefault(
                        new TopicPartition(each.topic(), each.partition()), Integer.MAX_VALUE));
    List<PartitionHealthIssue> issues =
        PartitionHealthIssue.find(partitions, nodes, minInSync, reported.stallReasons());
    return new ClusterDiagnosis(
        issues, reported.transactions(), issues.isEmpty() ? List.of() : findOffline(nodes, access));
  }

  private static List<Directory> findOffline(Map<Integer, NodeState> nodes, Access access) {
    Map<Integer, CompletionStage<List<String>>> responses = new TreeMap<>();
    nodes.forEach((node, state) -> {
      if (state == NodeState.LIVE) {
        responses.put(node, access.offlineDirectories(node));
      }
    });
    List<Directory> offline = new ArrayList<>();
    responses.forEach((node, response) -> {
      try {
        response.toCompletableFuture().join().stream()
            .sorted()
            .forEach(path -> offline.add(new Directory(node, path)));
      } catch (CompletionException failure) {
        LOG.debug(
            "Failed to describe the log directories of node {}: {}", node, failure.toString());
      }
    });
    return offline;
  }

  /** Returns the number of partitions without a leader. */
  public static long withoutLeader(List<PartitionState> partitions) {
    return count(partitions, each -> !each.hasLeader());
  }

  /** Returns how many partitions have fewer in-sync replicas than their replication factor. */
  public static long underReplicated(List<PartitionState> partitions) {
    return count(partitions, PartitionState::isUnderReplicated);
  }

  private static long count(List<PartitionState> partitions, Predicate<PartitionState> filter) {
    return partitions.stream().filter(filter).count();
  }

  /** Returns the transactions that a report lists. */
  public List<LongTransaction> shownTransactions() {
    return transactions.stream().limit(LongTransaction.SHOWN_MAX).toList();
  }
}
