package io.milena.wire.handler.nodes;

import io.milena.cluster.trouble.Hindrance;
import io.milena.replication.Replica;
import io.milena.replication.ReplicaDirectory;
import io.milena.replication.ReplicaRole;
import io.milena.replication.ReplicaView;
import io.milena.wire.handler.ConnectionContext;
import io.milena.wire.handler.PrivateAnswer;
import io.milena.wire.handler.PrivateApi;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles {@link PrivateApi#HINDRANCES}, which reports why replicas on this node are stalled.
 * Published replica views show which high watermarks are stalled, and only those leaders are
 * queried for the followers that they are waiting for.
 */
public final class HindrancesApi implements PrivateApi {

  /** The only version. */
  public static final short VERSION = 0;

  /**
   * A high watermark below the log end offset counts as stalled if it does not advance within this
   * time.
   */
  private static final long STANDS_STILL_MS = 500;

  private final int nodeId;
  private final ReplicaDirectory replicas;

  public HindrancesApi(int nodeId, ReplicaDirectory replicas) {
    this.nodeId = nodeId;
    this.replicas = replicas;
  }

  @Override
  public short key() {
    return HINDRANCES;
  }

  @Override
  public String name() {
    return "REPLICA_STALLS";
  }

  @Override
  public Asker askedBy() {
    return Asker.CLIENT;
  }

  @Override
  public short minVersion() {
    return VERSION;
  }

  @Override
  public short maxVersion() {
    return VERSION;
  }

  @Override
  public CompletionStage<? extends PrivateAnswer> handle(
      ConnectionContext context, short version, ByteBuffer body) {
    Map<Replica, Long> behind = new LinkedHashMap<>();
    for (Replica replica : replicas.all()) {
      if (isBehind(replica.view())) {
        behind.put(replica, replica.view().highWatermark());
      }
    }
    CompletableFuture<PrivateAnswer> answer = new CompletableFuture<>();
    if (behind.isEmpty()) {
      answer.complete(answer(Map.of()));
    } else {
      context.schedule(STANDS_STILL_MS, () -> askLeaders(behind, answer));
    }
    return answer;
  }

  private static boolean isBehind(ReplicaView view) {
    return view.role() == ReplicaRole.LEADER && view.highWatermark() < view.log().logEndOffset();
  }

  private void askLeaders(Map<Replica, Long> behind, CompletableFuture<PrivateAnswer> answer) {
    Map<Replica, CompletableFuture<List<Integer>>> asked = new LinkedHashMap<>();
    behind.forEach((replica, highWatermark) -> {
      if (isBehind(replica.view()) && replica.view().highWatermark() == highWatermark) {
        asked.put(replica, replica.waitsFor().toCompletableFuture());
      }
    });
    var _ =
        CompletableFuture.allOf(asked.values().toArray(new CompletableFuture<?>[0]))
            .whenComplete((_, failure) -> {
              if (failure == null) {
                answer.complete(answer(asked));
              } else {
                answer.completeExceptionally(failure);
              }
            });
  }

  private PrivateAnswer answer(Map<Replica, CompletableFuture<List<Integer>>> waiting) {
    List<Hindrance> found = new ArrayList<>();
    for (Replica replica : replicas.all()) {
      CompletableFuture<List<Integer>> asked = waiting.get(replica);
      List<Integer> waitsFor = asked == null ? List.of() : asked.join();
      if (replica.isWithoutSpace() || !waitsFor.isEmpty()) {
        found.add(
            new Hindrance(
                nodeId,
                replica.partition().topic(),
                replica.partition().partition(),
                replica.isWithoutSpace(),
                waitsFor));
      }
    }
    return PrivateAnswer.of(Hindrance.encode(found));
  }
}
