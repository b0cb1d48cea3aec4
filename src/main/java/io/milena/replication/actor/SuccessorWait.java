package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.metadata.command.MetadataCommand.BeginShutdown;
import io.milena.metadata.command.MetadataCommand.LaggingReplica;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.image.MetadataImage;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.image.ReplicaState;
import io.milena.metadata.placement.Handover;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays the stop of a node until every replica that could succeed it as a leader has the records
 * that it has acknowledged. A replica that is down, or does not catch up in time, is reported to
 * the metadata quorum instead, which then does not elect it without this node.
 */
public final class SuccessorWait {

  private static final Logger LOG = LoggerFactory.getLogger(SuccessorWait.class);

  /** How long running replicas get to catch up. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(20);

  /** No round starts after this time. A round takes at most a drain and a request. */
  private static final Duration TIMEOUT = Duration.ofSeconds(26);

  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
  private static final long RETRY_DELAY_MS = 100;

  private final int nodeId;
  private final long nodeEpoch;
  private final LeaderDrains drains;
  private final MetadataService metadata;
  private final BooleanSupplier isAlone;
  private final Clock clock;
  private final long startNanos;
  private final CompletableFuture<Void> done = new CompletableFuture<>();

  /**
   * @param isAlone whether all other nodes have stopped, so that none can catch up
   */
  public SuccessorWait(
      int nodeId,
      long nodeEpoch,
      LeaderDrains drains,
      MetadataService metadata,
      BooleanSupplier isAlone,
      Clock clock) {
    this.nodeId = nodeId;
    this.nodeEpoch = nodeEpoch;
    this.drains = drains;
    this.metadata = metadata;
    this.isAlone = isAlone;
    this.clock = clock;
    this.startNanos = clock.monotonicNanos();
  }

  /**
   * Starts the wait, and returns a stage that completes within about 30 s, when the node may stop.
   */
  public CompletionStage<Void> start() {
    round();
    return done.minimalCompletionStage();
  }

  private void round() {
    MetadataImage image = metadata.image();
    List<Handover> handovers = possibleHandovers(image);
    List<CompletableFuture<Boolean>> results =
        handovers.stream().map(drains::drainForStop).toList();
    var _ =
        CompletableFuture.allOf(results.toArray(CompletableFuture[]::new))
            .thenCompose(_ -> {
              List<LaggingReplica> lagging = new ArrayList<>();
              for (int i = 0; i < handovers.size(); i++) {
                Handover handover = handovers.get(i);
                if (!results.get(i).join()) {
                  lagging.add(
                      new LaggingReplica(
                          handover.setId(), handover.leaderEpoch(), handover.successor()));
                }
              }
              return lagging.isEmpty()
                  ? CompletableFuture.completedFuture(true)
                  : onLagging(lagging);
            })
            .whenComplete((mayStop, failure) -> {
              if (failure != null) {
                done.completeExceptionally(failure);
              } else if (mayStop) {
                done.complete(null);
              } else {
                clock.delayed(RETRY_DELAY_MS).execute(this::round);
              }
            });
  }

  /**
   * A running replica outside the ISR counts too, because it can join without uncommitted records.
   */
  private List<Handover> possibleHandovers(MetadataImage image) {
    List<Handover> handovers = new ArrayList<>();
    for (ReplicaSetImage set : new TreeMap<>(image.replicaSets()).values()) {
      if (set.leader() == nodeId && !image.isEmpty(set)) {
        for (int other : set.replicas()) {
          if (other != nodeId
              && (set.state(other) != ReplicaState.BEHIND || mayCatchUp(image, set.id(), other))) {
            handovers.add(
                new Handover(set.id(), set.leaderEpoch(), nodeId, other, List.of())
                    .withPartitions(image));
          }
        }
      }
    }
    return handovers;
  }

  /** Hands over what has another successor, or gives up, and returns whether the node may stop. */
  private CompletableFuture<Boolean> onLagging(List<LaggingReplica> lagging) {
    MetadataImage image = metadata.image();
    boolean isHopeless =
        isAlone.getAsBoolean()
            || lagging.stream().noneMatch(it -> mayCatchUp(image, it.setId(), it.nodeId()));
    if (!isHopeless && !hasPassed(CATCH_UP_TIMEOUT)) {
      return submit(List.of()).thenApply(_ -> false);
    }
    List<Integer> nodes = lagging.stream().map(LaggingReplica::nodeId).distinct().sorted().toList();
    List<Integer> sets = lagging.stream().map(LaggingReplica::setId).distinct().toList();
    return submit(lagging)
        .thenApply(error -> {
          if (error == Errors.NONE) {
            LOG.warn(
                "Nodes {} may lack records that were acknowledged with acks=1, so they will not"
                    + " lead the replica sets {} until this node returns. Start it again as soon as"
                    + " possible",
                nodes,
                sets);
            return true;
          }
          boolean mayRetry =
              error == Errors.REQUEST_TIMED_OUT ? !isHopeless : error != Errors.UNSUPPORTED_VERSION;
          if (mayRetry && !hasPassed(TIMEOUT)) {
            return false;
          }
          LOG.warn(
              "Nodes {} may lack records of the replica sets {} that were acknowledged with acks=1,"
                  + " and the metadata quorum could not record that ({}). These records are lost"
                  + " unless this node is started again before the others elect a leader",
              nodes,
              sets,
              error);
          return true;
        });
  }

  private static boolean mayCatchUp(MetadataImage image, int setId, int node) {
    ReplicaSetImage set = image.replicaSets().get(setId);
    // The partitions of a removed set are in another one, which the next round checks.
    return image.canLead(node) && (set == null || !set.offline().contains(node));
  }

  private CompletableFuture<Errors> submit(List<LaggingReplica> lagging) {
    return clock.completeOnTimeout(
        metadata
            .submit(new BeginShutdown(nodeId, nodeEpoch, lagging))
            .handle((reply, _) -> reply == null ? Errors.REQUEST_TIMED_OUT : reply.error())
            .toCompletableFuture(),
        Errors.REQUEST_TIMED_OUT,
        REQUEST_TIMEOUT);
  }

  private boolean hasPassed(Duration time) {
    return clock.monotonicNanos() - startNanos >= time.toNanos();
  }
}
