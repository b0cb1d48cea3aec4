package io.milena.broker.transaction.api;

import io.milena.broker.Stages;
import io.milena.broker.transaction.ProducerReport;
import io.milena.broker.transaction.TransactionRecord;
import io.milena.common.Clock;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.producer.ActiveProducer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Handles PRODUCER_REPORT, which lists the transactional producers that this node coordinates and
 * the producers that block the last stable offset of partitions that it leads. Published replica
 * views show which last stable offsets are stalled, and only those logs are queried for the
 * blocking transaction.
 */
public final class ProducerReportApi extends RpcHandler<Empty, ProducerReport> {

  public static final Rpc<Empty, ProducerReport> RPC =
      Rpc.of(
          PrivateApiKeys.PRODUCER_REPORT,
          "PRODUCER_REPORT",
          AccessLevel.CLIENT,
          Empty.class,
          ProducerReport.class);

  /** A last stable offset counts as stalled if it does not advance within this time. */
  private static final long STALL_THRESHOLD_MS = 500;

  private final Supplier<List<TransactionRecord.Stored>> coordinated;
  private final TransactionalClients clients;
  private final ReplicaDirectory replicas;
  private final Clock clock;

  /**
   * Creates the handler.
   *
   * @param coordinated supplies the transactional IDs that this node coordinates
   */
  public ProducerReportApi(
      Supplier<List<TransactionRecord.Stored>> coordinated,
      TransactionalClients clients,
      ReplicaDirectory replicas,
      Clock clock) {
    super(RPC);
    this.coordinated = coordinated;
    this.clients = clients;
    this.replicas = replicas;
    this.clock = clock;
  }

  @Override
  protected CompletionStage<ProducerReport> respond(ConnectionContext context, Empty request) {
    // List the producers before querying the logs, so that a producer that blocks a partition
    // throughout is included.
    List<ProducerReport.Producer> producers =
        coordinated.get().stream()
            .map(stored -> ProducerReport.Producer.of(stored, clients.of(stored.transactionalId())))
            .filter(producer -> producer.isOpen() || producer.client() != null)
            .toList();
    Map<Replica, Long> behind = new LinkedHashMap<>();
    for (Replica replica : replicas.all()) {
      ReplicaView view = replica.view();
      if (isBehind(view)) {
        behind.put(replica, view.lastStableOffset());
      }
    }
    CompletableFuture<ProducerReport> response = new CompletableFuture<>();
    if (behind.isEmpty()) {
      response.complete(buildResponse(producers, List.of()));
    } else {
      context.schedule(
          STALL_THRESHOLD_MS,
          () ->
              queryLogs(behind)
                  .thenAccept(heldBack -> response.complete(buildResponse(producers, heldBack))));
    }
    return response;
  }

  private static boolean isBehind(ReplicaView view) {
    return view.role() == ReplicaRole.LEADER && view.lastStableOffset() < view.highWatermark();
  }

  private static CompletionStage<List<ProducerReport.HeldBack>> queryLogs(
      Map<Replica, Long> behind) {
    List<CompletableFuture<Optional<ProducerReport.HeldBack>>> requested = new ArrayList<>();
    behind.forEach((replica, offset) -> {
      if (isBehind(replica.view()) && replica.view().lastStableOffset() == offset) {
        requested.add(
            replica
                .producers()
                .thenApply(producers -> heldBack(replica, offset, producers))
                .exceptionally(_ -> Optional.empty())
                .toCompletableFuture());
      }
    });
    return Stages.all(requested)
        .thenApply(found -> found.stream().flatMap(Optional::stream).toList());
  }

  /**
   * Returns the transaction that blocks the last stable offset, or empty if it has ended and its
   * marker is not replicated yet.
   */
  private static Optional<ProducerReport.HeldBack> heldBack(
      Replica replica, long lastStableOffset, List<ActiveProducer> producers) {
    return producers.stream()
        // A transaction can start below the last stable offset if its first records were deleted.
        .filter(producer ->
            producer.openTransactionFirstOffset() >= 0
                && producer.openTransactionFirstOffset() <= lastStableOffset)
        .min(Comparator.comparingLong(ActiveProducer::openTransactionFirstOffset))
        .map(producer ->
            new ProducerReport.HeldBack(
                replica.partition(),
                producer.producerId(),
                producer.epoch(),
                producer.lastTimestampMs()));
  }

  private ProducerReport buildResponse(
      List<ProducerReport.Producer> producers, List<ProducerReport.HeldBack> heldBack) {
    return new ProducerReport(clock.wallClockMs(), producers, heldBack);
  }
}
