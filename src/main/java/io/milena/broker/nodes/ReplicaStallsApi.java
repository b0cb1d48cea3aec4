package io.milena.broker.nodes;

import io.milena.monitor.health.ReplicaStallReason;
import io.milena.network.handler.ConnectionContext;
import io.milena.network.handler.PrivateApiKeys;
import io.milena.network.handler.PrivateResponse;
import io.milena.network.handler.SingleVersionApi;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles {@link PrivateApiKeys#REPLICA_STALLS}, which reports why replicas on this node are
 * stalled. Published replica views show which high watermarks are stalled, and only those leaders
 * are queried for the followers that they are waiting for.
 */
public final class ReplicaStallsApi extends SingleVersionApi {

  /** The only version. */
  public static final short VERSION = 0;

  /**
   * A high watermark below the log end offset counts as stalled if it does not advance within this
   * time.
   */
  private static final long STALL_THRESHOLD_MS = 500;

  private final int nodeId;
  private final ReplicaDirectory replicas;

  public ReplicaStallsApi(int nodeId, ReplicaDirectory replicas) {
    super(PrivateApiKeys.REPLICA_STALLS, "REPLICA_STALLS", VERSION, AccessLevel.CLIENT);
    this.nodeId = nodeId;
    this.replicas = replicas;
  }

  @Override
  public CompletionStage<? extends PrivateResponse> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    Map<Replica, Long> behind = new LinkedHashMap<>();
    for (Replica replica : replicas.all()) {
      if (isBehind(replica.view())) {
        behind.put(replica, replica.view().highWatermark());
      }
    }
    CompletableFuture<PrivateResponse> response = new CompletableFuture<>();
    if (behind.isEmpty()) {
      response.complete(buildResponse(Map.of()));
    } else {
      context.schedule(STALL_THRESHOLD_MS, () -> queryLeaders(behind, response));
    }
    return response;
  }

  private static boolean isBehind(ReplicaView view) {
    return view.role() == ReplicaRole.LEADER && view.highWatermark() < view.log().logEndOffset();
  }

  private void queryLeaders(
      Map<Replica, Long> behind, CompletableFuture<PrivateResponse> response) {
    Map<Replica, CompletableFuture<List<Integer>>> requests = new LinkedHashMap<>();
    behind.forEach((replica, highWatermark) -> {
      if (isBehind(replica.view()) && replica.view().highWatermark() == highWatermark) {
        requests.put(replica, replica.waitsFor().toCompletableFuture());
      }
    });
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

  private PrivateResponse buildResponse(Map<Replica, CompletableFuture<List<Integer>>> waiting) {
    List<ReplicaStallReason> found = new ArrayList<>();
    for (Replica replica : replicas.all()) {
      CompletableFuture<List<Integer>> pending = waiting.get(replica);
      List<Integer> waitsFor = pending == null ? List.of() : pending.join();
      if (replica.isDiskFull() || !waitsFor.isEmpty()) {
        found.add(
            new ReplicaStallReason(
                nodeId,
                replica.partition().topic(),
                replica.partition().partition(),
                replica.isDiskFull(),
                waitsFor));
      }
    }
    return PrivateResponse.of(ReplicaStallReason.encode(found));
  }
}
