package io.milena.replication.actor;

import io.milena.common.Clock;
import io.milena.common.Durations;
import io.milena.metadata.command.MetadataCommand;
import io.milena.metadata.command.MetadataService;
import io.milena.metadata.command.TopicPartitions;
import io.milena.metadata.image.ReplicaSetImage;
import io.milena.metadata.placement.Handover;
import io.milena.replication.Drain;
import io.milena.replication.actor.replica.ReplicaCommand;
import io.milena.replication.actor.replica.ReplicaHandle;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the {@linkplain Drain drains} of the partitions that this node leads. No method blocks. */
public final class LeaderDrains {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderDrains.class);

  /** The interval at which a drain checks whether its replicas have been assigned. */
  private static final long ASSIGNMENT_POLL_MS = 20;

  /** Finds local replicas. */
  @FunctionalInterface
  interface Handles {
    /**
     * @throws IOException if one of the partitions is not assigned to this node
     */
    List<ReplicaHandle> of(List<TopicPartitions> partitions) throws IOException;
  }

  private final Handles handles;
  private final MetadataService metadata;
  private final Clock clock;
  private volatile boolean isClosed;

  LeaderDrains(Handles handles, MetadataService metadata, Clock clock) {
    this.handles = handles;
    this.metadata = metadata;
    this.clock = clock;
  }

  /**
   * Drains the partitions that a handover lists, for a change that the quorum is about to decide.
   *
   * @return whether the successor has caught up within {@link Drain#TIMEOUT_MS}
   */
  public CompletableFuture<Boolean> drain(Handover handover) {
    Drain drain = create(handover);
    begin(
        drain,
        handover,
        replicas -> {
          var _ =
              drain
                  .result()
                  .thenAccept(isDrained -> {
                    if (isDrained) {
                      replicas.forEach(
                          replica -> replica.requireCommitUpTo(handover.leaderEpoch()));
                    }
                  });
        });
    return drain
        .result()
        .thenApply(isDrained -> {
          if (isDrained) {
            invalidateLater(handover);
          } else {
            LOG.warn(
                "The change of the leader of replica set {} to node {} is cancelled, because this"
                    + " node could not confirm within {} ms that the successor has all acknowledged"
                    + " records. If this repeats, check the disks of both nodes",
                handover.setId(),
                handover.successor(),
                Drain.TIMEOUT_MS);
          }
          return isDrained;
        });
  }

  /**
   * Drains the partitions of a node that is stopping. From then on, they acknowledge only committed
   * records, so a successor that has caught up once stays so.
   *
   * @return whether the successor has caught up within {@link Drain#TIMEOUT_MS}
   */
  CompletableFuture<Boolean> drainForStop(Handover handover) {
    isClosed = true;
    Drain drain = create(handover);
    begin(
        drain,
        handover,
        replicas -> replicas.forEach(it -> it.requireCommitUpTo(Integer.MAX_VALUE)));
    return drain.result();
  }

  /** Stops invalidating the drains whose changes were abandoned. */
  void close() {
    isClosed = true;
  }

  private Drain create(Handover handover) {
    int count = handover.partitions().stream().mapToInt(it -> it.partitions().size()).sum();
    Drain drain =
        new Drain(handover.leaderEpoch(), handover.successor(), count, clock.monotonicNanos());
    var _ = clock.completeOnTimeout(drain.result(), false, Durations.ofMillis(Drain.TIMEOUT_MS));
    return drain;
  }

  /**
   * Waits for missing replicas, because the quorum leader's image may be newer than this node's.
   */
  private void begin(Drain drain, Handover handover, Consumer<List<ReplicaHandle>> onFound) {
    if (drain.result().isDone()) {
      return;
    }
    List<ReplicaHandle> replicas;
    try {
      replicas = handles.of(handover.partitions());
    } catch (IOException notAssignedYet) {
      clock.delayed(ASSIGNMENT_POLL_MS).execute(() -> begin(drain, handover, onFound));
      return;
    }
    onFound.accept(replicas);
    for (ReplicaHandle replica : replicas) {
      if (replica.isBlocked()) {
        drain.onDrained(); // It has failed, and waiting for it would keep the leadership there.
      } else if (!replica.tell(new ReplicaCommand.BeginDrain(drain))) {
        drain.result().complete(false);
      }
    }
    var _ =
        drain
            .result()
            .thenAccept(isDrained -> {
              if (!isDrained) {
                replicas.forEach(replica -> replica.tell(new ReplicaCommand.ExpireWaiting()));
              }
            });
  }

  /**
   * Requests a new leader epoch if the change has not happened by the end of the pause. The quorum
   * then cannot use the drain any more, and {@code acks=1} need not wait for the followers.
   */
  private void invalidateLater(Handover handover) {
    clock
        .delayed(Drain.PAUSE_MS_MAX)
        .execute(() -> {
          ReplicaSetImage set = metadata.image().replicaSets().get(handover.setId());
          if (!isClosed
              && set != null
              && set.leader() == handover.leader()
              && set.leaderEpoch() <= handover.leaderEpoch()) {
            var _ =
                metadata
                    .submit(
                        new MetadataCommand.RaiseLeaderEpoch(set.id(), handover.leaderEpoch() + 1))
                    .whenComplete((_, _) -> invalidateLater(handover));
          }
        });
  }
}
