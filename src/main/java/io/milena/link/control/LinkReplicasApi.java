package io.milena.link.control;

import io.milena.broker.Stages;
import io.milena.broker.coordinator.actor.TransactionMarker;
import io.milena.link.CopyProgress;
import io.milena.link.LinkAges;
import io.milena.link.client.LocalBrokers;
import io.milena.metadata.image.Mirror;
import io.milena.metadata.image.Mirror.State;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApi.AccessLevel;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.storage.producer.ActiveProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;

/** LINK_REPLICAS: reports this node's replicas of some topics of a link. */
public final class LinkReplicasApi
    extends RpcHandler<LinkReplicasApi.Request, LinkReplicasApi.Response> {

  static final Rpc<Request, Response> RPC =
      Rpc.of(
          PrivateApiKeys.LINK_REPLICAS,
          "LINK_REPLICAS",
          AccessLevel.NODE,
          Request.class,
          Response.class);

  private static final int MARKER_TIMEOUT_MS = 10_000;

  /**
   * A request.
   *
   * @param withProducers whether leaders report their producers. The leaders of a topic that is
   *     failing over also abort its open transactions, once the switch offsets are recorded.
   */
  public record Request(List<String> topics, boolean withProducers) {}

  /**
   * The replicas, as of the metadata with an index.
   *
   * @param ages the ages that the node knows, by link
   */
  public record Response(long metadataIndex, List<Report> replicas, Map<String, LinkAges> ages) {}

  /** The state of one replica; see {@link ReplicaView} and {@link CopyProgress}. */
  public record Report(
      String topic,
      int partition,
      int nodeId,
      ReplicaRole role,
      int leaderEpoch,
      long logStartOffset,
      long lastStableOffset,
      long highWatermark,
      long logEndOffset,
      long copiedOffset,
      long lagOffsets,
      long completeAtMs,
      String problem,
      List<ActiveProducer> producers) {
    TopicPartition id() {
      return new TopicPartition(topic, partition);
    }
  }

  private final LocalBrokers local;
  private final Supplier<Map<String, LinkAges>> ages;
  private final Function<Replica, Optional<CopyProgress>> progress;

  public LinkReplicasApi(
      LocalBrokers local,
      Function<Replica, Optional<CopyProgress>> progress,
      Supplier<Map<String, LinkAges>> ages) {
    super(RPC);
    this.ages = ages;
    this.local = local;
    this.progress = progress;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Request request) {
    long index = local.image().appliedIndex();
    List<CompletableFuture<Report>> reports = new ArrayList<>();
    for (Replica replica : replicas(request.topics())) {
      // The view comes first, so that the producers include those of all its batches.
      ReplicaView view = replica.view();
      CompletionStage<List<ActiveProducer>> producers =
          request.withProducers() && view.role() == ReplicaRole.LEADER
              ? replica.producers()
              : CompletableFuture.completedStage(List.of());
      reports.add(
          producers
              .thenApply(active -> {
                abortIfFailingOver(replica, view, active);
                return report(replica, view, active);
              })
              .toCompletableFuture());
    }
    return Stages.all(reports)
        .thenApply(_ ->
            new Response(
                index, reports.stream().map(CompletableFuture::join).toList(), ages.get()));
  }

  /** Returns the reports of the partitions of a topic that this node leads, without producers. */
  public List<Report> leaders(String topic) {
    return replicas(List.of(topic)).stream()
        .map(replica -> report(replica, replica.view(), List.of()))
        .filter(report -> report.role() == ReplicaRole.LEADER)
        .toList();
  }

  private List<Replica> replicas(List<String> topics) {
    List<Replica> replicas = new ArrayList<>();
    for (String name : topics) {
      TopicImage topic = local.image().topic(name);
      for (int index = 0; topic != null && topic.has(index); index++) {
        Optional.ofNullable(
                local.node().replicas().find(topic.id(), new TopicPartition(name, index)))
            .ifPresent(replicas::add);
      }
    }
    return replicas;
  }

  private Report report(Replica replica, ReplicaView view, List<ActiveProducer> producers) {
    CopyProgress copy = progress.apply(replica).orElseGet(() -> new CopyProgress(0));
    return new Report(
        replica.partition().topic(),
        replica.partition().partition(),
        local.node().nodeId(),
        view.role(),
        view.leaderEpoch(),
        replica.clientView().log().logStartOffset(),
        view.lastStableOffset(),
        view.highWatermark(),
        view.log().logEndOffset(),
        copy.copiedOffset(),
        copy.lagOffsets(),
        copy.completeAtMs(),
        copy.problem(),
        producers);
  }

  private void abortIfFailingOver(
      Replica replica, ReplicaView view, List<ActiveProducer> producers) {
    Mirror mirror = local.image().topics().links().mirrors().get(replica.topicId());
    if (mirror == null
        || mirror.state() != State.FAILING_OVER
        || mirror.switchOffsets().isEmpty()) {
      return;
    }
    for (ActiveProducer producer : producers) {
      if (producer.openTransactionFirstOffset() >= 0) {
        TransactionMarker abort =
            new TransactionMarker(
                producer.producerId(),
                producer.epoch(),
                (short) 0,
                Math.max(0, producer.coordinatorEpoch()),
                false,
                false);
        // The caller repeats its request until no transaction is open.
        var _ =
            replica.append(
                abort.toRecords(local.nowMs()),
                view.leaderEpoch(),
                abort.origin(),
                (short) 1,
                MARKER_TIMEOUT_MS);
      }
    }
  }
}
