package io.milena.wire;

import io.milena.cluster.trouble.Hindrance;
import io.milena.cluster.trouble.QuarantinedLogs;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.NodeImage;
import io.milena.quota.QuotaUse;
import io.milena.transaction.LongTransaction;
import io.milena.transaction.ProducerReport;
import io.milena.wire.handler.PrivateApi;
import io.milena.wire.handler.nodes.HindrancesApi;
import io.milena.wire.handler.nodes.QuarantinedLogsApi;
import io.milena.wire.handler.nodes.QuotaUsesApi;
import io.milena.wire.handler.transactions.ProducerReportApi;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import org.apache.kafka.common.Node;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks nodes what keeps partitions back that only those know which have them. */
public final class HindrancesClient {

  private static final Logger LOG = LoggerFactory.getLogger(HindrancesClient.class);
  private static final int TIMEOUT_MS = 2_000;

  /**
   * What nodes say.
   *
   * @param transactions that keep committed readers waiting, the longest first
   * @param silent ids of those that did not answer within {@value #TIMEOUT_MS} ms, being stuck say
   */
  public record Told(
      List<Hindrance> hindrances, List<LongTransaction> transactions, Set<Integer> silent) {}

  /** Reads an answer. */
  private interface Decoder<A> {
    A decode(ByteBuffer body) throws IOException;
  }

  private HindrancesClient() {}

  /**
   * Asks all of them at once, and waits for their answers.
   *
   * @param client asks them
   * @param nodes a Kafka listener of each, by the node's id; its name may be unresolved
   */
  public static Told ask(PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    CompletableFuture<Collection<ProducerReport>> reports =
        CompletableFuture.supplyAsync(
            () -> producers(client, nodes), task -> Thread.ofVirtual().start(task));
    Map<Integer, List<Hindrance>> told =
        ask(client, nodes, PrivateApi.HINDRANCES, HindrancesApi.VERSION, Hindrance::decode);
    Set<Integer> silent = new TreeSet<>(nodes.keySet());
    silent.removeAll(told.keySet());
    return new Told(
        told.values().stream().flatMap(List::stream).toList(),
        LongTransaction.find(reports.join()),
        silent);
  }

  /** {@link #ask} for a node, which asks all that serve and does not wait. */
  public static CompletableFuture<Told> askAll(PrivateClient client, MetadataImage image) {
    Map<Integer, InetSocketAddress> serving = new HashMap<>();
    for (NodeImage each : image.nodes().values()) {
      if (!each.fenced()) {
        NodeImage.Endpoint endpoint = each.endpointForNodes();
        serving.put(
            each.id(), InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()));
      }
    }
    return CompletableFuture.supplyAsync(
        () -> ask(client, serving),
        task -> Thread.ofVirtual().name("milena-hindrances").start(task));
  }

  /** What nodes know of transactional producers; asked like {@link #ask}. */
  public static Collection<ProducerReport> producers(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return ask(
            client,
            nodes,
            PrivateApi.PRODUCER_REPORT,
            ProducerReportApi.VERSION,
            ProducerReport::decode)
        .values();
  }

  /** Where clients reach nodes, by their ids; names are looked up when the nodes are asked. */
  public static Map<Integer, InetSocketAddress> addresses(Collection<Node> nodes) {
    return nodes.stream()
        .collect(
            Collectors.toMap(
                Node::id, node -> InetSocketAddress.createUnresolved(node.host(), node.port())));
  }

  /** Who uses most of the client quotas, by the node's id; asked like {@link #ask}. */
  public static Map<Integer, List<QuotaUse>> quotas(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return ask(client, nodes, PrivateApi.QUOTA_USES, QuotaUsesApi.VERSION, QuotaUse::decode);
  }

  /** Returns the quarantined logs of each node that responds, by node ID. */
  public static Map<Integer, QuarantinedLogs> quarantinedLogs(
      PrivateClient client, Map<Integer, InetSocketAddress> nodes) {
    return ask(
        client,
        nodes,
        PrivateApi.QUARANTINED_LOGS,
        QuarantinedLogsApi.VERSION,
        QuarantinedLogs::decode);
  }

  /** The answers of those that gave one. */
  private static <A> Map<Integer, A> ask(
      PrivateClient client,
      Map<Integer, InetSocketAddress> nodes,
      short api,
      short version,
      Decoder<A> decoder) {
    Map<Integer, A> told = new ConcurrentSkipListMap<>();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      nodes.forEach((id, node) ->
          threads.execute(() -> {
            try {
              InetSocketAddress address =
                  new InetSocketAddress(node.getHostString(), node.getPort());
              told.put(
                  id,
                  decoder.decode(
                      client.ask(address, api, version, ByteBuffer.allocate(0), TIMEOUT_MS)));
            } catch (IOException failure) {
              LOG.debug("node {} does not say what keeps it back: {}", id, failure.toString());
            }
          }));
    }
    return told;
  }
}
