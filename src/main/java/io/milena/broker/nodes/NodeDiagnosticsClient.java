package io.milena.broker.nodes;

import io.milena.broker.monitor.health.QuarantinedLogs;
import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.broker.nodes.ReplicaStallsApi.InterimMinimum;
import io.milena.broker.transaction.LongTransaction;
import io.milena.broker.transaction.ProducerReport;
import io.milena.broker.transaction.api.ProducerReportApi;
import io.milena.common.TaskFailures;
import io.milena.common.threads.Threads;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.network.peer.PrivateClient;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.security.quota.QuotaUtilization;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects diagnostics that only individual nodes have, such as why their partitions are stalled.
 */
public final class NodeDiagnosticsClient {

  private static final Logger LOG = LoggerFactory.getLogger(NodeDiagnosticsClient.class);
  private static final int TIMEOUT_MS = 2_000;
  private static final Executor THREAD_PER_TASK = Threads.perTask("node-diagnostics");

  /**
   * The combined responses of the nodes.
   *
   * @param transactions the transactions that block read_committed consumers, longest first
   * @param unresponsive the IDs of the nodes that did not respond within {@value #TIMEOUT_MS} ms,
   *     for example because they are stuck
   * @param interimMinimums the caps on {@code min.insync.replicas} of growing partitions
   */
  public record Diagnostics(
      List<ReplicaStallReason> stallReasons,
      List<LongTransaction> transactions,
      Set<Integer> unresponsive,
      Map<TopicPartition, Integer> interimMinimums) {}

  private NodeDiagnosticsClient() {}

  /**
   * Queries all given nodes in parallel, and waits for their responses.
   *
   * @param client sends the requests
   * @param nodes a Kafka listener address for each node ID, which may be unresolved
   */
  public static Diagnostics query(PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    CompletableFuture<Collection<ProducerReport>> reports =
        CompletableFuture.supplyAsync(() -> producers(client, nodes), THREAD_PER_TASK);
    Map<Integer, ReplicaStallsApi.Response> reported =
        query(client, nodes, ReplicaStallsApi.RPC, response -> response);
    Set<Integer> unresponsive = new TreeSet<>(nodes.keySet());
    unresponsive.removeAll(reported.keySet());
    return new Diagnostics(
        reported.values().stream().flatMap(each -> each.stalls().stream()).toList(),
        LongTransaction.find(reports.join()),
        unresponsive,
        reported.values().stream()
            .flatMap(each -> Stream.ofNullable(each.interimMinimums()).flatMap(List::stream))
            .collect(Collectors.toMap(InterimMinimum::partition, InterimMinimum::size, Math::max)));
  }

  /** Runs {@link #query} asynchronously for all unfenced nodes. */
  public static CompletableFuture<Diagnostics> queryAll(PrivateClient client, MetadataImage image) {
    return CompletableFuture.supplyAsync(
        () -> query(client, serving(image.nodes().values())), THREAD_PER_TASK);
  }

  /** Runs {@link #failures} asynchronously for all unfenced nodes. */
  public static CompletableFuture<Map<Integer, List<TaskFailures.Failure>>> allFailures(
      PrivateClient client, MetadataImage image) {
    return queryMembers(client, image, TaskFailuresApi.RPC, TaskFailuresApi.Response::failures);
  }

  /**
   * Sends a request to all unfenced nodes, including controller-only ones.
   *
   * @param content converts each response as soon as it arrives
   * @return the responses that arrive, by node ID
   */
  public static <R, A> CompletableFuture<Map<Integer, A>> queryMembers(
      PrivateClient client, MetadataImage image, Rpc<Empty, R> rpc, Function<R, A> content) {
    return CompletableFuture.supplyAsync(
        () -> query(client, serving(image.members().values()), rpc, content), THREAD_PER_TASK);
  }

  private static Map<Integer, InetSocketAddress> serving(Collection<NodeImage> nodes) {
    Map<Integer, InetSocketAddress> serving = new HashMap<>();
    for (NodeImage each : nodes) {
      if (!each.fenced()) {
        NodeImage.Endpoint endpoint = each.endpointForNodes();
        serving.put(
            each.id(), InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()));
      }
    }
    return serving;
  }

  /** Returns the failed replicas and tasks of each node that responds, by node ID. */
  public static Map<Integer, List<TaskFailures.Failure>> failures(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return query(client, nodes, TaskFailuresApi.RPC, TaskFailuresApi.Response::failures);
  }

  /** Returns the transactional producer reports of the nodes that respond. */
  public static Collection<ProducerReport> producers(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return query(client, nodes, ProducerReportApi.RPC, report -> report).values();
  }

  /** Returns the unresolved client addresses of nodes, by node ID. */
  public static Map<Integer, InetSocketAddress> addresses(Collection<Node> nodes) {
    return nodes.stream()
        .collect(
            Collectors.toMap(
                Node::id, node -> InetSocketAddress.createUnresolved(node.host(), node.port())));
  }

  /**
   * Returns the clients with the highest quota utilization on each node that responds, by node ID.
   */
  public static Map<Integer, List<QuotaUtilization>> quotas(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return query(client, nodes, QuotaUtilizationApi.RPC, QuotaUtilizationApi.Response::quotas);
  }

  /** Returns the quarantined logs of each node that responds, by node ID. */
  public static Map<Integer, QuarantinedLogs> quarantinedLogs(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return query(client, nodes, QuarantinedLogsApi.RPC, logs -> logs);
  }

  /**
   * Sends a request to all nodes in parallel, and returns the responses that arrive, by node ID.
   */
  private static <R, A> Map<Integer, A> query(
      PrivateClient client,
      Map<Integer, InetSocketAddress> nodes,
      Rpc<Empty, R> rpc,
      Function<R, A> content) {
    Map<Integer, A> reports = new ConcurrentSkipListMap<>();
    try (ExecutorService threads = Threads.scope("node-diagnostics")) {
      nodes.forEach((id, node) ->
          threads.execute(() -> {
            try {
              InetSocketAddress address =
                  new InetSocketAddress(node.getHostString(), node.getPort());
              reports.put(id, content.apply(rpc.query(client, address, Empty.BODY, TIMEOUT_MS)));
            } catch (IOException failure) {
              LOG.debug("Failed to get diagnostics from node {}: {}", id, failure.toString());
            }
          }));
    }
    return reports;
  }
}
