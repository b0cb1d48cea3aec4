package io.milena.broker.nodes;

import io.milena.broker.monitor.health.ReplicaStallReason;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.PartitionImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.TopicImage;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.rpc.Empty;
import io.milena.network.rpc.Rpc;
import io.milena.network.rpc.RpcHandler;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.replication.liveness.PeerLinks;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Handles {@link PrivateApiKeys#REPLICA_STALLS}, which reports why replicas on this node are
 * stalled. Published replica views show which high watermarks are stalled, and only those leaders
 * are queried for the followers that they are waiting for.
 */
public final class ReplicaStallsApi extends RpcHandler<Empty, ReplicaStallsApi.Response> {

  public static final Rpc<Empty, Response> RPC =
      Rpc.of(
          PrivateApiKeys.REPLICA_STALLS,
          "REPLICA_STALLS",
          AccessLevel.CLIENT,
          Empty.class,
          Response.class);

  /**
   * A high watermark below the log end offset counts as stalled if it does not advance within this
   * time.
   */
  private static final long STALL_THRESHOLD_MS = 500;

  /**
   * The response of one node.
   *
   * @param interimMinimums those of the partitions that the node leads, which Kafka's APIs cannot
   *     describe; null in release 0.5.0
   */
  public record Response(
      List<ReplicaStallReason> stalls, @Nullable List<InterimMinimum> interimMinimums) {}

  /** The {@linkplain ReplicaSetImage#INTERIM_MIN_ISR interim minimum ISR size} of a partition. */
  public record InterimMinimum(TopicPartition partition, int size) {}

  private final int nodeId;
  private final ReplicaDirectory replicas;
  private final PeerLinks links;
  private final Supplier<MetadataImage> image;

  public ReplicaStallsApi(
      int nodeId, ReplicaDirectory replicas, PeerLinks links, Supplier<MetadataImage> image) {
    super(RPC);
    this.nodeId = nodeId;
    this.replicas = replicas;
    this.links = links;
    this.image = image;
  }

  @Override
  protected CompletionStage<Response> respond(ConnectionContext context, Empty request) {
    Map<Replica, Long> behind = new LinkedHashMap<>();
    for (Replica replica : replicas.all()) {
      if (isBehind(replica.view()) && replica.stalledDirectory() == null) {
        behind.put(replica, replica.view().highWatermark());
      }
    }
    CompletableFuture<Response> response = new CompletableFuture<>();
    if (behind.isEmpty()) {
      response.complete(buildResponse(Map.of()));
    } else {
      context.schedule(STALL_THRESHOLD_MS, () -> queryLeaders(context, behind, response));
    }
    return response;
  }

  private static boolean isBehind(ReplicaView view) {
    return view.role() == ReplicaRole.LEADER && view.highWatermark() < view.log().logEndOffset();
  }

  private void queryLeaders(
      ConnectionContext context, Map<Replica, Long> behind, CompletableFuture<Response> response) {
    Map<Replica, CompletableFuture<List<Integer>>> requests = new LinkedHashMap<>();
    behind.forEach((replica, highWatermark) -> {
      if (isBehind(replica.view()) && replica.view().highWatermark() == highWatermark) {
        requests.put(replica, replica.waitsFor().toCompletableFuture());
      }
    });
    // A leader that does not respond is itself the cause.
    context.schedule(
        STALL_THRESHOLD_MS, () -> requests.values().forEach(it -> it.complete(List.of(nodeId))));
    var _ =
        CompletableFuture.allOf(requests.values().toArray(new CompletableFuture<?>[0]))
            .whenComplete((_, failure) -> {
              if (failure == null) {
                response.complete(buildResponse(requests));
              } else {
                response.completeExceptionally(failure);
              }
            });
  }

  private Response buildResponse(Map<Replica, CompletableFuture<List<Integer>>> waiting) {
    List<ReplicaStallReason> found = new ArrayList<>();
    for (Replica replica : replicas.all()) {
      CompletableFuture<List<Integer>> pending = waiting.get(replica);
      List<Integer> waitsFor = pending == null ? List.of() : pending.join();
      String fault = fault(replica);
      if (replica.isDiskFull() || !waitsFor.isEmpty() || fault != null) {
        found.add(
            new ReplicaStallReason(
                nodeId,
                replica.partition().topic(),
                replica.partition().partition(),
                replica.isDiskFull(),
                waitsFor,
                fault));
      }
    }
    return new Response(found, interimMinimums(image.get()));
  }

  private List<InterimMinimum> interimMinimums(MetadataImage current) {
    if (current.replicaSets().values().stream().allMatch(set -> set.interimMinIsr().isEmpty())) {
      return List.of();
    }
    List<InterimMinimum> minimums = new ArrayList<>();
    for (TopicImage topic : current.topicsByName().values()) {
      for (PartitionImage partition : topic.partitions()) {
        ReplicaSetImage set = current.replicaSetOf(partition);
        if (set.leader() == nodeId && set.interimMinIsr().isPresent()) {
          minimums.add(
              new InterimMinimum(
                  new TopicPartition(topic.name(), partition.partition()),
                  set.interimMinIsr().getAsInt()));
        }
      }
    }
    return Collections.unmodifiableList(minimums);
  }

  private @Nullable String fault(Replica replica) {
    String directory = replica.stalledDirectory();
    if (directory != null) {
      return "has a stalled disk in " + directory;
    }
    PeerLinks.Failure link = links.failures().get(replica.view().leaderId());
    return link == null ? null : link.describe();
  }
}
